// The two sources of a device's charts.
//
// LiveReadings has the device's latest messages, however old they are, so that a device that sends
// once a day has a chart too. It grows with each message, and also works on a gateway, which has no
// history. PastReadings has a time range of the history, which the node has thinned out.

import { get, now, path } from '../base/api.js';
import { iso, json, ms } from '../base/format.js';
import { chartNumber, label, leaves } from './devices-fields.js';
import { repeat } from './shared-repeat.js';
import { readingsOf } from './shared-types.js';
import { eventTime, guessField } from './telemetry-time.js';

const MINUTE = 60_000;
/** The number of messages that the live charts show. */
export const LATEST = 600;
/** The node's charts have the same limits. */
const MAX_FIELDS = 256;
const NEWEST = 20;

/** @typedef {[time: number, value: number]} Point */
/** @typedef {{ name: string, points: Point[] }} Field the points are sorted by time */
/** @typedef {{ from: number, to: number }} Span */
/** @typedef {Pick<import('../api').ChartMessage, 'time' | 'text' | 'encoding' | 'corrected'> & { measured?: string }} Message */

/** Returns the time of measurement of a message without a type: its creation time if that is plausible, and else its arrival. @param {import('../api').Record} record */
function measuredAt({ timestamp, headers = {} }) {
  const properties = new URLSearchParams(headers.props?.replaceAll('+', '%2B'));
  const created = ms(properties.get('$.ctime') ?? properties.get('iothub-creation-time-utc'));
  const isPlausible = created >= Date.UTC(2000) && created <= ms(timestamp) + 5 * MINUTE;
  return isPlausible ? created : ms(timestamp);
}

/** What both sources have. */
class Readings {
  /** @type {Map<string, Field>} */
  fields = new Map();
  /** The number of messages that the charts stand for. */
  messages = 0;
  /** The newest messages, newest first. @type {Message[]} */
  newest = [];
  /** The times that select the messages: of arrival if they are live, and else of measurement. @type {Span} */
  span = { from: NaN, to: NaN };
  /** The interval that the points were thinned out to, in ms. */
  step = 0;
  /** The field that has the event time; '' if the arrival time is used. */
  timeField = '';
  /** The charts use the time of measurement, in place of `timeField`. */
  measured = false;
  /** The messages have more numeric fields than `fields`. */
  truncated = false;
  /** @type {import('../api').ResultWarning[]} */
  warnings = [];
  loaded = false;
  /** @type {unknown} */
  error = null;
}

export class LiveReadings extends Readings {
  /** @type {number[]} */
  arrivals = [];
  /** For each of the arrivals, the message's time of measurement. @type {number[]} */
  measurements = [];
  /** The arrivals whose points come from the history, and not from the log. @type {Set<number | undefined>} */
  replaced = new Set();
  newestEvent = -Infinity;
  /** When the message of each point arrived. @type {WeakMap<Point, number>} */
  arrivalOf = new WeakMap();

  /** @param {import('../api').Record} record */
  add(record) {
    const { timestamp, encoding, value } = record;
    if (this.arrivals.push(ms(timestamp)) > LATEST) this.arrivals.shift();
    if (this.measurements.push(measuredAt(record)) > LATEST) this.measurements.shift();
    this.messages = this.arrivals.length;
    this.span = { from: this.arrivals[0], to: ms(timestamp) + 1 };
    const text = encoding ? String(value).slice(0, 1000) : json(value, { longest: 1000 });
    const message = {
      time: timestamp,
      text,
      encoding: encoding === 'base64' ? encoding : undefined,
    };
    this.newest = [message, ...this.newest.slice(0, NEWEST - 1)];
    const readings = readingsOf(record);
    this.measured = Boolean(readings);
    for (const { time, values } of readings ?? [])
      this.addEvent(time || ms(timestamp), values, ms(timestamp));
    if (!encoding && !readings) this.addBody(record);
  }

  /** Adds the points of a message without a type. @param {import('../api').Record} record */
  addBody(record) {
    const { timestamp, value } = record;
    for (const event of Array.isArray(value) ? value.slice(0, 100) : [value]) {
      const one = { ...record, value: event };
      this.timeField ||= guessField([one], []);
      this.addEvent(eventTime(one, this.timeField), event, ms(timestamp));
    }
  }

  /** @param {number} at @param {unknown} event @param {number} arrival */
  addEvent(at, event, arrival) {
    this.newestEvent = Math.max(this.newestEvent, at);
    for (const leaf of leaves(event)) {
      const n = chartNumber(leaf.value);
      if (Number.isFinite(n)) this.#put(label(leaf.path), [at, n], arrival);
    }
  }

