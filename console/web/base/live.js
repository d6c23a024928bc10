// The page's one stream: a browser opens six connections to a host for all its tabs together.
//
//   follow('rows', { query: 'SELECT * FROM devices' }, (data) => { … }, signal);
//
// All that is followed comes through one POST /live. When that changes, the stream begins again
// where it was. It rests while the page is hidden, and after a break goes on by position.

import { Failure, events, request } from './api.js';
import { Shared, pause } from './state.js';

/** @typedef {{ what: import('../api').Follow, handler: (data: any) => void, seen: Map<number, number> }} Following */
/** @type {Map<string, Following>} */
const follows = new Map();
let count = 0, position = '', asked = false, broken = false;
/** @type {AbortController | null} */
let stream = null;

/** Milliseconds without a sign of life, which comes every 15 s, after which the stream is taken as lost. */
const SILENCE = 40_000;

/** `connected`, `connecting`, `resting` while the page is hidden, or `idle` when nothing is followed.
 * @type {Shared<'connected' | 'connecting' | 'resting' | 'idle'>} */
export const connection = new Shared(/** @type {'connected' | 'connecting' | 'resting' | 'idle'} */ ('idle'));

/** Calls the handler with the data of each event of what is followed, until the signal ends it.
 * A failure comes as `{ error: { code, message, trackingId } }`; the other names go on.
 * @param {string} name for people who look at the stream: letters, digits, - and _
 * @param {import('../api').Follow} what @param {(data: any) => void} handler @param {AbortSignal} signal */
export function follow(name, what, handler, signal) {
  if (signal.aborted) return;
  // The name is never used again: after a change, names that stay go on from their position.
  const own = `${name.replace(/[^\w-]/g, '').slice(0, 20)}-${++count}`;
  follows.set(own, { what, handler, seen: new Map() });
  signal.addEventListener('abort', () => { follows.delete(own); restart(); }, { once: true });
  restart();
}

/** Joins the changes of one moment, such as those of a screen that opens. */
function restart() {
  if (asked) return;
  asked = true;
  setTimeout(() => { asked = false; run(); }, 10);
}

async function run() {
  stream?.abort();
  const mine = stream = new AbortController(), signal = mine.signal;
  if (!follows.size || document.hidden) {
    connection.set(follows.size ? 'resting' : 'idle');
    return;
  }
  for (let failed = 0; !signal.aborted; failed++) {
    connection.set('connecting');
    const began = Date.now();
    try {
      await read(signal);
    } catch (e) {
      if (signal.aborted) return;
      if (e instanceof Failure) for (const f of [...follows.values()]) tell(f, { error: { code: e.code, message: e.message, trackingId: e.trackingId, logged: e.logged } });
    }
    if (signal.aborted) return;
    broken = true;
    if (Date.now() - began > 5000) failed = 0;
    connection.set('connecting');
    await pause(Math.min(250 * 2 ** failed, 15_000) * (0.75 + Math.random() / 2), signal).catch(() => {});
  }
}

/** @param {AbortSignal} signal */
async function read(signal) {
  const quiet = new AbortController();
  let heard = Infinity;
  const timer = setInterval(() => { if (performance.now() - heard > SILENCE) quiet.abort(); }, 1000);
  try {
    const response = await request('POST', 'live', {
      body: { follow: Object.fromEntries([...follows].map(([name, f]) => [name, f.what])) },
      headers: { accept: 'text/event-stream', ...(position && { 'last-event-id': position }) },
      reads: true, signal: AbortSignal.any([signal, quiet.signal]),
    });
    connection.set('connected');
    if (broken) dispatchEvent(new Event('reconnected'));
    broken = false;
    heard = performance.now();
    for await (const { event, data, id } of events(response)) {
      if (signal.aborted) return;
      heard = performance.now();
      const f = follows.get(event);
      if (f && data) tell(f, data);
      if (id) position = id;
    }
  } finally {
    clearInterval(timer);
  }
}

/** Records since the last position may come a second time after a break; handlers get them once.
 * @param {Following} f @param {any} data */
function tell(f, data) {
  if ('topic' in f.what && typeof data.offset === 'number') {
    if (data.offset <= (f.seen.get(data.partition) ?? -1)) return;
    f.seen.set(data.partition, data.offset);
  }
  broken ||= data.error?.code === 'ServiceUnavailable'; // a handler may restart the stream before it ends
  if (data.error) f.seen.clear(); // the topic may be another one when it is back
  try {
    f.handler(data);
  } catch (e) {
    reportError(e); // the fault of one part of the page, not of the stream
  }
}

document.addEventListener('visibilitychange', restart);
