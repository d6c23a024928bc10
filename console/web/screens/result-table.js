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

/** Reports whether a column only repeats the start or the end of each row's period. @param {Column} column @param {Row[]} list */
const isBound = ({ name, type }, list) =>
  type === 'timestamptz' &&
  list.every((row) => row.period?.includes(ms(String(valueOf(row, name)))));

/**
 * Returns a function that writes a column's value of a row.
 * @param {Column} column
 * @param {Row[]} list
 * @param {boolean} named devices get their labels
 * @returns {(row: Row) => string}
 */
function writer({ name, type }, list, named) {
  const numbers = list.map((row) => valueOf(row, name)).filter((v) => typeof v === 'number');
  const format = formatFor(numbers, 3);

  return (row) => {
    const value = valueOf(row, name);
    if (value === null) return '–';
    if (typeof value === 'number') return format(value);
    if (typeof value !== 'string') return json(value, { longest: 200 });
    if (named && name === 'deviceId') return deviceText(value);
    return type === 'timestamptz' && isFinite(ms(value)) ? dateTime(value) : value;
  };
}

/** @param {AbortSignal} signal @param {{ named?: boolean }} [o] named: the table is for people, and not for the author of a query */
export function resultTable(signal, { named = false } = {}) {
  /** @type {{ name: string, write: (row: Row) => string }[]} */
  let shown = [];
  /** @type {Row | undefined} */
  let newest;
  let written = false;
  /** The rows are days or longer periods, which the first column names. */
  let hasPeriods = false;
  const keyOf = (/** @type {Row} */ row) => `${row.partition}:${row.offset}`;
  const table = rows({
    label: 'Rows',
    signal,
    key: keyOf,
    columns: [],
    cells: (row) => [
      ...(hasPeriods && row.period ? [periodName(row.period)] : []),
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
      hasPeriods = list.length > 0 && list.every((row) => row.period && hasWholeDays(row.period));
      const ordered = columns
        .filter((c) => !hasPeriods || !isBound(c, list))
        .toSorted((a, b) => Number(b.name === time) - Number(a.name === time))
        .slice(0, MOST_COLUMNS);
      written = time === NONE && !hasPeriods;
      shown = ordered.map((c) => ({
        name: c.name,
        write: writer(c, list, named),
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
      if (hasPeriods) heads.unshift({ title: [h('b', {}, 'Period')], size: 26, class: '' });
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
