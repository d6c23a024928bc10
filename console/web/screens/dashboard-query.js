// Writes the query of a panel from the choices in the panel editor. The panel keeps these choices in
// its member `builder`, so that the form can be opened again.

import { quoted, sqlQuoted } from '../base/format.js';
import { MISSING, meterStep } from './dashboard-increase.js';
import { isOverTime } from './dashboard-values.js';
import { label, write } from './devices-fields.js';
import { capital } from './shared-alarms.js';
import { caption, describe } from './shared-types.js';

/** @typedef {import('../api').DashboardPanel} Panel */
/** @typedef {string[]} Path a field of a message or row, or TWIN followed by a path in the twin */
/** @typedef {'number' | 'boolean' | 'text'} Type */
/**
 * @typedef {object} Filter
 * @property {Path} field
 * @property {Type} type
 * @property {string} test a key of `tests`, or a variable such as `@site`
 * @property {string} value as typed
 */
/**
 * @typedef {object} Form
 * @property {'messages' | 'latest' | 'topic'} source
 * @property {string} topic
 * @property {string} aggregate a key of `aggregates`
 * @property {Path} field what is aggregated
 * @property {Path} by the field that groups the rows; empty for none
 * @property {Type} byType
 * @property {Path} [alsoBy] a second field that groups the rows
 * @property {Type} [alsoByType]
 * @property {'hour' | 'day' | 'month' | 'year'} [period] of each value. Without it, a chart chooses, and other kinds
 *   have one value for the whole range.
 * @property {number} [gap] for the increase of a counter, the longest gap between two readings in days
 * @property {boolean} [compared] the panel has a comparison, which needs all groups of both periods
 * @property {boolean} lowest the lowest values come first
 * @property {Path[]} columns of a table without an aggregate
 * @property {Filter[]} filters
 * @property {Path} [second] the field on the second axis
 * @property {Path} [state] the field of a timeline of states
 * @property {Path} [point] the position on a map. A last name such as `lat, lon` stands for two fields.
 * @property {Path[]} [cast] those of the chosen fields that are booleans, or numbers in strings
 * @property {boolean} [measured] single messages are listed by their time of measurement
 * @property {boolean} [byWindow] single rows of a topic are listed by their periods. Without this choice, which older
 *   panels lack, they are listed by when they were written.
 * @property {boolean} [datedTags] SQL reads a tag as it was at each message's time. Without this choice, which older
 *   panels lack, SQL reads the present tag.
 * @property {Record<string, import('./shared-types.js').Description>} [described] the labels and units of the chosen
 *   fields. They are copied from the device types, so that the query still follows from the form after a type has changed.
 */

export const TWIN = '$twin';
export const DEVICE = ['deviceId'];

/** @type {Record<string, string>} */
export const aggregates = {
  avg: 'Average',
  min: 'Minimum',
  max: 'Maximum',
  sum: 'Sum',
  increase: 'Increase of a counter',
  last: 'Last value',
  count: 'Count',
  none: 'Single rows',
};
/** @type {Record<string, string>} */
export const tests = {
  '=': 'is',
  '<>': 'is not',
  '>': 'is above',
  '>=': 'is at least',
  '<': 'is below',
  '<=': 'is at most',
  IN: 'is one of',
};
export const kinds = {
  timeseries: 'Time series',
  columns: 'Columns',
  states: 'States',
  bar: 'Bar chart',
  table: 'Table',
  number: 'Number',
  gauge: 'Gauge',
  map: 'Map',
  control: 'Control',
  alarms: 'Alarms',
};

/** Reports whether a kind shows one value, and so has no groups. @param {Panel['kind']} kind */
export const isSingle = (kind) => kind === 'number' || kind === 'gauge';

/** @param {Partial<Form>} [choices] @returns {Form} */
export const newForm = (choices) => ({
  source: 'messages',
  topic: '',
  aggregate: 'avg',
  field: [],
  by: [],
  byType: 'text',
  lowest: false,
  columns: [],
  filters: [],
  ...choices,
});

/** Quotes a name for SQL. Every name gets brackets, because any name could be a keyword. @param {string} name */
export const bracketed = (name) => `[${name.replaceAll(']', ']]')}]`;

/** @param {Path} path */
const isDevice = (path) => path.length === 1 && path[0] === DEVICE[0];

