// Why devices of a job failed, by reason, each with its devices. Answers other than 200 are among them: for the job a device that
// answered is done.

import { href } from '../base/address.js';
import { count, json, quoted } from '../base/format.js';
import { deviceName } from '../base/labels.js';
import { h, keep } from '../base/nodes.js';
import { command, operand, problem, waiting } from '../base/parts.js';
import { may } from '../base/rights.js';
import { view } from '../base/state.js';
import { ended } from './jobs-bar.js';
import { ask } from './jobs-make.js';

/** @typedef {import('../api').Job} Job */
/** @typedef {{ reason: string, words: string, failed: boolean, devices: string[] }} Group */

/** What the codes that jobs alone have mean for who reads them. @type {Record<string, string>} */
const meanings = {
  JobDeadlineExceeded: 'The job timed out before it processed this device. Either the device was offline, or the job was still processing other devices.',
  JobOutcomeUnknown: 'The node stopped before the device responded, so the method may have run. Check the device before you invoke the method again.',
  DeviceMaximumQueueDepthExceeded: 'The message was not queued, because the device already had 50 messages waiting.',
  DeviceNotFound: 'The device was deleted after the job started.',
  ModuleNotFound: 'The module was deleted after the job started.',
};
/** Rows that are read; a job of 100,000 devices could fail on all. */
const MOST = 10_000;
const SHOWN = 12;

/** @param {string} id @param {AbortSignal} signal */
export function outcomes(id, signal) {
  const node = keep(() => h('section', { class: 'sheet', 'aria-label': 'Failures by reason' }));
  const state = { job: /** @type {Job | null} */ (null), groups: /** @type {Group[] | null} */ (null), cut: false, error: /** @type {unknown} */ (null), open: new Set() };
  let seen = '', reading = false;

  const redraw = view(node, signal, () => {
    const { job, groups, error } = state, failed = job?.deviceJobStatistics.failedCount ?? 0;
    return [
      h('h2', {}, 'Failures by reason'),
      error ? problem(error, () => { seen = ''; read(); }) : null,
      groups?.length ? groups.map(group) : error ? null : failed && !groups ? waiting('Loading failures')
        : h('p', { class: 'empty' }, job && ended(job) ? 'No device failed.' : 'No device has failed so far.'),
      state.cut && h('p', { class: 'empty' }, `Only the first ${count(MOST)} failures are included.`),
      command('job', 'rows', operand(id), '--status', 'failed'),
    ];
  });

  /** @param {Group} g */
  function group(g) {
    const all = state.open.has(g.reason), devices = all ? g.devices.slice(0, 1000) : g.devices.slice(0, SHOWN);
    return h('div', { class: 'reason', key: g.reason },
      h('p', {}, h('b', { class: g.failed ? 'bad' : 'late' }, count(g.devices.length)), ' ', h('code', {}, g.reason), h('span', { class: 'end' },
        may('create_job') && h('button', { type: 'button', click: () => state.job && out.again(state.job, g.devices.slice(0, 100)) }, g.devices.length > 100 ? 'Retry the first 100 devices' : g.devices.length > 1 ? 'Retry these devices' : 'Retry this device'))),
      h('p', {}, g.words),
      h('p', { class: 'm devices' }, devices.map((d) => h('a', { key: d, href: href('devices', d.split('/')[0]) }, deviceName(d))),
        g.devices.length > SHOWN && h('button', { type: 'button', 'aria-expanded': all, click: () => { if (!state.open.delete(g.reason)) state.open.add(g.reason); redraw(); } }, all ? 'Show fewer' : `Show all ${count(g.devices.length)}`),
        all && g.devices.length > 1000 && ' Only the first 1,000 are shown. Click CLI for a command that lists all failed devices.'));
  }

  async function read() {
    const job = state.job;
    if (!job || reading) return;
    const now = `${job.deviceJobStatistics.failedCount} ${job.cloudToDeviceMethod ? job.deviceJobStatistics.succeededCount : ''}`;
    if (now === seen) return;
    reading = true;
    const query = `SELECT * FROM devices.jobs WHERE jobId = ${quoted(id)} AND (status = 'failed' OR outcome.deviceMethodResponse.status != 200)`;
    try {
      /** @type {Map<string, Group>} */
      const groups = new Map();
      let read = 0, next = '';
      do {
        const page = await ask(query, { after: next, signal });
        for (const row of page.rows) add(groups, row);
        read += page.rows.length;
        next = page.next;
      } while (next && read < MOST);
      Object.assign(state, { groups: [...groups.values()].sort((a, b) => Number(b.failed) - Number(a.failed) || b.devices.length - a.devices.length), cut: next !== '', error: null });
      seen = now;
    } catch (e) {
      if (signal.aborted) return;
      state.error = e;
      seen = now; // until the counts change, or the user asks
    } finally {
      reading = false;
    }
    redraw();
  }

  const out = {
    node,
    /** Takes the job as it is; the reasons are read when its counts changed. @param {Job} job */
    about(job) { state.job = job; redraw(); read(); },
    /** Opens the form for a job like this one over some devices. @param {Job} _job @param {string[]} _devices */
    again(_job, _devices) {},
  };
  return out;
}

/** @param {Map<string, Group>} groups @param {any} row */
function add(groups, row) {
  const answer = row.outcome?.deviceMethodResponse, failed = row.status === 'failed';
  const reason = failed ? String(row.error?.code ?? 'Unknown reason') : `Returned status ${answer?.status}`;
  const device = row.moduleId ? `${row.deviceId}/${row.moduleId}` : String(row.deviceId);
  const known = groups.get(reason);
  if (known) known.devices.push(device);
  else groups.set(reason, { reason, failed, devices: [device], words: failed ? (Object.hasOwn(meanings, reason) ? meanings[reason] : String(row.error?.description ?? '')) : `The first of these responses had the payload ${json(answer?.payload, { longest: 200 })}` });
}
