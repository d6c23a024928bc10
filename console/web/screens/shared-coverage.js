// For which of its devices an alarm rule has usable values.

import { href } from '../base/address.js';
import { count, counted } from '../base/format.js';
import { deviceName } from '../base/labels.js';
import { h } from '../base/nodes.js';
import { time } from '../base/parts.js';
import { may } from '../base/rights.js';
import { alarmSummary } from '../frame/alarms.js';

/** @typedef {import('../api').AlarmRuleStatus} Rule */

/** @type {Record<string, string>} */
const REASONS = {
  unfit: 'Unfit readings',
  missing: 'A field is missing',
  silent: 'No message',
};

/** @param {string[]} names of rules */
const blindText = (names) =>
  names.length > 1
    ? `Rules ${names.join(', ')} are blind, because they get no usable values.`
    : `Rule ${names[0]} is blind, because it gets no usable values.`;

/** Warns about blind rules, so that an empty list of alarms is not taken for good news. @param {string} [only] a rule */
export function blindWarning(only) {
  const names = (alarmSummary.value.value?.blind ?? []).filter((name) => !only || name === only);
  const link = may('list_alarm_rules') && h('a', { href: href('alarms', 'rules') }, 'View rules');
  return names.length > 0 && h('p', { class: 'problem yet' }, blindText(names), ' ', link);
}

/** Reports whether the keys of a rule's alarms are device IDs. @param {Rule} rule */
const watchesDevices = ({ key }) => !key || key.toLowerCase() === 'deviceid';

/** Says why and since when a rule lacks the values of a device. @param {{ reason: string, since: string }} lost */
const lossText = ({ reason, since }) => [
  `${REASONS[reason] ?? 'No usable value'} since `,
  time(since),
];

/** Draws the number of devices with usable values, and names those that have lost their values. @param {Rule} rule */
export function coverageOf(rule) {
  if (!rule.coverage) return null;
  const { devices, usable, lost, lostDevices, partial } = rule.coverage;
  const noun = watchesDevices(rule) ? 'device' : 'key';
  const name = (/** @type {string} */ key) =>
    watchesDevices(rule) && may('query')
      ? h('a', { class: 'm', href: href('devices', key) }, deviceName(key))
      : h('span', { class: 'm' }, key);
  return h(
    'div',
    { class: 'lines coverage' },
    h(
      'span',
      { class: lost || !usable ? 'late' : 'off' },
      `Usable values from ${count(usable)} of ${counted(devices, noun)}`,
      partial && ' (the count is incomplete)',
    ),
    lostDevices.map((one) => h('small', { key: one.key }, name(one.key), ' ', lossText(one))),
    lost > lostDevices.length &&
      h('small', {}, `and ${counted(lost - lostDevices.length, `more ${noun}`)}`),
  );
}
