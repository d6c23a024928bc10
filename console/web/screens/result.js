// The Chart tab of a topic: a chart and a table of a time range, a download, the code to read the
// topic, and its sinks. result-choice.js lists the parameters of the address.
//
// The node reduces the range to a bounded number of points, so the page never holds more than one
// answer. A live range is requested again every few seconds.

import { amend, href, redirect } from '../base/address.js';
import { Failure, get, now, path } from '../base/api.js';
import { count, counted, duration, iso, utc } from '../base/format.js';
import { deviceText, watchLabels } from '../base/labels.js';
import { h } from '../base/nodes.js';
import { badge, command, copy, empty, operand, problem, waiting } from '../base/parts.js';
import { may, seesHub } from '../base/rights.js';
import { pause, view } from '../base/state.js';
import { resultChart } from './result-chart.js';
import { NONE, choiceOf, fixed, isLive, rangeOf, statistics } from './result-choice.js';
import { columnControls, rangeControls, rangeForm, versionsControl } from './result-controls.js';
import { csvDownload, exportOf } from './result-download.js';
import { groupList, groupName, palette } from './result-groups.js';
import { inSentence, inWords } from './result-names.js';
import { MOST_COLUMNS, columnsOf, resultTable } from './result-table.js';
import { topicFacts } from './result-topic.js';
import { addToDashboard } from './shared-dashboard.js';
import { topicTabs } from './shared-tabs.js';
import { loadTypes } from './shared-types.js';
import { holdsResults, writers } from './shared-writers.js';

/** @typedef {import('./result-choice.js').Choice} Choice */
/** @typedef {{ series: import('../api').TopicSeries, choice: Choice, range: { from: number, to: number } }} Answer */

const ROWS = 500;
/** The shortest time between two requests for a live range, in ms. */
const EVERY = 3000;

/** @type {Record<string, (p: import('../api').SeriesPoint) => number>} */
const valueOf = {
  avg: (p) => p.sum / p.count,
  min: (p) => p.min,
  max: (p) => p.max,
  sum: (p) => p.sum,
};

/** Returns the column by which an export selects the chart's rows. An export finds the ends of windows itself. @param {Answer} answer */
const exportedTime = ({ series, choice }) => (series.byWindow ? NONE : choice.time);

/**
 * @param {HTMLElement} page
 * @param {import('../base/address.js').Place} place
 * @param {AbortSignal} signal
 */
