// A job's devices as one ruled bar, and the rule that would halt it.

import { count, counted } from '../base/format.js';
import { h } from '../base/nodes.js';
import { badge } from '../base/parts.js';

/** @typedef {import('../api').Job} Job */

/** How many devices are in which state, in the order of the bar. @param {Job} job @returns {{ state: string, words: string, devices: number }[]} */
export function shares({ deviceJobStatistics: s }) {
  return [
    { state: 'completed', words: 'succeeded', devices: s.succeededCount },
    { state: 'failed', words: 'failed', devices: s.failedCount },
    { state: 'running', words: 'in progress', devices: s.runningCount },
    { state: 'scheduled', words: 'pending', devices: s.pendingCount },
    { state: 'cancelled', words: 'cancelled', devices: s.cancelledCount ?? 0 },
  ];
}

/** The shares as a text: 48 succeeded, 2 failed. @param {Job} job */
export const inWords = (job) => shares(job).filter((s) => s.devices).map((s) => `${count(s.devices)} ${s.words}`).join(', ') || (ended(job) ? 'No device matched' : 'Not started');

/** @param {Job} job @param {{ scale?: boolean }} [o] scale: with numbers below */
export function bar(job, { scale = false } = {}) {
  return h('div', { class: scale ? 'ruled scale' : 'ruled' },
    h('div', { class: 'shares', role: 'img', 'aria-label': inWords(job) },
      shares(job).map((s) => s.devices > 0 && h('span', { key: s.state, class: s.state, style: { 'flex-grow': s.devices } }))),
    scale && [h('div', { class: 'ticks' }), h('div', { class: 'numbers', 'aria-hidden': 'true' }, [0, 25, 50, 75, 100].map((n) => h('span', { style: { left: `${n}%`, translate: `-${n}%` } }, n === 100 ? '100 %' : n)))]);
}

/** @type {Record<string, Parameters<typeof badge>>} */
const badges = { running: ['warn', 'Running'], completed: ['good', 'Completed'], failed: ['fail', 'Failed'], cancelled: ['off', 'Cancelled'] };
/** A job's status as a word with a colour. @param {Job} job */
export const status = (job) => badge(...(badges[job.status] ?? ['off', 'Scheduled']));

export const ended = (/** @type {Job} */ job) => ['completed', 'failed', 'cancelled'].includes(job.status);

/** The rule that ends a job early, how near it is, and how many failures more would reach it; null without one.
 * It is looked at once ten devices, or all, are done. @param {Job} job */
export function halt(job) {
  const above = job.haltAboveFailedPercent, { deviceCount: all, failedCount: failed, succeededCount: done } = job.deviceJobStatistics;
  if (!above) return null;
  const finished = failed + done, share = finished ? (failed * 100) / finished : 0;
  // In a row, they make failed + n more than the share of finished + n.
  const more = above < 100 ? Math.max(Math.floor((above * finished - failed * 100) / (100 - above)) + 1, Math.min(10, all) - finished, 1) : Infinity;
  return { above, failed, finished, share, more, reached: finished >= Math.min(10, all) && share > above, possible: more <= all - finished };
}

/** The rule as a scale that ends at twice its limit. @param {Job} job */
export function haltRule(job) {
  const rule = halt(job);
  if (!rule) return h('p', {}, 'This job has no failure threshold, so failed devices do not stop it.');
  const { above, share, failed, finished, more } = rule, all = job.deviceJobStatistics.deviceCount, end = Math.min(100, above * 2);
  const place = (/** @type {number} */ percent) => `${Math.min(100, (percent / end) * 100)}%`;
  return h('div', {},
    h('div', { class: 'halt', role: 'img', 'aria-label': `${count(share, 1)} percent of the devices failed; the threshold is ${above} percent` },
      h('span', { class: 'failed', style: { width: place(share) } }), h('span', { class: 'limit', style: { left: place(above) } }),
      h('small', { style: { left: place(above) } }, `${above} %`)),
    h('p', {}, rule.reached ? h('span', { class: 'bad' }, `${count(failed)} of ${count(finished)} finished devices failed. That exceeds the threshold of ${above} %, so the job was stopped.`)
      : [`The job stops if more than ${above} % of the finished devices have failed. `, finished > 0 && `${count(failed)} of ${count(finished)} failed (${count(share, 1)} %). `,
        !ended(job) && all > 0 && (!rule.possible ? 'The job would stay within its failure threshold even if all remaining devices failed.' : `The job would stop if the ${finished ? 'next' : 'first'} ${counted(more, 'device')} failed.`)]));
}
