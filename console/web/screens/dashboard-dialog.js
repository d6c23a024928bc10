// A modal form that stays open, with its input, until it has been saved.

import { h, keep } from '../base/nodes.js';
import { problem } from '../base/parts.js';
import { view } from '../base/state.js';

/** @typedef {import('../base/nodes.js').Child} Child */
/**
 * @typedef {object} Options
 * @property {string} title
 * @property {string} action the text of the button that saves
 * @property {(redraw: () => void) => Child} fields
 * @property {() => Promise<unknown>} save the dialog shows the error if this fails
 * @property {() => Child} [aside] stands to the left of the buttons
 * @property {() => Promise<boolean>} [mayCancel]
 * @property {string} [class]
 */

/** Opens the dialog. The returned signal ends when the dialog closes. @param {Options} o */
export function formDialog(o) {
  const open = new AbortController(),
    { signal } = open;
  const state = { saving: false, error: /** @type {unknown} */ (null) };
  const box = keep(() =>
    h('dialog', {
      class: `dashboard-form ${o.class ?? ''}`,
      'aria-label': o.title,
      cancel,
      close,
    }),
  );

  function close() {
    open.abort();
    box.close();
    box.remove();
  }

  /** @param {Event} e */
  async function cancel(e) {
    e.preventDefault();
    if (!o.mayCancel || (await o.mayCancel())) close();
  }

  /** @param {Event} e */
  async function submit(e) {
    e.preventDefault();
    if (state.saving) return;
    Object.assign(state, { saving: true, error: null });
    redraw();
    try {
      await o.save();
      close();
    } catch (error) {
      Object.assign(state, { saving: false, error });
      redraw();
    }
  }

  const redraw = view(box, signal, () =>
    h(
      'form',
      { submit, 'aria-busy': state.saving },
      h('h2', {}, o.title),
      o.fields(() => redraw()),
      state.error ? problem(state.error) : null,
      h(
        'div',
        { class: 'end' },
        o.aside && h('span', { class: 'aside' }, o.aside()),
        h('button', { type: 'button', click: cancel }, 'Cancel'),
        h('button', { type: 'submit', class: 'go' }, o.action),
      ),
    ),
  );
  document.body.append(box);
  box.showModal();
  // The Back button leaves the screen, also while the dialog is open.
  addEventListener('hashchange', close, { signal });
  return { signal, redraw, close };
}
