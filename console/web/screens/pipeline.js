// One pipeline in event time: its windows, what holds them, what came out and what fell aside.

import { amend, go, href } from '../base/address.js';
import { call, get, path } from '../base/api.js';
import { sentence } from '../base/editor.js';
import { bytes, clock, count, counted, duration, iso, ms, when } from '../base/format.js';
import { keys } from '../base/keys.js';
import { follow } from '../base/live.js';
import { h } from '../base/nodes.js';
import { command, empty, operand, problem, said, waiting } from '../base/parts.js';
import { may } from '../base/rights.js';
import { view } from '../base/state.js';
import { hub } from '../frame/hub.js';
import { fallen } from './pipeline-aside.js';
import { stages } from './pipeline-graph.js';
import { outcome } from './pipeline-outcome.js';
import { picture } from './pipeline-picture.js';
import { actorsOf, hasFixedWindows, holdsRows, isNote, pipelineState, policies, problemsBesideState, query, timed } from './pipeline-query.js';
import { references } from './pipeline-references.js';
import { timeline } from './pipeline-time.js';
import { apart } from './pipeline-windows.js';
import { pipelineRates } from './pipelines-reading.js';
import { asks, heldAs, heldBy, why } from './pipeline-why.js';

/** @param {import('../api').Pipeline} p */
const hasRepairs = (p) => p.repairs || p.doubts || p.awaitsAccept;

/** @typedef {import('../api').Pipeline} Pipeline */

