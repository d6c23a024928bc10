// Numbers the ends of a query's windows. Months and windows in a time zone differ in length, so the
// node lists their ends around the watermark. Any other end is a whole number of hops away.

/** @typedef {{ hop: number, last: number, ends?: number[] }} Edges last: the end of any window */

/** Returns the end of window number n. @param {Edges} edges @param {number} n */
export function endAt({ hop, last, ends = [last] }, n) {
  const known = Math.max(0, Math.min(ends.length - 1, n));
  return ends[known] + (n - known) * hop;
}

/**
 * Returns the number of the window that ends at t, with a fraction if t lies between two ends.
 * @param {Edges} edges @param {number} t
 */
export function numberAt({ hop, last, ends = [last] }, t) {
  const n = ends.findLastIndex((end) => end <= t);
  if (n < 0) return (t - ends[0]) / hop;
  return n + (t - ends[n]) / (n + 1 < ends.length ? ends[n + 1] - ends[n] : hop);
}
