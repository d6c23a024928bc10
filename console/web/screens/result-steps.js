// Steps from a time range to the one before or after it.

import { fromWall, wall } from '../base/format.js';

/**
 * Returns the start of the previous range and the end of the next. Whole months step by months, and
 * whole days by days, however long those are.
 * @param {{ from: number, to: number }} range
 */
export function neighbours({ from, to }) {
  const dates = [from, to].map((t) => wall(t).slice(0, 10));
  if (fromWall(dates[0]) !== from || fromWall(dates[1]) !== to)
    return [2 * from - to, 2 * to - from];

  const [first, next] = dates.map((date) => new Date(date));
  const ofMonths = dates.every((date) => date.endsWith('-01'));
  const monthOf = (/** @type {Date} */ d) => 12 * (d.getUTCFullYear() - 1970) + d.getUTCMonth();
  /** Returns the midnight that is as far beyond one edge as the other edge is on this side. @param {Date} edge @param {Date} other */
  function beyond(edge, other) {
    const day = ofMonths
      ? Date.UTC(1970, 2 * monthOf(edge) - monthOf(other))
      : 2 * Number(edge) - Number(other);
    return fromWall(new Date(day).toISOString().slice(0, 10));
  }
  return [beyond(first, next), beyond(next, first)];
}