  /** @param {string} name @param {Point} point @param {number} arrival */
  #put(name, point, arrival) {
    this.arrivalOf.set(point, arrival);
    let field = this.fields.get(name);
    if (!field) {
      this.truncated = this.fields.size >= MAX_FIELDS;
      if (this.truncated) return;
      this.fields.set(name, (field = { name, points: [] }));
    }
    const last = field.points.at(-1);
    field.points.push(point);
    if (last && last[0] > point[0]) field.points.sort((a, b) => a[0] - b[0]);
    if (field.points.length > LATEST) field.points.shift();
  }

  /**
   * Returns when the points in a stretch of a field's axis were measured, or null if the stretch has
   * no points. Without a type, the axis has the arrival or a field of the message instead.
   * @param {string} name @param {Span} stretch @returns {Span | null}
   */
  measuredSpan(name, { from, to }) {
    if (this.measured) return { from, to };

    const times = (this.fields.get(name)?.points ?? [])
      .filter(([at]) => at >= from && at <= to)
      .map((point) => this.arrivalOf.get(point) ?? NaN)
      .map((arrival) => this.measurements[this.arrivals.indexOf(arrival)] ?? arrival);
    return times.length ? { from: Math.min(...times), to: Math.max(...times) + 1 } : null;
  }

  /**
   * The time axis for some fields. It ends now, unless the device's clock is ahead or the device
   * has been silent for long.
   * @param {Field[]} fields @returns {Span}
   */
  axis(fields) {
    const oldest = Math.min(...fields.map((f) => f.points[0][0]));
    const silence = now() - this.newestEvent;
    const tolerated = Math.max(10 * MINUTE, this.newestEvent - oldest);
    const to = silence < -MINUTE || silence > tolerated ? this.newestEvent : now();
    // The margins keep the first and the last reading off the edges.
    const length = Math.max(MINUTE, (to - oldest) * 1.02);
    return { from: to - length, to: to + length / 100 };
  }
}

/**
 * Returns the times from a device's first to its last reading in the history, or null if there is none.
 * @param {import('./device.js').Context} ctx @returns {Promise<Span | null>}
 */
export async function storedSpan({ id, module, signal }) {
  /** @param {number} from @param {number} to @returns {Promise<import('../api').DeviceChart>} */
  function chartOf(from, to) {
    const query = { from: iso(Math.max(from, 0)), to: iso(to), module, by: 'measured' };
    return get(path`devices/${id}/history/chart`, { query, signal });
  }
  const firstOf = (/** @type {import('../api').DeviceChart} */ { fields }) =>
    Math.min(...fields.flatMap((f) => f.points[0]?.[0] ?? []));

  let chart = await chartOf(0, Math.ceil(now()) + 5 * MINUTE);
  let from = firstOf(chart);
  if (!isFinite(from)) return null;
  const last = Math.max(
    ...chart.fields.flatMap((f) => f.points.at(-1)?.[0] ?? []),
    ...chart.newest.map((m) => ms(m.measured ?? m.time)),
  );

  // A chart is thinned out, so the first reading may be up to one step before its first point.
  while (chart.stepMs > 1000) {
    chart = await chartOf(from - chart.stepMs, from + 1);
    from = Math.min(from, firstOf(chart));
  }
  return { from, to: last + 1000 };
}

export class PastReadings extends Readings {
  measured = true;

  /**
   * Reads a range, and reads it again while new messages can fall into it.
   * @param {Pick<import('./device.js').Context, 'id' | 'module' | 'redraw'>} ctx
   * @param {() => Span} range
   * @param {AbortSignal} signal
   */
  constructor(ctx, range, signal) {
    super();
    this.span = range();
    const reading = new AbortController();
    const load = async () => {
      const asked = now();
      const span = range();
      const query = { from: iso(span.from), to: iso(span.to), module: ctx.module, by: 'measured' };
      /** @type {import('../api').DeviceChart} */
      const chart = await get(path`devices/${ctx.id}/history/chart`, { query, signal });
      return { chart, span, final: span.to < asked - MINUTE };
    };
    this.again = repeat(
      AbortSignal.any([signal, reading.signal]),
      load,
      ({ value, error }) => {
        this.error = error;
        if (value) this.#take(value.chart, value.span);
        if (value?.final) reading.abort();
        ctx.redraw();
      },
      Math.max(5000, (this.span.to - this.span.from) / 720),
    );
  }

  /** @param {import('../api').DeviceChart} chart @param {Span} span */
  #take({ fields, messages, newest, stepMs, truncated, warnings }, span) {
    Object.assign(this, {
      messages,
      newest,
      step: stepMs,
      truncated,
      warnings,
      span,
      loaded: true,
    });
    this.fields = new Map(
      fields.map(({ names, points }) => {
        const name = label(names);
        return [name, { name, points: /** @type {Point[]} */ (points) }];
      }),
    );
  }

  /** @returns {Span} */
  axis() {
    const { from, to } = this.span;
    return { from, to: to + (to - from) / 100 };
  }
}
