// Tables of any length: only the rows in sight are nodes.
//
//   const table = rows({ label: 'Devices', signal, key: (d) => d.deviceId,
//     columns: [{ title: 'device', width: '2fr' }, { title: 'state', width: '96px' }],
//     cells: (d) => [h('a', { href: href('devices', d.deviceId) }, d.deviceId), d.status],
//     open: (d) => go('devices', d.deviceId) });
//   page.append(table.node); table.show(devices);
//
// A press or j, k and the arrows choose a row, Enter opens it. On narrow screens the first two
// columns are left. The class `dense` makes rows of 24 px, for records.

import { draw, h, keep } from './nodes.js';
import { keys } from './keys.js';
import { onceAFrame } from './state.js';

let tables = 0;

/** @param {Event} e */
const isOnLink = (e) => e.target instanceof Element && e.target.closest('a') !== null;

/**
 * @template T
 * @typedef {object} Table
 * @property {string} label
 * @property {AbortSignal} signal
 * @property {{ title: import('./nodes.js').Child, width: string, class?: string, sort?: string }[]} columns widths as in grid-template-columns, and sort as in aria-sort
 * @property {(item: T, index: number) => import('./nodes.js').Child[]} cells
 * @property {(item: T) => unknown} [key] what an item is known by; without it its place
 * @property {(item: T, index: number) => string} [mark] a class for the row
 * @property {(item: T, index: number) => void} [choose]
 * @property {(item: T, index: number) => void} [open]
 * @property {(first: number, last: number) => void} [seen] which rows are in sight, to load them
 * @property {boolean} [dense]
 */

/** @template T @param {Table<T>} o */
export function rows(o) {
  const height = o.dense ? 24 : 28, id = `table-${++tables}`;
  /** @type {{ length: number, [i: number]: T | undefined }} */
  let items = [];
  /** @type {Table<T>['columns']} */
  let columns = [];
  let chosen = -1;
  /** @type {unknown} */
  let chosenKey;
  // Where one has scrolled to, and how high the table is. Asked for while rows change, they would have the browser lay the page out once more.
  let top = 0, room = 0;
  /** A press on a row is under way. */
  let held = false;
  /** @param {number} i @returns {any} */
  const keyOf = (i) => { const item = items[i]; return item !== undefined && o.key ? o.key(item) : i; };

  const [head, body, node] = keep(() => {
    const titles = h('div', { class: 'head', role: 'row', 'aria-rowindex': 1 }), rest = h('div', { class: 'body', role: 'rowgroup' });
    return [titles, rest, h('div', { class: o.dense ? 'rows dense' : 'rows', role: 'grid', 'aria-label': o.label, tabindex: 0, keydown: press, scroll: () => { top = node.scrollTop; redraw(); } }, h('div', { role: 'rowgroup', class: 'top' }, titles), rest)];
  });

  function paint() {
    const first = Math.max(0, Math.floor(top / height) - 6);
    const last = Math.min(items.length, Math.ceil((top + room) / height) + 6);
    if (last > first) o.seen?.(first, last - 1);
    draw(body, () => Array.from({ length: Math.max(0, last - first) }, (_, n) => {
      const i = first + n, item = items[i];
      return h('div', {
        key: keyOf(i), id: `${id}-${i}`, role: 'row', 'aria-rowindex': i + 2, 'aria-selected': i === chosen, style: { top: `${i * height}px` },
        class: `${i % 2 ? 'odd' : ''} ${item !== undefined && o.mark ? o.mark(item, i) : ''}`,
        // A row is chosen at the press, because another item may be here when the press ends. A press on
        // a link waits for its click, because a choice can open details that move the link away.
        pointerdown: (e) => { held = true; if (!isOnLink(e)) choose(i); },
        click: (e) => { if (isOnLink(e)) choose(i); },
        dblclick: () => item !== undefined && o.open?.(item, i),
      }, item === undefined ? h('span', { role: 'gridcell' }, '…') : o.cells(item, i).map((c, n) => h('span', { role: 'gridcell', class: columns[n]?.class }, c)));
    }), !held); // else the press would end on another item
    node.setAttribute('aria-activedescendant', chosen >= first && chosen < last ? `${id}-${chosen}` : '');
  }
  const redraw = onceAFrame(o.signal, paint);
  /** @param {number} to */
  function scrollTo(to) {
    node.scrollTop = to;
    top = node.scrollTop;
  }

  /** @param {number} i */
  function choose(i) {
    if (i < 0 || i >= items.length) return;
    chosen = i;
    chosenKey = keyOf(i);
    const at = i * height, free = room - height; // the head covers one row
    if (at < top) scrollTo(at);
    else if (at + height > top + free) scrollTo(at + height - free);
    const item = items[i];
    if (item !== undefined) o.choose?.(item, i);
    redraw();
  }
  const open = () => { const item = items[chosen]; if (item !== undefined) o.open?.(item, chosen); };

  /** @param {KeyboardEvent} e */
  function press(e) {
    const page = Math.max(1, Math.floor(room / height) - 2);
    const to = /** @type {Record<string, number>} */ ({ ArrowDown: chosen + 1, ArrowUp: chosen - 1, PageDown: chosen + page, PageUp: chosen - page, Home: 0, End: items.length - 1 })[e.key];
    if (to !== undefined) choose(Math.min(Math.max(to, 0), items.length - 1));
    else if (e.key === 'Enter' && e.target === node) open();
    else return;
    e.preventDefault();
  }
  keys(o.signal, { j: ['Select the next row', () => choose(chosen + 1)], k: ['Select the previous row', () => choose(Math.max(0, chosen - 1))], ...(o.open && { Enter: ['Open the selected row', open] }) });
  const size = new ResizeObserver(() => { [top, room] = [node.scrollTop, node.clientHeight]; paint(); });
  size.observe(node);
  for (const end of ['pointerup', 'pointercancel']) addEventListener(end, () => { held = false; }, { capture: true, signal: o.signal });
  o.signal.addEventListener('abort', () => size.disconnect(), { once: true });

  const table = {
    node,
    /** Shows these items; undefined ones are still to come. @param {{ length: number, [i: number]: T | undefined }} next
     * @param {number} [added] how many are new at the top, so that what one reads stays in its place */
    show(next, added = 0) {
      items = next;
      if (chosen >= 0 && added) chosen += added;
      if (chosen >= 0 && o.key && keyOf(chosen) !== chosenKey) chosen = Array.prototype.findIndex.call(items, (_, i) => keyOf(i) === chosenKey);
      if (chosen >= items.length) chosen = -1;
      node.setAttribute('aria-rowcount', String(items.length + 1));
      body.style.height = `${items.length * height}px`;
      if (added && top > 0) scrollTo(top + added * height);
      redraw();
    },
    /** @param {typeof columns} next */
    columns(next) {
      columns = next;
      node.style.setProperty('--columns', next.map((c) => c.width).join(' '));
      draw(head, () => next.map((c) => h('span', { role: 'columnheader', class: c.class, 'aria-sort': c.sort }, c.title)));
      redraw();
    },
    choose, redraw,
    get chosen() { return items[chosen]; },
  };
  table.columns(o.columns);
  return table;
}
