// The table of a panel. It has all of its rows as nodes, so that the browser prints and searches them.

import { json, ms, wall, zoneName } from '../base/format.js';
import { labelOf } from '../base/labels.js';
import { draw, h, keep } from '../base/nodes.js';
import { comparedCell, comparedName, lacksMeter } from './dashboard-compare.js';
import { shortNames } from './dashboard-names.js';
import { namedRows } from './dashboard-periods.js';
import { numberFormat } from './dashboard-values.js';
import { formatFor } from './result-numbers.js';
import { dayName } from './result-periods.js';
import { doubtText, presentIn, presentValue } from './shared-present.js';
import { TIME, cell } from './sql-columns.js';

/** @typedef {import('../api').DashboardPanel} Panel */
/** @typedef {import('../api').DashboardResult} Result */
/** @typedef {import('../base/nodes.js').Child} Child */
/** @typedef {{ name?: string, title: string, numeric: boolean, cell: (i: number) => Child }} Column */

const dash = () => h('span', { class: 'null', title: 'No value' }, '–');

/** @param {string} number @param {boolean} lacks */
function marked(number, lacks) {
  if (!lacks) return number;
  return h(
    'span',
    { title: 'A meter lacks readings' },
    h('small', { class: 'late' }, 'incomplete '),
    number,
  );
}

/** Writes a value that is not a number. @param {unknown} value @param {((id: string) => string) | null} device names the value, if it is a device's ID */
function written(value, device) {
  if (typeof value === 'boolean') return value ? 'Yes' : 'No';
  if (typeof value !== 'string') return h('code', {}, json(value, { longest: 200 }));
  if (device)
    return labelOf(value) ? h('bdi', { title: value }, device(value)) : h('code', {}, value);
  if (!TIME.test(value) || isNaN(ms(value))) return value;
  return h('span', { title: value }, `${dayName(ms(value))} ${wall(value).slice(11, 19)}`);
}

/**
 * Returns the columns that show one column of a result: itself, and its comparison.
 * @param {Panel} panel @param {Result} result @param {Record<string, unknown>[]} rows @param {string} name @param {string} title
 * @returns {Column[]}
 */
function columnsFor(panel, result, rows, name, title) {
  const isCompared = rows.some((row) => Object.hasOwn(Object(row.$compared), name));
  const compared = isCompared ? rows.map((_, i) => comparedCell(result, i, name)) : [];
  const numbers = [...rows.map((row) => cell(row, name)), ...compared.map((c) => c.earlier)].filter(
    (value) => typeof value === 'number',
  );
  const format = panel.decimals === undefined ? formatFor(numbers) : numberFormat(panel, []);
  const device =
    name === 'deviceId' ? shortNames(rows.map((row) => String(cell(row, name)))) : null;

  /** @param {number} i */
  function own(i) {
    const value = cell(rows[i], name);
    const text =
      typeof value === 'number'
        ? marked(format(value), lacksMeter(rows[i]))
        : value === null
          ? dash()
          : written(value, device);
    return presentValue(text, presentIn(rows[i], name));
  }

  /** @param {number} i */
  function earlier(i) {
    const { earlier, lacks } = compared[i];
    return earlier === null ? dash() : marked(format(earlier), lacks);
  }

  const column = { name, title, numeric: numbers.length > 0, cell: own };
  if (!isCompared) return [column];
  return [
    column,
    { title: comparedName(panel), numeric: true, cell: earlier },
    { title: 'Change', numeric: true, cell: (i) => compared[i].change || dash() },
  ];
}

/** Returns the indexes of the rows, in a list for each stretch of rows with the same period. @param {Result} result */
function sectionsOf({ rows = [], periods }) {
  /** @type {number[][]} */
  const all = [];
  for (const i of rows.keys()) {
    if (i === 0 || periods?.bounds[i]?.[0] !== periods?.bounds[i - 1]?.[0]) all.push([]);
    all[all.length - 1].push(i);
  }
  return all;
}

/** If periods have several rows, each period is a heading above its rows. @param {Column[]} all @param {Result} result */
function tableOf(all, result) {
  const sections = sectionsOf(result);
  const hasSections = 1.5 * sections.length <= (result.rows?.length ?? 0);
  const period = hasSections && all.find((c) => c.name && c.name === result.periods?.column);
  const columns = all.filter((c) => c !== period);
  const align = (/** @type {Column} */ column) => ({ class: column.numeric ? 'n' : null });

  const heads = columns.map((c) => h('th', { scope: 'col', ...align(c) }, c.title));
  const row = (/** @type {number} */ i) =>
    h(
      'tr',
      {},
      columns.map((c) => h('td', align(c), c.cell(i))),
    );
  const heading = (/** @type {Child} */ name) =>
    h('tr', { class: 'period' }, h('th', { scope: 'rowgroup', colspan: columns.length }, name));
  const bodies = period
    ? sections.map((rows) => h('tbody', {}, heading(period.cell(rows[0])), rows.map(row)))
    : h('tbody', {}, sections.flat().map(row));
  return h('table', {}, h('thead', {}, h('tr', {}, heads)), bodies);
}

/** @param {import('./dashboard-panel.js').Surroundings} page @returns {import('./dashboard-panel.js').Body} */
export function tableBody(page) {
  const node = keep(() => h('div', {}));
  /** What the table was last drawn from. A page redraws far more often than a table changes. @type {unknown[]} */
  let drawn = [];

  return (panel, result, axis) => {
    const { columns = [], rows = [], periods } = result;
    const titles = columns.map((name) =>
      name === periods?.column ? 'Period' : page.heading(panel, name, true),
    );
    const remarks = rows.map((row) => [
      labelOf(String(cell(row, 'deviceId') ?? '')),
      row.$present ? columns.map((name) => doubtText(presentIn(row, name))) : '',
    ]);

    const inputs = [result, [panel.decimals, panel.compare, zoneName(), titles, remarks].join()];
    if (inputs.some((input, i) => input !== drawn[i])) {
      drawn = inputs;
      const named = namedRows(panel, result, axis);
      const all = () =>
        columns.flatMap((name, i) => columnsFor(panel, result, named, name, titles[i]));
      draw(node, () => tableOf(all(), result));
    }
    return node;
  };
}
