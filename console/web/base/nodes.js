// Nodes without strings that are parsed: what a device sends can only become text.
//
// h and s make elements; draw(parent, () => children) makes the parent's children like those
// that a function returns. It keeps the nodes that are there and changes what differs, so a
// press that began before a drawing still ends on its node, and focus, selection and typed
// text stay. Children are matched by their `key` attribute, else by their place among the arguments,
// so `error && h(…)` moves nothing that follows it.
//
//   draw(list, () => devices.map((d) => h('li', { key: d.id, click: () => open(d) }, d.id)));
//
// What h returns within a drawing is only a description: it may be put in, or the node that is
// there becomes like it. So listeners use event.currentTarget or the state, not a variable. A
// node that was made outside of a drawing, or by keep, such as a chart, is put in as it is.

const SVG = 'http://www.w3.org/2000/svg';
/** Characters of one text that are shown; whoever needs all copies or saves the value. */
const LONGEST = 10_000;
const hidden = /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u00ad\u061c\u180e\u200b-\u200f\u2028-\u202e\u2060-\u206f\ufeff\ufff9-\ufffb\ud800-\udfff]|[\u{e0000}-\u{e007f}]/gu;

/** Makes control and direction characters visible and cuts what is too long, saying its size.
 * h and s do it to each text and title that they get.
 * @param {unknown} value @param {number} [longest] in characters */
export function visible(value, longest = LONGEST) {
  let text = typeof value === 'string' ? value : String(value);
  const all = text.length;
  if (all > longest) text = text.slice(0, longest).replace(/[\ud800-\udbff]$/, '');
  text = text.replace(hidden, (c) => {
    const code = /** @type {number} */ (c.codePointAt(0));
    return code < 0x20 ? String.fromCharCode(0x2400 + code) : code === 0x7f ? '\u2421' : `‹U+${code.toString(16).toUpperCase().padStart(4, '0')}›`;
  });
  return all > longest ? `${text}… (truncated from ${all.toLocaleString('en-US')} characters)` : text;
}

/**
 * @typedef {string | number | boolean | null | undefined | Node} Leaf
 * @typedef {Leaf | Leaf[]} Some
 * @typedef {Leaf | Some[]} More
 * @typedef {Leaf | (Leaf | More[])[]} Child lists in lists, as map gives them; false, true, null and undefined are left out
 * @typedef {(event: any) => void} Listener
 * @typedef {{ [name: string]: string | number | boolean | null | undefined | Listener | Record<string, string | number> }} Attributes
 *   A function listens to the event of that name. `style` is an object of properties, custom
 *   ones too: the content policy forbids the attribute. `key` matches nodes between drawings.
 * @typedef {HTMLElement | SVGElement} El
 * @typedef {{ key: unknown, given: Attributes, listeners: Map<string, Listener>, drawn: boolean, waiting?: [Attributes, Place[]] }} Made
 *   waiting: attributes and children of a description
 * @typedef {[key: unknown, node: Node | string]} Place a child with what it is matched by
 */
const MADE = Symbol('made');
/** @param {Node | string} node @returns {Made | undefined} */
const made = (node) => /** @type {any} */ (node)[MADE];
const KEY = Symbol('key');
let drawing = false;

/** @template {keyof HTMLElementTagNameMap} K @param {K} tag @param {Attributes} [attributes] @param {Child[]} children @returns {HTMLElementTagNameMap[K]} */
export const h = (tag, attributes, ...children) => make(document.createElement(tag), attributes, children);
/** h for SVG. @template {keyof SVGElementTagNameMap} K @param {K} tag @param {Attributes} [attributes] @param {Child[]} children @returns {SVGElementTagNameMap[K]} */
export const s = (tag, attributes, ...children) => make(document.createElementNS(SVG, tag), attributes, children);

/** @template {El} E @param {E} node @param {Attributes} attributes @param {Child[]} children */
function make(node, attributes = {}, children) {
  /** @type {any} */ (node)[MADE] = { key: attributes.key, given: {}, listeners: new Map(), drawn: drawing, waiting: [attributes, nodes(children)] };
  return drawing ? node : /** @type {E} */ (real(node));
}

/** @param {Child[]} children @param {string} [list] place of the list that they are in @param {Place[]} [all] */
function nodes(children, list = '', all = []) {
  children.forEach((c, i) => {
    if (Array.isArray(c)) nodes(c, `${list}:${i}`, all);
    else if (c instanceof Node) all.push([made(c)?.key ?? `${list}:${i}`, c]);
    else if (c != null && typeof c !== 'boolean' && c !== '') all.push([`${list}:${i}`, visible(c)]);
  });
  return all;
}

/** Makes a description the node that it describes. @param {Node | string} node @returns {Node} */
function real(node) {
  if (typeof node === 'string') return document.createTextNode(node);
  const m = made(node);
  if (!m?.waiting) return node;
  const [attributes, children] = m.waiting, element = /** @type {El} */ (node);
  m.waiting = undefined;
  element.prepend(...children.map(([key, c]) => keyed(key, real(c))));
  give(element, m, attributes); // after the options of a select, of which one is its value
  return node;
}

