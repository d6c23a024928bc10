// The alarm rules with the numbers of their alarms.
//
// Address: #/alarms/rules. `do=edit&rule=NAME` opens the form of a rule, and `do=create` opens the
// form of a new rule, whose fields the other parameters fill in.

import { go, href } from '../base/address.js';
import { call, path } from '../base/api.js';
import { sentence } from '../base/editor.js';
import { count, counted } from '../base/format.js';
import { keys } from '../base/keys.js';
import { h, keep } from '../base/nodes.js';
import { command, empty, operand, problem, said, waiting } from '../base/parts.js';
import { may, user } from '../base/rights.js';
import { view } from '../base/state.js';
import { ALARM_PACE, alarmSummary, refreshAlarmSummary } from '../frame/alarms.js';
import { withoutPaths } from '../frame/hub.js';
import { alarmActions } from './alarms-actions.js';
import { ruleForm } from './alarms-form.js';
import { definition, engineProblem, followRules, heading } from './alarms-parts.js';
import { mutedUntil, rowButton, table } from './alarms-parts.js';
import { linksButton } from './resource-links.js';
import { absence, severity } from './shared-alarms.js';
import { coverageOf } from './shared-coverage.js';

/** @typedef {import('./alarms-parts.js').Rule} Rule */
/** @typedef {import('./alarms-parts.js').Context} Context */

/**
 * @param {HTMLElement} page
 * @param {import('../base/address.js').Place} place
 * @param {AbortSignal} signal
 */
export function open(page, { query }, signal) {
  page.classList.add('alarms', 'titled'); // for the styles of alarms.css and shared.css
  const ctx = { query, signal, redraw: () => redraw() };
  const editing = may('put_alarm_rule') && ['create', 'edit'].includes(query.get('do') ?? '');
  const content = editing ? formSection(ctx) : listSection(ctx);
  const redraw = view(page, signal, () => [
    heading('rules'),
    h('div', { class: 'stack' }, engineProblem(), content()),
  ]);
  alarmSummary.watch(redraw, signal);
}

/** @param {Context} ctx */
function formSection(ctx) {
  const rules = followRules(ctx);
  const name = ctx.query.get('do') === 'edit' ? (ctx.query.get('rule') ?? '') : null;
  /** @type {ReturnType<typeof ruleForm> | undefined} */
  let form;
  return () => {
    const { value, error, again } = rules;
    if (!value) return error ? problem(error, again) : waiting('Loading the rules');
    const rule = value.rules.find((r) => r.name === name);
    if (!form && name !== null && !rule) return empty(`There is no rule named “${name}”.`);
    form ??= keep(() => ruleForm(ctx, rule));
    return form(value.sinks);
  };
}

/** @param {Rule} r */
function counts(r) {
  const detail = (/** @type {number} */ n, /** @type {string} */ words, tone = '') =>
    n > 0 && h('small', { class: tone }, `${count(n)} ${words}`);
  return h(
    'div',
    { class: 'lines' },
    r.active
      ? h('a', { href: href('alarms', '', { rule: r.name }) }, counted(r.active, 'active alarm'))
      : h('span', { class: 'off' }, user.devices ? 'None for your devices' : 'No active alarm'),
    detail(r.unacknowledged, 'not acknowledged'),
    detail(r.pending, 'pending'),
    detail(r.flapping, 'flapping', 'late'),
    detail(r.skipped, `${r.skipped === 1 ? 'message' : 'messages'} skipped`, 'late'),
    mutedUntil(r.mutedUntil),
  );
}

/** @param {Context} ctx */
function listSection(ctx) {
  const { signal, redraw } = ctx;
  const editable = may('put_alarm_rule');
  const rules = followRules(ctx, ALARM_PACE);
  const actions = alarmActions(signal, rules.again);
  /** Why the last deletion failed. @type {unknown} */
  let failure = null;
  const create = () => go('alarms', 'rules', { do: 'create' });
  if (editable) keys(signal, { n: ['Create a rule', create] });

  /** @param {Rule} r */
  async function remove({ name, active }) {
    const { confirmDeletion } = await import('./resource-edit.js');
    const confirmed = await confirmDeletion(path`alarm-rules/${name}`, {
      title: `Delete rule ${name}?`,
      words: `${active ? `This clears ${counted(active, 'active alarm')}.` : 'The rule has no active alarm.'} Its past events stay in the timeline.`,
      type: name,
      action: 'Delete',
      command: ['alarm', 'delete', operand(name)],
    });
    if (!confirmed) return;
    failure = null;
    try {
      await call('DELETE', path`alarm-rules/${name}`);
      said.set(`Deleted rule ${name}`);
    } catch (e) {
      failure = e;
    }
    rules.again();
    refreshAlarmSummary();
    redraw();
  }

  /** @param {Rule} r */
  const row = (r) =>
    h(
      'tr',
      { key: r.name },
      h('td', { class: 'level' }, severity(r.severity || 'warning')),
      h(
        'td',
        { class: 'name' },
        h(
          'div',
          { class: 'lines' },
          h('span', { class: 'm' }, r.name),
          r.description && h('small', { class: 'remark', title: r.description }, r.description),
          linksButton('alarm', r.name),
        ),
      ),
      h(
        'td',
        { class: 'text' },
        definition(r),
        coverageOf(r),
        r.problem && h('small', { class: 'bad' }, sentence(withoutPaths(r.problem))),
      ),
      h('td', { class: 'state' }, counts(r)),
      editable &&
        h(
          'td',
          { class: 'buttons' },
          actions.forRule(r),
          rowButton('Edit', r.name, () => go('alarms', 'rules', { do: 'edit', rule: r.name })),
          may('delete_alarm_rule') && rowButton('Delete', r.name, () => remove(r)),
        ),
    );

  const titles = ['Severity', 'Rule', 'Condition', 'Alarms', editable && 'Actions'];
  const newRule = () =>
    h(
      'button',
      { type: 'button', click: create },
      'New rule ',
      h('kbd', { 'aria-hidden': 'true' }, 'n'),
    );
  return () => {
    const { value, error, again } = rules;
    return h(
      'section',
      { class: 'sheet', 'aria-label': 'Rules' },
      h('h2', {}, 'All rules', editable && h('span', { class: 'end' }, newRule())),
      failure ? problem(failure) : null,
      error ? problem(error, again) : !value && waiting('Loading the rules'),
      value?.rules.length
        ? table('ruled', titles, value.rules.map(row))
        : value &&
            empty(
              absence(
                'There are no rules yet. A rule raises an alarm when a condition holds, or when a device is silent.',
                'There are no rules to show.',
              ),
            ),
      command('alarm', 'rules'),
    );
  };
}
