// The chart of a time series panel. A press on a name in the legend shows only that line.

import { count } from '../base/format.js';
import { h } from '../base/nodes.js';
import { comparedName } from './dashboard-compare.js';
import { shortNames } from './dashboard-names.js';
import { nameInRange, periodsOf } from './dashboard-periods.js';
import { levelAt, numberFormat, withUnit } from './dashboard-values.js';
import { resultChart } from './result-chart.js';
import { MOST_LINES } from './result-choice.js';
import { groupName } from './result-groups.js';
import { periodTicks } from './result-periods.js';

/** @typedef {import('../api').DashboardPanel} Panel */
/** @typedef {import('../api').DashboardResult} Result */
/** @typedef {{ from: number, to: number, start?: number }} Span start is that of the range, if the axis begins later */

/** When the colours run out, the lines differ by their dashes. */
const DASHES = [undefined, '6 4', '1 4'];

/** A window of at most this many ms is drawn only once it has ended. */
const SHORT = 30_000;
/** A line has the point for a window of readings at its end, unless the window is at least this long. */
const DAY = 86_400_000;

/**
 * Returns the name of a series with the labels of its devices.
 * @param {Panel} panel @param {string} name @param {string[]} [all] the names of all series
 */
export function seriesName({ sql = '' }, name, all = []) {
  if (!/deviceId/i.test(sql)) return groupName(name);
  const parts = (/** @type {string} */ text) => text.split(' · ');
  return groupName(
    parts(name)
      .map(shortNames(all.flatMap(parts)))
      .join(' · '),
  );
}

/** Reports whether a query gives a name to a column, or selects a field with that name. @param {Panel} panel @param {string} name */
function selects({ sql = '' }, name) {
  if (['AS ', 'AS ['].some((as) => sql.includes(as + name))) return true;
  return /^\w+$/.test(name) && new RegExp(`(SELECT|,)\\s*${name}\\s*(,|FROM\\b)`, 'i').test(sql);
}

/** @param {string} colour */
export const pale = (colour) => `color-mix(in srgb, ${colour} 45%, var(--sheet))`;

/** @param {AbortSignal} signal @param {import('./dashboard-panel.js').Surroundings} page */
export function seriesChart(signal, { zoom, heading }) {
  const chart = resultChart({ signal, zoom });
  /** The name of the only line that is shown. @type {string | null} */
  let only = null;

  /** @param {Panel} panel @param {Result} result @param {Span} range */
  function show(panel, result, range) {
    const { times = [], series = [], bucketMs = 0 } = result;
    const { secondAxis } = panel,
      columns = panel.kind === 'columns';
    const periods = columns || result.periods || bucketMs >= DAY ? periodsOf(result) : null;
    const spans = periods ?? times.map((t) => [t, t]);
    // A column covers its whole window, also where that reaches beyond the range.
    const axis = columns
      ? {
          from: Math.min(range.from, spans[0][0]),
          to: Math.max(range.to, spans[spans.length - 1][1]),
        }
      : range;
    // The newest window is still open, so it ends after the range. With few rows, it would bend the
    // end of each line.
    const dropsOpen = bucketMs <= SHORT && !columns && !result.soFar;
    const complete = dropsOpen ? times.findLastIndex((t) => t <= axis.to) + 1 : 0;
    const length = complete || times.length;
    /** @param {number} n the place in times @param {number} value */
    const point = (n, value) => {
      const [first, last] = spans[n].map((t) => Math.min(Math.max(t, axis.from), axis.to));
      return {
        first,
        last,
        count: 0,
        sum: value,
        min: value,
        max: value,
      };
    };
    const pointsOf = (/** @type {(number | null)[]} */ values) =>
      values.slice(0, length).flatMap((v, n) => (v === null ? [] : point(n, v)));
    /** The last part of a name can be a column. @param {string} name */
    const titled = (name) =>
      name.replace(/[^· ][^·]*$/, (last) => (selects(panel, last) ? heading(panel, last) : last));
    const names = series.map((s) => s.name);
    const lines = series.map(({ name, values, compared = [] }, i) => ({
      name: seriesName(panel, titled(name), names),
      right: Boolean(secondAxis && ` · ${name}`.endsWith(` · ${secondAxis.column}`)),
      colour: `var(--series-${(i % MOST_LINES) + 1})`,
      dashes: DASHES[Math.floor(i / MOST_LINES)],
      points: pointsOf(values),
      compared: pointsOf(compared),
    }));
    const compared = result.compared && comparedName(panel);
    /** @param {(typeof lines)[0]} line */
    const withEarlier = (line) =>
      compared
        ? [{ ...line, points: line.compared, colour: pale(line.colour), earlier: true }, line]
        : line;
    const earlierItem = () =>
      h(
        'li',
        {
          class: 'earlier',
          style: { '--colour': pale(lines[1] ? 'var(--ink)' : lines[0].colour) },
        },
        lines[1] ? `Pale: ${compared?.toLowerCase()}` : compared,
      );
    if (!lines.some((line) => line.name === only)) only = null;
    const format = numberFormat(
      panel,
      lines.flatMap((l) => (l.right ? [] : l.points.slice(-3).map((p) => p.sum))),
    );

    /** @param {(typeof lines)[0]} line */
    function legendItem({ name, colour, dashes, right }) {
      const click = () => {
        only = only === name ? null : name;
        show(panel, result, range);
      };
      const style = {
        '--colour': colour,
        '--stroke': ['solid', 'dashed', 'dotted'][DASHES.indexOf(dashes)],
      };
      return h(
        'li',
        { key: name, style },
        h(
          'button',
          { type: 'button', title: `Show only ${name}`, 'aria-pressed': only === name, click },
          right ? `${name} (right)` : name,
        ),
      );
    }

    chart.show({
      ...axis,
      label: panel.title ?? 'Time series',
      step: bucketMs || Math.min(...spans.map(([start, end]) => end - start)),
      names: periods?.map((period) => nameInRange(panel, result, range, period)),
      ticks: periods ? periodTicks(periods, axis) : undefined,
      valueOf: (p) => p.sum,
      zero: columns,
      columns,
      right: secondAxis && {
        ...secondAxis,
        format: (v) => withUnit(secondAxis, numberFormat(panel, [v])(v)),
      },
      band: '',
      doubts: result.doubts,
      openAfter: result.soFar?.from,
      min: panel.min,
      max: panel.max,
      lines: lines.filter((line) => only === null || line.name === only).flatMap(withEarlier),
      compared,
      all: times.slice(0, length).map((_, n) => point(n, 0)),
      format: (v) => withUnit(panel, format(v)),
      legend: () => [
        ...(lines.length > 1 || compared ? lines.map(legendItem) : []),
        ...(compared ? [earlierItem()] : []),
      ],
      limits: panel.thresholds?.map((threshold) => {
        const { value } = threshold,
          { colour, word } = levelAt(threshold);
        return { value, colour, text: `${word} from ${withUnit(panel, count(value, 6))}` };
      }),
    });
  }

  return { node: chart.node, show };
}
