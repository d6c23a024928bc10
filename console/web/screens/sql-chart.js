// The chart of a query's result: lines over a time column, or a bar for each row.

import { count, counted, json, ms } from '../base/format.js';
import { h } from '../base/nodes.js';
import { resultChart } from './result-chart.js';
import { MOST_LINES, NONE } from './result-choice.js';
import { formatFor } from './result-numbers.js';
import { barList, labelOf } from './sql-bars.js';
import { cell, chartChoice, numeric } from './sql-columns.js';

/** @typedef {import('./sql-run.js').Row} Row */
/** @typedef {import('./sql-columns.js').Choice} Choice */
/** @typedef {import('../api').SeriesPoint} Point */

const MOST_BARS = 50;

/** Combines the readings that have the same time. @param {number[][]} readings pairs of time and value */
function pointsOf(readings) {
  /** @type {Point[]} */
  const points = [];
  for (const [t, v] of readings.toSorted((a, b) => a[0] - b[0])) {
    if (points.at(-1)?.first !== t)
      points.push({ first: t, last: t, count: 0, sum: 0, min: v, max: v });
    const p = points[points.length - 1];
    p.count++;
    p.sum += v;
    [p.min, p.max] = [Math.min(p.min, v), Math.max(p.max, v)];
  }
  return points;
}

/** Returns the readings of each line, in the order of the rows. @param {Row[]} rows @param {Choice} choice */
function linesOf(rows, { x, value, values, by }) {
  /** @type {Map<string, number[][]>} */
  const lines = new Map();
  const measures = value === NONE ? values.filter((name) => name !== NONE) : [value];
  for (const row of rows) {
    const t = ms(/** @type {string | null} */ (cell(row, x)));
    for (const measure of measures) {
      const v = cell(row, measure);
      if (isNaN(t) || !numeric(v)) continue;
      const name = by === NONE ? measure : labelOf(cell(row, by));
      if (!lines.has(name)) lines.set(name, []);
      lines.get(name)?.push([t, Number(v)]);
    }
  }
  return [...lines];
}

/** @param {Row[]} rows each has a number in the chosen column @param {Choice} choice */
function bars(rows, { x, value }) {
  const numbers = rows.map((row) => Number(row[value]));
  const format = formatFor(numbers);
  return barList(
    `${value} by ${x}`,
    rows.map((row, i) => ({
      label: labelOf(cell(row, x)),
      value: numbers[i],
      text: typeof row[value] === 'bigint' ? json(row[value]) : format(numbers[i]),
    })),
  );
}

/**
 * @param {URLSearchParams} query the parameters of the address @param {AbortSignal} signal
 * @param {(query: import('../base/address.js').Query) => void} remember @param {() => void} redraw
 * @param {(column: string) => string} named gives the title that a column has in the table
 */
