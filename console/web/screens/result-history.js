// How long the history keeps a topic's rows, and the form that changes this setting.

import { get, path } from '../base/api.js';
import { span } from '../base/format.js';
import { h } from '../base/nodes.js';
import { operand, problem, said } from '../base/parts.js';
import { may } from '../base/rights.js';

/**
 * Returns the function that saves a form with one setting of a topic. Call it when the form opens.
 * @param {import('../api').TopicDetail} topic @param {'retention' | 'history'} setting
 * @returns {(value: string, question: import('./resource-edit.js').Question | false) => Promise<unknown>}
 */
export function topicSaver(topic, setting) {
  const to = path`topics/${topic.topic}`;
  const read = async () => (await get(to))[setting];
  const loading = import('./resource-edit.js').then((m) =>
    m.saverOf('topic', topic.topic, topic[setting], read),
  );
  return async (value, question) =>
    (await loading)('PATCH', to, { body: { [setting]: value }, question });
}

/**
 * @param {() => import('../api').TopicDetail} topic returns the current topic
 * @param {() => void} redraw
 * @param {() => void} reload gets the topic again
 */
export function historyFact(topic, redraw, reload) {
  const state = {
    /** The text of the field, or null while the form is closed. */
    text: /** @type {string | null} */ (null),
    save: /** @type {ReturnType<typeof topicSaver> | null} */ (null),
    error: /** @type {unknown} */ (null),
  };

  /** @param {string | null} text */
  function edit(text) {
    Object.assign(state, { text, error: null });
    if (text !== null) state.save = topicSaver(topic(), 'history');
    redraw();
    requestAnimationFrame(() => document.getElementById('history-keep')?.focus());
  }

  /** @param {Event} e */
  async function submit(e) {
    e.preventDefault();
    const history = (state.text ?? '').trim(),
      { topic: name, history: before } = topic(),
      off = history === 'off';
    const question = Boolean(before) &&
      (off || span(history) < span(before)) && {
        title: off ? `Delete the history of ${name}?` : `Shorten the history of ${name}?`,
        words: off
          ? 'All rows in the history are deleted permanently. The topic keeps its own rows.'
          : `Rows that are older than ${history} are deleted from the history permanently.`,
        action: off ? 'Delete the history' : 'Shorten the history',
        command: ['topic', 'set', operand(name), '--history', history],
      };
    try {
      await state.save?.(history, question);
      said.set(`Changed the history of ${name}`);
      edit(null);
      reload();
    } catch (failure) {
      state.error = failure;
      redraw();
    }
  }

  const value = () => [
    topic().history ?? 'off',
    ' ',
    may('set_topic') &&
      !topic().compacted &&
      state.text === null &&
      h('button', { type: 'button', click: () => edit(topic().history ?? '') }, 'Change history'),
  ];

  const form = () =>
    state.text !== null &&
    h(
      'form',
      { class: 'call', submit },
      h(
        'label',
        {},
        'Keep the history for',
        h('input', {
          id: 'history-keep',
          value: state.text,
          required: true,
          autocomplete: 'off',
          'aria-describedby': 'history-hint',
          input: (e) => {
            state.text = e.currentTarget.value;
          },
        }),
      ),
      h(
        'small',
        { id: 'history-hint' },
        'A duration such as 365d, or off. SQL queries find the rows in the history after the retention has passed.',
      ),
      state.error ? problem(state.error) : null,
      h(
        'div',
        { class: 'end' },
        h('button', { type: 'button', click: () => edit(null) }, 'Cancel'),
        h('button', { class: 'go', type: 'submit' }, 'Save'),
      ),
    );

  return { value, form };
}
