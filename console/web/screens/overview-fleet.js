// The Fleet section of the overview. Each count links to the list of those devices.

import { href } from '../base/address.js';
import { call, now } from '../base/api.js';
import { count, iso } from '../base/format.js';
import { h } from '../base/nodes.js';
import { badge } from '../base/parts.js';
import { hub } from '../frame/hub.js';
import { repeat } from './shared-repeat.js';

const DAY = 86_400_000;

/** Whether a query that reads every device is too costly to repeat while the overview stays open. */
export const isLargeFleet = () => (hub.value.statistics?.devices ?? 0) > 10_000;

const activeCondition = () =>
  `lastActivityTime >= '${iso(Math.floor((now() - DAY) / 60_000) * 60_000)}'`;

/** @param {import('../base/nodes.js').Child} label @param {number} n @param {string} where */
const row = (label, n, where) =>
  h(
    'li',
    {},
    h(
      'a',
      { href: href('devices', '', { where }) },
      label,
      ' ',
      h('span', { class: 'm' }, count(n)),
    ),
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

  return () => {
    const { devices = NaN, connected = NaN, disabled = NaN } = hub.value.statistics ?? {};
    const offline = Math.max(0, devices - connected - disabled);
    /** @type {[tone: Parameters<typeof badge>[0], word: string, n: number, where: string][]} */
    const states = [
      ['good', 'Online', connected, "connectionState = 'Connected'"],
      ['off', 'Offline', offline, "connectionState = 'Disconnected' AND status = 'enabled'"],
      ['fail', 'Disabled', disabled, "status = 'disabled'"],
    ];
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
          row('Active in the last 24 hours', active, activeCondition()),
        ),
      ),
    );
  };
}
