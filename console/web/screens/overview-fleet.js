// The Fleet section of the overview. Each count links to the list of those devices.

import { href } from '../base/address.js';
import { call, get, now } from '../base/api.js';
import { count, iso } from '../base/format.js';
import { h } from '../base/nodes.js';
import { badge } from '../base/parts.js';
import { may } from '../base/rights.js';
import { Shared } from '../base/state.js';
import { hub } from '../frame/hub.js';
import { ask } from './jobs-make.js';
import { lag } from './overview-lag.js';
import { repeat } from './shared-repeat.js';

const DAY = 86_400_000;
const UNCONNECTED = "connectionState = 'Disconnected' AND status = 'enabled'";

/** The enabled sensors that only a gateway speaks for. They need no connection, so they are not offline. */
const unconnectedSensors = new Shared(/** @type {number} */ (0));

/** @param {AbortSignal} signal */
async function countSensors(signal) {
  const sensors = new Set(may('list_sensors') ? (await get('sensors', { signal })).deviceIds : []);
  let [n, after] = [0, ''];
  for (let more = sensors.size > 0; more; more = after !== '') {
    const page = await ask(`SELECT deviceId FROM devices WHERE ${UNCONNECTED}`, { after, signal });
    n += page.rows.filter((row) => sensors.has(row.deviceId)).length;
    after = page.next;
  }
  return n;
}

/** Whether a query that reads every device is too costly to repeat while the overview stays open. */
const isLargeFleet = () => (hub.value.statistics?.devices ?? 0) > 10_000;

const activeCondition = () =>
  `lastActivityTime >= '${iso(Math.floor((now() - DAY) / 60_000) * 60_000)}'`;

/** @param {import('../base/nodes.js').Child} label @param {number} n @param {string} where */
const row = (label, n, where) =>
  h(
    'li',
    {},
    h('a', { href: href('devices', '', { where }) }, label, ' ', h('span', {}, count(n))),
  );

/** Returns the function that draws the section. @param {AbortSignal} signal @param {() => void} changed */
export function fleet(signal, changed) {
  // Devices that sleep or use HTTPS are offline although they work, but they count as active.
  let active = NaN;
  function countActive() {
    if (isLargeFleet() && active >= 0) return Promise.resolve([{ n: active }]);
    const query = `SELECT COUNT() AS n FROM devices WHERE ${activeCondition()}`;
    return call('POST', 'query', { body: { query }, reads: true, signal });
  }
  repeat(
    signal,
    countActive,
    ({ value, error }) => {
      active = error ? NaN : value[0]?.n;
      changed();
    },
    60_000,
  );
  let counted = false;
  repeat(
    signal,
    async () => (isLargeFleet() && counted ? unconnectedSensors.value : countSensors(signal)),
    ({ value = 0, error }) => {
      counted = !error;
      unconnectedSensors.set(value);
      changed();
    },
    60_000,
  );

  /** @type {Awaited<ReturnType<typeof lag>> | undefined} */
  let outOfSync;
  repeat(
    signal,
    async () => (isLargeFleet() && outOfSync) || lag(signal),
    ({ value }) => {
      outOfSync = value;
      changed();
    },
    30_000,
  );

  return () => {
    const { devices = NaN, connected = NaN, disabled = NaN } = hub.value.statistics ?? {};
    const sensors = unconnectedSensors.value;
    const offline = Math.max(0, devices - connected - disabled - sensors);
    /** @type {[tone: Parameters<typeof badge>[0], word: string, n: number, where: string][]} */
    const states = [
      ['good', 'Online', connected, "connectionState = 'Connected'"],
      ['off', 'Offline', offline, UNCONNECTED],
      ['fail', 'Disabled', disabled, "status = 'disabled'"],
    ];
    if (sensors) states.splice(1, 0, ['off', 'Sensors behind gateways', sensors, UNCONNECTED]);
    return h(
      'section',
      { class: 'sheet fleet', 'aria-label': 'Fleet' },
      h('h2', {}, 'Fleet', h('a', { href: href('devices') }, 'View all')),
      h(
        'div',
        { class: 'body' },
        h(
          'p',
          { class: 'total' },
          count(devices),
          h('small', {}, devices === 1 ? ' device' : ' devices'),
        ),
        h(
          'div',
          { class: 'shares' },
          states.map(([tone, , n]) => n > 0 && h('i', { class: tone, style: { 'flex-grow': n } })),
        ),
        h(
          'ul',
          {},
          states.map(([tone, word, n, where]) => row(badge(n ? tone : 'off', word), n, where)),
          outOfSync?.devices ? row('Out of sync', outOfSync.devices, outOfSync.where) : null,
          row('Active in the last 24 hours', active, activeCondition()),
        ),
      ),
    );
  };
}
