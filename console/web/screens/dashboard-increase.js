// The first steps of a query for the increase of a counter.
//
// INCREASE follows the readings of one meter, so these steps compute each meter, and the panel's final
// SELECT adds up the meters of a group. A tag divides the steps of a meter among its values. A
// condition on a tag must wait for that SELECT, or it would lose the step to a tenant's first
// reading.

/** @typedef {import('./dashboard-query.js').Form} Form */
/** @typedef {import('./dashboard-query.js').Path} Path */

/** Counts the meters of a group that lack readings. The node marks such a sum as incomplete. */
export const MISSING =
  'COUNT(DISTINCT deviceId) - COUNT(DISTINCT CASE WHEN used IS NOT NULL THEN deviceId END)' +
  ' + COUNT(DISTINCT CASE WHEN stopped + shifted > 0 AND used IS NOT NULL THEN deviceId END) AS [$missing]';

/** The node leaves out the glitches in this step. It needs the columns meter and reading. */
const COUNTERS = '[$counters]';

/** The days of a period after a meter's last reading. HOLD gives each of them a row without a value. */
const SILENT =
  'DATEDIFF(day, MAX(CASE WHEN step IS NOT NULL THEN System.Timestamp() END), MAX(System.Timestamp()))';

/** The same silence in seconds. In a period that goes on, the last day may not be over yet. */
const SILENT_SECONDS =
  'DATEDIFF(second, MAX(CASE WHEN step IS NOT NULL THEN readAt END), MAX(System.Timestamp()))' +
  ' - CASE WHEN MAX(System.Timestamp()) < System.Timestamp() THEN 86400 ELSE 0 END';

/** A weekend without readings does not count as a stop. */
const STOP_DAYS = 3;

/** Meters are read at any interval, so a meter has stopped if it is silent for twice its usual interval. */
const STOPPED = `${SILENT} >= ${STOP_DAYS} AND ${SILENT_SECONDS} >= 2 * LASTVALUE(usual)`;

/** A meter's first reading comes more than its usual interval after the start of the period. */
const BEGINS_LATE =
  'DATEDIFF(second, System.WindowStart(), MIN(firstAt)) > COALESCE(LASTVALUE(usual), 0)';

/** A period takes back what an earlier period has counted, as after several wrong readings in a row. */
const TAKES_BACK = 'MIN(step) + MAX(step) < 0';

/** A reading ends a gap if it has taken much longer than the reading before it. */
const ENDS_GAP =
  'DATEDIFF(second, lastAt, System.Timestamp()) > 1.5 * DATEDIFF(second, earlierAt, lastAt)';

/** How many readings show a meter's usual interval. For monthly readings, that is a year. */
const USUAL_READINGS = 12;

/** The mean seconds between a meter's latest readings, whichever periods they are in. A new meter has few. */
const USUAL_INTERVAL = `COALESCE(${[
  `DATEDIFF(second, olderAt, System.Timestamp()) / ${USUAL_READINGS}`,
  'DATEDIFF(second, earlierAt, System.Timestamp()) / 2',
  'DATEDIFF(second, lastAt, System.Timestamp())',
].join(', ')})`;

/** A reading at the very moment of a handover ends the time of the old tenant, as it ends a window. */
const JUST_BEFORE = 'DATEADD(microsecond, -1, $time)';

/**
 * Returns the longest gap between two readings in days. A query reads four times as long before its
 * range, so the panels that refresh often get less.
 * @param {Form} form
 */
export const gapOf = ({ gap, period }) => gap ?? (period === 'hour' ? 7 : 366);

/** @param {string} condition */
const oneIf = (condition) => `CASE WHEN ${condition} THEN 1 ELSE 0 END`;

/** @param {string} name @param {string[]} lines */
const step = (name, lines) => `${name} AS (\n  ${lines.join('\n  ')}\n)`;

/**
 * @typedef {object} Keys the columns by which a step is grouped
 * @property {string[]} all
 * @property {string[]} meter those that identify a meter, which tags don't
 */

/** Returns the step that gives each reading the times of earlier ones. @param {Form} form @param {Keys} keys */
function timedStep(form, { all, meter }) {
  const over = `PARTITION BY ${meter.join(', ')} LIMIT DURATION(day, ${gapOf(form)})`;

  return step('timed', [
    `SELECT ${all.join(', ')}, reading,`,
    `  LAG(System.Timestamp()) OVER (${over}) AS lastAt,`,
    `  LAG(System.Timestamp(), 2) OVER (${over}) AS earlierAt,`,
    `  LAG(System.Timestamp(), ${USUAL_READINGS}) OVER (${over}) AS olderAt`,
    `FROM ${COUNTERS}`,
  ]);
}

