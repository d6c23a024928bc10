// Finds the types of a result's columns from their values, and chooses the columns to chart.
// The address holds the user's choice:
//
//   x      the column of the axis: a time gives lines, and any other column gives bars
//   value  the column with the numbers, or * for a line for each numeric column
//   by     the column that divides the rows into lines, or * for no groups
//
// A parameter is ignored if the result has no suitable column of that name.

import { NONE, isNumber } from './result-choice.js';

/** @typedef {import('./sql-run.js').Row} Row */
/** @typedef {import('./result-choice.js').Column} Column */
/** @typedef {NonNullable<ReturnType<typeof chartChoice>>} Choice */

export const TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)?$/;

/** @param {Row} row @param {string} name */
export const cell = (row, name) => (Object.hasOwn(row, name) ? row[name] : null);

/** @param {unknown} value */
export const numeric = (value) => typeof value === 'number' || typeof value === 'bigint';

/** @param {unknown[]} values without nulls */
function typeOf(values) {
  if (!values.length) return 'unknown';
  // A few devices that send text do not keep a column of readings out of the chart.
  if (values.filter(numeric).length * 2 > values.length)
    return values.some((v) => typeof v === 'number' && v % 1) ? 'double' : 'bigint';
  if (values.every((v) => typeof v === 'string' && TIME.test(v))) return 'timestamptz';
  return values.some((v) => typeof v === 'object') ? 'jsonb' : 'text';
}

/** @param {string[]} names @param {Row[]} rows @returns {Column[]} */
export const typedColumns = (names, rows) =>
  names.map((name) => ({
    name,
    type: typeOf(rows.map((row) => cell(row, name)).filter((v) => v !== null)),
  }));

/**
 * Returns the columns to chart and the columns that the user can choose instead, or null if the
 * result has nothing to chart.
 * @param {URLSearchParams} query
 * @param {Column[]} columns
 * @param {Row[]} rows
 */
export function chartChoice(query, columns, rows) {
  const names = (/** @type {(c: Column) => boolean} */ fits) =>
    columns.filter(fits).map((c) => c.name);
  const chosen = (/** @type {string} */ parameter, /** @type {string[]} */ among) =>
    among.find((name) => name === query.get(parameter));
  const distinct = (/** @type {string} */ name) => new Set(rows.map((r) => cell(r, name))).size;
  const numbers = names(isNumber),
    times = names((c) => c.type === 'timestamptz'),
    texts = names((c) => c.type === 'text');
  const axes = [...times, ...texts, ...(numbers.length > 1 && rows.length > 1 ? numbers : [])];
  if (!numbers.length || !axes.length) return null;

  // One row for each category, or a single window, is a ranking and not a time series.
  const ranking =
    texts.length > 0 &&
    (!times.length || distinct(times[0]) === 1 || texts.every((t) => distinct(t) === rows.length));
  const x = chosen('x', axes) ?? (ranking ? texts[0] : axes[0]),
    lines = times.includes(x);
  const measures = numbers.filter((name) => name !== x);
  const values = lines && measures.length > 1 ? [...measures, NONE] : measures;
  const value =
    chosen('value', values) ?? names((c) => c.type === 'double' && c.name !== x)[0] ?? measures[0];
  const groups =
    lines && value !== NONE
      ? [NONE, ...texts, ...names((c) => c.type === 'bigint' && c.name !== value)]
      : [NONE];
  const repeated = texts.find((t) => groups.includes(t) && distinct(t) < rows.length);
  return { x, lines, value, by: chosen('by', groups) ?? repeated ?? NONE, axes, values, groups };
}
