// How one gets in, and back in. The page beneath stays as it is, with what was typed; calls that
// wait go on after the sign-in.

import { Failure, gate, request, signIn, trouble } from '../base/api.js';
import { draw, h, keep } from '../base/nodes.js';
import { address, manual, requiredCommand } from '../base/parts.js';

/** Signs in with the code of a link. One that is no longer good does no harm while a session goes on.
 * @param {string} code @returns {Promise<void>} */
export const useCode = (code) => patiently(async () => {
  try {
    await signIn({ code });
  } catch (e) {
    if (!(e instanceof Failure)) throw e;
    const still = await request('GET', 'session', { open: true }).catch(() => null);
    if (!still) await askIn(e, true);
  }
});

/** Runs f, and shows why its requests are delayed if there is no header yet. @param {() => Promise<void>} f */
export async function patiently(f) {
  const over = new AbortController(), words = keep(() => h('div', { role: 'status' }));
  if (!document.querySelector('header')) document.body.append(words);
  tell(words, over.signal);
  try {
    await f();
  } finally {
    over.abort();
    words.remove();
  }
}

/** Says why a sign-in waits. It goes on by itself. @param {HTMLElement} into @param {AbortSignal} signal */
const tell = (into, signal) => trouble.watch((t) => draw(into, () => t && h('p', { class: 'notice' }, t.words)), signal);

/** Asks the user to sign in, until that is done here or in another tab. @param {Failure} why @param {boolean} [byLink] a link was tried
 * @returns {Promise<void>} */
export const askIn = (why, byLink = false) => new Promise((resolve) => keep(() => {
  const over = new AbortController();
  if (why.restarted) address({}); // the node may have another data directory now, as a demo does
  const had = localStorage.getItem('gemello.session') !== null;
  const title = byLink ? 'This sign-in link is not valid' : why.restarted ? 'The node has restarted' : had ? 'Your session has ended' : 'Sign in';
  const reason = byLink ? why.message : why.restarted ? 'The node no longer accepts your session. Sign in again to continue; your unsaved input is kept.' : had ? 'A session ends when it expires, or when its user is signed out by an admin, is deleted or gets a new secret. Sign in again to continue; your unsaved input is kept.' : '';
  const field = h('input', { type: 'password', autocomplete: 'current-password', spellcheck: 'false', required: true });
  const act = h('button', { class: gate.sso ? '' : 'go', type: 'submit' }, 'Sign in'), wrong = h('div', { role: 'alert' });
  const box = h('dialog', { class: 'signin', 'aria-label': title, cancel: (e) => e.preventDefault(), close: () => { if (!over.signal.aborted) box.showModal(); } },
    h('form', { submit },
      h('h2', {}, title), reason && h('p', {}, sentence(reason)),
      gate.sso && signOn(),
      h('label', {}, 'Your secret, a sign-in link or the admin token', field), wrong,
      h('p', {}, 'If you have no secret, ask an admin to create a user for you. Or run this command on the node’s machine, and open the link that it prints:'), requiredCommand('console'),
      h('div', { class: 'end' }, manual('guides/use-the-console.md', 'Help with signing in'), act)));
  function done() {
    over.abort();
    box.close();
    box.remove();
    resolve();
  }
  async function submit(/** @type {Event} */ e) {
    e.preventDefault();
    const text = field.value.trim(), code = /#([^/]+)$/.exec(text)?.[1];
    const waits = new AbortController();
    act.disabled = true;
    tell(wrong, waits.signal);
    try {
      await signIn(code ? { code } : { token: text });
      waits.abort();
      done();
    } catch (failure) {
      waits.abort();
      draw(wrong, () => h('p', { class: 'bad' }, sentence(failure instanceof Error ? failure.message : String(failure))));
      field.select();
    }
    act.disabled = false;
  }
  // Another tab of the browser has the same session.
  addEventListener('storage', (e) => { if (e.key === 'gemello.session' && e.newValue) done(); }, { signal: over.signal });
  // A link that is pasted into the address of this page only changes what follows #.
  addEventListener('signed-in', done, { signal: over.signal });
  document.body.append(box);
  box.showModal();
}));

/** The button that leads to the identity provider, and back to the current address. */
function signOn() {
  function click() {
    const to = `sso/start?${new URLSearchParams({ return: location.hash.startsWith('#/') ? location.hash : '' })}`;
    // A screen may have unsaved input, so another tab signs in for it.
    if (document.querySelector('header.frame')) window.open(to, '_blank', 'noopener');
    else location.assign(to);
  }
  return h('button', { class: 'go', type: 'button', click }, 'Sign in with single sign-on');
}

/** @param {string} text */
const sentence = (text) => text.charAt(0).toUpperCase() + text.slice(1) + (/[.!?]$/.test(text) ? '' : '.');
