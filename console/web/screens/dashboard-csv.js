// Saves what a panel shows as a CSV file. The page writes the file itself, because a second run of the
// query could give other rows. The file follows the rules of the node's CSV files: see sinks/encode.

import { count, ms, wall, zoneName } from '../base/format.js';
import { labelOf } from '../base/labels.js';
import { said } from '../base/parts.js';
import { may } from '../base/rights.js';
import { followAlarms } from './alarms-panel.js';
import { periodsOf } from './dashboard-periods.js';
import { stateWord, stretches, windowNote } from './dashboard-stretches.js';
import { valuesText } from './shared-alarms.js';
import { save } from './shared-download.js';
import { doubtText, presentIn } from './shared-present.js';
import { TIME, cell } from './sql-columns.js';

/** @typedef {import('../api').DashboardPanel} Panel */
/** @typedef {import('../api').DashboardResult} Result */
/** @typedef {{ head: string[], rows: unknown[][], partial?: boolean }} Table */

/** The most alarms that the node lists at once. */
const MOST_ALARMS = 1000;

/** Writes 159.26000000000022 as 159.26, and leaves other numbers as they are. @param {number} n */
function withoutNoise(n) {
  const short = Number(n.toFixed(6));
  const isLong = n !== Number(n.toPrecision(12));
  const isNear = Math.abs(n - short) < Math.min(Math.abs(n) * 1e-8, 1e-7);
  return isLong && isNear ? short : n;
}

