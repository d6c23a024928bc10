// The MQTT bridges of the node that the console is connected to.

import { count, counted } from '../base/format.js';
import { h } from '../base/nodes.js';
import { badge, time } from '../base/parts.js';

/** The states of the API, as shown. @type {Record<import('../api').Bridge['state'], Parameters<typeof badge>>} */
const states = {
  connected: ['good', 'Connected'],
  connecting: ['warn', 'Connecting'],
  standby: ['good', 'Standby'],
  disconnected: ['fail', 'Disconnected'],
};

/** @param {import('../base/nodes.js').Child} text */
const detail = (text) => h('small', {}, text);

/** @param {import('../api').Bridge} b */
const row = (b) =>
  h(
    'li',
    { key: `${b.name} ${b.state}` },
    h('span', { class: 'm' }, b.name),
    badge(...states[b.state]),
    detail([`${b.broker}, MQTT ${b.protocol}, ${b.state} since `, time(b.since)]),
    b.cause && detail(`Cause: ${b.cause}`),
    b.activeNode && detail(`Node ${b.activeNode} runs this bridge.`),
    detail(`${counted(b.messages, 'message')} stored, ${count(b.rejected)} rejected`),
    b.lastRejection && detail(`Last rejection: ${b.lastRejection}`),
    b.collidingTopics && detail(`Topics that share a field: ${b.collidingTopics.join(', ')}`),
    b.collidingTopics &&
      detail(
        'The latest values have each topic, and distinct_fields: true may give each its own field.',
      ),
    b.draining && detail(`Draining old sessions: ${b.draining.join(', ')}`),
  );

/** Returns nothing for a node without bridges. @param {import('../api').Status} status */
export function bridges({ node, members, bridges: list }) {
  if (!list) return null;
  return h(
    'section',
    { class: 'sheet bridges', 'aria-label': 'Bridges' },
    h('h2', {}, members ? `Bridges on node ${node}` : 'Bridges'),
    h('ul', {}, list.map(row)),
  );
}
