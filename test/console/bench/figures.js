// What was measured, beside what was promised.

/** @typedef {{ what: string, value: string, goal: string, met: boolean | null }} Figure met: null without a goal */

/** @param {number[]} values @param {number} share */
export function quantile(values, share) {
  const sorted = [...values].sort((a, b) => a - b);
  return sorted[Math.min(sorted.length - 1, Math.max(0, Math.ceil(share * sorted.length) - 1))] ?? NaN;
}
/** The middle one, or the mean of the two in the middle. @param {number[]} values */
export function median(values) {
  const sorted = [...values].sort((a, b) => a - b), n = sorted.length;
  return (sorted[(n - 1) >> 1] + sorted[n >> 1]) / 2;
}

const round = (/** @type {number} */ v) => (Math.abs(v) < 10 ? v.toFixed(1) : String(Math.round(v)));
export const ms = (/** @type {number} */ v) => `${round(v)} ms`;

/** Times of several runs, of which the p99 has a goal. @param {string} what @param {number[]} times in ms @param {number} most @returns {Figure} */
export function times(what, times, most) {
  const p99 = quantile(times, 0.99);
  return { what, value: `${ms(median(times))}, p99 ${ms(p99)} of ${times.length}`, goal: `< ${most} ms`, met: p99 < most };
}

/** @param {(Figure & { part: string })[]} figures */
export function table(figures) {
  const lines = [['part', 'what', 'figure', 'goal', ''], ...figures.map((f) => [f.part, f.what, f.value, f.goal, f.met === null ? '' : f.met ? 'met' : 'MISSED'])];
  const wide = lines[0].map((_, i) => lines.reduce((n, l) => Math.max(n, l[i].length), 0));
  return lines.map((l) => l.map((c, i) => c.padEnd(wide[i])).join('  ').trimEnd()).join('\n');
}