/** @param {unknown} value */
function csvCell(value) {
  if (value === null || value === undefined) return '';
  if (typeof value === 'number') return String(withoutNoise(value));
  const text = typeof value === 'object' ? JSON.stringify(value) : String(value);
  // A device must not be able to make a spreadsheet run a formula.
  const formula = /^[=+\-@\t\r\n]/.test(text) && !/^[+-](\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i.test(text);
  if (!formula && /^[^,;\t"\r\n]+$/.test(text)) return text;
  return `"${formula ? "'" : ''}${text.replaceAll('"', '""')}"`;
}

/** Spreadsheets know no offsets, so the heading of a column with times names the zone. @param {string} name */
const zoned = (name) => `${name} (${zoneName()})`;

/** @param {string | number} t */
const timeCell = (t) =>
  wall(t)
    .replace('T', ' ')
    .replace(/\.000$/, '');

/** @param {Record<string, unknown>} row */
const deviceOf = (row) => String(cell(row, 'deviceId') ?? '');

/** @param {Result} result @returns {Table} */
function seriesTable(result) {
  const { times = [], series = [] } = result,
    periods = periodsOf(result);
  return {
    head: [
      ...(periods ? ['from', 'to'] : ['time']).map(zoned),
      ...series.flatMap((s) => (s.compared ? [s.name, `${s.name} (compared)`] : s.name)),
    ],
    rows: times.map((t, i) => [
      ...(periods?.[i] ?? [t]).map(timeCell),
      ...series.flatMap((s) => (s.compared ? [s.values[i], s.compared[i]] : [s.values[i]])),
    ]),
  };
}

/** @param {Result} result @param {import('./dashboard-series.js').Span} axis @returns {Table} */
function statesTable(result, axis) {
  const table = {
    head: ['name', 'state', zoned('from'), zoned('to'), 'seconds'],
    rows: (result.series ?? []).flatMap(({ name, values, unknown }) =>
      stretches(result, values, axis, unknown).map(({ state, from, to }) => [
        name,
        state === null ? null : stateWord(result.states?.[state]),
        timeCell(from),
        timeCell(to),
        (to - from) / 1000,
      ]),
    ),
  };
  const note = windowNote(result);
  if (note) addColumn(table, 'note', Array(table.rows.length).fill(note));
  return table;
}

/** @param {Result} result @returns {Table} */
function rowsTable({ columns = [], rows = [], periods }) {
  const isTime = (/** @type {unknown} */ v) => typeof v === 'string' && TIME.test(v) && ms(v) >= 0;
  const ofTimes = columns.map((name) => {
    const values = rows.map((row) => cell(row, name)).filter((v) => v !== null);
    return values.length > 0 && values.every(isTime);
  });
  const table = {
    head: columns.map((name, i) => (ofTimes[i] ? zoned(name) : name)),
    rows: rows.map((row) =>
      columns.map((name, i) => {
        const value = cell(row, name);
        return ofTimes[i] && value !== null ? timeCell(String(value)) : value;
      }),
    ),
  };
  // A column with the end of December would read as January, so the start comes before it.
  if (periods) {
    const starts = rows.map((_, i) => periods.bounds[i]?.[0]);
    const isStart = rows.every((row, i) => ms(String(cell(row, periods.column))) === starts[i]);
    const cells = starts.map((t) => t && timeCell(t));
    if (!isStart) addColumn(table, zoned('period from'), cells, columns.indexOf(periods.column));
  }
  const earlier = rows.map((row) => Object(row.$compared));
  for (const name of columns.filter((name) => earlier.some((row) => Object.hasOwn(row, name))))
    addColumn(
      table,
      `${name} (compared)`,
      earlier.map((row) => cell(row, name)),
    );
  for (const [suffix, all] of /** @type {const} */ ([
    ['', rows],
    [' (compared)', earlier],
  ])) {
    const missing = all.map((row) => cell(row, '$missing'));
    if (missing.some(Boolean)) addColumn(table, `meters that lack readings${suffix}`, missing);
  }
  const labels = rows.map((row) => labelOf(deviceOf(row)));
  if (labels.some(Boolean) && !columns.includes('label')) addColumn(table, 'label', labels);
  for (const name of columns) {
    const doubts = rows.map((row) => doubtText(presentIn(row, name)));
    if (doubts.some(Boolean)) addColumn(table, `${name} (state)`, doubts);
  }
  return table;
}

/** @param {Table} table @param {string} name @param {unknown[]} values @param {number} [at] its index */
function addColumn(table, name, values, at = table.head.length) {
  table.head.splice(at, 0, name);
  for (const [i, row] of table.rows.entries())
    row.splice(at, 0, values[i] === '' ? null : values[i]);
}

/** Reads the active alarms of a panel once. @param {Panel} panel @param {Result} result @returns {Promise<import('./shared-alarms.js').Page>} */
function alarmsOf({ rule, severity, device }, { rows }) {
  const filter = {
    ...(rule && { rule }),
    ...(severity && { severity }),
    ...(device && { device }),
  };
  const ids = rows?.map(deviceOf) ?? null;
  const once = new AbortController();
  return new Promise((resolve, reject) => {
    followAlarms(
      { ...filter, limit: MOST_ALARMS },
      () => ids,
      once.signal,
      ({ value, error }) => {
        once.abort();
        if (value) resolve(value);
        else reject(error);
      },
    );
  });
}

/** @param {Panel} panel @param {Result} result @returns {Promise<Table>} */
async function alarmsTable(panel, result) {
  const { alarms, total } = await alarmsOf(panel, result);
  return {
    head: [
      'severity',
      'rule',
      'key',
      'label',
      zoned('since'),
      'acknowledged',
      'muted',
      'reason',
      'first values',
      'present values',
    ],
    rows: alarms.map((a) => [
      a.severity,
      a.rule,
      a.key,
      a.label,
      timeCell(a.since),
      a.acknowledged,
      a.muted,
      a.reason,
      valuesText(a.values),
      a.present && valuesText(a.present),
    ]),
    partial: total > alarms.length,
  };
}

/** A marker shows the most urgent alarm of its device. @param {Panel} panel @param {Result} result */
async function mapTable(panel, result) {
  const table = rowsTable(result);
  if (!may('list_alarms')) return table;
  const { alarms, total } = await alarmsOf(panel, result);
  const severities = (result.rows ?? []).map(
    (row) => alarms.find((a) => [a.deviceId, a.key].includes(deviceOf(row)))?.severity,
  );
  addColumn(table, 'alarm', severities);
  return { ...table, partial: total > alarms.length };
}

/** A number or a gauge shows only the first row. @param {Result} result */
function valueTable(result) {
  const table = rowsTable({ ...result, rows: result.rows?.slice(0, 1) });
  if (result.received) addColumn(table, zoned('received'), [timeCell(result.received)]);
  return table;
}

/**
 * @param {string} dashboard its name
 * @param {Panel} panel
 * @param {Result} result
 * @param {import('./dashboard-series.js').Span} axis
 */
export async function savePanel(dashboard, panel, result, axis) {
  /** @type {Partial<Record<Panel['kind'], () => Table | Promise<Table>>>} */
  const tables = {
    timeseries: () => seriesTable(result),
    columns: () => seriesTable(result),
    states: () => statesTable(result, axis),
    number: () => valueTable(result),
    gauge: () => valueTable(result),
    map: () => mapTable(panel, result),
    alarms: () => alarmsTable(panel, result),
  };
  const { head, rows, partial } = await (tables[panel.kind]?.() ?? rowsTable(result));
  // Readers skip an empty line. Without a byte order mark, Excel assumes a legacy code page.
  const lines = [head, ...rows].map((row) => `${row.map(csvCell).join(',') || '""'}\r\n`);
  const isPartial = partial || result.truncated;
  const name = `${dashboard}-${panel.id}${isPartial ? '-partial' : ''}.csv`;
  save(new Blob(['\uFEFF', ...lines]), name);
  said.set(
    isPartial
      ? `Downloaded ${name}. A limit has cut the data, so the file has only ${count(rows.length)} rows.`
      : `Downloaded ${name}`,
  );
}
