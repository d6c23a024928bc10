// The newest rows of the chosen range, with one table column for each column of the topic.

import { iso, json, ms, wall } from '../base/format.js';
import { deviceText } from '../base/labels.js';
import { h } from '../base/nodes.js';
import { rows } from '../base/rows.js';
import { NONE, isNumber } from './result-choice.js';
import { inWords } from './result-names.js';
import { formatFor } from './result-numbers.js';
import { hasWholeDays, periodName } from './result-periods.js';

/** @typedef {import('../api').SeriesRow} Row */
/** @typedef {import('./result-choice.js').Column} Column */

export const MOST_COLUMNS = 50;
/** @type {Record<string, string>} */
const TYPES = { number: 'double', string: 'text', boolean: 'boolean', object: 'jsonb' };

/**
 * Completes the topic's columns with those that only the rows have, by the rule that the node uses.
 * @param {Column[]} known
 * @param {Row[]} list
 */
export function columnsOf(known, list) {
  const types = new Map(known.map((c) => [c.name, c.type]));
  for (const row of list) {
    for (const [name, value] of Object.entries(row.values)) {
      const unknown = types.has(name)
        ? types.get(name) === 'unknown'
        : types.size < 4 * MOST_COLUMNS;
      if (unknown && value !== null) types.set(name, TYPES[typeof value]);
    }
  }
  return [...types].map(([name, type]) => ({ name, type }));
}

const valueOf = (/** @type {Row} */ row, /** @type {string} */ name) =>
  Object.hasOwn(row.values, name) ? row.values[name] : null;
const dateTime = (/** @type {number | string} */ t) =>
  wall(t)
    .replace('T', ' ')
    .replace(/\.000$/, '');

/**
 * Returns the period that starts at a time of a row, if another time of the row is whole days later.
 * @param {Row} row @param {string} name @param {Column[]} columns
 */
function periodFrom(row, name, columns) {
  const timeIn = (/** @type {string} */ column) => ms(String(valueOf(row, column)));
  const times = columns.filter((c) => c.type === 'timestamptz').map((c) => timeIn(c.name));
  return [row.time, ...times].map((end) => [timeIn(name), end]).find(hasWholeDays);
}

/**
 * Returns a function that writes a column's value of a row.
 * @param {Column} column
 * @param {Row[]} list
 * @param {Column[] | null} named all columns, if devices and periods get their names
 * @returns {(row: Row) => string}
 */
function writer({ name, type }, list, named) {
  const numbers = list.map((row) => valueOf(row, name)).filter((v) => typeof v === 'number');
  const format = formatFor(numbers, 3);
  const isTime = type === 'timestamptz';
  const hasPeriods = named && isTime && list.every((row) => periodFrom(row, name, named));

  return (row) => {
    const value = valueOf(row, name);
    if (value === null) return '–';
    if (typeof value === 'number') return format(value);
    if (typeof value !== 'string') return json(value, { longest: 200 });
    if (named && name === 'deviceId') return deviceText(value);

    const period = hasPeriods && periodFrom(row, name, named);
    if (period) return periodName(period);
    return isTime && isFinite(ms(value)) ? dateTime(value) : value;
  };
}

/** @param {AbortSignal} signal @param {{ named?: boolean }} [o] named: the table is for people, and not for the author of a query */
export function resultTable(signal, { named = false } = {}) {
  /** @type {{ name: string, write: (row: Row) => string }[]} */
  let shown = [];
  /** @type {Row | undefined} */
  let newest;
  let written = false;
  const keyOf = (/** @type {Row} */ row) => `${row.partition}:${row.offset}`;
  const table = rows({
    label: 'Rows',
    signal,
    key: keyOf,
    columns: [],
    cells: (row) => [
      ...(written ? [h('span', { title: iso(row.time) }, dateTime(row.time))] : []),
      ...shown.map(({ name, write }) => {
        const value = valueOf(row, name);
        if (value === null) return h('span', { class: 'null', title: 'NULL' }, write(row));
        return h('span', { title: typeof value === 'string' ? value : json(value) }, write(row));
      }),
    ],
  });
  return {
    node: table.node,
    /** @param {Row[]} list newest first @param {Column[]} columns @param {string} time the column that orders the rows */
    show(list, columns, time) {
      const ordered = columns
        .toSorted((a, b) => Number(b.name === time) - Number(a.name === time))
        .slice(0, MOST_COLUMNS);
      written = time === NONE;
      shown = ordered.map((c) => ({
        name: c.name,
        write: writer(c, list, named ? columns : null),
      }));
      const heads = ordered.map((c, i) => {
        const title = named ? inWords(c.name) : c.name;
        const longest = Math.max(
          title.length,
          ...list.slice(0, 100).map((row) => shown[i].write(row).length),
        );
        return {
          title: [h('b', { title: named ? `${c.name} (${c.type})` : c.name }, title)],
          size: Math.min(longest, 48) + 2,
          class: isNumber(c) ? 'n' : '',
        };
      });
      if (written) heads.unshift({ title: [h('b', {}, 'Time')], size: 24, class: '' });
      table.columns(
        heads.map((head) => ({
          ...head,
          width: `minmax(${Math.ceil(head.size * 7.3)}px, ${Math.ceil(head.size * 11)}px)`,
        })),
      );
      table.node.style.setProperty(
        '--width',
        `${heads.reduce((sum, head) => sum + Math.ceil(head.size * 7.3) + 24, 0)}px`,
      );
      const before = newest && keyOf(newest);
      table.show(
        list,
        Math.max(
          0,
          list.findIndex((row) => keyOf(row) === before),
        ),
      );
      newest = list[0];
    },
  };
}
