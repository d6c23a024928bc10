// What the node says of itself, followed once for the header and all screens.

import { now } from '../base/api.js';
import { ms, span } from '../base/format.js';
import { follow } from '../base/live.js';
import { address } from '../base/parts.js';
import { user } from '../base/rights.js';
import { Shared } from '../base/state.js';

/** Members are absent until they came. @type {Shared<import('../api').StatusEvent>} */
export const hub = new Shared(/** @type {import('../api').StatusEvent} */ ({}));

/** Why the node can't say it at present, '' when it can. @type {Shared<string>} */
export const silent = new Shared('');

/** @param {AbortSignal} signal */
export function followHub(signal) {
  follow('hub', { status: true }, (data) => {
    silent.set(data.error?.message ?? '');
    if (data.error) return;
    /** @type {Record<string, any>} */
    const next = { ...hub.value };
    for (const [member, value] of Object.entries(data)) {
      // An error takes the place of a member, for example while the partitions of a dead node move.
      // Screens keep the last names and states, but outdated device counts would mislead.
      if (!value?.error) next[member] = value;
      else if (member === 'statistics') delete next[member];
    }
    if (next.status && user.admin) address(next.status);
    hub.set(next);
  }, signal);
}

/** Hides the data directory in a message of the node, such as a disk error, unless the user is an admin. @param {string} text */
export function withoutPaths(text) {
  const data = hub.value.status?.data;
  return user.admin || !data ? text : text.replaceAll(data, '…');
}

/** A watermark is a problem if it trails the clock by this many ms more than the pipeline's tolerances explain. */
const DELAY = 300_000;

/** The delay of the slowest input partition, NaN without a watermark. A device's clock can put a watermark ahead, which is no delay.
 * @param {import('../api').Pipeline} p */
export function behind(p) {
  const marks = (p.partitions ?? []).filter((q) => !q.source?.endsWith('.shuffle')).map((q) => ms(q.watermark)).filter(isFinite); // what is merged in a shuffle comes in steps
  return marks.length ? Math.max(0, now() - Math.min(...marks)) : NaN;
}

/** The running pipelines whose results are overdue, the slowest first. The results of another pipeline come a window late, which is no fault. */
export function delayed() {
  const { pipelines = [] } = hub.value, results = new Set(pipelines.flatMap((p) => p.into ?? []));
  return pipelines.filter((p) => p.state === 'running' && ![p.source, ...p.sources ?? []].some((topic) => results.has(topic ?? ''))
    && behind(p) > DELAY + span(p.late || '0') + span(p.outOfOrder || '0')).sort((a, b) => behind(b) - behind(a));
}
