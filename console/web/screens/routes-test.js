// The newest messages of the devices, each asked about: which routes would take it, and why not.

import { call, get, lines, path } from '../base/api.js';
import { count, ms } from '../base/format.js';
import { h } from '../base/nodes.js';
import { command, empty, problem, time, waiting } from '../base/parts.js';
import { onceAFrame } from '../base/state.js';
import { hub } from '../frame/hub.js';
import { isMessage, summary, testOf } from './routes-message.js';
import { CONTENT_TYPE_ADVICE, hasJSONBody, propertyFlags, readsBody } from './routes-hints.js';

/** @typedef {import('../api').RoutingVerdict} Verdict */
/** @typedef {{ record: import('../api').Record, test: import('../api').RoutingTest, verdict?: Verdict, draft?: boolean }} Tested draft: the route that is edited takes it */

/** Messages that are asked about. */
const MESSAGES = 20;

/** @param {AbortSignal} signal @param {() => void} changed draws the page */
export function messageTests(signal, changed) {
  const redraw = onceAFrame(signal, changed);
  let chosen = 0, tried = '', firstLoad = () => {};
  const runs = { routes: 0, draft: 0 };
  /** @type {unknown} */
  let error = null;
  /** @type {import('../api').Route | null} */
  let draft = null;

  /** Asks about one message after the other, until it is to begin anew. @param {'routes' | 'draft'} what @param {(m: Tested) => Promise<Partial<Tested>>} f returns what it found */
  async function each(what, f) {
    const mine = ++runs[what];
    for (const m of tests.all ?? []) {
      const found = await f(m);
      if (mine !== runs[what] || signal.aborted) return; // A newer run may already have tested this message.
      Object.assign(m, found);
      redraw();
    }
  }

  const tests = {
    all: /** @type {Tested[] | null} */ (null),
    /** Resolves when the first attempt to load the messages has ended. @type {Promise<void>} */
    loaded: new Promise((resolve) => { firstLoad = resolve; }),
    get messages() { return (tests.all ?? []).map((m) => m.test); },
    /** The verdict on the message that is looked at. @returns {Verdict | undefined} */
    get chosen() { return tests.all?.[chosen]?.verdict; },
    /** How many of the messages a route takes, and of how many; null while none was asked about. @param {string} route '' for those that no route takes */
    taken(route) {
      const all = (tests.all ?? []).filter((m) => m.verdict);
      return all.length ? [all.filter((m) => (route ? m.verdict?.routes.some((r) => r.name === route && r.matched) : !m.verdict?.routes.some((r) => r.matched))).length, all.length] : null;
    },

    async read() {
      try {
        const topic = `${hub.value.status?.hub ?? (await get('status', { signal })).hub}.device-log`;
        /** @type {Tested[]} */
        const all = [];
        for await (const record of lines(path`topics/${topic}/records`, { query: { last: 10 * MESSAGES, follow: 'false' }, signal })) if (isMessage(record)) all.push({ record, test: testOf(record) });
        tests.all = all.sort((a, b) => ms(b.record.timestamp) - ms(a.record.timestamp)).slice(0, MESSAGES);
        [chosen, error] = [0, null];
      } catch (e) {
        if (signal.aborted) return;
        error = e;
      }
      redraw();
      firstLoad();
      const routes = tried;
      tried = '';
      await tests.routes(routes);
      if (draft) await tests.draft(draft).catch(() => {}); // The route form reports an invalid draft.
    },

    /** Asks where each message would go, if the routes are others than before. @param {string} routes */
    async routes(routes) {
      if (routes === tried || !routes) return;
      tried = routes;
      try {
        await each('routes', async (m) => ({ verdict: await call('POST', 'routing/test', { body: m.test, reads: true, signal }) }));
      } catch (e) {
        if (!signal.aborted) error = e;
        redraw();
      }
    },

    /** Tries a route that isn't applied yet. What is wrong with it is thrown. @param {import('../api').Route | null} route */
    async draft(route) {
      draft = route;
      if (!route) {
        runs.draft++;
        for (const m of tests.all ?? []) m.draft = undefined;
        return;
      }
      const body = { ...route, name: route.name || 'draft', endpoints: route.endpoints.length ? route.endpoints : ['events'], enabled: true };
      for (const m of tests.all ?? []) m.draft = undefined; // Results for the previous condition must not be counted.
      await each('draft', async (m) => ({ draft: (await call('POST', 'routing/test', { body: { ...m.test, route: body }, reads: true, signal })).routes[0]?.matched }));
    },

    /** The messages, one of which is chosen. */
    list() {
      const { all } = tests;
      return h('section', { class: 'sheet', 'aria-label': 'Test with recent messages' },
        h('h2', {}, 'Test with recent messages', h('span', { class: 'end' }, h('button', { type: 'button', click: () => tests.read() }, 'Refresh'))),
        error ? problem(error, () => tests.read()) : !all ? waiting('Loading recent messages')
          : !all.length ? empty('No device has sent a message recently, so there is nothing to test the routes with. Click CLI for a command that starts a simulated device.', 'simulate', '--devices', 1)
            : h('ul', { class: 'messages' }, all.map((m, i) => h('li', { key: `${m.record.partition}:${m.record.offset}` }, h('button', {
              type: 'button', 'aria-pressed': i === chosen, class: m.draft === false ? 'passed' : '', click: () => { chosen = i; redraw(); },
            }, time(m.record.timestamp), h('span', { class: 'm' }, m.record.key), h('span', { class: draft ? 'to' : 'm to' }, draft ? (m.draft === undefined ? '…' : m.draft ? 'matches' : 'does not match') : `→ ${goal(m.verdict)}`))))));
    },

    /** The selected message, and why each route matches it or not. @param {import('../api').Route[]} routes */
    message(routes) {
      const one = tests.all?.[chosen], verdict = one?.verdict;
      return one && h('section', { class: 'sheet message', key: 'message' }, h('h2', {}, 'Routing of a message from ', h('span', { class: 'm' }, one.record.key), h('small', {}, `partition ${one.record.partition}, offset ${count(one.record.offset)}`)),
        h('pre', {}, summary(one.record)),
        !hasJSONBody(one.test) && routes.some((r) => r.enabled !== false && readsBody(r.condition)) && h('p', { class: 'body late' }, `The body of this message is not marked as JSON. ${CONTENT_TYPE_ADVICE}`),
        verdict && [
          h('p', { class: 'body' }, `Result: ${verdict.result}.`),
          h('ul', { class: 'way' }, verdict.routes.slice(0, 100).map((r) => h('li', { key: r.name, class: r.matched ? 'on' : '' }, h('span', { class: 'm' }, r.name), ': ', r.reason))),
          verdict.copies.map((c) => h('details', { key: c.topic }, h('summary', {}, 'Headers of the message in topic ', h('span', { class: 'm' }, c.topic)), h('dl', { class: 'facts' }, Object.entries(c.headers).map(([k, v]) => [h('dt', { class: 'm' }, k), h('dd', { class: 'm' }, v)])))),
        ],
        command('route', 'test', '--device', one.record.key ?? '', ...propertyFlags(one.test), '--body', (one.test.body?.length ?? 0) > 2000 ? '-' : one.test.body ?? ''));
    },
  };
  return tests;
}

/** The endpoints that get the message. @param {Verdict | undefined} verdict */
function goal(verdict) {
  if (!verdict) return '…';
  const taken = verdict.routes.filter((r) => r.matched).flatMap((r) => r.endpoints);
  return verdict.copies.length ? [...new Set(taken.length ? taken : ['events'])].join(', ') : 'dropped';
}
