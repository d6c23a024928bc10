// The section with the rules that give devices and users more topics.

import { call, get, path } from '../base/api.js';
import { h } from '../base/nodes.js';
import { command, empty, operand, problem, said, waiting } from '../base/parts.js';
import { may } from '../base/rights.js';
import { confirmDeletion } from './resource-edit.js';
import { linksButton } from './resource-links.js';
import { formField } from './shared-field.js';
import { repeat } from './shared-repeat.js';

/** @typedef {import('../api').MQTTRule} Rule */
/** @typedef {{ kind: 'device' | 'devices' | 'user' | 'login', who: string, publish: string, subscribe: string }} Draft */

/** The label, the hint and an example for each kind of client that a rule can name. */
const kinds = {
  device: ['Device ID', 'For a module, enter DEVICE/MODULE.', 'z2m'],
  devices: ['Condition', 'Use tags and deviceId, or * for all devices.', "tags.kind = 'lamp'"],
  user: ['User name', 'Operators and admins need no rule.', 'node-red'],
  login: ['Shared login', 'The login then has only the topics of its rules.', 'mqtt-user'],
};

/** @param {string} text */
const linesOf = (text) =>
  text
    .split('\n')
    .map((line) => line.trim())
    .filter(Boolean);

/** @param {Rule} r */
function subject(r) {
  if (r.login) return `login ${r.login}`;
  return r.device ? `device ${r.device}` : r.user ? `user ${r.user}` : `devices ${r.devices}`;
}

/** @param {string[] | undefined} all */
const filters = (all) =>
  all?.length
    ? all.map((filter) => h('div', { class: 'm filter' }, filter))
    : h('div', { class: 'off' }, 'Nothing');

