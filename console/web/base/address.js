// Where one is: `#/devices/d1?at=2026-11-24T09:28:05Z`. What follows # is sent to no server. Place,
// filter and moment are all in it, so that a link shows a colleague the same.
//
//   h('a', { href: href('devices', id) }, id)      a link
//   go('telemetry', '', { where: 'temperature > 24' })      a new place
//   amend({ at: null })      the same place, seen otherwise; the screen goes on

import { Shared } from './state.js';

/** @typedef {{ name: string, id: string, rest: string[], query: URLSearchParams }} Place
 *  name: of the place, as in frame/places.js; id: what is looked at there, '' for the list; rest: further parts */

/** @param {string} hash @returns {Place} */
export function parse(hash) {
  const [way, query = ''] = hash.replace(/^#?\/?/, '').split(/\?(.*)/s);
  const [name, id = '', ...rest] = way.split('/').map((part) => {
    try {
      return decodeURIComponent(part);
    } catch {
      return part; // typed by hand, with a lone %
    }
  });
  return { name: name || 'overview', id, rest, query: new URLSearchParams(query) };
}

/** @typedef {Record<string, string | number | null | undefined>} Query empty values are left out */

/** The address of a place. @param {string} name @param {string | string[]} [id] several: id and rest @param {Query | URLSearchParams} [query] */
export function href(name, id = [], query = {}) {
  const q = new URLSearchParams(query instanceof URLSearchParams ? query : Object.entries(query).flatMap(([k, v]) => (v == null || v === '' ? [] : [[k, String(v)]])));
  return `#/${[name, ...[id].flat()].filter((part, i) => i === 0 || part !== '').map(encodeURIComponent).join('/')}${q.size ? `?${q}` : ''}`;
}

/** The place that is open. It changes when the user goes elsewhere, not by amend. */
export const current = new Shared(parse(''));

/** Opens a place. @param {string} name @param {string | string[]} [id] @param {Query} [query] */
export function go(name, id, query) {
  history.pushState(null, '', href(name, id, query));
  arrive();
}

/** Opens another address in place of the current address, which Back then skips. @param {string} to */
export function redirect(to) {
  history.replaceState(null, '', to);
  queueMicrotask(arrive);
}

/** Changes filter or moment in the address; null takes one out. @param {Query} query @param {{ step?: boolean }} [o] step: Back undoes it, and opens the screen anew */
export function amend(query, { step = false } = {}) {
  const { name, id, rest, query: q } = current.value;
  for (const [k, v] of Object.entries(query)) {
    if (v == null || v === '') q.delete(k);
    else q.set(k, String(v));
  }
  const to = href(name, [id, ...rest], q);
  if (to === location.hash) return;
  if (step) history.pushState(null, '', to);
  else history.replaceState(null, '', to);
}

/** Takes the sign-in code of a link out of the address and the history. A place begins with a slash, a code doesn't.
 * After single sign-on, the place to return to follows the code. */
export function takeCode() {
  const [, code = '', place] = /^#([^/?]+$|[\da-f]{32}(?=\/))(.*)/.exec(location.hash) ?? [];
  if (code) history.replaceState(null, '', place ? `#${place}` : href('overview'));
  return code;
}

/** Reads the address. The frame calls it when the page opens and when the user goes back. */
export const arrive = () => current.set(parse(location.hash));
