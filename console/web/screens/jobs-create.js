// A new job. Affected devices is shown before it begins, and counted again as it does.
//
// The address may fill the form: where, type (twin, method or message), desired, tags, method, topic, response, payload, message (JSON), rate, halt.

import { amend, go, href } from '../base/address.js';
import { call, path } from '../base/api.js';
import { editor } from '../base/editor.js';
import { count, fromWall, fullZoneName, iso, json, wall } from '../base/format.js';
import { deviceName } from '../base/labels.js';
import { h } from '../base/nodes.js';
import { command, confirm, presence, problem, said } from '../base/parts.js';
import { pause, view } from '../base/state.js';
import { conditionWarnings } from './devices-warnings.js';
import { ask, at, changes, commandOf, queryOf } from './jobs-make.js';

/** Devices that a job may have without their number being typed. */
const MANY = 100;

/** @typedef {{ all: number, connected: number, sample: any[], modules: boolean }} Touched */

/** @param {HTMLElement} page @param {import('../base/address.js').Place} place @param {AbortSignal} signal */
export function create(page, place, signal) {
  const q = (/** @type {string} */ name) => place.query.get(name) ?? '';
  /** The message of a duplicated job. The members that the form has no field for are kept. @type {import('../api').JobMessage} */
  const copied = parsed('the message', q('message')).value ?? {};
  const form = {
    id: `job-${wall(Date.now()).slice(0, 16).replace(/[-:]/g, '').replace('T', '-')}`, type: q('type') || (q('method') ? 'method' : 'twin'),
    desired: q('desired'), tags: q('tags'), method: q('method'), payload: q('payload'), timeout: '30', start: '', limit: '60', rate: q('rate'), halt: q('halt') || '5',
    topic: String(copied.mqttTopic ?? q('topic')), response: q('response'),
    body: String(copied.body ?? ''), properties: copied.properties ? JSON.stringify(copied.properties) : '', ttl: String(copied.ttlInSeconds ?? ''),
  };
  const state = { touched: /** @type {Touched | null} */ (null), error: /** @type {any} */ (null), refused: /** @type {unknown} */ (null), busy: false };
  /** Names that the devices shown have, for completion. @type {Set<string>} */
  const names = new Set(['deviceId', 'status', 'connectionState', 'lastActivityTime', 'tags.', 'properties.reported.', 'properties.desired.']);
  const where = editor({
    label: 'Target condition', line: true, signal, value: q('where'), placeholder: "tags.site = 'turin', or * for all devices",
    change: (text) => { amend({ where: text }); look(text); }, enter: () => begin(),
    complete: (word) => [...names].filter((n) => n.toLowerCase().startsWith(word.toLowerCase())).map((text) => ({ text })),
  });

  /** @param {string} name @param {string} text @returns {{ value?: any, wrong?: string }} */
  function parsed(name, text) {
    if (!text.trim()) return {};
    try {
      return { value: JSON.parse(text) };
    } catch (e) {
      return { wrong: `Invalid JSON in ${name}: ${e instanceof Error ? e.message : e}` };
    }
  }

  /** The job as the form has it, and what is missing. @returns {{ job: import('../api').JobInput, wrong: string }} */
  function job() {
    const desired = parsed('the desired properties', form.desired), tags = parsed('the tags', form.tags), payload = parsed('the payload', form.payload);
    const start = fromWall(form.start), late = form.start.trim() && !isFinite(start) ? 'Enter the start time in the form 2026-11-24 09:30.' : '';
    const number = (/** @type {string} */ text) => (Number(text) > 0 ? Number(text) : undefined);
    /** @type {import('../api').JobInput} */
    const made = {
      type: form.type === 'method' ? 'scheduleDeviceMethod' : form.type === 'message' ? 'scheduleCloudToDeviceMessage' : 'scheduleUpdateTwin', queryCondition: where.value.trim(),
      startTime: iso(start) || undefined, maxExecutionTimeInSeconds: (number(form.limit) ?? 60) * 60,
      maxDevicesPerSecond: number(form.rate), haltAboveFailedPercent: number(form.halt),
    };
    if (form.type === 'method' && (form.topic || form.response)) {
      made.cloudToDeviceMethod = { mqttTopic: form.topic, mqttResponseTopic: form.response, payload: payload.value ?? null, responseTimeoutInSeconds: number(form.timeout) };
      return { job: made, wrong: payload.wrong ?? (form.topic && form.response ? late : 'Enter both the request topic and the response topic.') };
    }
    if (form.type === 'method') {
      made.cloudToDeviceMethod = { methodName: form.method.trim(), payload: payload.value ?? null, responseTimeoutInSeconds: number(form.timeout) };
      return { job: made, wrong: payload.wrong ?? (form.method.trim() ? late : 'Enter a method name.') };
    }
    if (form.type === 'message') {
      const properties = parsed('the properties', form.properties), { value = {} } = properties;
      const strings = value?.constructor === Object && Object.values(value).every((v) => typeof v === 'string');
      const message = made.cloudToDeviceMessage = {
        ...copied, mqttTopic: form.topic || undefined, body: form.body || undefined, bodyBase64: form.body ? undefined : copied.bodyBase64, expiry: undefined, ttlInSeconds: number(form.ttl), properties: strings ? properties.value : undefined,
      };
      const empty = !message.body && !message.bodyBase64 && !message.properties && !message.mqttTopic;
      return { job: made, wrong: properties.wrong ?? (!strings ? 'Enter the properties as a JSON object whose values are strings.' : empty ? 'Enter a message body.' : late) };
    }
    made.updateTwin = { etag: '*', ...(tags.value && { tags: tags.value }), ...(desired.value && { properties: { desired: desired.value } }) };
    const wrong = desired.wrong ?? tags.wrong ?? (changes(made.updateTwin).length ? late : 'Enter the desired properties or tags to set.');
    return { job: made, wrong };
  }

  /** @param {keyof typeof form} name @param {string} words @param {import('../base/nodes.js').Attributes} [more] */
  const field = (name, words, more = {}) => h('label', {}, words,
    h('input', { value: form[name], autocomplete: 'off', spellcheck: 'false', ...more, input: (e) => { form[name] = e.currentTarget.value; redraw(); } }));
  /** @param {'desired' | 'tags' | 'payload' | 'body' | 'properties'} name @param {string} words @param {string} placeholder */
  const area = (name, words, placeholder) => h('label', {}, words,
    h('textarea', { rows: 4, value: form[name], placeholder, spellcheck: 'false', input: (e) => { form[name] = e.currentTarget.value; redraw(); } }));
  /** @param {string} type @param {string} words */
  const kind = (type, words) => h('button', { type: 'button', 'aria-pressed': form.type === type, click: () => { form.type = type; redraw(); } }, words);

  const warnings = conditionWarnings(signal, () => redraw());
  const redraw = view(page, signal, () => {
    const { job: made, wrong } = job(), { touched, refused, busy } = state;
    return [
      h('div', { class: 'title' }, h('h1', {}, 'New job'), h('a', { href: href('jobs') }, 'View all jobs')),
      h('div', { class: 'split' },
        h('section', { class: 'sheet' },
          h('form', { class: 'call', submit: (e) => { e.preventDefault(); begin(); } },
            h('div', { class: 'pair' }, h('div', { role: 'group', 'aria-label': 'Job type' }, kind('twin', 'Update twins'), ' ', kind('method', 'Invoke a direct method'), ' ', kind('message', 'Send a message')), field('id', 'Job ID', { required: true, maxlength: 128 })),
            h('div', { class: 'picked' }, h('small', {}, 'Target condition'), where.node),
            form.type === 'method'
              ? h('div', { class: 'pair', key: 'method' }, h('div', { class: 'stack' }, field('method', 'Method name', { placeholder: 'reboot' }), field('timeout', 'Timeout (seconds)', { type: 'number', min: 5, max: 300 })), area('payload', 'Payload (JSON)', '{"delay": 5}'))
              : form.type === 'message'
                ? h('div', { class: 'pair', key: 'message' }, area('body', 'Message body', copied.bodyBase64 ? 'Leave empty to send the same binary body' : 'Maintenance starts at noon'),
                  h('div', { class: 'stack' }, field('properties', 'Properties (JSON)', { placeholder: '{"kind": "notice"}' }), field('ttl', 'Time to live (seconds)', { type: 'number', min: 1, max: 172800, placeholder: 'The hub’s default' })))
                : h('div', { class: 'pair', key: 'twin' }, area('desired', 'Desired properties (JSON merge patch)', '{"interval": 5}'), area('tags', 'Tags (JSON merge patch)', '{"ring": 2}')),
            ['method', 'message'].includes(form.type) && h('div', { class: 'pair', key: 'topics' }, field('topic', 'MQTT topic (optional)', { placeholder: 'cmnd/{{deviceId}}/POWER' }),
              form.type === 'method' && field('response', 'MQTT response topic', { placeholder: 'stat/{{deviceId}}/RESULT' })),
            h('div', { class: 'four' }, field('halt', 'Failure threshold (% of devices)', { type: 'number', min: 0, max: 100 }), field('rate', 'Rate limit (devices per second)', { type: 'number', min: 0, placeholder: 'No limit' }),
              field('limit', 'Maximum run time (minutes)', { type: 'number', min: 1 }), field('start', `Start time (${fullZoneName()})`, { placeholder: 'Now' })),
            h('div', { class: 'end' }, wrong && h('small', {}, wrong),
              h('button', { class: 'go', type: 'submit', disabled: busy || wrong !== '' || !touched?.all }, form.type === 'method' ? 'Invoke on ' : form.type === 'message' ? 'Send to ' : 'Update ', touched ? things(touched) : 'devices'))),
          refused ? problem(refused) : null,
          command(...commandOf(form.id, made))),
        preview(made)),
    ];
  });

  /** @param {import('../api').JobInput} made */
  function preview(made) {
    const { touched, error } = state, patch = changes(made.updateTwin);
    return h('section', { class: 'sheet', 'aria-label': 'Affected devices', 'aria-live': 'polite' }, h('h2', {}, 'Affected devices'),
      error ? (error.line ? h('p', { class: 'empty' }, 'The target condition has an error.') : problem(error, () => look(where.value)))
        : !touched ? h('p', { class: 'empty' }, 'Enter a target condition to preview the matching devices. Nothing changes until you start the job.')
          : [
            h('dl', { class: 'figures body' }, h('div', {}, h('dt', {}, touched.modules ? 'Matching modules' : 'Matching devices'), h('dd', {}, count(touched.all))),
              h('div', {}, h('dt', {}, 'Offline'), h('dd', { class: touched.connected < touched.all ? 'late' : '' }, count(touched.all - touched.connected)))),
            warnings(where.value.trim(), touched.all > 0),
            touched.connected < touched.all && h('p', { class: 'empty' }, made.cloudToDeviceMethod ? 'The job invokes the method on an offline device if the device connects within the maximum run time. Otherwise the device counts as failed.'
              : made.cloudToDeviceMessage ? 'The message is queued for offline devices too. Those devices receive the message if they connect before it expires.' : 'The twins of offline devices are updated too. Those devices can read the change when they connect.'),
            h('ul', { class: 'touched' }, touched.sample.map((d) => h('li', { key: `${d.deviceId}/${d.moduleId ?? ''}` },
              h('a', { class: 'm', href: href('devices', d.deviceId) }, d.moduleId ? `${d.deviceId}/${d.moduleId}` : deviceName(d.deviceId)), ' ', presence(d),
              patch.slice(0, 4).map(([name, value, way]) => difference(name, at(d, way), value))))),
            touched.all > touched.sample.length && h('p', { class: 'empty' }, `and ${count(touched.all - touched.sample.length)} more`),
          ]);
  }

  let asked = new AbortController();
  /** Shows what a condition picks, once nobody types. @param {string} text */
  async function look(text) {
    asked.abort();
    asked = new AbortController();
    const mine = AbortSignal.any([asked.signal, signal]);
    if (!text.trim()) {
      Object.assign(state, { touched: null, error: null });
      where.mark([]);
      redraw();
      return;
    }
    try {
      await pause(250, mine);
      state.touched = await touch(text, mine);
      state.error = null;
      where.mark([]);
      for (const d of state.touched.sample) for (const [name] of changes({ tags: d.tags })) names.add(name);
      for (const d of state.touched.sample) for (const side of ['desired', 'reported']) for (const [name] of changes({ tags: d.properties?.[side] })) if (!name.includes('$')) names.add(name.replace(/^tags/, `properties.${side}`));
    } catch (e) {
      if (mine.aborted) return;
      const f = /** @type {any} */ (e), before = queryOf(text, COUNTED).indexOf(text.trim());
      Object.assign(state, { touched: null, error: f });
      where.mark(f.line ? [{ line: 1, column: Math.max(1, (f.column ?? 1) - before), message: f.message, expected: f.expected }] : []);
    }
    redraw();
  }

  async function begin() {
    const { job: made, wrong } = job();
    if (wrong || state.busy || !made.queryCondition) return;
    state.busy = true;
    state.refused = null;
    redraw();
    try {
      const touched = state.touched = await touch(made.queryCondition, signal);
      const sure = touched.all <= MANY || await confirm({
        title: `${made.cloudToDeviceMethod ? `Invoke ${made.cloudToDeviceMethod.methodName ?? made.cloudToDeviceMethod.mqttTopic} on` : made.cloudToDeviceMessage ? 'Send the message to' : 'Update'} ${things(touched)}?`,
        words: made.haltAboveFailedPercent ? `The job stops if more than ${made.haltAboveFailedPercent} % of the finished devices have failed.` : 'The job has no failure threshold, so failed devices do not stop it.',
        type: touched.all, action: 'Start job', command: commandOf(form.id, made),
      });
      if (touched.all && sure) {
        await call('PUT', path`jobs/${form.id}`, { body: made });
        said.set(`Created job ${form.id}`);
        go('jobs', form.id);
      }
    } catch (e) {
      state.refused = e;
    }
    state.busy = false;
    redraw();
  }

  if (where.value) look(where.value);
  else where.area.focus();
}

