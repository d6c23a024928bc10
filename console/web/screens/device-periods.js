// The periods of a twin's tags, and the dialog that sets a tag from a time in the past.

import { call, get, now, path } from '../base/api.js';
import { sentence } from '../base/editor.js';
import { PAST_TIMES, count, fullZoneName, iso, json, pastTime } from '../base/format.js';
import { draw, h, keep } from '../base/nodes.js';
import { badge, command, operand, problem, said, time } from '../base/parts.js';
import { may } from '../base/rights.js';
import { textOf, valueOf } from './device-edits.js';
import { parse } from './devices-fields.js';
import { repeat } from './shared-repeat.js';

/** @typedef {import('../api').TagPeriod} Period */
/** @typedef {import('../api').TagPeriods} Periods */

/** How many periods the table has at first. Each press of its button doubles that number. */
const SHOWN = 100;
const TITLES = ['Value', 'Since', 'Until'];

/** Returns the time in a field, or undefined if the field is empty. If the time is invalid, the field says so. @param {HTMLInputElement} input */
function typedTime(input) {
  if (!input.value.trim()) return undefined;

  const at = pastTime(input.value, now());
  input.setCustomValidity(isNaN(at) ? PAST_TIMES : '');
  return iso(at);
}

/** @param {import('./device.js').Context} ctx @param {string} tag @param {(answer: Periods, tag: string) => void} done */
function askToBackdate({ id, module, signal, twin }, tag, done) {
  const title = `Backdate a tag of ${module ? `${id}/${module}` : id}`;
  const box = keep(() => h('dialog', { 'aria-label': title, close: () => box.remove() }));

  /** @param {any} e */
  async function submit(e) {
    e.preventDefault();
    const inputs = e.currentTarget.elements;
    const times = { since: typedTime(inputs.since), until: typedTime(inputs.until) };
    if (!e.currentTarget.reportValidity()) return;

    const names = parse(inputs.tag.value.trim());
    const tags = names.reduceRight(
      (value, name) => ({ [name]: value }),
      valueOf(inputs.value.value),
    );
    try {
      const request = { query: { module }, body: { tags, ...times }, signal };
      done(await call('PATCH', path`twins/${id}/periods`, request), names[0]);
      box.close();
    } catch (error) {
      show(error);
    }
  }

  /** @param {string} label @param {Record<string, unknown>} attributes */
  function field(label, attributes) {
    const input = (/** @type {any} */ e) => e.currentTarget.setCustomValidity('');
    return h(
      'label',
      {},
      label,
      h('input', {
        required: true,
        autocomplete: 'off',
        spellcheck: 'false',
        input,
        ...attributes,
      }),
    );
  }

  /** @param {unknown} [error] */
  const show = (error) =>
    draw(box, () =>
      h(
        'form',
        { submit },
        h('h2', {}, title),
        field('Tag', { name: 'tag', value: tag, list: 'backdated-tags' }),
        h(
          'datalist',
          { id: 'backdated-tags' },
          Object.keys(twin?.tags ?? {}).map((value) => h('option', { value })),
        ),
        field('Value', { name: 'value', placeholder: 'JSON or text; null removes the tag' }),
        field(`Since (${fullZoneName()})`, {
          name: 'since',
          placeholder: 'YYYY-MM-DD or YYYY-MM-DD hh:mm',
          title: PAST_TIMES,
        }),
        field('Until (optional)', { name: 'until', required: false, title: PAST_TIMES }),
        h(
          'small',
          {},
          'The value replaces all values of the tag in that time. Without an end, it also becomes the present value.',
        ),
        error ? problem(error) : null,
        h(
          'div',
          { class: 'end' },
          h('button', { type: 'button', click: () => box.close() }, 'Cancel'),
          h('button', { type: 'submit', class: 'go' }, 'Save'),
        ),
      ),
    );
  show();
  signal.addEventListener('abort', () => box.close(), { once: true });
  document.body.append(box);
  box.showModal();
}

/** @param {Period} period */
function row({ value, since, until, backdated }) {
  const missing = value === undefined ? 'unknown' : value === null && 'not set';
  const shown = missing
    ? h('small', {}, missing)
    : h('span', {}, typeof value === 'string' ? textOf(value) : json(value, { longest: 300 }));
  const cells = [
    [shown, backdated && [' ', badge('off', 'Backdated')]],
    since ? time(since) : h('small', {}, 'the beginning'),
    until ? time(until) : h('small', {}, 'now'),
  ];
  return h(
    'tr',
    { key: since ?? '' },
    cells.map((cell) => h('td', {}, cell)),
  );
}

