// Confirms the code of gemello login. The address cannot fill in the code, so a link from a stranger
// cannot get one confirmed with a single click.

import { call } from '../base/api.js';
import { h } from '../base/nodes.js';
import { empty, problem, requiredCommand } from '../base/parts.js';
import { user } from '../base/rights.js';
import { view } from '../base/state.js';

/** @param {HTMLElement} page @param {import('../base/address.js').Place} _place @param {AbortSignal} signal */
export async function open(page, _place, signal) {
  const state = { code: '', busy: false, done: false, failure: /** @type {unknown} */ (null) };
  const redraw = view(page, signal, () => [
    h('div', { class: 'title' }, h('h1', {}, 'Confirm a command line login')),
    !user.person
      ? empty(
          'Only people who use single sign-on can confirm a login. Sign out and use single sign-on, or pass your secret to commands with --token-file.',
        )
      : state.done
        ? h(
            'section',
            { class: 'sheet', role: 'status' },
            h('p', { class: 'empty' }, 'The login is confirmed. Go back to your terminal.'),
          )
        : form(),
  ]);

  function form() {
    return h(
      'section',
      { class: 'sheet' },
      h(
        'form',
        { class: 'call', submit },
        h(
          'p',
          { class: 'late' },
          h('b', {}, 'Never confirm a code that somebody else has sent you. '),
          `The terminal that shows the code can then act as ${user.person}, with the ${user.role} role. Enter only a code that you have just got by running this command yourself:`,
        ),
        requiredCommand('login'),
        h(
          'label',
          {},
          'Code',
          h('input', {
            class: 'm',
            value: state.code,
            placeholder: 'XXXX-XXXX-XXXX-XXXX',
            autocomplete: 'off',
            spellcheck: 'false',
            required: true,
            input: (e) => {
              state.code = e.currentTarget.value;
            },
          }),
        ),
        state.failure !== null && problem(state.failure),
        h('div', {}, h('button', { class: 'go', type: 'submit', disabled: state.busy }, 'Confirm')),
      ),
    );
  }

  /** @param {Event} e */
  async function submit(e) {
    e.preventDefault();
    Object.assign(state, { busy: true, failure: null });
    redraw();
    try {
      await call('POST', 'login/confirm', { body: { code: state.code }, signal });
      state.done = true;
    } catch (failure) {
      state.failure = failure;
    }
    state.busy = false;
    redraw();
  }
}
