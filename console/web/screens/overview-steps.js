// The recommended way through a new hub. It appears on a hub without devices, and stays until the user hides it.

import { href } from '../base/address.js';
import { h } from '../base/nodes.js';
import { manual } from '../base/parts.js';

const KEY = 'gemello.first-steps';

const steps = [
  [href('devices', '', { do: 'create' }), 'Add a device', 'that sends messages.'],
  [href('types', '', { do: 'create' }), 'Give it a type', 'to turn its messages into readings.'],
  [href('pipelines'), 'Write a pipeline', 'to compute totals and averages.'],
  [href('alarms', 'rules', { do: 'create' }), 'Add an alarm rule', 'to learn of problems.'],
  [href('dashboards'), 'Build a dashboard', 'to see it all on one page.'],
];

/** @param {boolean | undefined} emptyHub @param {() => void} changed */
export function firstSteps(emptyHub, changed) {
  if (emptyHub && !localStorage.getItem(KEY)) localStorage.setItem(KEY, 'shown');
  if (localStorage.getItem(KEY) !== 'shown') return null;
  function click() {
    localStorage.setItem(KEY, 'hidden');
    changed();
  }
  const hide = h('span', { class: 'end' }, h('button', { type: 'button', click }, 'Dismiss'));
  const items = steps.map(([to, what, why]) => h('li', {}, h('a', { href: to }, what), ` ${why}`));
  return h(
    'section',
    { class: 'sheet first-steps', 'aria-label': 'First steps' },
    h('h2', {}, 'First steps', hide),
    h('ol', {}, items),
    h('p', {}, manual('concepts.md', 'Concepts'), ' explains which tool to use for which job.'),
  );
}
