// What came out of a pipeline: its newest rows, or those of a closed window.

import { href } from '../base/address.js';
import { lines, path } from '../base/api.js';
import { count, iso, json, ms } from '../base/format.js';
import { follow } from '../base/live.js';
import { h } from '../base/nodes.js';
import { command, operand, time } from '../base/parts.js';
import { pause } from '../base/state.js';
import { actorsOf, endColumn, holdsRows } from './pipeline-query.js';
import { inWords } from './result-names.js';
import { isTime } from './telemetry-time.js';

/** @typedef {import('../api').Record} LogRecord */
const SHOWN = 12;
/** The pauses, in ms, before each attempt to read the rows of a window. */
const ATTEMPTS = [0, 1000, 2000, 4000, 8000];
/** The table shows every version of a row, so it explains the header `kind`. */
const KINDS = new Map([['update', 'updated'], ['delete', 'withdrawn']]);

/** @param {{ signal: AbortSignal, changed: () => void, news: () => void }} o news: of rows that came by themselves */
export function outcome({ signal, changed, news }) {
  const state = {
    topic: '', rows: /** @type {LogRecord[]} */ ([]), of: NaN, ofWindow: /** @type {LogRecord[] | null} */ (null), failed: '',
    /** How many rows the chosen window has produced, if the node has reported that. */
    produced: Infinity,
  };
  let tail = new AbortController(), asked = new AbortController();

  /** @param {string} topic */
  function output(topic) {
    tail.abort();
    tail = new AbortController();
    Object.assign(state, { topic, rows: [], of: NaN, ofWindow: null, failed: '' });
    follow('rows', { topic, last: SHOWN, rate: 20 }, (r) => {
      state.failed = r.error?.message ?? '';
      if (r.topic) state.rows = [r, ...state.rows].slice(0, SHOWN);
      news();
    }, AbortSignal.any([signal, tail.signal]));
  }

  /** The rows of a window that has closed. @param {number} end @param {string} column */
  async function ofWindow(end, column) {
    asked.abort();
    asked = new AbortController();
    Object.assign(state, { of: end, ofWindow: null });
    if (!isFinite(end) || !column) return;
    const mine = AbortSignal.any([signal, asked.signal]), instant = new Date(end).toISOString().replace('Z', '0000Z');
    // A window is shown as closed before its rows are committed, and each partition commits
    // separately, so the rows are read again until the table is complete.
    for (const wait of ATTEMPTS) {
      /** @type {LogRecord[]} */
      const found = [];
      try {
        await pause(wait, mine);
        for await (const r of lines(path`topics/${state.topic}/records`, { query: { last: SHOWN, since: iso(end), where: `${column} = '${instant}'` }, signal: mine })) if (r.topic) found.push(r);
      } catch { return; } // the newest rows are shown all the same
      if (mine.aborted) return;
      state.ofWindow = found;
      changed();
      if (found.length >= Math.min(SHOWN, state.produced)) return;
    }
  }

  /** @param {import('../api').Pipeline} p @param {import('./pipeline-time.js').Shown | null} shown @param {number} end of the chosen window */
  function rows(p, shown, end) {
    const into = p.into ?? [], closed = isFinite(end) && shown !== null && end <= shown.mark, column = endColumn(p.query);
    if (into.length && !into.includes(state.topic)) queueMicrotask(() => output(into[0]));
    const wanted = closed && column ? end : NaN, chosen = shown?.step?.windows.get(end);
    state.produced = (chosen?.closed ? chosen.rows : undefined) ?? Infinity;
    if (!Object.is(wanted, state.of)) queueMicrotask(() => { if (!Object.is(wanted, state.of)) ofWindow(wanted, column); });
    const list = (isFinite(wanted) && state.ofWindow) || state.rows;
    return h('section', { class: 'sheet' },
      h('div', { class: 'bar' }, h('h2', {}, 'Result rows'), h('small', {}, isFinite(wanted) && state.ofWindow ? ['Window ending at ', time(end, { day: false })] : 'Newest first'),
        h('span', { class: 'end' }, into.map((t) => (into.length > 1 ? h('button', { type: 'button', 'aria-pressed': t === state.topic, click: () => output(t) }, t) : h('a', { href: href('results', [t, 'records']) }, `Show all rows in topic ${t}`))))),
      state.failed ? h('p', { class: 'empty' }, state.failed) : list.length ? h('div', { class: 'scroll' }, table(list)) : h('p', { class: 'empty' }, shown?.step ? 'There are no rows yet. Rows appear when a window closes.' : actorsOf(p.query).length ? 'There are no rows yet. Rows appear when an actor emits them.' : holdsRows(p.query) ? 'There are no rows yet. Rows appear as the watermark advances.' : 'There are no rows yet. A row appears for each record that matches the query.'),
      command('tail', operand(state.topic || 'TOPIC')));
  }

  /** The end of the newest window that has a row in the table; -Infinity if it isn't known. @param {import('../api').Pipeline} p */
  function newestEnd(p) {
    const column = endColumn(p.query);
    return Math.max(...state.rows.map((r) => ms(column ? Object(r.value)[column] : null)).filter(isFinite));
  }

  return { rows, newestEnd };
}

/** Rows as a table of their members. @param {{ key: string | null, value: unknown, headers?: LogRecord['headers'] }[]} list @param {number} [most] columns */
export function table(list, most = 32) {
  const columns = [...new Set(list.flatMap((r) => (r.value && typeof r.value === 'object' ? Object.keys(r.value) : [])))].slice(0, most);
  const cell = (/** @type {any} */ v) => (v === null ? '–' : typeof v === 'number' ? count(v, 3) : typeof v === 'string' ? (isTime(v) ? time(v) : v.slice(0, 200)) : json(v, { longest: 200 }));
  const numbers = new Set(columns.filter((c) => list.every((r) => typeof (Object(r.value)[c] ?? 0) === 'number')));
  if (!columns.length) return h('table', {}, h('tbody', {}, list.map((r) => h('tr', {}, h('td', { class: 'm' }, r.key), h('td', { class: 'm' }, json(r.value, { longest: 200 }))))));
  return h('table', { class: 'rows-out' }, h('thead', {}, h('tr', {}, columns.map((c) => h('th', { class: numbers.has(c) ? 'n' : '', title: c }, inWords(c))), h('td', { class: 'rest' }))),
    h('tbody', {}, list.map((r) => h('tr', {}, columns.map((c) => h('td', { class: numbers.has(c) ? 'n' : c === 'deviceId' ? 'm' : '' }, Object.hasOwn(Object(r.value), c) ? cell(/** @type {any} */ (r.value)[c]) : '')), h('td', { class: 'rest' }, KINDS.get(String(r.headers?.kind)))))));
}
