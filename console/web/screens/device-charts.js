// The Telemetry section of a device: a chart for each numeric field of its messages.
//
// By default the charts show the device's latest messages, however old they are, so that a device
// that sends once a day has a chart too. A time range reads that part of the device log instead.

import { amend, go, href } from '../base/address.js';
import { now } from '../base/api.js';
import { chart } from '../base/chart.js';
import { count, counted, iso, ms, when } from '../base/format.js';
import { keys } from '../base/keys.js';
import { h } from '../base/nodes.js';
import { problem, waiting } from '../base/parts.js';
import { moving } from '../base/state.js';
import { hub } from '../frame/hub.js';
import { numbers } from './telemetry-field.js';
import { followTopic } from './telemetry-source.js';
import { eventTime, guessField } from './telemetry-time.js';

const MINUTE = 60_000;
/** The time ranges by their value in the URL; a span of 0 means the latest messages. */
const ranges = [
  { name: '', title: 'Latest messages', span: 0 },
  { name: '10m', title: 'Last 10 minutes', span: 10 * MINUTE },
  { name: '1h', title: 'Last hour', span: 60 * MINUTE },
  { name: '6h', title: 'Last 6 hours', span: 360 * MINUTE },
  { name: '24h', title: 'Last 24 hours', span: 1440 * MINUTE },
  { name: '7d', title: 'Last 7 days', span: 10_080 * MINUTE },
];
/** The number of messages that the default range shows. */
export const LATEST = 600;
/** A field with more points than this is reduced to two points in each of BUCKETS intervals. */
const MAX_POINTS = 3000;
const BUCKETS = 600;
const MAX_FIELDS = 200;

/** @typedef {[time: number, value: number]} Point */
/** @typedef {{ name: string, points: Point[], rising: boolean }} Field */

/** @param {Point} a @param {Point} b */
const byTime = (a, b) => a[0] - b[0];

/**
 * Keeps the lowest and the highest point of each interval, so that spikes stay visible, and the
 * newest point.
 * @param {Point[]} points sorted by time @param {number} interval in ms
 */
export function downsample(points, interval) {
  /** @type {Map<number, [low: Point, high: Point]>} */
  const buckets = new Map();
  for (const point of points) {
    const key = Math.floor(point[0] / interval);
    const [low, high] = buckets.get(key) ?? [point, point];
    buckets.set(key, [point[1] < low[1] ? point : low, point[1] > high[1] ? point : high]);
  }
  const kept = new Set([...buckets.values(), points.slice(-1)].flat());
  return points.filter((point) => kept.has(point));
}

/** The numeric fields of the messages in one time range. Its size is bounded. */
class Readings {
  /** @type {Map<string, Field>} */
  fields = new Map();
  messages = 0;
  /** The field that has the event time; '' if the arrival time is used. */
  timeField = '';
  newest = -Infinity;
  loaded = false;
  /** @type {Error | null} */
  error = null;

  /** @param {number} span */
  constructor(span) {
    this.span = span;
  }

  /** @param {import('../api').Record} record */
  add(record) {
    this.messages++;
    if (record.encoding) return;
    for (const value of Array.isArray(record.value) ? record.value.slice(0, 100) : [record.value]) {
      const one = { ...record, value };
      this.timeField ||= guessField([one], []);
      const at = eventTime(one, this.timeField);
      this.newest = Math.max(this.newest, at);
      numbers(value, (name, n) => this.#put(name, [at, n]));
    }
  }

  /** @param {string} name @param {Point} point */
  #put(name, point) {
    let field = this.fields.get(name);
    if (!field) {
      if (this.fields.size >= MAX_FIELDS) return;
      this.fields.set(name, (field = { name, points: [], rising: true }));
    }
    const last = field.points.at(-1);
    if (last && point[1] <= last[1]) field.rising = false;
    field.points.push(point);
    if (last && last[0] > point[0]) field.points.sort(byTime);
    if (!this.span) {
      if (field.points.length > LATEST) field.points.shift();
    } else if (field.points.length > MAX_POINTS) {
      field.points = downsample(field.points, this.span / BUCKETS).slice(-2 * BUCKETS - 3);
    }
  }

  /**
   * The time axis for some fields. It ends now, unless the device's clock is ahead or the device
   * has been silent for longer than the range.
   * @param {Field[]} fields @returns {[from: number, to: number]}
   */
  axis(fields) {
    const oldest = Math.min(...fields.map((f) => f.points[0][0]));
    const silence = now() - this.newest;
    const tolerated = this.span || Math.max(10 * MINUTE, this.newest - oldest);
    const to = silence < -MINUTE || silence > tolerated ? this.newest : now();
    // The margins keep the first and the last reading off the edges.
    const span = this.span || Math.max(MINUTE, (to - oldest) * 1.02);
    return [to - span, to + span / 100];
  }
}