/** What differs between SQL and device queries. */
const sql = {
  /** @param {Path} path */
  field: (path) =>
    path[0] === TWIN
      ? [TWIN, ...path.slice(1).map(bracketed)].join('.')
      : path.map(bracketed).join('.'),
  alias: bracketed,
  text: sqlQuoted,
  list: (/** @type {string} */ items) => `(${items})`,
  present: (/** @type {string} */ field) => `${field} IS NOT NULL`,
  count: 'COUNT(*)',
};
/** @type {typeof sql} */
const datedSql = {
  ...sql,
  field: (path) =>
    path[0] === TWIN && path[1] === 'tags'
      ? ['$tags', ...path.slice(2).map(bracketed)].join('.')
      : sql.field(path),
};
/** @type {typeof sql} */
const deviceQuery = {
  field: (path) =>
    write(path[0] === TWIN ? path.slice(1) : isDevice(path) ? path : ['latest', ...path]),
  alias: (name) => `[[${name.replaceAll(']', ')')}]]`,
  text: quoted,
  list: (items) => `[${items}]`,
  present: (field) => `IS_NUMBER(${field})`,
  count: 'COUNT()',
};

/** Returns the condition of a filter, or '' while the filter has no value. @param {Filter} filter @param {typeof sql} dialect */
function condition({ field, type, test, value }, dialect) {
  if (/^@\w+$/.test(test)) return `${dialect.field(field)} = ${test}`;
  if (value === '' || !Object.hasOwn(tests, test)) return '';
  const plain = { number: /^-?\d+(\.\d+)?$/, boolean: /^(true|false)$/, text: null }[type];
  const literal = (/** @type {string} */ text) =>
    plain?.test(text.trim()) ? text.trim() : dialect.text(text);
  const items = value.split(',').map((text) => literal(text.trim()));
  return `${dialect.field(field)} ${test} ${test === 'IN' ? dialect.list(items.join(', ')) : literal(value)}`;
}

/** Returns the name of a field for people. @param {Path} path */
export const fieldName = (path) => (path[0] === TWIN ? path[path.length - 1] : label(path));

/** @param {string[]} path */
export const pathText = (path) => label(path[0] === TWIN ? path.slice(1) : path);

/** @param {Form} form @param {Path} path */
const descriptionOf = ({ described = {} }, path) =>
  Object.hasOwn(described, label(path)) ? described[label(path)] : {};

/** Returns the label of a field, or else its name. @param {Form} form @param {Path} path */
const fieldLabel = (form, path) => descriptionOf(form, path).label ?? fieldName(path);

/** Returns the unit of the number that a form computes, or ''. @param {Form} form */
export const unitOf = (form, field = form.field) =>
  (!['count', 'none'].includes(form.aggregate) && descriptionOf(form, field).unit) || '';

/** Copies the labels and units of a form's fields into the form. @param {Form} form @param {import('../api').TypeSummary[]} types */
export function describeFields(form, types) {
  const all = [
    form.field,
    form.by,
    form.alsoBy ?? [],
    form.second ?? [],
    form.state ?? [],
    ...form.columns,
  ]
    .map((path) => /** @type {const} */ ([label(path), describe(types, path)]))
    .filter(([, d]) => !form.topic && (d.label || d.unit));
  form.described = all.length ? Object.fromEntries(all) : undefined;
}

/** @param {Form} form */
const rowsName = ({ source }) =>
  ({ messages: 'messages', latest: 'devices', topic: 'rows' })[source];

/** Returns the paths of the latitude and the longitude, if a position has two fields. @param {Path} point */
export const pairOf = (point) =>
  /^(lat\w*), (l\w+)$/i
    .exec(point.at(-1) ?? '')
    ?.slice(1)
    .map((name) => point.with(-1, name));

/** Returns the query that selects the devices of a map or of a list of alarms. @param {Panel['kind']} kind @param {Form} form */
function devicesQuery(kind, { filters, point = [] }) {
  const conditions = filters.map((f) => condition(f, deviceQuery)).filter(Boolean);
  if (kind === 'alarms')
    return conditions.length
      ? { devices: `SELECT deviceId\nFROM devices\nWHERE ${conditions.join(' AND ')}` }
      : null;
  if (!point.length) return null;
  const fields = (pairOf(point) ?? [point]).map(deviceQuery.field);
  const position = fields[1]
    ? `${fields[0]} AS latitude, ${fields[1]} AS longitude`
    : `${fields[0]} AS position`;
  const where = [`IS_DEFINED(${fields[0]})`, ...conditions].join(' AND ');
  return { devices: `SELECT deviceId, ${position}\nFROM devices\nWHERE ${where}` };
}

