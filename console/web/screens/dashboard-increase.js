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
  'COUNT(DISTINCT deviceId) - COUNT(DISTINCT CASE WHEN used IS NOT NULL THEN deviceId END)' +
  ' + COUNT(DISTINCT CASE WHEN stopped + shifted > 0 AND used IS NOT NULL THEN deviceId END) AS [$missing]';

/** The days of a period after a meter's last reading. HOLD gives each of them a row without a value. */
const SILENT =
  'DATEDIFF(day, MAX(CASE WHEN step IS NOT NULL THEN System.Timestamp() END), MAX(System.Timestamp()))';

/**
 * Meters are read at any interval, so a meter has stopped if it is silent for twice its own interval.
 * The last day may not be over yet, and a weekend without readings is no stop.
 */
const STOPPED = `${SILENT} > 2 AND (${SILENT} - 1) * 86400 >= 2 * LASTVALUE(usual)`;

/** A meter's first reading comes more than its usual interval after the start of the period. */
const BEGINS_LATE =
  'DATEDIFF(second, System.WindowStart(), MIN(firstAt)) > COALESCE(LASTVALUE(usual), 0)';

/** A period takes back a spike that an earlier period has counted. */
const TAKES_BACK = 'MIN(step) + MAX(step) < 0';

/** A reading ends a gap if it has taken much longer than the reading before it. */
const ENDS_GAP =
  'DATEDIFF(second, lastAt, System.Timestamp()) > 1.5 * DATEDIFF(second, earlierAt, lastAt)';

/**
 * INCREASE knows a spike by the next reading, but a panel reads nothing after its range. So a rise is
 * left out if the earlier readings make it implausible. If it is real, the next reading counts it.
 */
const IS_SPIKE = [
  'present - previous > 10 * (previous - older)',
  // A meter that has been idle, such as a heat meter in summer, can begin with any step.
  'present - previous > previous / 10',
  // A counter that is reset, such as a rain gauge, may have no next reading that counts the rise.
  'present - previous > 100',
  'older > 0',
  'previous >= older',
].join(' AND ');

/** How many readings show what a meter usually counts. For monthly readings, that is a year. */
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
 * Returns the longest gap between two readings in days. A query reads five times as long before its
 * range, so the panels that refresh often get less.
 * @param {Form} form
 */
export const gapOf = ({ gap, period }) => gap ?? (period === 'hour' ? 7 : 366);

/** @param {string} condition */
const oneIf = (condition) => `CASE WHEN ${condition} THEN 1 ELSE 0 END`;

/** @param {string} name @param {string[]} lines */
const step = (name, lines) => `${name} AS (\n  ${lines.join('\n  ')}\n)`;

/** The columns that tell the rows of a step apart: `all` of them, and those without tags, which identify a `meter`. @typedef {{ all: string[], meter: string[] }} Keys */

/** Returns the steps that leave out spikes, and give each reading the times of earlier ones. @param {Form} form @param {Keys} keys */
function readingSteps(form, { all, meter }) {
  const over = `PARTITION BY ${meter.join(', ')} LIMIT DURATION(day, ${gapOf(form)})`;
  const isTrusted = `${oneIf(IS_SPIKE)} = 0`;
  // A text such as "n/a" must not make the comparison of the next readings fail.
  const number = 'TRY_CAST(reading AS float)';

  return [
    step('compared', [
      `SELECT ${all.join(', ')}, reading, ${number} AS present,`,
      `  LAG(${number}) OVER (${over}) AS previous,`,
      `  LAG(${number}, ${USUAL_READINGS}) OVER (${over}) AS older`,
      'FROM readings',
    ]),
    step('trusted', [`SELECT ${all.join(', ')}, reading FROM compared`, `WHERE ${isTrusted}`]),
    step('timed', [
      `SELECT ${all.join(', ')}, reading,`,
      `  LAG(System.Timestamp()) OVER (${over}) AS lastAt,`,
      `  LAG(System.Timestamp(), 2) OVER (${over}) AS earlierAt,`,
      `  LAG(System.Timestamp(), ${USUAL_READINGS}) OVER (${over}) AS olderAt`,
      'FROM trusted',
    ]),
  ];
}

/** Returns the steps that compute and judge what is used in each period. @param {Form} form @param {Keys} keys @param {string} name of the last step */
function periodSteps(form, { all }, name) {
  const { period } = form;
  // Days also put a reading at midnight into the range that it ends.
  const [unit, seconds] = period === 'hour' ? ['hour', 3600] : ['day', 86_400];
  const periods = period ? [`TumblingWindow(${period}, 1)`] : [];

  // The step over a gap has what was used before the period. That matters as much as silence at its end.
  const early = `(DATEDIFF(second, MIN(gapFrom), MIN(System.Timestamp())) / ${seconds}.0 - 1)`;
  const resumed = `${early} * (COUNT(step) + 1) >= 2 * COUNT(*)`;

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

/** Returns the steps that judge silence by meter. A former tenant has no more readings, but lacks none. @param {Form} form @param {Keys} keys */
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
      const all = [...columns.values()];
      const meter = [...columns].filter(([key]) => !key.startsWith('$')).map(([, name]) => name);
      const keys = { all, meter };
      const isDivided = meter.length < all.length;

      const selected = [...columns].map(([key, name]) => `${key} AS ${name}`);
      const steps = [
        step('readings', [
          `SELECT ${selected.join(', ')}, ${counter} AS reading`,
          `FROM devices TIMESTAMP BY ${JUST_BEFORE}`,
          `WHERE ${conditions.join(' AND ')}`,
        ]),
        ...readingSteps(form, keys),
        ...periodSteps(form, keys, isDivided ? 'shares' : 'meters'),
        ...(isDivided ? handoverSteps(form, keys) : []),
      ];
      return `WITH ${steps.join(', ')}`;
    },
  };
}
