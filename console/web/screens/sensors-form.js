// The forms that create sensor rules: one rule by its settings, or the rules of a preset.

import { get, path } from '../base/api.js';
import { command, operand } from '../base/parts.js';
import { tagsOf, textOf } from './device-edits.js';
import { saveChecked } from './resource-edit.js';
import { formField } from './shared-field.js';

/** @typedef {import('../api').SensorRule} Rule */
/** @typedef {Record<string, string>} Draft */
/**
 * @typedef {object} Form
 * @property {string} action the text of its button
 * @property {(redraw: () => void) => import('../base/nodes.js').Child} fields
 * @property {() => import('../base/nodes.js').Child} command
 * @property {() => Promise<string[]>} save resolves to the node's warnings
 */

/** The label, the hint and the attributes of each field. @type {Record<string, [string, string, Record<string, string | number | boolean>]>} */
const FIELDS = {
  name: ['Name', 'Letters, digits, hyphens and underscores.', { required: true }],
  via: [
    'Gateway',
    'A device ID, login/NAME for a shared login, or login/* for all logins.',
    { required: true, placeholder: 'z2m' },
  ],
  template: [
    'Topic template',
    '{deviceId} stands for the level that names the sensor.',
    { required: true, placeholder: 'zigbee2mqtt/{deviceId}' },
  ],
  create: [
    'Most new devices',
    'With 0, only the sensors that you assign count.',
    { type: 'number', min: 0, required: true },
  ],
  prefix: ['ID prefix', 'Comes before the sensor’s name in a new device’s ID.', {}],
  each: ['List of sensors', 'An array or object in the payload with one entry for each.', {}],
  tags: ['Tags of new devices', 'One NAME=VALUE per line.', { rows: 2 }],
  ignore: ['Ignored topics', 'One filter per line. They stay the gateway’s own.', { rows: 2 }],
  nameFrom: ['Name from', 'A member of the payload that names the sensor, per line.', { rows: 2 }],
};

const FIRMWARES = { zigbee2mqtt: 'Zigbee2MQTT', tasmota: 'Tasmota', shelly: 'Shelly' };

/** @param {string} name of a field */
const flagOf = (name) => ({ tags: '--tag', nameFrom: '--name-from' })[name] ?? `--${name}`;

/** The labels of the fields by their flags. */
export const LABELS = Object.fromEntries(
  Object.entries(FIELDS).map(([name, [label]]) => [flagOf(name), label]),
);

/** @param {string} text */
const linesOf = (text) => text.split('\n').flatMap((line) => line.trim() || []);

/** @param {Draft} draft @param {string} name @param {() => void} changed @param {boolean} [disabled] */
function field(draft, name, changed, disabled) {
  const [label, hint, attributes] = FIELDS[name];
  return formField(draft, name, { label, hint, changed }, { ...attributes, disabled });
}

/** @param {Partial<Rule>} rule @returns {Draft} */
const draftOf = (rule) => ({
  name: rule.name ?? '',
  via: rule.via ?? '',
  template: rule.template ?? '',
  create: String(rule.create ?? 100),
  prefix: rule.prefix ?? '',
  each: rule.each ?? '',
  tags: Object.entries(rule.tags ?? {})
    .map(([name, value]) => `${name}=${textOf(value)}`)
    .join('\n'),
  ignore: (rule.ignore ?? []).join('\n'),
  nameFrom: [rule.nameFrom ?? []].flat().join('\n'),
});

/** @param {Draft} draft */
const ruleOf = (draft) => ({
  via: draft.via.trim(),
  template: draft.template.trim(),
  create: Number(draft.create),
  prefix: draft.prefix.trim(),
  each: draft.each.trim(),
  tags: tagsOf(draft.tags),
  ignore: linesOf(draft.ignore),
  nameFrom: linesOf(draft.nameFrom),
});

/**
 * @param {Partial<Rule>} rule empty for a new rule
 * @param {(settings: (rule: Partial<Rule>) => Draft) => typeof saveChecked} saverFor
 * @returns {Form}
 */
export function ruleForm(rule, saverFor) {
  const draft = draftOf(rule);
  const saver = saverFor(draftOf);

  /** @param {string} name */
  const flags = (name) => linesOf(draft[name]).flatMap((line) => [flagOf(name), line]);
  const [, ...settings] = Object.keys(FIELDS);

  return {
    action: rule.name ? 'Save rule' : 'Create rule',
    fields: (redraw) =>
      Object.keys(FIELDS).map((name) =>
        field(draft, name, redraw, name === 'name' && Boolean(rule.name)),
      ),
    command: () =>
      command(
        'mqtt',
        'sensors',
        'apply',
        operand(draft.name || 'RULE'),
        ...settings.flatMap(flags),
      ),
    async save() {
      const to = path`mqtt/sensors/${draft.name.trim()}`;
      return (await saver('PUT', to, { body: ruleOf(draft) })).warnings ?? [];
    },
  };
}

/** @param {() => string[]} existing returns the names of the hub's rules @returns {Form} */
export function presetForm(existing) {
  const draft = { firmware: 'zigbee2mqtt', via: '', create: '500' };
  const about = { label: 'Firmware', hint: 'With its default topics.', options: FIRMWARES };

  return {
    action: 'Create rules',
    fields: (changed) => [
      formField(draft, 'firmware', { ...about, changed }),
      field(draft, 'via', changed),
      field(draft, 'create', changed),
    ],
    command() {
      const flags = ['--via', draft.via || 'GATEWAY', '--create', draft.create];
      return command('mqtt', 'sensors', 'preset', draft.firmware, ...flags);
    },
    async save() {
      /** @type {import('../api').SensorPresets} */
      const { presets } = await get('mqtt/sensor-presets');
      const warnings = [];

      for (const rule of presets[draft.firmware]) {
        const body = { ...rule, via: draft.via.trim(), create: Number(draft.create) };
        const question = existing().includes(rule.name ?? '') && {
          title: `Replace the sensor rule ${rule.name}?`,
          action: 'Replace',
        };
        const to = path`mqtt/sensors/${rule.name ?? ''}`;
        warnings.push(...((await saveChecked('PUT', to, { body, question })).warnings ?? []));
      }
      return warnings;
    },
  };
}
