// The answer to a whole SELECT: columns as the query names them. Devices are followed, sums are read once.

import { go, href } from '../base/address.js';
import { Failure } from '../base/api.js';
import { count, json } from '../base/format.js';
import { h } from '../base/nodes.js';
import { command, empty, operand, problem, waiting } from '../base/parts.js';
import { rows } from '../base/rows.js';
import { moving } from '../base/state.js';
import { followRows } from './devices-answer.js';
import { ask } from './jobs-make.js';
import { presentIn, presentValue } from './shared-present.js';

/** @param {string} query @param {AbortSignal} signal @param {() => void} redraw @param {(e: Failure) => void} wrong shows an error of the text at its place */
export function selection(query, signal, redraw, wrong) {
  /** @type {Map<string, any>} */
  const found = new Map();
  /** @type {string[]} */
  let columns = [];
  let next = '', read = false, live = false, loading = false;
  /** @type {unknown} */
  let error = null;

  const table = rows({
    label: 'Query results', signal, columns: [],
    cells: (/** @type {any} */ row) => columns.map((c) => {
      const value = typeof row === 'object' && row && Object.hasOwn(row, c) ? row[c] : undefined;
      if (c === 'deviceId' && typeof value === 'string') return h('a', { class: 'm', href: href('devices', value), tabindex: -1 }, value);
      return presentValue(value == null ? h('span', { class: 'none' }, '–') : typeof value === 'string' ? value : json(value, { longest: 300 }), presentIn(row, c));
    }),
    open: (row) => { if (row?.deviceId) go('devices', row.deviceId); },
    seen: (_, last) => { if (next && last > found.size - 50) more().catch(failed); },
  });

  moving(signal, () => { table.redraw(); return 5000; }); // values turn stale

  function show() {
    // A row lacks the columns that it has no value for, so the fullest one has the best order.
    const width = (/** @type {any} */ row) => Object.keys(Object(row)).length;
    const names = new Set([...found.values()].slice(0, 1000).sort((a, b) => width(b) - width(a)).flatMap((row) => Object.keys({ ...row, ...row?.$present })).slice(0, 50_000));
    names.delete('$present');
    names.delete('$where');
    if (names.size !== columns.length) {
      columns = [...names].slice(0, 50);
      table.columns(columns.map((title) => ({ title: title === 'deviceId' ? 'Device' : title, width: 'minmax(88px, 1fr)' })));
    }
    table.show([...found.values()]);
    redraw();
  }

  async function more() {
    if (loading) return;
    loading = true;
    try {
      const page = await ask(query, { after: next, size: 500, present: true, signal });
      for (const row of page.rows) found.set(`${found.size}`, row);
      next = page.next;
    } finally {
      loading = false;
    }
    show();
  }

  /** @param {unknown} e */
  function failed(e) {
    if (signal.aborted) return;
    if (e instanceof Failure && e.status === 400) wrong(e);
    error = e;
    redraw();
  }

  return {
    async read() {
      [error, read] = [null, false];
      found.clear();
      next = '';
      try {
        await more();
        read = true;
      } catch (e) {
        return failed(e);
      }
      redraw();
      if (live || next || /\bgroup\s+by\b|\btop\b|devices\.jobs|\b(count|avg|min|max|sum)\s*\(/i.test(query)) return;
      // All of it is here: from now on by device and module.
      followRows('answer', query, (e) => {
        if (e.error || e.kind === 'cut') live = false;
        else if (e.kind === 'ready') live = true;
        else if (e.kind === 'reset') found.clear();
        else {
          if (!live) for (const key of found.keys()) if (/^\d+$/.test(key)) found.delete(key);
          const key = `${e.deviceId}/${e.moduleId ?? ''}`;
          if (e.kind === 'removed') found.delete(key);
          else if (e.row) found.set(key, e.row);
        }
        show();
      }, signal);
    },
    draw() {
      return h('section', { class: 'sheet' },
        h('div', { class: 'bar' }, h('span', { role: 'status' }, read ? `${count(found.size)} ${found.size === 1 ? 'row' : 'rows'}${next ? ' loaded; scroll for more' : live ? ', updated live' : ''}` : ''),
          h('span', { class: 'end' }, read && !live && h('button', { type: 'button', click: () => this.read() }, 'Run again'))),
        error ? problem(error, () => this.read()) : !read ? waiting('Running the query') : !found.size && empty('The query returned no rows.'),
        h('div', { class: found.size ? '' : 'unseen' }, table.node),
        command('query', operand(query), ...(live ? ['--live'] : [])));
    },
  };
}
