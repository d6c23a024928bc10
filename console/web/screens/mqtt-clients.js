// The section with the clients of all nodes, and the use of the broker's limits.

import { amend, href } from '../base/address.js';
import { call, get } from '../base/api.js';
import { bytes, count, counted, duration } from '../base/format.js';
import { h } from '../base/nodes.js';
import { badge, command, confirm, empty, problem, said, time, waiting } from '../base/parts.js';
import { may, user } from '../base/rights.js';
import { identity } from './mqtt-message.js';
import { repeat } from './shared-repeat.js';

/** @typedef {import('../api').MQTTClient} Client */

const PAGE_SIZE = 50;
/** @param {{ kind: string, name: string }} c */
const isOwn = (c) => c.kind === 'user' && c.name === user.actor;

/** A row lists this many subscriptions until the user opens it. */
const FEW = 4;
/** @type {Record<string, string>} */
const limits = { sessionBytes: 'Size of sessions', retainedBytes: 'Size of retained messages' };

/** @param {import('./mqtt.js').Context} ctx */
export function clientsSection(ctx) {
  const { query, signal, redraw } = ctx;
  const state = {
    wanted: {
      search: query.get('search') ?? '',
      state: query.get('state') ?? '',
      device: query.get('device') ?? '',
    },
    /** The value of `after` for each page up to the current one. */
    pages: [''],
    list: /** @type {import('./shared-repeat.js').Reading<import('../api').MQTTClients>} */ ({}),
    error: /** @type {unknown} */ (null),
  };
  const reload = repeat(
    signal,
    () =>
      get('mqtt/clients', {
        query: { ...state.wanted, after: state.pages.at(-1), limit: PAGE_SIZE },
        signal,
      }),
    (reading) => {
      state.list = reading;
      redraw();
    },
  );

  /** @param {Partial<typeof state.wanted>} change */
  function want(change) {
    amend(Object.assign(state.wanted, change));
    turn(['']);
  }

  /** @param {string[]} pages */
  function turn(pages) {
    state.pages = pages;
    reload();
    redraw();
  }

  /** @param {Client} c */
  async function remove({ kind, name, clientId = '' }) {
    const own = kind === 'device' ? [] : ['--client-id', clientId];
    const sure = await confirm({
      title: `Delete the session of ${kind} ${name}${clientId && ` (${clientId})`}?`,
      words:
        'The client is disconnected, and loses its subscriptions and queued messages. It may connect again.',
      action: 'Delete session',
      command: ['mqtt', 'disconnect', `--${kind}`, name, ...own],
    });
    if (!sure) return;
    state.error = null;
    await call('DELETE', 'mqtt/clients', { query: { [kind]: name, clientId } }).then(
      () => said.set(`Deleted the session of ${kind} ${name}`),
      (e) => (state.error = e),
    );
    reload();
  }

  /** @param {Client} c */
  const mayRemove = (c) =>
    may('delete_mqtt_client') && (c.kind === 'device' || user.admin || isOwn(c));

  /** @param {Client} c */
  const row = (c) =>
    h(
      'tr',
      { key: JSON.stringify([c.kind, c.name, c.clientId]) },
      h(
        'td',
        { class: 'wide' },
        h('div', { class: 'm filter' }, identity(c)),
        c.version && h('small', {}, `MQTT ${c.version} on ${c.listener}, from ${c.address}`),
      ),
      h('td', { class: 'wide' }, presence(c)),
      h('td', { class: 'wide' }, subscriptions(c), c.will && will(c.will)),
      h('td', { class: 'n' }, count(c.backlog), h('small', { class: 'unit' }, ' waiting')),
      h(
        'td',
        { class: 'n' },
        mayRemove(c) &&
          h(
            'button',
            {
              type: 'button',
              class: 'small',
              'aria-label': `Delete session: ${c.name} ${c.clientId ?? ''}`.trim(),
              click: () => remove(c),
            },
            'Delete session',
          ),
      ),
    );

  const bar = () =>
    h(
      'form',
      { class: 'finder', submit: (e) => e.preventDefault() },
      h('input', {
        type: 'search',
        value: state.wanted.search,
        'aria-label': 'Find clients',
        placeholder: 'Name, client ID or topic filter',
        spellcheck: 'false',
        input: (e) => want({ search: e.currentTarget.value }),
      }),
      h(
        'select',
        {
          value: state.wanted.state,
          'aria-label': 'Show clients by state',
          change: (e) => want({ state: e.currentTarget.value }),
        },
        h('option', { value: '' }, 'Connected and offline'),
        h('option', { value: 'connected' }, 'Connected'),
        h('option', { value: 'offline' }, 'Offline'),
      ),
      state.wanted.device &&
        h('button', { type: 'button', click: () => want({ device: '' }) }, 'Show all clients'),
      state.list.value && h('small', {}, counted(state.list.value.total, 'client')),
    );

  function nothing() {
    const { search, device, state: only } = state.wanted;
    if (search || only || state.pages.length > 1) return empty('No clients match.');
    return empty(
      device
        ? `Device ${device} is not connected to the broker, and has no stored session. A device that uses only Azure’s topics is not a client of the broker.`
        : 'The broker has no clients. A device signs in with its ID and key, and an application with a user’s name and secret.',
    );
  }

  /** @param {import('../api').MQTTClients} list */
  const table = ({ clients, next, missingNodes }) => [
    missingNodes &&
      h(
        'p',
        { class: 'empty late' },
        `Some clients or their details are missing, because these nodes did not answer: ${missingNodes.join(', ')}.`,
      ),
    clients.length
      ? h(
          'table',
          { class: 'whole cards' },
          h(
            'thead',
            {},
            h(
              'tr',
              {},
              ['Client', 'State', 'Subscriptions and will'].map((title) => h('th', {}, title)),
              h('th', { class: 'n' }, 'Backlog'),
              h('th', {}, h('span', { class: 'unseen' }, 'Actions')),
            ),
          ),
          h('tbody', {}, clients.map(row)),
        )
      : nothing(),
    (next || state.pages.length > 1) &&
      h(
        'div',
        { class: 'pages' },
        h('small', {}, `Page ${state.pages.length}`),
        pager('Previous page', state.pages.length > 1 && state.pages.slice(0, -1)),
        pager('Next page', !!next && next !== state.pages.at(-1) && [...state.pages, next]),
      ),
  ];

  /** @param {string} text @param {string[] | false} pages */
  const pager = (text, pages) =>
    h(
      'button',
      { type: 'button', 'aria-disabled': !pages, click: () => pages && turn(pages) },
      text,
    );

  return () => {
    const { value, error } = state.list;
    return [
      h('dl', { class: 'figures' }, figures(ctx.status)),
      h(
        'section',
        { class: 'sheet', 'aria-label': 'Clients' },
        bar(),
        state.error || error ? problem(state.error || error) : null,
        value ? table(value) : !error && waiting('Loading clients'),
        command('mqtt', 'clients'),
      ),
    ];
  };
}

