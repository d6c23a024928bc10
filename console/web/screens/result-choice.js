// What the user has chosen to see of a topic. The address holds the whole choice:
//
//   value      the column to chart, or * to count the rows
//   statistic  how the rows of one point are combined: avg, min, max or sum
//   by         the column that divides the rows into groups, or * for no groups
//   groups     the groups that have a line, as a JSON array
//   band       0 hides the range of the values behind the lines
//   time       the column with the time of a row, or * for the end of its window, or else its arrival
//   versions   all includes the rows that were replaced or withdrawn
//   last       a live range that ends now, such as 15m, a calendar range such as last-year, or all
//   from, to   a fixed range
//
// A missing parameter gets a default that follows from the topic's columns.

import { fromWall, iso, ms, span, wall } from '../base/format.js';

/** @typedef {{ name: string, type: string }} Column */
/** @typedef {ReturnType<typeof choiceOf>} Choice */
/** @typedef {ReturnType<typeof rangeChoice>} Range */

/** In place of a column's name, means that no column is used. */
export const NONE = '*';
/** The number of groups for which the node returns a line. */
export const MOST_LINES = 8;

/** @type {Record<string, string>} */
export const statistics = { avg: 'Average', min: 'Minimum', max: 'Maximum', sum: 'Sum' };
/** The ranges that begin at midnight. @type {Record<string, string>} */
export const calendarRanges = {
  today: 'Today',
  'this-month': 'This month',
  'last-month': 'Last month',
  'this-year': 'This year',
  'last-year': 'Last year',
};
export const presets = {
  '15m': '15 min',
  '1h': '1 h',
  '6h': '6 h',
  '24h': '24 h',
  '7d': '7 d',
  ...calendarRanges,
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
  const isValid = last === 'all' || Object.hasOwn(calendarRanges, last) || span(last) > 0;
  return {
    /** Empty for a fixed range. */
    last: from < to ? '' : isValid ? last : usual,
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

/** Reports whether a range ends now, and so gets new data. @param {string} last */
export const isLive = (last) => Boolean(last) && !last.startsWith('last-');

/** Returns the limits of a calendar range in the zone that the page shows. @param {string} name @param {number} now */
function calendarRange(name, now) {
  const [year, month, day] = wall(now).slice(0, 10).split('-').map(Number);
  const midnight = (/** @type {number} */ m, d = 1) =>
    fromWall(iso(Date.UTC(year, m - 1, d)).slice(0, 10));

  if (name === 'today') return { from: midnight(month, day), to: now };
  const [first, months] = name.endsWith('year') ? [1, 12] : [month, 1];
  return isLive(name)
    ? { from: midnight(first), to: now }
    : { from: midnight(first - months), to: midnight(first) };
}

/** Returns the limits of the chosen range, which are NaN for all rows. @param {Range} choice @param {number} now */
export function rangeOf({ last, from, to }, now) {
  const end = Math.ceil(now / 1000) * 1000;
  if (last === 'all') return { from: NaN, to: NaN };
  if (Object.hasOwn(calendarRanges, last)) return calendarRange(last, end);
  return last ? { from: end - span(last), to: end } : { from, to };
}

/** Returns the chosen range as the node takes it. @param {Range} choice @param {number} now */
export function rangeRequest(choice, now) {
  const { last } = choice;
  if (last && !Object.hasOwn(calendarRanges, last))
    return { from: last === 'all' ? 'start' : last, to: 'now' };

  const { from, to } = rangeOf(choice, now);
  return { from: iso(from), to: isLive(last) ? 'now' : iso(to) };
}

/** Returns the parameters of the address for a fixed range. @param {number} from @param {number} to */
export const fixed = (from, to) => ({
  last: null,
  from: iso(Math.floor(from)),
  to: iso(Math.ceil(to)),
});