/** @param {import('./device.js').Context} ctx @param {string} wanted the range in the URL */
export function charts(ctx, wanted) {
  const latest = new Readings(0);
  let range = ranges[0];
  let readings = latest;
  let reading = new AbortController();
  /** @type {Map<string, ReturnType<typeof chart>>} */
  const plots = new Map();
  /** The fields that the user has chosen. @type {string[] | null} */
  let chosen = null;
  let lastArrival = NaN;
  let timer = 0;

  /** Adds an event of the device log. @param {Readings} into @param {any} e */
  function take(into, e) {
    into.error = e.error ? new Error(e.error.message) : null;
    if (e.end) into.loaded = true;
    const { module = '', kind } = e.headers ?? {};
    if (e.offset !== undefined && module === ctx.module && (kind || 'telemetry') === 'telemetry') {
      into.add(e);
      if (into === latest) lastArrival = ms(e.timestamp);
    }
    if (e.end || e.error) ctx.redraw();
    timer ||= window.setTimeout(() => {
      timer = 0;
      ctx.redraw();
    }, 500);
  }

  /** @param {string} name of a range */
  function choose(name) {
    reading.abort();
    reading = new AbortController();
    const signal = AbortSignal.any([reading.signal, ctx.signal]);
    range = ranges.find((r) => r.name === name) ?? ranges[0];
    const into = (readings = range.span ? new Readings(range.span) : latest);
    let following = !range.span;
    hub.watch(({ status }) => {
      if (!status || following) return;
      following = true;
      const what = {
        topic: `${status.hub}.device-log`,
        key: ctx.id,
        since: iso(now() - into.span),
      };
      followTopic('range', what, (e) => take(into, e), signal);
    }, signal);
  }

  /** Counters make dull charts, so other fields are shown first. */
  function shown() {
    const all = [...readings.fields.values()];
    if (chosen) return all.filter((f) => chosen?.includes(f.name));
    return all.sort((a, b) => Number(a.rising) - Number(b.rising)).slice(0, 3);
  }

  function paint() {
    const fields = shown();
    const [from, to] = readings.axis(fields);
    for (const { name, points: all } of fields) {
      const points = all.filter(([at]) => at >= from);
      const steps = points.slice(1).map((p, i) => p[0] - points[i][0]);
      const median = steps.sort((a, b) => a - b)[steps.length >> 1] ?? 0;
      const gap = Math.max(5 * median, 3000, (2 * readings.span) / BUCKETS);
      plots.get(name)?.show({ from, to, gap, series: [{ name, points }] });
    }
  }

  /** @param {Field} field */
  function plot({ name, points }) {
    const one = plots.get(name) ?? chart({ label: name, signal: ctx.signal, decimals: 2 });
    plots.set(name, one);
    const value = h('span', { title: 'Latest value' }, count(points.at(-1)?.[1], 3));
    return h('div', { key: name }, h('p', { class: 'm' }, h('span', {}, name), value), one.node);
  }

  /** @param {string[]} on the fields that are shown */
  function fieldButtons(on) {
    const names = [...readings.fields.keys()];
    const button = (/** @type {string} */ name) => {
      const click = () => {
        chosen = on.includes(name) ? on.filter((n) => n !== name) : [...on, name].slice(-6);
        ctx.redraw();
      };
      const attributes = { key: name, class: 'm', type: 'button', click };
      return h('button', { ...attributes, 'aria-pressed': on.includes(name) }, name);
    };
    return h(
      'div',
      { class: 'fields', role: 'group', 'aria-label': 'Fields to chart' },
      names.slice(0, 40).map(button),
      names.length > 40 && h('small', {}, `${counted(names.length - 40, 'more field')} not shown`),
    );
  }

  function emptyText() {
    if (readings.messages) return 'The messages of this device have no numeric fields to chart.';
    if (!isFinite(lastArrival)) return 'No recent telemetry from this device was found in the log.';
    return `No telemetry in this time range. The last message arrived at ${when(lastArrival)}.`;
  }

  function heading() {
    const change = (/** @type {any} */ e) => {
      choose(e.currentTarget.value);
      amend({ range: range.name });
      ctx.redraw();
    };
    const { timeField, fields } = readings;
    const by = timeField ? ['the ', h('code', {}, timeField), ' field'] : 'arrival time';
    const options = ranges.map((r) => h('option', { value: r.name }, r.title));
    return h(
      'h2',
      {},
      'Telemetry ',
      fields.size > 0 && h('small', {}, 'plotted by ', by),
      h(
        'span',
        { class: 'end' },
        h('select', { 'aria-label': 'Time range', value: range.name, change }, options),
        h('a', { href: href('telemetry', '', { key: ctx.id }) }, 'View messages'),
      ),
    );
  }

  choose(wanted);
  moving(ctx.signal, () => {
    paint();
    return readings.loaded ? 1000 : 100;
  });
  keys(ctx.signal, {
    t: ['View the device’s messages', () => go('telemetry', '', { key: ctx.id })],
  });
  return {
    /** When the newest message arrived, NaN if there is none. */
    get lastArrival() {
      return lastArrival;
    },
    /** Takes an event of the device's latest records. @param {any} e */
    take: (e) => take(latest, e),
    draw() {
      const { error, loaded, fields } = readings;
      const on = shown();
      return h(
        'section',
        { class: 'sheet telemetry' },
        heading(),
        error && problem(error),
        !error &&
          !loaded &&
          waiting(`Loading telemetry (${counted(readings.messages, 'message')})`),
        loaded && !fields.size && h('p', { class: 'empty' }, emptyText()),
        fields.size > 3 && fieldButtons(on.map((f) => f.name)),
        on.length > 0 && h('div', { class: 'charts' }, on.map(plot)),
      );
    },
  };
}