/** @param {import('./mqtt.js').Context} ctx */
export function rulesSection({ page, signal, redraw }) {
  const state = {
    list: /** @type {import('./shared-repeat.js').Reading<{ rules: Rule[], defaults: string[] }>} */ ({}),
    draft: /** @type {Draft | null} */ (null),
    warnings: /** @type {string[]} */ ([]),
    error: /** @type {unknown} */ (null),
    busy: false,
  };
  const reload = repeat(
    signal,
    () => get('mqtt/rules', { signal }),
    (reading) => {
      state.list = reading;
      redraw();
    },
    5000,
  );

  /** @param {() => Promise<void>} action */
  async function act(action) {
    Object.assign(state, { busy: true, error: null, warnings: [] });
    redraw();
    await action().catch((e) => (state.error = e));
    state.busy = false;
    redraw();
    reload();
  }

  function toggle() {
    state.draft = state.draft ? null : { kind: 'device', who: '', publish: '', subscribe: '' };
    state.error = null;
    redraw();
    requestAnimationFrame(focus);
  }

  /** Moves the focus into the form, or back to the button that opens the form. */
  function focus() {
    /** @type {HTMLElement | null} */
    const target = page.querySelector(state.draft ? 'select' : '[aria-expanded]');
    target?.focus();
  }

  /** @param {Draft} draft */
  function form(draft) {
    const [label, hint, placeholder] = kinds[draft.kind];
    const [publish, subscribe] = [draft.publish, draft.subscribe].map(linesOf);
    /** @param {Event} e */
    const submit = (e) => {
      e.preventDefault();
      act(async () => {
        const body = { [draft.kind]: draft.who.trim(), publish, subscribe };
        const rule = await call('POST', 'mqtt/rules', { body });
        Object.assign(state, { draft: null, warnings: rule.warnings ?? [] });
        said.set(`Added a rule for ${subject(rule)}`);
        focus();
      });
    };
    /** @param {string} name @param {string} title */
    const topics = (name, title) =>
      formField(
        draft,
        name,
        {
          label: title,
          hint: `One topic filter per line.${draft.kind.startsWith('device') ? ' {id} stands for the device’s ID.' : ''}`,
          changed: redraw,
        },
        { rows: 2, placeholder: draft.kind === 'devices' ? 'lights/{id}/#' : 'zigbee2mqtt/#' },
      );
    const options = {
      device: 'One device',
      devices: 'A group of devices',
      user: 'A user',
      login: 'A shared login',
    };
    return [
      h(
        'form',
        { class: 'call made', submit },
        h(
          'div',
          { class: 'two' },
          formField(draft, 'kind', { label: 'Applies to', options, changed: redraw }),
          formField(
            draft,
            'who',
            { label, hint, changed: redraw },
            { required: true, placeholder },
          ),
          topics('publish', 'May publish to'),
          topics('subscribe', 'May subscribe to'),
        ),
        h(
          'div',
          { class: 'end' },
          h('button', { type: 'button', click: toggle }, 'Cancel'),
          h('button', { class: 'go', type: 'submit', disabled: state.busy }, 'Add rule'),
        ),
      ),
      command(
        'mqtt',
        'allow',
        `--${draft.kind}`,
        draft.who.trim() || placeholder,
        ...publish.flatMap((filter) => ['--publish', filter]),
        ...subscribe.flatMap((filter) => ['--subscribe', filter]),
      ),
    ];
  }

  /** @param {Rule} r */
  async function revoke(r) {
    const sure = await confirmDeletion(path`mqtt/rules/${r.id}`, {
      title: `Revoke this rule for ${subject(r)}?`,
      words: 'Connected clients lose the rule’s topics within 5 seconds.',
      action: 'Revoke',
      command: ['mqtt', 'revoke', operand(r.id)],
    });
    if (!sure) return;
    act(async () => {
      await call('DELETE', path`mqtt/rules/${r.id}`);
      said.set(`Revoked a rule for ${subject(r)}`);
    });
  }

  /** @param {Rule} r */
  const row = (r) =>
    h(
      'tr',
      { key: r.id },
      h(
        'td',
        { class: 'wide' },
        h('div', { class: 'm filter' }, subject(r)),
        r.except?.map((filter) => h('div', { class: 'm filter' }, `except ${filter}`)),
        r.problem && h('div', { class: 'late' }, r.problem),
        linksButton('mqtt-rule', r.id),
      ),
      h(
        'td',
        { class: 'wide' },
        h('small', { class: 'unit' }, 'May publish to'),
        filters(r.publish),
      ),
      h(
        'td',
        { class: 'wide' },
        h('small', { class: 'unit' }, 'May subscribe to'),
        filters(r.subscribe),
      ),
      h(
        'td',
        { class: 'n' },
        may('delete_mqtt_rule') &&
          h(
            'button',
            {
              type: 'button',
              class: 'small',
              'aria-label': `Revoke rule ${r.id} for ${subject(r)}`,
              click: () => revoke(r),
            },
            'Revoke',
          ),
      ),
    );

  /** @param {Rule[]} rules */
  const table = (rules) =>
    rules.length
      ? h(
          'table',
          { class: 'whole cards' },
          h(
            'thead',
            {},
            h(
              'tr',
              {},
              ['Applies to', 'May publish to', 'May subscribe to'].map((t) => h('th', {}, t)),
              h('th', {}, h('span', { class: 'unseen' }, 'Actions')),
            ),
          ),
          h('tbody', {}, rules.map(row)),
        )
      : empty('There are no rules. Add one if a client needs more than the default topics.');

  return () => {
    const { value, error } = state.list;
    const adding = { type: 'button', 'aria-expanded': state.draft !== null, click: toggle };
    return [
      h(
        'section',
        { class: 'sheet', 'aria-label': 'Rules' },
        h(
          'h2',
          {},
          'Rules',
          h('small', {}, 'A rule gives a device or a viewer more topics.'),
          may('create_mqtt_rule') && h('span', { class: 'end' }, h('button', adding, 'New rule')),
        ),
        state.draft && form(state.draft),
        state.error || error ? problem(state.error || error) : null,
        state.warnings.map((text) => h('p', { class: 'problem yet', role: 'alert' }, text)),
        value ? table(value.rules) : !error && waiting('Loading rules'),
        command('mqtt', 'rules'),
      ),
      value && defaults(value.defaults),
    ];
  };
}

/** @param {string[]} own the filters that every device has */
const defaults = (own) =>
  h(
    'section',
    { class: 'sheet' },
    h('h2', {}, 'Rights without a rule'),
    h(
      'dl',
      { class: 'facts' },
      h('dt', {}, 'Devices'),
      h(
        'dd',
        {},
        'May publish and subscribe to ',
        own.map((filter, i) => [i > 0 && ', ', h('code', {}, filter)]),
        '.',
      ),
      h('dt', {}, 'Viewers'),
      h('dd', {}, 'May subscribe to all topics, unless the user has topic patterns.'),
      h('dt', {}, 'Shared logins'),
      h('dd', {}, 'May publish what their sensor rules match, unless they have all topics.'),
      h('dt', {}, 'Operators, admins'),
      h('dd', {}, 'May publish and subscribe to all topics.'),
    ),
  );
