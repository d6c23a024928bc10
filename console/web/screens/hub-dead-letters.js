// What could not be processed or delivered, by reason, each with its records.

import { amend, href } from '../base/address.js';
import { get } from '../base/api.js';
import { bytes, count, iso, ms } from '../base/format.js';
import { follow } from '../base/live.js';
import { h } from '../base/nodes.js';
import { command, problem, time, waiting } from '../base/parts.js';
import { rows } from '../base/rows.js';
import { view } from '../base/state.js';
import { hub } from '../frame/hub.js';

/** @typedef {import('../api').LogRecord} LogRecord */

/** Records that are read at first, and kept of each reason: one that is frequent doesn't push out the others. */
const MOST = 500;
/** What a reason means, and what to do. @type {Record<string, string>} */
const meanings = {
  malformed: 'The value is neither a JSON object nor several. Look at what the device sends.',
  too_large: 'Larger than what is parsed. Let the device send less at a time.',
  empty: 'There is no value.',
  ts_invalid: 'TIMESTAMP BY gave no time. The detail says what was found and what to write.',
  row_error: 'An expression failed on the record. Mend the query, or use TRY_CAST.',
  row_too_large: 'The result doesn’t fit into a record. Select fewer columns.',
  control: 'A record of the device log that can’t be applied.',
  device_disabled: 'The message arrived after its device was disabled, so it was not routed.',
  device_deleted: 'The message arrived after its device or module was deleted, so it was not routed.',
  command: 'A message to a device was rejected, expired, or given up after too many deliveries.',
  webhook: 'The webhook refused the message. Look at its log with the message’s id.',
  unknown_device: 'A bridge brought a message of a device that the hub doesn’t know.', not_authorized: 'A bridge brought a message that its device may not send.',
  topic: 'A bridge couldn’t tell the device by the topic.', device_id: 'A bridge found no valid device id.', properties: 'A bridge found properties that can’t be read.', invalid: 'A bridge found a message that breaks a rule.',
  late: 'It came later than the pipeline tolerates.', out_of_order: 'Its time lies before the watermark.', early: 'Its time lies too far ahead of its arrival.', past_grace: 'Its windows are gone.',
};

