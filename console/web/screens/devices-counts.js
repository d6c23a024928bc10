// How many devices have which value of a field. Answers that are followed whole are counted here,
// the others by the node.

import { count, counted, json } from '../base/format.js';
import { h } from '../base/nodes.js';
import { problem, waiting } from '../base/parts.js';
import { select } from './devices-answer.js';
import { isLatest, literal, parse, read } from './devices-fields.js';
import { ask } from './jobs-make.js';

const SHOWN = 40;
/** How often the devices are counted by a latest value, in ms. */
const RECOUNT = 10_000;
/** @typedef {{ value: any, devices: number }} Count value: undefined where a device has none */

/** The condition for devices that have this value. @param {string} field @param {any} value */
export function having(field, value) {
  if (value === undefined) return `NOT IS_DEFINED(${field})`;
  return value === null ? `IS_NULL(${field})` : `${field} = ${literal(value)}`;
}

/** @param {{ signal: AbortSignal, redraw: () => void, pick: (condition: string) => void, choose: (field: string) => void }} o */
export function counts(o) {
  let field = '', asked = new AbortController(), key = '';
  /** @type {Count[] | null} */
  let list = null;
  /** @type {unknown} */
  let error = null;

  /** @param {Iterable<any>} rows */
  function tally(rows) {
    /** @type {Map<string, Count>} */
    const by = new Map();
    const path = parse(field);
    for (const row of rows) {
      const value = read(row, path), text = JSON.stringify(value) ?? '';
      const one = by.get(text);
      if (one) one.devices++;
      else by.set(text, { value, devices: 1 });
    }
    return [...by.values()];
  }

  /** @param {string[]} conditions */
  async function load(conditions) {
    asked.abort();
    asked = new AbortController();
    const signal = AbortSignal.any([asked.signal, o.signal]);
    try {
      const { rows } = await ask(`${select(`${field} AS v, COUNT() AS n`, ...conditions)}\nGROUP BY ${field}`, { signal });
      list = rows.map((r) => ({ value: r.v, devices: r.n }));
      error = null;
    } catch (e) {
      if (signal.aborted) return;
      error = e;
    }
    o.redraw();
  }

  return {
    /** Counts anew where it must. @param {string} by @param {import('./devices-answer.js').Answer} answer */
    update(by, answer) {
      if (by !== field) [field, list, key] = [by, null, ''];
      if (!field || !answer.whole) return;
      if (answer.all && !isLatest(field)) {
        if (answer.rows.size >= answer.ids.length) [list, key, error] = [tally(answer.rows.values()), '', null];
        return;
      }
      const next = `${answer.conditions.join('\n')}\n${answer.length}\n${isLatest(field) && Math.floor(performance.now() / RECOUNT)}`;
      if (next === key) return;
      key = next;
      load(answer.conditions);
    },
    /** @param {string[]} fields */
    draw(fields) {
      const all = (list ?? []).toSorted((a, b) => b.devices - a.devices), most = all[0]?.devices ?? 1, rest = all.slice(SHOWN);
      return h('section', { class: 'sheet counts' },
        h('h2', {}, h('label', {}, 'Devices by ', h('select', { value: field, change: (e) => o.choose(e.currentTarget.value) }, fields.map((f) => h('option', { key: f, value: f }, f))))),
        error ? problem(error) : !list ? waiting('Counting devices')
          : h('ul', {}, all.slice(0, SHOWN).map(({ value, devices }) => h('li', { key: JSON.stringify(value) ?? '' },
            h('button', { type: 'button', title: 'Show these devices', disabled: typeof value === 'object' && value !== null, click: () => o.pick(having(field, value)) },
              h('span', {}, value === undefined ? '(not set)' : typeof value === 'string' ? value || '""' : json(value, { longest: 100 })),
              h('span', {}, count(devices)),
              h('i', { style: { '--share': devices / most } }))))),
        rest.length > 0 && h('p', { class: 'empty' }, `${counted(rest.length, 'more value')} not shown`));
    },
  };
}
