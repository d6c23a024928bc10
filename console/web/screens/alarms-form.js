// The form that creates or edits an alarm rule, beside its trial on past data.
//
// Saving first checks the rule. If the node has warnings, such as a field that no message has, the
// form shows them, and the user must save again.

import { go, href } from '../base/address.js';
import { Failure, call, get, path } from '../base/api.js';
import { sentence } from '../base/editor.js';
import { h } from '../base/nodes.js';
import { command, operand, problem, said } from '../base/parts.js';
import { pause } from '../base/state.js';
import { LABELS, flagOf, noteOf, ruleFields } from './alarms-fields.js';
import { notifyPart } from './alarms-notify.js';
import { trial } from './alarms-try.js';
import { SEVERITIES, capital } from './shared-alarms.js';
import { formField } from './shared-field.js';
import { loadTypes } from './shared-types.js';

/** @typedef {import('../api').AlarmRule} Rule */

/** The settings that only a rule with a condition has. */
const OF_CONDITION = [
  'when',
  'for',
  'clear',
  'remember',
  'noData',
  'clearFor',
  'clearAfter',
  'timestampBy',
  'outOfOrder',
];
/** After how long without a usable value a new rule raises its alarm. */
const NO_DATA = '15m';
/** Finds the names that a condition tests alone or for equality, as in `NOT open` or `door = 'closed'`. */
const TESTED =
  /(?:^|\b(?:AND|OR|NOT)\b)[\s(]*([\w.]+|\[[^\]]+\])(?=[\s)]*(?:=|<>|!=|\b(?:IN|LIKE|AND|OR)\b|$))/gi;
const KINDS = { condition: 'A condition holds', silence: 'Messages stop' };
const SEVERITY_TITLES = Object.fromEntries(SEVERITIES.map((name) => [name, capital(name)]));

/** @param {Record<string, unknown>} rule */
const settingsOf = (rule) => [...Object.keys(LABELS), 'notify'].map((name) => rule[name]);

/**
 * Returns how long a new rule remembers values, or '' if the rule reads only one field. A device may
 * report a state, such as that of a door, only when the state changes, so a state never expires.
 * @param {string} when @param {import('../api').AlarmField[]} fields those that `when` reads
 * @param {import('../api').TypeSummary[]} types
 */
export function rememberFor(when, fields, types) {
  if (fields.length < 2) return '';
  const declared = types.flatMap((t) => t.fields).filter((f) => /boolean|text/.test(f.type));
  const tested = [...when.matchAll(TESTED)].map(([, name]) => name.replace(/^\[|\]$/g, ''));
  const states = [...declared.map((f) => f.name), ...tested].map((name) => name.toLowerCase());
  const names = fields.map((f) => f.path.join('.').toLowerCase());
  return names.some((name) => name !== 'deviceid' && states.includes(name)) ? 'forever' : '1h';
}

/**
 * Returns a function that draws the form, given the names of the alarm sinks.
 * @param {import('./alarms-parts.js').Context} ctx
 * @param {import('./alarms-parts.js').Rule | undefined} stored the rule to edit
 */
