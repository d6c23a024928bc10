// SQL over the past: an editor, a time range, and the result as a chart, a table and a download.
//
// Address: `query` is the text, and `last` or `from` and `to` are the range, as in result-choice.js.
// `time` is the request's `by`, and `versions=all` also reads the rows that were replaced.
// `dialect=postgres` chooses the dialect of the PostgreSQL port.
// `topic` chooses the source of the examples. sql-columns.js lists the parameters of the chart.
//
// A link runs its query once. The screen then marks its entry in the browser's history, so that a
// reload or the Back button does not repeat an expensive query.

import { amend, go } from '../base/address.js';
import { Failure, get, now } from '../base/api.js';
import { editor } from '../base/editor.js';
import { keys } from '../base/keys.js';
import { h } from '../base/nodes.js';
import { command, copy, operand, problem } from '../base/parts.js';
import { may } from '../base/rights.js';
import { view } from '../base/state.js';
import { fields } from './pipeline-fields.js';
import { fixed, rangeChoice, rangeOf, rangeRequest } from './result-choice.js';
import { rangeControls, rangeFields, typedRange, versionsControl } from './result-controls.js';
import { addToDashboard } from './shared-dashboard.js';
import { repeat } from './shared-repeat.js';
import { loadExamples } from './sql-examples.js';
import { fieldList } from './sql-fields.js';
import { historyLine } from './sql-history.js';
import { pipelineFor } from './sql-pipeline.js';
import { outcome, queryResult } from './sql-result.js';
import { runQuery } from './sql-run.js';

/** @typedef {import('../api').SqlRequest} Request */

/** How long after the last key the address gets the text, in ms. Browsers limit such changes. */
const TYPING = 400;
const TIMES = /** @type {const} */ (['arrival', 'measured']);

/** The text that the editor had when the user last left the screen, and its dialect. */
let draft = '',
  draftDialect = '';

/**
 * @param {HTMLElement} page
 * @param {import('../base/address.js').Place} place
 * @param {AbortSignal} signal
 */
