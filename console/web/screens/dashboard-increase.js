// The first steps of a query for the increase of a counter.
//
// INCREASE follows the readings of one meter, so these steps compute each meter, and the panel's own
// SELECT adds up the meters of a group. A tag divides the steps of a meter among its values. A
// condition on a tag must wait for that SELECT, or it would lose the step to a tenant's first
// reading.

/** @typedef {import('./dashboard-query.js').Form} Form */
/** @typedef {import('./dashboard-query.js').Path} Path */

/** Counts the meters of a group that lack readings. The node marks such a sum as incomplete. */
export const MISSING =
  'COUNT(DISTINCT deviceId) - COUNT(DISTINCT CASE WHEN used IS NOT NULL THEN deviceId END) + SUM(stopped) AS [$missing]';

/** The days of a period after a meter's last reading. HOLD gives each of them a row without a value. */
const SILENT =
  'DATEDIFF(day, MAX(CASE WHEN step IS NOT NULL THEN System.Timestamp() END), MAX(System.Timestamp()))';

/** Meters are read at any interval, so a meter has stopped if it is silent for twice its own interval. */
const STOPPED = `CASE WHEN ${SILENT} * (COUNT(step) + 1) > 2 * COUNT(*) AND COUNT(step) > 1 THEN 1 ELSE 0 END`;

/** A reading at the very moment of a handover ends the time of the old tenant, as it ends a window. */
const JUST_BEFORE = 'DATEADD(microsecond, -1, $time)';

/**
 * Returns the longest gap between two readings in days. A query reads three times as long before its
 * range, so the panels that refresh often get less.
 * @param {Form} form
 */
export const gapOf = ({ gap, period }) => gap ?? (period === 'hour' ? 7 : 366);

/** @param {Form} form @param {(path: Path) => string} field writes a field of a message */
export function meterStep(form, field) {
  /** @type {string[]} */
  const keys = [];

  return {
    /** Returns the column of the step that has a field, and groups the step by it. @param {Path} path */
    column(path) {
      const key = field(path);
      if (key === '[deviceId]') return 'deviceId';
      if (!keys.includes(key)) keys.push(key);
      return `key${keys.indexOf(key) + 1}`;
    },

    /** @param {string} increase the aggregate @param {string[]} conditions on the readings */
    text(increase, conditions) {
      const { period } = form;
      const names = ['deviceId', ...keys.map((_, i) => `key${i + 1}`)];
      const columns = ['deviceId', ...keys.map((key, i) => `${key} AS ${names[i + 1]}`)];
      // Days also put a reading at midnight into the range that it ends.
      const window = `TumblingWindow(${period === 'hour' ? 'hour' : 'day'}, 1)`;
      const periods = period ? [`TumblingWindow(${period}, 1)`] : [];

      return [
        'WITH steps AS (',
        `  SELECT ${columns.join(', ')}, ${increase} AS step`,
        `  FROM devices TIMESTAMP BY ${JUST_BEFORE}`,
        `  WHERE ${conditions.join(' AND ')}`,
        `  GROUP BY ${['deviceId', ...keys, window].join(', ')}`,
        `  HOLD Duration(day, ${gapOf(form)})`,
        '), meters AS (',
        `  SELECT ${names.join(', ')}, SUM(step) AS used,`,
        `    ${STOPPED} AS stopped`,
        `  FROM steps GROUP BY ${[...names, ...periods].join(', ')}`,
        ')',
      ].join('\n');
    },
  };
}
