// Calls of the admin API with the key of the session. The browser adds the cookie; neither
// opens anything alone.
//
//   const device = await get(path`devices/${id}`, { signal });
//   await call('PATCH', path`twins/${id}`, { body: { tags: { site: 'turin' } }, headers: { 'if-match': etag } });
//
// A call whose session ended waits until the user has signed in again and then goes on. One that
// the node has no room for (429), and one that only reads while the node is away, are repeated;
// `trouble` says so meanwhile. Everything else that fails throws a Failure.

import { Shared, pause, seen } from './state.js';

const KEY = 'gemello.session';

/** What went wrong, in the node's words. `status` is 0 if there was no answer. `line` and `column`, from 1, are of a query's text. */
export class Failure extends Error {
  /** @param {number} status @param {{ code?: string, message?: string, trackingId?: string, logged?: boolean, line?: number, column?: number, expected?: string }} [e] @param {number} [wait] in ms */
  constructor(status, e = {}, wait) {
    super(e.message || `The node returned HTTP status ${status} without an error message.`);
    this.status = status;
    this.code = e.code ?? '';
    this.trackingId = e.trackingId ?? '';
    /** The node's log has the cause under the tracking ID. */
    this.logged = e.logged ?? false;
    this.line = e.line;
    this.column = e.column;
    this.expected = e.expected;
    this.wait = wait;
    /** The session ended while the node was away, for example because a demo started again with new data. */
    this.restarted = false;
  }
}

/** Why calls are late at present, and when the next try is (ms since 1970); null when all is well.
 * @type {Shared<{ words: string, until: number } | null>} */
export const trouble = new Shared(/** @type {{ words: string, until: number } | null} */ (null));

/** The node's warnings about the last change: it reads a tag which limited operators can change, or it took away an input. */
export const tagWarnings = new Shared(/** @type {string[]} */ ([]));

/** The frame puts in how the user signs in; it is asked once for all calls that wait. `sso` says whether the last 401 offered single sign-on. */
export const gate = { sso: false, signIn: /** @type {(why: Failure) => Promise<void>} */ (async (why) => { throw why; }) };
/** @type {Promise<void> | null} */
let entering = null;
let wasAway = false;
/** How far the node's clock is ahead of this computer's, in ms; 0 while they agree within 2 s.
 * @type {Shared<number>} */
export const skew = new Shared(0);
/** The time by the node's clock, in ms since 1970. */
export const now = () => Date.now() + skew.value;

/** Begins a session by the code of a link or the admin token. @param {{ code: string } | { token: string }} by @returns {Promise<import('../api').NewSession>} */
export async function signIn(by) {
  const session = await (await request('POST', 'session', { body: by, open: true, reads: true })).json();
  localStorage.setItem(KEY, session.key);
  return session;
}

export async function signOut() {
  await request('DELETE', 'session', { open: true }).catch(() => {}); // a session that ended is no less over
  localStorage.removeItem(KEY);
}

/** Writes a path with each value encoded as one segment or parameter. @param {TemplateStringsArray} parts @param {(string | number)[]} values */
export function path(parts, ...values) {
  return parts.reduce((all, part, i) => {
    const value = String(values[i - 1]);
    if (value === '.' || value === '..') throw new Failure(0, { code: 'Path', message: `A browser cannot request the name “${value}” in a URL. Use the gemello command line instead.` });
    return all + encodeURIComponent(value) + part;
  });
}

/**
 * @typedef {object} Options
 * @property {unknown} [body] sent as JSON; a string or a Blob as it is
 * @property {Record<string, string | number | boolean | null | undefined>} [query] parameters; empty ones are left out
 * @property {Record<string, string>} [headers]
 * @property {AbortSignal} [signal]
 * @property {boolean} [reads] the call changes nothing, and may be repeated; GET never does
 * @property {number} [also] a status that is an answer too, as 503 is for /healthz
 * @property {boolean} [once] a failure is thrown at once, without a retry or a notice
 * @property {boolean} [open] a 401 is thrown, and the user is not asked to sign in
 */

/** The JSON that a GET answers with. @param {string} to @param {Options} [o] @returns {Promise<any>} */
export const get = (to, o) => call('GET', to, o);

/** The JSON that a call answers with, null if there is none. @param {string} method @param {string} to below /api/v1, or from the root with a slash @param {Options} [o] @returns {Promise<any>} */
export async function call(method, to, o) {
  const text = await (await request(method, to, o)).text();
  return text ? JSON.parse(text) : null;
}

