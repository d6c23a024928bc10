// The frame: signs in, and opens the screen of the place in the address.

import { arrive, current, go, takeCode } from './base/address.js';
import { gate } from './base/api.js';
import { keys, typing } from './base/keys.js';
import { h } from './base/nodes.js';
import { problem } from './base/parts.js';
import { header } from './frame/header.js';
import { followHub } from './frame/hub.js';
import { places, screenOf } from './frame/places.js';
import { askIn, useCode } from './frame/signin.js';

gate.signIn = (why) => askIn(why);
const always = new AbortController().signal;
const code = takeCode();
if (code) await useCode(code);

const top = header(always);
let page = h('main', { id: 'page', tabindex: -1 });
document.body.replaceChildren(
  h('button', { class: 'skip', type: 'button', click: () => page.focus() }, 'Skip to content'),
  top.node, top.notice, page, top.words);
followHub(always);

keys(always, {
  '/': ['Search for a device, or enter a query', () => top.ask.focus()],
  '?': ['Show the keyboard shortcuts', top.help],
  ...Object.fromEntries(places.map((p) => [`g ${p.key}`, [`Go to ${p.title}`, () => go(p.name)]])),
});

let visit = new AbortController();
/** @param {import('./base/address.js').Place} place */
async function show(place) {
  visit.abort();
  visit = new AbortController();
  const { signal } = visit, name = screenOf(place), title = places.find((p) => p.name === place.name)?.title;
  // A node of its own for each visit: nothing that comes late for the last one shows here.
  const next = h('main', { id: 'page', class: name, tabindex: -1 }), moved = page.childNodes.length > 0;
  page.replaceWith(next);
  page = next;
  document.title = [place.id, title, 'gemello'].filter(Boolean).join(' · ');
  if (moved) {
    if (!typing(document.activeElement)) page.focus({ preventScroll: true }); // else one types already
    scrollTo(0, 0);
  }
  if (!name) {
    page.append(problem(new Error(`The console has no page named “${place.name}”. Choose a page from the menu above.`)));
    return;
  }
  try {
    const screen = await import(`./screens/${name}.js`);
    if (!signal.aborted) await screen.open(page, place, signal);
  } catch (e) {
    if (signal.aborted) return;
    page.replaceChildren(problem(e, () => show(place)));
    if (!(e instanceof Error && 'trackingId' in e)) reportError(e);
  }
}
addEventListener('hashchange', async () => {
  const later = takeCode(); // a link that was opened in this very tab
  if (later) {
    await useCode(later);
    dispatchEvent(new Event('signed-in'));
  }
  arrive();
});
arrive();
current.watch(show, always);
