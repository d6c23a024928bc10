// All pipelines: whether they run, what goes in and comes out, and how far event time is behind.
// Below the list are the windows of one pipeline, which the parameter `pipeline` chooses.

import { amend, go, href } from '../base/address.js';
import { count, duration } from '../base/format.js';
import { h } from '../base/nodes.js';
import { command, empty, waiting } from '../base/parts.js';
import { may } from '../base/rights.js';
import { rows } from '../base/rows.js';
import { view } from '../base/state.js';
import { behind, hub } from '../frame/hub.js';
import { pipelineState, problemsBesideState } from './pipeline-query.js';
import { pipelineRates } from './pipelines-reading.js';
import { registries } from './pipelines-registries.js';
import { lastWindow } from './pipelines-window.js';

/** @typedef {import('../api').Pipeline} Pipeline */
/** What needs a look comes first. */
const ORDER = ['suspended', 'waiting', 'starting', 'switching', 'catching-up', 'running'];
const NAME = /^(?:[\w.]|-){1,64}$/; // a pattern attribute allows no bare hyphen in a class

/** @param {HTMLElement} page @param {import('../base/address.js').Place} place @param {AbortSignal} signal */
export function open(page, place, signal) {
  const state = { find: place.query.get('find') ?? '', making: place.query.get('do') === 'create' && may('apply_pipeline'), name: place.query.get('id') ?? '' };
  const rates = pipelineRates(signal, () => table.redraw()), windows = lastWindow(place, signal), schemas = registries(signal, () => redraw());

  const table = rows({
    label: 'Pipelines', signal, key: (/** @type {Pipeline} */ p) => p.name,
    columns: [{ title: 'Pipeline', width: 'minmax(160px, 2fr)' }, { title: 'State', width: '112px' }, { title: 'Input records', width: '104px', class: 'n' }, { title: 'Result rows', width: '104px', class: 'n' },
      { title: 'Input watermark delay', width: '156px', class: 'n' }, { title: 'Output topics', width: 'minmax(100px, 2fr)' }, { title: 'Problems', width: 'minmax(120px, 3fr)' }],
    cells: (p) => [
      h('a', { href: href('pipelines', p.name) }, p.name),
      pipelineState(p),
      rate(rates.input(p.name)), rate(rates.output(p.name)), h('span', { class: 'time' }, duration(behind(p))), p.into?.map((t, i) => [i > 0 && ', ', h('a', { href: href('results', t), title: `View the results in ${t}` }, t)]),
      h('span', { class: p.state === 'suspended' ? 'bad' : p.problems?.length ? 'late' : '', title: remarks(p) }, remarks(p)),
    ],
    open: (p) => go('pipelines', p.name),
  });

  const redraw = view(page, signal, () => {
    const all = hub.value.pipelines, ill = all?.filter((p) => p.state !== 'running').length ?? 0;
    return [
      h('div', { class: 'title' }, h('h1', {}, 'Pipelines'), all && h('span', {}, `${count(all.length - ill)} running${ill ? `, ${count(ill)} not running` : ''}`),
        h('span', { class: 'end' },
          (all?.length ?? 0) > 8 && h('input', { type: 'search', 'aria-label': 'Find a pipeline', placeholder: 'Name, topic or problem', value: state.find, input: (e) => { state.find = e.currentTarget.value; amend({ find: state.find }); show(); } }),
          may('apply_pipeline') && h('button', { type: 'button', 'aria-expanded': state.making, click: () => { state.making = !state.making; redraw(); requestAnimationFrame(() => /** @type {HTMLElement | null} */ (page.querySelector('.making input'))?.focus()); } }, 'New pipeline'))),
      state.making && h('form', { class: 'sheet making', submit: (e) => { e.preventDefault(); if (NAME.test(state.name)) go('pipelines', state.name, { do: 'edit' }); } },
        h('label', {}, 'Name ', h('input', { value: state.name, pattern: NAME.source.slice(1, -1), required: true, maxlength: 64, spellcheck: 'false', autocomplete: 'off', autofocus: true, title: 'Use letters, digits, hyphens, underscores and dots.', input: (e) => { state.name = e.currentTarget.value; redraw(); } })),
        h('button', { class: 'go', type: 'submit', disabled: !NAME.test(state.name) }, 'Write the query'),
        h('small', {}, all?.some((p) => p.name === state.name) ? 'A pipeline with this name already exists, so you will edit its query.' : 'Use at most 64 letters, digits, hyphens, underscores and dots. The pipeline is created when you apply the query.')),
      !all ? waiting('Loading pipelines')
        : h('section', { class: 'sheet' }, all.length ? table.node : !may('apply_pipeline') ? empty('There are no pipelines yet.') : empty('There are no pipelines yet. A pipeline runs a SQL query continuously over device messages and writes the results to a topic. Click New pipeline to write the first query.', 'pipeline', 'apply', 'NAME', '-f', 'query.sql'),
          all.length > 0 && command('pipeline', 'list')),
      Boolean(all?.length) && windows.node,
      schemas(),
    ];
  });

  function show() {
    const find = state.find.toLowerCase();
    const list = (hub.value.pipelines ?? []).filter((p) => !find || [p.name, p.source, ...p.sources ?? [], ...p.into ?? [], remarks(p), p.state].some((text) => text?.toLowerCase().includes(find)));
    table.show(list.sort((a, b) => ORDER.indexOf(a.state) - ORDER.indexOf(b.state) || (a.name < b.name ? -1 : 1)));
    redraw();
  }

  hub.watch(({ pipelines }) => {
    pipelines?.forEach(rates.note);
    show();
  }, signal);
}

/** @param {number} n */
const rate = (n) => (isNaN(n) ? '–' : `${count(n, n < 100 ? 1 : 0)} /s`);
/** @param {Pipeline} p */
const repairing = ({ repairs }) => repairs?.due || repairs?.requests?.some((r) => r.state === 'running');
/** @param {Pipeline} p */
const remarks = (p) => [p.catchUp && `${p.catchUp.percent}% done, ${count(p.catchUp.left)} records left`, repairing(p) && 'repairing past windows', p.cause, ...problemsBesideState(p).map((problem) => problem.message)].filter(Boolean).join('; ');
