// Draws one panel: its heading, and its result in the form of its kind. The dashboard and the
// preview of the panel editor both use it.

import { sentence } from '../base/editor.js';
import { count, counted, json, ms, span, when } from '../base/format.js';
import { h, keep } from '../base/nodes.js';
import { problem, waiting } from '../base/parts.js';
import { may } from '../base/rights.js';
import { moving } from '../base/state.js';
import { withoutPaths } from '../frame/hub.js';
import { beginningOf, comparedCell, comparedName, lacksMeter } from './dashboard-compare.js';
import { gauge } from './dashboard-gauge.js';
import { shortNames } from './dashboard-names.js';
import { namedRows } from './dashboard-periods.js';
import { pale, seriesChart } from './dashboard-series.js';
import { singleValue } from './dashboard-single.js';
import { isOverTime, levelOf, numberFormat, withUnit } from './dashboard-values.js';
import { chartNumber } from './devices-fields.js';
import { MOST_LINES } from './result-choice.js';
import { doubtOf, presentIn, presentOfResult, presentValue } from './shared-present.js';
import { barList, labelOf } from './sql-bars.js';
import { TIME, cell } from './sql-columns.js';

/** @typedef {import('../api').DashboardPanel} Panel */
/** @typedef {import('../api').DashboardResult} Result */
/** @typedef {import('./dashboard-series.js').Span} Span */
/** @typedef {import('../base/nodes.js').Child} Child */
/** @typedef {import('./shared-present.js').Present} Present */
/** @typedef {(panel: Panel, result: Result, axis: Span) => Child} Body */
/** @typedef {(panel: Panel, result: Result, axis: Span) => void} Download saves a panel's data as a file */
/**
 * @typedef {object} Surroundings what a panel needs of its page
 * @property {string} name of the dashboard
 * @property {(from: number, to: number) => void} zoom
 * @property {() => import('../api').DashboardData['tiles']} tiles
 * @property {() => void} redraw
 * @property {(panel: Panel, column: string, withUnit?: boolean) => string} heading names a column for people
 * @property {() => Download | undefined} [download]
 * @property {boolean} [preview] the panel is in the editor, where it must not act or lead away
 */

const MOST_BARS = 100;

/** Says what a number was in the compared period. @param {Panel} panel @param {Result} result @param {string} column */
function comparedRemark(panel, result, column) {
  const { earlier, change } = comparedCell(result, 0, column);
  const text = earlier === null ? '–' : withUnit(panel, numberFormat(panel, [earlier])(earlier));
  return [change && h('b', {}, `${change} `), `${comparedName(panel)}: ${text}`];
}

/** Returns the state of the latest values behind a cell. @param {Panel} panel @param {Result} result @param {unknown} row @param {string} column */
const presentOf = (panel, result, row, column) =>
  panel.sql ? presentOfResult(result.warnings) : presentIn(row, column);

/** @type {Body} */
function number(stored, result) {
  const { columns = [], rows = [] } = result;
  const column =
    columns.find((name) => typeof cell(rows[0], name) === 'number') ??
    columns.find((name) => presentIn(rows[0], name)) ??
    columns[0];
  const remark = result.compared && comparedRemark(stored, result, column);
  const panel = { ...stored, soFar: Boolean(result.soFar), remark };
  // The consumption of a meter without readings is unknown, so it gets a dash instead of “No data”.
  if (cell(rows[0], column) === null && (remark || '$missing' in rows[0]))
    return singleValue(panel, '–');

  const [value, present] = [cell(rows[0], column), presentOf(panel, result, rows[0], column)];
  if (value === null)
    return doubtOf(present) ? singleValue(panel, '–', present) : nothing(panel, result);
  if (panel.kind === 'gauge' && !isNaN(chartNumber(value)))
    return gauge(panel, chartNumber(value), present);
  if (typeof value === 'string')
    return singleValue(panel, TIME.test(value) ? when(ms(value)) : value, present);
  return singleValue(
    panel,
    typeof value === 'number' ? value : json(value, { longest: 100 }),
    present,
  );
}

