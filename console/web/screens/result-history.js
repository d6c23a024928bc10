// How long the history keeps a topic's rows, and the form that changes this setting.

import { call, path } from '../base/api.js';
import { span } from '../base/format.js';
import { h } from '../base/nodes.js';
import { confirm, operand, problem, said } from '../base/parts.js';
import { may } from '../base/rights.js';

/**
 * @param {() => import('../api').TopicDetail} topic returns the current topic
 * @param {() => void} redraw
 * @param {() => void} reload gets the topic again
 */
export function historyFact(topic, redraw, reload) {
  const state = {
    /** The text of the field, or null while the form is closed. */
    text: /** @type {string | null} */ (null),
    error: /** @type {unknown} */ (null),
  };

  /** @param {string | null} text */
  function edit(text) {
    Object.assign(state, { text, error: null });
    redraw();
    requestAnimationFrame(() => document.getElementById('history-keep')?.focus());
  }

  /** @param {Event} e */
  async function submit(e) {
    e.preventDefault();
    const history = (state.text ?? '').trim(),
      { topic: name, history: before } = topic(),
      off = history === 'off';
    const sure =
      !before ||
      !(off || span(history) < span(before)) ||
      (await confirm({
        title: off ? `Delete the history of ${name}?` : `Shorten the history of ${name}?`,
        words: off
          ? 'All rows in the history are deleted permanently. The topic keeps its own rows.'
          : `Rows that are older than ${history} are deleted from the history permanently.`,
        action: off ? 'Delete the history' : 'Shorten the history',
        command: ['topic', 'set', operand(name), '--history', history],
      }));
    if (!sure) return;
    try {
      await call('PATCH', path`topics/${name}`, { body: { history } });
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
