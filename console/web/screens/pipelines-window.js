// The window that closed last, with its rows, and those that close next.

import { now } from '../base/api.js';
import { amend, go, href } from '../base/address.js';
import { clock, count, counted, iso, json, ms, span } from '../base/format.js';
import { follow } from '../base/live.js';
import { h, keep } from '../base/nodes.js';
import { command, operand, problem } from '../base/parts.js';
import { view } from '../base/state.js';
import { hub } from '../frame/hub.js';
import { picture } from './pipeline-picture.js';
import { holdsRows } from './pipeline-query.js';
import { timeline } from './pipeline-time.js';
import { inWords } from './result-names.js';
import { followTopic } from './telemetry-source.js';
import { byName, seconds } from './telemetry-time.js';

/** Rows that are shown of a window; the topic has all. */
const ROWS = 6;
/** Rows that are kept of a window: those shown are the first by their key. */
const KEPT = 500;

/** @typedef {import('../api').Pipeline} Pipeline @typedef {import('../api').Record} LogRecord */

/** Windows whose rows are kept. Partitions write the rows of a window at different times. */
const WINDOWS = 8;

/** @param {Pipeline} p */
const isWindowed = (p) => /\b(Tumbling|Hopping|Sliding|Session|Snapshot)(Window)?\s*\(/i.test(p.query);

/** @param {Pipeline} p */
const opened = (p) => (p.partitions ?? []).reduce((n, q) => n + q.openWindows, 0);

/** The pipeline whose windows say most: one that is asked for, has the most that are open, or has any. @param {Pipeline[]} all @param {string} wanted */
const choose = (all, wanted) => all.find((p) => p.name === wanted)
  ?? all.filter((p) => p.state === 'running' && opened(p) > 0).sort((a, b) => opened(b) - opened(a))[0]
  ?? all.find(isWindowed) ?? all[0];

/** The end of the window that a row is of: the time among its members, one called end before others. @param {unknown} value */
function endOf(value) {
  if (typeof value !== 'object' || value === null) return NaN;
  const times = Object.entries(value).filter(([, v]) => typeof v === 'string' && /^\d{4}-\d\d-\d\dT/.test(v));
  return ms((times.find(([k]) => /end/i.test(k)) ?? times[0])?.[1]);
}

/** @param {import('../base/address.js').Place} place @param {AbortSignal} signal */
export function lastWindow(place, signal) {
  const node = keep(() => h('section', { class: 'sheet windows', 'aria-label': 'Windows in event time' }));
  const state = {
    name: '', time: /** @type {import('../api').PipelineTime | null} */ (null), error: /** @type {unknown} */ (null),
    rows: /** @type {Map<number, LogRecord[]>} by the window's end, NaN for rows without a time */ (new Map()), line: timeline(), picture: /** @type {ReturnType<typeof picture> | null} */ (null),
  };
  let visit = new AbortController();

  /** @param {string} name */
  function look(name) {
    visit.abort();
    visit = new AbortController();
    const both = AbortSignal.any([visit.signal, signal]), into = hub.value.pipelines?.find((p) => p.name === name)?.into?.[0];
    const line = timeline(), choose = (/** @type {number} */ end) => go('pipelines', name, { at: iso(end) });
    Object.assign(state, { name, time: null, error: null, rows: new Map(), line, picture: name ? picture({ line, signal: both, choose, small: true }) : null });
    if (!name) return;
    follow('window', { pipeline: name }, (e) => {
      state.error = e.error ? new Error(e.error.message) : null;
      if (e.error) return;
      state.time = e;
      state.line.push(e);
      redraw();
    }, both);
    if (into) followTopic('rows', { topic: into, last: 200, rate: KEPT }, take, both);
  }

  /** The end of the newest closed window that has rows, NaN if there is none. A window is open until its last partition has
   * closed it. Idle partitions do that minutes later, so rows that are far ahead of the slowest watermark count as well. */
  function lastClosed() {
    const open = ms(state.time?.windows.find((w) => !w.closed)?.end), ends = [...state.rows.keys()].filter((end) => isFinite(end) && (!(end >= open) || isAhead(end)));
    return ends.length ? Math.max(...ends) : NaN;
  }

  /** Whether a partition has written a window long before the slowest partition will. @param {number} end */
  const isAhead = (end) => end <= state.line.written && state.line.written - (state.line.newest?.mark ?? NaN) > 30_000;

  /** @param {any} e an event of the topic with the rows */
  function take(e) {
    if (e.offset === undefined) return;
    const end = endOf(e.value), rows = state.rows.get(end) ?? [];
    if (isNaN(end)) state.rows.set(end, [...rows, e].slice(-ROWS)); // rows without a time: the newest
    else if (rows.length < KEPT) state.rows.set(end, [...rows, e]);
    if (state.rows.size > WINDOWS) {
      const shown = lastClosed();
      state.rows.delete(Math.min(...[...state.rows.keys()].filter((t) => isFinite(t) && t !== shown)));
    }
    redraw();
  }

  const redraw = view(node, signal, () => {
    const { pipelines } = hub.value, { time, error, name } = state, p = pipelines?.find((q) => q.name === name);
    if (!pipelines || !p) return null;
    const size = span(time?.size), hop = span(time?.hop), names = pipelines.map((q) => q.name);
    return [
      h('h2', {}, 'Windows in event time', time && isFinite(size) && h('small', {}, hop < size ? `A window of ${seconds(size)} starts every ${seconds(hop)}.` : `Each window covers ${time.months ? counted(time.months, 'month') : seconds(size)}.`),
        h('span', { class: 'end' }, names.length > 1 && h('select', { 'aria-label': 'Pipeline', value: name, change: (e) => { amend({ pipeline: e.currentTarget.value }); look(e.currentTarget.value); redraw(); } }, names.map((n) => h('option', { key: n, value: n }, n))),
          ' ', h('a', { href: href('pipelines', name) }, names.length > 1 ? 'View pipeline' : `View pipeline ${name}`))),
      error ? problem(error) : p.state !== 'running' ? h('p', { class: 'body' }, h('span', { class: p.state === 'suspended' ? 'bad' : 'late' }, `Pipeline ${name} is ${p.state}. `), p.cause, ' ', h('a', { href: href('pipelines', name) }, 'View details')) : null,
      time?.windows.length ? [state.picture?.node, next(time)] : time && h('p', { class: 'body' }, !time.size && holdsRows(p.query) ? 'This query writes results as the watermark advances.' : time.size || isWindowed(p) ? 'No window is open. A window opens when the next record arrives.' : 'This query uses no windows, so it writes a result as soon as a record arrives.'),
      rows(p),
    ];
  });

  /** Why the next window is still open. @param {import('../api').PipelineTime} time */
  function next(time) {
    const shown = lastClosed(), open = time.windows.filter((w) => !w.closed);
    const w = open.find((w) => !(ms(w.end) <= shown)) ?? open[0], slow = state.line.newest?.last;
    if (!w || !slow) return null;
    const left = ms(w.end) - slow.mark, behind = ms(time.now) - slow.mark;
    // The watermark of an idle partition trails the clock by the late tolerance, which is no fault.
    const tolerance = state.line.newest?.policies.late || 0, delays = behind > tolerance + 30_000;
    return h('p', { class: 'next' }, `The window ending at ${clock(w.end)} closes when the watermark of every partition has passed that time. `,
      delays ? h('span', { class: 'late' }, `Partition ${slow.partition} is delaying the window: its watermark is still at ${clock(slow.mark)}. `) : `Partition ${slow.partition} is the slowest: its watermark is ${seconds(left + 499)} before the window’s end. `,
      !delays && behind > 30_000 && `The pipeline waits up to ${seconds(tolerance)} for late records. `,
      h('a', { href: href('pipelines', state.name, { at: iso(w.end) }) }, 'Why is this window open?'));
  }

  /** @param {Pipeline} p */
  function rows({ into = [] }) {
    const { time } = state, end = lastClosed(), rows = state.rows.get(end) ?? [], closed = time?.windows.find((w) => w.closed && ms(w.end) === end), all = closed?.rows ?? rows.length;
    const list = [...rows].sort((a, b) => byName(String(a.key), String(b.key))).slice(0, ROWS);
    const names = [...new Set(list.flatMap((r) => (typeof r.value === 'object' && r.value ? Object.keys(r.value) : [])))].slice(0, 5);
    const to = href('results', [into[0] ?? '', 'records']);
    return [
      h('h2', { class: 'rows-of' }, isFinite(end) ? `Results of the window ending at ${clock(end)}` : 'Latest results',
        time?.windows.some((w) => !w.closed && ms(w.end) === end) && h('small', {}, 'Slower partitions can still add rows.'),
        closed && h('small', {}, `${counted(closed.rows, 'row')} from ${counted(closed.records, 'record')}, ${seconds(now() - end)} ago`), into[0] && h('a', { href: to }, `View topic ${into[0]}`)),
      list.length ? h('div', { class: 'scroll' }, h('table', { key: end },
        h('thead', {}, h('tr', {}, names.map((n) => h('th', { key: n, class: typeof list[0].value === 'object' && typeof (/** @type {any} */ (list[0].value))?.[n] === 'number' ? 'n' : '', title: n }, inWords(n))))),
        h('tbody', {}, list.map((r) => h('tr', { key: `${r.partition}:${r.offset}` }, names.length ? names.map((n) => cell(/** @type {any} */ (r.value)?.[n])) : h('td', {}, json(r.value, { longest: 200 })))))))
        : h('p', { class: 'more' }, time?.windows.length ? 'Results appear here when the next window closes.' : 'No results yet.'),
      all > list.length && h('p', { class: 'more' }, h('a', { href: to }, `View ${counted(all - list.length, 'more row')}`)),
      into[0] && command('tail', operand(into[0])),
    ];
  }
  /** @param {unknown} v */
  const cell = (v) => h('td', { class: typeof v === 'number' ? 'n' : '' }, v == null ? '–' : typeof v === 'number' ? count(v, 3) : typeof v === 'string' ? (/^\d{4}-\d\d-\d\dT/.test(v) ? h('time', { title: v }, clock(v)) : v.slice(0, 60)) : json(v, { longest: 60 }));

  const wanted = place.query.get('pipeline') ?? '';
  hub.watch(({ pipelines }) => {
    if (!pipelines?.some((p) => p.name === state.name)) {
      const name = pipelines && choose(pipelines, wanted)?.name;
      if (name || state.name) look(name ?? '');
    }
    redraw();
  }, signal);
  return { node };
}
