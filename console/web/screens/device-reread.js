// Rereads and corrections do not change the log, from which a device's live charts come.

import { lines, path } from '../base/api.js';
import { iso, ms } from '../base/format.js';

/**
 * Replaces the points of each message whose readings the history has, or had before an undo.
 * @param {import('./device-readings.js').LiveReadings} live @param {import('./device.js').Context} ctx
 */
export async function correct(live, { id, module, signal }) {
  const query = { from: iso(live.span.from), to: iso(live.span.to), module };
  const shown = new Set(live.arrivals);
  const all = [];
  for await (const m of lines(path`devices/${id}/history`, { query, signal })) {
    if ((m.module ?? '') === module && shown.has(ms(m.time))) all.push(m);
  }

  for (const m of all) if (m.readings) live.replaced.add(ms(m.time));
  const stored = all.filter((m) => live.replaced.has(ms(m.time)));
  if (!stored.length) return;

  /** @type {Set<number | undefined>} */
  const replaced = new Set(stored.map((m) => ms(m.time)));
  live.newestEvent = -Infinity;
  for (const field of live.fields.values()) {
    field.points = field.points.filter((point) => !replaced.has(live.arrivalOf.get(point)));
    const last = field.points.at(-1);
    if (last) live.newestEvent = Math.max(live.newestEvent, last[0]);
    else live.fields.delete(field.name);
  }

  // A correction also gives readings to a message without a type, whose points must stay on their axis.
  live.measured ||= stored.some((m) => m.readings && !m.corrected && !m.voided);
  for (const m of stored) {
    if (live.measured && m.readings) {
      for (const r of m.readings) live.addEvent(ms(r.time ?? m.time), r.values ?? {}, ms(m.time));
    } else {
      const value = m.readings?.map((/** @type {any} */ r) => r.values ?? {}) ?? m.body;
      live.addBody(/** @type {import('../api').Record} */ ({ timestamp: m.time, value }));
    }
  }
}
