// One job: how far it is, what would halt it, and why devices failed.

import { go, href } from '../base/address.js';
import { call, get, path } from '../base/api.js';
import { count, counted, duration, json, ms, quoted } from '../base/format.js';
import { h } from '../base/nodes.js';
import { command, confirm, operand, problem, said, time, waiting } from '../base/parts.js';
import { may } from '../base/rights.js';
import { view } from '../base/state.js';
import { repeat } from './shared-repeat.js';
import { bar, ended, haltRule, shares, status } from './jobs-bar.js';
import { changes, deed } from './jobs-make.js';
import { outcomes } from './jobs-outcomes.js';

/** @typedef {import('../api').Job} Job */

/** @param {HTMLElement} page @param {import('../base/address.js').Place} place @param {AbortSignal} signal */
export function openJob(page, place, signal) {
  const id = place.id;
  const state = { job: /** @type {Job | null} */ (null), error: /** @type {unknown} */ (null), refused: /** @type {unknown} */ (null) };
  const why = outcomes(id, signal);
  const redraw = view(page, signal, () => {
    const { job, error, refused } = state;
    return [
      h('div', { class: 'title' }, h('h1', { class: 'm' }, id), job && [status(job), h('span', { class: job.status === 'failed' ? 'bad' : '' }, job.failureReason || job.statusMessage || `This job ${deed(job)}.`)],
        job && h('span', { class: 'end' },
          may('create_job') && h('a', { class: 'button', href: href('jobs', '', again(job)) }, 'Duplicate job'),
          !ended(job) && may('cancel_job') && h('button', { type: 'button', click: cancel }, 'Cancel job'))),
      error ? problem(error) : null,
      refused ? problem(refused) : null,
      !job ? !error && waiting('Loading the job') : h('div', { class: 'split' },
        h('div', { class: 'stack' },
          h('section', { class: 'sheet', 'aria-label': 'Progress' },
            h('div', { class: 'body' },
              h('dl', { class: 'figures' }, shares(job).map((s) => (s.devices > 0 || s.state !== 'cancelled') && h('div', { key: s.state },
                h('dt', {}, h('i', { class: `mark-of ${s.state}` }), s.words[0].toUpperCase() + s.words.slice(1)), h('dd', { class: s.state === 'failed' && s.devices ? 'bad' : '' }, count(s.devices))))),
              job.deviceJobStatistics.deviceCount > 0 ? bar(job, { scale: true }) : h('p', {}, ended(job) ? 'No device matched the job’s condition.' : 'The job selects its devices when it starts.'),
              job.cloudToDeviceMethod && job.status === 'running' && job.deviceJobStatistics.pendingCount > 0 && h('p', {}, 'The job invokes the method on offline devices as soon as they connect, and waits for those devices until ', time(endOf(job)), '.')),
            command('job', 'show', operand(id))),
          why.node),
        h('div', { class: 'stack' }, rule(job), facts(job))),
    ];
  });

  /** @param {Job} job */
  const rule = (job) => h('section', { class: 'sheet' }, h('h2', {}, 'Failure threshold'), h('div', { class: 'body' }, haltRule(job)));

  /** @param {Job} job */
  function facts(job) {
    const method = job.cloudToDeviceMethod, message = job.cloudToDeviceMessage;
    return h('section', { class: 'sheet' }, h('h2', {}, 'Details'),
      h('dl', { class: 'facts' },
        h('dt', {}, 'Target'), h('dd', { class: 'm' }, job.queryCondition === '*' ? 'All devices' : job.queryCondition),
        job.group && [h('dt', {}, 'Limited to'), h('dd', { class: 'm' }, job.group)],
        method ? [method.mqttTopic ? [h('dt', {}, 'Request topic'), h('dd', { class: 'm' }, method.mqttTopic), h('dt', {}, 'Response topic'), h('dd', { class: 'm' }, method.mqttResponseTopic)] : [h('dt', {}, 'Method'), h('dd', { class: 'm' }, method.methodName)], method.payload != null && [h('dt', {}, 'Payload'), h('dd', { class: 'm' }, json(method.payload, { longest: 500 }))]]
          : changes(job.updateTwin).map(([name, value]) => [h('dt', { class: 'm' }, name), h('dd', { class: 'm' }, value === null ? 'removed' : json(value, { longest: 500 }))]),
        message && [h('dt', {}, 'Message'), h('dd', { class: 'm' }, message.bodyBase64 ? 'Binary data' : json(message.body ?? '', { longest: 500 })),
          message.mqttTopic && [h('dt', {}, 'MQTT topic'), h('dd', { class: 'm' }, message.mqttTopic)],
          message.properties && [h('dt', {}, 'Properties'), h('dd', { class: 'm' }, json(message.properties, { longest: 500 }))]],
        h('dt', {}, 'Created'), h('dd', {}, time(job.createdTime)),
        h('dt', {}, ended(job) || job.status === 'running' ? 'Started' : 'Starts'), h('dd', {}, time(job.startTime)),
        job.endTime ? [h('dt', {}, 'Ended'), h('dd', {}, time(job.endTime), ` (took ${duration(ms(job.endTime) - ms(job.startTime))})`)]
          : [h('dt', {}, 'Deadline'), h('dd', {}, time(endOf(job)))],
        h('dt', {}, 'Rate limit'), h('dd', {}, job.maxDevicesPerSecond ? `${counted(job.maxDevicesPerSecond, 'device')} per second` : 'None')));
  }

  async function cancel() {
    if (!state.job) return;
    const left = shares(state.job).find((s) => s.state === 'scheduled')?.devices;
    const words = `${left ? `The job skips ${counted(left, 'pending device')}.` : 'The job starts no further devices.'} Changes that it has already made are not undone.`;
    if (!await confirm({ title: `Cancel job ${id}?`, words, type: id, action: 'Cancel the job', command: ['job', 'cancel', operand(id)] })) return;
    try {
      state.job = await call('POST', path`jobs/${id}/cancel`);
      state.refused = null;
      said.set(`Cancelled ${id}`);
    } catch (e) {
      state.refused = e; // stays, though the job is read again
    }
    redraw();
    read();
  }

  const read = repeat(signal, () => get(path`jobs/${id}`, { signal }), ({ value, error }) => {
    if (value) why.about(value);
    state.job = value ?? null;
    state.error = error;
    redraw();
  }, 1000);
  why.again = (job, devices) => {
    const of = /^\s*from\s+devices\.modules/i.test(job.queryCondition) ? 'FROM devices.modules WHERE ' : '';
    go('jobs', '', { ...again(job), where: `${of}deviceId IN [${[...new Set(devices.map((d) => quoted(d.split('/')[0])))].join(', ')}]` });
  };
}

/** When it gives up on devices that didn't come. @param {Job} job */
const endOf = (job) => ms(job.startTime) + job.maxExecutionTimeInSeconds * 1000;

/** What the form for a new job takes to begin like this one. @param {Job} job */
function again(job) {
  const method = job.cloudToDeviceMethod, { tags, properties } = job.updateTwin ?? {};
  const text = (/** @type {unknown} */ v) => (v == null ? '' : JSON.stringify(v));
  return {
    do: 'create', where: job.queryCondition, ...(method ? { type: 'method', method: method.methodName, topic: method.mqttTopic, response: method.mqttResponseTopic, payload: text(method.payload) }
      : job.cloudToDeviceMessage ? { type: 'message', message: text(job.cloudToDeviceMessage) } : { desired: text(properties?.desired), tags: text(tags) }),
    rate: job.maxDevicesPerSecond, halt: job.haltAboveFailedPercent,
  };
}
