// The frame: signs in, and opens the screen of the place in the address.

import { arrive, current, go, href, redirect, takeCode } from './base/address.js';
import { gate } from './base/api.js';
import { keys, typing } from './base/keys.js';
import { h } from './base/nodes.js';
import { empty, problem } from './base/parts.js';
import { identify, may, pollSession, reloadIfChanged, user } from './base/rights.js';
import { followAlarms } from './frame/alarms.js';
import { header } from './frame/header.js';
import { followHub } from './frame/hub.js';
import { allowed, listedAs, movedTo, placeNamed, screenOf } from './frame/places.js';
import { sidebar } from './frame/sidebar.js';
import { askIn, patiently, useCode } from './frame/signin.js';
import { chosenStart, startAddress } from './frame/start.js';

/** Whether the address is empty, or has only the code of a sign-in link. */
const namesNoPlace = () => !/\/./.test(location.hash);
/** Whether the page was opened at such an address, and has shown no screen yet. */
let landing = namesNoPlace();

/** The screens are drawn for one user, so the page starts again when another user signs in. */
function checkUser() {
  if (user.actor) reloadIfChanged().catch(() => {}); // the next request reports the failure
}
gate.signIn = async (why) => {
  await askIn(why);
  checkUser();
};
addEventListener('reconnected', checkUser); // the node ends the stream of a user whose rights change
addEventListener('storage', (e) => { if (e.key === 'gemello.session') checkUser(); });
addEventListener('hashchange', async (e) => {
  const later = takeCode(); // a link that was opened in this very tab
  if (later) {
    // The user was asked to sign in on the way to an address, such as one that a colleague shared.
    if (document.querySelector('dialog.signin')) history.replaceState(null, '', e.oldURL);
    await useCode(later);
    dispatchEvent(new Event('signed-in'));
    checkUser();
  }
  arrive();
});

const always = new AbortController().signal;
const code = takeCode();
if (code) await useCode(code);
await patiently(identify).catch((e) => {
  document.body.replaceChildren(h('main', {}, problem(e, () => location.reload())));
  return new Promise(() => {}); // nothing can be shown without the user's rights
});

const side = sidebar(always), top = header(side.button, always);
document.body.classList.add('console');
let page = h('main', { id: 'page', tabindex: -1 });
document.body.replaceChildren(
  h('button', { class: 'skip', type: 'button', click: () => page.focus() }, 'Skip to content'),
  side.node, top.node, top.notice, page, top.words);
if (may('status')) followHub(always);
else pollSession(); // without the status stream, nothing else would notice soon that the session has ended
if (may('alarm_summary')) followAlarms(always);

keys(always, {
  ...(may('query') && { '/': ['Search for a device, or enter a query', () => top.ask.focus()] }),
  '?': ['Show the keyboard shortcuts', top.help],
  ...Object.fromEntries(allowed().map((p) => [`g ${p.key}`, [`Go to ${p.title}`, () => go(p.name)]])),
});

let visit = new AbortController();
/** @param {import('./base/address.js').Place} place */
async function show(place) {
  const home = landing || namesNoPlace();
  landing = false;
  if (home && place.name === 'overview' && chosenStart()) {
    const start = await startAddress();
    if (current.value !== place) return;
    if (start) {
      redirect(start);
      return;
    }
  }
  const [first] = allowed();
  // Every sign-in link leads to the overview, which not every user may open.
  if (place.name === 'overview' && first && first.name !== 'overview') {
    redirect(href(first.name));
    return;
  }
  const successor = movedTo(place);
  if (successor) {
    redirect(successor);
    return;
  }
  visit.abort();
  visit = new AbortController();
  const { signal } = visit, name = screenOf(place), { title, about } = placeNamed(place.name) ?? {};
  // A node of its own for each visit: nothing that comes late for the last one shows here.
  const next = h('main', { id: 'page', class: about ? `${name} titled` : name, tabindex: -1 }), moved = page.childNodes.length > 0;
  page.replaceWith(next);
  page = next;
  document.title = [place.id, title, 'gemello'].filter(Boolean).join(' · ');
  if (moved) {
    if (!typing(document.activeElement)) page.focus({ preventScroll: true }); // else one types already
    scrollTo(0, 0);
  }
  if (!name) {
    page.append(problem(new Error(`The console has no page named “${place.name}”. Choose a page from the menu.`)));
    return;
  }
  if (!may(placeNamed(place.name)?.needs ?? '')) {
    page.append(h('div', { class: 'title' }, h('h1', {}, title)), empty('This page is not available to your role, or not on this node. Choose a page from the menu.'));
    return;
  }
  try {
    const screen = await import(`./screens/${name}.js`);
    if (signal.aborted) return;
    const content = about ? h('div', { class: 'stack' }) : page;
    if (about) page.append(h('div', { class: 'title' }, h('h1', {}, listedAs(place.name)?.title), h('span', {}, about)), content);
    await screen.open(content, place, signal);
  } catch (e) {
    if (signal.aborted) return;
    page.replaceChildren(problem(e, () => show(place)));
    if (!(e instanceof Error && 'trackingId' in e)) reportError(e);
  }
}
arrive();
current.watch(show, always);
