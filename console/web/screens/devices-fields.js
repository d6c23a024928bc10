// What twins and latest values hold, by path: for columns, counts, completion, and whether a device does as desired.
// Names come from devices, so all of them, `__proto__` included, are looked up as own members.

import { quoted } from '../base/format.js';

/** @typedef {string[]} Path names from the outside in, as ['tags', 'site'] */
/** @typedef {{ path: Path, value: any }} Leaf */

/** Members of every device that conditions and columns are made of. */
export const members = ['deviceId', 'status', 'connectionState', 'lastActivityTime', 'cloudToDeviceMessageCount', 'authenticationType', 'modelId', 'version', 'statusReason', 'capabilities.iotEdge'];

/** Fields that are looked at in one document, and that a screen offers. */
export const MOST = 1000;
const DEEPEST = 32;

/** @param {any} value @returns {value is Record<string, any>} */
const isObject = (value) => typeof value === 'object' && value !== null && !Array.isArray(value);

/**
 * The number that a chart shows for a value, or NaN. A string with a leading zero or a long run of
 * digits is probably an ID. The node's charts have the same rule.
 * @param {unknown} value
 */
export function chartNumber(value) {
  const inQuotes = typeof value === 'string' && /^-?(0|[1-9]\d{0,9})(\.\d+)?$/.test(value);
  return inQuotes || typeof value === 'number' ? Number(value) : NaN;
}

/** The value at a path, undefined if there is none. @param {any} from @param {Path} path */
export function read(from, path) {
  let value = from;
  for (const name of path) {
    if (!isObject(value) || !Object.hasOwn(value, name)) return undefined;
    value = value[name];
  }
  return value;
}

/** All values below a path that are no objects, in the document's order; at most MOST. What begins with $ is the hub's own.
 * @param {any} from @param {Path} [below] @returns {Leaf[]} */
export function leaves(from, below = []) {
  /** @type {Leaf[]} */
  const found = [];
  const walk = (/** @type {any} */ value, /** @type {Path} */ path) => {
    const names = isObject(value) && path.length - below.length < DEEPEST ? Object.keys(value).filter((name) => !name.startsWith('$')) : [];
    if (!names.length) {
      if (path.length > below.length) found.push({ path, value });
      return;
    }
    for (const name of names) {
      if (found.length >= MOST) return;
      walk(value[name], [...path, name]);
    }
  };
  walk(read(from, below), below);
  return found;
}

/** A path as queries have it: `tags.site`, `tags.[[a b]]`. @param {Path} path */
export const write = (path) => path.map((name) => (/^[A-Za-z_][\w-]*$/.test(name) ? name : `[[${name}]]`)).join('.');

/** A path for people. Only a name with a dot needs brackets to be unambiguous. @param {Path} path */
export const label = (path) => path.map((name) => (name.includes('.') || !name ? `[[${name}]]` : name)).join('.');

/** Reports whether a field, as queries have it, is a latest value. @param {string} field */
export const isLatest = (field) => /^latest(\.|$)/i.test(field);

/** Reports whether a field's name suggests an ID, a counter or a time, and not something that the device measures. @param {string} name */
export const isBookkeeping = (name) => /(^|[._])(id|n|seq|sequence|ts|at|time|date|timestamp)$|[a-z](Id|ID|At|Time|Date|Timestamp)$/.test(name);

/** @param {string} text what write made @returns {Path} */
export const parse = (text) => [...text.matchAll(/\[\[(.*?)\]\]|[^.[\]]+/gs)].map((m) => m[1] ?? m[0]);

/** A value as queries have it. @param {any} value */
export const literal = (value) => (typeof value === 'string' ? quoted(value) : JSON.stringify(value));

/** Whether two values say the same, in whatever order their members are. @param {any} a @param {any} b @returns {boolean} */
export function same(a, b) {
  if (a === b) return true;
  if (typeof a !== 'object' || typeof b !== 'object' || !a || !b || Array.isArray(a) !== Array.isArray(b)) return false;
  const names = Object.keys(a);
  return names.length === Object.keys(b).length && names.every((name) => Object.hasOwn(b, name) && same(a[name], b[name]));
}

/** What a device reports for a desired path. Devices with a model answer {value, ac, av} in place of the value.
 * @param {any} twin @param {Path} path below desired */
export function reported(twin, path) {
  const value = read(twin, ['properties', 'reported', ...path]);
  return isObject(value) && Object.hasOwn(value, 'value') && Object.hasOwn(value, 'ac') ? value.value : value;
}

/** The desired property that holds an update offer. A device answers an offer instead of copying it, so an offer is never out of sync. */
export const OFFER = 'gemelloUpdate';

