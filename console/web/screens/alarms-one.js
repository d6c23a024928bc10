// The page of one alarm, with its rule, readings and timeline. E-mails link here, so the page must
// also make sense for an alarm that was cleared long ago, or whose rule is gone.

import { href } from '../base/address.js';
import { get } from '../base/api.js';
import { counted } from '../base/format.js';
import { deviceName } from '../base/labels.js';
import { h, keep } from '../base/nodes.js';
import { badge, problem, time, waiting } from '../base/parts.js';
import { may } from '../base/rights.js';
import { alarmActions } from './alarms-actions.js';
import { history } from './alarms-history.js';
import { definition, engineProblem, followRules, lasted, polled, warning } from './alarms-parts.js';
import { hasReadings, readingsSection } from './alarms-readings.js';
import { absence, keyName, presentTexts, severity, valueTexts } from './shared-alarms.js';
import { coverageOf } from './shared-coverage.js';

/** @typedef {import('./alarms-parts.js').Alarm} Alarm */
/** @typedef {import('./alarms-parts.js').Child} Child */

/** @param {string} term @param {Child} text nothing leaves the fact out */
const fact = (term, text) => text && [h('dt', {}, term), h('dd', {}, text)];

/** What a sink was told. @param {import('../api').AlarmNotification} n */
const told = ({ kind, count = 1 }) =>
  ({
    raised: 'Alarm',
    acknowledged: 'Acknowledgement',
    cleared: 'End of the alarm',
    escalation: 'Escalation',
    reminder: count > 1 ? `Last of ${counted(count, 'reminder')}` : 'Reminder',
  })[kind];

/** Who was told when. @param {Alarm} a */
const notifications = (a) =>
  a.notifications?.length
    ? a.notifications.map((n) =>
        h('p', {}, time(n.time), ` ${told(n)} sent`, n.sink && ` to ${n.sink}`),
      )
    : 'None recorded';

/** @param {Alarm} a */
const facts = (a) => [
  fact('Raised', [time(a.since), a.state !== 'cleared' && `, ${lasted(a)} ago`]),
  fact(
    'Cleared',
    a.state === 'cleared' && [
      time(a.clearedAt),
      a.clearedBy && ` by ${a.clearedBy}`,
      `, after ${lasted(a)}`,
    ],
  ),
  fact('Reason', a.clearNote),
  fact(
    'Acknowledged',
    a.acknowledged ? [time(a.acknowledgedAt), a.acknowledgedBy && ` by ${a.acknowledgedBy}`] : 'No',
  ),
  fact('Note', a.note),
  fact('Muted until', a.muted && time(a.mutedUntil)),
  fact(
    'Flapping',
    a.flapping && h('span', { class: 'late' }, 'Raised at least 5 times within an hour'),
  ),
  fact(
    'Device',
    a.deviceId &&
      may('query') &&
      h('a', { class: 'm', href: href('devices', a.deviceId) }, deviceName(a.deviceId)),
  ),
  fact(
    a.present ? 'First values' : 'Values',
    Object.keys(a.values).length > 0 && valueTexts(a.values, 2048).map((text) => h('p', {}, text)),
  ),
  fact(
    'Latest values',
    a.present && [
      presentTexts(a.present, 2048).map((text) => h('p', {}, text)),
      h('small', {}, 'From ', time(a.presentAt)),
    ],
  ),
  fact('Notifications', notifications(a)),
];

/** @param {import('./alarms-parts.js').Context} ctx */
export function alarmPage(ctx) {
  const { query, signal } = ctx;
  const [rule, key] = [query.get('rule') ?? '', query.get('key') ?? ''];
  document.title = `${rule} · ${key} · ${document.title}`;

  /** @returns {Promise<Alarm[]>} */
  const read = async () =>
    (await get('alarms', { query: { all: true, rule, exactKey: key }, signal })).alarms;
  const readActive = async () => (await read()).filter((a) => a.state !== 'cleared');
  const events = history(ctx, 'alarm', () => ({ rule, key }), readActive);
  /** The state of the alarm that the timeline shows. @type {string | undefined} */
  let known;
  const found = polled(ctx, async () => {
    const [alarm] = await read();
    const state = `${alarm?.state} ${alarm?.since}`;
    if (known && known !== state) events.past.again();
    known = state;
    return { alarm };
  });
  const rules = followRules(ctx);
  const actions = alarmActions(signal, () => {
    found.again();
    rules.again();
  });

  /** The readings around the alarm that was raised at `since`.
   * @type {{ since: string, end: AbortController, draw: ReturnType<typeof readingsSection> } | undefined} */
  let readings;
  /** @param {Alarm} alarm */
  function drawReadings(alarm) {
    if (readings?.since !== alarm.since) {
      readings?.end.abort();
      const end = new AbortController();
      const own = { ...ctx, signal: AbortSignal.any([signal, end.signal]) };
      readings = { since: alarm.since, end, draw: keep(() => readingsSection(own, alarm)) };
    }
    return readings.draw(alarm);
  }

  /** @param {import('./alarms-parts.js').Rule | undefined} r */
  const ruleSheet = (r) =>
    rules.value &&
    h(
      'section',
      { class: 'sheet', 'aria-label': 'Rule' },
      h(
        'h2',
        {},
        'Rule',
        r &&
          may('put_alarm_rule') &&
          h('a', { href: href('alarms', 'rules', { do: 'edit', rule }) }, 'Edit rule'),
      ),
      h(
        'div',
        { class: 'body stack' },
        r
          ? [
              // The description says what to do if the condition holds.
              found.value?.alarm?.reason !== 'no-data' &&
                r.description &&
                h('p', {}, r.description),
              definition(r),
              coverageOf(r),
              r.problem && warning(r.problem),
              h(
                'p',
                {},
                h('a', { href: href('alarms', '', { rule }) }, 'View all alarms of this rule'),
              ),
            ]
          : absence(
              `There is no rule named ${rule}. It may have been deleted.`,
              'This rule is hidden from you, or does not exist.',
            ),
      ),
    );

  return () => {
    const { value, error, again } = found;
    const alarm = value?.alarm;
    const ofRule = rules.value?.rules.find((r) => r.name === rule);
    return [
      h('p', {}, h('a', { class: 'back', href: href('alarms') }, 'All alarms')),
      h(
        'div',
        { class: 'title' },
        h('h1', { class: 'm' }, `${rule} · `, alarm ? keyName(alarm) : key),
        alarm && [
          severity(alarm.severity),
          alarm.state === 'cleared' ? badge('good', 'Cleared') : h('b', {}, 'Active'),
          h('span', { class: 'end' }, actions.forAlarm(alarm, ofRule), actions.clearButton(alarm)),
        ],
      ),
      h(
        'div',
        { class: 'stack' },
        engineProblem(),
        h(
          'div',
          { class: 'split even same-height' },
          h(
            'section',
            { class: 'sheet', 'aria-label': 'State' },
            h('h2', {}, 'State'),
            error ? problem(error, again) : !value && waiting('Loading the alarm'),
            alarm
              ? h('dl', { class: 'facts' }, facts(alarm))
              : value &&
                  h(
                    'p',
                    { class: 'empty' },
                    absence(
                      'This alarm is not active. It was never raised, or it was cleared and the hub no longer lists it.',
                      'This alarm is hidden from you, or is not active.',
                    ),
                  ),
          ),
          ruleSheet(ofRule),
        ),
        alarm && ofRule && hasReadings(alarm, ofRule) && drawReadings(alarm),
        events.draw(),
      ),
    ];
  };
}
