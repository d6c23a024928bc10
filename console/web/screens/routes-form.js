// A route that is made or changed: while one types, it is tried on the newest messages.

import { call, get, path } from '../base/api.js';
import { editor } from '../base/editor.js';
import { counted } from '../base/format.js';
import { h, keep } from '../base/nodes.js';
import { command, operand, problem, said } from '../base/parts.js';
import { pause, view } from '../base/state.js';
import { confirmDeletion, saveChecked, saverOf } from './resource-edit.js';
import { CONTENT_TYPE_ADVICE, bodyHints, hasJSONBody, readsBody } from './routes-hints.js';

/** @typedef {import('../api').Route} Route */

const sources = ['DeviceMessages', 'TwinChangeEvents', 'DeviceLifecycleEvents', 'DeviceConnectionStateEvents', 'DeviceJobLifecycleEvents', 'DigitalTwinChangeEvents'];
const names = ['$body.', '$twin.tags.', '$twin.properties.desired.', '$twin.properties.reported.', '$contentType', '$messageId', '$connectionDeviceId', '$connectionModuleId', '$enqueuedTime', '$dt-subject'];

/** @param {{ signal: AbortSignal, tests: ReturnType<typeof import('./routes-test.js').messageTests>, done: (routing: import('../api').Routing | null) => void }} o
 * done: applied or deleted, with the routing if that is known; null: given up */
export function routeForm({ signal, tests, done }) {
  const node = keep(() => h('section', { class: 'sheet', 'aria-label': 'Route' }));
  const form = { name: '', source: sources[0], endpoints: '', enabled: true };
  const state = { there: false, save: saveChecked, error: /** @type {any} */ (null) };
  let asked = new AbortController();
  const condition = editor({
    label: 'Condition', line: true, signal, placeholder: 'For example $body.temperature > 30. Leave empty to match all messages.', change: () => change(), enter: () => apply(),
    complete: (word, before) => { const begun = before.endsWith('$') ? `$${word}` : word; return names.filter((n) => n.toLowerCase().startsWith(begun.toLowerCase())).map((n) => ({ text: before.endsWith('$') ? n.slice(1) : n })); },
  });

  /** @returns {Route} */
  const route = () => ({ name: form.name.trim(), source: form.source, condition: condition.value.trim(), endpoints: form.endpoints.split(/[\s,]+/).filter(Boolean), enabled: form.enabled });

  const redraw = view(node, signal, () => {
    const r = route(), tried = (tests.all ?? []).filter((m) => m.draft !== undefined);
    const unreadable = form.source === sources[0] && readsBody(r.condition) ? tried.filter((m) => !hasJSONBody(m.test)).length : 0;
    return [
      h('h2', {}, state.there ? `Edit route ${form.name}` : 'New route'),
      h('form', { class: 'call', submit: (e) => { e.preventDefault(); apply(); } },
        h('div', { class: 'three' },
          h('label', {}, 'Name', h('input', { value: form.name, required: true, readonly: state.there, autocomplete: 'off', input: (e) => { form.name = e.currentTarget.value; redraw(); } })),
          h('label', {}, 'Source', h('select', { value: form.source, change: (e) => { form.source = e.currentTarget.value; change(); } }, sources.map((s) => h('option', { value: s }, s)))),
          h('label', {}, 'Endpoints', h('input', { value: form.endpoints, required: true, placeholder: 'events, topic:NAME, webhook:NAME', autocomplete: 'off', spellcheck: 'false', input: (e) => { form.endpoints = e.currentTarget.value; redraw(); } }))),
        h('div', {}, h('small', {}, 'Condition'), condition.node),
        unreadable > 0 && h('p', { class: 'late' }, `The body of ${counted(unreadable, 'recent message')} is not marked as JSON. ${CONTENT_TYPE_ADVICE}`),
        h('div', { class: 'end' },
          h('small', { role: 'status' }, tried.length > 0 && !state.error && form.source === sources[0] && `Matches ${tried.filter((m) => m.draft).length} of the last ${counted(tried.length, 'message')}`),
          h('label', { class: 'check' }, h('input', { type: 'checkbox', checked: form.enabled, change: (e) => { form.enabled = e.currentTarget.checked; redraw(); } }), ' Enabled'),
          state.there && h('button', { type: 'button', click: remove }, 'Delete'), h('button', { type: 'button', click: () => done(null) }, 'Cancel'), h('button', { class: 'go', type: 'submit' }, 'Apply'))),
      state.error && !state.error.line ? problem(state.error) : null,
      command('route', 'apply', operand(r.name || 'NAME'), ...r.endpoints.flatMap((e) => ['--endpoint', e]), ...(r.condition ? ['--condition', r.condition] : []), ...(r.source === sources[0] ? [] : ['--source', r.source ?? '']), ...(r.enabled ? [] : ['--disabled'])),
    ];
  });

  async function change() {
    asked.abort();
    asked = new AbortController();
    const mine = AbortSignal.any([asked.signal, signal]);
    try {
      await pause(250, mine);
      await tests.loaded;
      await tests.draft(route());
      if (!mine.aborted) fault(null);
    } catch (e) {
      if (!mine.aborted) fault(e);
    }
    redraw();
  }

  /** @param {any} e */
  function fault(e) {
    state.error = e;
    condition.mark(e?.line ? [{ line: e.line, column: e.column, message: e.message, expected: e.expected }] : form.source === sources[0] ? bodyHints(condition.value, tests.messages) : []);
  }

  /** @param {() => Promise<import('../api').Routing | null>} f @param {string} words */
  async function act(f, words) {
    asked.abort(); // a test that ends later would clear the error
    try {
      const routing = await f();
      said.set(words);
      done(routing);
    } catch (e) {
      fault(e);
      redraw();
    }
  }
  const apply = () => { if (node.querySelector('form')?.reportValidity()) act(() => state.save('PATCH', 'routing', { body: { routes: [route()] } }), `Applied route ${form.name}`); };
  async function remove() {
    const { name } = form;
    if (await confirmDeletion(path`routing/routes/${name}`, { title: `Delete route ${name}?`, words: 'The hub stops routing messages by this route. The route’s topics and their records are kept.', type: name, action: 'Delete', command: ['route', 'delete', operand(name)] })) act(() => call('DELETE', path`routing/routes/${name}`), `Deleted route ${name}`);
  }

  return {
    node,
    redraw,
    /** @param {Route | null} r an existing route, or null for a new route @param {string} [endpoint] of a new route */
    show(r, endpoint = '') {
      Object.assign(form, { name: r?.name ?? '', source: r?.source || sources[0], endpoints: r?.endpoints.join(', ') ?? endpoint, enabled: r?.enabled !== false });
      condition.value = r?.condition ?? '';
      Object.assign(state, { there: r !== null, error: null });
      state.save = saverOf('route', r?.name.toLowerCase(), { ...r, matched: undefined }, async () => {
        const { routes } = await get('routing');
        return { ...routes.find((/** @type {Route} */ other) => other.name === r?.name), matched: undefined };
      });
      redraw();
      change();
    },
  };
}
