// A route that is made or changed: while one types, it is tried on the newest messages.

import { call, path } from '../base/api.js';
import { editor } from '../base/editor.js';
import { h, keep } from '../base/nodes.js';
import { command, confirm, operand, problem, said } from '../base/parts.js';
import { pause, view } from '../base/state.js';

/** @typedef {import('../api').Route} Route */

const sources = ['DeviceMessages', 'TwinChangeEvents', 'DeviceLifecycleEvents', 'DeviceConnectionStateEvents', 'DeviceJobLifecycleEvents', 'DigitalTwinChangeEvents'];
const names = ['$body.', '$twin.tags.', '$twin.properties.desired.', '$twin.properties.reported.', '$contentType', '$messageId', '$connectionDeviceId', '$connectionModuleId', '$enqueuedTime', '$dt-subject'];

/** @param {{ signal: AbortSignal, tests: ReturnType<typeof import('./hub-route-test.js').messageTests>, done: (routing: import('../api').Routing | null) => void }} o
 * done: applied or deleted, with the routing if that is known; null: given up */
export function routeForm({ signal, tests, done }) {
  const node = keep(() => h('section', { class: 'sheet', 'aria-label': 'Route' }));
  const form = { name: '', source: sources[0], endpoints: '', enabled: true };
  const state = { there: false, error: /** @type {any} */ (null) };
  let asked = new AbortController();
  const condition = editor({
    label: 'Condition', line: true, signal, placeholder: '$body.temperature > 30, or nothing for all messages', change: () => change(), enter: () => apply(),
    complete: (word, before) => { const begun = before.endsWith('$') ? `$${word}` : word; return names.filter((n) => n.toLowerCase().startsWith(begun.toLowerCase())).map((n) => ({ text: before.endsWith('$') ? n.slice(1) : n })); },
  });

  /** @returns {Route} */
  const route = () => ({ name: form.name.trim(), source: form.source, condition: condition.value.trim(), endpoints: form.endpoints.split(/[\s,]+/).filter(Boolean), enabled: form.enabled });

  const redraw = view(node, signal, () => {
    const r = route(), tried = (tests.all ?? []).filter((m) => m.draft !== undefined);
    return [
      h('h2', {}, state.there ? `Change route ${form.name}` : 'New route'),
      h('form', { class: 'call', submit: (e) => { e.preventDefault(); apply(); } },
        h('div', { class: 'three' },
          h('label', {}, 'name', h('input', { value: form.name, required: true, readonly: state.there, autocomplete: 'off', input: (e) => { form.name = e.currentTarget.value; redraw(); } })),
          h('label', {}, 'takes', h('select', { value: form.source, change: (e) => { form.source = e.currentTarget.value; change(); } }, sources.map((s) => h('option', { value: s }, s)))),
          h('label', {}, 'to', h('input', { value: form.endpoints, required: true, placeholder: 'events, topic:NAME, webhook:NAME', autocomplete: 'off', spellcheck: 'false', input: (e) => { form.endpoints = e.currentTarget.value; redraw(); } }))),
        h('div', {}, h('small', {}, 'where'), condition.node),
        h('div', { class: 'end' },
          h('small', { role: 'status' }, tried.length > 0 && !state.error && form.source === sources[0] && `takes ${tried.filter((m) => m.draft).length} of the last ${tried.length} messages`),
          h('label', { class: 'check' }, h('input', { type: 'checkbox', checked: form.enabled, change: (e) => { form.enabled = e.currentTarget.checked; redraw(); } }), ' in use'),
          state.there && h('button', { type: 'button', click: remove }, 'Delete'), h('button', { type: 'button', click: () => done(null) }, 'Close'), h('button', { class: 'go', type: 'submit' }, 'Apply'))),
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
    condition.mark(e?.line ? [{ line: e.line, column: e.column, message: e.message, expected: e.expected }] : []);
  }

  /** @param {() => Promise<import('../api').Routing | null>} f @param {string} words */
  async function act(f, words) {
    try {
      const routing = await f();
      said.set(words);
      done(routing);
    } catch (e) {
      fault(e);
      redraw();
    }
  }
  const apply = () => { if (node.querySelector('form')?.reportValidity()) act(() => call('PATCH', 'routing', { body: { routes: [route()] } }), `Applied ${form.name}`); };
  async function remove() {
    const { name } = form;
    if (await confirm({ title: `Delete route ${name}`, words: 'Topics that it wrote to stay.', type: name, action: 'Delete', command: ['route', 'delete', operand(name)] })) act(() => call('DELETE', path`routing/routes/${name}`), `Deleted ${name}`);
  }

  return {
    node,
    /** @param {Route | null} r a route that is there; null for a new one */
    show(r) {
      Object.assign(form, { name: r?.name ?? '', source: r?.source || sources[0], endpoints: r?.endpoints.join(', ') ?? '', enabled: r?.enabled !== false });
      condition.value = r?.condition ?? '';
      Object.assign(state, { there: r !== null, error: null });
      redraw();
      change();
    },
  };
}