/** Returns the steps that compute each period's consumption, and whether it is complete. @param {Form} form @param {Keys} keys @param {string} name of the last step */
function periodSteps(form, { all }, name) {
  const { period } = form;
  // With windows of a day, a reading at midnight counts for the range that ends then.
  const [unit, seconds] = period === 'hour' ? ['hour', 3600] : ['day', 86_400];
  const periods = period ? [`TumblingWindow(${period}, 1)`] : [];

  // The step over a gap includes consumption from before the period, so a long gap marks the period.
  const unitsBefore = `(DATEDIFF(second, MIN(gapFrom), MIN(System.Timestamp())) / ${seconds}.0 - 1)`;
  // That is about two usual intervals. Months differ in length, so a missed February gives a bit less.
  const isLong = `${unitsBefore} * (COUNT(step) + 1) >= 1.75 * COUNT(*)`;
  // A gap that has not marked the earlier month or year as stopped does not mark the later one either.
  const hasManyDays = period === 'month' || period === 'year';
  const resumed = hasManyDays ? `(${isLong} AND ${unitsBefore} > ${STOP_DAYS})` : isLong;

  return [
    step('steps', [
      `SELECT ${all.join(', ')}, INCREASE(reading) AS step,`,
      `  LASTVALUE(System.Timestamp()) AS readAt,`,
      `  LASTVALUE(${USUAL_INTERVAL}) AS usual,`,
      '  MIN(CASE WHEN lastAt IS NULL THEN System.Timestamp() END) AS firstAt,',
      `  MIN(CASE WHEN ${ENDS_GAP} THEN lastAt END) AS gapFrom`,
      `FROM timed GROUP BY ${all.join(', ')}, TumblingWindow(${unit}, 1)`,
      `HOLD Duration(day, ${gapOf(form)})`,
    ]),
    step(name, [
      `SELECT ${all.join(', ')}, SUM(step) AS used, MAX(readAt) AS readAt,`,
      `  ${oneIf(STOPPED)} AS stopped,`,
      `  ${oneIf(`${BEGINS_LATE} OR ${resumed} OR ${TAKES_BACK}`)} AS shifted`,
      `FROM steps GROUP BY ${[...all, ...periods].join(', ')}`,
    ]),
  ];
}

/** Returns the steps that mark a stop only for a meter's last tenant, because a former tenant lacks no readings. @param {Form} form @param {Keys} keys */
function handoverSteps({ period }, { all, meter }) {
  const tags = all.filter((name) => !meter.includes(name));
  const copied = [...tags, 'used', 'shifted'].map((name) => `share.ArrayValue.${name} AS ${name}`);
  const isPresent = 'share.ArrayValue.readAt = readAt';
  const periods = period ? [`TumblingWindow(${period}, 1)`] : [];

  return [
    step('divided', [
      `SELECT ${meter.join(', ')}, Collect() AS parts, MAX(readAt) AS readAt`,
      `FROM shares GROUP BY ${[...meter, ...periods].join(', ')}`,
    ]),
    step('meters', [
      `SELECT ${[...meter, ...copied].join(', ')},`,
      `  CASE WHEN ${isPresent} THEN share.ArrayValue.stopped ELSE 0 END AS stopped`,
      'FROM divided CROSS APPLY GetArrayElements(parts) AS share',
      `WHERE ${isPresent} OR share.ArrayValue.used IS NOT NULL`,
    ]),
  ];
}

/** @param {Form} form @param {(path: Path) => string} field writes a field of a message */
export function meterStep(form, field) {
  /** The columns of the steps, by their expressions. */
  const columns = new Map([['[deviceId]', 'deviceId']]);

  return {
    /** Returns the column of the step that has a field, and groups the step by it. @param {Path} path */
    column(path) {
      const key = field(path);
      const name = columns.get(key) ?? `key${columns.size}`;
      columns.set(key, name);
      return name;
    },

    /** @param {string} counter its expression @param {string[]} conditions on the readings */
    text(counter, conditions) {
      const ofMeter = [...columns].filter(([key]) => !key.startsWith('$'));
      const keys = { all: [...columns.values()], meter: ofMeter.map(([, name]) => name) };
      const isDivided = keys.meter.length < keys.all.length;

      const selected = [...columns].map(([key, name]) => `${key} AS ${name}`);
      const parts = ofMeter.map(([key]) => key);
      const meter = parts.length > 1 ? `CONCAT(${parts.join(", '/', ")})` : parts[0];

      const steps = [
        step(COUNTERS, [
          `SELECT ${selected.join(', ')}, ${meter} AS meter, ${counter} AS reading`,
          `FROM devices TIMESTAMP BY ${JUST_BEFORE}`,
          `WHERE ${conditions.join(' AND ')}`,
        ]),
        timedStep(form, keys),
        ...periodSteps(form, keys, isDivided ? 'shares' : 'meters'),
        ...(isDivided ? handoverSteps(form, keys) : []),
      ];
      return `WITH ${steps.join(', ')}`;
    },
  };
}
