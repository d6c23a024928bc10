// The form that publishes an MQTT message.

import { call } from '../base/api.js';
import { h } from '../base/nodes.js';
import { command, operand, problem, said } from '../base/parts.js';
import { formField } from './shared-field.js';

/** Converts hexadecimal digits to Base64. @param {string} text */
function fromHex(text) {
  const digits = text.replace(/\s+/g, '');
  if (digits.length % 2 || /[^\da-f]/i.test(digits)) {
    throw new Error('Enter two hexadecimal digits for each byte, such as 01 ff.');
  }
  return btoa(digits.replace(/../g, (pair) => String.fromCharCode(parseInt(pair, 16))));
}

/** @param {import('./mqtt.js').Context} ctx */
export function publishForm({ page, redraw }) {
  const draft = { to: '', body: '', format: 'text', qos: '1', retain: false };
  let busy = false;
  /** @type {unknown} */
  let error = null;
  const clears = () => draft.retain && !draft.body;

  /** @param {Event} e */
  async function submit(e) {
    e.preventDefault();
    if (busy) return;
    [busy, error] = [true, null];
    redraw();
    const { to: topic, body, format, qos, retain } = draft;
    const done = clears() ? `Cleared the retained message of ${topic}` : `Published to ${topic}`;
    try {
      const payload = format === 'text' ? { body } : { bodyBase64: fromHex(body) };
      await call('POST', 'mqtt/publish', { body: { topic, ...payload, qos: Number(qos), retain } });
      said.set('');
      said.set(done);
    } catch (failure) {
      error = failure;
    }
    busy = false;
    redraw();
  }

  /** @param {any} e */
  function setRetain(e) {
    draft.retain = e.currentTarget.checked;
    redraw();
  }

  /** @param {string} name @param {string} label @param {Record<string, string>} options */
  const choice = (name, label, options) =>
    formField(draft, name, { label, options, changed: redraw });

  const form = () =>
    h(
      'form',
      { class: 'call', submit },
      formField(
        draft,
        'to',
        { label: 'Topic', changed: redraw },
        { required: true, placeholder: 'cmnd/plug-1/POWER' },
      ),
      formField(draft, 'body', { label: 'Payload', changed: redraw }, { rows: 3 }),
      h(
        'div',
        { class: 'two' },
        choice('format', 'Format', { text: 'Text', hex: 'Hexadecimal' }),
        choice('qos', 'QoS', { 0: '0, at most once', 1: '1, at least once', 2: '2, exactly once' }),
      ),
      h(
        'label',
        { class: 'check' },
        h('input', { type: 'checkbox', checked: draft.retain, change: setRetain }),
        ' Retain for later subscribers',
      ),
      h(
        'div',
        { class: 'end' },
        clears() && h('small', {}, 'An empty payload clears the retained message.'),
        // A disabled button would lose the focus.
        h('button', { class: 'go', type: 'submit', 'aria-disabled': busy }, 'Publish'),
      ),
    );

  return {
    /** Puts a topic into the form, and moves the focus to the payload. @param {string} topic */
    address(topic) {
      draft.to = topic;
      redraw();
      page.querySelector('textarea')?.focus();
    },
    draw: () =>
      h(
        'section',
        { class: 'sheet', 'aria-label': 'Publish a message' },
        h('h2', {}, 'Publish a message'),
        form(),
        error ? problem(error) : null,
        command(
          'mqtt',
          'publish',
          operand(draft.to || 'TOPIC'),
          ...(draft.format === 'text' ? ['--body', draft.body] : ['--file', 'FILE']),
          '--qos',
          draft.qos,
          ...(draft.retain ? ['--retain'] : []),
        ),
      ),
  };
}
