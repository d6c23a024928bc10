// A reread does not change the log, from which a device's live charts come.

import { lines, path } from '../base/api.js';
import { iso, ms } from '../base/format.js';

/**
 * Replaces the points of each message whose readings the history has.
 * @param {import('./device-readings.js').LiveReadings} live @param {import('./device.js').Context} ctx
 */
export async function correct(live, { id, module, signal }) {
  const query = { from: iso(live.span.from), to: iso(live.span.to), module };
  const shown = new Set(live.arrivals);
  const stored = [];
  for await (const m of lines(path`devices/${id}/history`, { query, signal })) {
    if (m.readings && (m.module ?? '') === module && shown.has(ms(m.time))) stored.push(m);
  }
  /** @type {Set<number | undefined>} */
  const replaced = new Set(stored.map((m) => ms(m.time)));
  live.newestEvent = -Infinity;
  for (const field of live.fields.values()) {
    field.points = field.points.filter((point) => !replaced.has(live.arrivalOf.get(point)));
    const last = field.points.at(-1);
    if (last) live.newestEvent = Math.max(live.newestEvent, last[0]);
    else live.fields.delete(field.name);
  }
  for (const m of stored) {
    live.measured = true;
    for (const r of m.readings) live.addEvent(ms(r.time ?? m.time), r.values ?? {}, ms(m.time));
  }
}
