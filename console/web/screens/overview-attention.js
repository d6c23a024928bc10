// What needs attention: active alarms, missing values, silent devices and failed notifications. A
// section appears only while it has something to report. The line that says that all is well needs
// every answer.

import { href } from '../base/address.js';
import { call, get, now } from '../base/api.js';
import { sentence } from '../base/editor.js';
import { counted, iso } from '../base/format.js';
import { deviceName } from '../base/labels.js';
import { h } from '../base/nodes.js';
import { said, time } from '../base/parts.js';
import { may, seesHub } from '../base/rights.js';
import { surelyNoAlarms, alarmSummary, watchActiveAlarms } from '../frame/alarms.js';
import { withoutPaths } from '../frame/hub.js';
import { isLargeFleet } from './overview-fleet.js';
import { missingValues, readStale, readUnfit } from './overview-values.js';
import { absence, alarmSection } from './shared-alarms.js';
import { repeat } from './shared-repeat.js';

/** @typedef {import('../base/nodes.js').Child} Child */
/** @typedef {import('../api').AlarmRuleStatus} Rule */
/** @typedef {import('../api').Sink} Sink */
/** @typedef {{ where: string, total: number, some: import('../api').Twin[] }} Inactive */
/** @template T @typedef {import('./shared-repeat.js').Reading<T>} Reading */

const DAY = 86_400_000;
/** The rows of one kind that a section shows. */
const ROWS = 3;

/** Finds the enabled devices that were active once, but not within a day. @param {AbortSignal} signal @returns {Promise<Inactive>} */
async function readInactive(signal) {
  const before = iso(Math.floor((now() - DAY) / 60_000) * 60_000);
  const where = `status = 'enabled' AND lastActivityTime > '${iso(0)}' AND lastActivityTime < '${before}'`;
  const ask = (/** @type {string} */ what) =>
    call('POST', 'query', {
      body: { query: `SELECT ${what} FROM devices WHERE ${where}` },
      headers: { 'x-ms-max-item-count': String(ROWS) },
      reads: true,
      signal,
    });
  const total = (await ask('COUNT() AS n'))[0]?.n ?? 0;
  return { where, total, some: total ? await ask('deviceId, lastActivityTime') : [] };
}

/** Says why an alarm sink has not told people everything, or returns ''. @param {Sink} s */
function failureOf(s) {
  if (s.state === 'paused' && s.lag) return 'The sink is paused.';
  if (/^(retrying|waiting|failed)$/.test(s.state)) return s.cause || `The sink is ${s.state}.`;
  const missed = s.deadLetters + s.lost;
  return missed ? s.warning || `${counted(missed, 'notification')} could not be delivered.` : '';
}

/** @param {string} to @param {Child} name @param {Child} detail */
const row = (to, name, detail) =>
  h('li', { key: to }, h('a', { href: to }, name), h('small', {}, detail));

/** @param {string} title @param {HTMLElement[]} rows @param {unknown} error why the rows may be incomplete */
const section = (title, rows, error) =>
  (rows.length > 0 || Boolean(error)) &&
  h(
    'section',
    { class: 'sheet concern', 'aria-label': title },
    h('h2', {}, title),
    h(
      'ul',
      {},
      rows,
      error instanceof Error &&
        h('li', { class: 'late' }, `The check failed. ${sentence(withoutPaths(error.message))}`),
    ),
  );

/** Returns the function that draws the sections. @param {AbortSignal} signal @param {() => void} changed */
export function attention(signal, changed) {
  /** @type {{ rules: Reading<{ rules: Rule[], sinks: string[] }>, sinks: Reading<Sink[]>, inactive: Reading<Inactive>, unfit: Reading<import('./overview-values.js').Unfit>, stale: Reading<import('./overview-values.js').Stale> }} */
  const state = { rules: {}, sinks: {}, inactive: {}, unfit: {}, stale: {} };
  /** @param {keyof typeof state} name @param {() => Promise<any>} ask @param {number | (() => number)} every */
  function poll(name, ask, every) {
    const tell = (/** @type {Reading<any>} */ reading) => {
      state[name] = reading;
      changed();
    };
    return repeat(signal, ask, tell, every);
  }
  const readRules = async () =>
    may('list_alarm_rules') ? get('alarm-rules', { signal }) : { rules: [], sinks: [] };
  const readSinks = async () => (may('list_sinks') ? (await get('sinks', { signal })).sinks : []);
  watchActiveAlarms(poll('rules', readRules, 10_000), signal);
  poll('sinks', readSinks, 10_000);
  poll(
    'unfit',
    () => readUnfit(signal),
    () => (isLargeFleet() ? 60_000 : 10_000),
  );
  poll(
    'stale',
    () => readStale(signal),
    () => (isLargeFleet() ? 60_000 : 10_000),
  );
  poll(
    'inactive',
    async () => (isLargeFleet() && state.inactive.value) || readInactive(signal),
    60_000,
  );

  /** The dialog comes with the alarm screens, which are loaded on demand. @param {import('../api').Alarm} alarm @param {() => void} done */
  const acknowledge = (alarm, done) =>
    import('./alarms.js').then(
      (m) => signal.aborted || m.askToAcknowledge(alarm, signal, done),
      (e) => said.set(e.message),
    );
  const alarms = alarmSection({}, signal, changed, may('acknowledge_alarm') && acknowledge);

  function silentRows() {
    const { total = 0, some = [], where } = state.inactive.value ?? {};
    return [
      ...(state.rules.value?.rules ?? [])
        .filter((r) => r.silent && r.active)
        .map((r) =>
          row(
            href('alarms', '', { rule: r.name }),
            counted(r.active, 'device'),
            `No message for ${r.silent} (rule ${r.name})`,
          ),
        ),
      ...some.map((d) =>
        row(href('devices', d.deviceId), deviceName(d.deviceId), [
          'Last active ',
          time(d.lastActivityTime),
        ]),
      ),
      ...(total > some.length
        ? [
            row(
              href('devices', '', { where }),
              `View all ${counted(total, 'device')}`,
              'Not active for 24 hours',
            ),
          ]
        : []),
    ];
  }

  const failedRows = () =>
    (state.sinks.value ?? [])
      .filter((s) => state.rules.value?.sinks?.includes(s.name) && failureOf(s))
      .map((s) => row(href('sinks'), `Sink ${s.name}`, sentence(withoutPaths(failureOf(s)))));

  return () => {
    const { rules, sinks, inactive, unfit, stale } = state;
    const active = alarms();
    const lacking = [
      ...missingValues(unfit.value, rules.value?.rules),
      ...(stale.value?.rows ?? []),
    ].map((parts) => row(...parts));
    const missing = section('Missing values', lacking, unfit.error ?? stale.error);
    const silent = section('Silent devices', silentRows(), inactive.error ?? rules.error);
    const failed = section('Failed notifications', failedRows(), sinks.error);
    const { value, error } = alarmSummary.value;
    const concerns = missing || silent || failed;
    const calm = surelyNoAlarms() && !concerns && Object.values(state).every((one) => one.value);
    return [
      active,
      // The Health section tells the other users.
      !seesHub() &&
        Boolean(error ?? value?.problem) &&
        h('p', { class: 'sheet problem yet' }, 'The alarms may be out of date.'),
      concerns && h('div', { class: 'concerns' }, missing, silent, failed),
      calm &&
        h(
          'p',
          { class: 'sheet calm' },
          absence(
            'No alarm is active, no device is silent, and no notification has failed.',
            'Your devices have no active alarm, and none of them is silent.',
          ),
        ),
    ];
  };
}
