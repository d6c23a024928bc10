// The fields that an alarm's rule reads: their current values, and their charts around the alarm.

import { get, now, path } from '../base/api.js';
import { chart } from '../base/chart.js';
import { json, ms } from '../base/format.js';
import { h } from '../base/nodes.js';
import { problem, time, waiting } from '../base/parts.js';
import { may } from '../base/rights.js';
import { polled, warning } from './alarms-parts.js';
import { gapOf } from './device-plots.js';
import { PastReadings } from './device-readings.js';
import { label } from './devices-fields.js';
import { rounded } from './shared-alarms.js';
import { presentValue } from './shared-present.js';
import { describe } from './shared-types.js';

/** @typedef {import('./alarms-parts.js').Alarm} Alarm */

const MINUTE = 60_000;
/** Of a longer alarm, the charts show only the beginning. */
const LONGEST = 24 * 60 * MINUTE;

/** Rules ignore the case of names. @param {string} a @param {string} b */
const sameName = (a, b) => a.toLowerCase() === b.toLowerCase();

/** @param {Alarm} alarm */
const endOf = ({ clearedAt }) => (clearedAt ? ms(clearedAt) : now());

/** The alarm's time with a margin on each side. @param {Alarm} alarm */
function around(alarm) {
  const since = ms(alarm.since);
  const length = Math.min(endOf(alarm) - since, LONGEST);
  const margin = Math.max(5 * MINUTE, length / 2);
  return { from: since - margin, to: Math.min(since + length + margin, now() + 1000) };
}

/**
 * Reports whether an alarm depends only on the messages of the device that is its key. With another
 * key or a topic, that device's charts would show values that the rule has not judged.
 * @param {Alarm} alarm @param {import('./alarms-parts.js').Rule} rule
 */
export const hasReadings = (alarm, rule) =>
  alarm.key === alarm.deviceId && !rule.topic && !rule.silent && may('device_history_chart');

/**
 * Returns a function that draws the section, given the alarm's newest state.
 * @param {import('./alarms-parts.js').Context} ctx @param {Alarm} alarm
 */
export function readingsSection(ctx, alarm) {
  const { signal, redraw } = ctx;
  const id = alarm.key;
  const about = polled(
    ctx,
    async () => {
      const [rule, typed] = await Promise.all([
        get(path`alarm-rules/${alarm.rule}`, { signal }),
        may('get_device_type') && get(path`devices/${id}/type`, { signal }),
      ]);
      /** @type {import('../api').AlarmField[]} */
      const fields = rule.fields ?? [];
      return { fields, types: typed?.type ? [typed.type] : [] };
    },
    MINUTE,
  );
  /** @type {() => Promise<import('../api').LatestValues>} */
  const readLatest = () => get(path`devices/${id}/latest`, { signal });
  const latest = polled(ctx, readLatest);
  const past = new PastReadings({ id, module: '', redraw }, () => around(alarm), signal);
  /** @type {Map<string, ReturnType<typeof chart>>} */
  const plots = new Map();

  /** @param {string} name @param {string} title @param {string | undefined} unit */
  function plot(name, title, unit) {
    const points = [...past.fields.values()].find((f) => sameName(f.name, name))?.points;
    if (!points) return past.loaded && h('small', {}, 'No numbers to chart around this time.');
    const key = JSON.stringify([name, title, unit]);
    const one = plots.get(key) ?? chart({ label: title, unit, signal, decimals: 2 });
    plots.set(key, one);
    one.show({
      ...past.axis(),
      gap: gapOf(points, past.step),
      band: [ms(alarm.since), endOf(alarm)],
      series: [{ name: title, points, chosen: true }],
    });
    return one.node;
  }

  /** @param {import('../api').AlarmField} field */
  function reading(field) {
    const name = label(field.path);
    const described = describe(about.value?.types ?? [], field.path);
    const [title, unit] = [described.label || name, described.unit];
    const last = latest.value?.fields.find((f) => sameName(label(f.names), name));
    const value = typeof last?.value === 'number' ? rounded(last.value) : last?.value;
    return h(
      'div',
      { key: name },
      h(
        'p',
        {},
        h('span', {}, title),
        last && h('b', {}, presentValue([json(value, { longest: 80 }), unit && ` ${unit}`], last)),
        last?.time && h('small', {}, 'Latest value, from ', time(last.time)),
      ),
      plot(name, title, unit),
    );
  }

  return (/** @type {Alarm} */ newest) => {
    alarm = newest;
    const fields = about.value?.fields;
    if (fields?.length === 0) return null; // the rule reads only the twin
    const failed = [about, latest, past].find((source) => source.error);
    return h(
      'section',
      { class: 'sheet readings', 'aria-label': 'Readings' },
      h('h2', {}, 'Readings ', h('small', {}, 'The alarm was active in the shaded time.')),
      failed ? problem(failed.error, failed.again) : !fields && waiting('Loading the readings'),
      past.warnings.filter((w) => w.code !== 'beginsLater').map((w) => warning(w.message)),
      fields && h('div', { class: 'body' }, fields.map(reading)),
    );
  };
}