/** The desired properties that a device is expected to report with the same value. @param {any} twin */
const expected = (twin) => leaves(twin, ['properties', 'desired']).filter(({ path }) => path[2] !== OFFER);

/** @type {WeakMap<object, Path[]>} */
const known = new WeakMap();
/** The desired properties that a device has not taken up. @param {any} twin */
export function apart(twin) {
  let paths = known.get(twin);
  if (!paths) {
    paths = expected(twin).filter(({ path, value }) => !same(value, reported(twin, path.slice(2)))).map(({ path }) => path.slice(2));
    known.set(twin, paths);
  }
  return paths;
}

/** The fields of several twins, or of rows with latest values, by their text, most frequent first. @param {Iterable<any>} twins @returns {Map<string, { path: Path, values: Set<any>, devices: number }>} */
export function fields(twins) {
  /** @type {ReturnType<typeof fields>} */
  const all = new Map();
  for (const twin of twins) {
    for (const section of [['latest'], ['tags'], ['properties', 'reported'], ['properties', 'desired']]) {
      for (const { path, value } of leaves(twin, section)) {
        if (path.some((name) => !name || /\](\]|$)/.test(name))) continue; // a query cannot name this field
        const text = write(path), field = all.get(text) ?? { path, values: new Set(), devices: 0 };
        if (!field.devices++) {
          if (all.size >= MOST) continue;
          all.set(text, field);
        }
        if (field.values.size < 20 && typeof value !== 'object') field.values.add(value);
      }
    }
  }
  return new Map([...all].sort(([, a], [, b]) => b.devices - a.devices));
}

/** The condition that holds for devices which have not taken up a desired property, by what these twins desire; '' if they
 * desire nothing. Lists can't be compared by a query. @param {Iterable<any>} twins */
export function lagging(twins) {
  /** @type {Map<string, string>} */
  const terms = new Map();
  for (const twin of twins) {
    for (const { path, value } of expected(twin)) {
      if (typeof value === 'object' && value !== null) continue;
      const name = write(path.slice(2));
      if (terms.has(name) || terms.size >= 40) continue;
      const answer = read(twin, ['properties', 'reported', ...path.slice(2)]);
      const [d, r] = [`properties.desired.${name}`, `properties.reported.${name}${isObject(answer) ? '.value' : ''}`];
      terms.set(name, `IS_DEFINED(${d}) AND (NOT IS_DEFINED(${d} = ${r}) OR ${d} != ${r})`);
    }
  }
  return [...terms.values()].join(' OR ');
}

const words = ['AND', 'OR', 'NOT', 'IN', 'NIN', 'IS_DEFINED(', 'IS_NULL(', 'IS_BOOL(', 'IS_NUMBER(', 'IS_STRING(', 'IS_OBJECT(', 'ARRAY_CONTAINS(', 'STARTSWITH(', 'ENDSWITH(', 'CONTAINS(', 'LENGTH(', 'LOWER(', 'UPPER('];
const clauses = ['SELECT', 'FROM devices', 'FROM devices.modules', 'WHERE', 'GROUP BY', 'TOP', 'COUNT()', 'AVG(', 'MIN(', 'MAX(', 'SUM('];

/** What may follow in a condition or query. @param {ReturnType<typeof fields>} all @param {string} word @param {string} before
 * @returns {import('../base/editor.js').Suggestion[]} */
export function complete(all, word, before) {
  const low = word.toLowerCase();
  const compared = /([\w.[\] -]*[\w\]])\s*(?:!?=|<>|[<>]=?|\bIN\s*\[[^\]]*?)\s*('?)$/i.exec(before);
  const field = compared && all.get(compared[1].trim().split(/\s+(?![^[]*\]\])/).pop() ?? '');
  if (field) {
    const texts = [...field.values].map((v) => literal(v)).filter((t) => t.replace(/^'/, '').toLowerCase().startsWith(low));
    return texts.map((text) => ({ text: compared[2] ? text.slice(1) : text, detail: 'existing value' }));
  }
  const named = [...members.map((text) => ({ text, detail: '' })), ...[...all].map(([text, f]) => ({ text, detail: f.values.size ? `e.g. ${literal([...f.values][0]).slice(0, 20)}` : '' }))];
  return [
    ...named.filter((s) => s.text.toLowerCase().startsWith(low)),
    ...[...words, ...(/^\s*s/i.test(before + word) ? clauses : [])].filter((w) => w.toLowerCase().startsWith(low)).map((text) => ({ text, detail: '' })),
    ...named.filter((s) => low.length > 1 && !s.text.toLowerCase().startsWith(low) && s.text.toLowerCase().includes(low)),
  ];
}
