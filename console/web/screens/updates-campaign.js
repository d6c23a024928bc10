// One campaign: why it has halted or what it waits for, a bar for each stage, its failures and its
// devices, and the controls that steer it.

import { call, get, path } from '../base/api.js';
import { sentence } from '../base/editor.js';
import { count, counted } from '../base/format.js';
import { h } from '../base/nodes.js';
import { command, confirm, empty, operand, said, time } from '../base/parts.js';
import { may } from '../base/rights.js';
import { formField } from './shared-field.js';
import { actions, button, code, facts, polled } from './provisioning-parts.js';
import { deviceRows } from './updates-rows.js';
import {
  ROW_STATUSES,
  bar,
  campaignBadge,
  colour,
  imageLink,
  inWords,
  rowTitle,
} from './updates-status.js';

/** @typedef {import('../api').Campaign} Campaign */

/** @param {Campaign} c */
const ended = (c) => c.status === 'completed' || c.status === 'cancelled';

/** The next stage that has devices, if there is one. @param {Campaign} c */
const nextStage = (c) => c.stages.find((s) => s.stage > c.stage && s.size > 0);

/** @param {import('./updates.js').Context} ctx @param {string} id */
export function campaignPage(ctx, id) {
  const { signal, redraw } = ctx;
  const data = polled(
    ctx,
    async () => /** @type {Campaign} */ (await get(path`campaigns/${id}`, { signal })),
  );
  const rows = deviceRows(ctx, id);
  const act = actions(ctx);
  /** The new failure limit for a halted campaign; empty keeps the limit. */
  const form = { limit: '' };

  /** @param {'pause' | 'resume' | 'next' | 'cancel'} verb @param {string} done @param {object} [body] */
  async function steer(verb, done, body) {
    await call('POST', path`campaigns/${id}/${verb}`, { body, signal });
    said.set(`${done} campaign ${id}`);
    data.reload();
    rows.reload();
  }

  async function resume() {
    await steer('resume', 'Resumed', form.limit ? { haltAbovePercent: Number(form.limit) } : {});
    form.limit = '';
  }

  /** @param {import('../api').CampaignStage} stage */
  async function next(stage) {
    const confirmed = await confirm({
      title: `Begin stage ${stage.stage} now?`,
      words: `The campaign offers the image to ${counted(stage.size, 'more device')}, without waiting for the results of the current stage.`,
      action: 'Begin the stage',
      command: ['campaign', 'next', operand(id)],
    });
    if (!confirmed) return;
    // The stage may have begun by itself while the dialog was open, and the one after it is larger.
    const now = nextStage(await get(path`campaigns/${id}`, { signal }));
    if (now?.stage !== stage.stage)
      throw new Error(`Stage ${stage.stage} has already begun, so nothing was changed.`);
    await steer('next', `Began stage ${stage.stage} of`);
  }

  async function cancel() {
    const confirmed = await confirm({
      title: `Cancel campaign ${id}?`,
      words:
        'Offers that devices have not begun are withdrawn. Updated devices keep the new version. You cannot resume a cancelled campaign.',
      type: id,
      action: 'Cancel the campaign',
      command: ['campaign', 'cancel', operand(id)],
    });
    if (confirmed) await steer('cancel', 'Cancelled');
  }

  /** @param {string} text @param {() => Promise<void>} action */
  const control = (text, action) =>
    button(text, () => act.run(action), { 'aria-disabled': act.busy() });

  /** @param {Campaign} c */
  function controls(c) {
    const stage = nextStage(c);
    return (
      !ended(c) &&
      h(
        'span',
        { class: 'end' },
        c.status === 'running' &&
          may('pause_campaign') &&
          control('Pause', () => steer('pause', 'Paused')),
        c.status === 'paused' && may('resume_campaign') && control('Resume', resume),
        c.status !== 'paused' &&
          stage &&
          may('advance_campaign') &&
          control('Begin next stage', () => next(stage)),
        may('cancel_campaign') && control('Cancel campaign', cancel),
      )
    );
  }

  /** @param {Event} e */
  function submit(e) {
    e.preventDefault();
    act.run(resume);
  }

  /** Why the campaign makes no progress at the moment. @param {Campaign} c */
  function standing(c) {
    if (c.status === 'paused')
      return h(
        'p',
        { class: 'standing' },
        'The campaign makes no new offers until it is resumed. Open offers stay valid.',
      );
    if (c.status !== 'halted')
      return c.waitingFor && h('p', { class: 'standing' }, `Waiting for ${c.waitingFor}.`);
    return h(
      'div',
      { class: 'problem halted' },
      h('p', { role: 'alert' }, sentence(`The campaign has halted: ${c.reason}`)),
      may('resume_campaign') &&
        h(
          'form',
          { submit },
          formField(
            form,
            'limit',
            { label: 'New failure limit (%) ', changed: redraw },
            { type: 'number', min: 0, max: 100, step: 'any', placeholder: c.haltAbovePercent },
          ),
          h('button', { type: 'submit' }, 'Resume'),
        ),
    );
  }

  return () => {
    const c = data.value;
    const main = h(
      'section',
      { class: 'sheet', 'aria-label': 'Campaign' },
      h('h2', {}, 'Campaign', code(id), c && [campaignBadge(c), controls(c)]),
      act.problem(),
      data.missing && empty(`This hub has no campaign with the ID ${id}.`),
      data.draw('the campaign', (c) => [
        standing(c),
        h('div', { class: 'body' }, totals(c), stages(c)),
      ]),
      command('campaign', 'show', operand(id)),
    );
    return h(
      'div',
      { class: 'split' },
      h('div', { class: 'stack' }, main, c && rows.draw(c.counts)),
      c && h('div', { class: 'stack' }, failures(c), details(c)),
    );
  };
}