export function queryChart(query, signal, remember, redraw, named) {
  const state = {
    rows: /** @type {Row[]} */ ([]),
    columns: /** @type {import('./result-choice.js').Column[]} */ ([]),
    soFar: /** @type {import('../api').SoFar | undefined} */ (undefined),
    doubts: /** @type {import('../api').DoubtfulPeriod[] | undefined} */ (undefined),
    choice: /** @type {Choice | null} */ (null),
    zoom: /** @type {{ from: number, to: number } | null} */ (null),
    /** The rows that have a bar. */
    barred: /** @type {Row[]} */ ([]),
    notes: /** @type {(string | false)[]} */ ([]),
  };
  const plot = resultChart({ signal, zoom: (from, to) => update({ from, to }) });
  const titleOf = (/** @type {Choice} */ { x, value, by, lines }) =>
    `${value === NONE ? 'All numbers' : named(value)} ${lines ? 'over' : 'by'} ${named(x)}${by === NONE ? '' : `, by ${named(by)}`}`;

  /** @param {typeof state.zoom} zoom */
  function update(zoom) {
    const choice = chartChoice(query, state.columns, state.rows);
    Object.assign(state, { choice, zoom });
    redraw();
    if (!choice) return;
    const { x, value } = choice;
    const usable = state.rows.filter(
      (row) =>
        (value === NONE || numeric(cell(row, value))) && (!choice.lines || cell(row, x) !== null),
    );
    const missing = state.rows.length - usable.length;
    state.barred = choice.lines ? [] : usable.slice(0, MOST_BARS);
    // A query with a window has no time column unless it selects one, and then its labels repeat.
    const labels = state.barred.map((row) => labelOf(cell(row, x)));
    const needsTime =
      new Set(labels).size < labels.length && !state.columns.some((c) => c.type === 'timestamptz');
    state.notes = [
      needsTime &&
        `Several rows have the same ${named(x)}. To chart them over time, add System.Timestamp() AS time to SELECT.`,
      ...(choice.lines
        ? showLines(choice)
        : [
            usable.length > MOST_BARS &&
              `The bars show the first ${MOST_BARS} of ${counted(usable.length, 'row')}. Use ORDER BY to choose the rows.`,
          ]),
      missing > 0 &&
        `The chart leaves out ${counted(missing, 'row')} without a ${choice.lines ? 'time or a ' : ''}number.`,
    ];
  }

  /** Hands the lines to the chart, and returns notes about them. @param {Choice} choice */
  function showLines(choice) {
    const { zoom } = state,
      found = linesOf(state.rows, choice);
    const shown = found.slice(0, MOST_LINES).map(([name, readings]) => ({
      name,
      readings: readings.filter(([t]) => !zoom || (t >= zoom.from && t <= zoom.to)),
    }));
    const lines = shown.map(({ name, readings }, i) => ({
      name: choice.by === NONE ? named(name) : name,
      colour: `var(--series-${i + 1})`,
      points: pointsOf(readings),
    }));
    const all = pointsOf(shown.flatMap((line) => line.readings));
    // With all numbers, each row gives several readings, but the tooltip counts rows.
    if (choice.value === NONE) for (const p of all) p.count = Math.ceil(p.count / shown.length);
    const from = all[0]?.first ?? 0,
      to = all.at(-1)?.last ?? 0,
      margin = from === to ? 60_000 : 0;
    plot.show({
      ...(zoom ?? { from: from - margin, to: to + margin }),
      label: titleOf(choice),
      step: 0,
      valueOf: (p) => p.sum / p.count,
      zero: false,
      band: '',
      doubts: state.doubts,
      openAfter: openAfter(all),
      lines,
      all,
    });
    return [
      found.length > MOST_LINES &&
        `The chart shows the first ${MOST_LINES} of ${count(found.length)} lines.${choice.by === NONE ? '' : ' Use WHERE to choose the groups.'}`,
      lines.some((line) => line.points.some((p) => p.count > 1)) &&
        'A point is the average of the rows that have the same time.',
    ];
  }

  /** The time column can have the starts of the windows, or their ends. @param {{ last: number }[]} points */
  function openAfter(points) {
    const { soFar } = state;
    if (!soFar) return undefined;

    const hasEnds = points.some((point) => point.last >= soFar.to);
    return hasEnds ? soFar.from : soFar.from - 1;
  }

  /** @param {Choice} choice @param {string} label @param {'x' | 'value' | 'by'} name @param {string[]} options @param {string} [none] */
  const select = (choice, label, name, options, none) =>
    h(
      'label',
      { key: name },
      label,
      h(
        'select',
        {
          value: choice[name],
          change: (e) => {
            remember({ [name]: e.currentTarget.value });
            update(name === 'x' ? null : state.zoom);
          },
        },
        options.map((value) =>
          h('option', { key: value, value }, value === NONE ? none : named(value)),
        ),
      ),
    );

  return {
    /** @param {Row[]} rows @param {typeof state.columns} columns @param {Partial<Pick<typeof state, 'doubts' | 'soFar'>>} summary */
    show(rows, columns, { doubts, soFar }) {
      Object.assign(state, { rows, columns, doubts, soFar });
      update(null);
    },
    /** Returns the kind of dashboard panel that looks like the chart. */
    kind: () => (state.choice ? (state.choice.lines ? 'timeseries' : 'bar') : null),
    section() {
      const { choice, zoom, notes } = state;
      if (!choice) return null;
      return h(
        'section',
        { class: 'sheet plot', 'aria-label': 'Chart' },
        h(
          'div',
          { class: 'bar controls' },
          h(
            'div',
            { class: 'columns' },
            select(choice, 'Value', 'value', choice.values, 'All numbers'),
            select(choice, 'Axis', 'x', choice.axes),
            choice.groups.length > 1 &&
              select(choice, 'Group by', 'by', choice.groups, 'No groups'),
          ),
          zoom && h('button', { type: 'button', click: () => update(null) }, 'Zoom out'),
        ),
        h(
          'div',
          { class: 'picture' },
          h('h2', {}, titleOf(choice)),
          choice.lines ? plot.node : bars(state.barred, choice),
        ),
        notes.some(Boolean) && h('p', { class: 'notes' }, notes.filter(Boolean).join(' ')),
      );
    },
  };
}
