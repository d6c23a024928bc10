// The limits that callers share on each node, the callers that use the most of them, and the
// SQL queries that hold or wait for places.

import { get } from '../base/api.js';
import { bytes, count } from '../base/format.js';
import { h } from '../base/nodes.js';
import { command, problem, waiting } from '../base/parts.js';
import { may } from '../base/rights.js';
import { view } from '../base/state.js';
import { queriesSheet } from './pools-queries.js';
import { repeat } from './shared-repeat.js';

/** @typedef {import('../api').Pool} Pool */
/** @typedef {import('../api').PoolList} PoolList */

const SHOWN_HOLDERS = 3;

/** @param {HTMLElement} page @param {import('../base/address.js').Place} _place @param {AbortSignal} signal */
export function open(page, _place, signal) {
  /** @type {import('./shared-repeat.js').Reading<PoolList>} */
  let reading = {};
  const queries = may('list_sql_queries') && queriesSheet(signal);
  const redraw = view(page, signal, () => {
    const { value, error } = reading;
    return [
      queries,
      error ? problem(error) : null,
      value ? sheet(value) : !error && waiting('Loading pools'),
    ];
  });
  const ask = () => get('pools', { query: { scope: 'cluster' }, signal });
  repeat(signal, ask, (now) => {
    reading = now;
    redraw();
  });
}

/** @param {PoolList} list */
function sheet(list) {
  const numbers = ['Used', 'Size', 'Waiting', 'Refused'].map((title) =>
    h('th', { class: 'n' }, title),
  );
  const head = h(
    'tr',
    {},
    h('th', {}, 'Pool'),
    h('th', {}, 'Node'),
    numbers,
    h('th', {}, 'Largest holders'),
  );
  // The list is longer than a screen, so the pools that have refused a caller come first.
  const sorted = [...list.pools].sort((a, b) => Math.sign(b.refused) - Math.sign(a.refused));
  const table = h('table', {}, h('thead', {}, head), h('tbody', {}, sorted.map(row)));
  const missing = list.missingNodes?.join(', ');
  return h(
    'section',
    { class: 'sheet', key: 'pools', 'aria-label': 'Pools' },
    h('h2', {}, 'All pools'),
    missing
      ? h('p', { class: 'body bad' }, `These nodes did not report their pools: ${missing}.`)
      : null,
    h('div', { class: 'scroll', tabindex: 0, role: 'region', 'aria-label': 'Usage' }, table),
    command('pools'),
  );
}

/** @param {Pool} pool */
function row(pool) {
  const amount = (/** @type {number} */ n) => (pool.unit === 'bytes' ? bytes(n) : count(n));
  const holders = pool.holders
    .slice(0, SHOWN_HOLDERS)
    .map((c) => `${c.kind} ${c.name} (${amount(c.used)})`);
  if (pool.holderCount > holders.length)
    holders.push(`${count(pool.holderCount - holders.length)} more`);
  const numbers = [
    amount(pool.used),
    amount(pool.size + pool.reserved),
    count(pool.waiting),
    count(pool.refused),
  ];
  const usage = `${numbers[0]} of ${numbers[1]} used${pool.refused ? `, ${numbers[3]} refused` : ''}`;
  return h(
    'tr',
    { key: `${pool.name} ${pool.node}` },
    h(
      'td',
      { class: 'm', title: pool.description },
      pool.name,
      h('small', { class: 'narrow' }, usage),
    ),
    h('td', { class: 'm' }, pool.node),
    numbers.map((text) => h('td', { class: 'n' }, text)),
    h('td', { class: 'wide' }, holders.join(', ') || 'None'),
  );
}
