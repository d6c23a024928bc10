// Where messages go: routes with their counts, endpoints with what waits for them, and all of it tried on the newest messages.

import { amend } from '../base/address.js';
import { call, get, now, path } from '../base/api.js';
import { count, counted, duration, ms } from '../base/format.js';
import { keys } from '../base/keys.js';
import { h } from '../base/nodes.js';
import { command, confirm, empty, operand, problem, said, waiting } from '../base/parts.js';
import { view } from '../base/state.js';
import { repeat } from './hub-repeat.js';
import { routeForm } from './hub-route-form.js';
import { messageTests } from './hub-route-test.js';

/** @typedef {import('../api').Routing} Routing */
/** @typedef {import('../api').Route} Route */
/** @typedef {Routing['endpoints'][0]} Endpoint */

/** A webhook may be so far behind before it shows as late, in ms. */
const BEHIND = 10_000;

/** @param {HTMLElement} page @param {import('../base/address.js').Place} place @param {AbortSignal} signal */
export function routes(page, place, signal) {
  const state = { routing: /** @type {Routing | null} */ (null), error: /** @type {unknown} */ (null), refused: /** @type {unknown} */ (null), editing: false };
  const tests = messageTests(signal, () => redraw());
  const form = routeForm({ signal, tests, done: (routing) => { if (routing) show(routing); close(); again(); } });
  keys(signal, { n: ['new route', () => edit(null)] });

  const redraw = view(page, signal, () => {
    const { routing, error, refused } = state;
    return [
      error ? problem(error) : null,
      refused ? problem(refused) : null,
      !routing ? !error && waiting('Reading the routes') : h('div', { class: 'split tested' },
        h('div', { class: 'stack' }, state.editing && form.node, routesSheet(routing), endpointsSheet(routing), enrichmentsSheet(routing), tests.message()),
        tests.list()),
    ];
  });

  /** @param {Routing} r */
  function routesSheet(r) {
    const all = tests.taken('')?.[1];
    const taken = (/** @type {string} */ name) => h('td', { class: 'n m' }, count(tests.taken(name)?.[0]));
    return h('section', { class: 'sheet', 'aria-label': 'Routes' },
      h('h2', {}, 'Routes', h('span', { class: 'end' }, h('button', { type: 'button', click: () => edit(null) }, 'New route ', h('kbd', {}, 'n')))),
      h('div', { class: 'scroll' }, h('table', {},
        h('thead', {}, h('tr', {}, h('th', {}, 'route'), h('th', {}, 'takes'), h('th', {}, 'to'), h('th', { class: 'n' }, all ? `of the last ${all}` : 'of the last'), h('th', { class: 'n' }, 'since the start'))),
        h('tbody', {}, r.routes.slice(0, 1000).map((route) => routeRow(route, taken(route.name))),
          h('tr', { key: '$fallback' }, h('td', { class: 'm' }, '$fallback'),
            h('td', { class: 'wide' }, 'what no route takes ', h('button', { type: 'button', class: 'small', click: fallback }, r.fallback ? 'Turn off' : 'Turn on'), h('div', { class: r.fallback ? 'narrow m' : 'narrow late' }, r.fallback ? 'to events' : 'It is dropped')),
            r.fallback ? h('td', { class: 'm' }, 'events') : h('td', { class: 'late' }, 'nowhere: it is dropped'), taken(''), h('td', {}))))),
      command('route', 'list'));
  }

  /** @param {Route} route @param {HTMLElement} taken */
  function routeRow(route, taken) {
    const off = route.enabled === false, hit = tests.chosen?.routes.some((v) => v.name === route.name && v.matched);
    const source = route.source && route.source !== 'DeviceMessages' ? route.source : '';
    return h('tr', { key: route.name, class: hit ? 'hit' : off ? 'off' : '' },
      h('td', {}, h('button', { type: 'button', class: 'link m', title: 'Change or delete', click: () => edit(route) }, route.name), off && ' off'),
      h('td', { class: 'm wide' }, source, source && route.condition && ' where ', route.condition || (source ? '' : 'all messages'),
        h('div', { class: 'narrow' }, `to ${route.endpoints.join(', ')}, ${counted(route.matched ?? 0, 'message')}`)),
      h('td', { class: 'm wide' }, route.endpoints.join(', ')), taken, h('td', { class: 'n m' }, count(route.matched ?? 0)));
  }

  /** @param {Routing} r */
  function endpointsSheet(r) {
    /** @type {Map<string, Endpoint>} */
    const all = new Map(r.endpoints.map((e) => [e.name, e]));
    for (const w of r.webhooks) if (!all.has(`webhook:${w.name}`)) all.set(`webhook:${w.name}`, { name: `webhook:${w.name}`, copies: 0 });
    return h('section', { class: 'sheet', 'aria-label': 'Endpoints' }, h('h2', {}, 'Endpoints', h('small', {}, 'copies since the start, and what waits to be taken')),
      !all.size ? empty('Topics and webhooks with their copies would be here. No message has been copied yet.', 'route', 'apply', 'hot', '--endpoint', 'topic:alarms', '--condition', '$body.temperature > 30')
        : h('div', { class: 'scroll' }, h('table', {},
          h('thead', {}, h('tr', {}, h('th', {}, 'endpoint'), h('th', {}, 'state'), h('th', { class: 'n' }, 'copies'), h('th', { class: 'n' }, 'waiting'), h('th', { class: 'n' }, 'oldest'))),
          h('tbody', {}, [...all.values()].map((e) => endpointRow(e, r.webhooks.find((w) => e.name === `webhook:${w.name}`)))))));
  }

  /** @param {Endpoint} e @param {import('../api').Webhook | undefined} hook */
  function endpointRow(e, hook) {
    const waits = e.waiting ?? hook?.lag ?? 0, behind = now() - ms(e.oldest), cause = e.cause || hook?.cause;
    const late = waits > 0 && (hook?.state === 'retrying' || behind > BEHIND) ? 'late' : '';
    return h('tr', { key: e.name }, h('td', { class: 'm' }, e.name, hook && h('div', {}, h('small', {}, hook.url))),
      h('td', { class: `wide ${e.suspended ? 'bad' : late}` }, e.suspended ? 'suspended' : hook?.state ?? 'written at once', cause && `: ${cause}`,
        hook?.deadLetters ? h('div', { class: 'bad' }, `${count(hook.deadLetters)} became dead letters`) : null,
        h('div', { class: 'narrow' }, `${counted(e.copies, 'copy', 'copies')}`, waits > 0 && `, ${count(waits)} waiting`),
        hook && h('div', {}, h('button', { type: 'button', class: 'small', click: () => remove('webhook', hook.name) }, 'Delete'))),
      h('td', { class: 'n m' }, count(e.copies)), h('td', { class: `n m ${late}` }, hook ? count(waits) : '–'), h('td', { class: `n m ${late}` }, waits && isFinite(behind) ? duration(Math.max(0, behind)) : '–'));
  }

  const enrichmentsSheet = (/** @type {Routing} */ r) => r.enrichments.length > 0 && h('section', { class: 'sheet', 'aria-label': 'Enrichments' },
    h('h2', {}, 'Enrichments', h('small', {}, 'what copies have beside what the device sent')),
    h('div', { class: 'scroll' }, h('table', {}, h('tbody', {}, r.enrichments.map((e) => h('tr', { key: e.key }, h('td', { class: 'm' }, e.key), h('td', { class: 'm wide' }, e.value), h('td', { class: 'm wide' }, e.endpoints.join(', ')),
      h('td', { class: 'n stay' }, h('button', { type: 'button', class: 'small', 'aria-label': `Delete enrichment ${e.key}`, click: () => remove('enrichment', e.key) }, 'Delete'))))))));

  /** @param {Route | null} route */
  function edit(route) {
    state.editing = true;
    amend({ route: route?.name ?? 'new' });
    form.show(route);
    redraw();
    requestAnimationFrame(() => form.node.querySelector('input')?.focus());
  }
  function close() {
    state.editing = false;
    amend({ route: null });
    tests.draft(null);
    redraw();
  }

  /** @param {Routing} routing */
  function show(routing) {
    state.routing = routing;
    state.error = null;
    redraw();
    tests.routes(JSON.stringify([routing.fallback, routing.routes.map((r) => ({ ...r, matched: 0 }))]));
  }

  async function fallback() {
    const on = !state.routing?.fallback;
    if (!on && !await confirm({ title: 'Turn the fallback off', words: 'Telemetry that no route takes is dropped then, and can’t be had later.', action: 'Turn off', command: ['route', 'fallback', 'off'] })) return;
    change(() => call('PATCH', 'routing', { body: { fallback: on } }), on ? 'What no route takes goes to events' : 'What no route takes is dropped');
  }
  /** @param {'enrichment' | 'webhook'} kind @param {string} name */
  async function remove(kind, name) {
    const words = kind === 'webhook' ? 'Nothing more is sent to it, nor what waits.' : '';
    if (await confirm({ title: `Delete ${kind} ${name}`, words, type: name, action: 'Delete', command: ['route', 'delete', operand(name), `--${kind}`] })) {
      change(() => call('DELETE', kind === 'webhook' ? path`routing/webhooks/${name}` : path`routing/enrichments/${name}`), `Deleted ${name}`);
    }
  }
  /** @param {() => Promise<Routing | null>} f @param {string} words */
  async function change(f, words) {
    try {
      const routing = await f();
      if (routing) show(routing);
      state.refused = null;
      said.set(words);
    } catch (e) {
      state.refused = e; // stays, though the routes are read again
    }
    redraw();
    again();
  }

  const wanted = place.query.get('route');
  const again = repeat(signal, () => get('routing', { signal }), ({ value, error }) => {
    const first = !state.routing;
    if (value) show(value);
    state.error = error;
    redraw();
    if (first && value && wanted) edit(value.routes.find((/** @type {Route} */ r) => r.name === wanted) ?? null);
  });
  tests.read();
}
