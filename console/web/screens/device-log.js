// Follows a device's records in the device log. Telemetry goes to the charts, and all other records
// to the list of recent events.

import { now } from '../base/api.js';
import { iso, ms } from '../base/format.js';
import { h } from '../base/nodes.js';
import { command, operand, time, waiting } from '../base/parts.js';
import { hub } from '../frame/hub.js';
import { LATEST } from './device-charts.js';
import { event, who } from './device-words.js';
import { followTopic } from './telemetry-source.js';

const EVENTS = 40;

/** @param {import('./device.js').Context} ctx @param {(e: any) => void} each gets every event of the stream
 * @param {(change: import('../api').TwinChange) => void} changed gets each change of the twin */
export function log(ctx, each, changed) {
  /** @type {{ id: string, at: string, words: string, by: string }[]} */
  let events = [];
  let read = false, connected = '';

  /** @param {any} r */
  function record(r) {
    each(r);
    if (r.end) read = true;
    const kind = r.headers?.kind || 'telemetry';
    if (kind === 'telemetry' || (r.headers.module ?? '') !== ctx.module) return;
    const value = r.encoding ? undefined : r.value, words = event(kind, value, r.headers);
    if (kind === 'connected') connected = r.timestamp;
    const by = { actor: r.headers.actor, credential: r.headers.cred, address: r.headers.addr };
    if (words) events = [{ id: `${r.offset}`, at: r.timestamp, words, by: kind === 'connected' || kind === 'disconnected' ? who({ address: by.address }) : who(by) }, ...events].slice(0, EVENTS);
    if (read) ctx.happened(kind, r.headers, r.offset);
    if (['twin', 'reported', 'identity', 'delete'].includes(kind)) changed({ time: r.timestamp, partition: r.partition, offset: r.offset, kind, change: value, ...by });
    if (read) ctx.redraw();
  }

  let following = false;
  hub.watch(({ status }) => {
    if (!status || following) return;
    following = true;
    followTopic('device', { topic: `${status.hub}.device-log`, key: ctx.id, last: LATEST }, record, ctx.signal);
  }, ctx.signal);

  return {
    get connected() { return connected; },
    /** Adds an event that has no record in the log, such as the response to a direct method. @param {string} words @param {string} by */
    tell(words, by) { events = [{ id: `${Math.random()}`, at: iso(now()), words, by }, ...events].slice(0, EVENTS); ctx.redraw(); },
    happenings: () => h('section', { class: 'sheet' }, h('h2', {}, 'Recent events'),
      events.length ? h('ul', { class: 'life' }, events.slice(0, 12).map((e) => h('li', { key: e.id }, time(e.at, { day: ms(e.at) < now() - 864e5 }), h('span', {}, e.words, e.by && h('small', {}, e.by)))))
        : read ? h('p', { class: 'empty' }, 'No recent connections, twin updates or cloud-to-device messages.') : waiting('Loading events'),
      command('tail', operand(`${hub.value.status?.hub ?? 'gemello'}.device-log`), '--key', ctx.id)),
  };
}