export async function open(page, place, signal) {
  const telemetry = place.name === 'telemetry';
  const name = telemetry ? `${(await get('status', { signal })).hub}.events` : place.id,
    query = place.query;
  const heading = () => (telemetry ? h('h1', {}, 'Telemetry') : h('h1', { class: 'm' }, name));
  const title = h('div', { class: 'title' }, heading());
  page.append(title, waiting('Loading the topic'));
  /** @type {import('../api').TopicDetail} */
  let topic;
  try {
    topic = await get(path`topics/${name}`, { signal });
  } catch (e) {
    if (!(e instanceof Failure && e.status === 404)) throw e;
    const text = `There is no topic named “${name}”. Choose a topic under Results in the menu.`;
    page.replaceChildren(title, h('section', { class: 'sheet' }, empty(text)));
    return;
  }
  // Results has no raw messages, except for a user who may open no other place.
  if (place.name === 'results' && seesHub() && topic.writers.length && !holdsResults(topic)) {
    const events = topic.own && name.endsWith('.events');
    redirect(events ? href('telemetry', 'chart', query) : href('topics', [name, 'chart'], query));
    return;
  }
  page.replaceChildren();
  const state = {
    answer: /** @type {Answer | null} */ (null),
    error: /** @type {unknown} */ (null),
    /** The answer is for an earlier choice. */
    stale: true,
    columns: columnsOf(topic.columns, []),
    colours: new Map(),
    /** The range of the chart's time axis. */
    axis: { from: now() - 3600_000, to: now() },
  };
  // The events topic has the bytes that devices sent, without the readings of their types.
  let typed = false;
  if (telemetry)
    loadTypes(signal).then((types) => {
      typed = types.length > 0;
      redraw();
    });
  const chosen = () => choiceOf(query, topic.columns);
  const chart = resultChart({ signal, zoom: (from, to) => change(fixed(from, to), true) });
  const table = resultTable(signal, { named: true }),
    colour = palette();
  /** The code that reads the topic, once that panel is loaded. @type {import('../base/nodes.js').Child} */
  let code = null;
  import('./result-code.js')
    .then(
      (m) => m.readerCode({ ...place, id: name }, signal),
      (e) => problem(e),
    )
    .then((panel) => {
      code = panel;
      redraw();
    });
  const download = csvDownload(name, signal, () => redraw());
  const facts = topicFacts(topic, signal, (latest) => {
    const hadColumns = topic.columns.length > 0;
    // The defaults of the choice follow from the columns, and must not change under the user's eyes.
    topic = { ...latest, columns: hadColumns ? topic.columns : latest.columns };
    if (!hadColumns && topic.columns.length) load();
  });

  const redraw = view(page, signal, () => {
    const { answer, error, stale } = state,
      choice = chosen();
    const newest = !telemetry && !choice.allVersions;
    const exported =
      answer?.series.count && !stale
        ? { ...exportOf(answer.range, exportedTime(answer)), newest: String(newest) }
        : null;
    return [
      h(
        'div',
        { class: 'title' },
        heading(),
        telemetry
          ? h(
              'span',
              {},
              'Messages that routes send only to other topics or to webhooks are not included.',
              typed &&
                h(
                  'b',
                  {},
                  ' This chart shows the values as sent. To chart the readings of device types, use SQL or a dashboard.',
                ),
            )
          : topic.writers.length > 0 && h('span', {}, 'Written by ', writers(topic)),
        h(
          'span',
          { class: 'end' },
          may('sql') &&
            (telemetry || !topic.own) &&
            h(
              'a',
              { class: 'button', href: href('sql', '', { topic: telemetry ? 'devices' : name }) },
              'Query with SQL',
            ),
          (telemetry || !topic.own) &&
            addToDashboard((offer) => offer.result(telemetry ? '' : name, choice, state.columns)),
          may('put_alarm_rule') &&
            (telemetry || !topic.own) &&
            h(
              'a',
              {
                class: 'button',
                href: href('alarms', 'rules', { do: 'create', topic: telemetry ? '' : name }),
              },
              'Create alarm rule',
            ),
          h(
            'button',
            {
              type: 'button',
              click: () =>
                copy(
                  location.href,
                  'Link copied. It opens this view for users who may read the topic.',
                ),
            },
            'Copy link',
          ),
          download.button(exported),
        ),
      ),
      topicTabs(place),
      download.problem(),
      h(
        'section',
        { class: 'sheet plot', 'aria-label': 'Chart', 'aria-busy': stale },
        h(
          'div',
          { class: 'bar controls' },
          columnControls(choice, state.columns, answer?.series.rows[0]?.values ?? {}, change),
          rangeControls(choice, state.axis, change),
        ),
        !choice.last && rangeForm(choice, change),
        error ? problem(error, () => load()) : null,
        !answer
          ? !error && waiting('Reading the rows')
          : [
              h(
                'div',
                { class: 'beside' },
                h(
                  'div',
                  { class: 'picture' },
                  h(
                    'h2',
                    {},
                    titleOf(answer.choice),
                    isLive(choice.last) ? badge('good', 'Live') : null,
                  ),
                  chart.node,
                  nothing(answer),
                ),
                answer.choice.by !== NONE &&
                  groupList({
                    series: answer.series,
                    choice,
                    query,
                    colours: state.colours,
                    change,
                  }),
              ),
              notes(answer, choice),
            ],
      ),
      answer &&
        answer.series.rows.length > 0 &&
        h(
          'section',
          { class: 'sheet table', key: 'table' },
          h('h2', {}, 'Rows', h('small', {}, aboutRows(answer))),
          table.node,
          seesHub() &&
            command(
              'topic',
              'export',
              operand(name),
              '--format',
              'csv',
              ...Object.entries(exportOf(answer.range, exportedTime(answer))).flatMap(
                ([flag, value]) => [`--${flag}`, value],
              ),
              ...(newest ? ['--newest'] : []),
            ),
        ),
      h('div', { class: 'split', key: 'about' }, code ?? h('div', {}), facts),
    ];
  });

  /** Explains an empty chart. @param {Answer} answer */
  function nothing({ series, choice }) {
    if (series.all.length) return null;
    return h(
      'div',
      { class: 'nothing' },
      h(
        'p',
        {},
        series.count
          ? `No row in this range has a number in the column ${choice.value}.`
          : choice.last === 'all'
            ? 'This topic has no rows yet.'
            : 'There are no rows in this time range.',
      ),
      !series.count &&
        choice.last !== 'all' &&
        h(
          'button',
          { type: 'button', click: () => change({ last: 'all', from: null, to: null }) },
          'Show all rows',
        ),
    );
  }

  /** Says what the chart stands for, and what it leaves out. @param {Answer} answer @param {Choice} current */
  function notes({ series, choice }, current) {
    const drawn = choice.by === NONE ? series.all : series.lines.flatMap((l) => l.points);
    const spread = drawn.some((p) => p.first < p.last),
      several = drawn.some((p) => p.count > 1);
    const rows = spread
      ? `the rows in ${duration(series.step).replace('.0 ', ' ')}`
      : 'the rows with the same time';
    const hidden =
      series.lines.length > 0 &&
      series.all.reduce((n, p) => n + p.count, 0) > drawn.reduce((n, p) => n + p.count, 0);
    const warnings = [
      !series.complete &&
        'The node could not read the whole range in time, so rows may be missing. Choose a shorter or more recent range. The download is not limited.',
      series.all.length > 0 &&
        series.withoutValue > 0 &&
        `The chart leaves out ${counted(series.withoutValue, 'row')} without a number in ${choice.value}.`,
      series.unreadable > 0 &&
        `This page leaves out ${counted(series.unreadable, 'record')} without ${choice.time === NONE ? 'a JSON object' : `a time in ${choice.time}`}.`,
      ...(series.warnings ?? []).map((w) => `Warning: ${w.message}.`),
      choice.allVersions &&
        series.revisions > 0 &&
        `The range includes ${counted(series.revisions, 'early or corrected result')}, so a window can count more than once.`,
    ];
    return h(
      'div',
      { class: 'notes' },
      h(
        'p',
        {},
        `${series.complete ? '' : 'At least '}${counted(series.count, 'row')} in this range. `,
        drawn.length > 0 &&
          (!several
            ? 'Each point is one row. '
            : `Each point is the ${choice.value === NONE ? 'number' : statistics[choice.statistic].toLowerCase()} of ${rows}. `),
        hidden &&
          `The lines show ${choice.groups.length ? 'the chosen' : 'the first'} ${choice.groups.length === 1 ? 'group' : counted(series.lines.length, 'group')}. `,
        drawn.length > 0 && h('span', { class: 'mouse' }, 'Drag across the chart to zoom in.'),
      ),
      hasBand(series, choice) &&
        h(
          'label',
          {},
          h('input', {
            type: 'checkbox',
            checked: current.band,
            change: (e) => change({ band: e.currentTarget.checked ? null : 0 }),
          }),
          ' Show the range of all rows',
        ),
      (current.allVersions || Boolean(series.replaced)) &&
        versionsControl(current.allVersions, change),
      warnings.map((text) => text && h('p', { class: 'late' }, text)),
    );
  }

  /** @param {Answer} answer */
  function aboutRows({ series, choice }) {
    const { rows, selected } = series;
    return [
      rows.length < selected
        ? `The newest ${count(rows.length)} of ${counted(selected, 'row')}`
        : counted(selected, 'row'),
      choice.groups.length > 0 &&
        ` of the chosen ${choice.groups.length === 1 ? 'group' : 'groups'}`,
      rows.length < series.count
        ? `. The download has all ${counted(series.count, 'row')} of the range.`
        : ', newest first.',
      (state.columns.length > MOST_COLUMNS || rows.some((row) => row.shortened)) &&
        ' Long rows are shortened in this table.',
    ];
  }

  /** Changes the address, and loads what it then describes. @param {import('../base/address.js').Query} parameters @param {boolean} [step] Back undoes the change */
  function change(parameters, step = false) {
    amend(parameters, { step });
    state.stale = true;
    redraw();
    load('find' in parameters ? 200 : 0);
  }

  let loading = new AbortController();
  /** @param {number} [wait] in ms, for the user to finish typing */
  async function load(wait = 0) {
    loading.abort();
    loading = new AbortController();
    const mine = AbortSignal.any([signal, loading.signal]),
      choice = chosen();
    do {
      let began = 0;
      try {
        await pause(wait, mine);
        began = performance.now();
        const range = rangeOf(choice, now());
        const series = await get(`${path`topics/${name}/series`}?${parametersOf(choice, range)}`, {
          signal: mine,
        });
        // A topic whose rows are all older than the default range would open with an empty chart.
        if (
          !state.answer &&
          !series.count &&
          topic.records > 0 &&
          choice.last === '1h' &&
          !query.has('last')
        )
          return change({ last: 'all' });
        Object.assign(state, { answer: { series, choice, range }, error: null, stale: false });
        show();
      } catch (e) {
        if (mine.aborted) return;
        state.error = e;
      }
      redraw();
      // A range that takes long to read keeps the node busy for at most a tenth of the time.
      wait = Math.max(EVERY, 9 * (performance.now() - began));
    } while (choice.last);
  }

  /** @param {Choice} choice @param {Answer['range']} range */
  function parametersOf(choice, { from, to }) {
    const columns = Object.entries({
      time: choice.time,
      value: choice.value,
      by: choice.by,
    }).filter(([, column]) => column !== NONE);
    const others = {
      from: iso(from),
      to: iso(to),
      find: query.get('find') ?? '',
      sort: query.get('sort') ?? '',
      rows: String(ROWS),
      allVersions: choice.allVersions ? 'true' : '',
    };
    return new URLSearchParams([
      ...columns,
      ...Object.entries(others).filter(([, text]) => text),
      ...choice.groups.map((g) => ['group', g]),
    ]);
  }

  /** Hands the answer to the chart and the table. */
  function show() {
    if (!state.answer) return;
    const { series, choice, range } = state.answer,
      { all } = series;
    state.columns = columnsOf(state.columns, series.rows);
    state.colours = colour(series.lines.map((l) => l.group));
    // Until the user chooses a range, the axis starts at the first row, so that a young topic fills the chart.
    if (choice.last && !query.has('last') && all.length)
      state.axis = { from: Math.min(all[0].first, range.to - 60_000), to: range.to };
    else if (isFinite(range.from)) state.axis = range;
    else if (all.length)
      state.axis = {
        from: Math.min(all[0].first, all[all.length - 1].last - 1000),
        to: all[all.length - 1].last + 1,
      };
    chart.show({
      ...state.axis,
      label: titleOf(choice),
      step: series.step,
      doubts: series.doubts,
      all,
      valueOf: valueOf[choice.statistic],
      zero: choice.statistic === 'sum',
      band: choice.band && hasBand(series, choice) ? 'Range of all rows' : '',
      lines:
        choice.by === NONE
          ? [
              {
                name: choice.value === NONE ? 'Rows' : inWords(choice.value),
                colour: 'var(--series-1)',
                points: all,
              },
            ]
          : series.lines.map((l) => ({
              name: groupName(choice.by === 'deviceId' ? deviceText(l.group) : l.group),
              colour: state.colours.get(l.group),
              points: l.points,
            })),
    });
    const group = (/** @type {import('../api').SeriesRow} */ row) => String(row.values[choice.by]);
    const ordered = series.rows.toSorted(
      (a, b) => b.time - a.time || group(a).localeCompare(group(b)),
    );
    table.show(ordered, state.columns, choice.time);
  }

  utc.watch(show, signal);
  watchLabels(show, signal);
  load();
}

/** @param {Choice} choice */
function titleOf({ value, statistic, by }) {
  return (
    (value === NONE ? 'Number of rows' : `${statistics[statistic]} of ${inSentence(value)}`) +
    (by === NONE ? '' : ` by ${inSentence(by)}`)
  );
}

/** Reports whether the range of all rows shows more than the lines do. @param {Answer['series']} series @param {Choice} choice */
function hasBand({ all, lines }, { statistic }) {
  const rows = (/** @type {typeof all} */ points) => points.reduce((n, p) => n + p.count, 0);
  const drawn = lines.length ? lines.flatMap((l) => l.points) : all;
  return statistic !== 'sum' && rows(all) > drawn.length;
}
