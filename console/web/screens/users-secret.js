// Shows a secret that the node returns only once.

import { h, keep } from '../base/nodes.js';
import { copy } from '../base/parts.js';

/**
 * Opens a dialog with the secret. The secret leaves the page when the dialog closes.
 * @param {string} title
 * @param {string} words what the secret is for
 * @param {string} secret
 */
export function showSecret(title, words, secret) {
  keep(() => {
    const box = h(
      'dialog',
      { class: 'once', 'aria-label': title, close: () => box.remove() },
      h(
        'div',
        { class: 'body' },
        h('h2', {}, title),
        h('p', {}, words),
        h('code', {}, secret),
        h('p', { class: 'late' }, 'Copy the secret now. It cannot be shown again.'),
        h(
          'div',
          { class: 'end' },
          h('button', { type: 'button', class: 'go', click: copySecret }, 'Copy secret'),
          h('button', { type: 'button', click: () => box.close() }, 'Close'),
        ),
      ),
    );
    document.body.append(box);
    box.showModal();
  });
  function copySecret() {
    copy(secret, 'Secret copied');
  }
}
