// How long the history keeps readings. That time counts from an import, so the choice belongs beside it.

import { call, get } from '../base/api.js';
import { sentence } from '../base/editor.js';
import { counted, duration, span } from '../base/format.js';
import { h } from '../base/nodes.js';
import { confirm, problem, said } from '../base/parts.js';
import { formField } from './shared-field.js';
import { repeat } from './shared-repeat.js';

const DAY = 86_400_000;

/** @param {number} keep in ms */
const inWords = (keep) => (keep % DAY ? duration(keep) : counted(keep / DAY, 'day'));

/** Returns a function that draws the sheet. @param {AbortSignal} signal @param {() => void} redraw @param {() => void} changed */
export function keepSheet(signal, redraw, changed) {
  /** @type {import('../api').HistoryStatus | undefined} */
  let history;
  const draft = { days: '' };
  /** @type {unknown} */
  let error = null;

  const kept = () => span(history?.sources.find((s) => s.source === 'devices')?.keep);

  /** @param {{ value?: import('../api').HistoryStatus }} reading */
  function take({ value }) {
    history = value;
    redraw();
  }
  const reload = repeat(signal, () => get('history', { signal }), take, 60_000);

  /** @param {Event} e */
  async function submit(e) {
    e.preventDefault();
    const keep = Number(draft.days) * DAY;
    const question = {
      title: 'Shorten the history?',
      words: `Messages and imports that are older than ${inWords(keep)} are deleted permanently.`,
      action: 'Shorten the history',
    };
    if (keep < kept() && !(await confirm(question))) return;

    try {
      await call('PUT', 'history/keep', { body: { keep: `${keep / DAY}d` } });
      said.set(`The history is now kept for ${inWords(keep)}`);
      draft.days = '';
      error = null;
    } catch (failure) {
      error = failure;
    }
    reload();
    changed();
  }

  const form = () =>
    h(
      'form',
      { class: 'call keep', submit },
      formField(
        draft,
        'days',
        { label: 'Days to keep', changed: redraw },
        { type: 'number', min: 1, max: 36_500, required: true, placeholder: '1825' },
      ),
      h('button', { type: 'submit' }, 'Change'),
    );

  return () => {
    if (!history) return null;

    const advice = kept() < 730 * DAY ? ' To compare years, keep them for longer.' : '';
    const words = history.enabled
      ? `The hub keeps readings for ${inWords(kept())} after they arrive or are imported, and then deletes them.${advice}`
      : sentence(`the history is off: ${history.reason}`);
    return h(
      'section',
      { class: 'sheet', 'aria-label': 'History', key: 'keep' },
      h('h2', {}, 'History'),
      h('p', { class: 'body' }, words),
      history.enabled && form(),
      error ? problem(error) : null,
    );
  };
}
