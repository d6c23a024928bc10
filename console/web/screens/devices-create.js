// A new device: its id, how it signs in, and then what it connects with.

import { go } from '../base/address.js';
import { call, path } from '../base/api.js';
import { draw, h, keep } from '../base/nodes.js';
import { command, operand, problem } from '../base/parts.js';
import { onceAFrame } from '../base/state.js';
import { connecting } from './device-code.js';

/** @param {string} id proposed @param {AbortSignal} page */
export function create(id, page) {
  const closed = new AbortController(), signal = AbortSignal.any([closed.signal, page]);
  const state = { id, thumbprint: '', by: 'keys', made: false, busy: false, error: /** @type {unknown} */ (null) };
  const box = keep(() => h('dialog', { class: 'create', 'aria-label': 'Create a device', close: () => { closed.abort(); box.remove(); } }));
  /** @type {ReturnType<typeof connecting> | null} */
  let way = null;

  const paint = () => draw(box, () => (state.made ? [
    h('div', { class: 'body' }, h('h2', {}, state.id, ' is there'), h('p', {}, state.by === 'keys' ? 'It may connect. Its page fills as soon as it does.' : 'It may connect with its certificate. Its page fills as soon as it does.')),
    way?.draw(),
    h('div', { class: 'body' }, h('div', { class: 'end' }, h('button', { type: 'button', click: () => box.close() }, 'Close'), h('button', { type: 'button', class: 'go', click: () => { box.close(); go('devices', state.id); } }, 'Open its page'))),
  ] : [
    h('form', { submit },
      h('h2', {}, 'Create a device'),
      h('label', {}, 'Id', h('input', { required: true, maxlength: 128, autocomplete: 'off', spellcheck: 'false', value: state.id, input: (e) => { state.id = e.currentTarget.value.trim(); redraw(); } })),
      h('label', {}, 'It signs in with', h('select', { value: state.by, change: (e) => { state.by = e.currentTarget.value; redraw(); } }, h('option', { value: 'keys' }, 'keys, which the hub makes'), h('option', { value: 'certificate' }, 'a certificate of its own'))),
      state.by === 'certificate' && h('label', { key: 'thumbprint' }, 'Thumbprint of the certificate, SHA-1 or SHA-256', h('input', { required: true, autocomplete: 'off', spellcheck: 'false', value: state.thumbprint, input: (e) => { state.thumbprint = e.currentTarget.value.trim(); redraw(); } })),
      state.error ? problem(state.error) : null,
      h('div', { class: 'end' }, h('button', { type: 'button', click: () => box.close() }, 'Cancel'), h('button', { class: 'go', type: 'submit', disabled: state.busy }, 'Create'))),
    command('device', 'create', operand(state.id || 'ID'), ...(state.by === 'certificate' ? ['--thumbprint', state.thumbprint || 'THUMBPRINT'] : [])),
  ]));
  const redraw = onceAFrame(signal, paint);

  /** @param {Event} e */
  async function submit(e) {
    e.preventDefault();
    if (state.busy) return;
    state.busy = true;
    redraw();
    try {
      const primaryThumbprint = state.thumbprint.replace(/[\s:]/g, '').toUpperCase();
      await call('PUT', path`devices/${state.id}`, { body: state.by === 'certificate' ? { authentication: { type: 'selfSigned', x509Thumbprint: { primaryThumbprint } } } : {}, headers: { 'if-none-match': '*' }, signal });
      state.made = true;
      way = connecting({ id: state.id, module: '', signal, redraw });
    } catch (failure) {
      if (signal.aborted) return;
      state.error = failure;
    }
    state.busy = false;
    redraw();
  }

  paint();
  document.body.append(box);
  box.showModal();
  box.querySelector('input')?.focus();
  page.addEventListener('abort', () => box.close(), { once: true });
}
