// Words a query's result for people: labels and units in place of the names of fields, and periods by name.

import { ms } from '../base/format.js';
import { periodName } from './result-periods.js';
import { caption, describe } from './shared-types.js';
import { cell } from './sql-columns.js';

/** @typedef {import('./sql-run.js').Row} Row */
/** @typedef {import('./result-choice.js').Column} Column */

const DAY = 86_400_000;
/** The columns with the starts and the ends of a topic's rows. */
const BOUNDS = [
  ['$start', '$end'],
  ['period_start', 'period_end'],
  ['windowStart', 'windowEnd'],
];

/** @param {import('../api').TypeSummary[]} types @param {string} name */
export const columnTitle = (types, name) =>
  name === 'deviceId' ? 'Device' : caption(describe(types, [name]), name);

/** Returns the other edge of a period. @param {number} edge @param {import('../api').SqlPeriod} period */
function otherEdge(edge, { isEnd, months, millis = 0 }) {
  const sign = isEnd ? -1 : 1;
  if (!months) return edge + sign * millis;

  // In every time zone, the second day of a month is in that month in UTC too.
  const date = new Date(edge + DAY);
  date.setUTCMonth(date.getUTCMonth() + sign * months);
  return Number(date) - DAY;
}

/**
 * Returns the column that gets the names of periods, and a function that returns the period of a row.
 * @param {Column[]} columns @param {import('../api').SqlPeriod | undefined} period
 * @returns {{ column: string, boundsOf: (row: Row) => number[] } | undefined}
 */
function periodsOf(columns, period) {
  const isTime = (/** @type {string} */ name) =>
    columns.some((c) => c.name === name && c.type === 'timestamptz');
  const at = (/** @type {Row} */ row, /** @type {string} */ name) => ms(String(cell(row, name)));

  const pair = BOUNDS.find((names) => names.every(isTime));
  if (pair) return { column: pair[0], boundsOf: (row) => pair.map((name) => at(row, name)) };
  if (!period || !isTime(period.column)) return undefined;

  /** @param {Row} row */
  const boundsOf = (row) => {
    const edge = at(row, period.column);
    return [edge, otherEdge(edge, period)].sort((a, b) => a - b);
  };
  return { column: period.column, boundsOf };
}

/**
 * @param {Column[]} columns @param {Row[]} rows
 * @param {import('../api').SqlPeriod | undefined} period @param {import('../api').TypeSummary[]} types
 */
export function namedResult(columns, rows, period, types) {
  const periods = periodsOf(columns, period);

  const wanted = columns.map(({ name }) =>
    name === periods?.column ? 'Period' : columnTitle(types, name),
  );
  // Two columns with one title could not be told apart.
  const isUnique = new Set(wanted).size === wanted.length;
  const titles = isUnique ? wanted : columns.map((c) => c.name);

  /** @param {Row} row @param {string} name */
  function valueOf(row, name) {
    const bounds = name === periods?.column && periods.boundsOf(row);
    return bounds && bounds[0] < bounds[1] ? periodName(bounds) : cell(row, name);
  }

  return {
    columns: columns.map(({ name, type }, i) => ({
      name: titles[i],
      type: name === periods?.column ? 'text' : type,
    })),
    rows: rows.map((row) =>
      Object.fromEntries(columns.map(({ name }, i) => [titles[i], valueOf(row, name)])),
    ),
  };
}