/** Returns a function that draws the panel. @param {import('./device.js').Context} ctx */
export function periodsPanel(ctx) {
  const { id, module, signal } = ctx;
  /** The tags that have more than one period, each with its newest period first. @type {Map<string, Period[]>} */
  let tags = new Map();
  /** @type {unknown} */
  let error = null;
  /** Of the last backdating. @type {string[]} */
  let notes = [];
  let chosen = '';
  let limit = SHOWN;
  let presentTags = JSON.stringify(ctx.twin?.tags);

  /** @param {import('./shared-repeat.js').Reading<Periods>} answer */
  function take(answer) {
    /** @type {typeof tags} */
    const all = new Map();
    for (const period of answer.value?.periods ?? []) {
      if (!all.has(period.tag)) all.set(period.tag, []);
      all.get(period.tag)?.unshift(period);
    }

    tags = new Map([...all].filter(([, periods]) => periods.length > 1));

    for (const { replaced, periods } of answer.value?.earlier ?? []) {
      for (const period of periods) {
        const name = `${period.tag} of the device before ${replaced}`;
        tags.set(name, [period, ...(tags.get(name) ?? [])]);
      }
    }
    error = answer.error;
    ctx.redraw();
  }
  const reload = repeat(
    signal,
    () => get(path`twins/${id}/periods`, { query: { module }, signal }),
    take,
    60_000,
  );

  /** @param {string} tag */
  function choose(tag) {
    chosen = tag;
    limit = SHOWN;
    ctx.redraw();
  }

  /** @param {Periods} answer @param {string} tag */
  function backdated(answer, tag) {
    notes = answer.notes ?? [];
    said.set('Tag backdated');
    choose(tag);
    reload();
  }

  function showMore() {
    limit *= 2;
    ctx.redraw();
  }

  /** @param {string} tag */
  function table(tag) {
    const periods = tags.get(tag) ?? [];
    const button = (/** @type {string} */ name) =>
      h(
        'button',
        {
          key: name,
          type: 'button',
          'aria-pressed': name === tag,
          click: () => choose(name),
        },
        name,
      );
    const head = h('thead', {}, h('tr', {}, ...TITLES.map((title) => h('th', {}, title))));

    return [
      h(
        'div',
        { class: 'fields', role: 'group', 'aria-label': 'Tags that have changed' },
        [...tags.keys()].map(button),
      ),
      h(
        'div',
        {
          key: `tag ${tag}`,
          class: 'scroll',
          tabindex: 0,
          role: 'group',
          'aria-label': `Periods of ${tag}`,
        },
        h('table', { class: 'whole' }, head, h('tbody', {}, periods.slice(0, limit).map(row))),
      ),
      periods.length > limit &&
        h(
          'p',
          { class: 'hint' },
          `The newest ${count(limit)} of ${count(periods.length)} periods `,
          h('button', { type: 'button', click: showMore }, 'Show more'),
        ),
    ];
  }

  return () => {
    // The twin is live, so it tells when a new period begins.
    const present = JSON.stringify(ctx.twin?.tags);
    if (present !== presentTags) reload();
    presentTags = present;

    const mayBackdate = may('backdate_tags') && ctx.gone === null;
    if (!tags.size && !mayBackdate) return null;

    const [first = ''] = tags.keys();
    const tag = tags.has(chosen) ? chosen : first;
    const click = () => askToBackdate(ctx, tag, backdated);
    return h(
      'section',
      { class: 'sheet periods', 'aria-label': 'Tag periods', key: 'periods' },
      h(
        'h2',
        {},
        'Tag periods',
        mayBackdate &&
          h('span', { class: 'end' }, h('button', { type: 'button', click }, 'Backdate a tag')),
      ),
      error && ctx.gone === null ? problem(error, reload) : null,
      notes.map((text) => h('p', { key: text, class: 'note' }, sentence(text))),
      tag
        ? table(tag)
        : h(
            'p',
            { class: 'hint' },
            'No tag has changed. A backdated tag also applies to earlier readings.',
          ),
      command('twin', 'periods', operand(id), ...(module ? ['--module', module] : [])),
    );
  };
}
