// Draws alarm events in two ways: as lanes that show when each alarm was active, and as a table.
// The events are either those of the hub, or those of a rule that is tried on past data.

import { count, counted, ms, when } from '../base/format.js';
import { h } from '../base/nodes.js';
import { time } from '../base/parts.js';
import { keyLink, table } from './alarms-parts.js';
import { timeTicks } from './result-axes.js';
import {
  SEVERITIES,
  alarmHref,
  capital,
  severity,
  valuesText,
  keyName,
  keyText,
} from './shared-alarms.js';
import { seconds } from './telemetry-time.js';

/** @typedef {import('../api').AlarmEvent} Event */
/** @typedef {{ from: number, to: number, acknowledged: number }} Period Infinity stands for “not yet” */
/** @typedef {{ rule: string, key: string, deviceId?: string | null, severity: string, periods: Period[] }} Lane */
/** @typedef {{ from: number, to: number }} Span */

/** How many lanes and events are shown at first, and how many more each click shows. */
const STEP = 25;
/** Periods that begin within the same of these parts of the axis are drawn as one bar. */
const SLOTS = 300;

/** @type {Record<string, string>} */
const reasons = {
  'device-deleted': 'The device was deleted.',
  'device-disabled': 'The device was disabled.',
  'device-not-selected': 'The rule no longer selects the device.',
  'rule-deleted': 'The rule was deleted.',
  'rule-changed': 'The rule got another topic or key.',
  manual: 'Cleared by hand.',
  'timed-out': 'The device did not report the condition again.',
};

/**
 * Returns a lane for each alarm: active alarms first, then by severity, then the newest first.
 * Every event says when its alarm was raised, so a period is complete even if its start is not
 * among the events.
 * @param {Event[]} events the newest first
 * @param {import('../api').Alarm[]} [active] adds the alarms that have no event in the time range
 * @returns {Lane[]}
 */
export function lanesOf(events, active = []) {
  /** @type {Map<string, Omit<Lane, 'periods'> & { periods: Map<number, Period> }>} */
  const lanes = new Map();
  /** @param {Event | import('../api').Alarm} of */
  function periodOf({ rule, key, deviceId, severity, since }) {
    const id = JSON.stringify([rule, key]);
    const lane = lanes.get(id) ?? { rule, key, deviceId, severity, periods: new Map() };
    const from = ms(since);
    lane.severity = severity; // an edit of the rule can change it
    const period = lane.periods.get(from) ?? { from, to: Infinity, acknowledged: Infinity };
    lanes.set(id, lane);
    lane.periods.set(from, period);
    return period;
  }
  for (const alarm of active) {
    periodOf(alarm).acknowledged = alarm.acknowledged ? ms(alarm.acknowledgedAt) : Infinity;
  }
  for (const event of events.toReversed()) {
    const period = periodOf(event);
    // An alarm can be cleared and raised again within one millisecond.
    if (event.state === 'raised') period.to = Infinity;
    if (event.state === 'cleared') period.to = ms(event.time);
    if (event.state === 'acknowledged') period.acknowledged = ms(event.time);
  }
  const newest = (/** @type {Lane} */ lane) => lane.periods[lane.periods.length - 1];
  return [...lanes.values()]
    .map((lane) => ({
      ...lane,
      periods: [...lane.periods.values()].sort((a, b) => a.from - b.from),
    }))
    .sort(
      (a, b) =>
        Number(isFinite(newest(a).to)) - Number(isFinite(newest(b).to)) ||
        SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity) ||
        newest(b).from - newest(a).from,
    );
}

/** Returns an axis that ends at `to` and begins shortly before `first`. @param {number} first @param {number} to */
export const fitted = (first, to) => ({ from: to - Math.max(300_000, 1.05 * (to - first)), to });

/** @param {Period} period */
const describe = ({ from, to }) =>
  isFinite(to) ? `${when(from)} to ${when(to)} (${seconds(to - from)})` : `since ${when(from)}`;

/** @param {number} share */
const percent = (share) => `${(100 * Math.min(1, Math.max(0, share))).toFixed(2)}%`;

/** @param {Lane} lane @param {Span} axis */
function track({ periods, severity }, { from, to }) {
  const at = (/** @type {number} */ t) => Math.min(1, Math.max(0, (t - from) / (to - from)));
  /** @type {Map<number, Period[]>} */
  const slots = new Map();
  for (const period of periods.filter((p) => p.to >= from)) {
    const slot = Math.floor(at(period.from) * SLOTS);
    if (!slots.has(slot)) slots.set(slot, []);
    slots.get(slot)?.push(period);
  }
  const bars = [...slots.values()].map((group) => {
    const last = group[group.length - 1];
    const [left, right] = [at(group[0].from), at(last.to)];
    const solid = isFinite(last.acknowledged) ? (at(last.acknowledged) - left) / (right - left) : 1;
    return h('i', {
      title: `Active ${describe(last)}${group.length > 1 ? `, and ${counted(group.length - 1, 'time')} just before` : ''}`,
      style: {
        right: percent(1 - right),
        width: percent(right - left),
        '--solid': percent(solid || 0),
      },
    });
  });
  const label = `Raised ${counted(periods.length, 'time')}, last ${describe(periods[periods.length - 1])}`;
  return h('div', { class: `track ${severity}`, role: 'img', 'aria-label': label }, bars);
}