/** The number of devices with each status, which is also the legend of the bars. @param {Campaign} c */
const totals = ({ counts }) =>
  h(
    'dl',
    { class: 'figures' },
    ROW_STATUSES.filter((s) => counts[s] || s === 'succeeded' || s === 'failed').map((s) =>
      h(
        'div',
        { key: s },
        h('dt', {}, h('i', { class: `mark-of ${colour(s)}` }), rowTitle(s)),
        h('dd', { class: s === 'failed' && counts[s] ? 'bad' : '' }, count(counts[s])),
      ),
    ),
  );

/** @param {Campaign} c */
const stages = (c) =>
  h(
    'ol',
    { class: 'stages', 'aria-label': 'Stages' },
    c.stages.map((s) =>
      h(
        'li',
        { key: s.stage, 'aria-current': s.stage === c.stage && !ended(c) ? 'step' : null },
        h(
          'p',
          {},
          h('span', {}, `Stage ${s.stage} (${s.target})`),
          h(
            'small',
            {},
            s.size
              ? `${counted(s.size, 'device')}: ${inWords(s.counts)}`
              : 'Passed over, because it adds no device',
          ),
        ),
        s.size > 0 && bar(s.counts),
      ),
    ),
  );

/** @param {Campaign} c */
const failures = (c) =>
  h(
    'section',
    { class: 'sheet', 'aria-label': 'Failures by reason' },
    h('h2', {}, 'Failures by reason'),
    c.failures.length
      ? c.failures.map((f) =>
          h(
            'p',
            { class: 'failure', key: f.reason },
            h('b', { class: 'bad' }, count(f.devices)),
            h('span', {}, f.reason || 'The device gave no reason.'),
          ),
        )
      : empty(ended(c) ? 'No device failed.' : 'No device has failed so far.'),
  );

/** @param {Campaign} c */
const details = (c) =>
  h(
    'section',
    { class: 'sheet', 'aria-label': 'Details' },
    h('h2', {}, 'Details'),
    facts({
      Image: imageLink(c.update),
      Target: c.where === '*' ? 'All devices' : code(c.where),
      'Limited to': c.group && code(c.group),
      'Confirmation condition': c.confirm ? code(c.confirm) : 'None',
      Devices: count(c.devices),
      'Failure limit': `${c.haltAbovePercent} %`,
      Wait: `${c.wait} between stages`,
      'Install time': c.installTime,
      'Offer time': c.offerTime,
      'Rate limit': c.rate ? `${counted(c.rate, 'offer')} per second` : 'None',
      Created: time(c.created),
      Ended: c.ended && time(c.ended),
    }),
  );
