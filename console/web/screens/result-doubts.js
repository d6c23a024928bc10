// Marks the doubtful periods of a result table in a chart. Each state has its own hatching, so the
// marks do not depend on colour.

import { when } from '../base/format.js';
import { h } from '../base/nodes.js';

/** @typedef {import('../api').DoubtfulPeriod} Period */
/** @typedef {{ from: number, to: number }} Span */

const DOUBT_WORDS = {
  pending: 'Repair pending',
  outdated: 'Outdated',
  incomplete: 'Incomplete',
};

/** @param {Period[] | undefined} periods @param {Span} axis */
const visible = (periods = [], axis) =>
  periods.filter((p) => p.to >= axis.from && p.from < axis.to);

/** Describes a period in a sentence. @param {Period} period */
export function doubtText({ state, from, to, devices, reason }) {
  const whose = devices ? ` for ${devices.join(', ')}` : '';
  const start = from > 0 ? `from ${when(from)} to` : 'until';
  return `${DOUBT_WORDS[state]}${whose} ${start} ${when(to)}, because ${reason}.`;
}

/** Returns the marks for an element that is as wide as the axis. @param {Period[] | undefined} periods @param {Span} axis */
export function doubtMarks(periods, axis) {
  const percent = (/** @type {number} */ length) => `${(100 * length) / (axis.to - axis.from)}%`;

  return visible(periods, axis).map((p) => {
    const from = Math.max(p.from, axis.from);
    const to = Math.min(p.to, axis.to);
    return h('span', {
      class: `hatch ${p.state}`,
      style: { left: percent(from - axis.from), width: percent(to - from) },
    });
  });
}

/** Returns an item of a legend for each reason. @param {Period[] | undefined} periods @param {Span} axis */
export function doubtLegend(periods, axis) {
  /** @type {Map<string, Period[]>} */
  const byLabel = new Map();
  for (const p of visible(periods, axis)) {
    const label = `${DOUBT_WORDS[p.state]}: ${p.reason}`;
    byLabel.set(label, [...(byLabel.get(label) ?? []), p]);
  }

  return [...byLabel].map(([label, all]) => {
    const details = all.slice(0, 5).map(doubtText).join('\n');
    return h(
      'li',
      { key: `doubt ${label}`, class: 'doubtful', title: details },
      h('span', { class: `hatch ${all[0].state}` }),
      label,
    );
  });
}