/** Returns the fields that group the rows, with their types. @param {Panel['kind']} kind @param {Form} form */
function groupsOf(kind, { by, byType, alsoBy = [], alsoByType = 'text', source }) {
  if (isSingle(kind) || !by.length) return [];
  const first = { path: by, type: byType };
  // A device query groups by one field.
  const hasSecond = alsoBy.length && source !== 'latest' && label(alsoBy) !== label(by);
  return hasSecond ? [first, { path: alsoBy, type: alsoByType }] : [first];
}

/** Returns the name of the column on the second axis, or ''. @param {Panel['kind']} kind @param {Form} form */
export function secondColumn(kind, form) {
  const { second = [], aggregate, field, by } = form;
  if (aggregate === 'increase') return '';
  if (!second.length || (kind !== 'timeseries' && kind !== 'columns')) return '';
  const name = fieldLabel(form, second);
  const taken = [
    'time',
    aggregate === 'count' ? rowsName(form) : fieldLabel(form, field),
    fieldLabel(form, by),
  ];
  return taken.some((other) => other.toLowerCase() === name.toLowerCase())
    ? `${name} (second axis)`
    : name;
}

/**
 * Returns the members of a panel that hold its query, or null while the form lacks a field.
 * @param {Panel['kind']} kind
 * @param {Form} form
 * @returns {{ sql: string } | { devices: string } | null}
 */
export function queryOf(kind, form) {
  if (kind === 'control') return null;
  if (kind === 'map' || kind === 'alarms') return devicesQuery(kind, form);
  const { source } = form;
  const [aggregate, subject] =
    kind === 'states' ? ['last', form.state ?? []] : [form.aggregate, form.field];
  const latest = source === 'latest',
    isIncrease = aggregate === 'increase';
  const dialect = latest ? deviceQuery : form.datedTags || isIncrease ? datedSql : sql;
  const meters = isIncrease ? meterStep(form, dialect.field) : null;
  const keyOf = meters?.column ?? dialect.field;
  const [names, columns, groups] = /** @type {string[][]} */ ([[], [], []]);
  /** Adds a column under a name that no other column has. @param {string} expression @param {string} wanted */
  function select(expression, wanted) {
    let name = wanted;
    for (let n = 2; names.includes(name.toLowerCase()); n++) name = `${wanted} ${n}`;
    names.push(name.toLowerCase());
    const alias = dialect.alias(name);
    columns.push(
      expression === alias || expression === name ? expression : `${expression} AS ${alias}`,
    );
    return alias;
  }
  // Other kinds of panels show the unit themselves.
  const heading = (/** @type {Path} */ path) =>
    kind === 'table' ? caption(descriptionOf(form, path), fieldName(path)) : fieldLabel(form, path);
  const filters = form.filters.filter((f) => condition(f, dialect));
  const afterStep = meters ? filters.filter((f) => f.field[0] === TWIN) : [];
  const conditions = filters
    .filter((f) => !afterStep.includes(f))
    .map((f) => condition(f, dialect));
  /** @param {Path} path */
  function number(path) {
    const cast =
      !latest && kind !== 'states' && form.cast?.some((other) => label(other) === label(path));
    return cast ? `TRY_CAST(${dialect.field(path)} AS float)` : dialect.field(path);
  }
  /** @param {string} how a key of `aggregates` @param {Path} path */
  const calculated = (how, path) =>
    `${how === 'last' ? 'LASTVALUE' : how.toUpperCase()}(${number(path)})`;
  let top = '',
    order = '';

  if (aggregate === 'none') {
    const unmeasured = form.byWindow ? 'System.Timestamp()' : 'EventEnqueuedUtcTime';
    const time = form.measured ? '$time' : unmeasured;
    if (!latest) select(time, 'time');
    for (const path of form.columns) select(dialect.field(path), heading(path));
    if (!columns.length) return null;
    [top, order] = latest ? ['TOP 500 ', 'deviceId'] : ['TOP 100 ', `${time} DESC`];
  } else {
    if (aggregate !== 'count' && !subject.length) return null;
    const period = kind === 'states' ? undefined : form.period;
    const hasWindows = isOverTime(kind) || period;
    if (hasWindows) select('System.Timestamp()', 'time');
    for (const { path, type } of groupsOf(kind, form)) {
      const by = keyOf(path);
      groups.push(by);
      // A numeric column would be drawn as a value, and not as the name of a group.
      select(type === 'text' || latest ? by : `CAST(${by} AS nvarchar(max))`, heading(path));
    }
    let value;
    const second = secondColumn(kind, form) ? form.second : undefined;
    if (aggregate === 'count') value = select(dialect.count, rowsName(form));
    else {
      value = select(meters ? 'SUM(used)' : calculated(aggregate, subject), heading(subject));
      const present = dialect.present(dialect.field(subject));
      conditions.push(
        second ? `(${present} OR ${dialect.present(dialect.field(second))})` : present,
      );
    }
    // A total, such as that of energy, is usually compared with a level, such as a temperature.
    if (second)
      select(
        calculated(['count', 'sum'].includes(aggregate) ? 'avg' : aggregate, second),
        secondColumn(kind, form),
      );
    if (hasWindows) groups.push(`TumblingWindow(${period ? `${period}, 1` : 'second, @bucket'})`);
    else if (groups.length) {
      if (!form.compared && !meters) top = kind === 'bar' ? 'TOP 20 ' : 'TOP 500 ';
      order = `${latest ? value : columns.length} ${form.lowest ? 'ASC' : 'DESC'}`;
    }
    if (meters) columns.push(MISSING);
  }

  const where = meters
    ? afterStep.map((f) => condition(f, { ...dialect, field: keyOf }))
    : conditions;
  const table = source === 'topic' ? bracketed(form.topic) : 'devices';
  const text = [
    meters?.text(number(subject), conditions),
    `SELECT ${top}${columns.join(', ')}`,
    `FROM ${meters ? 'meters' : table}`,
    where.length > 0 && `WHERE ${where.join(' AND ')}`,
    groups.length > 0 && `GROUP BY ${groups.join(', ')}`,
    order && `ORDER BY ${order}`,
  ]
    .filter(Boolean)
    .join('\n');
  return latest ? { devices: text } : { sql: text };
}

