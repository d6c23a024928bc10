// The labelled controls of the builder's forms.

import { h } from '../base/nodes.js';

/** @typedef {[value: string, text: string]} Option */
/** @typedef {import('../base/nodes.js').Attributes} Attributes */

/** Wraps a control in its label. A label in parentheses is for screen readers only. @param {string} label @param {(attributes: Attributes) => HTMLElement} control */
function labelled(label, control) {
  const unseen = /^\((.*)\)$/s.exec(label)?.[1];
  return unseen
    ? control({ 'aria-label': unseen })
    : h('label', { key: label }, h('span', {}, label), control({}));
}

/** @param {string} label @param {string} value @param {Option[]} options @param {(value: string) => void} set */
export const choice = (label, value, options, set) =>
  labelled(label, (named) =>
    h(
      'select',
      { ...named, value, change: (e) => set(e.currentTarget.value) },
      // The options may arrive after the value.
      options.map(([v, text]) => h('option', { key: v, value: v, selected: v === value }, text)),
    ),
  );

/** @param {string} label @param {string | number | undefined} value @param {(text: string) => void} set @param {Attributes} [attributes] */
export const entry = (label, value, set, attributes) =>
  labelled(label, (named) =>
    h(attributes?.rows ? 'textarea' : 'input', {
      ...named,
      value: value ?? '',
      autocomplete: 'off',
      spellcheck: 'false',
      input: (e) => set(e.currentTarget.value),
      ...attributes,
    }),
  );

/** @param {string} label @param {boolean} checked @param {(checked: boolean) => void} set */
export const check = (label, checked, set) =>
  h(
    'label',
    { key: label, class: 'check' },
    h('input', { type: 'checkbox', checked, change: (e) => set(e.currentTarget.checked) }),
    ` ${label}`,
  );

/** @param {string} name @param {() => void} click */
export const removeButton = (name, click) =>
  h('button', { type: 'button', class: 'drop', 'aria-label': name, title: name, click }, '×');

/** @param {string} legend @param {import('../base/nodes.js').Child[]} children */
export const group = (legend, ...children) =>
  h(
    'fieldset',
    { key: legend },
    h('legend', {}, legend),
    h('div', { class: 'pairs' }, ...children),
  );
