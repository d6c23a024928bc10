// A chart for each numeric field of a device's messages, and the buttons that choose the fields.

import { chart } from '../base/chart.js';
import { count, when } from '../base/format.js';
import { h } from '../base/nodes.js';
import { may } from '../base/rights.js';
import { isBookkeeping, parse } from './devices-fields.js';
import { caption, describe } from './shared-types.js';

const DEFAULT_CHARTS = 3;
const MAX_CHARTS = 6;

/** @typedef {import('./device-readings.js').Field} Field */
/** @typedef {import('./device-readings.js').Point} Point */
/** @typedef {import('./device-readings.js').LiveReadings | import('./device-readings.js').PastReadings} Readings */

/** Counters make dull charts, so other fields are shown first. @param {Field} field */
const isCounter = ({ points }) => points.every((p, i) => i === 0 || p[1] > points[i - 1][1]);

/** Returns the pause that breaks a line, in ms. @param {Point[]} points @param {number} step */
export function gapOf(points, step) {
  const pauses = points.slice(1).map((p, i) => p[0] - points[i][0]);
  const sorted = pauses.filter((pause) => pause > 0).sort((a, b) => a - b);
  return Math.max(5 * (sorted[sorted.length >> 1] ?? 0), 3000, 2 * step);
}

/**
 * @param {import('./device.js').Context} ctx
 * @param {object} actions
 * @param {(time: number) => void} actions.zoom shows the messages around a time of measurement
 * @param {(name: string, from: number, to: number) => void} actions.select takes a stretch of a field's time axis
 * @param {(name: string) => import('../base/nodes.js').Child} actions.below draws what follows a field's chart
 */
export function fieldPlots(ctx, { zoom, select, below }) {
  /** @type {Map<string, ReturnType<typeof chart>>} */
  const plots = new Map();
  /** The fields that the user has chosen. @type {string[] | null} */
  let chosen = null;
  const described = (/** @type {string} */ name) => describe(ctx.types, parse(name));
  /** A chart keeps its label and unit, so other ones need a new chart. @param {string} name */
  const keyOf = (name) => JSON.stringify([name, described(name)]);
  /** A type's fields come first. @param {Field} field */
  const rank = (field) =>
    ctx.types[0]?.fields.some((f) => f.name === field.name) ? 0 : 1 + Number(isCounter(field));

  /** @param {Readings} readings */
  function shown({ fields }) {
    const all = [...fields.values()];
    const kept = all.filter((f) => chosen?.includes(f.name));
    // Another time range may have none of the chosen fields.
    if (kept.length || chosen?.length === 0) return kept;
    const measured = all.filter((f) => !isBookkeeping(f.name));
    const usual = measured.length ? measured : all;
    return usual.sort((a, b) => rank(a) - rank(b)).slice(0, DEFAULT_CHARTS);
  }

  /** @param {string} word @param {Point} point @param {boolean} zooms */
  function extreme(word, [time, value], zooms) {
    const text = `${word} ${count(value, 3)}`;
    if (!zooms) return h('span', { title: `At ${when(time)}` }, text);
    const title = `Show the time around ${when(time)}`;
    return h('button', { type: 'button', title, click: () => zoom(time) }, text);
  }

  /** @param {Field} field @param {boolean} zooms */
  function plot({ name, points }, zooms) {
    const { label = name, unit } = described(name);
    const options = { label, unit, signal: ctx.signal, decimals: 2 };
    const drag = may('device_history_chart') ? select.bind(null, name) : undefined;
    const one = plots.get(keyOf(name)) ?? chart({ ...options, zoom: drag });
    plots.set(keyOf(name), one);
    const low = points.reduce((a, b) => (b[1] < a[1] ? b : a));
    const high = points.reduce((a, b) => (b[1] > a[1] ? b : a));
    return h(
      'div',
      { key: name },
      h(
        'p',
        {},
        h('span', { title: name }, caption({ unit }, label)),
        h('small', {}, extreme('Min', low, zooms), ' ', extreme('Max', high, zooms)),
      ),
      one.node,
      below(name),
    );
  }

  /** @param {string} name @param {string[]} on the fields that are shown */
  function fieldButton(name, on) {
    const click = () => {
      chosen = on.includes(name) ? on.filter((n) => n !== name) : [...on, name].slice(-MAX_CHARTS);
      ctx.redraw();
    };
    const attributes = { key: name, type: 'button', click };
    return h(
      'button',
      { ...attributes, 'aria-pressed': on.includes(name) },
      described(name).label ?? name,
    );
  }

  return {
    /** Returns the names of all fields, the charted fields first. @param {Readings} readings */
    names: (readings) => [
      ...new Set([...shown(readings).map((f) => f.name), ...readings.fields.keys()]),
    ],
    /** @param {Readings} readings */
    paint(readings) {
      const fields = shown(readings);
      const { from, to } = readings.axis(fields);
      for (const { name, points } of fields) {
        const gap = gapOf(points, readings.step);
        plots.get(keyOf(name))?.show({ from, to, gap, series: [{ name, points }] });
      }
    },
    /** @param {Readings} readings */
    draw(readings) {
      const fields = shown(readings);
      const names = [...readings.fields.keys()];
      const on = fields.map((f) => f.name);
      return [
        chosen || names.length > fields.length || names.length > DEFAULT_CHARTS
          ? h(
              'div',
              { class: 'fields', role: 'group', 'aria-label': 'Fields to chart' },
              names.map((name) => fieldButton(name, on)),
            )
          : null,
        fields.length > 0 &&
          h(
            'div',
            { class: 'charts' },
            fields.map((f) => plot(f, readings.step > 0)),
          ),
      ];
    },
  };
}
