// Follows a device's records in the device log. Telemetry goes to the charts. The list of recent
// events is read separately, so that telemetry cannot push events out, and because a record alone
// does not say whether the hub accepted the request.

import { get, now, path } from '../base/api.js';
import { iso, ms } from '../base/format.js';
import { h } from '../base/nodes.js';
import { command, operand, problem, time, waiting } from '../base/parts.js';
import { pause } from '../base/state.js';
import { hub } from '../frame/hub.js';
import { LATEST } from './device-readings.js';
import { event, refusedRequest, who } from './device-words.js';
import { followTopic } from './telemetry-source.js';

/** As many as the node returns. */
const EVENTS = 100;
/** The kinds of records that each choice of the list shows. @type {Record<string, string[] | null>} */
const CHOICES = { 'All events': null, Connections: ['connected', 'disconnected'], 'Twin changes': ['twin', 'reported'] };

/** @param {import('./device.js').Context} ctx @param {(e: any) => void} each gets every event of the stream
 * @param {(change: import('../api').TwinChange) => void} changed gets each change of the twin */
export function log(ctx, each, changed) {
  /** @type {{ id: string, kind: string, at: string, words: string, by: string }[]} */
  let events = [];
  let read = false, loaded = false, connected = '', after = '', loading = false, stale = false, choice = 'All events';
  /** @type {unknown} */
  let error = null;

  /** @param {(typeof events)[0]} e */
  function list(e) {
    events = [e, ...events].sort((a, b) => ms(b.at) - ms(a.at)).slice(0, EVENTS);
  }

  /** @param {any} r */
  function record(r) {
    each(r);
    if (r.end) read = true;
    const kind = r.headers?.kind || 'telemetry';
    if (kind === 'telemetry' || (r.headers.module ?? '') !== ctx.module) return;
    if (event(kind, undefined, r.headers)) refresh();
    if (read) ctx.happened(kind, r.headers, r.offset);
  }

  /** @param {{ record: any, outcome: string, refused?: string }} e */
  function take({ record: r, outcome, refused }) {
    after = `${r.partition}:${r.offset}`;
    const { kind } = r.headers, value = r.encoding ? undefined : r.value, done = event(kind, value, r.headers);
    const words = refused ? refusedRequest(kind, refused) : outcome === 'unknown' ? `Requested, outcome unknown: ${done}` : done;
    const by = { actor: r.headers.actor, credential: r.headers.cred, address: r.headers.addr };
    if (done) list({ id: after, kind: kind === 'jobstep' && r.headers.action === 'apply' ? 'twin' : kind, at: r.timestamp, words, by: kind === 'connected' || kind === 'disconnected' ? who({ address: by.address }) : who(by) });
    if (kind === 'connected' || kind === 'disconnected') connected = kind === 'connected' ? r.timestamp : '';
    if (['twin', 'reported', 'identity', 'delete'].includes(kind) && outcome !== 'unknown') changed({ time: r.timestamp, partition: r.partition, offset: r.offset, kind, change: value, refused, ...by });
  }

  async function load() {
    const answer = await get(path`devices/${ctx.id}/events`, { query: { module: ctx.module, after }, signal: ctx.signal });
    // The device's state still has its last connection if the record is too far back in the log.
    if (!loaded && answer.since && !answer.events.some((/** @type {any} */ e) => ms(e.record.timestamp) <= ms(answer.since))) {
      list({ id: 'state', kind: answer.connected ? 'connected' : 'disconnected', at: answer.since, words: answer.connected ? 'Connected' : 'Disconnected', by: '' });
      if (answer.connected) connected = answer.since;
    }
    answer.events.forEach(take);
    loaded = true;
  }

  /** Loads the new events, with one request at a time. */
  async function refresh() {
    stale = true;
    if (loading) return;
    loading = true;
    while ((stale || error) && !ctx.signal.aborted) {
      stale = false;
      error = await load().then(() => null, (failure) => failure);
      ctx.redraw();
      await pause(error ? 5000 : 250, ctx.signal).catch(() => {});
    }
    loading = false;
  }
  refresh();

  const chosen = () => events.filter((e) => CHOICES[choice]?.includes(e.kind) ?? true);

  let following = false;
  hub.watch(({ status }) => {
    if (!status || following) return;
    following = true;
    followTopic('device', { topic: `${status.hub}.device-log`, key: ctx.id, last: LATEST }, record, ctx.signal);
  }, ctx.signal);

  return {
    get connected() { return connected; },
    /** Adds an event that has no record in the log, such as the response to a direct method. @param {string} words @param {string} by */
    tell(words, by) { list({ id: `${Math.random()}`, kind: '', at: iso(now()), words, by }); ctx.redraw(); },
    happenings: () => h('section', { class: 'sheet' }, h('h2', {}, 'Recent events',
      h('span', { class: 'end' }, h('select', { 'aria-label': 'Filter the events', value: choice, change: (e) => { choice = e.currentTarget.value; ctx.redraw(); } }, Object.keys(CHOICES).map((name) => h('option', {}, name))))),
      error ? problem(error) : null,
      chosen().length ? h('ul', { class: 'life events', tabindex: 0, 'aria-label': choice }, chosen().map((e) => h('li', { key: e.id }, time(e.at, { day: ms(e.at) < now() - 864e5 }), h('span', {}, e.words, e.by && h('small', {}, e.by)))))
        : error ? null : loaded ? h('p', { class: 'empty' }, CHOICES[choice] ? `No recent ${choice.toLowerCase()}.` : 'No recent connections, twin updates or cloud-to-device messages.') : waiting('Loading events'),
      command('tail', operand(`${hub.value.status?.hub ?? 'gemello'}.device-log`), '--key', ctx.id)),
  };
}
