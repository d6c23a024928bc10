// Draws one panel: its heading, and its result in the form of its kind. The dashboard and the
// preview of the panel editor both use it.

import { sentence } from '../base/editor.js';
import { count, counted, json, ms, span, utc, when } from '../base/format.js';
import { h, keep } from '../base/nodes.js';
import { waiting } from '../base/parts.js';
import { withoutPaths } from '../frame/hub.js';
import { alarmPanel } from './alarms-panel.js';
import { seriesChart } from './dashboard-series.js';
import { levelOf, numberFormat, singleValue, withUnit } from './dashboard-values.js';
import { MOST_LINES } from './result-choice.js';
import { resultTable } from './result-table.js';
import { barList, labelOf } from './sql-bars.js';
import { TIME, cell, typedColumns } from './sql-columns.js';

/** @typedef {import('../api').DashboardPanel} Panel */
/** @typedef {import('../api').DashboardResult} Result */
/** @typedef {import('./dashboard-series.js').Span} Span */
/** @typedef {import('../base/nodes.js').Child} Child */
/** @typedef {(panel: Panel, result: Result, axis: Span) => Child} Body */
/** @typedef {(from: number, to: number) => void} Zoom */

const MOST_BARS = 100;

/** @type {Body} */
function number(panel, result) {
  const { columns = [], rows = [] } = result;
  const values = columns.map((name) => cell(rows[0], name));
  const value = values.find((v) => typeof v === 'number') ?? values[0] ?? null;
  if (value === null) return nothing(panel, result);
  if (typeof value === 'string')
    return singleValue(panel, TIME.test(value) ? when(ms(value)) : value, result.received);
  return singleValue(
    panel,
    typeof value === 'number' ? value : json(value, { longest: 100 }),
    result.received,
  );
}

/** @type {Body} */
function bars(panel, { columns = [], rows = [] }) {
  const numeric = columns.filter((name) => rows.some((row) => typeof cell(row, name) === 'number'));
  // A group, such as a floor, can be a number too.
  if (numeric.length === columns.length && numeric.length > 1 && rows.length > 1) numeric.shift();
  if (!numeric.length)
    return h('p', { class: 'blank' }, 'The result has no numbers to draw as bars.');
  const texts = columns.filter((name) => !numeric.includes(name));
  const several = numeric.length > 1;
  const all = rows.flatMap((row) =>
    numeric.flatMap((name, i) => {
      const value = cell(row, name);
      const names = [
        ...texts.map((t) => labelOf(cell(row, t))),
        ...(several || !texts.length ? [name] : []),
      ];
      const colour = `var(--series-${(i % MOST_LINES) + 1})`;
      return typeof value === 'number' ? { label: names.join(' · '), value, colour } : [];
    }),
  );
  const format = numberFormat(
    panel,
    all.map((bar) => bar.value),
  );
  const drawn = all.slice(0, MOST_BARS).map((bar) => {
    const level = levelOf(panel, bar.value);
    const mark =
      level &&
      h(
        'span',
        {
          role: 'img',
          'aria-label': level.word,
          title: level.word,
          style: { color: level.colour },
        },
        `${level.shape} `,
      );
    return {
      ...bar,
      colour: level?.fill ?? level?.colour ?? bar.colour,
      text: [mark, withUnit(panel, format(bar.value))],
    };
  });
  return scrolling(panel, [
    barList('Bars', drawn),
    all.length > MOST_BARS &&
      h('small', {}, `These are the first ${MOST_BARS} of ${count(all.length)} bars.`),
  ]);
}

/** @param {Panel} panel @param {Child} content */
const scrolling = (panel, content) =>
  h(
    'div',
    {
      class: 'scrolling',
      tabindex: 0,
      role: 'group',
      'aria-label': `Content of ${panel.title ?? 'the panel'}`,
    },
    content,
  );

/** Every young hub has less history than the range, and the charts show that. @param {Result | undefined} result */
const notesOf = (result) => result?.warnings?.filter((w) => w.code !== 'beginsLater') ?? [];

/** A note, such as one about a mistyped field, probably says why a panel is empty. @param {Panel} panel @param {Result} result */
function nothing(panel, result) {
  const [note] = notesOf(result);
  const usual = panel.devices ? 'No device matches.' : 'No data in this time range.';
  if (!note) return h('p', { class: 'blank' }, usual);
  return scrolling(
    panel,
    h('p', { class: 'blank' }, 'No data. ', sentence(withoutPaths(note.message))),
  );
}

