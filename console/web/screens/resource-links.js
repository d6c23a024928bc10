// Where a resource came from, what it reads, and who uses it. A resource with a page of its own has a
// sheet there, and a row of a list has a button that opens the sheet in a dialog.

import { href } from '../base/address.js';
import { get, path } from '../base/api.js';
import { h, keep } from '../base/nodes.js';
import { problem, waiting } from '../base/parts.js';
import { may } from '../base/rights.js';

/** @typedef {import('../api').ResourceKind} Kind */

/** @type {Partial<Record<Kind, string>>} */
const NOUNS = { alarm: 'alarm rule', 'mqtt-rule': 'MQTT rule', 'sensor-rule': 'sensor rule' };

/** @type {Record<Kind, (name: string) => string>} */
const PAGES = {
  topic: (name) => (name === 'devices' ? href('telemetry') : href('topics', [name, 'chart'])),
  type: (name) => href('types', name),
  webhook: (webhook) => (may('apply_routing') ? href('webhooks', '', { webhook }) : href('routes')),
  route: (route) => href('routes', '', { route }),
  enrichment: () => href('routes'),
  routing: () => href('routes'),
  pipeline: (name) => href('pipelines', name),
  sink: (sink) => href('sinks', '', { sink }),
  alarm: (rule) => href('alarms', 'rules', may('put_alarm_rule') ? { do: 'edit', rule } : {}),
  dashboard: (name) => href('dashboards', name),
  'mqtt-rule': () => href('mqtt', 'rules'),
  'sensor-rule': () => href('mqtt', 'sensors'),
};

/** Draws one line for each resource, with its fields or parts. @param {import('../api').ResourceLink[]} links @param {'field' | 'part'} detail */
function list(links, detail) {
  const titles = links.map(({ kind, name }) => `${NOUNS[kind] ?? kind} ${name}`);
  return [...new Set(titles)].map((title) => {
    const own = links.filter((_, i) => titles[i] === title);
    const details = [...new Set(own.flatMap((link) => link[detail] || []))].join(', ');
    const text = title === 'topic devices' ? 'readings of devices' : title;
    const link = h('a', { href: PAGES[own[0].kind](own[0].name) }, text);
    return h('div', {}, link, details && h('small', {}, ` (${details})`));
  });
}

/** @param {Kind} kind @param {string} name */
async function facts(kind, name) {
  /** @type {import('../api').Resource} */
  const resource = await get(path`resources/${kind}/${name}`);
  const { origin, reads = [], providers = [], usedBy = [] } = resource;
  const users = usedBy.map((use) => ({ ...use.by, part: use.writes ? 'writes' : use.part }));
  const origins = [
    origin.configured && 'A node’s configuration file',
    origin.folder && `The folder ${origin.folder}${origin.edited ? ', edited since' : ''}`,
  ];
  const rows = Object.entries({
    Origin: origins.filter(Boolean).join('. ') || 'Created in this hub',
    Reads: list([...reads, ...providers], 'field'),
    'Used by': list(users, 'part'),
  }).map(([title, value]) => [h('dt', {}, title), h('dd', {}, value.length ? value : 'None')]);
  return h('dl', { class: 'facts dependencies' }, rows);
}

/** Returns a node that fills itself, so do not call it at each drawing. @param {Kind} kind @param {string} name */
export function linksSheet(kind, name, title = 'Dependencies') {
  if (!may('get_resource')) return null;
  return keep(() => {
    const body = waiting('Loading the dependencies');
    const loading = facts(kind, name).catch(problem);
    loading.then((node) => body.replaceWith(node));
    return h('section', { class: 'sheet', 'aria-label': title }, h('h2', {}, title), body);
  });
}

/** @param {Kind} kind @param {string} name */
export function linksButton(kind, name) {
  function click() {
    const title = `Dependencies of the ${NOUNS[kind] ?? kind} ${name}`;
    const box = h('dialog', { 'aria-label': title, close: () => box.remove() }, [
      linksSheet(kind, name, title),
      h('div', { class: 'body end' }, h('button', { click: () => box.close() }, 'Close')),
    ]);
    addEventListener('hashchange', () => box.close(), { once: true });
    document.body.append(box);
    box.showModal();
  }
  const button = {
    type: 'button',
    class: 'link',
    'aria-label': `Show dependencies: ${name}`,
    click,
  };
  return (
    may('get_resource') && h('div', { class: 'dependencies' }, h('button', button, 'Dependencies'))
  );
}
