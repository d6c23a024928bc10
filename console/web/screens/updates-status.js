// The statuses of campaigns and of their devices, as words, bars and links.

import { href } from '../base/address.js';
import { count } from '../base/format.js';
import { h } from '../base/nodes.js';
import { badge } from '../base/parts.js';

/** @typedef {import('../api').CampaignCounts} Counts */
/** @typedef {import('../api').CampaignRowStatus} RowStatus */
/** @typedef {Parameters<typeof badge>} Badge */

/** @type {Record<import('../api').CampaignStatus, Badge>} */
const CAMPAIGN = {
  running: ['warn', 'Running'],
  paused: ['off', 'Paused'],
  halted: ['fail', 'Halted'],
  completed: ['good', 'Completed'],
  cancelled: ['off', 'Cancelled'],
};

/** In the order of a bar. @type {Record<RowStatus, Badge>} */
const ROW = {
  succeeded: ['good', 'Succeeded'],
  failed: ['fail', 'Failed'],
  installing: ['warn', 'Installing'],
  offered: ['warn', 'Offered'],
  unreached: ['off', 'Unreached'],
  skipped: ['off', 'Skipped'],
  cancelled: ['off', 'Cancelled'],
  waiting: ['off', 'Waiting'],
};

export const ROW_STATUSES = /** @type {RowStatus[]} */ (Object.keys(ROW));

/** @param {import('../api').Campaign} campaign */
export const campaignBadge = ({ status, devices }) =>
  status === 'completed' && !devices
    ? badge('warn', 'No device matched')
    : badge(...CAMPAIGN[status]);

/** @param {RowStatus} status */
export const rowBadge = (status) => badge(...ROW[status]);

/** @param {RowStatus} status */
export const rowTitle = (status) => ROW[status][1];

/** The counts as a text, such as “14 succeeded, 6 failed”. @param {Counts} counts */
export const inWords = (counts) =>
  ROW_STATUSES.filter((s) => counts[s])
    .map((s) => `${count(counts[s])} ${s}`)
    .join(', ') || 'No devices';

/** The class that colours a status. The class `waiting` is taken by messages about loading. @param {RowStatus} status */
export const colour = (status) => (status === 'waiting' ? 'scheduled' : status);

/** The devices as one bar, with a part for each status. @param {Counts} counts */
export const bar = (counts) =>
  h(
    'div',
    { class: 'ruled' },
    h(
      'div',
      { class: 'shares', role: 'img', 'aria-label': inWords(counts) },
      ROW_STATUSES.map(
        (s) =>
          counts[s] > 0 &&
          h('span', { key: s, class: colour(s), style: { 'flex-grow': counts[s] } }),
      ),
    ),
  );

/** @param {string} id */
export const campaignLink = (id) =>
  h('a', { class: 'm', href: href('updates', ['campaigns', id]) }, id);

/** An image as commands and campaigns name it. @param {{ name: string, version: string }} image */
export const imageName = ({ name, version }) => `${name}:${version}`;

/** @param {{ name: string, version: string }} image */
export const imageLink = (image) =>
  h(
    'a',
    { class: 'm', href: href('updates', ['images', image.name, image.version]) },
    imageName(image),
  );