/** @param {HTMLElement} page @param {import('../base/address.js').Place} place @param {AbortSignal} signal */
export function deadLetters(page, place, signal) {
  const kind = place.query.get('topic') === 'late' ? 'late' : 'dead-letter';
  const state = { topic: '', reasons: /** @type {Map<string, { seen: number, records: LogRecord[] }>} */ (new Map()), ready: false, newer: 0, error: /** @type {unknown} */ (null), reason: place.query.get('reason') ?? '', chosen: /** @type {LogRecord | null} */ (null) };
  const of = (/** @type {LogRecord} */ r) => /** @type {Record<string, any>} */ (typeof r.value === 'object' && r.value !== null ? r.value : {});
  const reasonOf = (/** @type {LogRecord} */ r) => String(of(r).reason ?? 'unknown');
  const table = rows({
    label: 'Records', signal, dense: true, key: (/** @type {LogRecord} */ r) => `${r.partition}:${r.offset}`,
    columns: [{ title: 'when', width: '120px' }, { title: 'key', width: 'minmax(0, 1fr)' }, { title: 'detail', width: 'minmax(0, 5fr)' }, { title: 'pipeline', width: 'minmax(0, 1fr)' }],
    cells: (r) => [time(r.timestamp), r.key ?? 'none', String(of(r).detail ?? reasonOf(r)).slice(0, 500), String(of(r).pipeline ?? 'the hub')],
    choose: (r) => { state.chosen = r; redraw(); },
  });
  const newestFirst = (/** @type {LogRecord} */ a, /** @type {LogRecord} */ b) => ms(b.timestamp) - ms(a.timestamp);
  const ofReason = () => (state.reason ? state.reasons.get(state.reason)?.records ?? [] : [...state.reasons.values()].flatMap((r) => r.records).sort(newestFirst));
  /** Rows stand still while somebody is at them. */
  const held = () => table.node.matches(':hover, :focus-within');
  const show = () => {
    state.newer = 0;
    table.show(ofReason());
    redraw();
  };

  const redraw = view(page, signal, () => {
    const { reasons, ready, error, reason, chosen, topic } = state, seen = [...reasons.values()].reduce((n, r) => n + r.seen, 0);
    const all = hub.value.status?.topics?.find((t) => t.topic === topic)?.records;
    return h('div', { class: chosen ? 'split' : '' }, h('div', { class: 'stack' },
      h('section', { class: 'sheet', 'aria-label': 'By reason' },
        h('h2', {}, kind === 'late' ? 'Late records' : 'Dead letters', h('small', {}, seen >= MOST && all !== undefined && all > seen ? `the newest ${count(seen)} of ${count(all)}` : ready ? `${count(seen)} ${seen === 1 ? 'record' : 'records'}` : ''),
          h('a', { href: href('hub', 'dead-letters', { topic: kind === 'late' ? '' : 'late' }) }, kind === 'late' ? 'Dead letters' : 'Late records')),
        error ? problem(error) : null,
        seen ? h('table', { class: 'whole reasons' }, h('tbody', {}, [...reasons].sort((a, b) => b[1].seen - a[1].seen).map(([name, { seen: n, records: found }]) => h('tr', { key: name, class: name === reason ? 'hit' : '' },
          h('td', { class: 'n m' }, count(n)),
          h('td', {}, h('button', { type: 'button', class: 'link m', 'aria-pressed': name === reason, click: () => { state.reason = name === reason ? '' : name; amend({ reason: state.reason }); show(); } }, name)),
          h('td', { class: 'wide' }, Object.hasOwn(meanings, name) ? meanings[name] : String(of(found[0]).detail ?? '')), h('td', { class: 'n newest' }, time(found[0].timestamp))))))
          : !error && (ready ? h('p', { class: 'empty' }, kind === 'late' ? 'No record came too late. Those that do appear here with the bound that they missed.' : 'Nothing was put aside: each record could be read, processed and delivered. What can’t be appears here with its reason.') : waiting('Reading the records')),
        command('tail', topic || `HUB.${kind}`, '--from', 'start')),
      seen > 0 && h('section', { class: 'sheet records letters three-stay', key: 'records' }, h('h2', {}, 'Records', h('small', {}, reason || 'of all reasons'),
        state.newer > 0 && h('span', { class: 'end' }, h('button', { type: 'button', click: show }, `${count(state.newer)} newer`))), table.node)),
    chosen && detail(chosen));
  });

  /** @param {LogRecord} r */
  function detail(r) {
    const v = of(r), size = Number(v.payloadSize);
    return h('section', { class: 'sheet', 'aria-label': 'The record' }, h('h2', { class: 'm' }, r.key ?? 'without a key', h('span', { class: 'end' }, h('button', { type: 'button', click: () => { state.chosen = null; redraw(); } }, 'Close'))),
      h('p', { class: 'body' }, String(v.detail ?? reasonOf(r))),
      h('dl', { class: 'facts' }, [
        ['reason', v.reason], ['pipeline', v.pipeline], ['from', v.source && `${v.source}${v.partition === undefined ? '' : `, partition ${v.partition}, offset ${v.offset}`}`], ['arrived', iso(v.arrivalTime)],
        ['event time', iso(v.eventTime)], ['watermark then', iso(v.watermark)], ['late by', isFinite(ms(v.arrivalTime) - ms(v.eventTime)) && `${count((ms(v.arrivalTime) - ms(v.eventTime)) / 1000, 1)} s`], ['size', isFinite(size) && bytes(size)],
      ].map(([name, value]) => value && [h('dt', {}, name), h('dd', { class: name === 'late by' ? 'm late' : 'm' }, String(value))])),
      h('pre', {}, String(v.payload ?? v.payloadBase64 ?? '')),
      v.pipeline && h('p', { class: 'body' }, h('a', { href: href('pipelines', String(v.pipeline)) }, `Pipeline ${v.pipeline}`)));
  }

  async function begin() {
    state.topic = `${hub.value.status?.hub ?? (await get('status', { signal })).hub}.${kind}`;
    follow('dead-letters', { topic: state.topic, last: MOST }, (r) => {
      if (r.error) state.error = r.error.message;
      else if (r.end) state.ready = true;
      else if (r.topic) {
        state.error = null;
        incoming.push(r);
        asked ||= setTimeout(sort, 100);
      }
      redraw();
    }, signal);
    redraw();
  }
  let asked = 0, incoming = /** @type {LogRecord[]} */ ([]);
  function sort() {
    for (const r of incoming) {
      const name = reasonOf(r), of = state.reasons.get(name) ?? { seen: 0, records: [] };
      state.reasons.set(name, of);
      of.seen++;
      of.records.push(r);
      if (!state.reason || name === state.reason) state.newer++;
    }
    for (const of of state.reasons.values()) of.records = of.records.sort(newestFirst).slice(0, MOST);
    [asked, incoming] = [0, []];
    if (held()) redraw();
    else show();
  }
  begin().catch((e) => { if (!signal.aborted) { state.error = e; redraw(); } });
}
