// The side bar with the places that the user may open.
//
// A narrow window has no room for the side bar, so a button opens it as a drawer. The drawer is a
// modal dialog: the browser keeps the focus inside, closes it on Escape, and returns the focus.

import { current, href } from '../base/address.js';
import { count } from '../base/format.js';
import { draw, h, s } from '../base/nodes.js';
import { manual } from '../base/parts.js';
import { activeAlarms, alarmSummary } from './alarms.js';
import { icon } from './icons.js';
import { listedAs, menu } from './places.js';
import { followUsage, unused } from './usage.js';

/** The same width as in console.css. */
const NARROW = '(max-width: 1100px)';

const logo = () =>
  s(
    'svg',
    { width: 18, height: 18, viewBox: '0 0 14 14', fill: 'currentColor', 'aria-hidden': 'true' },
    s('path', { d: 'M2 1h4v12H2zM8 1h4v12H8z' }),
  );

/** @param {import('./places.js').Entry} entry */
function link({ name, title }) {
  const here = name === listedAs(current.value.name)?.name ? 'page' : null;
  const attributes = { href: href(name), 'aria-current': here, ...(name === 'alarms' && tally()) };
  return h('li', { key: name }, h('a', attributes, icon(name), title));
}

/** The attributes that show the number of active alarms beside their link. */
function tally() {
  const active = activeAlarms();
  if (!active) return {};
  return {
    class: alarmSummary.value.value?.unacknowledged ? 'urgent' : null,
    'data-count': count(active),
    'aria-label': `Alarms, ${count(active)} active`,
  };
}

/** @param {string} title of a group */
const foldKey = (title) => `gemello.fold.${title}`;

/** Returns the side bar's groups. The group of the current place opens by itself, until the user closes it.
 * @param {Set<string>} visited the titles of the groups that have opened by themselves @param {() => void} redraw */
const lists = (visited, redraw) =>
  menu(unused.value).map(({ title, folded, places }) => {
    if (!places.length) return null;
    const list = h('ul', { 'aria-label': title || null }, places.map(link));
    if (!title) return list;
    const chosen = localStorage.getItem(foldKey(title));
    const open = visited.has(title) || (chosen ? chosen === 'open' : !folded);
    /** @param {Event} e */
    function click(e) {
      e.preventDefault();
      visited.delete(title);
      localStorage.setItem(foldKey(title), open ? 'closed' : 'open');
      redraw();
    }
    return h('details', { open }, h('summary', { click }, title), list);
  });

/** Returns the side bar, and the button that opens it as a drawer. @param {AbortSignal} signal */
export function sidebar(signal) {
  const places = h('div', { class: 'places' });
  /** @type {Set<string>} */
  const visited = new Set();
  const redraw = () => draw(places, () => lists(visited, redraw));
  const node = h(
    'nav',
    { class: 'sidebar', 'aria-label': 'Main' },
    h(
      'div',
      { class: 'brand' },
      h('a', { class: 'mark', href: '#/' }, logo(), 'gemello'),
      h(
        'button',
        { class: 'tool menu', type: 'button', 'aria-label': 'Close menu' },
        icon('close'),
      ),
    ),
    places,
    h('div', { class: 'foot' }, manual('', [icon('manual'), 'Documentation'])),
  );
  const drawer = h('dialog', {
    class: 'drawer',
    'aria-label': 'Menu',
    close: () => {
      if (!drawer.open) drawer.replaceWith(node);
    },
    click: ({ target }) => {
      // A click on the backdrop has the dialog itself as its target.
      if (target === drawer || target.closest('a, button')) drawer.close();
    },
  });
  const currentLink = () =>
    /** @type {HTMLElement | null} */ (places.querySelector('[aria-current]'));

  function open() {
    // The close event, which puts the side bar back, comes one frame after the drawer has closed.
    if (!drawer.isConnected) node.replaceWith(drawer);
    drawer.append(node);
    drawer.showModal();
    currentLink()?.focus();
  }

  const unfolded = menu([]).flatMap((g) => (g.folded ? [] : g.places.map((p) => p.name)));
  followUsage(unfolded, signal);
  unused.watch(redraw, signal);
  current.watch(({ name }) => {
    drawer.close();
    visited.add(menu([]).find((g) => g.places.some((p) => p === listedAs(name)))?.title ?? '');
    redraw();
    // Unlike scrollIntoView, this leaves the start of the tab order at “Skip to content”.
    const here = currentLink()?.getBoundingClientRect(),
      box = places.getBoundingClientRect();
    if (here && (here.top < box.top || here.bottom > box.bottom))
      places.scrollTop += here.top - box.top;
  }, signal);
  matchMedia(NARROW).addEventListener('change', () => drawer.close(), { signal });
  const button = h(
    'button',
    {
      class: 'tool menu',
      type: 'button',
      'aria-label': 'Menu',
      'aria-haspopup': 'dialog',
      click: open,
    },
    icon('menu'),
  );
  alarmSummary.watch(({ value }) => {
    redraw();
    // A narrow window hides the side bar, so its button shows that an alarm needs attention.
    button.classList.toggle('urgent', Boolean(value?.unacknowledged));
    button.title = value?.unacknowledged ? 'Some alarms are not acknowledged' : '';
  }, signal);
  return { node, button };
}
