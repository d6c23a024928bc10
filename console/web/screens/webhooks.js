// A tab of Sinks: the webhooks of routes, with their delivery state.
//
// Address: `webhook=NAME` opens the form of a webhook, and `do=create` opens an empty form.

import { amend, href } from '../base/address.js';
import { get } from '../base/api.js';
import { count, counted } from '../base/format.js';
import { keys } from '../base/keys.js';
import { h } from '../base/nodes.js';
import { command, empty, problem, waiting } from '../base/parts.js';
import { view } from '../base/state.js';
import { linksButton } from './resource-links.js';
import { repeat } from './shared-repeat.js';
import { sinkTabs } from './sinks-tabs.js';
import { webhookForm } from './webhooks-form.js';

/** @typedef {import('../api').Routing} Routing */
/** @typedef {import('../api').Webhook} Webhook */

/**
 * @param {HTMLElement} page
 * @param {import('../base/address.js').Place} place
 * @param {AbortSignal} signal
 */
export function open(page, place, signal) {
  const state = {
    routing: /** @type {Routing | null} */ (null),
    error: /** @type {unknown} */ (null),
    editing: false,
    /** The name in the address, if no webhook has it. */
    missing: '',
  };
  const form = webhookForm({
    signal,
    done: () => {
      state.editing = false;
      amend({ webhook: null, do: null });
      redraw();
      reload();
    },
  });
  keys(signal, { n: ['new webhook', () => edit(null)] });

  const redraw = view(page, signal, () => {
    const { routing, error, missing } = state;
    const create = h(
      'button',
      { type: 'button', click: () => edit(null) },
      'New webhook ',
      h('kbd', { 'aria-hidden': 'true' }, 'n'),
    );
    return [
      sinkTabs(),
      error ? problem(error) : null,
      missing && problem(new Error(`There is no webhook named “${missing}”.`)),
      state.editing && form.node,
      !routing
        ? !error && waiting('Loading webhooks')
        : h(
            'section',
            { class: 'sheet', 'aria-label': 'Webhooks' },
            h('h2', {}, 'All webhooks', h('span', { class: 'end' }, create)),
            routing.webhooks.length
              ? table(routing)
              : empty(
                  'There are no webhooks for routes yet. Create a webhook, then add it to a route as an endpoint. To send results or alarms to a URL, create a sink instead.',
                ),
            command('route', 'list'),
          ),
    ];
  });

  /** @param {Routing} routing */
  function table(routing) {
    return h(
      'div',
      { class: 'scroll' },
      h(
        'table',
        {},
        h(
          'thead',
          {},
          h(
            'tr',
            {},
            ['Webhook', 'State', 'Used by routes'].map((title) => h('th', {}, title)),
            ['Delivered', 'Pending', 'Dead letters'].map((title) => h('th', { class: 'n' }, title)),
          ),
        ),
        h(
          'tbody',
          {},
          routing.webhooks.map((w) => row(w, routing)),
        ),
      ),
    );
  }

  /** @param {Webhook} w @param {Routing} routing */
  function row(w, routing) {
    const endpoint = `webhook:${w.name}`;
    const suspended = routing.endpoints.find((e) => e.name === endpoint && e.suspended);
    const cause = suspended?.cause ?? w.cause;
    const tone = suspended ? 'fail' : w.state === 'retrying' ? 'warn' : 'good';
    const routes = routing.routes.filter((r) => r.endpoints.includes(endpoint));
    const routeLinks = () =>
      routes.length
        ? routes.map((r, i) => [
            i > 0 && ', ',
            h('a', { href: href('routes', '', { route: r.name }) }, r.name),
          ])
        : h(
            'a',
            { href: href('routes', '', { route: 'new', endpoint }) },
            'Create a route to this webhook',
          );
    return h(
      'tr',
      { key: w.name },
      h(
        'td',
        { class: 'wide' },
        h(
          'button',
          {
            type: 'button',
            class: 'link m',
            title: 'Edit or delete this webhook',
            click: () => edit(w),
          },
          w.name,
        ),
        h(
          'div',
          {},
          h('small', { class: 'secret' }, w.url, w.authorized && ' (with Authorization header)'),
        ),
        linksButton('webhook', w.name),
      ),
      h(
        'td',
        { class: 'wide' },
        h('span', { class: `status ${tone}` }, suspended ? 'suspended' : (w.state ?? 'idle')),
        cause && h('div', {}, cause),
        h(
          'div',
          { class: 'narrow' },
          `${count(w.delivered ?? 0)} delivered, ${count(w.lag ?? 0)} pending, ${counted(w.deadLetters ?? 0, 'dead letter')}`,
        ),
        h('div', { class: 'narrow' }, routes.length > 0 && 'Routes: ', routeLinks()),
      ),
      h('td', { class: 'wide' }, routeLinks()),
      h('td', { class: 'n' }, count(w.delivered ?? 0)),
      h('td', { class: 'n' }, count(w.lag ?? 0)),
      h(
        'td',
        { class: 'n' },
        w.deadLetters
          ? h(
              'a',
              {
                class: 'bad',
                href: href('dead-letters', '', { reason: 'webhook' }),
                title: 'Show the dead letters of webhooks',
              },
              count(w.deadLetters),
            )
          : '0',
      ),
    );
  }

  /** @param {Webhook | null} webhook null for a new webhook */
  function edit(webhook) {
    state.editing = true;
    state.missing = '';
    amend({ webhook: webhook?.name, do: webhook ? null : 'create' });
    form.show(webhook);
    redraw();
    requestAnimationFrame(form.focus);
  }

  /** Opens the form that the address names. @param {Routing} routing */
  function openLinked(routing) {
    const name = place.query.get('webhook');
    const linked = routing.webhooks.find((w) => w.name === name);
    if (linked) edit(linked);
    else if (name) state.missing = name;
    else if (place.query.get('do') === 'create') edit(null);
  }

  const reload = repeat(
    signal,
    () => get('routing', { signal }),
    ({ value, error }) => {
      const first = !state.routing;
      state.routing = value ?? null;
      state.error = error;
      if (first && value && !state.editing) openLinked(value);
      redraw();
    },
  );
}
