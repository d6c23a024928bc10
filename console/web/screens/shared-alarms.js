// How alarms look on every screen: their severity, their values, and a compact list.

import { href } from '../base/address.js';
import { get } from '../base/api.js';
import { count, counted, json, when } from '../base/format.js';
import { deviceName, deviceText } from '../base/labels.js';
import { h } from '../base/nodes.js';
import { user } from '../base/rights.js';
import { problem, time } from '../base/parts.js';
import { ALARM_PACE, activeAlarms, watchActiveAlarms } from '../frame/alarms.js';
import { repeat } from './shared-repeat.js';

/** @typedef {import('../api').Alarm} Alarm */
/** @typedef {{ alarms: Alarm[], total: number, next?: string }} Page */
/** @typedef {import('./shared-repeat.js').Reading<Page>} PageReading */

/** The most urgent first. */
export const SEVERITIES = ['critical', 'major', 'minor', 'warning', 'info'];

/** @param {string} word */
export const capital = (word) => word.charAt(0).toUpperCase() + word.slice(1);

/** A severity as a word, with a shape and a colour of its own. @param {string} name */
export const severity = (name) => h('span', { class: `severity ${name}` }, capital(name));

/** The address of one alarm. @param {{ rule: string, key: string }} alarm */
export const alarmHref = ({ rule, key }) => href('alarms', '', { rule, key });

/** An alarm's key, with the label if the key is the ID of a device. @param {{ key: string, deviceId?: string | null }} alarm */
export const keyName = ({ key, deviceId }) => (key === deviceId ? deviceName(key) : key);

/** The same as text. @param {{ key: string, deviceId?: string | null }} alarm */
export const keyText = ({ key, deviceId }) => (key === deviceId ? deviceText(key) : key);

/** Returns the text for an empty place. A limited user must not take hidden alarms for absent alarms.
 * @param {string} usual @param {string} limited */
export const absence = (usual, limited) =>
  user.devices ? `${limited} You see only the alarms that belong to one of your devices.` : usual;

/** The values of an alarm or event, one text for each. @param {Record<string, any>} values */
export function valueTexts(values, longest = 80) {
  // An alarm about missing data or silence has fixed values instead of the rule's fields.
  const names = Object.keys(values).sort().join();
  if (names === 'lastValue,noData') {
    const last = values.lastValue ? `, last value ${when(values.lastValue)}` : '';
    return [`No usable value for ${values.noData}${last}`];
  }
  if (names === 'lastMessage,silent' || names === 'lastMessage,sensors,silent') {
    return [
      values.lastMessage
        ? `Last message ${when(values.lastMessage)}`
        : 'Time of the last message unknown',
      ...(values.sensors ? [`Gateway of ${counted(values.sensors, 'sensor')}`] : []),
    ];
  }
  const text = (/** @type {unknown} */ v) =>
    typeof v === 'number' ? rounded(v) : json(v, { longest });
  return Object.entries(values).map(([name, v]) => `${name}\u00a0=\u00a0${text(v)}`);
}

/** @param {Record<string, any>} values */
export const valuesText = (values) => valueTexts(values).join(', ');

/** The values of an alarm's newest message, one text for each. @param {Record<string, any>} present */
export const presentTexts = (present, longest = 80) =>
  Object.entries(present).flatMap(([name, v]) =>
    v === null ? `${name}\u00a0is\u00a0unfit` : valueTexts({ [name]: v }, longest),
  );

/** Draws the values that raised an alarm, and those of the newest message. @param {Alarm} alarm */
export const firstAndLatest = ({ values, present, presentAt }) =>
  present && Object.keys(present).length
    ? [
        h('span', {}, `First: ${valuesText(values)}`),
        ' ',
        h('b', {}, `Latest: ${presentTexts(present).join(', ')} (`, time(presentAt), ')'),
      ]
    : h('span', {}, valuesText(values));

/** Shortens a long fraction, such as that of an average. @param {number} n */
export const rounded = (n) =>
  Number.isInteger(n) || Math.abs(n) >= 1e5 ? n : Number(n.toPrecision(8));

/** A list of active alarms, which fits a narrow column.
 * @param {Alarm[]} alarms @param {false | ((alarm: Alarm) => void)} [acknowledge] adds a button to each unacknowledged alarm */
export const alarmList = (alarms, acknowledge) =>
  h(
    'ul',
    { class: 'alarm-list' },
    alarms.map((a) =>
      h(
        'li',
        { key: alarmHref(a) },
        severity(a.severity),
        h('a', { class: 'm', href: alarmHref(a) }, `${a.rule} · `, keyName(a)),
        h(
          'small',
          {},
          'Since ',
          time(a.since),
          a.acknowledged && ', acknowledged',
          a.muted && ', muted',
          a.flapping && ', flapping',
        ),
        h('small', { class: 'values' }, firstAndLatest(a)),
        acknowledge &&
          !a.acknowledged &&
          h(
            'button',
            {
              type: 'button',
              'aria-label': `Acknowledge: ${a.rule} for ${a.key}`,
              click: () => acknowledge(a),
            },
            'Acknowledge',
          ),
      ),
    ),
  );

/**
 * Reads a list of active alarms again and again, but sends no request while the hub has none.
 * Returns a function that reads the list at once.
 * @param {() => string} query the parameters of the request, or '' if there is nothing to ask for
 * @param {AbortSignal} signal
 * @param {(reading: PageReading) => void} tell
 * @param {() => boolean} [hasNone] whether the hub counts as having no active alarm
 */
export function followActive(query, signal, tell, hasNone = () => !activeAlarms()) {
  const ask = async () =>
    !hasNone() && query() ? get(`alarms?${query()}`, { signal }) : { alarms: [], total: 0 };
  const again = repeat(signal, ask, tell, ALARM_PACE);
  watchActiveAlarms(again, signal);
  return again;
}

/**
 * Returns a function that draws the most urgent alarms of the hub or of one device. That function
 * draws nothing while no such alarm is active.
 * @param {{ device?: string }} filter @param {AbortSignal} signal @param {() => void} changed
 * @param {false | ((alarm: Alarm, done: () => void) => void)} [acknowledge]
 */
export function alarmSection(filter, signal, changed, acknowledge) {
  /** @type {PageReading} */
  let reading = {};
  const query = String(new URLSearchParams({ ...filter, limit: filter.device ? '10' : '5' }));
  const again = followActive(
    () => query,
    signal,
    (next) => {
      reading = next;
      changed();
    },
  );
  return () => {
    const { value, error } = reading;
    if (!value?.total && !error) return null;
    const more = value && value.total > value.alarms.length;
    return h(
      'section',
      { class: 'sheet active-alarms', 'aria-label': 'Active alarms' },
      h(
        'h2',
        {},
        'Active alarms',
        h(
          'a',
          { href: href('alarms', '', filter) },
          more ? `View all ${count(value.total)} alarms` : 'View alarm list',
        ),
      ),
      error ? problem(error, again) : null,
      value && alarmList(value.alarms, acknowledge && ((alarm) => acknowledge(alarm, again))),
    );
  };
}