/** @param {Panel} panel @param {Result} result @param {Span} axis @param {Surroundings} page */
function bars(panel, result, axis, page) {
  const { columns = [] } = result,
    rows = namedRows(panel, result, axis);
  const numeric = columns.filter((name) =>
    rows.some((row) => typeof (cell(row, name) ?? cell(Object(row.$compared), name)) === 'number'),
  );
  // A group, such as a floor, can be a number too.
  if (numeric.length === columns.length && numeric.length > 1 && rows.length > 1) numeric.shift();
  if (!numeric.length)
    return h('p', { class: 'blank' }, 'The result has no numbers to draw as bars.');
  const texts = columns.filter((name) => !numeric.includes(name));
  const several = numeric.length > 1;
  const shortName = shortNames(rows.map((row) => String(cell(row, 'deviceId') ?? '')));
  /** @param {string} column @param {unknown} value */
  const named = (column, value) =>
    column === 'deviceId' && typeof value === 'string' ? shortName(value) : value;
  /** @type {{ label: string, value: number | null, colour: string, present?: Present, remark?: string }[]} */
  const all = rows.flatMap((row, n) =>
    numeric.flatMap((name, i) => {
      const value = cell(row, name);
      const names = [
        ...texts.map((t) => labelOf(named(t, cell(row, t)))),
        ...(several || !texts.length ? [page.heading(panel, name)] : []),
      ];
      const colour = `var(--series-${(i % MOST_LINES) + 1})`;
      if (typeof value !== 'number' && (value !== null || panel.devices)) return [];

      const { earlier, change, lacks } = comparedCell(result, n, name);
      const remark = lacksMeter(row) && value !== null ? 'incomplete' : change;
      const present = presentOf(panel, result, row, name);
      const bar = { label: names.join(' · '), value, colour, present, remark };
      if (!result.compared) return bar;

      const before = { label: comparedName(panel), value: earlier, colour: pale(colour) };
      return [bar, { ...before, remark: lacks ? 'incomplete' : '' }];
    }),
  );
  const format = numberFormat(
    panel,
    all.map((bar) => bar.value ?? 0),
  );
  const drawn = all.slice(0, MOST_BARS).map(({ value, ...rest }) => {
    const bar = { ...rest, value: value ?? 0 };
    if (value === null) return { ...bar, colour: 'transparent', text: '–' };
    if (doubtOf(bar.present)) {
      const text = presentValue(withUnit(panel, format(bar.value)), bar.present);
      return { ...bar, colour: 'var(--ink-3)', text };
    }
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
      text: [
        bar.remark && h('small', {}, `${bar.remark} `),
        mark,
        withUnit(panel, format(bar.value)),
      ],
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

/** @typedef {(panel: Panel, signal: AbortSignal, page: Surroundings, result?: Result) => Body} Maker */

/** @type {Maker} */
function chartBody(_, signal, page) {
  const chart = seriesChart(signal, page);
  return (panel, result, axis) => {
    chart.show(panel, result, axis);
    return chart.node;
  };
}

/** Returns the devices that the query of an alarm panel has selected, or undefined for all. @param {Result | undefined} result */
const selected = (result) => result?.rows?.map((row) => String(cell(row, 'deviceId')));

/** Returns what a body is made from. A change of these values needs a new body. @param {Panel} p @param {Result | undefined} result @param {Surroundings} page */
function settingsOf(p, result, page) {
  if (p.kind === 'alarms')
    return [p.rule, p.severity, p.device, p.width, p.height, selected(result)];
  if (p.kind === 'control') return [p.device, p.field, p.method, p.value, p.confirm];
  return p.kind === 'map' ? [p.picture, p.bounds, page.tiles()] : [];
}

/** Returns a body whose script is loaded only when a dashboard needs it. @param {Surroundings} page @param {() => Promise<Body>} load @returns {Body} */
function onDemand(page, load) {
  /** @type {Body} */
  let body = () => waiting('Loading the panel');
  const attempt = () =>
    load()
      .then(
        (loaded) => (body = loaded),
        (e) => (body = () => problem(e, attempt)),
      )
      .then(page.redraw);
  attempt();
  return (panel, result, axis) => body(panel, result, axis);
}

/** For each kind, a function that creates the parts with a state of their own. @type {Record<Panel['kind'], Maker>} */
const bodies = {
  number: () => number,
  gauge: () => number,
  bar: (_, signal, page) => (panel, result, axis) => bars(panel, result, axis, page),
  timeseries: chartBody,
  columns: chartBody,
  states: (_, signal, page) =>
    onDemand(page, async () => (await import('./dashboard-states.js')).stateTimeline),
  map: (panel, signal, page) =>
    onDemand(page, async () => {
      const { mapPanel } = await import('./dashboard-map.js');
      signal.throwIfAborted();
      const show = mapPanel(panel, page, signal);
      return (_, result) => show(result);
    }),
  control: (panel, signal, page) =>
    onDemand(page, async () => {
      const { controlPanel } = await import('./dashboard-control.js');
      const node = controlPanel(panel, Boolean(page.preview), signal);
      return (panel) => scrolling(panel, node);
    }),
  table: (_, signal, page) =>
    onDemand(page, async () => {
      const table = (await import('./dashboard-table.js')).tableBody(page);
      return (panel, result, axis) => scrolling(panel, table(panel, result, axis));
    }),
  alarms({ rule, severity, device, width = 6, height = 2 }, signal, page, result) {
    const filter = {
      ...(rule && { rule }),
      ...(severity && { severity }),
      ...(device && { device }),
    };
    // Nobody scrolls on a wall display, so the panel lists about what fits, and counts the rest.
    const limit = Math.floor((width < 8 ? 1.5 : 3) * height);
    return onDemand(page, async () => {
      const { alarmPanel } = await import('./alarms-panel.js');
      signal.throwIfAborted();
      const node = alarmPanel({ ...filter, limit, ids: selected(result) }, signal);
      return (panel, { truncated, rows }) =>
        scrolling(panel, [
          truncated &&
            h(
              'p',
              { class: 'late partial' },
              `Alarms may be missing: the panel covers only the first ${count(rows?.length)} devices.`,
            ),
          node,
        ]);
    });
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

/** A number or a table has no place for marks, so its header must say that rows are in doubt. @type {Record<string, string>} */
const DOUBT_HEADINGS = {
  pendingRows: 'Repair pending',
  outdatedRows: 'Outdated',
  incompleteRows: 'Incomplete',
  restoredRows: 'In doubt',
  unfitValues: 'Unfit values',
  staleValues: 'Stale values',
};

/** @param {Result['warnings']} warnings */
const remarks = (warnings = []) =>
  warnings.length > 0 &&
  h(
    'details',
    { class: 'remarks' },
    h(
      'summary',
      {},
      warnings.map((w) => DOUBT_HEADINGS[w.code]).find(Boolean) ?? counted(warnings.length, 'note'),
    ),
    h(
      'div',
      {},
      warnings.map((w) => h('p', {}, sentence(withoutPaths(w.message)))),
    ),
  );

/** Says what a chart leaves out. The reader must not have to open a note for that. @param {Panel} panel @param {Result | undefined} result */
function omission(panel, result) {
  const cuts = notesOf(result).filter((w) => isCutOfChart(panel, w));
  const texts = cuts.map((w) => sentence(w.message));

  // The builder limits the bars of a chart in its query, so the node knows of no cut.
  const top = Number(/^SELECT TOP (\d+) /.exec(panel.sql ?? panel.devices ?? '')?.[1]);
  if (panel.kind === 'bar' && panel.builder && result?.rows?.length === top) {
    const end = panel.builder.lowest ? 'lowest' : 'highest';
    texts.push(`The chart shows only the ${top} ${end} values. A table has room for more.`);
  }

  return texts.length > 0 && h('small', { class: 'late partial' }, texts.join(' '));
}

/** @param {Panel} panel @param {{ code: string }} warning */
const isCutOfChart = ({ kind }, { code }) => isOverTime(kind) && code === 'truncated';

/** A panel with its own range shows only the end of the page's axis. @param {Panel} panel @param {Span} axis */
const axisOf = ({ range }, axis) =>
  range ? { from: Math.max(axis.from, axis.to - span(range)), to: axis.to } : axis;

/**
 * Returns an object that draws the children of a panel's element, until `close` is called.
 * @param {AbortSignal} signal
 * @param {Surroundings} page
 */
export function panelView(signal, page) {
  let life = new AbortController();
  let settings = '';
  /** @type {Body} */
  let body;
  /** The panel shows latest values, which grow older even if the dashboard seldom refreshes. */
  let ages = false;
  const closed = new AbortController();
  moving(AbortSignal.any([signal, closed.signal]), () => {
    if (ages) page.redraw();
    return 5000;
  });

  /** @param {Panel} panel @param {Result | undefined} result @param {Span} axis */
  function content(panel, result, axis) {
    const { kind } = panel;
    ages = Boolean(panel.devices);
    if (!result && (panel.sql || panel.devices)) return waiting('Running the query');
    if (result?.error) return scrolling(panel, failure(result.error));
    const next = JSON.stringify([kind, settingsOf(panel, result, page)]);
    if (next !== settings) {
      life.abort();
      life = new AbortController();
      settings = next;
      body = keep(() => bodies[kind](panel, AbortSignal.any([signal, life.signal]), page, result));
    }
    if (['alarms', 'control', 'map'].includes(kind)) return body(panel, result ?? {}, axis);
    if (!result) return waiting('Running the query');
    if (!(isOverTime(kind) ? result.series : result.rows)?.length) return nothing(panel, result);
    return body(panel, result, axisOf(panel, axis));
  }

  /** @param {Panel} panel @param {Result | undefined} result @param {Span} axis */
  function downloadButton(panel, result, axis) {
    const download = page.download?.();
    const hasData =
      panel.kind === 'alarms'
        ? may('list_alarms') && (!panel.devices || (result && !result.error))
        : (result?.series ?? result?.rows)?.length;
    if (!download || !hasData) return null;
    return h(
      'button',
      {
        type: 'button',
        class: 'csv',
        title: 'Download CSV',
        'aria-label': `Download CSV: ${panel.title || panel.id}`,
        click: () => download(panel, result ?? {}, axisOf(panel, axis)),
      },
      'CSV',
    );
  }

  return {
    close() {
      life.abort();
      closed.abort();
    },
    /** @param {Panel} panel @param {Result | undefined} result @param {Span} axis */
    draw(panel, result, axis) {
      const { title, description, kind, unit, range, secondAxis } = panel;
      const facts = [
        isOverTime(kind) && unit,
        isOverTime(kind) && secondAxis && `right: ${secondAxis.unit || secondAxis.column}`,
        kind !== 'number' && kind !== 'gauge' && range && `last ${range}`,
        isOverTime(kind) && result?.soFar && 'last period so far',
        (kind === 'bar' || kind === 'table') && result?.soFar && !result.periods && 'so far',
        beginningOf(result),
      ].filter(Boolean);
      return [
        h(
          'header',
          {},
          h('h2', { title }, title),
          facts.length > 0 && h('small', { class: 'facts-of' }, facts.join(' · ')),
          remarks(notesOf(result).filter((w) => !isCutOfChart(panel, w))),
          downloadButton(panel, result, axis),
        ),
        description && h('small', { class: 'about', title: description }, description),
        h('div', { class: 'content' }, content(panel, result, axis)),
        omission(panel, result),
      ];
    },
  };
}
