// The hub's settings and state. Each section has its own address, such as #/hub/routes.

import { go, href } from '../base/address.js';
import { keys } from '../base/keys.js';
import { h, keep } from '../base/nodes.js';
import { empty, problem, time } from '../base/parts.js';
import { may } from '../base/rights.js';
import { view } from '../base/state.js';
import { hub } from '../frame/hub.js';
import { access } from './hub-access.js';
import { audit } from './hub-audit.js';
import { deadLetters } from './hub-dead-letters.js';
import { figures } from './hub-figures.js';
import { files } from './hub-files.js';
import { partitions } from './hub-partitions.js';
import { pools } from './hub-pools.js';
import { routes } from './hub-routes.js';
import { sinks } from './hub-sinks.js';
import { users } from './hub-users.js';
import { webhooks } from './hub-webhooks.js';

/** @typedef {(page: HTMLElement, place: import('../base/address.js').Place, signal: AbortSignal) => void} Section */
/** `needs` is the operation without which a section is left out. @type {{ name: string, title: string, open: Section, needs: string }[]} */
const all = [
  { name: 'routes', title: 'Routes', open: routes, needs: 'get_routing' },
  { name: 'webhooks', title: 'Webhooks', open: webhooks, needs: 'apply_routing' },
  { name: 'sinks', title: 'Sinks', open: sinks, needs: 'list_sinks' },
  { name: 'dead-letters', title: 'Dead letters', open: deadLetters, needs: 'tail_topic' },
  { name: 'files', title: 'Files', open: files, needs: 'list_files' },
  { name: 'access', title: 'Access', open: access, needs: 'put_policy' },
  { name: 'users', title: 'Users', open: users, needs: 'list_users' },
  { name: 'partitions', title: 'Partitions', open: partitions, needs: 'cluster' },
  { name: 'figures', title: 'Metrics', open: figures, needs: 'figures' },
  { name: 'audit', title: 'Audit log', open: audit, needs: 'audit' },
  { name: 'pools', title: 'Pools', open: pools, needs: 'list_pools' },
];

/** @param {HTMLElement} page @param {import('../base/address.js').Place} place @param {AbortSignal} signal */
export function open(page, place, signal) {
  const sections = all.filter((s) => may(s.needs));
  const section = place.id ? sections.find((s) => s.name === place.id) : sections[0];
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
  keys(signal, Object.fromEntries(sections.slice(0, 10).map((s, i) => [String((i + 1) % 10), [`go to Hub > ${s.title}`, () => go('hub', s.name)]])));
  if (section) section.open(inside, place, signal);
  else if (all.some((s) => s.name === place.id)) inside.append(empty('Your role does not include this section. Choose one of the sections above.'));
  else inside.append(problem(new Error(`The hub has no section “${place.id}”. Choose one of the sections above.`)));
}
