// The sensors of one rule, and the form that gives a sensor's messages to an existing device.

import { href } from '../base/address.js';
import { call, get, path } from '../base/api.js';
import { sentence } from '../base/editor.js';
import { count } from '../base/format.js';
import { deviceName } from '../base/labels.js';
import { h } from '../base/nodes.js';
import { command, confirm, empty, operand, problem, said, waiting } from '../base/parts.js';
import { formField } from './shared-field.js';
import { repeat } from './shared-repeat.js';

/** @typedef {import('../api').SensorAssignment} Assignment */

const SHOWN = 100;
/** The outcomes of messages whose sensors have no device. */
const WAITING = ['unassigned', 'taken', 'limit'];

/** Returns a function that draws the list. @param {string} rule @param {AbortSignal} signal @param {() => void} redraw */
export function assignments(rule, signal, redraw) {
  const to = path`mqtt/sensors/${rule}/assignments`;
  const draft = { sensor: '', deviceId: '', find: '' };
  /** @type {import('./shared-repeat.js').Reading<import('../api').SensorReport>} */
  let report = {};
  /** Of the last change. @type {{ error?: unknown, notes?: string[] }} */
  let outcome = {};

  /** @param {typeof report} reading */
  function take(reading) {
    report = reading;
    redraw();
  }
  const reload = repeat(signal, () => get(path`mqtt/sensors/${rule}`, { signal }), take, 5000);

  /** @param {Promise<import('../api').SensorChange>} change @param {string} words */
  async function finish(change, words) {
    try {
      const { warnings = [], previous } = await change;
      const kept = previous ? [`The readings so far stay with the device ${previous}.`] : [];
      outcome = { notes: [...warnings.map(sentence), ...kept] };
      Object.assign(draft, { sensor: '', deviceId: '' });
      said.set(words);
    } catch (error) {
      outcome = { error };
    }
    reload();
  }

  /** @param {Event} e */
  function assign(e) {
    e.preventDefault();
    const body = { name: draft.sensor, deviceId: draft.deviceId.trim() };
    finish(call('POST', to, { body }), `Assigned ${body.name} to ${body.deviceId}`);
  }

  /** @param {Assignment} a */
  async function unassign({ name, deviceId }) {
    const sure = await confirm({
      title: `Unassign the sensor ${name}?`,
      words: `The device ${deviceId} keeps its readings, but gets no more messages of this sensor.`,
      action: 'Unassign',
      command: ['mqtt', 'sensors', 'unassign', operand(rule), operand(name)],
    });
    if (sure) finish(call('DELETE', to, { query: { name } }), `Unassigned ${name}`);
  }

  /** @param {Assignment} a */
  function row(a) {
    const button = { type: 'button', class: 'small', 'aria-label': `Unassign ${a.name}` };
    const link = h('a', { class: 'm', href: href('devices', a.deviceId) }, deviceName(a.deviceId));
    return h(
      'tr',
      { key: a.name },
      h('td', { class: 'wide long-words' }, a.name),
      h('td', { class: 'wide long-words' }, link),
      h('td', { class: 'n' }, h('button', { ...button, click: () => unassign(a) }, 'Unassign')),
    );
  }

  /** @param {Assignment[]} all */
  function table(all) {
    if (!all.length) return empty('This rule has no sensors yet.');

    const text = draft.find.trim().toLowerCase();
    const found = all.filter((a) => `${a.name} ${a.deviceId}`.toLowerCase().includes(text));
    const titles = ['Sensor', 'Device', h('span', { class: 'unseen' }, 'Actions')];
    const head = h('thead', {}, h('tr', {}, ...titles.map((title) => h('th', {}, title))));
    const hint = `Shows up to ${SHOWN} of ${count(all.length)} sensors.`;
    return [
      all.length > SHOWN &&
        h(
          'div',
          { class: 'body' },
          formField(draft, 'find', { label: 'Find a sensor ', hint, changed: redraw }),
        ),
      h('table', { class: 'whole' }, head, h('tbody', {}, found.slice(0, SHOWN).map(row))),
    ];
  }

  /** @param {import('../api').SensorRuleStatus} status */
  function form({ outcomes }) {
    const names = WAITING.flatMap((name) => outcomes[name]?.names ?? []);
    const hint = names.length
      ? `Without a device: ${names.join(', ')}`
      : 'As the gateway spells it.';
    return h(
      'form',
      { class: 'call', submit: assign },
      h(
        'div',
        { class: 'two' },
        formField(
          draft,
          'sensor',
          { label: 'Sensor name', hint, changed: redraw },
          { required: true, list: 'waiting-sensors' },
        ),
        formField(draft, 'deviceId', { label: 'Device ID', changed: redraw }, { required: true }),
      ),
      h('datalist', { id: 'waiting-sensors' }, ...names.map((value) => h('option', { value }))),
      h('div', { class: 'end' }, h('button', { type: 'submit' }, 'Assign')),
    );
  }

  return () => {
    const { value, error } = report;
    const operands = [rule, draft.sensor || 'SENSOR', draft.deviceId || 'DEVICE'].map(operand);
    return h(
      'div',
      { class: 'assignments', role: 'group', 'aria-label': `Sensors of ${rule}` },
      value ? [table(value.assignments ?? []), form(value.rules[0])] : waiting('Loading sensors'),
      outcome.error || error ? problem(outcome.error || error) : null,
      outcome.notes?.map((text) => h('p', { class: 'problem yet', role: 'status' }, text)),
      command('mqtt', 'sensors', 'assign', ...operands),
    );
  };
}
