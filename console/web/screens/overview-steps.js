// The recommended way through a new hub. It appears on a hub without devices, and stays until the hub
// has a device and a dashboard, or the user hides it.

import { href } from '../base/address.js';
import { get } from '../base/api.js';
import { h } from '../base/nodes.js';
import { manual } from '../base/parts.js';
import { hub } from '../frame/hub.js';
import { repeat } from './shared-repeat.js';

const KEY = 'gemello.first-steps';

/** The link and the words of each step. `list` is the route and the member that have its objects. */
const steps = [
  { to: href('devices', '', { do: 'create' }), what: 'Add a device', why: 'that sends messages.' },
  {
    to: href('types', '', { do: 'create' }),
    what: 'Give it a type',
    why: 'to turn its messages into readings.',
    list: ['types', 'types'],
  },
  {
    to: href('pipelines'),
    what: 'Write a pipeline',
    why: 'to compute totals and averages.',
    list: ['pipelines', 'pipelines'],
  },
  {
    to: href('alarms', 'rules', { do: 'create' }),
    what: 'Add an alarm rule',
    why: 'to learn of problems.',
    list: ['alarm-rules', 'rules'],
  },
  {
    to: href('dashboards'),
    what: 'Build a dashboard',
    why: 'to see it all on one page.',
    list: ['dashboards', 'dashboards'],
  },
];

/** Returns a function that draws the steps. @param {AbortSignal} signal @param {() => void} changed */
export function firstSteps(signal, changed) {
  /** For each step with a list, whether the hub has such an object. @type {boolean[] | undefined} */
  let found;
  let isWatching = false;

  const isShown = () => localStorage.getItem(KEY) === 'shown';

  /** A list that cannot be read leaves its step open. @param {(typeof steps)[0]} step */
  async function hasAny({ list: [route, member] = [] }) {
    if (!route || !isShown()) return false;
    const answer = await get(route, { signal, once: true }).catch(() => null);
    return answer?.[member].length > 0;
  }

  /** @param {{ value?: boolean[] }} reading */
  function take({ value }) {
    found = value;
    changed();
  }

  function dismiss() {
    localStorage.setItem(KEY, 'hidden');
    changed();
  }

  return () => {
    const devices = hub.value.statistics?.devices;
    if (devices === 0 && !localStorage.getItem(KEY)) localStorage.setItem(KEY, 'shown');
    if (!isShown()) return null;

    if (!isWatching) repeat(signal, () => Promise.all(steps.map(hasAny)), take, 5000);
    isWatching = true;
    if (!found) return null;

    const done = steps.map((step, i) => (step.list ? found?.[i] : Boolean(devices)));
    // Not every hub needs the steps in between.
    if (done[0] && done.at(-1)) {
      localStorage.removeItem(KEY); // a new hub at this address gets the steps again
      return null;
    }

    const items = steps.map(({ to, what, why }, i) =>
      h(
        'li',
        { class: done[i] ? 'done' : '' },
        done[i] && h('span', { class: 'unseen' }, 'Done: '),
        h('a', { href: to }, what),
        ` ${why}`,
      ),
    );
    const hide = h('button', { type: 'button', click: dismiss }, 'Dismiss');
    return h(
      'section',
      { class: 'sheet first-steps', 'aria-label': 'First steps' },
      h('h2', {}, 'First steps', h('span', { class: 'end' }, hide)),
      h('ol', {}, items),
      h('p', {}, manual('concepts.md', 'Concepts'), ' explains which tool to use for which job.'),
    );
  };
}
