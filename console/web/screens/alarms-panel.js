// The list of active alarms as a panel of a dashboard.

import { href } from '../base/address.js';
import { get } from '../base/api.js';
import { count, ms } from '../base/format.js';
import { h, keep } from '../base/nodes.js';
import { empty, problem, waiting } from '../base/parts.js';
import { may } from '../base/rights.js';
import { view } from '../base/state.js';
import { ALARM_PACE, surelyNoAlarms, watchActiveAlarms } from '../frame/alarms.js';
import { SEVERITIES, absence, alarmList } from './shared-alarms.js';
import { blindWarning } from './shared-coverage.js';
import { repeat } from './shared-repeat.js';

/** @typedef {{ rule?: string, severity?: string, device?: string, limit?: number }} Filter */
/** @typedef {import('./shared-alarms.js').Page} Page */

/** The number of device IDs in one request, which keeps its address short enough for a proxy. */
const BATCH = 50;

/** Returns the most urgent alarms of some devices, or of all devices for null. @param {Filter} filter @param {string[] | null} ids @param {AbortSignal} signal @returns {Promise<Page>} */
async function readAlarms({ limit = 10, ...filter }, ids, signal) {
  /** @param {number} size @param {string[]} [some] @returns {Promise<Page>} */
  function ask(size, some = []) {
    const query = new URLSearchParams({ ...filter, limit: String(size) });
    for (const id of some) query.append('device', id);
    return get(`alarms?${query}`, { signal });
  }
  if (!ids) return ask(limit);
  // Most hubs have few alarms. One request then shows which devices are worth asking for.
  const all = ids.length > BATCH ? await ask(1000) : null;
  const alarmed = all && !all.next && new Set(all.alarms.flatMap((a) => [a.deviceId, a.key]));
  const left = ids.filter((id) => !alarmed || alarmed.has(id));
  /** @type {Page[]} */
  const pages = [];
  while (left.length) pages.push(await ask(limit, left.splice(0, BATCH)));
  const alarms = pages
    .flatMap((page) => page.alarms)
    .sort(
      (a, b) =>
        SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity) ||
        Number(a.reason === 'no-data') - Number(b.reason === 'no-data') ||
        ms(b.since) - ms(a.since),
    );
  return {
    alarms: alarms.slice(0, limit),
    total: pages.reduce((sum, page) => sum + page.total, 0),
  };
}

/**
 * Reads active alarms again and again, and returns a function that reads them at once.
 * @param {Filter} filter @param {() => string[] | null} ids @param {AbortSignal} signal
 * @param {(reading: import('./shared-alarms.js').PageReading) => void} tell
 */
export function followAlarms(filter, ids, signal, tell) {
  // A panel must not say that no alarm is active while that is unknown.
  const ask = (some = ids()) =>
    surelyNoAlarms() ? Promise.resolve({ alarms: [], total: 0 }) : readAlarms(filter, some, signal);
  const again = repeat(signal, ask, tell, ALARM_PACE);
  watchActiveAlarms(again, signal);
  return again;
}

/**
 * Returns a node that keeps itself up to date until the signal is aborted.
 * @param {Filter & { ids?: string[] }} options ids: show only the alarms of these devices
 * @param {AbortSignal} signal
 */
export function alarmPanel({ limit, ids, ...filter }, signal) {
  if (!may('list_alarms')) return keep(() => empty('Your role does not allow you to see alarms.'));
  /** @type {import('./shared-alarms.js').PageReading} */
  let reading = {};
  const again = followAlarms(
    { ...filter, limit },
    () => ids ?? null,
    signal,
    (next) => {
      reading = next;
      redraw();
    },
  );
  const node = keep(() => h('div'));
  const redraw = view(node, signal, () => {
    const { value, error } = reading;
    if (!value) return error ? problem(error, again) : waiting('Loading the alarms');
    return [
      error ? problem(error, again) : null,
      blindWarning(filter.rule),
      value.total
        ? alarmList(value.alarms)
        : empty(
            absence(
              ids ? 'These devices have no active alarm.' : 'No alarm is active.',
              'Your devices have no active alarm.',
            ),
          ),
      value.total > value.alarms.length &&
        h(
          'p',
          { class: 'empty' },
          ids && `${count(value.total - value.alarms.length)} more. `,
          h(
            'a',
            { href: href('alarms', '', filter) },
            ids ? 'View the alarms of all devices' : `View all ${count(value.total)} alarms`,
          ),
        ),
    ];
  });
  return node;
}
