// The section “Campaigns”: the list, and the choice between it, the form and one campaign.

import { href } from '../base/address.js';
import { get } from '../base/api.js';
import { h } from '../base/nodes.js';
import { command, empty, time } from '../base/parts.js';
import { may } from '../base/rights.js';
import { polled, table } from './provisioning-parts.js';
import { campaignPage } from './updates-campaign.js';
import { campaignForm } from './updates-form.js';
import { bar, campaignBadge, campaignLink, imageLink, inWords } from './updates-status.js';

/** @typedef {import('./updates.js').Context} Context */
/** @typedef {import('../api').Campaign} Campaign */

/** @param {Context} ctx */
export function campaigns(ctx) {
  const [id] = ctx.place.rest;
  if (id) return campaignPage(ctx, id);
  return ctx.place.query.get('do') === 'create' && may('create_campaign')
    ? campaignForm(ctx)
    : campaignList(ctx);
}

/** @param {Context} ctx */
function campaignList(ctx) {
  const data = polled(
    ctx,
    async () =>
      /** @type {Campaign[]} */ ((await get('campaigns', { signal: ctx.signal })).campaigns),
  );
  /** @param {Campaign[]} all */
  const show = (all) =>
    all.length
      ? table(all, (c) => c.id, {
          Campaign: (c) => campaignLink(c.id),
          Status: campaignBadge,
          Image: (c) => imageLink(c.update),
          Stage: (c) => `${c.stage} of ${c.stages.length}`,
          Devices: (c) => [bar(c.counts), h('small', {}, inWords(c.counts))],
          Created: (c) => time(c.created),
        })
      : empty(
          'There are no campaigns yet. A campaign offers an image to a few devices first and then to more, and halts if too many devices fail.',
        );
  return () =>
    h(
      'section',
      { class: 'sheet', 'aria-label': 'Campaigns' },
      h(
        'div',
        { class: 'bar' },
        h('h2', {}, 'Campaigns'),
        may('create_campaign') &&
          h(
            'a',
            { class: 'button end', href: href('updates', 'campaigns', { do: 'create' }) },
            'New campaign',
          ),
      ),
      data.draw('campaigns', show),
      command('campaign', 'list'),
    );
}
