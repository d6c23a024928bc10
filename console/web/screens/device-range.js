// The time range of a device's telemetry. In the URL, it is `range` for a range that ends now, or
// `from` and `to` for a fixed range. Without either, the page shows the latest messages.

import { now } from '../base/api.js';
import { ms, span } from '../base/format.js';
import { h } from '../base/nodes.js';

/** @typedef {{ name: string, from: number, to: number }} Range from and to are set only if name is FIXED */

export const FIXED = 'fixed';
/** Choosing this finds the device's first and last reading, and leads to a fixed range. */
export const ALL = 'all';

/** @type {Record<string, string>} */
const titles = {
  '': 'Latest messages',
  '10m': 'Last 10 minutes',
  '1h': 'Last hour',
  '6h': 'Last 6 hours',
  '24h': 'Last 24 hours',
  '7d': 'Last 7 days',
  '30d': 'Last 30 days',
  '365d': 'Last 365 days',
  [ALL]: 'All readings',
  [FIXED]: 'Custom range',
};

/** @param {URLSearchParams} query @returns {Range} */
export function rangeOf(query) {
  const [from, to, name] = [ms(query.get('from')), ms(query.get('to')), query.get('range') ?? ''];
  if (from < to && to > 0) return { name: FIXED, from: Math.max(from, 0), to };
  return { name: span(name) > 0 ? name : '', from: NaN, to: NaN };
}

/** Returns the times that a range covers at this moment. @param {Range} range */
export function spanOf({ name, from, to }) {
  if (name === FIXED) return { from, to };
  // The node's clock may be up to two seconds ahead of now().
  return { from: Math.max(0, Math.floor(now() - span(name))), to: Math.ceil(now() + 2000) };
}

/** @param {Range} range @param {(name: string) => void} choose */
export function rangeSelect({ name }, choose) {
  // The URL may have any duration.
  const options = Object.entries(
    Object.hasOwn(titles, name) ? titles : { ...titles, [name]: `Last ${name}` },
  );
  return h(
    'select',
    { 'aria-label': 'Time range', value: name, change: (e) => choose(e.currentTarget.value) },
    options.map(([value, title]) => h('option', { key: value, value }, title)),
  );
}
