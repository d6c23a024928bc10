// Shows the result of a query: its warnings, a chart, and a table with the download buttons.

import { sentence } from '../base/editor.js';
import { count, counted, duration, utc, wall } from '../base/format.js';
import { h } from '../base/nodes.js';
import { empty } from '../base/parts.js';
import { MOST_COLUMNS, resultTable } from './result-table.js';
import { loadTypes } from './shared-types.js';
import { queryChart } from './sql-chart.js';
import { typedColumns } from './sql-columns.js';
import { downloads } from './sql-download.js';
import { columnTitle, namedResult } from './sql-names.js';

/** @typedef {import('./sql-run.js').Answer} Answer */

/** @param {string} t */
const instant = (t) => h('time', { datetime: t, title: t }, wall(t).slice(0, 19).replace('T', ' '));

/** Says what a query has returned and read. @param {Answer} answer */
export const outcome = ({ rows, cut, summary }) =>
  `${cut ? 'More than ' : ''}${counted(rows.length, 'row')} from ${counted(summary.rowsScanned, 'record')} in ${duration(summary.elapsedMs).replace(' ', '\u00a0')}.`;

/**
 * @param {URLSearchParams} query the parameters of the address
 * @param {AbortSignal} signal
 * @param {(query: import('../base/address.js').Query) => void} remember changes the address
 * @param {() => void} redraw
 */
export function queryResult(query, signal, remember, redraw) {
  const table = resultTable(signal);
  const chart = queryChart(query, signal, remember, redraw, (name) => columnTitle(types, name)),
    download = downloads(signal, redraw);
  let fillTable = () => {};
  let single = false;
  /** @type {import('../api').TypeSummary[]} */
  let types = [];
  utc.watch(() => fillTable(), signal);
  loadTypes(signal).then((all) => {
    types = all;
    if (all.length) fillTable();
  });

  return {
    /** @param {Answer} answer */
    show({ rows, summary }) {
      const columns = typedColumns(summary.columns.slice(0, MOST_COLUMNS), rows);
      fillTable = () => {
        const named = namedResult(columns, rows, summary.period, types);
        const list = named.rows.map((values, offset) => ({
          values,
          offset,
          partition: 0,
          time: 0,
        }));
        table.show(list, named.columns, '');
      };
      fillTable();
      table.node.scrollTo(0, 0);
      chart.show(rows, columns, summary);
      download.clear();
      single = rows.length === 1 && columns.length === 1;
    },
    /** Returns the kind of dashboard panel that suits the result. */
    kind: () => (single ? 'number' : (chart.kind() ?? 'table')),
    /** @param {Answer} answer */
    parts: (answer) => {
      const { rows, cut, summary, warnings } = answer;
      return [
        warnings.length > 0 &&
          h(
            'section',
            { class: 'sheet problem yet', 'aria-label': 'Warnings' },
            warnings.map((w) => h('p', {}, sentence(w.message))),
          ),
        chart.section(),
        h(
          'section',
          { class: 'sheet table', 'aria-label': 'Result' },
          h(
            'div',
            { class: 'bar' },
            h('h2', {}, 'Rows'),
            h(
              'small',
              {},
              selected(answer),
              Date.parse(summary.from) > 0 ? instant(summary.from) : 'the start',
              !summary.to.startsWith('9999') && [' to ', instant(summary.to)],
            ),
            rows.length > 0 &&
              h('span', { class: 'end' }, h('small', {}, 'Download'), download.buttons(answer)),
          ),
          download.notes(),
          rows.length
            ? (plan(answer) ?? table.node)
            : empty('The query returned no rows. Check its conditions, or choose a longer range.'),
          cut &&
            h(
              'p',
              { class: 'note late' },
              `This page shows only the first ${count(rows.length)} rows. A download has all rows.`,
            ),
          summary.columns.length > MOST_COLUMNS &&
            h(
              'p',
              { class: 'note late' },
              `This page shows only the first ${MOST_COLUMNS} of ${count(summary.columns.length)} columns. A download has all columns.`,
            ),
        ),
      ];
    },
  };
}

/** Shows the result of EXPLAIN, whose long and indented lines do not suit a table. @param {Answer} answer */
const plan = ({ rows, summary }) =>
  summary.columns.join() === 'QUERY PLAN'
    ? h('pre', { class: 'query-plan' }, rows.map((row) => row['QUERY PLAN']).join('\n'))
    : null;

/** Says what the range has selected. @param {import('./sql-run.js').Answer} answer */
function selected({ summary }) {
  if (summary.byWindow) return 'Windows that ended from ';
  return summary.by === 'measured' ? 'Readings measured from ' : 'Records that arrived from ';
}