/**
 * Returns the functions that draw the lanes and the table. Both show more rows on request.
 * @param {() => void} redraw
 * @param {'hub' | 'alarm' | 'trial'} scope says whether the events belong to several rules, to one
 * alarm, or to a rule that is only tried
 */
export function timeline(redraw, scope) {
  const shown = { alarms: STEP, events: STEP };

  /** @param {'alarms' | 'events'} what @param {number} all */
  function more(what, all) {
    const click = () => {
      shown[what] += STEP;
      redraw();
    };
    return (
      all > shown[what] &&
      h(
        'div',
        { class: 'pages' },
        h('small', {}, `${count(shown[what])} of ${count(all)} ${what}`),
        h('button', { type: 'button', click }, `Show more ${what}`),
      )
    );
  }

  /** @param {Lane} lane */
  function name(lane) {
    const text = scope === 'hub' ? `${lane.rule} · ${keyText(lane)}` : keyText(lane);
    const shape = h('span', {
      class: `severity ${lane.severity}`,
      role: 'img',
      'aria-label': capital(lane.severity),
    });
    return h(
      'div',
      { class: 'name', title: text },
      shape,
      scope === 'hub' ? h('a', { href: alarmHref(lane) }, text) : h('span', {}, text),
    );
  }

  /** @param {Event} e */
  const row = (e) =>
    h(
      'tr',
      { key: JSON.stringify([e.rule, e.key, e.since, e.state]) },
      h('td', { class: 'since' }, time(e.time)),
      h(
        'td',
        { class: 'change' },
        h(e.state === 'raised' ? 'b' : 'span', {}, capital(e.state)),
        e.state === 'acknowledged' && e.acknowledgedBy && ` by ${e.acknowledgedBy}`,
        e.clearedBy && ` by ${e.clearedBy}`,
        e.state === 'cleared' && h('small', {}, ` after ${seconds(ms(e.time) - ms(e.since))}`),
        e.muted && h('small', {}, ' (muted)'),
      ),
      scope === 'hub' && [
        h('td', { class: 'level' }, severity(e.severity)),
        h('td', { class: 'm name' }, h('a', { href: alarmHref(e) }, e.rule)),
      ],
      scope !== 'alarm' && h('td', { class: 'm key' }, scope === 'hub' ? keyLink(e) : keyName(e)),
      h(
        'td',
        { class: 'text' },
        e.state === 'acknowledged'
          ? e.note && `“${e.note}”`
          : e.reason && e.reason !== 'no-data' // the values say that in words
            ? [reasons[e.reason] ?? e.reason, e.note && ` “${e.note}”`]
            : h('span', {}, valuesText(e.values)),
      ),
    );

  return {
    /** @param {Lane[]} lanes @param {Span} axis */
    lanes(lanes, axis) {
      const ticks = timeTicks(axis.from, axis.to, innerWidth > 1000 ? 8 : 5).flatMap(
        ({ at, label }) => {
          const share = (at - axis.from) / (axis.to - axis.from);
          // A label at an end of the axis would stick out.
          return share < 0.06 || share > 0.94
            ? []
            : h('span', { style: { left: percent(share) } }, label);
        },
      );
      return [
        h(
          'div',
          { class: scope === 'alarm' ? 'lanes single' : 'lanes' },
          h('div', { class: 'axis', 'aria-hidden': 'true' }, ticks),
          h(
            'ul',
            {},
            lanes
              .slice(0, shown.alarms)
              .map((lane) =>
                h(
                  'li',
                  { key: alarmHref(lane) },
                  scope !== 'alarm' && name(lane),
                  track(lane, axis),
                ),
              ),
          ),
          scope !== 'trial' &&
            h(
              'small',
              {},
              'A bar shows when an alarm was active. It is hollow after an acknowledgement.',
            ),
        ),
        more('alarms', lanes.length),
      ];
    },
    /** @param {Event[]} events the newest first */
    events(events) {
      const hub = scope === 'hub';
      const titles = [
        'Time',
        'Change',
        hub && 'Severity',
        hub && 'Rule',
        scope !== 'alarm' && 'Key',
        'Details',
      ];
      return [
        table('events', titles, events.slice(0, shown.events).map(row)),
        more('events', events.length),
      ];
    },
  };
}