const COUNTED = 'connectionState, COUNT() AS n';

/** @param {string} condition @param {AbortSignal} signal @returns {Promise<Touched>} */
async function touch(condition, signal) {
  const groups = (await ask(`${queryOf(condition, COUNTED)} GROUP BY connectionState`, { signal })).rows;
  const { rows } = await ask(queryOf(condition, '*'), { size: 5, signal });
  const of = (/** @type {(g: any) => boolean} */ f) => groups.filter(f).reduce((n, g) => n + g.n, 0);
  return { all: of(() => true), connected: of((g) => g.connectionState === 'Connected'), sample: rows, modules: /^\s*from\s+devices\.modules/i.test(condition) };
}

/** @param {Touched} t */
const things = (t) => `${count(t.all)} ${t.modules ? 'module' : 'device'}${t.all === 1 ? '' : 's'}`;

/** A value before and after. @param {string} name @param {unknown} before @param {unknown} after */
function difference(name, before, after) {
  const text = (/** @type {unknown} */ v) => (v === undefined || v === null ? 'not set' : json(v, { longest: 60 }));
  const same = text(before) === text(after);
  return h('div', { class: 'm change' }, h('span', {}, name), ' ', same ? h('span', {}, `${text(after)} (unchanged)`) : [h('del', {}, text(before)), ' ', h('b', {}, text(after))]);
}
