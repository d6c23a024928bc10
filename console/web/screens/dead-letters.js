// What could not be processed or delivered, by reason, each with its records.

import { amend, href } from '../base/address.js';
import { get } from '../base/api.js';
import { bytes, count, counted, duration, ms } from '../base/format.js';
import { follow } from '../base/live.js';
import { h } from '../base/nodes.js';
import { command, problem, time, waiting } from '../base/parts.js';
import { rows } from '../base/rows.js';
import { view } from '../base/state.js';
import { hub } from '../frame/hub.js';
import { meanings } from './shared-reasons.js';

/** @typedef {import('../api').Record} LogRecord */

/** Records that are read at first, and kept of each reason: one that is frequent doesn't push out the others. */
const MOST = 500;

/** @param {HTMLElement} page @param {import('../base/address.js').Place} place @param {AbortSignal} signal */
export function open(page, place, signal) {
  const kind = place.query.get('topic') === 'late' ? 'late' : 'dead-letter';
  const state = { topic: '', reasons: /** @type {Map<string, { seen: number, records: LogRecord[] }>} */ (new Map()), ready: false, newer: 0, error: /** @type {unknown} */ (null), reason: place.query.get('reason') ?? '', chosen: /** @type {LogRecord | null} */ (null) };
  const of = (/** @type {LogRecord} */ r) => /** @type {Record<string, any>} */ (typeof r.value === 'object' && r.value !== null ? r.value : {});
  const reasonOf = (/** @type {LogRecord} */ r) => String(of(r).reason ?? 'unknown');
  /** @param {LogRecord} r */
  function describe(r) {
    const v = of(r), reason = reasonOf(r), delay = ms(v.arrivalTime) - ms(v.eventTime);
    if (v.detail) return String(v.detail);
    if (reason === 'late' && isFinite(delay)) return `Arrived ${duration(delay)} after its event time`;
    return Object.hasOwn(meanings, reason) ? meanings[reason] : reason;
  }
  const table = rows({
    label: 'Records', signal, dense: true, key: (/** @type {LogRecord} */ r) => `${r.partition}:${r.offset}`,
    columns: [{ title: 'Time', width: '120px' }, { title: 'Key', width: 'minmax(0, 1fr)' }, { title: 'Detail', width: 'minmax(0, 5fr)' }, { title: 'Pipeline', width: 'minmax(0, 2fr)' }],
    cells: (r) => [time(r.timestamp), r.key ?? '–', h('span', { class: 'words' }, describe(r).slice(0, 500)), String(of(r).pipeline ?? '–')],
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
    return h('div', { class: chosen ? 'split' : '' }, h('div', { class: 'stack' },
      h('section', { class: 'sheet', 'aria-label': 'Counts by reason' },
        h('h2', {}, kind === 'late' ? 'Late records' : 'Dead letters', h('small', {}, seen >= MOST ? `Newest ${count(seen)} records` : ready ? counted(seen, 'record') : ''),
          h('a', { href: href('dead-letters', '', { topic: kind === 'late' ? '' : 'late' }) }, kind === 'late' ? 'Show dead letters' : 'Show late records')),
        error ? problem(error) : null,
        seen ? h('table', { class: 'whole reasons' }, h('tbody', {}, [...reasons].sort((a, b) => b[1].seen - a[1].seen).map(([name, { seen: n, records: found }]) => h('tr', { key: name, class: name === reason ? 'hit' : '' },
          h('td', { class: 'n' }, count(n)),
          h('td', {}, h('button', { type: 'button', class: 'link m', 'aria-pressed': name === reason, click: () => { state.reason = name === reason ? '' : name; amend({ reason: state.reason }); show(); } }, name)),
          h('td', { class: 'wide' }, Object.hasOwn(meanings, name) ? meanings[name] : String(of(found[0]).detail ?? '')), h('td', { class: 'n newest' }, time(found[0].timestamp))))))
          : !error && (ready ? h('p', { class: 'empty' }, kind === 'late' ? 'There are no late records. Late records appear here if a pipeline’s action for late records is set to side_output.' : 'There are no dead letters. A record that the hub cannot parse, process or deliver appears here with the reason.') : waiting('Loading records')),
        command('tail', topic || `HUB.${kind}`, '--from', 'start')),
      seen > 0 && h('section', { class: 'sheet records letters three-stay', key: 'records' }, h('h2', {}, 'Records', h('small', {}, reason ? `Reason: ${reason}` : 'All reasons'),
        state.newer > 0 && h('span', { class: 'end' }, h('button', { type: 'button', click: show }, `Show ${counted(state.newer, 'new record')}`))), table.node)),
    chosen && detail(chosen));
  });

  /** @param {LogRecord} r */
  function detail(r) {
    const v = of(r), size = Number(v.payloadSize), delay = ms(v.arrivalTime) - ms(v.eventTime);
    const instant = (/** @type {string | undefined} */ t) => isFinite(ms(t)) && time(t);
    return h('section', { class: 'sheet', 'aria-label': 'Record details' }, h('h2', { class: 'm' }, r.key ?? 'No key', h('span', { class: 'end' }, h('button', { type: 'button', click: () => { state.chosen = null; redraw(); } }, 'Close'))),
      h('p', { class: 'body' }, describe(r)),
      h('dl', { class: 'facts' }, [
        ['Reason', v.reason], ['Pipeline', v.pipeline], ['Source', v.source && `${v.source}${v.partition === undefined ? '' : `, partition ${v.partition}, offset ${v.offset}`}`], ['Arrival time', instant(v.arrivalTime)],
        ['Event time', instant(v.eventTime)], ['Watermark at arrival', instant(v.watermark)], [v.reason === 'late' ? 'Late by' : 'Arrival delay', isFinite(delay) && duration(delay)], ['Payload size', isFinite(size) && bytes(size)],
      ].map(([name, value]) => value && [h('dt', {}, name), h('dd', { class: name === 'Late by' ? 'm late' : 'm' }, value instanceof Node ? value : String(value))])),
      h('pre', {}, String(v.payload ?? v.payloadBase64 ?? '')),
      v.pipeline && h('p', { class: 'body' }, h('a', { href: href('pipelines', String(v.pipeline)) }, `Open pipeline ${v.pipeline}`)));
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
