// The choices of the panel editor that concern time: the period of a value, the comparison, and the
// range that a dashboard needs for those.

import { span } from '../base/format.js';
import { h } from '../base/nodes.js';
import { canCompare, hasPeriods } from './builder-draft.js';
import { choice } from './builder-inputs.js';
import { gapOf } from './dashboard-increase.js';
import { isSingle } from './dashboard-query.js';
import { comparisons, isOverTime, ranges } from './dashboard-values.js';
import { calendarRanges } from './result-choice.js';

/** @typedef {import('./builder-draft.js').Draft} Draft */
/** @typedef {import('./builder-inputs.js').Option} Option */

/** For each period, its name, its length, and a range that has several of them. */
const PERIODS = {
  hour: ['Hour', '1h', 'today'],
  day: ['Day', '1d', 'this-month'],
  month: ['Month', '31d', 'this-year'],
  year: ['Year', '365d', 'this-year'],
};

/** @param {Draft} draft */
const isIncrease = ({ mode, form }) => mode === 'form' && form.aggregate === 'increase';

/** Reports whether a panel goes by the calendar, and so needs a time zone. @param {Draft} draft */
export const usesCalendar = (draft) =>
  (canCompare(draft) && Boolean(draft.compare)) ||
  (hasPeriods(draft) && (isIncrease(draft) || Boolean(draft.form.period)));

/** Removes the choices that the kind cannot have, and fills in those that it needs. @param {Draft} draft */
export function completePeriod(draft) {
  const { kind, form } = draft;
  if (!hasPeriods(draft) || isSingle(kind)) form.period = undefined;
  else if (isIncrease(draft) && isOverTime(kind)) form.period ??= 'month';
  form.compared = (canCompare(draft) && Boolean(draft.compare)) || undefined;
}

/**
 * Returns the range that the dashboard gets with the panel, or '' if it keeps its range. A range of
 * an hour, which every new dashboard has, would show no month.
 * @param {Draft} draft @param {string} shown the page's range, or '' for a fixed range
 */
export function spanOf(draft, shown) {
  if (!usesCalendar(draft)) return '';
  const period = draft.form.period ?? (isIncrease(draft) ? 'day' : null);
  if (draft.span || draft.original || !period) return draft.span;

  const [, length, suggested] = PERIODS[period];
  return span(shown) <= span(length) ? suggested : '';
}

/** @param {Draft} draft is changed in place @param {string} shown as for spanOf @param {string} zone @param {() => void} changed */
export function periodFields(draft, shown, zone, changed) {
  const { kind, form } = draft;
  /** @param {object} target @param {string} name @param {(text: string) => unknown} [parse] */
  const set = (target, name, parse) => (/** @type {string} */ text) => {
    Object.assign(target, { [name]: parse ? parse(text) : text });
    changed();
  };

  /** @type {Option[]} */
  const periods = Object.entries(PERIODS).map(([name, [text]]) => [name, text]);
  if (!isOverTime(kind)) periods.unshift(['', 'Whole time range']);
  else if (!isIncrease(draft)) periods.unshift(['', 'Automatic']);

  const chosen = spanOf(draft, shown) || shown;
  const spans = { [chosen]: chosen || 'Fixed', ...ranges, ...calendarRanges };
  const gaps = [...new Set([2, 7, 40, 100, 366, gapOf(form)])];

  return [
    hasPeriods(draft) &&
      !isSingle(kind) &&
      choice(
        'Period',
        form.period ?? '',
        periods,
        set(form, 'period', (name) => name || undefined),
      ),
    canCompare(draft) &&
      choice(
        'Compare with',
        draft.compare,
        [['', 'Nothing'], ...Object.entries(comparisons)],
        set(draft, 'compare'),
      ),
    isIncrease(draft) &&
      choice(
        'Longest gap between readings',
        String(gapOf(form)),
        gaps.map((days) => [String(days), `${days} days`]),
        set(form, 'gap', Number),
      ),
    usesCalendar(draft) && [
      choice('Time range of the dashboard', chosen, Object.entries(spans), set(draft, 'span')),
      h('small', { class: 'whole' }, `Days and months begin in the time zone ${zone}.`),
    ],
  ];
}
