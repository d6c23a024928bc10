// The stretches of a timeline of states, for its strips and for its CSV file.

import { now } from '../base/api.js';
import { seconds } from './telemetry-time.js';

/** @typedef {import('../api').DashboardResult} Result */
/** @typedef {{ state: number | null, from: number, to: number }} Stretch the state is null where it is unknown */

/** Returns the start of the window for each of a result's times. @param {Result} result */
export const windowStarts = ({ times = [], starts, bucketMs = 0 }) =>
  starts ?? times.map((t) => t - bucketMs);

/** Says what a query with windows leaves out, or returns '' for other queries. @param {Result} result */
export const windowNote = ({ bucketMs }) =>
  bucketMs
    ? `One state per ${seconds(bucketMs)}: times are rounded, and shorter states may be missing.`
    : '';

/** @param {string | undefined} state undefined for a state beyond the limit */
export const stateWord = (state) =>
  state === 'true' ? 'On' : state === 'false' ? 'Off' : (state ?? 'Another state');

/**
 * Divides the axis into stretches. A state lasts until the next reading. It is unknown before the
 * first reading, while the reading is stale, in the future, and after the end of a result that was
 * cut off.
 * @param {Result} result
 * @param {(number | null)[]} values
 * @param {import('./dashboard-series.js').Span} axis
 * @param {{ from: number, to?: number }[]} [unknown] when the readings were stale or unfit
 */
export function stretches(result, values, axis, unknown = []) {
  const starts = windowStarts(result);
  const clamp = (/** @type {number} */ t) => Math.min(Math.max(t, axis.from), axis.to);
  // The console's clock can be a few seconds behind that of the node.
  const end = clamp((result.endsEarly && result.times?.at(-1)) || now() + 5000);
  /** @type {Stretch[]} */
  const all = [{ state: null, from: axis.from, to: end }];

  // Each unknown span ends with a reading, so only its start is a change.
  const changes = [
    ...values.flatMap((state, i) => (state === null ? [] : { state, at: starts[i] })),
    ...unknown.map(({ from }) => ({ state: null, at: from })),
  ].sort((a, b) => a.at - b.at);
  for (const { state, at } of changes) {
    const last = all[all.length - 1];
    if (state === last.state) continue;
    last.to = Math.min(clamp(at), end);
    all.push({ state, from: last.to, to: end });
  }
  if (end < axis.to) all.push({ state: null, from: end, to: axis.to });
  return all.filter((one, i) => one.from < one.to || i === all.length - 1);
}
