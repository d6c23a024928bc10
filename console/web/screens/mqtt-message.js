// The panel of the selected topic: its last message, and its retained message if that is older.

import { href } from '../base/address.js';
import { call, get } from '../base/api.js';
import { counted } from '../base/format.js';
import { h } from '../base/nodes.js';
import { confirm, copy, empty, operand, problem, said, time } from '../base/parts.js';
import { may } from '../base/rights.js';
import { payloadView } from './mqtt-payload.js';

/** @typedef {import('../api').MQTTMessage} Message */
/** @typedef {import('./mqtt-model.js').Branch} Branch */

/** A client or a publisher, with a link if it is a device. @param {import('../api').MQTTPublisher} who */
export function identity({ kind, name, clientId }) {
  if (kind !== 'device' || !may('query'))
    return `${kind} ${name}${clientId ? ` (${clientId})` : ''}`;
  const [device, module] = name.split('/');
  const to = href('devices', module ? [device, 'modules', module] : device);
  return ['device ', h('a', { href: to }, name)];
}

/** @param {import('./mqtt.js').Context} ctx @param {(topic: string) => void} publishTo */
export function messagePanel({ signal, redraw }, publishTo) {
  /** What the node has said about a message of the tree, which has only the start of a payload. */
  let read = /** @type {{ of?: Message, last?: Message, retained?: Message }} */ ({});
  let reading = false;
  /** @type {unknown} */
  let error = null;

  /** Reads what the tree lacks of a topic. At most one reading is in flight. @param {Branch} branch */
  async function complete({ topic, message, retained }) {
    const older = retained && !message?.retain;
    if (reading || !message || read.of === message || !(message.truncated || older)) return;
    reading = true;
    /** @param {boolean} only */
    const ask = (only) =>
      get('mqtt/topics', { query: { filter: topic, retained: only }, signal }).then(
        (page) => page.topics[0],
        () => undefined, // the panel then has the tree's part, and the tree reports the failure
      );
    const [last, kept] = await Promise.all([
      message.truncated ? ask(false) : undefined,
      older ? ask(true) : undefined,
    ]);
    read = {
      of: message,
      last: last?.position >= message.position ? last : message,
      retained: kept,
    };
    reading = false;
    redraw();
  }

  /** @param {Branch} branch */
  async function clear({ topic, below }) {
    const filter = below ? `${topic}/#` : topic;
    const sure = await confirm({
      title: `Clear the retained ${below ? 'messages' : 'message'} of ${filter}?`,
      words: 'Subscribers receive an empty message for each cleared topic.',
      type: below > 100 ? filter : undefined,
      action: 'Clear',
      command: ['mqtt', 'clear', operand(filter)],
    });
    if (!sure) return;
    error = null;
    try {
      let total = 0;
      let after;
      do {
        /** @type {import('../api').MQTTCleared} */
        const step = await call('DELETE', 'mqtt/retained', { query: { filter, after } });
        total += step.cleared;
        after = step.next;
      } while (after);
      said.set(`Cleared ${counted(total, 'retained message')}`);
    } catch (e) {
      error = e;
    }
    redraw();
  }

  /** @param {Message} m @param {string} title */
  const facts = (m, title) => [
    h(
      'dl',
      { class: 'facts' },
      h('dt', {}, title),
      h('dd', {}, time(m.time), `, QoS ${m.qos}`, m.retain && m.size > 0 && ', retained'),
      m.from && [h('dt', {}, 'From'), h('dd', {}, identity(m.from))],
    ),
    payloadView(m, title),
  ];

  /** @param {string} text @param {() => void} click */
  const button = (text, click) => h('button', { type: 'button', class: 'small', click }, text);

  /** @param {Branch} branch */
  function details(branch) {
    complete(branch);
    // Until the next reading arrives, the previous one of this topic avoids a flicker.
    const known = read.of?.topic === branch.topic ? read : {};
    const last = (branch.message?.truncated && known.last) || branch.message;
    const older = branch.retained && !last?.retain ? known.retained : undefined;
    return [
      h('h2', { class: 'm' }, branch.topic || '(empty level)'),
      last
        ? facts(last, 'Last message')
        : empty(`This level has no message, and ${counted(branch.below, 'topic')} below it.`),
      older && facts(older, 'Retained'),
      h(
        'div',
        { class: 'tools' },
        button('Copy topic', () => copy(branch.topic, 'Topic copied')),
        last &&
          last.size > 0 &&
          !last.truncated &&
          button(last.body ? 'Copy value' : 'Copy value as Base64', () =>
            copy(last.body ?? last.bodyBase64 ?? '', 'Value copied'),
          ),
        may('publish_mqtt') && last && button('Publish here', () => publishTo(branch.topic)),
        may('clear_mqtt_retained') &&
          (branch.retained || branch.below > 0) &&
          button('Clear retained', () => clear(branch)),
      ),
      error ? problem(error) : null,
    ];
  }

  return (/** @type {Branch | undefined} */ branch) =>
    h(
      'section',
      { class: 'sheet', 'aria-label': 'Selected topic' },
      branch ? details(branch) : empty('Select a topic to see its last message.'),
    );
}