/** For each kind, a function that creates the parts with a state of their own. @type {Record<Panel['kind'], (panel: Panel, signal: AbortSignal, zoom: Zoom) => Body>} */
const bodies = {
  number: () => number,
  bar: () => bars,
  timeseries(_, signal, zoom) {
    const chart = seriesChart(signal, zoom);
    return (panel, result, { from, to }) => {
      chart.show(panel, result, {
        from: panel.range ? Math.max(from, to - span(panel.range)) : from,
        to,
      });
      return chart.node;
    };
  },
  table(_, signal) {
    const table = resultTable(signal, { types: false });
    /** What the table was last filled from. @type {unknown[]} */
    let filled = [];
    return (panel, result) => {
      const { columns = [], rows = [] } = result;
      const inputs = [result, panel.decimals, utc.value];
      if (inputs.some((input, i) => input !== filled[i])) {
        filled = inputs;
        const list = rows.map((values, offset) => ({ values, offset, partition: 0, time: 0 }));
        const format = panel.decimals === undefined ? undefined : numberFormat(panel, []);
        table.show(list, typedColumns(columns, rows), '', format);
      }
      return table.node;
    };
  },
  alarms({ rule, severity, device, width = 6, height = 2 }, signal) {
    const filter = {
      ...(rule && { rule }),
      ...(severity && { severity }),
      ...(device && { device }),
    };
    // Nobody scrolls on a wall display, so the panel lists about what fits, and counts the rest.
    const limit = Math.floor((width < 8 ? 1.5 : 3) * height);
    const node = alarmPanel({ ...filter, limit }, signal);
    return (panel) => scrolling(panel, node);
  },
};

/** @param {NonNullable<Result['error']>} error */
const failure = ({ message }) =>
  h(
    'div',
    { class: 'failure' },
    h('b', { class: 'bad' }, 'This panel failed. '),
    sentence(withoutPaths(message)),
  );

/** @param {Result['warnings']} warnings */
const remarks = (warnings = []) =>
  warnings.length > 0 &&
  h(
    'details',
    { class: 'remarks' },
    h('summary', {}, counted(warnings.length, 'note')),
    h(
      'div',
      {},
      warnings.map((w) => h('p', {}, sentence(withoutPaths(w.message)))),
    ),
  );

/**
 * Returns an object that draws the children of a panel's element, until `close` is called.
 * @param {AbortSignal} signal
 * @param {Zoom} zoom
 */
export function panelView(signal, zoom) {
  let life = new AbortController();
  let settings = '';
  /** @type {Body} */
  let body;

  /** @param {Panel} panel @param {Result | undefined} result @param {Span} axis */
  function content(panel, result, axis) {
    const { kind, rule, severity, device, width, height } = panel;
    const next = JSON.stringify(kind === 'alarms' ? [rule, severity, device, width, height] : kind);
    if (next !== settings) {
      life.abort();
      life = new AbortController();
      settings = next;
      body = keep(() => bodies[kind](panel, AbortSignal.any([signal, life.signal]), zoom));
    }
    if (kind === 'alarms') return body(panel, {}, axis);
    if (!result) return waiting('Running the query');
    if (result.error) return scrolling(panel, failure(result.error));
    const found = kind === 'timeseries' ? result.series : result.rows;
    return found?.length ? body(panel, result, axis) : nothing(panel, result);
  }

  return {
    close: () => life.abort(),
    /** @param {Panel} panel @param {Result | undefined} result @param {Span} axis */
    draw(panel, result, axis) {
      const { title, description, kind, unit, range } = panel;
      const facts = [
        kind === 'timeseries' && unit,
        kind !== 'number' && range && `last ${range}`,
      ].filter(Boolean);
      return [
        h(
          'header',
          {},
          h('h2', { title }, title),
          facts.length > 0 && h('small', { class: 'facts-of' }, facts.join(' · ')),
          remarks(notesOf(result)),
        ),
        description && h('small', { class: 'about', title: description }, description),
        h('div', { class: 'content' }, content(panel, result, axis)),
      ];
    },
  };
}
