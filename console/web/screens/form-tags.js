// Lets the user choose devices by the value of a tag, without typing a condition.

import { h } from '../base/nodes.js';
import { leaves, literal, write } from './devices-fields.js';
import { ask } from './jobs-make.js';

/** How many tags, and how many values of each tag, the list offers. */
const MOST_TAGS = 30;
const MOST_VALUES = 100;

/** Returns the values of each tag. @param {any[]} twins */
function valuesByTag(twins) {
  /** @type {Map<string, Set<string | number | boolean>>} */
  const tags = new Map();
  for (const { path, value } of twins.flatMap((twin) => leaves(twin, ['tags']))) {
    const tag = write(path);
    if (typeof value === 'object' || tag === 'tags.label') continue;
    tags.set(tag, (tags.get(tag) ?? new Set()).add(value));
  }

  // A tag with few values, such as a building, makes the most useful groups.
  return [...tags].sort(([, a], [, b]) => a.size - b.size).slice(0, MOST_TAGS);
}

/** @param {[string, Set<string | number | boolean>]} entry */
function group([tag, values]) {
  const name = tag.slice('tags.'.length);
  const options = [...values]
    .sort((a, b) => String(a).localeCompare(String(b), 'en', { numeric: true }))
    .slice(0, MOST_VALUES)
    .map((value) => h('option', { value: `${tag} = ${literal(value)}` }, `${name}: ${value}`));
  return h('optgroup', { label: name }, options);
}

/**
 * Returns a function that draws the list, or nothing while no device has a tag.
 * @param {AbortSignal} signal @param {() => void} redraw
 */
export function tagPicker(signal, redraw) {
  /** @type {ReturnType<typeof valuesByTag>} */
  let tags = [];

  async function load() {
    tags = valuesByTag((await ask('SELECT tags FROM devices', { signal })).rows);
    redraw();
  }
  load().catch(() => {}); // the user can still type the condition

  return (/** @type {string} */ condition, /** @type {(condition: string) => void} */ pick) => {
    if (!tags.length) return null;

    const isListed = tags.some(([tag, values]) =>
      [...values].some((value) => condition === `${tag} = ${literal(value)}`),
    );
    const select = h(
      'select',
      { value: isListed ? condition : '', change: (e) => pick(e.currentTarget.value) },
      h('option', { value: '' }, 'No tag chosen'),
      tags.map(group),
    );
    return h('div', { key: 'by-tag' }, h('label', {}, 'Choose devices by tag', select));
  };
}
