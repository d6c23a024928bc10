// What the results page says about the topic itself: its retention, history and size, its sinks,
// and its other readers.

import { href } from '../base/address.js';
import { get, path } from '../base/api.js';
import { bytes, count, counted, span } from '../base/format.js';
import { h, keep } from '../base/nodes.js';
import { operand, problem, said, time } from '../base/parts.js';
import { may } from '../base/rights.js';
import { view } from '../base/state.js';
import { historyFact, topicSaver } from './result-history.js';
import { repeat } from './shared-repeat.js';
import { kinds, sinkLag, sinkState, sinkTrouble } from './sinks-state.js';

/** @typedef {import('../api').TopicDetail} Topic */
/** @typedef {import('./sinks-state.js').Sink} Sink */

/** @type {Record<string, string>} */
const READERS = {
  group: 'consumer group',
  pipeline: 'pipeline',
  sink: 'sink',
  'alarm-rule': 'alarm rule',
};

/** @param {Topic} first @param {AbortSignal} signal @param {(topic: Topic) => void} changed */
export function topicFacts(first, signal, changed) {
  const name = first.topic,
    node = keep(() => h('div', { class: 'stack' }));
  const state = {
    topic: first,
    sinks: /** @type {import('./shared-repeat.js').Reading<{ sinks: Sink[] }>} */ ({}),
    /** The text of the retention field, or null while the field is closed. */
    retention: /** @type {string | null} */ (null),
    save: /** @type {ReturnType<typeof topicSaver> | null} */ (null),
    links: /** @type {HTMLElement | null} */ (null),
    error: /** @type {unknown} */ (null),
  };
  const history = historyFact(
    () => state.topic,
    () => redraw(),
    () => reload(),
  );
  const redraw = view(node, signal, () => [
    may('list_sinks') && sinks(),
    facts(state.topic),
    readers(state.topic),
    state.links,
  ]);
  if (may('list_resources') && !first.own) loadLinks().then(redraw, () => {}); // the chart reports failures

  /** Not every topic is a resource: an external log also has the topics of other applications. */
  async function loadLinks() {
    const { resources } = await get('resources', { query: { kind: 'topic' }, signal });
    if (resources.some((/** @type {{ name: string }} */ r) => r.name === name))
      state.links = (await import('./resource-links.js')).linksSheet('topic', name);
  }

  /** @param {Topic} t */
  function facts(t) {
    const fact = (
      /** @type {string} */ title,
      /** @type {import('../base/nodes.js').Child} */ value,
    ) => [h('dt', {}, title), h('dd', {}, value)];
    const editable = may('set_topic') && !t.own && state.retention === null;
    return h(
      'section',
      { class: 'sheet', 'aria-label': 'Topic' },
      h(
        'h2',
        {},
        'Topic',
        editable &&
          h(
            'span',
            { class: 'end' },
            h(
              'button',
              { type: 'button', click: () => edit(t.retention.time) },
              'Change retention',
            ),
          ),
      ),
      h(
        'dl',
        { class: 'facts' },
        fact('Retention', [
          t.retention.time,
          t.retention.default && h('small', {}, ' (default)'),
          Number(t.retention.bytes) > 0 && `, at most ${bytes(t.retention.bytes)}`,
        ]),
        fact('History', history.value()),
        fact('Size', `${bytes(t.bytes)} in ${counted(t.partitions, 'partition')}`),
        fact('Newest row', t.newest ? time(t.newest) : 'None'),
      ),
      t.notes.map((note) => h('p', { class: 'note' }, note)),
      state.retention !== null &&
        h(
          'form',
          { class: 'call', submit },
          h(
            'label',
            {},
            'Keep rows for',
            h('input', {
              value: state.retention,
              required: true,
              autocomplete: 'off',
              'aria-describedby': 'retention-hint',
              input: (e) => {
                state.retention = e.currentTarget.value;
              },
            }),
          ),
          h(
            'small',
            { id: 'retention-hint' },
            'A duration such as 12h or 30d, forever, or default.',
          ),
          h(
            'div',
            { class: 'end' },
            h('button', { type: 'button', click: () => edit(null) }, 'Cancel'),
            h('button', { class: 'go', type: 'submit' }, 'Save'),
          ),
        ),
      state.error ? problem(state.error) : null,
      history.form(),
    );
  }

  /** @param {string | null} text */
  function edit(text) {
    Object.assign(state, { retention: text, error: null });
    if (text !== null) state.save = topicSaver(state.topic, 'retention');
    redraw();
    requestAnimationFrame(() => node.querySelector('input')?.select());
  }

  /** @param {Event} e */
  async function submit(e) {
    e.preventDefault();
    const retention = (state.retention ?? '').trim(),
      before = state.topic.retention.milliseconds;
    const longer = retention === 'forever' || (before >= 0 && span(retention) >= before);
    const question = !longer && {
      title: `Change the retention of ${name} to ${retention}?`,
      words:
        'Rows that are older than the new retention are deleted permanently, even if a sink or another reader has not read them yet.',
      action: 'Change the retention',
      command: ['topic', 'set', operand(name), '--retention', retention],
    };
    try {
      await state.save?.(retention, question);
      said.set(`Changed the retention of ${name}`);
      edit(null);
      reload();
    } catch (failure) {
      state.error = failure;
      redraw();
    }
  }

  function sinks() {
    const { value, error } = state.sinks;
    return h(
      'section',
      { class: 'sheet', 'aria-label': 'Sinks' },
      h(
        'h2',
        {},
        'Sinks',
        may('put_sink') &&
          h(
            'span',
            { class: 'end' },
            h(
              'a',
              { class: 'button', href: href('sinks', '', { do: 'create', topic: name }) },
              'New sink',
            ),
          ),
      ),
      error ? problem(error) : null,
      value?.sinks.length === 0 &&
        h(
          'p',
          { class: 'empty' },
          'No sink delivers these rows to a database, to files, to a webhook or to devices.',
        ),
      h(
        'ul',
        { class: 'readers' },
        value?.sinks.map((s) =>
          h(
            'li',
            { key: s.name },
            h('p', {}, h('a', { class: 'm', href: href('sinks') }, s.name), sinkState(s)),
            h('p', {}, h('small', {}, kinds[s.kind]), h('small', {}, 'Lag: ', sinkLag(s))),
            sinkTrouble(s),
          ),
        ),
      ),
    );
  }

  /** @param {Topic} t */
  function readers(t) {
    const list = t.readers.filter((r) => r.kind !== 'sink' || !may('list_sinks'));
    return h(
      'section',
      { class: 'sheet', 'aria-label': 'Readers' },
      h('h2', {}, may('list_sinks') ? 'Other readers' : 'Readers'),
      !list.length &&
        h(
          'p',
          { class: 'empty' },
          may('list_pipelines')
            ? 'No consumer group or pipeline reads this topic.'
            : 'None of your consumer groups reads this topic.',
        ),
      h(
        'ul',
        { class: 'readers' },
        list
          .slice(0, 50)
          .map((r) =>
            h(
              'li',
              { key: `${r.kind} ${r.name}` },
              h(
                'p',
                {},
                h(
                  'span',
                  {},
                  h('span', { class: 'm' }, r.name),
                  ' ',
                  h('small', {}, READERS[r.kind]),
                ),
                h('small', {}, `Lag: ${count(r.lag)}`),
              ),
            ),
          ),
      ),
      list.length > 50 && h('p', { class: 'empty' }, `and ${count(list.length - 50)} more`),
    );
  }

  const reload = repeat(
    signal,
    () => get(path`topics/${name}`, { signal }),
    ({ value }) => {
      if (value) changed((state.topic = value)); // the chart reports a topic that cannot be read
      redraw();
    },
    10_000,
  );
  if (may('list_sinks'))
    repeat(
      signal,
      () => get('sinks', { query: { topic: name }, signal }),
      (reading) => {
        state.sinks = reading;
        redraw();
      },
    );
  return node;
}
