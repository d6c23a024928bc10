// The rules that turn the sensors behind a gateway into devices. They are a section of the MQTT screen,
// but work without the broker too.

import { href } from '../base/address.js';
import { Failure, call, get, path } from '../base/api.js';
import { count, counted } from '../base/format.js';
import { h } from '../base/nodes.js';
import { command, empty, manual, operand, problem, said } from '../base/parts.js';
import { formProblem, withLabels } from './form-flags.js';
import { confirmDeletion, saverOf } from './resource-edit.js';
import { linksButton } from './resource-links.js';
import { assignments } from './sensors-assign.js';
import { LABELS, presetForm, ruleForm } from './sensors-form.js';
import { repeat } from './shared-repeat.js';

/** @typedef {import('../api').SensorRuleStatus} Rule */
/** @typedef {import('./sensors-form.js').Form} Form */

/** @param {Rule} r */
function facts(r) {
  const gateway = r.via.startsWith('login/') ? href('mqtt', 'logins') : href('devices', r.via);
  const outcomes = Object.entries(r.outcomes).map(([name, c]) => `${name} ${count(c.messages)}`);
  return [
    [h('code', {}, r.template), ' from ', h('a', { href: gateway }, r.via)],
    `${counted(r.sensors, 'sensor')}; created ${count(r.created)} of at most ${count(r.create)}`,
    `Messages: ${outcomes.join(', ') || 'none yet'}`,
    r.problems?.map((text) => h('p', { class: 'late' }, withLabels(text, LABELS))),
    linksButton('sensor-rule', r.name),
  ].map((line) => h('div', {}, line));
}

/** Returns the form of a rule, which replaces only the version that it has shown. @param {Rule} [rule] */
function formOf(rule) {
  const stored = async () => (await get(path`mqtt/sensors/${rule?.name ?? ''}`)).rules[0];
  return ruleForm(rule ?? {}, (settings) =>
    saverOf('sensor-rule', rule?.name, settings(rule ?? {}), () => stored().then(settings)),
  );
}

/** @param {import('./mqtt.js').Context} ctx */
export function sensorsSection({ page, signal, redraw }) {
  const state = {
    list: /** @type {import('./shared-repeat.js').Reading<{ rules: Rule[] }>} */ ({}),
    form: /** @type {Form | null} */ (null),
    /** The rule whose sensors are shown. */
    opened: /** @type {{ name: string, draw: ReturnType<typeof assignments> } | null} */ (null),
    warnings: /** @type {string[]} */ ([]),
    error: /** @type {unknown} */ (null),
    busy: false,
  };
  let following = new AbortController();
  const rules = () => state.list.value?.rules ?? [];

  /** @param {typeof state.list} reading */
  function take(reading) {
    state.list = reading;
    redraw();
  }
  const reload = repeat(signal, () => get('mqtt/sensors', { signal }), take, 5000);

  /** @param {() => Promise<void>} action */
  async function act(action) {
    Object.assign(state, { busy: true, error: null, warnings: [] });
    redraw();
    await action().catch((e) => {
      const isTaken = e instanceof Failure && e.status === 412;
      state.error = isTaken ? new Error('A rule has this name already. Choose another name.') : e;
    });
    state.busy = false;
    reload();
  }

  /** @param {Form | null} form */
  function showForm(form) {
    Object.assign(state, { form, error: null, warnings: [] });
    redraw();

    const target = form ? 'form.made :enabled' : '[aria-label="Sensor rules"] button';
    requestAnimationFrame(() => {
      /** @type {HTMLElement | null} */ (page.querySelector(target))?.focus();
    });
  }

  /** @param {Form} form */
  function drawForm(form) {
    async function save() {
      const warnings = await form.save();
      showForm(null);
      state.warnings = warnings;
      said.set('Saved the sensor rule');
    }

    /** @param {Event} e */
    function submit(e) {
      e.preventDefault();
      act(save);
    }

    return h(
      'form',
      { class: 'call made', submit },
      h('div', { class: 'three' }, form.fields(redraw)),
      h(
        'div',
        { class: 'end' },
        h('button', { type: 'button', click: () => showForm(null) }, 'Cancel'),
        h('button', { class: 'go', type: 'submit', disabled: state.busy }, form.action),
      ),
      form.command(),
    );
  }

  /** @param {Rule} r */
  async function remove({ name }) {
    const to = path`mqtt/sensors/${name}`;
    const sure = await confirmDeletion(to, {
      title: `Delete the sensor rule ${name}?`,
      words: 'Its devices stay, but the rule no longer gives them messages.',
      action: 'Delete',
      command: ['mqtt', 'sensors', 'delete', operand(name)],
    });
    if (!sure) return;

    if (state.opened?.name === name) toggle(name);
    act(async () => {
      await call('DELETE', to);
      said.set(`Deleted the sensor rule ${name}`);
    });
  }

  /** Shows or hides the sensors of a rule. @param {string} name */
  function toggle(name) {
    following.abort();
    following = new AbortController();

    const until = AbortSignal.any([signal, following.signal]);
    const isOpen = state.opened?.name === name;
    state.opened = isOpen ? null : { name, draw: assignments(name, until, redraw) };
    redraw();
  }

  /** @param {Rule} r */
  function item(r) {
    const opened = state.opened?.name === r.name ? state.opened : null;
    /** @param {string} text @param {() => void} click @param {boolean} [expanded] */
    function button(text, click, expanded) {
      const names = { 'aria-label': `${text}: ${r.name}`, 'aria-expanded': expanded };
      return h('button', { type: 'button', class: 'small', ...names, click }, text);
    }

    const actions = h(
      'span',
      { class: 'actions' },
      button('Sensors', () => toggle(r.name), opened !== null),
      button('Edit', () => showForm(formOf(r))),
      button('Delete', () => remove(r)),
    );
    return h(
      'div',
      { class: 'sensor-rule', key: r.name },
      h('div', { class: 'body' }, h('header', {}, h('h3', {}, r.name), actions), facts(r)),
      opened?.draw(),
    );
  }

  const usePreset = () => showForm(presetForm(() => rules().map((r) => r.name)));

  return () => {
    // The list repeats the warnings that last.
    const lasting = rules().flatMap((r) => r.problems ?? []);
    const warnings = [...new Set(state.warnings)].filter((text) => !lasting.includes(text));

    return h('section', { class: 'sheet', 'aria-label': 'Sensor rules' }, [
      h(
        'h2',
        {},
        'Sensor rules',
        h('small', {}, manual('reference/sensors.md', 'How they work')),
        h(
          'span',
          { class: 'end actions' },
          h('button', { type: 'button', click: usePreset }, 'Use a preset'),
          h('button', { type: 'button', click: () => showForm(formOf()) }, 'New sensor rule'),
        ),
      ),
      state.form && drawForm(state.form),
      formProblem(state.error, LABELS),
      state.list.error ? problem(state.list.error, reload) : null,
      warnings.map((w) => h('p', { class: 'problem yet', role: 'alert' }, withLabels(w, LABELS))),
      state.list.value?.rules.length === 0 &&
        empty('No rule turns a gateway’s sensors into devices.'),
      rules().map(item),
      command('mqtt', 'sensors', 'list'),
    ]);
  };
}
