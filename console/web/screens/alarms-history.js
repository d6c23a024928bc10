// The timeline and the events of the hub's alarms, or of one alarm.
//
// Address: `range` is a duration that ends now. Without it, the axis fits the latest events. `rule`
// and `device` filter the alarms.

import { amend } from '../base/address.js';
import { get, now } from '../base/api.js';
import { count, iso, ms, span } from '../base/format.js';
import { h } from '../base/nodes.js';
import { empty, problem, waiting } from '../base/parts.js';
import { activeAlarms, alarmSummary } from '../frame/alarms.js';
import { deviceFilter, followRules, polled, ruleSelect, select } from './alarms-parts.js';
import { fitted, lanesOf, timeline } from './alarms-timeline.js';
import { absence } from './shared-alarms.js';

/** @typedef {import('./alarms-parts.js').Context} Context */
/** @typedef {import('./alarms-parts.js').Alarm} Alarm */

/** The ranges that the user can choose, with their titles. */
export const RANGES = [
  ['1h', 'Last hour'],
  ['6h', 'Last 6 hours'],
  ['24h', 'Last 24 hours'],
  ['7d', 'Last 7 days'],
  ['30d', 'Last 30 days'],
];
/** How far back the latest events are looked for. */
const LATEST = '7d';
const EVENTS = 1000;
/** Reading events scans a topic, so they are read less often than the alarms, in ms. */
const PACE = 15_000;

/**
 * @param {Context} ctx
 * @param {'hub' | 'alarm'} scope
 * @param {() => import('../base/address.js').Query} filter selects the events
 * @param {() => Promise<Alarm[]>} readActive reads the active alarms that the filter selects
 */
export function history(ctx, scope, filter, readActive) {
  const { query, signal } = ctx;
  const range = () => (span(query.get('range') ?? '') > 0 && query.get('range')) || '';
  const drawn = timeline(ctx.redraw, scope);

  async function read() {
    const length = span(range());
    const from = iso(Math.max(0, now() - (length || span(LATEST))));
    // The alarms are read first, so that the events include the end of an alarm that is just cleared.
    const active = await readActive();
    /** @type {{ events: import('../api').AlarmEvent[], truncated: boolean, expired?: boolean }} */
    const { events, truncated, expired } = await get('alarms/events', {
      query: { ...filter(), from, limit: EVENTS },
      signal,
    });
    const times = events.length ? events.map((e) => e.time) : active.map((a) => a.since);
    return {
      events,
      truncated,
      expired,
      length,
      lanes: lanesOf(events, active),
      first: Math.min(...times.map(ms)),
    };
  }
  const past = polled(ctx, read, PACE);

  /** Changes the URL's parameters. @param {import('../base/address.js').Query} change */
  function choose(change) {
    amend(change);
    past.again();
    ctx.redraw();
  }

  /** @param {NonNullable<typeof past.value>} value */
  function lanes({ lanes, length, first, truncated, expired, events }) {
    const to = now();
    return [
      truncated &&
        h(
          'p',
          { class: 'empty' },
          `Only the newest ${count(events.length)} events were read, so earlier ones may be missing here.`,
        ),
      expired &&
        h('p', { class: 'empty' }, 'Older events have expired, so some may be missing here.'),
      lanes.length
        ? drawn.lanes(lanes, length ? { from: to - length, to } : fitted(first, to))
        : !truncated &&
          empty(
            absence(
              `${scope === 'hub' ? 'No alarm was' : 'This alarm was not'} active in ${length ? 'this time range' : 'the last 7 days'}.`,
              'There are no events to show.',
            ),
          ),
    ];
  }

  return {
    past,
    choose,
    /** @param {import('./alarms-parts.js').Child} [controls] */
    draw(controls) {
      const { value, error, again } = past;
      const ranges = [['', 'Latest events'], ...RANGES];
      return [
        h(
          'section',
          { class: 'sheet', 'aria-label': 'Timeline' },
          h(
            'div',
            { class: 'bar filters' },
            h('h2', {}, 'Timeline'),
            controls,
            select('Time range', range(), ranges, (name) => choose({ range: name })),
          ),
          error ? problem(error, again) : !value && waiting('Loading the events'),
          value && lanes(value),
        ),
        value?.events.length
          ? h(
              'section',
              { class: 'sheet', 'aria-label': 'Events' },
              h('h2', {}, 'Events'),
              drawn.events(value.events),
            )
          : null,
      ];
    },
  };
}

/** @param {Context} ctx */
export function timelineSection(ctx) {
  const { query, signal } = ctx;
  const filter = () => ({ rule: query.get('rule') ?? '', device: query.get('device') ?? '' });
  const readActive = async () =>
    (await get('alarms', { query: { ...filter(), limit: 200 }, signal })).alarms;
  const { past, choose, draw } = history(ctx, 'hub', filter, readActive);
  const rules = followRules(ctx);
  let known = activeAlarms();
  alarmSummary.watch(() => {
    if (known !== activeAlarms()) past.again();
    known = activeAlarms();
  }, signal);
  return () =>
    draw([
      deviceFilter(filter().device, () => choose({ device: null })),
      ruleSelect(filter().rule, rules.value?.rules, (rule) => choose({ rule })),
    ]);
}
