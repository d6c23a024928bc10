// What needs attention: the active alarms, which are about what the devices measure, and the hub's list of
// problems.

import { h } from '../base/nodes.js';
import { said } from '../base/parts.js';
import { may } from '../base/rights.js';
import { alarmSummary, surelyNoAlarms } from '../frame/alarms.js';
import { problems } from './overview-problems.js';
import { absence, alarmSection } from './shared-alarms.js';

/** Returns the function that draws the sections. @param {AbortSignal} signal @param {() => void} changed */
export function attention(signal, changed) {
  const list = problems(signal, changed);

  /** The dialog comes with the alarm screens, which are loaded on demand. @param {import('../api').Alarm} alarm @param {() => void} done */
  const acknowledge = (alarm, done) =>
    import('./alarms.js').then(
      (m) => signal.aborted || m.askToAcknowledge(alarm, signal, done),
      (e) => said.set(e.message),
    );

  // A gateway has no alarms.
  const alarms =
    may('list_alarms') &&
    alarmSection({}, signal, changed, may('acknowledge_alarm') && acknowledge);

  function aboutAlarms() {
    const { value, error } = alarmSummary.value;
    if (error || value?.problem) return h('p', { class: 'late' }, 'The alarms may be out of date.');

    // With a problem, such as a blind rule, the lack of alarms is no good news.
    const text = absence('No alarm is active.', 'Your devices have no active alarm.');
    return list.isClear() && surelyNoAlarms() && h('p', { class: 'calm' }, text);
  }

  /** @param {boolean | undefined} firstRun an empty hub leaves the room to its first steps */
  return (firstRun) => [
    alarms && alarms(),
    (!firstRun || list.count() > 0) && list.draw(aboutAlarms()),
  ];
}
