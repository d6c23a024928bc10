// Where messages go: routes with their counts, endpoints with what waits for them, and all of it tried on the newest messages.

import { amend, href } from '../base/address.js';
import { call, get, now, path } from '../base/api.js';
import { count, counted, duration, ms } from '../base/format.js';
import { keys } from '../base/keys.js';
import { h } from '../base/nodes.js';
import { command, empty, operand, problem, said, waiting } from '../base/parts.js';
import { may } from '../base/rights.js';
import { view } from '../base/state.js';
import { confirmDeletion, saveChecked } from './resource-edit.js';
import { linksButton } from './resource-links.js';
import { repeat } from './shared-repeat.js';
import { routeForm } from './routes-form.js';
import { bodyHints } from './routes-hints.js';
import { messageTests } from './routes-test.js';

/** @typedef {import('../api').Routing} Routing */
/** @typedef {import('../api').Route} Route */
/** @typedef {Routing['endpoints'][0]} Endpoint */

/** A webhook may be so far behind before it shows as late, in ms. */
const BEHIND = 10_000;

/** @param {HTMLElement} page @param {import('../base/address.js').Place} place @param {AbortSignal} signal */
export function open(page, place, signal) {
  const state = { routing: /** @type {Routing | null} */ (null), error: /** @type {unknown} */ (null), refused: /** @type {unknown} */ (null), editing: false };
  // The form shows results of the tests, too, and is not always the one that started them.
  const tests = messageTests(signal, () => { redraw(); form.redraw(); });
  const form = routeForm({ signal, tests, done: (routing) => { if (routing) show(routing); close(); again(); } });
  const editable = may('apply_routing');
  if (editable) keys(signal, { n: ['new route', () => edit(null)] });

  const redraw = view(page, signal, () => {
    const { routing, error, refused } = state;
    return [
      error ? problem(error) : null,
      refused ? problem(refused) : null,
      !routing ? !error && waiting('Loading routes') : h('div', { class: 'split tested' },
        h('div', { class: 'stack' }, state.editing && form.node, routesSheet(routing), endpointsSheet(routing), enrichmentsSheet(routing), tests.message(routing.routes)),
        tests.list()),
    ];
  });

  /** @param {Routing} r */
  function routesSheet(r) {
    const all = tests.taken('')?.[1];
    const taken = (/** @type {string} */ name) => h('td', { class: 'n' }, count(tests.taken(name)?.[0]));
    return h('section', { class: 'sheet', 'aria-label': 'Routes' },
      h('h2', {}, 'All routes', editable && h('span', { class: 'end' }, h('button', { type: 'button', click: () => edit(null) }, 'New route ', h('kbd', { 'aria-hidden': 'true' }, 'n')))),
      h('div', { class: 'scroll' }, h('table', {},
        h('thead', {}, h('tr', {}, h('th', {}, 'Route'), h('th', {}, 'Condition'), h('th', {}, 'Endpoints'), h('th', { class: 'n' }, all ? `Matches in last ${counted(all, 'message')}` : 'Recent matches'), h('th', { class: 'n', title: 'The number of matches is reset when a node restarts.' }, 'Total matches'))),
        h('tbody', {}, r.routes.slice(0, 1000).map((route) => routeRow(route, taken(route.name))),
          h('tr', { key: '$fallback' }, h('td', { class: 'm' }, '$fallback'),
            h('td', { class: 'wide' }, 'Messages that match no route ', editable && h('button', { type: 'button', class: 'small', click: fallback }, r.fallback ? 'Disable' : 'Enable'), h('div', { class: r.fallback ? 'narrow' : 'narrow late' }, r.fallback ? 'Endpoint: events' : 'These messages are dropped.')),
            r.fallback ? h('td', { class: 'm' }, 'events') : h('td', { class: 'late' }, 'None (messages are dropped)'), taken(''), h('td', { class: 'n' }, count(r.fallback ? r.messages.fallback ?? 0 : null)))))),
      h('div', { class: 'body' }, r.systemEvents ? 'System events are on: Event Hubs consumers receive twin, lifecycle, connection and job events without a route. ' : 'System events are off: Event Hubs consumers receive twin, lifecycle, connection and job events only through a route. ',
        editable && h('button', { type: 'button', class: 'small', click: systemEvents }, r.systemEvents ? 'Turn off system events' : 'Turn on system events')),
      h('div', { class: 'body' }, `Twin activity is ${r.twinActivity ? 'on' : 'off'}: telemetry updates lastActivityTime in the twins topic every ${r.twinActivity ? 'minute' : 'hour'}. `,
        editable && h('button', { type: 'button', class: 'small', click: twinActivity }, r.twinActivity ? 'Turn off twin activity' : 'Turn on twin activity')),
      command('route', 'list'));
  }

  /** @param {Route} route @param {HTMLElement} taken */
  function routeRow(route, taken) {
    const off = route.enabled === false, hit = tests.chosen?.routes.some((v) => v.name === route.name && v.matched);
    const source = route.source && route.source !== 'DeviceMessages' ? route.source : '';
    const [hint] = !source && !route.matched && tests.all ? bodyHints(route.condition ?? '', tests.messages) : [];
    return h('tr', { key: route.name, class: hit ? 'hit' : off ? 'off' : '' },
      h('td', {}, !editable ? h('span', { class: 'm' }, route.name) : h('button', { type: 'button', class: 'link m', title: 'Edit or delete this route', click: () => edit(route) }, route.name), off && ' (disabled)', linksButton('route', route.name.toLowerCase())),
      h('td', { class: 'm wide' }, source, source && route.condition && ' where ', route.condition || (source ? '' : 'All messages'),
        hint && h('div', { class: 'late hint' }, hint.message),
        h('div', { class: 'narrow' }, `${counted(route.matched ?? 0, 'message')} routed to ${route.endpoints.join(', ')}`)),
      h('td', { class: 'm wide' }, route.endpoints.join(', ')), taken, h('td', { class: 'n' }, count(route.matched ?? 0)));
  }

  /** @param {Routing} r */
  function endpointsSheet(r) {
    /** @type {Map<string, Endpoint>} */
    const all = new Map(r.endpoints.map((e) => [e.name, e]));
    for (const w of r.webhooks) if (!all.has(`webhook:${w.name}`)) all.set(`webhook:${w.name}`, { name: `webhook:${w.name}`, copies: 0 });
    return h('section', { class: 'sheet', 'aria-label': 'Endpoints' }, h('h2', {}, 'Endpoints', h('small', {}, 'The message counts are reset when a node restarts.')),
      !all.size ? !editable ? empty('No message has been routed to an endpoint yet.') : empty('No message has been routed to an endpoint yet. Click New route to send messages to a topic or a webhook.', 'route', 'apply', 'hot', '--endpoint', 'topic:alarms', '--condition', '$body.temperature > 30')
        : h('div', { class: 'scroll' }, h('table', {},
          h('thead', {}, h('tr', {}, h('th', {}, 'Endpoint'), h('th', {}, 'State'), h('th', { class: 'n' }, 'Messages routed'), h('th', { class: 'n' }, 'Pending'), h('th', { class: 'n' }, 'Oldest pending'))),
          h('tbody', {}, [...all.values()].map((e) => endpointRow(e, r.webhooks.find((w) => e.name === `webhook:${w.name}`)))))));
  }

  /** @param {Endpoint} e @param {import('../api').Webhook | undefined} hook */
  function endpointRow(e, hook) {
    const waits = e.waiting ?? hook?.lag ?? 0, behind = now() - ms(e.oldest), cause = e.cause || hook?.cause;
    const late = waits > 0 && (hook?.state === 'retrying' || behind > BEHIND) ? 'late' : '';
    return h('tr', { key: e.name }, h('td', { class: 'm' }, hook && may('apply_routing') ? h('a', { href: href('webhooks', '', { webhook: hook.name }), title: 'Edit or delete this webhook' }, e.name) : e.name, hook && h('div', {}, h('small', {}, hook.url))),
      h('td', { class: `wide ${e.suspended ? 'bad' : late}` }, e.suspended ? 'suspended' : hook ? hook.state ?? 'idle' : 'active', cause && `: ${cause}`,
        hook?.deadLetters ? h('div', { class: 'bad' }, counted(hook.deadLetters, 'dead letter')) : null,
        h('div', { class: 'narrow' }, `${counted(e.copies, 'message')} routed`, waits > 0 && `, ${count(waits)} pending`)),
      h('td', { class: 'n' }, count(e.copies)), h('td', { class: `n ${late}` }, hook ? count(waits) : '–'), h('td', { class: `n ${late}` }, waits && isFinite(behind) ? duration(Math.max(0, behind)) : '–'));
  }

  const enrichmentsSheet = (/** @type {Routing} */ r) => r.enrichments.length > 0 && h('section', { class: 'sheet', 'aria-label': 'Enrichments' },
    h('h2', {}, 'Message enrichments', h('small', {}, 'The hub adds these properties to routed messages.')),
    h('div', { class: 'scroll' }, h('table', {}, h('thead', {}, h('tr', {}, ['Property', 'Value', 'Endpoints'].map((title) => h('th', {}, title)), h('td', { class: 'stay' }))), h('tbody', {}, r.enrichments.map((e) => h('tr', { key: e.key }, h('td', {}, h('span', { class: 'm' }, e.key), linksButton('enrichment', e.key.toLowerCase())), h('td', { class: 'm wide' }, e.value), h('td', { class: 'm wide' }, e.endpoints.join(', ')),
      h('td', { class: 'n stay' }, editable && h('button', { type: 'button', class: 'small', 'aria-label': `Delete enrichment ${e.key}`, click: () => removeEnrichment(e.key) }, 'Delete'))))))));

  /** @param {Route | null} route */
  function edit(route) {
    state.editing = true;
    amend({ route: route?.name ?? 'new' });
    form.show(route, place.query.get('endpoint') ?? '');
    redraw();
    requestAnimationFrame(() => form.node.querySelector('input')?.focus());
  }
  function close() {
    state.editing = false;
    amend({ route: null, endpoint: null });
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
    const question = !on && { title: 'Disable the fallback route?', words: 'Messages that match no route will not be delivered to any endpoint.', action: 'Disable', command: ['route', 'fallback', 'off'] };
    change(() => saveChecked('PATCH', 'routing', { body: { fallback: on }, question }), on ? 'Enabled the fallback route' : 'Disabled the fallback route');
  }
  async function systemEvents() {
    const on = !state.routing?.systemEvents, word = on ? 'on' : 'off';
    const words = on ? 'Event Hubs consumers will also receive events whose bodies are not telemetry.' : 'Event Hubs consumers will not receive later twin, lifecycle, connection and job events, unless a route sends these events to the built-in endpoint.';
    const question = { title: `Turn ${word} system events?`, words, action: `Turn ${word}`, command: ['route', 'system-events', word] };
    change(() => saveChecked('PATCH', 'routing', { body: { systemEvents: on }, question }), `Turned ${word} system events`);
  }
  async function twinActivity() {
    const on = !state.routing?.twinActivity, word = on ? 'on' : 'off';
    const words = on ? 'The hub will write the twin of each active device to the twins topic every minute, which is costly for a large fleet.' : 'In the twins topic, lastActivityTime will be up to an hour old. The APIs, queries and the console stay accurate to a minute.';
    const question = { title: `Turn ${word} twin activity?`, words, action: `Turn ${word}`, command: ['route', 'twin-activity', word] };
    change(() => saveChecked('PATCH', 'routing', { body: { twinActivity: on }, question }), `Turned ${word} twin activity`);
  }
  /** @param {string} key */
  async function removeEnrichment(key) {
    if (await confirmDeletion(path`routing/enrichments/${key}`, { title: `Delete message enrichment ${key}?`, words: 'The hub stops adding this property to routed messages.', type: key, action: 'Delete', command: ['route', 'delete', operand(key), '--enrichment'] })) {
      change(() => call('DELETE', path`routing/enrichments/${key}`), `Deleted message enrichment ${key}`);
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
    if (first && value && wanted && editable) edit(value.routes.find((/** @type {Route} */ r) => r.name.toLowerCase() === wanted.toLowerCase()) ?? null);
  });
  tests.read();
}
