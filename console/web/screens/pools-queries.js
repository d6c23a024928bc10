// The SQL queries that run or wait on any node. An admin can cancel a query.

import { Failure, call, get, path } from '../base/api.js';
import { count, duration } from '../base/format.js';
import { h } from '../base/nodes.js';
import { command, confirm, operand, problem, said, waiting } from '../base/parts.js';
import { view } from '../base/state.js';
import { repeat } from './shared-repeat.js';

/** @typedef {import('../api').SqlQuery} Query */
/** @typedef {import('../api').SqlQueryList} QueryList */

/** How many characters of a query a row shows. The dialog that cancels the query shows the rest. */
const SHOWN_TEXT = 200;
const titles = ['Query', 'User', 'Origin', 'Node', 'State', 'Time'];

/**
 * Returns a section that lists the queries, and keeps the list current.
 * @param {AbortSignal} signal
 */
export function queriesSheet(signal) {
  const sheet = document.createElement('section');
  sheet.className = 'sheet';
  sheet.setAttribute('aria-label', 'SQL queries');
  const state = {
    list: /** @type {import('./shared-repeat.js').Reading<QueryList>} */ ({}),
    error: /** @type {unknown} */ (null),
  };
  const redraw = view(sheet, signal, () => {
    const { value, error } = state.list;
    return [
      h('h2', {}, 'SQL queries', h('small', {}, 'Running and waiting, on all nodes.')),
      state.error || error ? problem(state.error || error) : null,
      value ? listed(value) : !error && waiting('Loading queries'),
      command('sql', 'list'),
    ];
  });

  /** @param {QueryList} list */
  function listed({ queries, omitted, missingNodes }) {
    const head = h(
      'tr',
      {},
      titles.map((title) => h('th', {}, title)),
      h('th', { class: 'stay' }, h('span', { class: 'unseen' }, 'Actions')),
    );
    const table = h('table', {}, h('thead', {}, head), h('tbody', {}, queries.map(row)));
    const missing = missingNodes?.join(', ');
    return [
      missing
        ? h('p', { class: 'body bad' }, `These nodes did not report their queries: ${missing}.`)
        : null,
      queries.length
        ? h('div', { class: 'scroll' }, table)
        : h('p', { class: 'body' }, 'No query is running.'),
      omitted ? h('p', { class: 'body' }, `Waiting, but not listed: ${count(omitted)}.`) : null,
    ];
  }

  /** @param {Query} q */
  function row(q) {
    const button = {
      type: 'button',
      class: 'small',
      'aria-label': `Cancel query: ${q.id}`,
      click: () => cancel(q),
    };
    const text = q.text.length > SHOWN_TEXT ? `${q.text.slice(0, SHOWN_TEXT)} …` : q.text;
    return h(
      'tr',
      { key: q.id },
      h('td', { class: 'm wide long-words' }, oneLine(text)),
      h('td', { class: 'm' }, q.user),
      h('td', { class: 'm' }, `${q.origin} ${q.client ?? ''}`),
      h('td', { class: 'm' }, q.node),
      h('td', {}, q.state === 'waiting' ? 'Waiting' : `Running, ${Math.floor(100 * q.done)}%`),
      h('td', {}, `${duration(q.elapsedMs)} of ${duration(q.timeoutMs)}`),
      h('td', { class: 'n actions stay' }, h('button', button, 'Cancel query')),
    );
  }

  /** @param {Query} q */
  async function cancel(q) {
    const confirmed = await confirm({
      title: `Cancel this query of ${q.user}?`,
      words: h('code', {}, oneLine(q.text)),
      action: 'Cancel query',
      decline: 'Keep running',
      command: ['sql', 'cancel', operand(q.id)],
    });
    if (!confirmed) return;
    state.error = null;
    try {
      await call('DELETE', path`sql/queries/${q.id}`);
      said.set('The query was canceled.');
    } catch (error) {
      if (error instanceof Failure && error.status === 404)
        said.set('The query has already ended.');
      else state.error = error;
    }
    redraw();
    reload();
  }

  const reload = repeat(
    signal,
    () => get('sql/queries', { signal }),
    (reading) => {
      state.list = reading;
      redraw();
    },
  );
  return sheet;
}

/** @param {string} text */
const oneLine = (text) => text.replace(/\s+/g, ' ');
