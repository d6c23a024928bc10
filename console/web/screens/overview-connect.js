// “Connect a device”: creates a device, shows a sample program for it, and tracks its progress up to
// its first window. If the hub rejects the device, it shows why.

import { Failure, call, get, now, path } from '../base/api.js';
import { amend, href } from '../base/address.js';
import { clock, ms, quoted, sqlQuoted } from '../base/format.js';
import { follow } from '../base/live.js';
import { h, keep } from '../base/nodes.js';
import { command, copy, operand, problem } from '../base/parts.js';
import { pause, view } from '../base/state.js';
import { hub } from '../frame/hub.js';
import { caButton } from './shared-certificate.js';
import { languages } from './overview-code.js';
import { followTopic } from './telemetry-source.js';

/** In place of a key that nobody asked to see. */
const HIDDEN = '…';

/** @param {import('../base/address.js').Place} place @param {AbortSignal} signal */
export function connect(place, signal) {
  const node = keep(() => h('section', { class: 'sheet connect', 'aria-label': 'Connect a device' }));
  const state = {
    typed: place.query.get('connect') || 'mine', id: '', busy: false, error: /** @type {unknown} */ (null), there: false,
    language: Object.hasOwn(languages, place.query.get('code') ?? '') ? /** @type {string} */ (place.query.get('code')) : 'node',
    code: '', key: '', shown: false,
    connected: false, message: /** @type {import('../api').Record | null} */ (null), counted: /** @type {Node | null} */ (null), refusal: /** @type {import('../api').RefusedSignIn | null} */ (null), since: 0,
  };
  let visit = new AbortController();

  /** Pipelines that count messages in windows. */
  const counting = () => (hub.value.pipelines ?? []).filter((p) => p.source === `${hub.value.status?.hub}.device-log` && /window\s*\(/i.test(p.query));

  /** Makes the device, or goes on with one that is there. @param {boolean} [made] it was made before */
  async function begin(made = false) {
    const id = state.typed.trim();
    if (!id || state.busy) return;
    Object.assign(state, { busy: true, error: null, there: false });
    redraw();
    try {
      if (made) await get(path`devices/${id}`, { signal });
      else await call('PUT', path`devices/${id}`, { body: {}, headers: { 'if-none-match': '*' }, signal });
      amend({ connect: id });
      watch(id);
    } catch (e) {
      state.there = e instanceof Failure && e.code === 'DeviceAlreadyExists';
      if (!state.there) state.error = e;
    }
    state.busy = false;
    redraw();
  }

  /** Ticks off what the device has done. @param {string} id */
  function watch(id) {
    visit.abort();
    visit = new AbortController();
    const both = AbortSignal.any([visit.signal, signal]);
    Object.assign(state, { id, key: '', shown: false, connected: false, message: null, counted: null, refusal: null, since: now() });
    write();
    follow('mine', { query: `SELECT deviceId, connectionState FROM devices WHERE deviceId = ${quoted(id)}` }, (e) => {
      if (e.row) state.connected = e.row.connectionState === 'Connected';
      redraw();
    }, both);
    followTopic('message', { topic: `${hub.value.status?.hub}.device-log`, key: id, last: 20, rate: 5 }, (e) => {
      if (e.offset === undefined || (e.headers?.kind ?? 'telemetry') !== 'telemetry') return;
      state.message ??= e;
      redraw();
    }, both);
    for (const p of counting().slice(0, 4)) {
      if (p.into?.[0] && /\bGROUP\s+BY\b[^]*DeviceId/i.test(p.query)) { // it has a row of its own
        followTopic('row', { topic: p.into[0], key: id, last: 1, rate: 5 }, (e) => {
          if (e.offset !== undefined) state.counted ??= h('a', { href: href('results', [e.topic, 'records'], { key: id }) }, 'view results');
          redraw();
        }, both);
        continue;
      }
      follow('counted', { pipeline: p.name }, (e) => {
        const at = ms(state.message?.timestamp), w = e.windows?.find((/** @type {import('../api').TimeWindow} */ w) => w.closed && ms(w.start) < at && ms(w.end) >= at);
        if (!w || state.counted) return;
        state.counted = h('a', { href: href('pipelines', p.name, { at: w.end }) }, `view the window ending at ${clock(w.end)}`);
        redraw();
      }, both);
    }
    refused(id, both).catch(() => {});
  }

  /** @param {string} id @param {AbortSignal} both */
  async function refused(id, both) {
    for (; !state.message; await pause(2000, both)) {
      if (state.connected) continue;
      // Who doesn't trust the hub goes before he says who he is.
      const { refusals } = await get('refusals', { query: { limit: 20, scope: 'cluster' }, signal: both });
      state.refusal = refusals.find((/** @type {import('../api').RefusedSignIn} */ r) => !r.denied && (r.device.split('/')[0] === id || (!r.device && ms(r.time) > state.since)) && now() - ms(r.time) < 120_000) ?? null;
      redraw();
    }
  }

  const host = () => hub.value.status?.hostnames?.[0] ?? 'localhost';
  const port = () => Number(/:(\d+)$/.exec(hub.value.status?.listeners?.mqtts ?? '')?.[1] ?? 8883);
  const text = (/** @type {string} */ key) => languages[state.language].text({ id: state.id, host: host(), port: port(), key }, now());
  async function write() {
    const { language } = state, code = await text(state.shown ? state.key : HIDDEN);
    if (language === state.language) state.code = code; // another one may have been chosen meanwhile
    redraw();
  }
  /** @param {string} name of a language */
  function speak(name) {
    state.language = name;
    amend({ code: name === 'node' ? null : name });
    write();
  }
  /** Keys are fetched when they are needed, and leave with the page. */
  async function key() {
    if (!state.key) state.key = /SharedAccessKey=(.*)$/.exec((await get('connection-string', { query: { device: state.id }, signal })).connectionString)?.[1] ?? '';
    return state.key;
  }
  /** @param {() => Promise<unknown>} f */
  const tried = (f) => async () => {
    try { await f(); } catch (e) { if (!signal.aborted) state.error = e; }
    redraw();
  };

  /** @returns {import('../base/nodes.js').Child} */
  function steps() {
    const { connected, message, counted, refusal, id } = state;
    const seen = connected || message !== null;
    /** @type {[done: boolean, what: import('../base/nodes.js').Child, wrong?: boolean][]} */
    const list = [
      [true, ['Device created: ', h('a', { href: href('devices', id) }, id)]],
      refusal && !seen ? [false, [refusal.device ? 'Connection rejected: ' : 'The hub rejected a client before it sent a device ID: ', refusal.reason], true] : [seen, seen ? 'Device connected' : 'Run the program to connect the device'],
      [message !== null, message ? ['First message received at ', clock(message.timestamp), ': ', h('a', { href: href('telemetry', '', { where: `deviceId = ${sqlQuoted(id)}` }) }, 'view messages')] : 'Waiting for the first message'],
      [counted !== null, counted ? ['Message counted in a window: ', counted] : counting().length ? 'Waiting for a window with the message to close' : 'Create a pipeline with a window to aggregate the messages'],
    ];
    return h('ol', { class: 'steps', 'aria-label': 'Connection progress' }, list.map(([done, what, wrong]) => h('li', { class: wrong ? 'bad' : done ? 'done' : 'open' }, h('span', {}, h('span', { class: 'unseen' }, done ? 'done: ' : wrong ? 'failed: ' : 'to do: '), what))));
  }

  const redraw = view(node, signal, () => {
    const { id, typed, busy, error, there, language, code, shown } = state, l = languages[language];
    const off = port() !== 8883 && language !== 'mosquitto';
    return [
      h('h2', {}, 'Connect a device', h('small', {}, 'with an Azure IoT SDK or any MQTT client')),
      h('div', { class: 'two' },
        h('div', {},
          h('form', { class: 'call', submit: (e) => { e.preventDefault(); begin(); } },
            h('label', {}, 'Device ID', h('input', { value: typed, autocomplete: 'off', spellcheck: 'false', maxlength: 128, required: true, input: (e) => { state.typed = e.currentTarget.value; state.there = false; redraw(); } })),
            h('button', { class: id === typed ? '' : 'go', type: 'submit', disabled: busy || id === typed }, 'Create device')),
          there && h('div', { class: 'problem yet', role: 'alert' }, h('p', {}, `A device with the ID ${typed} already exists.`), h('button', { type: 'button', click: () => begin(true) }, 'Use this device')),
          error ? problem(error) : null,
          id ? steps() : h('p', { class: 'then' }, h('small', {}, 'After you create the device, a checklist here tracks its first connection and its first message.')),
          command('device', 'create', operand(id || typed || 'ID'))),
        id ? h('div', { class: 'program' },
          h('div', { class: 'bar', role: 'group', 'aria-label': 'Language' }, Object.entries(languages).map(([name, { title }]) => h('button', { key: name, type: 'button', 'aria-pressed': name === language, click: () => speak(name) }, title)),
            h('span', { class: 'end' },
              h('button', { type: 'button', click: tried(async () => { state.shown = !shown; if (state.shown) await key(); await write(); }) }, shown ? 'Hide key' : 'Show key'), ' ',
              h('button', { class: 'go', type: 'button', click: tried(async () => copy(await text(await key()), `Copied the program, including the key of ${id}`)) }, l.file ? `Copy ${l.file}` : 'Copy'))),
          off && h('p', { class: 'then late' }, `The Azure IoT SDKs always connect to port 8883, but this node listens for MQTT on port ${port()}. Restart the node on port 8883, or use mosquitto.`),
          h('pre', { class: 'code', tabindex: 0, 'aria-label': `Sample program for ${l.title}` }, code),
          h('ol', { class: 'runs' }, h('li', { class: 'ca' }, h('small', {}, 'Save the hub’s CA certificate in the program’s directory:'), caButton()), [['Install the SDK:', l.install], ['Run the program:', l.run]].map(([why, line]) => line && h('li', { key: why },
            h('small', {}, why), h('div', { class: 'command' }, h('code', { title: line }, line), h('button', { type: 'button', 'aria-label': `Copy: ${why}`, click: () => copy(line, 'Command copied') }, 'Copy'))))))
          : h('div', { class: 'program' }, h('p', { class: 'empty' }, 'Create a device to get a sample program for Node.js, Python or mosquitto that includes the device’s connection string.'))),
    ];
  });
  // A link with the device in it goes on where the other one was.
  const wanted = place.query.get('connect');
  if (wanted) hub.watch(({ status }) => { if (status && !state.id && !state.busy && !state.error) begin(true); }, signal);
  hub.watch(redraw, signal);
  return { node };
}