/** Returns a title that says what a form computes. @param {Panel['kind']} kind @param {Form} form */
export function titleOf(kind, form) {
  const { aggregate, field, period, source } = form;
  if (kind === 'alarms') return 'Active alarms';
  if (kind === 'map') return 'Map';
  if (kind === 'states') return capital(fieldLabel(form, form.state ?? [])) || 'States';
  if (aggregate === 'none')
    return source === 'latest' ? 'Latest values' : `Newest ${rowsName(form)}`;

  const name = fieldLabel(form, field);
  const value =
    {
      count: `Number of ${rowsName(form)}`,
      increase: `${capital(name)} consumption`,
      last: `Last ${name}`,
      sum: `Total ${name}`,
    }[aggregate] ?? `${aggregates[aggregate]} ${name}`;
  const groups = groupsOf(kind, form).map(({ path }) =>
    isDevice(path) ? 'device' : fieldLabel(form, path),
  );
  return [value, period && `per ${period}`, groups.length && `by ${groups.join(' and ')}`]
    .filter(Boolean)
    .join(' ');
}

/** Returns the form of a panel, or null if its query was written or changed by hand. @param {Panel} panel */
export function formOf(panel) {
  if (panel.kind === 'alarms' && !panel.devices && !panel.device)
    return newForm({ source: 'latest' });
  if (!panel.builder) return null;
  try {
    const form = newForm(structuredClone(panel.builder));
    const [text] = Object.values(queryOf(panel.kind, form) ?? {});
    return text === (panel.sql ?? panel.devices)?.trim() ? form : null;
  } catch {
    return null; // the choices come from a file, and may have any shape
  }
}

/** Returns a copy of a panel with a form and its query. @param {Panel} panel @param {Form} form @returns {Panel} */
export const withForm = ({ sql, devices, ...panel }, form) => ({
  ...panel,
  ...queryOf(panel.kind, form),
  by: form.measured ? 'measured' : undefined,
  builder: form,
});
