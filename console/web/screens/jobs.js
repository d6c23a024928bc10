// Jobs over many devices, as they go on, with the configurations beside them. One job has a page of its own, as has a new one:
// #/jobs?do=create, with `where`, `type` and what else its form takes.

import { amend, go, href } from '../base/address.js';
import { request } from '../base/api.js';
import { count, ms } from '../base/format.js';
import { keys } from '../base/keys.js';
import { h } from '../base/nodes.js';
import { command, empty, problem, time, waiting } from '../base/parts.js';
import { may } from '../base/rights.js';
import { rows } from '../base/rows.js';
import { view } from '../base/state.js';
import { repeat } from './shared-repeat.js';
import { bar, ended, inWords, status } from './jobs-bar.js';
import { configurations } from './jobs-configurations.js';
import { create } from './jobs-create.js';
import { deed } from './jobs-make.js';
import { openJob } from './jobs-one.js';

/** @typedef {import('../api').Job} Job */

const states = { '': 'All', running: 'Running', scheduled: 'Scheduled', completed: 'Completed', failed: 'Failed', cancelled: 'Cancelled' };
/** A queued job is about to be scheduled. @param {Job} job */
const stateOf = (job) => (job.status === 'queued' ? 'scheduled' : job.status);

/** @param {HTMLElement} page @param {import('../base/address.js').Place} place @param {AbortSignal} signal */
export function open(page, place, signal) {
  if (place.id) return openJob(page, place, signal);
  if (place.query.get('do') === 'create' && may('create_job')) return create(page, place, signal);
  list(page, place, signal);
}

/** How many devices are done, where there is no room for more words. @param {Job} job */
const share = ({ deviceJobStatistics: s }) => (s.deviceCount ? `${count(s.succeededCount + s.failedCount)} of ${count(s.deviceCount)}` : '–');

/** All jobs; a hub keeps them for 30 days. @param {AbortSignal} signal @returns {Promise<Job[]>} */
async function readAll(signal) {
  /** @type {Job[]} */
  const all = [];
  for (let next = '', pages = 0; pages < 10; pages++) {
    const answer = await request('GET', 'jobs', { query: { pageSize: 1000, continuationToken: next }, signal });
    all.push(...await answer.json());
    next = answer.headers.get('x-ms-continuation') ?? '';
    if (!next) break;
  }
  // What goes on comes first, then the newest.
  return all.sort((a, b) => Number(ended(a)) - Number(ended(b)) || ms(b.createdTime) - ms(a.createdTime));
}

/** @param {HTMLElement} page @param {import('../base/address.js').Place} place @param {AbortSignal} signal */
function list(page, place, signal) {
  const state = { jobs: /** @type {Job[] | null} */ (null), error: /** @type {unknown} */ (null), only: place.query.get('status') ?? '' };
  const table = rows({
    label: 'Jobs', signal, key: (/** @type {Job} */ j) => j.jobId,
    columns: [{ title: 'Job', width: 'minmax(0, 8fr)' }, { title: 'Progress', width: 'minmax(0, 2fr)', class: 'progress' }, { title: 'Devices', width: 'minmax(0, 5fr)' }, { title: 'Status', width: '88px' }, { title: 'Created', width: '112px', class: 'n' }],
    cells: (j) => [
      [h('a', { class: 'm', href: href('jobs', j.jobId) }, j.jobId), h('small', {}, ` ${deed(j)}`)], [bar(j), h('span', { class: 'narrow', 'aria-hidden': 'true' }, share(j))], inWords(j),
      status(j), time(j.createdTime),
    ],
    open: (j) => go('jobs', j.jobId),
  });
  const aside = may('list_configurations') ? configurations(place, signal) : null;
  const make = () => go('jobs', '', { do: 'create' });
  if (may('create_job')) keys(signal, { n: ['Create a job', make] });

  const redraw = view(page, signal, () => {
    const { jobs, error, only } = state;
    const of = (/** @type {string} */ s) => (jobs ?? []).filter((j) => !s || stateOf(j) === s).length;
    return [
      h('div', { class: 'title' }, h('h1', {}, 'Jobs'), jobs && h('span', {}, of('running') ? `${count(of('running'))} running` : 'No jobs running'),
        may('create_job') && h('span', { class: 'end' }, h('button', { type: 'button', click: make }, 'New job ', h('kbd', {}, 'n')))),
      h('div', { class: 'split' },
        h('section', { class: 'sheet' },
          h('div', { class: 'bar', role: 'group', 'aria-label': 'Filter jobs by status' }, Object.entries(states).map(([s, words]) => (!s || of(s) > 0 || s === only) && h('button', {
            key: s, type: 'button', class: 'pick', 'aria-pressed': s === only, click: () => { state.only = s; amend({ status: s }); show(); },
          }, words, ' ', h('small', {}, count(of(s)))))),
          error ? problem(error) : null,
          !jobs ? !error && waiting('Loading jobs') : of(only) ? table.node : only ? h('p', { class: 'empty' }, 'No job has this status.')
            : !may('create_job') ? empty('There are no jobs yet.') : empty('There are no jobs yet. A job sends a twin update, a direct method call or a message to many devices. Click New job to create the first job.', 'job', 'create-method', 'restart-1', 'reboot', '--where', "tags.site = 'a'"),
          command('job', 'list')),
        aside),
    ];
  });
  const show = () => {
    table.show((state.jobs ?? []).filter((j) => !state.only || stateOf(j) === state.only));
    redraw();
  };
  repeat(signal, () => readAll(signal), ({ value, error }) => {
    state.jobs = value ?? null;
    state.error = error;
    show();
  });
}
