// What the node says of itself, followed once for the header and all screens.

import { follow } from '../base/live.js';
import { address } from '../base/parts.js';
import { Shared } from '../base/state.js';

/** Members are absent until they came. @type {Shared<import('../api').StatusEvent>} */
export const hub = new Shared(/** @type {import('../api').StatusEvent} */ ({}));

/** Why the node can't say it at present, '' when it can. @type {Shared<string>} */
export const silent = new Shared('');

/** @param {AbortSignal} signal */
export function followHub(signal) {
  follow('hub', { status: true }, (data) => {
    silent.set(data.error?.message ?? '');
    if (data.status) address(data.status);
    if (!data.error) hub.set({ ...hub.value, ...data });
  }, signal);
}

/** Event time of the pipeline that is furthest behind, NaN without one. */
export function slowest() {
  const marks = (hub.value.pipelines ?? []).filter((p) => p.state === 'running')
    .flatMap((p) => (p.partitions ?? []).flatMap((q) => (q.watermark && !q.source?.endsWith('.shuffle') ? [Date.parse(q.watermark)] : []))); // what is merged there comes in steps
  return marks.length ? marks.reduce((a, b) => Math.min(a, b)) : NaN;
}
