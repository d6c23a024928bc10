// The hub's sinks with their state and lag.
//
// Address: `sink=NAME` opens the form of a sink, and `do=create` opens an empty form, for `topic`
// or for the kind `kind`.

import { amend, href } from '../base/address.js';
import { call, get, path } from '../base/api.js';
import { sentence } from '../base/editor.js';
import { count } from '../base/format.js';
import { keys } from '../base/keys.js';
import { h } from '../base/nodes.js';
import { command, empty, operand, problem, said, waiting } from '../base/parts.js';
import { may } from '../base/rights.js';
import { view } from '../base/state.js';
import { confirmDeletion } from './resource-edit.js';
import { linksButton } from './resource-links.js';
import { repeat } from './shared-repeat.js';
import { sinkForm } from './sinks-form.js';
import { kinds, sinkLag, sinkRetry, sinkState, sinkTrouble, withoutFolder } from './sinks-state.js';
import { sinkTabs } from './sinks-tabs.js';

/** @typedef {import('./sinks-state.js').Sink} Sink */

/** The form, for other screens, which load it on demand. */
export const formOfSink = sinkForm;

/**
 * @param {HTMLElement} page
 * @param {import('../base/address.js').Place} place
 * @param {AbortSignal} signal
 */
export function open(page, place, signal) {
  const editable = may('put_sink');
  const state = {
    list: /** @type {import('./shared-repeat.js').Reading<{ sinks: Sink[] }>} */ ({}),
    error: /** @type {unknown} */ (null),
    /** What the node remarked on the sink that was saved or tested last. */
    notes: /** @type {string[]} */ ([]),
    /** The name of the sink whose test is running. */
    testing: '',
    form: /** @type {HTMLElement | null} */ (null),
  };
  let editing = new AbortController();
  if (editable) keys(signal, { n: ['Create a sink', () => edit(null)] });

  const redraw = view(page, signal, () => {
    const { value, error } = state.list;
    return [
      sinkTabs(),
      state.error || error ? problem(state.error || error) : null,
      state.notes.map((note) =>
        h('div', { class: 'problem yet', role: 'status' }, h('p', {}, sentence(note))),
      ),
      state.form,
      !value
        ? !error && waiting('Loading sinks')
        : h(
            'section',
            { class: 'sheet', 'aria-label': 'Sinks' },
            h(
              'h2',
              {},
              'All sinks',
              editable &&
                h(
                  'span',
                  { class: 'end' },
                  h(
                    'button',
                    { type: 'button', click: () => edit(null) },
                    'New sink ',
                    h('kbd', { 'aria-hidden': 'true' }, 'n'),
                  ),
                ),
            ),
            !value.sinks.length
              ? empty(
                  'There are no sinks yet. A sink delivers the rows of a topic to PostgreSQL, to files, to Kafka, to a webhook, to MQTT subscribers, or as actions to devices. An alarm sink sends alarms by e-mail or to a webhook.',
                )
              : h(
                  'div',
                  { class: 'scroll' },
                  h(
                    'table',
                    { class: 'sinks' },
                    h(
                      'thead',
                      {},
                      h(
                        'tr',
                        {},
                        ['Sink', 'State', 'Topic'].map((title) => h('th', {}, title)),
                        h(
                          'th',
                          {
                            class: 'n',
                            title:
                              'The records that are not delivered yet, and the age of the oldest',
                          },
                          'Lag',
                        ),
                        ['Delivered', 'Dead letters'].map((title) =>
                          h('th', { class: 'n', title: 'Counted since the nodes started' }, title),
                        ),
                        editable &&
                          h('th', { class: 'stay' }, h('span', { class: 'unseen' }, 'Actions')),
                      ),
                    ),
                    h('tbody', {}, value.sinks.map(row)),
                  ),
                ),
            command('sink', 'list'),
          ),
    ];
  });

  /** @param {Sink} s */
  function row(s) {
    const button = (/** @type {string} */ text, /** @type {() => void} */ click) =>
      h(
        'button',
        { type: 'button', class: 'small', 'aria-label': `${text}: ${s.name}`, click },
        text,
      );
    const post = (/** @type {string} */ verb, /** @type {string} */ done) => () =>
      act(done, () => call('POST', path`sinks/${s.name}/${verb}`));
    const source = s.definition.alarms ? 'Alarms' : `Topic ${s.topic}`;
    return h(
      'tr',
      { key: s.name },
      h(
        'td',
        { class: 'wide' },
        h('span', { class: 'm' }, s.name),
        h(
          'div',
          {},
          h('small', { class: 'secret' }, `${kinds[s.kind]}: ${withoutFolder(s, s.destination)}`),
        ),
        linksButton('sink', s.name),
      ),
      h(
        'td',
        { class: 'wide' },
        sinkState(s),
        sinkTrouble(s),
        sinkRetry(s),
        h('div', { class: 'narrow' }, `${source}, lag ${sinkLag(s)}`),
      ),
      s.definition.alarms
        ? h('td', {}, h('a', { href: href('alarms') }, 'Alarms'))
        : h('td', { class: 'm' }, h('a', { href: href('results', s.topic) }, s.topic)),
      h('td', { class: 'n' }, sinkLag(s)),
      h('td', { class: 'n' }, count(s.delivered)),
      h(
        'td',
        { class: 'n' },
        s.deadLetters
          ? h(
              'a',
              { class: 'bad', href: href('dead-letters'), title: 'Show the dead letters' },
              count(s.deadLetters),
            )
          : '0',
      ),
      editable &&
        h(
          'td',
          { class: 'n actions stay' },
          s.paused
            ? button('Resume', post('resume', `Resumed sink ${s.name}`))
            : button('Pause', post('pause', `Paused sink ${s.name}`)),
          !s.paused &&
            Boolean(s.lost) &&
            button('Clear alarm', post('resume', `Cleared the alarm of sink ${s.name}`)),
          !s.paused &&
            ['postgres', 'kafka', 'webhook'].includes(s.kind) &&
            button('Retry', post('retry', `Retrying the dead letters of sink ${s.name}`)),
          button(state.testing === s.name ? 'Testing …' : 'Test', () => test(s)),
          button('Edit', () => edit(s)),
          button('Delete', () => remove(s)),
        ),
    );
  }

  /** @param {Sink | null} sink null for a new sink */
  function edit(sink) {
    editing.abort();
    editing = new AbortController();
    amend({ sink: sink?.name, do: sink ? null : 'create' });
    const form = sinkForm({
      sink,
      topic: place.query.get('topic') ?? '',
      kind: place.query.get('kind') ?? '',
      signal: AbortSignal.any([signal, editing.signal]),
      done: close,
    });
    Object.assign(state, { form, error: null, notes: [] });
    redraw();
    requestAnimationFrame(() =>
      /** @type {HTMLElement | null} */ (form.querySelector('input:not([readonly])'))?.focus(),
    );
  }

  /** Removes the form, and with it the secrets that were typed. @param {string[]} notes */
  function close(notes) {
    editing.abort();
    Object.assign(state, { form: null, notes });
    amend({ sink: null, do: null, topic: null, kind: null });
    redraw();
    reload();
  }

  /** Sends a sample or checks the connection, and shows the answer. @param {Sink} s */
  async function test(s) {
    if (state.testing) return;
    state.testing = s.name;
    redraw();
    await act(`Tested sink ${s.name}`, async () => {
      /** @type {import('../api').TestedSink} */
      const result = await call('POST', path`sinks/${s.name}/test`).finally(() => {
        state.testing = '';
      });
      state.notes = [
        result.sent
          ? `Sent a test alarm to ${result.destination}. The answer was “${result.answer}”`
          : `The destination of sink ${s.name} works. This kind of sink gets no sample`,
        ...result.notes,
      ];
    });
  }

  /** @param {Sink} s */
  async function remove(s) {
    const to = path`sinks/${s.name}`;
    const question = {
      title: `Delete sink ${s.name}?`,
      words: 'The sink stops. What it has delivered stays where it is.',
      type: s.name,
      action: 'Delete',
      command: ['sink', 'delete', operand(s.name)],
    };
    const options = await confirmDeletion(to, question, true);
    if (options) act(`Deleted sink ${s.name}`, () => call('DELETE', to, options));
  }

  /** @param {string} success @param {() => Promise<unknown>} action */
  async function act(success, action) {
    Object.assign(state, { error: null, notes: [] });
    await action().then(
      () => said.set(success),
      (e) => (state.error = e),
    );
    redraw();
    reload();
  }

  /** Opens the form that the address names. @param {Sink[]} all */
  function openLinked(all) {
    const name = place.query.get('sink'),
      linked = all.find((s) => s.name === name);
    if (linked) edit(linked);
    else if (name) state.error = new Error(`There is no sink named “${name}”.`);
    else if (place.query.get('do') === 'create') edit(null);
  }

  const reload = repeat(
    signal,
    () => get('sinks', { signal }),
    (reading) => {
      const first = !state.list.value;
      state.list = reading;
      if (first && reading.value && editable && !state.form) openLinked(reading.value.sinks);
      redraw();
    },
  );
}
