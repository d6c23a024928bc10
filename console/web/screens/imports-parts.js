// What both imports share.

import { dayOf, json, ms } from '../base/format.js';
import { h } from '../base/nodes.js';

/** @typedef {import('../base/nodes.js').Child} Child */

/** @param {string} hint @param {(file: File | undefined) => void} choose */
export function fileField(hint, choose) {
  const input = h('input', {
    type: 'file',
    'aria-describedby': 'file-hint',
    // Without this, the browser would not report that the same file was corrected and chosen again.
    click(e) {
      e.currentTarget.value = '';
      choose(undefined);
    },
    change: (e) => choose(e.currentTarget.files[0]),
  });
  return h('div', {}, h('label', {}, 'File', input), h('small', { id: 'file-hint' }, hint));
}

/** Copies a file into memory, so that the import gets the bytes that the preview has shown. @param {File} file */
export const bytesOf = async (file) => new Blob([await file.arrayBuffer()]);

/** @param {string} label @param {boolean} checked @param {(on: boolean) => void} change */
export const check = (label, checked, change) =>
  h(
    'label',
    { class: 'check' },
    h('input', { type: 'checkbox', checked, change: (e) => change(e.currentTarget.checked) }),
    ` ${label}`,
  );

/** @param {unknown} value */
export function cellText(value) {
  if (value === undefined || value === null) return '–';
  return typeof value === 'string' ? value : json(value, { longest: 100 });
}

/** @param {string} label @param {Child[]} titles @param {Child[][]} rows */
export function table(label, titles, rows) {
  /** @param {'th' | 'td'} tag @param {Child[]} cells */
  const row = (tag, cells) => h('tr', {}, ...cells.map((cell) => h(tag, {}, cell)));
  const body = rows.map((cells) => row('td', cells));

  return h(
    'div',
    { class: 'scroll', tabindex: 0, role: 'group', 'aria-label': label },
    h('table', { class: 'whole' }, h('thead', {}, row('th', titles)), h('tbody', {}, body)),
  );
}

/** @param {string[]} texts */
export const warningList = (texts) => texts.map((text) => h('p', { class: 'problem yet' }, text));

/** @param {string} at */
export const day = (at) => dayOf(ms(at), 0); // seen from 1970, a date has its year
