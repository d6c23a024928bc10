// The controls above the result chart: what to chart, and for which time range.

import { now } from '../base/api.js';
import { PAST_TIMES, fullZoneName, pastTime, wall } from '../base/format.js';
import { h } from '../base/nodes.js';
import { NONE, fixed, isNumber, presets, statistics } from './result-choice.js';
import { inWords } from './result-names.js';
import { neighbours } from './result-steps.js';

/** @typedef {import('./result-choice.js').Choice} Choice */
/** @typedef {import('./result-choice.js').Column} Column */
/** @typedef {(query: import('../base/address.js').Query) => void} Change */

/**
 * @param {Choice} choice
 * @param {Column[]} columns
 * @param {Record<string, unknown>} example a row, which shows the text columns that hold times
 * @param {Change} change
 */
export function columnControls(choice, columns, example, change) {
  const isTime = (/** @type {Column} */ c) =>
    c.type === 'timestamptz' ||
    (c.type === 'text' && /^\d{4}-\d\d-\d\dT/.test(String(example[c.name])));
  /** @param {string} label @param {'value' | 'statistic' | 'by' | 'time'} name @param {string[][]} options */
  const select = (label, name, options) =>
    h(
      'label',
      { key: name },
      label,
      h(
        'select',
        {
          name,
          value: choice[name],
          change: (e) =>
            change({
              [name]: e.currentTarget.value,
              ...(name === 'by' && { groups: null, find: null }),
            }),
        },
        // The address may name a column that the topic no longer has.
        [
          ...new Map([
            [choice[name], choice[name]],
            ...options.map(([value, text]) => /** @type {const} */ ([value, text])),
          ]),
        ]
          .sort(
            ([a], [b]) => options.findIndex(([v]) => v === a) - options.findIndex(([v]) => v === b),
          )
          .map(([value, text]) => h('option', { key: value, value }, text)),
      ),
    );
  const named = (/** @type {(c: Column) => boolean} */ fits) =>
    columns.filter(fits).map((c) => [c.name, inWords(c.name)]);
  return h(
    'div',
    { class: 'columns' },
    select('Value', 'value', [
      ...named((c) => isNumber(c) || c.type === 'boolean'),
      [NONE, 'Number of rows'],
    ]),
    choice.value !== NONE && select('Statistic', 'statistic', Object.entries(statistics)),
    select('Group by', 'by', [
      [NONE, 'No groups'],
      ...named((c) => !isTime(c) && c.type !== 'jsonb'),
    ]),
    select('Time', 'time', [...named(isTime), [NONE, 'Window or arrival']]),
  );
}

/** @param {{ last: string }} choice @param {{ from: number, to: number }} range the range that the chart shows @param {Change} change @param {Record<string, string>} [offered] the texts of the presets */
export function rangeControls(choice, range, change, offered = presets) {
  const all = [...Object.entries(offered), ['', 'Fixed']];
  const choose = (/** @type {string} */ last) =>
    change(last ? { last, from: null, to: null } : fixed(range.from, range.to));

  const buttons = all.map(([last, text]) =>
    h(
      'button',
      {
        type: 'button',
        'aria-pressed': last === choice.last,
        title: last ? null : 'Enter a start and an end',
        click: () => choose(last),
      },
      text,
    ),
  );

  // On a phone, the buttons would fill several lines, so it has a menu instead.
  const menu = h(
    'select',
    {
      class: 'range-menu',
      'aria-label': 'Time range',
      value: choice.last,
      input: (e) => e.stopPropagation(),
      change: (e) => choose(e.currentTarget.value),
    },
    all.map(([value, text]) => h('option', { key: value, value }, text)),
  );
  return [
    h('div', { class: 'picks ranges', role: 'group', 'aria-label': 'Time range' }, buttons),
    menu,
  ];
}

/** The fields for the start and the end of a range. @param {{ from: number, to: number }} range */
export function rangeFields({ from, to }) {
  const field = (
    /** @type {string} */ label,
    /** @type {string} */ name,
    /** @type {number} */ t,
  ) =>
    h(
      'label',
      {},
      label,
      h('input', {
        name,
        title: PAST_TIMES,
        autocomplete: 'off',
        required: true,
        value: wall(t).slice(0, 19),
        input: (e) => {
          for (const input of e.currentTarget.form.elements) input.setCustomValidity('');
        },
      }),
    );
  return [field(`From (${fullZoneName()})`, 'from', from), field('To', 'to', to)];
}

/** Returns the range in a form with rangeFields. If the range is invalid, it shows why and returns null. @param {HTMLFormElement} form */
export function typedRange(form) {
  const fields = /** @type {any} */ (form.elements),
    start = pastTime(fields.from.value, now()),
    end = pastTime(fields.to.value, now());
  const mistake = isNaN(start + end) ? PAST_TIMES : 'The end must be later than the start.';
  (isNaN(start) ? fields.from : fields.to).setCustomValidity(start < end ? '' : mistake);
  return form.reportValidity() ? { from: start, to: end } : null;
}

/** The form for a fixed range. @param {{ from: number, to: number }} range @param {Change} change */
export function rangeForm({ from, to }, change) {
  /** @param {any} e */
  function submit(e) {
    e.preventDefault();
    const range = typedRange(e.currentTarget);
    if (range) change(fixed(range.from, range.to));
  }
  const size = to - from,
    [earlier, later] = neighbours({ from, to });
  /** @param {string} text @param {number} start @param {number} end */
  const move = (text, start, end) =>
    h('button', { type: 'button', click: () => change(fixed(start, end)) }, text);
  return h(
    'form',
    { class: 'bar range', key: 'range', submit },
    rangeFields({ from, to }),
    h('button', { type: 'submit' }, 'Show'),
    h(
      'span',
      { class: 'end' },
      move('Earlier', earlier, from),
      move('Later', to, later),
      move('Zoom out', from - size / 2, to + size / 2),
    ),
  );
}

/** Chooses between the newest version of each row and all versions. @param {boolean} checked @param {Change} change */
export const versionsControl = (checked, change) =>
  h(
    'label',
    { title: 'Include the rows that were replaced or withdrawn' },
    h('input', {
      type: 'checkbox',
      checked,
      input: (e) => e.stopPropagation(),
      change: (e) => change({ versions: e.currentTarget.checked ? 'all' : null }),
    }),
    ' All versions',
  );
