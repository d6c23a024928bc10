// A bar chart as a list: each item has a label, a horizontal bar and its value as text.

import { clock, dayOf, json, ms, when } from '../base/format.js';
import { h } from '../base/nodes.js';
import { groupName } from './result-groups.js';
import { TIME } from './sql-columns.js';

/** @typedef {{ label: string, value: number, text: import('../base/nodes.js').Child, colour?: string }} Bar */

/** Returns the label for a value of a result's column. @param {unknown} value */
export function labelOf(value) {
  if (typeof value !== 'string') return groupName(value === null ? '' : json(value));
  if (!TIME.test(value) || isNaN(ms(value))) return groupName(value);
  if (clock(value, 3) === '00:00:00.000') return dayOf(ms(value));
  // Times that differ by less than a second must keep different labels.
  return when(ms(value)) + (/\.\d*[1-9]/.exec(value)?.[0] ?? '');
}

/** @param {string} title @param {Bar[]} bars */
export function barList(title, bars) {
  const numbers = bars.map((bar) => bar.value);
  // Halved, because the difference of two huge values can overflow.
  const low = Math.min(0, ...numbers) / 2,
    range = Math.max(0, ...numbers) / 2 - low || 1;
  return h(
    'ul',
    { class: 'bars', 'aria-label': title },
    bars.map(({ label, value, text, colour }) => {
      const style = {
        '--start': (Math.min(value / 2, 0) - low) / range,
        '--size': Math.abs(value / 2) / range,
        ...(colour && { '--colour': colour }),
      };
      return h('li', {}, h('span', { title: label }, label), h('i', { style }), h('b', {}, text));
    }),
  );
}
