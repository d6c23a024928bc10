// The ties of result topics, which say to which device or tag a row belongs. A user with a group of
// devices sees only the group's rows of a tied topic.

import { get, path } from '../base/api.js';
import { h } from '../base/nodes.js';
import { command, operand, said } from '../base/parts.js';
import { formProblem } from './form-flags.js';
import { saveChecked } from './resource-edit.js';
import { formField } from './shared-field.js';
import { repeat } from './shared-repeat.js';
import { holdsResults } from './shared-writers.js';

/** @typedef {import('../api').Topic} Topic */

/** Returns a function that draws the sheet, unless no pipeline writes a topic. @param {AbortSignal} signal @param {() => void} redraw */
export function tiesSheet(signal, redraw) {
  /** @type {Topic[]} */
  let topics = [];
  const draft = { topic: '', column: 'deviceId', tag: '' };
  /** @type {unknown} */
  let error = null;

  /** @param {{ value?: { topics: Topic[] } }} reading */
  function take({ value }) {
    topics = (value?.topics ?? []).filter((t) => t.tie || holdsResults(t));
    draft.topic ||= topics[0]?.topic ?? '';
    redraw();
  }
  const reload = repeat(signal, () => get('topics', { signal }), take, 30_000);

  function tieOf() {
    const tag = draft.tag.trim().replace(/^tags\./, '');
    return draft.column.trim() + (tag && `=tags.${tag}`);
  }

  /** @param {string} topic @param {string} tie */
  async function save(topic, tie) {
    try {
      await saveChecked('PATCH', path`topics/${topic}`, { body: { tie } });
      said.set(tie === 'off' ? `Removed the tie of ${topic}` : `Tied ${topic}`);
      error = null;
    } catch (failure) {
      error = failure;
    }
    reload();
  }

  /** @param {Topic} t */
  function row({ topic, tie }) {
    const button = { type: 'button', class: 'small', 'aria-label': `Remove tie: ${topic}` };
    const remove = h('button', { ...button, click: () => save(topic, 'off') }, 'Remove tie');
    return h(
      'tr',
      { key: topic },
      h('td', { class: 'm' }, topic),
      h('td', { class: 'wide' }, 'Tied by ', h('code', {}, tie)),
      h('td', { class: 'n stay' }, remove),
    );
  }

  /** @param {Event} e */
  function submit(e) {
    e.preventDefault();
    save(draft.topic, tieOf());
  }

  function form() {
    const options = Object.fromEntries(topics.map((t) => [t.topic, t.topic]));
    const columnHint = 'The GROUP BY column with the device ID or with a tag’s value.';
    const tagHint = 'Leave this empty if the column has the device ID.';
    return h(
      'form',
      { class: 'call', submit },
      h(
        'div',
        { class: 'three' },
        formField(draft, 'topic', { label: 'Result topic', options, changed: redraw }),
        formField(
          draft,
          'column',
          { label: 'Column', hint: columnHint, changed: redraw },
          { required: true },
        ),
        formField(draft, 'tag', { label: 'Tag in the column', hint: tagHint, changed: redraw }),
      ),
      h('div', { class: 'end' }, h('button', { type: 'submit' }, 'Tie topic')),
    );
  }

  const about = 'A user with group topics sees only the group’s rows of a tied topic.';
  return () =>
    topics.length > 0 &&
    h(
      'section',
      { class: 'sheet', 'aria-label': 'Tied topics' },
      h('h2', {}, 'Tied topics', h('small', {}, about)),
      topics.some((t) => t.tie) &&
        h('table', {}, h('tbody', {}, topics.filter((t) => t.tie).map(row))),
      form(),
      formProblem(error, { '--tie': 'Tie topic' }),
      command('topic', 'set', operand(draft.topic), '--tie', tieOf()),
    );
}
