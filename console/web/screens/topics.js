// All topics that may be read, and the records of one.

import { get } from '../base/api.js';
import { amend, go, href } from '../base/address.js';
import { bytes, count, counted } from '../base/format.js';
import { h } from '../base/nodes.js';
import { command, empty, time, waiting } from '../base/parts.js';
import { rows } from '../base/rows.js';
import { pause, view } from '../base/state.js';
import { hub } from '../frame/hub.js';
import { counterRates } from './pipelines-reading.js';
import { writers } from './shared-writers.js';
import { records } from './telemetry-view.js';

/** How often the list is asked for, in ms: no stream tells it. */
const EVERY = 2000;

/** @typedef {import('../api').Topic} Topic */

/** @param {HTMLElement} page @param {import('../base/address.js').Place} place @param {AbortSignal} signal */
export async function open(page, place, signal) {
  if (place.id) await one(page, place, signal);
  else await all(page, place, signal);
}

/** @param {HTMLElement} page @param {import('../base/address.js').Place} place @param {AbortSignal} signal */
async function all(page, place, signal) {
  const state = { topics: /** @type {Topic[] | null} */ (null), name: place.query.get('name') ?? '' };
  const where = place.query.get('where') ?? ''; // typed into the one field: it filters the topic that is opened
  const offsets = counterRates(), rate = (/** @type {number} */ n) => count(n, n < 10 ? 1 : 0);
  const table = rows({
    label: 'Topics', signal, key: (/** @type {Topic} */ t) => t.topic,
    columns: [{ title: 'Topic', width: 'minmax(160px, 2fr)' }, { title: 'Offsets', width: '96px', class: 'n' }, { title: 'Offsets per second', width: '128px', class: 'n' }, { title: 'Size', width: '80px', class: 'n' },
      { title: 'Partitions', width: '72px', class: 'n' }, { title: 'Newest record', width: '136px' }, { title: 'History', width: '64px', class: 'n' }, { title: 'Written by', width: 'minmax(120px, 2fr)' }],
    cells: (t) => [h('a', { class: 'm', href: href('topics', t.topic, { where }) }, t.topic), count(t.records), rate(offsets.rate(t.topic)),
      bytes(t.bytes), count(t.partitions), t.newest ? time(t.newest) : '–', t.history ?? '–', writers(t)],
    open: (t) => go('topics', t.topic, { where }),
  });
  const shown = () => (state.topics ?? []).filter((t) => t.topic.toLowerCase().includes(state.name.trim().toLowerCase()));
  const redraw = view(page, signal, () => {
    const list = shown();
    return [
      h('div', { class: 'title' }, h('h1', {}, 'Topics'), h('span', {}, where ? ['Select a topic to filter its records by ', h('code', {}, where)] : 'Everything that the log stores, with its size and its writers'),
        h('span', { class: 'end' }, h('input', { type: 'search', placeholder: 'Filter by name', 'aria-label': 'Filter by name', value: state.name, input: (e) => { state.name = e.currentTarget.value; amend({ name: state.name }); show(); } }))),
      !state.topics ? waiting('Loading topics') : h('section', { class: 'sheet' }, list.length ? table.node : empty(state.name ? `No topic name contains “${state.name}”.` : 'There are no topics yet.'),
        list.length > 0 && h('p', { class: 'offsets' }, h('small', {}, 'A topic can have more offsets than records, because transaction markers also use offsets. Open a topic to see its records per second.')), command('topic', 'list')),
    ];
  });
  function show() {
    table.show(shown());
    redraw();
  }
  for await (const next of list(signal)) {
    for (const t of next) offsets.note(t.topic, t.records);
    state.topics = next;
    show();
  }
}

/** @param {HTMLElement} page @param {import('../base/address.js').Place} place @param {AbortSignal} signal */
async function one(page, place, signal) {
  let topic = /** @type {Topic | undefined} */ (undefined);
  const known = () => hub.value.status?.topics?.find((t) => t.topic === place.id); // of the hub's own; the others take a call
  const view = records(page, place, signal, {
    topic: place.id, partitions: () => topic?.partitions ?? known()?.partitions ?? 0, messages: false,
    title: () => {
      const t = topic ?? known();
      return [h('h1', { class: 'm' }, place.id), t && h('span', {}, counted(t.partitions, 'partition'),
        topic && topic.writers.length > 0 && [', written by ', writers(topic)], topic?.history && `, history kept for ${topic.history}`,
        topic?.tie && `, rows tied to groups by ${topic.tie}`)];
    },
  });
  for await (const topics of list(signal)) {
    topic = topics.find((t) => t.topic === place.id) ?? topic;
    view.redraw();
  }
}

/** All topics, again and again; a log that takes long to tell isn't asked more often for it. @param {AbortSignal} signal @returns {AsyncGenerator<Topic[]>} */
async function* list(signal) {
  for (;;) {
    const began = performance.now();
    yield (await get('topics', { signal })).topics;
    await pause(Math.min(Math.max(EVERY, 9 * (performance.now() - began)), 60_000), signal); // hidden pages wait for their answer
  }
}