/** @param {HTMLElement} page @param {import('../base/address.js').Place} place @param {AbortSignal} signal */
export async function open(page, place, signal) {
  const [{ editing }, { linksSheet }] = await Promise.all([import('./pipeline-edit.js'), import('./resource-links.js')]);
  const { confirmDeletion } = await import('./resource-edit.js'); // the editor has brought it along
  if (signal.aborted) return;
  const name = place.id, own = path`pipelines/${name}`, line = timeline();
  const state = {
    pipeline: /** @type {Pipeline | null} */ (null), error: /** @type {unknown} */ (null), failed: '', repairForm: false,
    chosen: ms(place.query.get('at')), key: place.query.get('key') ?? '', step: Number(place.query.get('step')) || 0,
    detail: /** @type {import('./pipeline-why.js').Detail | null} */ (null), paused: false, edited: place.query.get('do') === 'edit' && may('apply_pipeline'), gone: false,
  };
  let waits = false; // news that are drawn with the picture
  const time = picture({ line, signal, choose, drawn: (moved) => { if (moved || waits) redraw(); } });
  time.mark(state.chosen);
  /** @type {ReturnType<typeof editing> | null} */
  let editor = null;
  /** @type {HTMLElement | null} */
  let links = null;
  const news = () => { if (time.moves) waits = true; else redraw(); };
  const rates = pipelineRates(signal, news), came = outcome({ signal, changed: () => redraw(), news }), fell = fallen({ name, signal, changed: news });

  const graph = stages({ name, signal, changed: news });
  const joined = references({ name, signal, changed: news });
  const hasActors = () => actorsOf(state.pipeline?.query ?? '').length > 0;
  /** Draws the state of the actors, once that panel is loaded. @type {(() => HTMLElement) | undefined} */
  let actors;
  /** @type {Promise<void> | undefined} */
  let loadingActors;
  /** Draws the repairs, once that panel is loaded. @type {ReturnType<typeof import('./repairs.js').repairsPanel> | undefined} */
  let repairs;
  /** @type {Promise<void> | undefined} */
  let loadingRepairs;

  const moment = () => time.shown?.moment ?? line.newest; // what the picture shows
  /** The windows that are looked at, if they are told apart. @param {import('./pipeline-time.js').Moment | undefined} m */
  const stepOf = (m) => { const s = m?.steps[state.step]; return apart(s) ? s : undefined; };

  const redraw = view(page, signal, () => {
    waits = false;
    const p = state.pipeline;
    if (p) line.sawRows(came.newestEnd(p));
    if (state.error) return [title(null), problem(state.error, load)];
    if (!p && !state.edited) return [title(null), state.gone ? missing() : waiting('Loading the pipeline')];
    return [
      title(p),
      p && trouble(p),
      state.edited && editor ? editor.parts() : p && figures(p),
      p && !state.edited && (state.repairForm || hasRepairs(p)) && repairs?.(p, state.repairForm),
      p && !(state.edited && editor?.tried) && [
        h('div', { class: 'split' },
          h('div', { class: 'stack' }, windows(), came.rows(p, time.shown, state.chosen)),
          h('div', { class: 'stack' }, state.edited && !stepOf(line.newest) ? null : aside(p), fell.aside(p, line))),
        !state.edited && hasActors() && actors?.(),
        !state.edited && graph(),
        !state.edited && (links ??= linksSheet('pipeline', name)),
      ],
    ];
  });

  /** @param {Pipeline | null} p */
  function title(p) {
    const from = [...new Set((p?.partitions ?? []).map((q) => q.source ?? ''))].filter((s) => !s.endsWith('.shuffle'));
    const sources = from.filter(Boolean).length ? from : p?.sources ?? [p?.source ?? ''], on = p?.partitions?.filter((q) => q.source === sources[0]).length ?? 0;
    return h('div', { class: 'title' }, h('h1', {}, name),
      p && h('span', {}, pipelineState(p), ' Reads ',
        list(sources.map(source)), on > 0 && sources.length === 1 && ` (${counted(on, 'partition')})`, p.into?.length ? [p.into.length === 1 ? ' and writes to the topic ' : ' and writes to the topics ', list(p.into.map((t) => h('a', { href: href('topics', t) }, t)))] : '', '.'),
      p && !state.edited && h('span', { class: 'end' },
        p.into?.[0] && h('a', { class: 'button', href: href('results', p.into[0]) }, 'View results'),
        may('apply_pipeline') && [
          h('button', { type: 'button', click: () => edit() }, 'Edit query ', h('kbd', { 'aria-hidden': 'true' }, 'e')),
          h('button', { type: 'button', click: () => edit(true) }, 'Dry run on the last hour')],
        may('repair_pipeline') && hasFixedWindows(p.query) && h('button', { type: 'button', 'aria-expanded': state.repairForm, click: toggleRepairForm }, 'Repair')));
  }

  /** What keeps the pipeline from running, and what is probably not meant. @param {Pipeline} p */
  function trouble(p) {
    const cause = p.cause ?? 'the node did not report a cause';
    return [
      p.state === 'suspended' && h('div', { class: 'problem', role: 'alert', key: 'suspended' },
        h('p', {}, h('b', {}, 'Suspended'), `: ${cause}.`),
        h('p', {}, 'The pipeline keeps its open windows and its position, and other pipelines are not affected. Fix the cause, then resume the pipeline. It catches up on the records that have arrived since.'),
        may('resume_pipeline') && h('button', { type: 'button', click: resume }, 'Resume pipeline'), state.failed && h('p', { class: 'bad' }, state.failed)),
      p.state === 'waiting' && h('div', { class: 'problem yet', role: 'status', key: 'waiting' }, h('p', {}, h('b', {}, 'Waiting'), `: ${cause}. The pipeline will start automatically.`)),
      p.state === 'starting' && h('div', { class: 'problem yet', role: 'status', key: 'starting' }, h('p', {}, h('b', {}, 'Starting'), p.cause ? `: ${p.cause}.` : ': the pipeline is not running on all partitions yet.')),
      p.state === 'switching' && h('div', { class: 'problem yet', role: 'status', key: 'switching' }, h('p', {}, h('b', {}, 'Switching'), p.cause ? `: ${p.cause}.` : ': the changed query takes over when all partitions have stopped the previous query.')),
      p.catchUp && h('div', { class: 'problem yet', key: 'catching-up' },
        h('p', {}, h('b', {}, 'Catching up'), `: ${p.catchUp.percent}% done, ${counted(p.catchUp.left, 'record')} left. Other pipelines are not delayed.`),
        h('progress', { 'aria-label': 'Progress of catching up', max: 100, value: p.catchUp.percent })),
      p.switch?.pending && p.switch.at && h('div', { class: 'problem yet', role: 'status', key: 'switch' }, h('p', {}, 'The query was changed. The previous query writes the rows up to the event time ', h('span', { title: iso(p.switch.at) }, when(p.switch.at)), ', and this query writes the later rows.')),
      remarksOf(p),
    ];
  }

  /** @param {Pipeline} p */
  function figures(p) {
    const m = line.newest, records = p.state === 'suspended' ? 0 : rates.input(name);
    const behind = m && isFinite(m.mark) ? Math.max(0, m.now - m.mark) : NaN, unread = (p.partitions ?? []).reduce((n, q) => n + q.deadLetters, 0);
    const duplicates = (p.partitions ?? []).reduce((n, q) => n + (q.duplicates ?? 0), 0), tombstones = (p.partitions ?? []).reduce((n, q) => n + (q.tombstones ?? 0), 0);
    const figure = (/** @type {string} */ name, /** @type {import('../base/nodes.js').Child} */ value, tone = '', title = '') => h('div', { title: title || null }, h('dt', {}, name), h('dd', { class: tone }, value));
    return h('dl', { class: 'figures' },
      figure('Input records', [count(records, 1), h('small', {}, ' per second')]),
      figure('Result rows', [count(rates.output(name), 1), h('small', {}, ' per second')], '', 'Result rows per second, averaged over the last minute.'),
      figure('Input watermark delay', duration(behind), 'time', 'How far the watermark of the input is behind the current time. A window closes when the watermark passes its end.'),
      m && m.adjusted > 0 && figure('Late, early or out of order: time adjusted', [count(m.adjusted), h('small', { class: 'late' }, ` of the last ${count(m.in)}`)], 'late', 'The pipeline adjusted the event time of these records, because they were too late, too early or out of order. The records are included in the results.'),
      m && m.dropped > 0 && figure('Late, early or out of order: not in the results', [count(m.dropped), h('small', { class: 'late' }, ` of the last ${count(m.in)}`)], 'late', 'These records were too late, too early or out of order. The pipeline dropped them or sent them to the topic for late records.'),
      m && !m.adjusted && !m.dropped && figure('Late records', '0'),
      p.state === 'suspended' && figure('Lag', [count((p.partitions ?? []).reduce((n, q) => n + q.lag, 0)), h('small', {}, ' records')], 'bad'),
      Boolean(p.skipped) && figure('Records skipped', count(p.skipped ?? 0), 'bad'),
      Boolean(p.snapshotBytes) && figure('Snapshots', bytes(p.snapshotBytes ?? 0), '', 'Copies of the state in the log, which let open windows outlast the retention of their input.'),
      duplicates > 0 && figure('Duplicates dropped', count(duplicates), '', 'Counted since the node started or the pipeline was last changed.'),
      tombstones > 0 && figure('Tombstones skipped', count(tombstones), '', 'Records with a key and without a value, counted since the node started or the pipeline was last changed.'),
      figure('Dead letters', count(unread), unread ? 'bad' : '', 'Counted since the node started or a pipeline was last changed.'));
  }

  function windows() {
    const m = moment(), step = stepOf(m), several = (m?.steps.length ?? 0) > 1;
    return h('section', { class: 'sheet' },
      h('div', { class: 'bar' }, h('h2', {}, step || !m ? 'Windows in event time' : 'Input records and result rows'),
        m && h('small', {}, !m.steps.length ? (hasActors() ? 'This query has actors, which decide when to write a row.' : holdsRows(state.pipeline?.query ?? '') ? 'This query keeps rows in its stages, and writes results as the watermark advances.' : 'This query has no windows, so each row is written immediately.') : !step || step.hop < 1 ? 'Each window contains the records that have the same timestamp.' : step.months ? `Each window covers ${counted(step.months, 'month')}.` : step.hop === step.size ? `A window closes every ${length(step.size, true)}.` : `Each window covers ${length(step.size)}, and a window closes every ${length(step.hop, true)}.`),
        h('span', { class: 'end' },
          several && h('select', { 'aria-label': 'Query step', value: String(state.step), change: (e) => choose(NaN, Number(e.currentTarget.value)) }, m?.steps.map((s, i) => h('option', { value: String(i) }, s.name || `step ${i + 1}`))),
          h('button', { type: 'button', 'aria-pressed': state.paused, click: pause }, state.paused ? 'Resume ' : 'Pause ', h('kbd', { 'aria-hidden': 'true' }, 'space')))),
      m || state.failed === '' ? time.node : problem(new Error(state.failed)),
      command(...(step ? asks(name, state.key, isFinite(state.chosen) ? state.chosen : time.chosen) : ['pipeline', 'explain', operand(name)])));
  }

  /** @param {Pipeline} p */
  function aside(p) {
    const m = moment(), step = stepOf(m), end = isFinite(state.chosen) ? state.chosen : time.chosen, d = state.detail;
    return h('aside', { class: 'sheet' },
      m && step && [
        h('h2', {}, isFinite(end) ? ['Window ending at ', h('time', { title: iso(end), datetime: iso(end) }, clock(end, end % 1000 ? 3 : 0))] : 'No window yet'),
        h('section', { 'aria-live': isFinite(state.chosen) ? 'polite' : 'off' },
          isFinite(end) ? why({ end, now: m.now, mark: m.mark, written: line.written, window: step.windows.get(end), held: state.key && d ? heldAs(d) : heldBy(m), timed: timed(p.query), key: state.key, detail: d, waits: m.waits })
            : h('p', {}, p.state === 'suspended' ? 'New windows open after you resume the pipeline.' : p.switch?.pending ? 'The open windows of the previous query are not shown here.' : 'The first window opens when a record arrives.'),
          h('label', { class: 'ask-key' }, 'Check one group key', h('input', { value: state.key, placeholder: [...line.dots.values()].at(-1)?.key ?? 'key', spellcheck: 'false', autocomplete: 'off', change: (e) => { state.key = e.currentTarget.value.trim(); choose(isFinite(state.chosen) ? state.chosen : end); } }))),
      ],
      !state.edited && [h('section', { class: 'query' }, h('h2', {}, 'Query')), query(p.query), policies(p), joined(p)]);
  }

  /** Asks why, of the window that ends then; NaN: of the one that closes next. @param {number} end @param {number} [step] */
  function choose(end, step = state.step) {
    Object.assign(state, { chosen: end, step, detail: null });
    time.mark(end);
    time.show({ step });
    amend({ at: iso(end), key: state.key, step: step || null });
    redraw();
    ask();
  }
  let asked = new AbortController();
  async function ask() {
    asked.abort();
    asked = new AbortController();
    const mine = AbortSignal.any([signal, asked.signal]), end = state.chosen;
    for (let closed = false; isFinite(end) && !closed && !mine.aborted;) {
      try {
        const { detail } = await get(`${own}/why`, { query: { key: state.key, end: iso(end) }, signal: mine });
        state.detail = detail;
        closed = detail.closed;
        redraw();
        await new Promise((resolve) => setTimeout(resolve, state.key ? 1000 : 2500));
      } catch { return; } // the clocks above say the same
    }
  }

  function pause() {
    state.paused = !state.paused;
    time.show({ paused: state.paused });
    redraw();
  }

  function edit(tries = false) {
    editor ??= editing({ name, query: place.query.get('query'), signal, pipeline: () => state.pipeline, changed: () => redraw(), done: (p) => { editor = null; links = null; state.edited = false; amend({ do: null }); if (p) taken(p); else redraw(); }, remove });
    state.edited = true;
    amend({ do: 'edit', query: null });
    redraw();
    if (tries) editor.attempt(3600_000);
    else editor.focus();
  }

  function loadRepairs() {
    loadingRepairs ??= import('./repairs.js').then((m) => { repairs = m.repairsPanel({ name, changed: redraw }); }, (e) => { repairs = () => problem(e); }).then(redraw);
  }

  function toggleRepairForm() {
    state.repairForm = !state.repairForm;
    loadRepairs();
    redraw();
  }

  async function resume() {
    state.failed = '';
    try {
      taken(await call('POST', `${own}/resume`));
      said.set(`Resumed pipeline ${name}`);
    } catch (e) {
      state.failed = e instanceof Error ? e.message : String(e);
    }
    redraw();
  }

  async function remove() {
    if (!await confirmDeletion(own, { title: `Delete the pipeline ${name}?`, words: `The pipeline stops and discards its open windows${hasActors() ? ' and the state of its actors' : ''}. Rows that it has already written stay in their topics.`, type: name, action: 'Delete', command: ['pipeline', 'delete', operand(name)] })) return;
    try {
      await call('DELETE', own);
      said.set(`Deleted pipeline ${name}`);
      go('pipelines');
    } catch (e) {
      state.failed = e instanceof Error ? e.message : String(e);
      redraw();
    }
  }

  const missing = () => !may('apply_pipeline') ? h('section', { class: 'sheet' }, empty(`There is no pipeline named “${name}”.`)) : h('section', { class: 'sheet' }, empty(`There is no pipeline named “${name}”. You can create the pipeline here.`, 'pipeline', 'apply', operand(name), '-f', 'query.sql'),
    h('div', { class: 'body' }, h('button', { type: 'button', click: () => edit() }, 'Create this pipeline')));

  /** @param {Pipeline} p */
  function taken(p) {
    const first = !state.pipeline || state.pipeline.state !== p.state;
    state.pipeline = p;
    state.gone = false;
    if (hasRepairs(p)) loadRepairs();
    if (hasActors()) loadingActors ??= import('./actors.js').then((m) => { actors = m.pipelinePanel({ name, signal, actors: () => actorsOf(state.pipeline?.query ?? ''), changed: redraw }); }, (e) => { actors = () => problem(e); }).then(redraw);
    time.show({ timed: timed(p.query), onLate: p.repair ? 'repair' : p.onLate, step: state.step });
    if (first) redraw();
    else news();
  }
  async function load() {
    state.error = null;
    try {
      taken(hub.value.pipelines?.find((p) => p.name === name) ?? await get(own, { signal }));
    } catch (e) {
      if (/** @type {any} */ (e).status === 404) state.gone = true;
      else state.error = e;
    }
    redraw();
  }

  keys(signal, {
    ...(may('apply_pipeline') && { e: ['edit the query', () => edit()] }), space: ['pause or resume the timeline', pause],
    '[': ['select the previous window', () => time.step(-1)], ']': ['select the next window', () => time.step(1)], '.': ['select the window that closes next', () => choose(NaN)],
  });
  await load();
  if (state.edited) edit();
  if (isFinite(state.chosen)) ask();
  let listed = false;
  hub.watch(({ pipelines }) => {
    if (!pipelines) return;
    const p = pipelines.find((one) => one.name === name);
    if (p) {
      rates.note(p);
      listed = true;
      taken(p);
    } else if (listed) { // one that was made just now is in the next list
      listed = false;
      state.pipeline = null;
      state.gone = true;
      redraw();
    }
  }, signal);
  follow('time', { pipeline: name, samples: true }, (answer) => {
    if (answer.error) state.failed = answer.error.message;
    else {
      state.failed = '';
      line.push(answer);
      if (time.moves) return; // it will show the answer, and says so
    }
    redraw();
  }, signal);
}

