// How a panel writes the values of the compared period, and what it says about periods that are not whole.

import { dayOf } from '../base/format.js';
import { comparisons } from './dashboard-values.js';
import { read } from './devices-fields.js';

/** @typedef {import('../api').DashboardPanel} Panel */
/** @typedef {import('../api').DashboardResult} Result */

/** Returns a text such as “Previous year”. @param {Panel} panel */
export const comparedName = ({ compare = 'previous-period' }) => comparisons[compare];

/** Reports whether a sum lacks a meter. @param {unknown} row */
export const lacksMeter = (row) => read(row, ['$missing']) > 0;

/** Returns the change in percent, or '' if there is none. @param {unknown} value @param {unknown} earlier */
export function change(value, earlier) {
  if (typeof value !== 'number' || typeof earlier !== 'number' || !earlier) return '';
  const percent = Math.round((1000 * (value - earlier)) / Math.abs(earlier)) / 10;
  const sign = percent > 0 ? '+' : percent < 0 ? '−' : '';
  return `${sign}${Math.abs(percent).toFixed(1)}%`;
}

/**
 * Returns the earlier value of a cell, and the change since then. There is no change if one of the
 * two values lacks a meter, or a part of its time.
 * @param {Result} result @param {number} i the row @param {string} column
 */
export function comparedCell({ rows = [], periods, begins, compared }, i, column) {
  const others = read(rows[i], ['$compared']);
  const earlier = read(others, [column]) ?? null;
  const isPartial = lacksMeter(rows[i]) || lacksMeter(others);

  // If the rows have periods, only the period in which the readings begin is partial.
  const [start, end] = periods?.bounds[i] ?? [-Infinity, Infinity];
  const cuts = (/** @type {number} */ t) => start < t && t < end;
  const beginsLate = cuts(begins ?? NaN) || cuts(compared?.beginsAt ?? NaN);

  return {
    earlier: /** @type {number | null} */ (earlier),
    lacks: lacksMeter(others),
    change: isPartial || beginsLate ? '' : change(read(rows[i], [column]), earlier),
  };
}

/** Says when the readings begin, if a range begins before them. @param {Result | undefined} result */
export function beginningOf(result) {
  const begins = result?.begins ?? result?.compared?.begins;
  return begins ? `data since ${dayOf(begins, 0)}` : '';
}
