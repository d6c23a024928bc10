// The topics that hold results, each with a link to its chart and table.
//
// Address: `name` filters the list.

import { amend, go, href } from '../base/address.js';
import { get } from '../base/api.js';
import { bytes } from '../base/format.js';
import { h } from '../base/nodes.js';
import { command, empty, problem, time, waiting } from '../base/parts.js';
import { may, seesHub } from '../base/rights.js';
import { rows } from '../base/rows.js';
import { view } from '../base/state.js';
import { repeat } from './shared-repeat.js';
import { sinkState } from './sinks-state.js';
import { holdsResults, writers } from './shared-writers.js';

/** @typedef {import('../api').Topic} Topic */

/**
 * The node names no pipelines to a viewer who is limited to some topics. Such a viewer gets all of
 * those topics, except the hub's topics.
 * @param {Topic} t
 */
const listed = (t) => (may('list_pipelines') ? holdsResults(t) : !t.writers.includes('hub'));

/**
 * @param {HTMLElement} page
 * @param {import('../base/address.js').Place} place
 * @param {AbortSignal} signal
 */
export function open(page, place, signal) {
  const state = {
    topics: /** @type {Topic[] | undefined} */ (undefined),
    sinks: /** @type {import('./sinks-state.js').Sink[]} */ ([]),
    error: /** @type {unknown} */ (null),
    name: place.query.get('name') ?? '',
  };
  const table = rows({
    label: 'Result topics',
    signal,
    key: (/** @type {Topic} */ t) => t.topic,
    columns: [
      { title: 'Topic', width: 'minmax(160px, 2fr)' },
      { title: 'Newest row', width: '136px' },
      { title: 'Size', width: '80px', class: 'n' },
      { title: may('list_pipelines') ? 'Written by' : '', width: 'minmax(120px, 2fr)' },
      { title: may('list_sinks') ? 'Sinks' : '', width: 'minmax(120px, 2fr)' },
    ],
    cells: (t) => [
      h('a', { href: href('results', t.topic) }, t.topic),
      t.newest ? time(t.newest) : '–',
      bytes(t.bytes),
      writers(t),
      state.sinks
        .filter((s) => s.topic === t.topic)
        .map((s, i) => [i > 0 && ', ', s.name, ' ', sinkState(s)]),
    ],
    open: (t) => go('results', t.topic),
  });
  const shown = () =>
    (state.topics ?? []).filter((t) =>
      t.topic.toLowerCase().includes(state.name.trim().toLowerCase()),
    );

  const redraw = view(page, signal, () => [
    h(
      'div',
      { class: 'title' },
      h('h1', {}, 'Results'),
      h(
        'span',
        {},
        seesHub()
          ? [
              'The rows that pipelines write. All other data is under ',
              h('a', { href: href('topics') }, 'Topics'),
              '.',
            ]
          : 'Select a topic to chart, download or read its rows.',
      ),
      h(
        'span',
        { class: 'end' },
        h('input', {
          type: 'search',
          placeholder: 'Filter by name',
          'aria-label': 'Filter by name',
          value: state.name,
          input: filter,
        }),
      ),
    ),
    state.error ? problem(state.error) : null,
    !state.topics
      ? !state.error && waiting('Loading topics')
      : h(
          'section',
          { class: 'sheet' },
          shown().length ? table.node : nothing(),
          seesHub() && command('topic', 'list'),
        ),
  ]);

  function nothing() {
    if (state.topics?.length) return empty(`No topic name contains “${state.name}”.`);
    return empty(
      may('list_pipelines')
        ? 'There are no results yet. A topic appears here when a pipeline writes to it.'
        : 'None of the topics that you may read exists yet.',
    );
  }

  /** @param {any} e */
  function filter(e) {
    state.name = e.currentTarget.value;
    amend({ name: state.name });
    show();
  }

  function show() {
    table.show(shown());
    redraw();
  }

  repeat(
    signal,
    () => get('topics', { signal }),
    ({ value, error }) => {
      state.topics = value?.topics.filter(listed);
      state.error = error;
      show();
    },
  );
  if (may('list_sinks'))
    repeat(
      signal,
      () => get('sinks', { signal }),
      ({ value }) => {
        state.sinks = value?.sinks ?? [];
        show();
      },
      5000,
    );
}
