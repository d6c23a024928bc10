// The status in the device list. A sensor behind a gateway needs no connection, so it is not offline.

import { get } from '../base/api.js';
import { badge, presence } from '../base/parts.js';
import { may } from '../base/rights.js';
import { repeat } from './shared-repeat.js';

/** Returns a function that draws a device's status. @param {AbortSignal} signal @param {() => void} redraw */
export function sensorPresence(signal, redraw) {
  let sensors = new Set();
  const show = (/** @type {{ value?: { deviceIds: string[] } }} */ { value }) => {
    sensors = new Set(value?.deviceIds);
    redraw();
  };
  if (may('list_sensors')) repeat(signal, () => get('sensors', { signal }), show, 15_000);
  return (/** @type {{ deviceId: string, connectionState: string, status: string }} */ d) =>
    sensors.has(d.deviceId) && d.status !== 'disabled' && d.connectionState !== 'Connected'
      ? badge('off', 'Sensor')
      : presence(d);
}
