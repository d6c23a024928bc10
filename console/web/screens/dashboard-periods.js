// The periods that the rows and the points of a panel stand for.

import { windowStarts } from './dashboard-stretches.js';
import { periodName } from './result-periods.js';

/** @typedef {import('../api').DashboardPanel} Panel */
/** @typedef {import('./dashboard-series.js').Span} Span */
/** @typedef {import('../api').DashboardResult} Result */
/** @typedef {import('./result-periods.js').Period} Period */

/** Returns the period of each of a chart's times, or null unless all have one. @param {Result} result @returns {Period[] | null} */
export function periodsOf(result) {
  const { times = [], periods, bucketMs } = result;
  if (periods?.bounds.every(Boolean)) return /** @type {Period[]} */ (periods.bounds);
  return bucketMs ? windowStarts(result).map((start, i) => [start, times[i]]) : null;
}

/**
 * Returns the name of a period, with a remark if the range has only a part of its readings.
 * @param {Panel} panel @param {Result} result @param {Span} axis @param {Period} period
 */
export function nameInRange({ by, kind }, { soFar }, { from, to, start = from }, period) {
  const isOpen = soFar && period[1] > soFar.from;
  // A line reads its whole first window, and the row of a topic is always whole.
  const isCut = (period[0] < start && kind !== 'timeseries') || (period[1] > to && !isOpen);
  return periodName(period) + (isCut && by === 'measured' ? ' (part)' : '');
}

/** Returns the rows of a result, with the names of their periods in place of a start or an end. @param {Panel} panel @param {Result} result @param {Span} axis */
export function namedRows(panel, result, axis) {
  const { rows = [], periods, soFar } = result;
  return rows.map((row, i) => {
    const period = periods?.bounds[i];
    if (!periods || !period) return row;

    const isOpen = soFar && period[1] > soFar.from;
    const name = nameInRange(panel, result, axis, period);
    return { ...row, [periods.column]: name + (isOpen ? ' so far' : '') };
  });
}
