// What the user has chosen to see of a topic. The address holds the whole choice:
//
//   value      the column to chart, or * to count the rows
//   statistic  how the rows of one point are combined: avg, min, max or sum
//   by         the column that divides the rows into groups, or * for no groups
//   groups     the groups that have a line, as a JSON array
//   band       0 hides the range of the values behind the lines
//   time       the column with the time of a row, or * for the end of its window, or else its arrival
//   versions   all includes the rows that were replaced or withdrawn
//   last       a live range that ends now, such as 15m, or all
//   from, to   a fixed range
//
// A missing parameter gets a default that follows from the topic's columns.

import { iso, ms, span } from '../base/format.js';

/** @typedef {{ name: string, type: string }} Column */
/** @typedef {ReturnType<typeof choiceOf>} Choice */
/** @typedef {ReturnType<typeof rangeChoice>} Range */

/** In place of a column's name, means that no column is used. */
export const NONE = '*';
/** The number of groups for which the node returns a line. */
export const MOST_LINES = 8;

/** @type {Record<string, string>} */
export const statistics = { avg: 'Average', min: 'Minimum', max: 'Maximum', sum: 'Sum' };
export const presets = {
  '15m': '15 min',
  '1h': '1 h',
  '6h': '6 h',
  '24h': '24 h',
  '7d': '7 d',
  all: 'All',
};

/** @param {Column} c */
export const isNumber = (c) => c.type === 'double' || c.type === 'bigint';

/** Reads the choice from the address. @param {URLSearchParams} query @param {Column[]} columns */
export function choiceOf(query, columns) {
  const first = (/** @type {string} */ type) => columns.find((c) => c.type === type)?.name;
  const end = columns.find((c) => c.type === 'timestamptz' && /end|^time/i.test(c.name))?.name;
  const value = query.get('value') ?? first('double') ?? first('bigint') ?? NONE;
  const by = query.get('by') ?? first('text') ?? NONE;
  const statistic = query.get('statistic') ?? '';
  return {
    value,
    statistic: value === NONE ? 'sum' : Object.hasOwn(statistics, statistic) ? statistic : 'avg',
    by,
    groups: by === NONE ? [] : groupsOf(query.get('groups')),
    band: query.get('band') !== '0',
    time: query.get('time') ?? end ?? first('timestamptz') ?? NONE,
    allVersions: query.get('versions') === 'all',
    ...rangeChoice(query, '1h'),
  };
}

/** Reads the time range from the address. @param {URLSearchParams} query @param {string} usual the default for `last` */
export function rangeChoice(query, usual) {
  const last = query.get('last') ?? '',
    from = ms(query.get('from')),
    to = ms(query.get('to'));
  return {
    /** Empty for a fixed range. */
    last: from < to ? '' : last === 'all' || span(last) > 0 ? last : usual,
    from,
    to,
  };
}

/** @param {string | null} text @returns {string[]} */
function groupsOf(text) {
  try {
    return JSON.parse(text ?? '[]')
      .map(String)
      .slice(0, MOST_LINES);
  } catch {
    return []; // the address was cut off or edited
  }
}

/** Returns the limits of the chosen range, which are NaN for all rows. @param {Range} choice @param {number} now */
export function rangeOf({ last, from, to }, now) {
  const end = Math.ceil(now / 1000) * 1000;
  if (last === 'all') return { from: NaN, to: NaN };
  return last ? { from: end - span(last), to: end } : { from, to };
}

/** Returns the parameters of the address for a fixed range. @param {number} from @param {number} to */
export const fixed = (from, to) => ({
  last: null,
  from: iso(Math.floor(from)),
  to: iso(Math.ceil(to)),
});
