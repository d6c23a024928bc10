// The numbers of active alarms, which are read once for the side bar and all screens.

import { get } from '../base/api.js';
import { Shared } from '../base/state.js';
import { repeat } from '../screens/shared-repeat.js';

/** @typedef {import('../screens/shared-repeat.js').Reading<import('../api').AlarmSummary>} Reading */

/** The time between two reads of alarms, in ms. */
export const ALARM_PACE = 3000;

/** It stays empty on a gateway, and for a user who may not read alarms. @type {Shared<Reading>} */
export const alarmSummary = new Shared(/** @type {Reading} */ ({}));

export const activeAlarms = () => alarmSummary.value.value?.active ?? 0;

/** Whether the newest numbers are known, and count no active alarm. */
export function surelyNoAlarms() {
  const { value, error } = alarmSummary.value;
  return !error && !value?.problem && value?.active === 0;
}

/**
 * Calls a function when the number of active alarms changes, so that a list can keep up with the number.
 * @param {() => void} changed @param {AbortSignal} signal
 */
export function watchActiveAlarms(changed, signal) {
  let known = activeAlarms();
  alarmSummary.watch(() => {
    if (known !== activeAlarms()) changed();
    known = activeAlarms();
  }, signal);
}

let again = () => {};

/** Reads the numbers at once, for example after the user has changed an alarm. */
export const refreshAlarmSummary = () => again();

/** @param {AbortSignal} signal */
export function followAlarms(signal) {
  again = repeat(
    signal,
    () => get('alarms/summary', { signal }),
    (reading) => alarmSummary.set(reading),
    ALARM_PACE,
  );
}
