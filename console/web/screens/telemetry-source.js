// Reading a topic that may not be there yet, or not any more.

import { call, path } from '../base/api.js';
import { follow } from '../base/live.js';
import { pause } from '../base/state.js';

/** Errors that last until the reader asks for something else. */
const LASTING = ['ArgumentInvalid', 'Forbidden', 'NotImplemented'];

/** Follows a topic. After an error, which the handler gets, it begins anew as soon as the topic can be read.
 * @param {string} name @param {import('../api').Follow & { topic: string }} what @param {(e: any) => void} handler @param {AbortSignal} signal */
export function followTopic(name, what, handler, signal) {
  const once = new AbortController();
  follow(name, what, async (e) => {
    if (once.signal.aborted) return;
    handler(e);
    if (!e.error || LASTING.includes(e.error.code)) return;
    once.abort();
    try {
      for (let found = false; !found;) {
        await pause(3000, signal);
        // Its end has nothing to read, so the answer says only whether it can be read.
        found = await call('GET', path`topics/${what.topic}/records`, { signal }).then(() => true, () => signal.aborted);
      }
      followTopic(name, what, handler, signal);
    } catch { /* the user went elsewhere, or asks for another topic */ }
  }, AbortSignal.any([signal, once.signal]));
}