export function ruleForm(ctx, stored) {
  const { query, signal, redraw } = ctx;
  /** @type {Record<string, any>} */
  const start = stored ?? { noData: NO_DATA, ...Object.fromEntries(query) };
  /** @type {Record<string, string>} */
  const values = Object.fromEntries(Object.keys(LABELS).map((name) => [name, start[name] ?? '']));
  values.severity ||= 'warning';
  values.kind = values.silent ? 'silence' : 'condition';
  const state = {
    busy: false,
    error: /** @type {unknown} */ (null),
    /** The rule whose warnings the user has seen, as JSON. */
    warned: '',
    /** The form shows `remember` beside the condition, not among the further options. */
    remembers: Boolean(values.remember),
    /** The form sets `remember` to suit the condition, until the user types into that field. */
    suggests: !stored && !values.remember,
  };
  const advanced = Boolean(values.timestampBy || values.clearFor || values.clearAfter);
  const read = async () => settingsOf(await get(path`alarm-rules/${start.name}`));
  const saver = import('./resource-edit.js').then((m) =>
    m.saverOf('alarm', stored?.name, settingsOf(start), read),
  );
  let typing = new AbortController();
  const loadingTypes = loadTypes(signal);
  const fields = ruleFields(values, ctx, save, edited);
  const { field } = fields;
  const notify = notifyPart(ctx, values, fields, stored?.notify ?? [], (e) => (state.error = e));
  const tryOut = trial(ctx, current, { blame, warn, settle: suggestRemember });
  // The caller puts the form on the page as soon as this function returns.
  if (!stored) queueMicrotask(() => focus('name'));

  /** The rule with the settings that the form shows. @returns {Rule} */
  function current() {
    const hidden = [
      ...(values.kind === 'silence' ? OF_CONDITION : ['silent']),
      ...(values.topic ? ['devices'] : []),
      'remind',
      'escalate',
    ];
    const set = Object.keys(LABELS).filter((name) => !hidden.includes(name) && values[name].trim());
    return {
      ...Object.fromEntries(set.map((name) => [name, values[name].trim()])),
      ...notify.members(),
    };
  }

  /** @param {string} name of the setting that the user has changed */
  function edited(name) {
    if (name === 'remember') state.suggests = false;
    if (name !== 'when') return;
    typing.abort();
    typing = new AbortController();
    pause(600, AbortSignal.any([signal, typing.signal])).then(suggestRemember, () => {});
  }

  /** Asks the node which fields the condition reads, and sets `remember` to suit them. */
  async function suggestRemember() {
    typing.abort();
    const { when, topic } = current();
    if (!state.suggests || !when) return;
    // Saving reports what is wrong with the condition.
    const answer = await check({ name: 'new-rule', when, topic }).catch(() => null);
    const types = await loadingTypes;
    if (!answer || !state.suggests || when !== current().when) return;
    values.remember = rememberFor(when, answer.fields ?? [], topic ? [] : types);
    state.remembers = Boolean(values.remember);
    redraw();
  }

  /** @param {string} name */
  function focus(name) {
    const control = document.querySelector(`main form [name="${name}"]`);
    control?.closest('details')?.setAttribute('open', '');
    if (control instanceof HTMLElement) control.focus();
  }

  /** @param {string} name @param {string} message */
  function reject(name, message) {
    blame(new Failure(400, { message: `${name}: ${message}` }));
  }

  /** Shows an error beside its field, and reports whether it names a field. @param {unknown} error */
  function blame(error) {
    const note = error instanceof Failure ? noteOf(error.message, false) : null;
    if (!note?.field) return false;
    // The node takes a rule without a time of silence for a rule without a condition.
    const empty = note.field === 'when' && values.kind === 'silence';
    const shown = empty ? { field: 'silent', message: 'Enter a duration, such as 10m.' } : note;
    fields.show([shown]);
    focus(shown.field);
    return true;
  }

  /** @param {string[]} warnings */
  function warn(warnings) {
    fields.show(warnings.map((text) => noteOf(text, true)));
  }

  /** @param {Rule} rule @returns {Promise<import('../api').AppliedAlarmRule>} */
  const check = (rule) =>
    call('PUT', path`alarm-rules/${rule.name ?? ''}`, {
      body: rule,
      query: { dryRun: true },
      signal,
    });

  /** @param {Rule} rule */
  async function checkAndPut(rule) {
    const { result, warnings } = await check(rule);
    if (!stored && result !== 'created') {
      reject('name', 'A rule with this name exists. Choose another name, or edit that rule.');
    } else if (warnings.length && state.warned !== JSON.stringify(rule)) {
      state.warned = JSON.stringify(rule);
      warn(warnings);
    } else {
      const store = await saver;
      /** @type {import('../api').AppliedAlarmRule} */
      const saved = await store('PUT', path`alarm-rules/${rule.name ?? ''}`, {
        body: rule,
        signal,
      });
      const news = saved.warnings.filter((text) => !warnings.includes(text)).map(sentence);
      said.set([`Saved rule ${rule.name}.`, ...news].join(' '));
      go('alarms', 'rules');
    }
  }

  async function save() {
    if (state.busy) return;
    if (!current().name) return reject('name', 'Enter a name, such as too-hot.');
    Object.assign(state, { busy: true, error: null });
    fields.show(fields.notes.filter((n) => n.warning));
    try {
      await suggestRemember();
      await checkAndPut(current());
    } catch (e) {
      if (!signal.aborted && !blame(e)) state.error = e;
    }
    state.busy = false;
    redraw();
  }

  const remember = () =>
    field(
      'remember',
      'If a message lacks a field, the rule uses the last value up to this age. Enter forever for a state, such as that of a door.',
    );

  const condition = () => [
    field('when', 'A SQL condition. It can read the twin, as in $twin.properties.desired.limit.'),
    h(
      'div',
      { class: 'pair' },
      field('for', 'For example 5m. Empty means at once.'),
      field('clear', 'Empty means when the condition is false.'),
    ),
    state.remembers && remember(),
    field(
      'noData',
      'Catches a broken sensor or a silent device. Allow more than the time between two messages. Empty means never.',
    ),
  ];

  const moreOptions = () =>
    h(
      'details',
      { open: advanced },
      h('summary', {}, 'More options'),
      h(
        'div',
        { class: 'pair' },
        field('clearFor', 'For example 5m. Empty means at once.'),
        field('clearAfter', 'For devices that report only events, for example 10m.'),
        field('timestampBy', 'A field with the time. Empty means the arrival time.'),
        field('outOfOrder', 'For example 5s.'),
        !state.remembers && remember(),
      ),
    );

  /** @param {Rule} rule */
  function asCommand({ name, ...settings }) {
    const flags = Object.entries(settings).flatMap(([n, v]) => [`--${flagOf(n)}`, String(v)]);
    return command('alarm', 'apply', operand(name || 'NAME'), ...flags);
  }

  /** @param {string[]} sinks */
  function form(sinks) {
    const rule = current();
    const warned = state.warned === JSON.stringify(rule) && fields.notes.length > 0;
    const moved = stored?.active && (stored.topic !== rule.topic || stored.key !== rule.key);
    return h(
      'form',
      {
        class: 'call',
        submit(e) {
          e.preventDefault();
          save();
        },
      },
      h(
        'div',
        { class: 'pair' },
        field('name', '', { readonly: Boolean(stored), placeholder: 'too-hot' }),
        field('severity', '', {}, SEVERITY_TITLES),
        field('topic', '', {}, fields.sources()),
        formField(values, 'kind', {
          label: 'Raise an alarm if',
          options: KINDS,
          changed: () => fields.show([]),
        }),
      ),
      values.kind === 'condition'
        ? condition()
        : field('silent', 'The next message clears the alarm.', { placeholder: '10m' }),
      h(
        'div',
        { class: 'pair' },
        !values.topic && field('devices', 'Empty means all devices.'),
        field('key', 'A field. Empty means each device.'),
      ),
      notify.draw(sinks),
      field('description', 'What the alarm means, and what to do. Notifications include it.', {
        rows: 2,
        spellcheck: 'true',
      }),
      values.kind === 'condition' && moreOptions(),
      fields.notesOf(''),
      state.error ? problem(state.error) : null,
      h(
        'div',
        { class: 'end' },
        h(
          'small',
          { role: 'status', class: (warned || moved) && 'late' },
          warned && 'The rule is not saved yet. Check the warnings above. ',
          moved ? 'Another source or key clears the rule’s active alarms.' : null,
        ),
        h('a', { class: 'button', href: href('alarms', 'rules') }, 'Cancel'),
        h('button', { type: 'submit', class: 'go' }, warned ? 'Save anyway' : 'Save rule'),
      ),
    );
  }

  const title = stored ? `Edit rule ${stored.name}` : 'New rule';
  return (/** @type {string[]} */ sinks) =>
    h(
      'div',
      { class: 'editing' },
      h(
        'section',
        { class: 'sheet', 'aria-label': title },
        h('h2', {}, title),
        form(sinks),
        asCommand(current()),
      ),
      tryOut(),
      notify.dialogs,
    );
}
