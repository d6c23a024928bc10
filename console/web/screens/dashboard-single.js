// One value in large digits, for numbers and gauges.

import { count, when } from '../base/format.js';
import { h } from '../base/nodes.js';
import { levelOf, numberFormat, withUnit } from './dashboard-values.js';
import { ageOf, doubtDetail, doubtOf, doubtText } from './shared-present.js';

/** @typedef {import('../api').DashboardPanel} Panel */
/** @typedef {import('./shared-present.js').Present} Present */

/** Says between which thresholds a value lies. @param {Panel} panel @param {number} value */
function band(panel, value) {
  const all = (panel.thresholds ?? []).map((t) => t.value);
  const [low, high] = [all.findLast((t) => value >= t), all.find((t) => value < t)];
  if (low === undefined) return `Below ${withUnit(panel, count(high, 6))}`;
  if (high === undefined) return `${withUnit(panel, count(low, 6))} or more`;
  return `${count(low, 6)} to ${withUnit(panel, count(high, 6))}`;
}

/** Says how old the latest values behind a number are, and what is wrong with them. @param {Present} present */
function age(present) {
  if (doubtOf(present))
    return h('p', { class: 'age late', title: doubtDetail(present) }, doubtText(present));
  const title = `The oldest value behind this number is from ${when(present.time)}`;
  return present.time && h('p', { class: 'age', title }, `${ageOf(present.time)} old`);
}

/** Thresholds say nothing about a value that cannot be trusted.
 * @param {Panel & { soFar?: boolean, remark?: import('../base/nodes.js').Child }} panel with `soFar`, the value counts an open window
 * @param {number | string} value @param {Present} [present] of a latest value */
export function singleValue(panel, value, present) {
  const isNumber = typeof value === 'number';
  const text = isNumber ? numberFormat(panel, [value])(value) : value;
  const isJudged = isNumber && !doubtOf(present) && Boolean(panel.thresholds?.length);
  const level = isJudged ? levelOf(panel, value) : undefined;
  const colour = doubtOf(present) ? 'var(--ink-3)' : (level?.colour ?? 'var(--ink)');
  // The digits shrink to fit the panel's width.
  const length = text.length + (panel.unit ? 1 + panel.unit.length / 2 : 0);
  return h(
    'div',
    { class: 'single', style: { '--length': length, '--colour': colour } },
    h('p', { class: 'value' }, text, panel.unit && h('small', {}, ` ${panel.unit}`)),
    h(
      'div',
      { class: 'caption' },
      isJudged &&
        h(
          'p',
          { class: 'level' },
          level &&
            h('b', {}, h('span', { 'aria-hidden': 'true' }, `${level.shape} `), `${level.word} `),
          h('span', {}, band(panel, value)),
        ),
      present && age(present),
      panel.remark && h('p', { class: 'compared' }, panel.remark),
      panel.range && h('p', {}, `last ${panel.range}`),
      panel.soFar && h('p', {}, 'so far'),
    ),
  );
}
