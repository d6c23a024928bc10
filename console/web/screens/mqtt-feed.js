// Fills a TopicTree with the topics that match a filter, and then keeps it up to date.

import { get } from '../base/api.js';
import { pause } from '../base/state.js';

/** The tree needs only the beginning of each payload. */
const PREVIEW_BYTES = 256;
/** A tree with at most this many topics starts with all branches open. */
const FEW_TOPICS = 40;

/**
 * Runs until the signal ends it, or throws if a request fails. A hidden page makes no requests.
 * @param {import('./mqtt-model.js').TopicTree} tree
 * @param {string} filter
 * @param {AbortSignal} signal
 * @param {() => void} changed is called after the first load and after each later change
 */
export async function feed(tree, filter, signal, changed) {
  const query = { filter, payloadBytes: PREVIEW_BYTES, limit: 5000 };

  /** Reads all pages of topics, and returns the position from which to follow them. */
  async function load() {
    /** @type {Set<string>} */
    const listed = new Set();
    let position, after;
    do {
      /** @type {import('../api').MQTTTopics} */
      const page = await get('mqtt/topics', { query: { ...query, after }, signal });
      for (const topic of page.topics) {
        tree.put(topic, topic.retained);
        listed.add(topic.topic);
      }
      position ??= page.position;
      after = page.next;
    } while (after && !tree.full);
    // After a gap, a topic that is no longer listed has lost its retained message.
    if (!after) tree.keepRetained(listed);
    return position;
  }

  let position = await load();
  tree.setAllOpen(tree.size <= FEW_TOPICS);
  changed();
  for (let wait = 500; ;) {
    await pause(wait, signal);
    const began = performance.now();
    /** @type {import('../api').MQTTMessages} */
    const page = await get('mqtt/messages', {
      query: { ...query, position, latest: true },
      signal,
    });
    for (const message of page.messages) {
      const retained = message.retain ? message.size > 0 : tree.find(message.topic)?.retained;
      tree.put(message, retained ?? false);
    }
    position = page.skipped ? await load() : page.position;
    if (page.messages.length || page.skipped) changed();
    // A slow node is asked less often.
    wait = Math.min(Math.max(page.more ? 100 : 500, 2 * (performance.now() - began)), 5000);
  }
}