/** @param {string} topic */
const source = (topic) => (topic.endsWith('.device-log') ? h('a', { href: href('telemetry') }, 'device messages') : h('a', { href: href('topics', topic) }, topic));
/** @param {(Node | string)[]} all */
const list = (all) => all.map((one, i) => [i > 0 && (i === all.length - 1 ? ' and ' : ', '), one]);
/** @type {Record<number, [one: string, every: string]>} */
const units = { 1000: ['1 second', 'second'], 60_000: ['1 minute', 'minute'], 3600_000: ['1 hour', 'hour'], 86400_000: ['1 day', 'day'] };
/** @param {number} t in ms @param {boolean} [every] */
const length = (t, every = false) => units[t]?.[every ? 1 : 0] ?? (t > 120_000 ? duration(t) : `${count(t / 1000, 3)} seconds`);

/** Shows each problem with its action, and its details on request. The remarks that no problem explains follow.
 * @param {import('../api').Pipeline} p */
function remarksOf(p) {
  const problems = problemsBesideState(p);
  const explained = new Set(problems.flatMap((problem) => problem.details ?? []));
  const others = (p.remarks ?? []).filter((text) => !explained.has(text));

  return [
    problems.map(({ code, message, action, details }) => h('div', { class: 'problem yet', key: code },
      h('p', {}, h('b', {}, sentence(message)), ' ', sentence(action)),
      details && h('details', {}, h('summary', {}, 'Details'), details.map((text) => h('p', {}, sentence(text)))))),
    others.map((text) => h('div', { class: isNote(text) ? 'empty' : 'problem yet', key: text }, h('p', {}, sentence(text)))),
  ];
}
