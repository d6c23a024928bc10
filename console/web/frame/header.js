// The header of every screen: navigation, search box, clocks, time zone, theme, documentation and
// sign-out, and notices about the connection to the node.

import { now, signOut, skew, trouble } from '../base/api.js';
import { current, href } from '../base/address.js';
import { clock, duration, localZone, utc } from '../base/format.js';
import { allKeys, keysAct, letKeysAct } from '../base/keys.js';
import { connection } from '../base/live.js';
import { draw, h, keep, s } from '../base/nodes.js';
import { manual, said } from '../base/parts.js';
import { may, user } from '../base/rights.js';
import { onceAFrame, redrawAll } from '../base/state.js';
import { field } from './field.js';
import { silent, slowest } from './hub.js';
import { allowed } from './places.js';

const THEME = 'gemello.theme', ZONE = 'gemello.zone';

/** @param {AbortSignal} signal */
export function header(signal) {
  const ask = field(signal);
  const time = h('span', { class: 'node', title: 'The current time on the node' }), behind = h('span', { class: 'time', title: 'How far the watermark (event time) of the slowest pipeline is behind the current time' });
  const nav = h('nav', { 'aria-label': 'Pages' });
  const theme = h('select', {
    'aria-label': 'Theme', value: localStorage.getItem(THEME) ?? '',
    change: (e) => {
      localStorage.setItem(THEME, e.currentTarget.value);
      document.documentElement.dataset.theme = e.currentTarget.value;
    },
  }, [['', 'Auto theme'], ['light', 'Light'], ['dark', 'Dark']].map(([value, name]) => h('option', { value }, name)));
  utc.set(localStorage.getItem(ZONE) === 'utc');
  const zone = h('select', {
    'aria-label': 'Time zone', title: 'The time zone of all times in the console', value: utc.value ? 'utc' : '',
    change: (e) => {
      localStorage.setItem(ZONE, e.currentTarget.value);
      utc.set(e.currentTarget.value === 'utc');
      redrawAll();
    },
  }, h('option', { value: '' }, `Local (${localZone()})`), h('option', { value: 'utc' }, 'UTC'));
  const node = h('header', { class: 'frame' },
    h('a', { class: 'mark', href: href('overview') }, s('svg', { width: 18, height: 18, viewBox: '0 0 14 14', fill: 'currentColor', 'aria-hidden': 'true' }, s('path', { d: 'M2 1h4v12H2zM8 1h4v12H8z' })), 'gemello'),
    nav, may('query') && ask.node, h('div', { class: 'clocks m' }, behind, time),
    h('div', { class: 'tools' }, zone, theme,
      h('button', { class: 'shortcuts', type: 'button', 'aria-label': 'Keyboard shortcuts', title: 'Keyboard shortcuts', click: help }, '?'),
      manual('', 'Docs'),
      h('span', { class: 'user', title: `Signed in as ${user.actor}, with the role ${user.role}` }, h('span', { class: 'unseen' }, 'Signed in as '), h('b', {}, user.actor), user.role !== user.actor && h('small', {}, ` ${user.role}`)),
      h('button', { type: 'button', click: async () => { await signOut(); location.reload(); } }, 'Sign out')));
  const notice = h('div', { role: 'status' }), words = h('div', { class: 'said', role: 'status' });

  current.watch((place) => {
    draw(nav, () => allowed().map((p) => h('a', { href: href(p.name), 'aria-current': p.name === place.name ? 'page' : null }, p.title)));
    // Narrow screens have room for some of them.
    requestAnimationFrame(() => {
      const here = /** @type {HTMLElement | null} */ (nav.querySelector('[aria-current]'));
      if (here) nav.scrollLeft = here.offsetLeft - nav.offsetLeft - (nav.clientWidth - here.offsetWidth) / 2;
    });
  }, signal);

  let waitsSince = NaN, quiet = 0;
  const redraw = onceAFrame(signal, () => {
    time.textContent = clock(now());
    const lag = now() - slowest();
    behind.textContent = isFinite(lag) ? `slowest watermark −${duration(Math.max(0, lag))}` : '';
    const t = trouble.value, late = Date.now() - waitsSince > 1500, off = skew.value;
    draw(notice, () => [
      (t || late) && h('div', { class: 'notice', key: 'trouble' }, t ? `${t.words} ${t.until > Date.now() ? `Retrying in ${duration(Math.ceil((t.until - Date.now()) / 1000) * 1000)}.` : 'Retrying …'}` : 'Live updates are interrupted. Reconnecting …'),
      silent.value && !t && !late && h('div', { class: 'notice', key: 'silent' }, `The node’s status is unavailable: ${silent.value}`),
      off !== 0 && h('div', { class: 'notice', key: 'clock' }, `This computer’s clock is ${duration(Math.abs(off))} ${off > 0 ? 'behind' : 'ahead of'} the node’s clock. The console shows times by the node’s clock.`),
    ]);
  });
  connection.watch((c) => { waitsSince = c === 'connecting' ? (isFinite(waitsSince) ? waitsSince : Date.now()) : NaN; redraw(); }, signal);
  trouble.watch(redraw, signal);
  skew.watch(redraw, signal);
  silent.watch(redraw, signal);
  said.watch((text) => {
    draw(words, () => text);
    clearTimeout(quiet);
    if (text) quiet = window.setTimeout(() => said.set(''), 5000);
  }, signal);
  const tick = setInterval(redraw, 1000);
  signal.addEventListener('abort', () => clearInterval(tick), { once: true });
  return { node, notice, words, ask, help };
}

/** Shows the keyboard shortcuts of the current screen. */
export function help() {
  keep(() => {
    const act = h('input', { type: 'checkbox', checked: keysAct(), change: (e) => letKeysAct(e.currentTarget.checked) });
    const box = h('dialog', { 'aria-label': 'Keyboard shortcuts', close: () => box.remove() },
      h('form', { submit: (e) => { e.preventDefault(); box.close(); } },
        h('h2', {}, 'Keyboard shortcuts'),
        h('dl', { class: 'facts' }, allKeys().map(({ key, what }) => [h('dt', {}, key.split(' ').map((k) => [h('kbd', {}, k), ' '])), h('dd', {}, what)])),
        h('div', {}, h('label', { class: 'check' }, act, ' Enable single-key shortcuts (they are ignored while you type in a field)')),
        h('div', { class: 'end' }, h('button', { class: 'go', type: 'submit' }, 'Close'))));
    document.body.append(box);
    box.showModal();
  });
}
