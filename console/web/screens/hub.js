// The hub's settings and state. Each section has its own address, such as #/hub/routes.

import { go, href } from '../base/address.js';
import { keys } from '../base/keys.js';
import { h, keep } from '../base/nodes.js';
import { problem, time } from '../base/parts.js';
import { view } from '../base/state.js';
import { hub } from '../frame/hub.js';
import { access } from './hub-access.js';
import { audit } from './hub-audit.js';
import { deadLetters } from './hub-dead-letters.js';
import { figures } from './hub-figures.js';
import { files } from './hub-files.js';
import { partitions } from './hub-partitions.js';
import { routes } from './hub-routes.js';
import { webhooks } from './hub-webhooks.js';

/** @typedef {(page: HTMLElement, place: import('../base/address.js').Place, signal: AbortSignal) => void} Section */
/** @type {{ name: string, title: string, open: Section }[]} */
const sections = [
  { name: 'routes', title: 'Routes', open: routes },
  { name: 'webhooks', title: 'Webhooks', open: webhooks },
  { name: 'dead-letters', title: 'Dead letters', open: deadLetters },
  { name: 'files', title: 'Files', open: files },
  { name: 'access', title: 'Access', open: access },
  { name: 'partitions', title: 'Partitions', open: partitions },
  { name: 'figures', title: 'Metrics', open: figures },
  { name: 'audit', title: 'Audit log', open: audit },
];

/** @param {HTMLElement} page @param {import('../base/address.js').Place} place @param {AbortSignal} signal */
export function open(page, place, signal) {
  const section = sections.find((s) => s.name === (place.id || 'routes'));
  const inside = keep(() => h('div', { class: 'stack' }));
  const redraw = view(page, signal, () => {
    const { status } = hub.value;
    return [
      h('div', { class: 'title' }, h('h1', {}, 'Hub'), status && h('span', {}, h('span', { class: 'm' }, status.hub), ', version ', status.version, '. This node has been running since ', time(status.started))),
      h('nav', { class: 'sections', 'aria-label': 'Hub sections' }, sections.map((s) => h('a', { key: s.name, href: href('hub', s.name), 'aria-current': s === section ? 'page' : null }, s.title))),
      inside,
    ];
  });
  hub.watch(redraw, signal);
  page.querySelector('.sections [aria-current]')?.scrollIntoView({ block: 'nearest', inline: 'nearest' });
  keys(signal, Object.fromEntries(sections.map((s, i) => [String(i + 1), [`go to Hub > ${s.title}`, () => go('hub', s.name)]])));
  if (section) section.open(inside, place, signal);
  else inside.append(problem(new Error(`The hub has no section “${place.id}”. Choose one of the sections above.`)));
}
