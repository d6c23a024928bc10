// The marks of devices with active alarms in the device list. Only the rows in sight are asked for.

import { href } from '../base/address.js';
import { counted } from '../base/format.js';
import { h } from '../base/nodes.js';
import { followActive } from './shared-alarms.js';

/** How long the rows must stay in sight until their alarms are read, in ms. */
const SETTLE = 250;
/** The most devices and alarms of one request. */
const DEVICES = 100;
const ALARMS = 1000;

/** @param {AbortSignal} signal @param {() => void} changed */
export function alarmMarks(signal, changed) {
  /** The alarms of each device, the most urgent first. @type {Map<string, import('../api').Alarm[]>} */
  let byDevice = new Map();
  let query = '';
  let timer = 0;
  const again = followActive(
    () => query,
    signal,
    ({ value }) => {
      if (!byDevice.size && !value?.total) return;
      byDevice = new Map();
      for (const alarm of value?.alarms ?? []) {
        const id = alarm.deviceId ?? '';
        byDevice.set(id, [...(byDevice.get(id) ?? []), alarm]);
      }
      changed();
    },
  );

  return {
    /** Says which devices are in sight. @param {string[]} ids */
    see(ids) {
      const devices = new URLSearchParams(ids.slice(0, DEVICES).map((id) => ['device', id]));
      const next = ids.length ? `${devices}&limit=${ALARMS}` : '';
      if (next === query) return;
      query = next;
      clearTimeout(timer);
      timer = window.setTimeout(again, SETTLE);
    },
    /** The shape of a device's most urgent alarm, as a link to its alarms. @param {string} id */
    mark(id) {
      const alarms = byDevice.get(id);
      if (!alarms) return null;
      const { severity, rule } = alarms[0];
      const words = `${counted(alarms.length, 'active alarm')}: ${rule} (${severity})${alarms.length > 1 ? ' and others' : ''}`;
      return h('a', {
        class: `severity ${severity}`,
        href: href('alarms', '', { device: id }),
        tabindex: -1,
        title: words,
        'aria-label': words,
      });
    },
  };
}
