// What the pages of device types share.

import { sentence } from '../base/editor.js';
import { h } from '../base/nodes.js';

/** @typedef {import('../base/nodes.js').Child} Child */

/** @type {Record<import('../api').TypeProblemKind, string>} */
export const problemNames = {
  wrongType: 'Wrong type',
  outOfRange: 'Out of range',
  failed: 'Expression failed',
  badTime: 'Unusable time',
  unreadable: 'Unreadable message',
  noDriver: 'No driver',
  tooLarge: 'Too large',
  tooOld: 'Too old for the latest values',
};

/** The response to the last save, until the type's page has shown it. @type {Map<string, import('../api').TypeApplied>} */
export const justSaved = new Map();

/** Draws a table. A title or a cell that is false is left out. @param {string} label @param {Child[]} titles @param {Child[][]} rows */
export function table(label, titles, rows) {
  /** @param {'th' | 'td'} tag @param {Child[]} cells */
  const row = (tag, cells) =>
    h(
      'tr',
      {},
      cells.map((cell) => cell !== false && h(tag, {}, cell)),
    );
  return h(
    'div',
    { class: 'scroll', tabindex: 0, role: 'group', 'aria-label': label },
    h(
      'table',
      {},
      h('thead', {}, row('th', titles)),
      h(
        'tbody',
        {},
        rows.map((cells) => row('td', cells)),
      ),
    ),
  );
}

/** @param {string} title @param {Child[]} children */
export const sheet = (title, ...children) =>
  h('section', { class: 'sheet', 'aria-label': title }, h('h2', {}, title), ...children);

/** Draws sentences of the node that need attention. @param {string} label @param {string[]} texts */
export const remarks = (label, texts) =>
  texts.length > 0 &&
  h(
    'section',
    { class: 'sheet problem yet', 'aria-label': label },
    texts.map((text) => h('p', {}, sentence(text))),
  );
