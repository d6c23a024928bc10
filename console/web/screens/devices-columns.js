// The columns of the device list: which are shown by default, and their headings, which sort the list.

import { h } from '../base/nodes.js';
import { OFFER, isBookkeeping, isLatest, label, parse } from './devices-fields.js';
import { caption, describe, fieldRank } from './shared-types.js';

/** @typedef {import('./devices-order.js').Sort} Sort */
/** @typedef {ReturnType<typeof import('./devices-fields.js').fields>} Fields */

/** The columns that the list always has, and that can sort it. */
const FIXED = ['deviceId', 'connectionState', 'lastActivityTime'];

/** Returns the name of a field without its section. @param {string} field */
const shortName = (field) =>
  label(parse(field).slice(field.startsWith('properties.') ? 2 : 1)) || field;

/** Adds the column that sorts the list, if it is missing. @param {string[]} columns @param {Sort | null} sort */
export const withSort = (columns, sort) =>
  !sort || [...FIXED, ...columns].includes(sort.field) ? columns : [...columns, sort.field];

/** Splits the URL's list of columns. A name in `[[` and `]]` may contain a comma. @param {string} text */
export const splitColumns = (text) => text.match(/(?:\[\[.*?\]\]|[^,])+/gs) ?? [];

/**
 * Returns the columns for a user who has not chosen any: up to three latest values, with the main
 * fields of types first, and some tags or reported properties.
 * Columns that are shown already stay, so that the list keeps still.
 * @param {Fields} known @param {string[]} shown @param {import('../api').TypeSummary[]} types
 */
export function defaultColumns(known, shown, types) {
  const usable = [...known].filter(
    ([name, f]) =>
      f.values.size > 0 && f.path[2] !== OFFER && !['latest.deviceId', 'tags.label'].includes(name),
  );
  const below = (/** @type {string} */ prefix) => usable.filter(([n]) => n.startsWith(prefix));
  const rank = (/** @type {(typeof usable)[0]} */ [, { path, values }]) =>
    isBookkeeping(label(path)) ? 2 : Number(typeof [...values][0] !== 'number');
  const inType = (/** @type {(typeof usable)[0]} */ [, { path }]) =>
    fieldRank(types, path.slice(1));
  const candidates = [
    ...below('latest.').sort((a, b) => inType(a) - inType(b) || rank(a) - rank(b)),
    ...below('tags.'),
    ...below('properties.reported.'),
  ];
  // A device may repeat a tag or a property in its messages.
  const byName = new Map();
  for (const field of [...shown, ...candidates.map(([name]) => name)]) {
    if (!byName.has(shortName(field))) byName.set(shortName(field), field);
  }
  const all = [...byName.values()];
  const latest = all.filter(isLatest).slice(0, 3);
  // Labels take the room of one column.
  const room = (known.has('tags.label') ? 3 : 4) - latest.length;
  return [...latest, ...all.filter((c) => !isLatest(c)).slice(0, Math.min(3, room))];
}

/**
 * Returns a function that describes the columns for `rows`.
 * @param {(field: string) => void} sortBy
 */
export function headings(sortBy) {
  /** The buttons are reused, so that a button keeps the focus when it sorts. @type {Map<string, HTMLElement>} */
  const buttons = new Map();

  return (
    /** @type {string[]} */ chosen,
    /** @type {Sort | null} */ sort,
    /** @type {import('../api').TypeSummary[]} */ types,
  ) => {
    /** @param {string} field @param {string} text @param {string} width @param {string} [kind] @param {string} [hint] */
    function column(field, text, width, kind = '', hint = '') {
      const attributes = { type: 'button', title: `Sort by ${field}${hint}` };
      const key = `${field} ${text}`;
      const title =
        buttons.get(key) ??
        h('button', { ...attributes, click: () => sortBy(field) }, h('span', {}, text));
      buttons.set(key, title);
      const direction = sort?.descending ? 'descending' : 'ascending';
      return { title, width, class: kind, sort: sort?.field === field ? direction : undefined };
    }
    return [
      column('deviceId', 'Device', 'minmax(calc(140px + var(--label, 0px)), 1.5fr)', 'name'),
      column('connectionState', 'Status', '80px'),
      { title: 'Twin state', width: 'minmax(88px, 1.2fr)' },
      ...chosen.map((field) => {
        const short = shortName(field);
        const unique = chosen.every((other) => other === field || shortName(other) !== short);
        const plain = unique ? short : field.replace(/^properties\./, '');
        const name = isLatest(field)
          ? caption(describe(types, parse(field).slice(1)), plain)
          : plain;
        const share = name === plain ? 1.2 : 2.4;
        const least = Math.min(Math.max(92, 7 * name.length), 128);
        const width =
          name.length > 8 || isLatest(field)
            ? `minmax(${least}px, ${share}fr)`
            : 'minmax(64px, 1fr)';
        return column(field, name, width, 'chosen');
      }),
      column(
        'lastActivityTime',
        'Last activity',
        '124px',
        'n',
        '. While a device sends telemetry, the hub updates this time once per minute. The device’s page shows the exact time.',
      ),
    ];
  };
}
