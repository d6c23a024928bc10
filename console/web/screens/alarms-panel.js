// The list of active alarms as a panel of a dashboard.

import { href } from '../base/address.js';
import { count } from '../base/format.js';
import { h, keep } from '../base/nodes.js';
import { empty, problem, waiting } from '../base/parts.js';
import { may } from '../base/rights.js';
import { view } from '../base/state.js';
import { surelyNoAlarms } from '../frame/alarms.js';
import { absence, alarmList, followActive } from './shared-alarms.js';

/**
 * Returns a node that keeps itself up to date until the signal is aborted.
 * @param {{ rule?: string, severity?: string, device?: string, limit?: number }} options
 * @param {AbortSignal} signal
 */
export function alarmPanel({ limit = 10, ...filter }, signal) {
  if (!may('list_alarms')) return keep(() => empty('Your role does not allow you to see alarms.'));
  /** @type {import('./shared-alarms.js').PageReading} */
  let reading = {};
  const query = String(new URLSearchParams({ ...filter, limit: String(limit) }));
  const again = followActive(
    () => query,
    signal,
    (next) => {
      reading = next;
      redraw();
    },
    surelyNoAlarms, // the panel must not say that no alarm is active while that is unknown
  );
  const node = keep(() => h('div'));
  const redraw = view(node, signal, () => {
    const { value, error } = reading;
    if (!value) return error ? problem(error, again) : waiting('Loading the alarms');
    return [
      error ? problem(error, again) : null,
      value.total
        ? alarmList(value.alarms)
        : empty(absence('No alarm is active.', 'Your devices have no active alarm.')),
      value.total > value.alarms.length &&
        h(
          'p',
          { class: 'empty' },
          h('a', { href: href('alarms', '', filter) }, `View all ${count(value.total)} alarms`),
        ),
    ];
  });
  return node;
}