export function open(page, place, signal) {
  const { query } = place,
    topic = query.get('topic'),
    linked = query.get('query');
  const state = {
    dialect: query.get('dialect') ?? (linked === null ? draftDialect : ''),
    running: /** @type {AbortController | null} */ (null),
    /** The share of the running query that is done. */
    done: 0,
    canceled: false,
    /** The fields of the range differ from the address, whose times are more exact. */
    rangeTyped: false,
    answer: /** @type {import('./sql-run.js').Answer | null} */ (null),
    /** The query and the range of the last run. */
    asked: '',
    error: /** @type {unknown} */ (null),
    /** Why the query cannot become a pipeline. */
    reasons: /** @type {string[]} */ ([]),
    examples: /** @type {import('./sql-examples.js').Example[]} */ ([]),
    history: /** @type {import('../api').HistoryStatus | undefined} */ (undefined),
  };
  const known = fields({
    signal,
    inputs: () => ({}),
    format: () => (dialect() ? { dialect: dialect() } : {}),
    changed: () => redraw(),
    past: true,
  });
  const text = editor({
    label: 'Query',
    value: linked ?? (topic ? '' : draft),
    signal,
    enter: () => run(),
    complete: (word, before) => known.complete(word, before, text.value),
    change: typed,
  });
  const result = queryResult(query, signal, remember, () => redraw());
  const dialect = () => (state.dialect === 'postgres' ? 'postgres' : undefined);
  const chosen = () => rangeChoice(query, dialect() ? 'all' : '24h');
  const textOf = (/** @type {import('./sql-examples.js').Example} */ example) =>
    example[dialect() ?? 'query'];

  const by = () => TIMES.find((time) => !dialect() && time === query.get('time'));
  const allVersions = () => query.get('versions') === 'all' || undefined;

  /** @returns {Request & { from: string, to: string }} */
  function request() {
    const { last } = chosen();
    /** @type {Request} */
    const asked = { query: text.value, dialect: dialect(), by: by(), allVersions: allVersions() };
    // Until the user chooses a range, the node widens its default to the conditions of the query.
    if (dialect() ? last === 'all' : last && !query.get('last'))
      return { ...asked, from: '', to: '' };
    return { ...asked, ...rangeRequest(chosen(), now()) };
  }

  const redraw = view(page, signal, () => {
    const { running, answer, error, reasons } = state;
    const { from, to, by: time } = request();
    const flags = [
      ...(dialect() ? ['--dialect', 'postgres'] : []),
      ...(from ? ['--from', from, '--to', to] : []),
      ...(time ? ['--by', time] : []),
      ...(allVersions() ? ['--all-versions'] : []),
    ];
    const damaged = error instanceof Failure && error.code === 'HistoryFileDamaged';
    return [
      h(
        'div',
        { class: 'title' },
        h('h1', {}, 'SQL'),
        h('span', {}, 'Query past messages and results'),
        h(
          'span',
          { class: 'end' },
          may('list_sql_queries') && h('a', { href: '#/pools' }, 'Running queries'),
          h('button', { type: 'button', click: copyLink }, 'Copy link'),
          addToDashboard(
            (offer) => offer.query(text.value, result.kind(), { by: by(), dialect: dialect() }),
            !text.value.trim(),
            dashboardRange,
          ),
          may('apply_pipeline') &&
            !dialect() &&
            h(
              'button',
              {
                type: 'button',
                disabled: !text.value.trim(),
                title: 'Open the pipeline editor to run this query continuously',
                click: toPipeline,
              },
              'Create pipeline',
            ),
        ),
      ),
      reasons.length > 0 &&
        h(
          'div',
          { class: 'sheet problem yet', role: 'alert' },
          h('p', {}, h('b', {}, 'This query cannot run as a pipeline.')),
          reasons.map((reason) => h('p', {}, reason)),
        ),
      h(
        'section',
        { class: 'sheet', 'aria-label': 'Editor' },
        examples(),
        h('div', { class: 'body editing' }, text.node, h('div', {}, fieldList(known, text.insert))),
        controls(),
        error ? problem(error) : null,
        damaged &&
          h(
            'p',
            { class: 'note' },
            h('button', { type: 'button', click: () => run(true) }, 'Run without damaged files'),
          ),
        state.history &&
          h('p', { class: 'note' }, historyLine(state.history, known.sources[0] ?? 'devices')),
        command('sql', operand(text.value.trim() || 'QUERY'), ...flags),
      ),
      answer &&
        h('div', { class: 'stack answer', 'aria-busy': running !== null }, result.parts(answer)),
    ];
  });

  /** A dashboard's range ends now, so this returns a duration that covers the chosen range. */
  function dashboardRange() {
    const { last, from } = chosen();
    if (last && last !== 'all') return last;
    const kept = state.history?.sources.flatMap((s) => [s.from, s.importedFrom]) ?? [];
    const start = last ? Math.min(...kept.map((at) => (at ? Date.parse(at) : Infinity))) : from;
    return isFinite(start) ? `${Math.max(Math.ceil((now() - start) / 86_400_000), 1)}d` : '30d';
  }

  function examples() {
    return h(
      'div',
      { class: 'bar examples', role: 'group', 'aria-label': 'Examples' },
      h('small', {}, 'Examples'),
      state.examples.map((example) =>
        h(
          'button',
          {
            type: 'button',
            'aria-pressed': textOf(example) === text.value,
            click: () => {
              // Unlike setting the value, inserting can be undone with Ctrl+Z.
              text.area.select();
              text.insert(textOf(example));
            },
          },
          example.title,
        ),
      ),
    );
  }

  function controls() {
    const { running, done } = state,
      choice = chosen(),
      { from, to } = rangeOf(choice, now());
    return h(
      'form',
      {
        class: 'bar controls range',
        novalidate: true,
        input: () => (state.rangeTyped = true),
        submit: (e) => {
          e.preventDefault();
          run();
        },
      },
      rangeControls(choice, isNaN(from) ? { from: 0, to: now() } : { from, to }, remember),
      !choice.last && rangeFields(choice),
      h(
        'select',
        {
          'aria-label': 'Dialect',
          value: dialect() ?? '',
          input: (e) => e.stopPropagation(),
          change: (e) => chooseDialect(e.currentTarget.value),
        },
        h('option', { value: '' }, 'gemello SQL'),
        h('option', { value: 'postgres' }, 'PostgreSQL'),
      ),
      !dialect() &&
        h(
          'select',
          {
            'aria-label': 'Time that the range applies to',
            value: by() ?? '',
            input: (e) => e.stopPropagation(),
            change: (e) => remember({ time: e.currentTarget.value }),
          },
          h('option', { value: '' }, 'By arrival or window'),
          h('option', { value: 'arrival' }, 'By arrival time'),
          h('option', { value: 'measured' }, 'By time of measurement'),
        ),
      (allVersions() || known.sources.some((source) => source !== 'devices')) &&
        versionsControl(allVersions() ?? false, remember),
      h(
        'span',
        { class: 'end' },
        running && h('progress', { 'aria-label': 'Progress of the query', value: done }),
        h('small', { role: 'status' }, status()),
        running && h('button', { type: 'button', click: cancel }, 'Cancel'),
        h('button', { type: 'submit', class: 'go', title: 'Ctrl+Enter' }, 'Run query'),
      ),
    );
  }

  /** Changes the dialect, and translates the query if it is an example. @param {string} name */
  function chooseDialect(name) {
    const example = state.examples.find((e) => textOf(e) === text.value);
    state.dialect = name;
    if (example) text.value = textOf(example);
    text.mark([]);
    readFields();
    remember();
  }

  function status() {
    if (state.running) return 'Running …';
    if (state.canceled) return 'The query was canceled.';
    if (!state.answer) return 'Ctrl+Enter runs the query.';
    return state.asked === JSON.stringify(request())
      ? outcome(state.answer)
      : 'The result below is for the previous query or range.';
  }

  /** Puts the query and other parameters into the address. @param {import('../base/address.js').Query} [parameters] */
  function remember(parameters) {
    draft = text.value;
    draftDialect = state.dialect;
    amend({ query: draft, dialect: draftDialect, ...parameters });
    history.replaceState({ seen: true }, '');
    redraw();
  }

  let typing = 0;
  signal.addEventListener('abort', () => clearTimeout(typing));
  function typed() {
    draft = text.value;
    state.reasons = [];
    text.mark([]);
    redraw();
    clearTimeout(typing);
    typing = setTimeout(() => {
      remember();
      readFields();
    }, TYPING);
  }

  function readFields() {
    // Without FROM, the fields of devices are loaded, which not every user may read.
    if (may('status') || /\bfrom\s+\S/i.test(text.value)) known.read(text.value);
  }

  /** Puts the query and the typed range into the address, and reports whether the range is valid. */
  function commit() {
    const form = page.querySelector('form');
    const range =
      state.rangeTyped && form?.elements.namedItem('from') ? typedRange(form) : undefined;
    state.rangeTyped = range === null;
    remember(range ? fixed(range.from, range.to) : {});
    return range !== null;
  }

  function copyLink() {
    if (commit()) copy(location.href, 'Link copied. It runs this query when it is opened.');
  }

  /** @param {boolean} [skipDamaged] */
  async function run(skipDamaged) {
    if (!text.value.trim()) return text.area.focus();
    if (!commit()) return;
    state.running?.abort();
    const running = new AbortController(),
      mine = AbortSignal.any([signal, running.signal]),
      asked = request();
    Object.assign(state, { running, done: 0, canceled: false, error: null, reasons: [] });
    text.mark([]);
    try {
      const answer = await runQuery({ ...asked, skipDamaged }, mine, (done) => {
        state.done = done;
        redraw();
      });
      if (mine.aborted) return;
      Object.assign(state, { answer, asked: JSON.stringify(asked) });
      result.show(answer);
    } catch (e) {
      if (mine.aborted) return;
      state.answer = null;
      if (e instanceof Failure && e.line && text.value === asked.query) {
        const message = e.message.replace(/^invalid query: (line \d+, column \d+: )?/, '');
        text.mark([{ line: e.line, column: e.column, expected: e.expected, message }]);
      } else state.error = e;
    }
    state.running = null;
    redraw();
  }

  function cancel() {
    if (!state.running) return;
    state.running.abort();
    Object.assign(state, { running: null, canceled: true });
    // The Cancel button goes away, and must not take the focus with it.
    if (document.activeElement?.matches('form button'))
      /** @type {HTMLElement} */ (page.querySelector('form .go')).focus();
    redraw();
  }

  async function toPipeline() {
    remember();
    try {
      const pipeline = await pipelineFor(text.value, signal);
      if (!pipeline.reasons.length)
        return go('pipelines', pipeline.name, { do: 'edit', query: pipeline.query });
      state.reasons = pipeline.reasons;
    } catch (e) {
      state.error = e;
    }
    redraw();
  }

  keys(signal, {
    e: ['Edit the SQL query', () => text.area.focus()],
    r: ['Run the query', () => run()],
    c: ['Cancel the query', cancel],
  });
  if (may('show_history'))
    repeat(
      signal,
      () => get('history', { signal }),
      ({ value }) => {
        state.history = value;
        redraw();
      },
      30_000,
    );
  loadExamples(topic, signal).then(
    (all) => {
      if (signal.aborted) return;
      state.examples = all;
      // The user may have begun to type, or be about to.
      if (all.length && !text.value && document.activeElement !== text.area)
        text.value = textOf(all[0]);
      readFields();
      redraw();
    },
    () => {}, // The editor works without examples.
  );
  readFields();
  if (linked && !history.state?.seen) run();
}