/** @param {Client} c */
const presence = (c) => [
  c.connected ? badge('good', 'Connected') : badge('off', 'Offline'),
  c.node && ` to ${c.node}`,
  [' since ', time(c.since)],
  c.persistent &&
    h('div', {}, h('small', {}, 'Persistent session', c.expires && [' until ', time(c.expires)])),
];

/** @param {Client} c */
function subscriptions({ subscriptions: all, subscriptionCount }) {
  if (!subscriptionCount) return h('div', { class: 'off' }, 'No subscriptions');
  const lines = all.map(({ filter, qos }) =>
    h(
      'div',
      { class: 'filter' },
      h(
        'a',
        { class: 'm', href: href('mqtt', '', { filter: filter.replace(/^\$share\/[^/]*\//, '') }) },
        filter,
      ),
      h('small', {}, ` QoS ${qos}`),
    ),
  );
  return [
    lines.slice(0, FEW),
    subscriptionCount > FEW &&
      h(
        'details',
        {},
        h('summary', {}, `${count(subscriptionCount - FEW)} more`),
        lines.slice(FEW),
        subscriptionCount > all.length &&
          h('small', {}, `Only the first ${all.length} subscriptions are shown.`),
      ),
  ];
}

/** @param {NonNullable<Client['will']>} w */
const will = (w) =>
  h(
    'small',
    {},
    'Will: ',
    h('code', {}, w.topic),
    w.retain && ', retained',
    w.delaySeconds > 0 && `, after ${duration(w.delaySeconds * 1000)}`,
  );

/** What the broker stores, and its limits. @param {import('../api').MQTTStatus} [status] */
function figures(status) {
  /** @param {string} label @param {import('../base/nodes.js').Child} value @param {boolean} [tight] */
  const figure = (label, value, tight) =>
    h('div', {}, h('dt', {}, label), h('dd', { class: tight ? 'late' : null }, value));
  return [
    figure('Stored sessions', count(status?.sessions)),
    figure('Retained messages', count(status?.retained)),
    status?.usage?.map(({ name, used, limit }) => {
      const value = [bytes(used), h('small', {}, ` of ${bytes(limit)}`)];
      return figure(limits[name] ?? name, value, used >= 0.8 * limit);
    }),
  ];
}
