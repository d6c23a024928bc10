// Firmware updates: campaigns and images. Each section has its own address, such as
// #/updates/images, and each item too: #/updates/campaigns/ID and #/updates/images/NAME/VERSION.
//
// The browser loads this screen on demand (see onDemand in bundle.go). Other screens should
// therefore link to it, and not import its modules.

import { href } from '../base/address.js';
import { h } from '../base/nodes.js';
import { manual, problem } from '../base/parts.js';
import { view } from '../base/state.js';
import { campaigns } from './updates-campaigns.js';
import { images } from './updates-images.js';

/**
 * What the sections share.
 * @typedef {object} Context
 * @property {import('../base/address.js').Place} place
 * @property {AbortSignal} signal
 * @property {() => void} redraw
 */

/** `open` starts a section's requests, and returns its view. */
const sections = [
  { name: 'campaigns', title: 'Campaigns', open: campaigns },
  { name: 'images', title: 'Images', open: images },
];

/**
 * @param {HTMLElement} page
 * @param {import('../base/address.js').Place} place
 * @param {AbortSignal} signal
 */
export function open(page, place, signal) {
  const section = place.id ? sections.find((s) => s.name === place.id) : sections[0];
  const content = section
    ? section.open({ place, signal, redraw: () => redraw() })
    : () =>
        problem(
          new Error(`Updates has no section “${place.id}”. Choose one of the sections above.`),
        );
  const redraw = view(page, signal, () => [
    h(
      'div',
      { class: 'title' },
      h('h1', {}, 'Updates'),
      manual('guides/updates.md', 'How to update devices'),
    ),
    h(
      'nav',
      { class: 'sections', 'aria-label': 'Updates sections' },
      sections.map((s) =>
        h(
          'a',
          { href: href('updates', s.name), 'aria-current': s === section ? 'page' : null },
          s.title,
        ),
      ),
    ),
    h('div', { class: 'stack' }, content()),
  ]);
}
