// Direct methods, which a device answers at once, and cloud-to-device messages (“commands” in the API), which are queued for it.

import { call, get, now } from '../base/api.js';
import { counted, duration, iso, json, ms } from '../base/format.js';
import { h } from '../base/nodes.js';
import { command, confirm, operand, problem, time } from '../base/parts.js';
import { may } from '../base/rights.js';
import { pause } from '../base/state.js';

/** @typedef {{ sequence: number, id: string, body: string, topic: string, at: number, state: string, words: string }} Sent */
/** @type {Record<string, string>} */
const outcomes = { complete: 'Completed by the device', reject: 'Rejected by the device' };
/** How far the log and the queue may be apart, in ms. */
const APART = 3000;

/** @param {import('./device.js').Context} ctx @param {{ method: string, payload: string }} typed @param {(words: string, by: string) => void} tell */
export function calls(ctx, typed, tell) {
  const method = { name: typed.method, payload: typed.payload, within: '30', topic: '', responseTopic: '', busy: false, answer: /** @type {{ status: number, payload: any, after: number } | null} */ (null), error: /** @type {unknown} */ (null) };
  const message = { body: '', topic: '', ack: 'full', minutes: '60', busy: false, error: /** @type {unknown} */ (null) };
  /** @type {Sent[]} */
  const sent = [];
  /** @type {import('../api').QueuedCommand[]} */
  let queue = [];
  /** Commands in the queue, with the time since which they are missing there, or 0. @type {Map<number, number>} */
  const known = new Map();
  /** What the log told of commands that end, of which none is missing yet. @type {{ outcome: string, offset: number, at: number }[]} */
  let told = [];
  let looking = false, wanted = 0;
  const of = () => (ctx.module ? ['--module', ctx.module] : []);
  const input = (/** @type {any} */ state, /** @type {string} */ name, /** @type {any} */ more = {}) => ({ autocomplete: 'off', spellcheck: 'false', value: state[name], input: (/** @type {any} */ e) => { state[name] = e.currentTarget.value; ctx.redraw(); }, ...more });

  const onTopics = () => Boolean(method.topic || method.responseTopic);

  /** The call that the form describes. On MQTT topics, the payload is any text. */
  function request() {
    if (onTopics()) return { mqttTopic: method.topic, mqttResponseTopic: method.responseTopic, payload: method.payload };
    try {
      return { methodName: method.name, payload: JSON.parse(method.payload || 'null') };
    } catch (wrong) {
      throw new Error(`The payload is not valid JSON: ${wrong instanceof Error ? wrong.message : wrong}`);
    }
  }

  /** @param {Event} e */
  async function invoke(e) {
    e.preventDefault();
    if (method.busy) return;
    Object.assign(method, { busy: true, error: null, answer: null });
    ctx.redraw();
    const began = performance.now(), name = onTopics() ? method.topic : method.name;
    try {
      const answer = await call('POST', ctx.path('twins', 'methods'), { body: { ...request(), responseTimeoutInSeconds: Number(method.within) || 30 }, signal: ctx.signal });
      method.answer = { ...answer, after: performance.now() - began };
      tell(`Direct method ${name} returned status ${answer.status}`, `invoked on this page, took ${duration(performance.now() - began)}`);
    } catch (failure) {
      if (ctx.signal.aborted) return;
      method.error = failure;
      tell(`Direct method ${name} failed`, 'invoked on this page');
    }
    method.busy = false;
    ctx.redraw();
  }

  /** @param {Event} e */
  async function send(e) {
    e.preventDefault();
    if (message.busy) return;
    Object.assign(message, { busy: true, error: null });
    ctx.redraw();
    try {
      const id = `console-${now().toString(36)}`, expiry = iso(now() + (Number(message.minutes) || 60) * 60_000);
      const { sequenceNumber } = await call('POST', ctx.path('devices', 'commands'), { body: { body: message.body, messageId: id, ack: message.ack, expiry, mqttTopic: message.topic || undefined }, signal: ctx.signal });
      sent.unshift({ sequence: sequenceNumber, id, body: message.body, topic: message.topic, at: now(), state: 'enqueued', words: 'Queued' });
      sent.length = Math.min(sent.length, 10);
      message.body = '';
      look();
    } catch (failure) {
      if (ctx.signal.aborted) return;
      message.error = failure;
    }
    message.busy = false;
    ctx.redraw();
  }

  /** Reads the queue, one call at a time: what one asked for last counts. @param {number} [span] for how long, as the queue may be behind the log */
  async function look(span = 0) {
    wanted = Math.max(wanted, now() + span);
    if (looking) return;
    looking = true;
    for (let wait = 50, more = true; more; wait = Math.min(2 * wait, 800)) {
      await pause(wait, ctx.signal).catch(() => {});
      const began = now();
      try {
        queue = (await get(ctx.path('devices', 'commands'), { signal: ctx.signal })).commands;
        settle(began);
      } catch (failure) {
        if (ctx.signal.aborted) return;
        message.error = failure;
      }
      ctx.redraw();
      more = now() < wanted || [...known.values()].some((since) => since > 0);
    }
    looking = false;
  }

  /** A command that has left the queue has the first outcome that the log told after it and that no other has: both come
   * in the same order, and either may be first. @param {number} began when the queue was asked for */
  function settle(began) {
    for (const q of queue) known.set(q.sequenceNumber, 0);
    for (const one of sent) if (one.at < began && !['taken', 'gone'].includes(one.state) && !known.has(one.sequence)) known.set(one.sequence, 0);
    told = told.filter(({ at }) => began - at < APART);
    for (const [sequence, since] of [...known].sort(([a], [b]) => a - b)) {
      const there = queue.find((q) => q.sequenceNumber === sequence), one = sent.find((s) => s.sequence === sequence);
      if (there) {
        if (one) [one.state, one.words] = [there.state, there.state === 'invisible' ? 'Delivered, waiting for the device to acknowledge' : there.waitReason ? `Queued: ${there.waitReason}` : there.deliveryCount ? `Queued again after ${counted(there.deliveryCount, 'delivery attempt')}` : 'Queued'];
        continue;
      }
      const end = told.find(({ offset }) => offset > sequence); // the number of a command is its offset
      if (!end && began - (since || began) < APART) {
        known.set(sequence, since || began);
        continue;
      }
      known.delete(sequence);
      told = told.filter((t) => t !== end);
      if (one && one.state !== 'gone') [one.state, one.words] = end ? ['taken', outcomes[end.outcome]] : ['gone', 'Removed from the queue: the message expired or reached the maximum delivery count'];
    }
  }

  async function purge() {
    const words = ['command', 'purge', operand(ctx.id), ...of()];
    if (!await confirm({ title: `Purge ${counted(queue.length, 'queued message')}?`, words: 'The device will not receive purged messages.', type: ctx.id, action: 'Purge', command: words })) return;
    try {
      await call('DELETE', ctx.path('devices', 'commands'), { signal: ctx.signal });
      for (const one of sent) if (one.state !== 'taken') [one.state, one.words] = ['gone', 'Purged'];
    } catch (failure) {
      message.error = failure;
    }
    look();
  }

  /** Lists the messages with an MQTT topic that were sent from elsewhere and that the device cannot receive now. */
  function waiting() {
    const all = queue.filter((q) => q.waitReason && !sent.some((one) => one.sequence === q.sequenceNumber));
    return all.length > 0 && h('ul', { class: 'life', key: 'waiting' }, all.map((q) => h('li', { key: q.sequenceNumber }, time(q.enqueued, { day: false }),
      h('span', {}, h('span', { class: 'm' }, q.mqttTopic), h('small', { class: 'late' }, `Queued: ${q.waitReason}`)))));
  }

  return {
    look,
    /** @param {string} kind @param {Record<string, string>} headers of a record of the log @param {number} offset */
    happened(kind, headers, offset) {
      if (kind === 'settle' && Object.hasOwn(outcomes, headers.outcome)) told.push({ outcome: headers.outcome, offset, at: now() });
      if (['settle', 'receive', 'command', 'purge', 'due', 'connected', 'disconnected'].includes(kind)) look(APART);
    },
    methods: () => h('section', { class: 'sheet methods', key: 'methods' }, h('h2', {}, 'Direct methods'),
      h('form', { class: 'call', submit: invoke },
        h('div', { class: 'row' }, h('label', {}, 'Method name', h('input', input(method, 'name', { required: true, disabled: onTopics(), name: 'method' }))), h('label', {}, 'Timeout (seconds)', h('input', input(method, 'within', { inputmode: 'numeric', size: 4 })))),
        h('label', {}, onTopics() ? 'Payload (text)' : 'Payload (JSON)', h('textarea', input(method, 'payload', { rows: 2 }))),
        h('details', {}, h('summary', {}, 'Use the device’s own MQTT topics'),
          h('div', { class: 'row' }, h('label', {}, 'Request topic', h('input', input(method, 'topic', { required: onTopics(), placeholder: `cmnd/${ctx.id}/POWER` }))),
            h('label', {}, 'Response topic', h('input', input(method, 'responseTopic', { required: onTopics(), placeholder: `stat/${ctx.id}/RESULT` }))))),
        h('button', { class: 'go', type: 'submit', disabled: method.busy || ctx.gone !== null }, method.busy ? 'Waiting for the device …' : 'Invoke method')),
      method.error ? problem(method.error) : null,
      method.answer && h('div', { class: 'answer', role: 'status' }, h('output', {}, h('b', { class: method.answer.status >= 400 ? 'bad' : '' }, method.answer.status), ' ', json(method.answer.payload)), h('small', {}, `took ${duration(method.answer.after)}`)),
      command('method', 'invoke', operand(ctx.id), ...(onTopics() ? ['--topic', method.topic || 'TOPIC', '--response-topic', method.responseTopic || 'TOPIC'] : [operand(method.name || 'NAME')]), ...of(), ...(method.payload.trim() ? ['--payload', method.payload.trim()] : []))),
    commands: () => h('section', { class: 'sheet commands', key: 'commands' }, h('h2', {}, 'Cloud-to-device messages ', h('small', {}, 'A message stays queued until the device receives it.')),
      !may('send_command') ? !queue.length && h('p', { class: 'empty' }, 'No messages are queued.') : h('form', { class: 'call', submit: send },
        h('label', {}, 'Message body', h('textarea', input(message, 'body', { rows: 2, required: !message.topic }))),
        h('details', {}, h('summary', {}, 'Use the device’s own MQTT topic'), h('label', {}, 'MQTT topic', h('input', input(message, 'topic', { placeholder: `cmnd/${ctx.id}/POWER` })))),
        h('div', { class: 'row' }, h('label', {}, 'Expires after (minutes)', h('input', input(message, 'minutes', { inputmode: 'numeric', size: 6 }))), h('button', { type: 'submit', disabled: message.busy || ctx.gone !== null }, 'Send message'))),
      message.error ? problem(message.error) : null,
      sent.length > 0 && h('ul', { class: 'life' }, sent.map((one) => h('li', { key: one.id }, time(one.at, { day: false }), h('span', {}, h('span', { class: 'm' }, one.topic && `${one.topic}: `, one.body.slice(0, 200)), h('small', { class: one.words.startsWith('Rejected') || one.state === 'gone' ? 'bad' : one.state === 'taken' ? '' : 'late' }, one.words))))),
      waiting(),
      queue.length > 0 && h('div', { class: 'bar' }, h('span', {}, `${counted(queue.length, 'message')} in the queue. The oldest message was sent at `, time(queue.map((q) => q.enqueued).sort((a, b) => ms(a) - ms(b))[0])), may('purge_commands') && h('span', { class: 'end' }, h('button', { type: 'button', click: purge }, 'Purge queue'))),
      may('send_command') && command('command', 'send', operand(ctx.id), ...of(), ...(message.topic ? ['--topic', message.topic] : []), '--body', message.body || (message.topic ? '' : 'BODY'), '--ack', message.ack, '--expiry', `${message.minutes || 60}m`)),
  };
}
