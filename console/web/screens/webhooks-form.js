// The form that creates, edits or deletes a webhook.
//
// The node never returns a webhook's Authorization header or the path of its URL, because both
// can be secrets. It keeps both if the shortened URL comes back unchanged and without a header.

import { call, get, path } from '../base/api.js';
import { h, keep } from '../base/nodes.js';
import { operand, problem, said } from '../base/parts.js';
import { view } from '../base/state.js';
import { confirmDeletion, saveChecked, saverOf } from './resource-edit.js';

/** @typedef {import('../api').Webhook} Webhook */

/**
 * @param {object} o
 * @param {AbortSignal} o.signal
 * @param {() => void} o.done is called after saving, deleting or cancelling
 */
export function webhookForm({ signal, done }) {
  const node = keep(() => h('section', { class: 'sheet', 'aria-label': 'Webhook settings' }));
  const form = { name: '', url: '', authorization: '' };
  const state = {
    stored: /** @type {Webhook | null} */ (null),
    removeHeader: false,
    save: saveChecked,
    error: /** @type {unknown} */ (null),
  };

  const redraw = view(node, signal, () => {
    const { stored, error } = state;
    const sameURL = form.url.trim() === stored?.url;
    return [
      h('h2', {}, stored ? `Edit webhook ${stored.name}` : 'New webhook'),
      h(
        'form',
        { class: 'call webhook', submit },
        field('name', 'Name', 'Routes refer to this webhook as webhook:NAME.', {
          required: true,
          readonly: stored !== null,
        }),
        field(
          'url',
          'URL',
          stored && sameURL && stored.url.endsWith('…')
            ? 'The path is hidden because it may contain a key. Leave this field unchanged to keep the full URL.'
            : 'The hub posts batches of messages to this URL as a JSON array.',
          { required: true, placeholder: 'https://example.com/hook' },
        ),
        field('authorization', 'Authorization header', headerHint(sameURL), {
          type: 'password',
          placeholder: 'Bearer …',
          autocomplete: 'new-password',
          disabled: state.removeHeader,
        }),
        stored?.authorized &&
          h(
            'label',
            { class: 'check' },
            h('input', {
              type: 'checkbox',
              checked: state.removeHeader,
              change: (e) => {
                state.removeHeader = e.currentTarget.checked;
                redraw();
              },
            }),
            ' Remove the stored Authorization header',
          ),
        h(
          'div',
          { class: 'end' },
          stored && h('button', { type: 'button', click: remove }, 'Delete'),
          h('button', { type: 'button', click: close }, 'Cancel'),
          h('button', { class: 'go', type: 'submit' }, stored ? 'Save' : 'Create'),
        ),
      ),
      error ? problem(error) : null,
    ];
  });

  /** @param {boolean} sameURL */
  function headerHint(sameURL) {
    if (!state.stored?.authorized)
      return 'Optional. The hub stores this value encrypted and never shows it again.';
    return sameURL
      ? 'Leave this field empty to keep the stored header.'
      : 'You changed the URL, so the stored header is removed. Enter the header again if the new URL needs it.';
  }

  /**
   * @param {keyof typeof form} name
   * @param {string} label
   * @param {string} hint
   * @param {import('../base/nodes.js').Attributes} attributes
   */
  function field(name, label, hint, attributes) {
    const id = `webhook-${name}-hint`;
    /** @param {any} e */
    const input = (e) => {
      form[name] = e.currentTarget.value;
      redraw();
    };
    return h(
      'div',
      {},
      h(
        'label',
        {},
        label,
        h('input', {
          value: form[name],
          autocomplete: 'off',
          spellcheck: 'false',
          'aria-describedby': id,
          input,
          ...attributes,
        }),
      ),
      h('small', { id }, hint),
    );
  }

  /** @param {Event} e */
  function submit(e) {
    e.preventDefault();
    const name = form.name.trim();
    act(`Saved webhook ${name}`, async () => {
      const authorization = state.removeHeader ? '' : form.authorization || undefined;
      await state.save('PATCH', 'routing', {
        body: { webhooks: [{ name, url: form.url.trim(), authorization }] },
      });
    });
  }

  async function remove() {
    const { name } = form;
    const confirmed = await confirmDeletion(path`routing/webhooks/${name}`, {
      title: `Delete webhook ${name}?`,
      words: 'The hub stops posting to this webhook. Pending messages are not delivered.',
      type: name,
      action: 'Delete',
      command: ['route', 'delete', operand(name), '--webhook'],
    });
    if (confirmed)
      act(`Deleted webhook ${name}`, () => call('DELETE', path`routing/webhooks/${name}`));
  }

  /** @param {string} success @param {() => Promise<unknown>} action */
  async function act(success, action) {
    try {
      await action();
      said.set(success);
      close();
    } catch (e) {
      state.error = e;
      redraw();
    }
  }

  /** @param {Webhook | null} webhook null for a new webhook */
  function show(webhook) {
    Object.assign(form, { name: webhook?.name ?? '', url: webhook?.url ?? '', authorization: '' });
    Object.assign(state, { stored: webhook, removeHeader: false, error: null });
    state.save = saverOf('webhook', webhook?.name, webhook?.url, async () => {
      const { webhooks } = await get('routing');
      return webhooks.find((/** @type {Webhook} */ w) => w.name === webhook?.name)?.url;
    });
    redraw();
  }

  function close() {
    show(null); // Secrets that were typed leave the page.
    done();
  }

  const focus = () => node.querySelectorAll('input')[state.stored ? 1 : 0]?.focus();
  return { node, show, focus };
}