/** @param {unknown} key @param {Node} node */
function keyed(key, node) {
  /** @type {any} */ (node)[KEY] = key;
  return node;
}

/** Changes what differs from the attributes given before; what the user changed since, such as
 * the text of a field, stays. @param {El} node @param {Made} m @param {Attributes} attributes */
function give(node, m, attributes) {
  for (const name in { ...m.given, ...attributes }) {
    const value = attributes[name], before = m.given[name];
    if (value === before || name === 'key') continue;
    if (typeof value === 'function') {
      if (!m.listeners.has(name)) node.addEventListener(name, (e) => m.listeners.get(name)?.call(node, e));
      m.listeners.set(name, value);
    } else if (typeof before === 'function') {
      m.listeners.set(name, () => {});
    } else if (name === 'style') {
      const style = /** @type {Record<string, string>} */ (value ?? {}), old = /** @type {Record<string, string>} */ (before ?? {});
      for (const p in old) if (!(p in style)) node.style.removeProperty(p);
      for (const p in style) if (old[p] !== style[p]) node.style.setProperty(p, String(style[p]));
    } else if (name === 'value' || name === 'checked' || name === 'indeterminate') {
      /** @type {any} */ (node)[name] = value ?? '';
    } else if (value == null || (value === false && !name.startsWith('aria-'))) {
      node.removeAttribute(name);
    } else {
      const text = value === true && !name.startsWith('aria-') ? '' : String(value);
      node.setAttribute(name, name === 'title' || name === 'aria-label' ? visible(text, 500) : text);
    }
  }
  m.given = attributes;
}

/** Makes the children of a node like those that f returns. With `reuse`, a child whose key is new takes the node of one
 * that goes away, unless that has the focus: for rows that hold nothing typed, of which scrolling changes all.
 * @param {Element} parent @param {() => Child} f @param {boolean} [reuse] */
export function draw(parent, f, reuse) {
  const next = within(true, () => nodes([f()]));
  within(false, () => fit(parent, next, reuse));
}

/** Makes a node that stays itself, wherever it is made. @template T @param {() => T} f */
export const keep = (f) => within(false, f);

/** @template T @param {boolean} mode @param {() => T} f */
function within(mode, f) {
  const outer = drawing;
  drawing = mode;
  try {
    return f();
  } finally {
    drawing = outer;
  }
}

/** Nodes stay where they are unless their order changed: one that moves loses its focus and the
 * press on it. @param {Element} parent @param {Place[]} next @param {boolean} [reuse] */
function fit(parent, next, reuse = false) {
  const keyOf = (/** @type {any} */ node) => node[KEY];
  let at = parent.firstChild, n = 0;
  // Mostly the children are those of before.
  for (; at && n < next.length && keyOf(at) === next[n][0] && (at === next[n][1] || become(at, next[n][1])); n++) at = at.nextSibling;
  if (!at && n === next.length) return;
  const rest = next.slice(n), there = [...parent.childNodes].slice(n);
  const old = new Map(there.map((c) => [keyOf(c), c]));
  const wanted = new Set(rest.map(([key]) => key)), used = new Set(rest.map(([, c]) => c));
  const goes = (/** @type {Node} */ c) => !used.has(c) && !wanted.has(keyOf(c));
  const spare = reuse ? there.filter((c) => goes(c) && !c.contains(document.activeElement)) : [];
  for (const [key, want] of rest) {
    // Among spare ones the one that stands here.
    const before = old.get(key) ?? (spare.length ? spare.splice(Math.max(0, spare.indexOf(/** @type {ChildNode} */ (at))), 1)[0] : undefined);
    while (at && at !== before && goes(at)) at = at.nextSibling;
    const free = before && !used.has(before), node = keyed(key, free && become(before, want) ? before : real(want));
    used.add(node);
    if (node !== at) {
      if (node.parentNode === parent && 'moveBefore' in parent) /** @type {any} */ (parent).moveBefore(node, at);
      else parent.insertBefore(node, at);
    }
    if (at && (node === at || (free && before === at))) at = at.nextSibling;
  }
  for (const c of there) if (!used.has(c)) c.remove();
}

/** Reports whether the old node is of the kind wanted, and has been made like it.
 * @param {Node} old @param {Node | string} want */
function become(old, want) {
  if (typeof want === 'string') {
    if (old.nodeType !== Node.TEXT_NODE) return false;
    if (old.nodeValue !== want) old.nodeValue = want;
    return true;
  }
  const m = made(old), next = made(want);
  if (!m?.drawn || !next?.waiting || old.nodeName !== want.nodeName) return false;
  fit(/** @type {Element} */ (old), want.firstChild ? [...next.waiting[1], ...nodes([...want.childNodes], '+')] : next.waiting[1]);
  give(/** @type {El} */ (old), m, next.waiting[0]);
  return true;
}