/** The answer itself, for headers and for bodies that are read bit by bit. @param {string} method @param {string} to @param {Options} [o] */
export async function request(method, to, o = {}) {
  const query = new URLSearchParams(Object.entries(o.query ?? {}).flatMap(([k, v]) => (v == null || v === '' ? [] : [[k, String(v)]])));
  const url = (to.startsWith('/') ? to.slice(1) : `api/v1/${to}`) + (query.size ? `?${query}` : '');
  const plain = o.body === undefined || typeof o.body === 'string' || o.body instanceof Blob;
  const body = /** @type {BodyInit | undefined} */ (plain ? o.body : JSON.stringify(o.body));
  for (let tries = 0; ; tries++) {
    const key = localStorage.getItem(KEY), headers = new Headers(o.headers);
    if (key) headers.set('x-gemello-session', key);
    if (!plain) headers.set('content-type', 'application/json');
    // A hidden page leaves the browser's few connections to those that are looked at.
    if (document.hidden && !o.open && (method === 'GET' || o.reads)) await seen(o.signal);
    const asked = Date.now();
    const failure = await fetch(url, { method, headers, body, signal: o.signal, cache: 'no-store' }).then((r) => answered(r, asked), () => {
      o.signal?.throwIfAborted();
      return new Failure(0, { code: 'Unreachable', message: method === 'GET' || o.reads || o.query?.dryRun ? 'The node is not responding.' : 'The node did not respond. The change may have been applied anyway, so check before you try again.' });
    });
    if (failure instanceof Response) {
      if (!o.once) trouble.set(null);
      if (!o.open) wasAway = false;
      return failure;
    }
    wasAway ||= failure.status === 0;
    failure.restarted = failure.status === 401 && wasAway;
    if (failure.status === 401 && !o.open) {
      // Another tab may have signed in meanwhile.
      if (key === localStorage.getItem(KEY)) await (entering ??= gate.signIn(failure).finally(() => { entering = null; }));
      o.signal?.throwIfAborted();
      continue;
    }
    const away = failure.status === 0 || (failure.status >= 502 && tries < 3);
    if (o.once || (failure.status !== 429 && !(away && (method === 'GET' || o.reads)))) throw failure;
    const wait = failure.wait ?? Math.min(500 * 2 ** tries, 15_000);
    trouble.set({ words: failure.status === 429 ? `The node is limiting requests: ${failure.message}` : failure.message, until: Date.now() + wait });
    await pause(wait, o.signal);
  }

  /** @param {Response} r @param {number} asked by this computer's clock */
  async function answered(r, asked) {
    const at = Date.parse(r.headers.get('date') ?? '') + 500, ahead = at - Date.now(); // the header has whole seconds
    if (at > asked - 2000 && ahead < 2000) skew.set(0); // it was written between the question and now
    else if (Math.abs(ahead - skew.value) > 2000) skew.set(ahead);
    /** @type {{ code: string, message: string }[]} */
    const warnings = JSON.parse(r.headers.get('x-gemello-warnings') ?? '[]');
    if (!o.query?.dryRun && /writable-tag|lost-input/.test(warnings[0]?.code)) tagWarnings.set(warnings.map((w) => w.message));
    if (r.ok || r.status === o.also) return r;
    if (r.status === 401) gate.sso = r.headers.has('x-gemello-sso');
    const after = Number(r.headers.get('retry-after'));
    const said = await r.json().catch(() => null);
    return new Failure(r.status, said?.error, after > 0 ? after * 1000 : undefined);
  }
}

/** The values of an answer that has one JSON a line, as records and the audit have; an error among them is thrown.
 * @param {string} to @param {Options} [o] @returns {AsyncGenerator<any>} */
export async function* lines(to, o) {
  for await (const line of split(await request('GET', to, o))) {
    if (!line) continue;
    const value = JSON.parse(line);
    if (value?.error?.trackingId) throw new Failure(500, value.error);
    yield value;
  }
}

/** The events of a stream; those without data, which only show that it lives, have an empty name.
 * @param {Response} response @returns {AsyncGenerator<{ event: string, data: any, id?: string }>} */
export async function* events(response) {
  /** @type {Record<string, string>} */
  let fields = {};
  for await (const line of split(response)) {
    const colon = line.indexOf(':');
    if (colon === 0) yield { event: '', data: null };
    else if (colon > 0) fields[line.slice(0, colon)] = line.slice(line[colon + 1] === ' ' ? colon + 2 : colon + 1);
    else if (line === '') {
      if (fields.data !== undefined || fields.id !== undefined) yield { event: fields.event ?? 'message', data: JSON.parse(fields.data ?? 'null'), id: fields.id };
      fields = {};
    }
  }
}

/** @param {Response} response */
async function* split(response) {
  if (!response.body) return;
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  try {
    let rest = '';
    for (;;) {
      const { value, done } = await reader.read();
      if (done) break;
      const parts = value.split('\n');
      parts[0] = rest + parts[0];
      rest = /** @type {string} */ (parts.pop());
      yield* parts;
    }
    if (rest) yield rest;
  } finally {
    reader.cancel().catch(() => {});
  }
}
