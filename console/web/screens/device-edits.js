// Changes of a twin that are typed and not sent yet: the patch that they make, and where somebody
// else was faster.
//
// Each edit remembers the value that it began with. When the twin that is there has another one
// by then, the two stand against each other, and the user says which counts:
//
//   base 5, typed 2, there 5   →  sent as 2
//   base 5, typed 2, there 7   →  a conflict; “keep mine” makes 7 the base, “take theirs” drops the edit

import { read, same, write } from './devices-fields.js';

/** @typedef {import('./devices-fields.js').Path} Path */
/** @typedef {{ path: Path, text: string, base: any }} Edit path: from the twin's root, as ['tags', 'site']; base: undefined where nothing was */
/** @typedef {Map<string, Edit>} Edits by `nameOf` their path */

/** @param {Path} path */
export const nameOf = (path) => write(path);
/** Of a property without the section it is in. @param {Path} path */
export const short = (path) => write(path[0] === 'tags' ? path.slice(1) : path.slice(2));

/** What a typed text means: JSON, else the text itself; nothing removes the member. @param {string} text */
export function valueOf(text) {
  const t = text.trim();
  if (!t) return null;
  try {
    return JSON.parse(t);
  } catch {
    return t;
  }
}

/** A value as one types it. @param {any} value */
export const textOf = (value) => (value === undefined || value === null ? '' : typeof value === 'string' && same(valueOf(value), value) ? value : JSON.stringify(value));

/** Notes what was typed; a text that changes nothing takes the edit away. @param {Edits} edits @param {Path} path @param {string} text @param {any} twin */
export function edit(edits, path, text, twin) {
  const name = nameOf(path), base = edits.has(name) ? edits.get(name)?.base : read(twin, path), value = valueOf(text);
  if (value === null ? base === undefined : same(value, base)) edits.delete(name);
  else edits.set(name, { path, text, base });
}

/** The merge patch of all edits, in the order of typing. @param {Edits} edits */
export function patchOf(edits) {
  /** @type {any} */
  const patch = {};
  for (const { path, text } of edits.values()) {
    let at = patch;
    for (const [i, name] of path.entries()) {
      const value = i === path.length - 1 ? valueOf(text) : Object.hasOwn(at, name) && typeof at[name] === 'object' && at[name] !== null ? at[name] : {};
      // Not by assignment: a member may be named __proto__.
      Object.defineProperty(at, name, { value, enumerable: true, configurable: true, writable: true });
      at = value;
    }
  }
  return patch;
}

/** The edits whose place has changed since they began. @param {Edits} edits @param {any} twin */
export const conflicts = (edits, twin) => [...edits.values()].filter((e) => !same(read(twin, e.path), e.base));

/** Returns the tags in a text that has NAME=VALUE on each line. @param {string} text */
export function tagsOf(text) {
  const lines = text.split('\n').filter((line) => line.trim());
  return Object.fromEntries(lines.map((line) => {
    const [, name, value] = /^\s*([^=]+?)\s*=(.*)$/.exec(line) ?? [];
    if (!name) throw new Error(`The tag “${line}” has no value. Write each tag as NAME=VALUE.`);
    return [name, valueOf(value.trim()) ?? ''];
  }));
}
