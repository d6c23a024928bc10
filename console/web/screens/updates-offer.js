// The panel “Update” on a device's page: the latest offer that a campaign has made to the device.
// The page loads this module on demand, when the twin mentions an update.

import { get, path } from '../base/api.js';
import { h } from '../base/nodes.js';
import { facts, polled } from './provisioning-parts.js';
import { campaignLink, imageLink, rowBadge } from './updates-status.js';

/** Follows the device's offer, and returns the view of the panel. @param {import('./device.js').Context} ctx */
export function offerPanel(ctx) {
  /** @type {() => Promise<{ offer?: import('../api').DeviceOffer }>} */
  const read = () => get(path`devices/${ctx.id}/offer`, { signal: ctx.signal });
  const data = polled(ctx, read);
  return () =>
    Boolean(data.value?.offer || data.error) &&
    h(
      'section',
      { class: 'sheet', 'aria-label': 'Update' },
      h('h2', {}, 'Update'),
      data.draw(
        'the update',
        ({ offer }) =>
          offer &&
          facts({
            Image: imageLink(offer),
            Status: rowBadge(offer.status),
            Detail: offer.detail,
            Campaign: offer.campaign && campaignLink(offer.campaign),
          }),
      ),
    );
}
