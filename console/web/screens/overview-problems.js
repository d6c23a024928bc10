// The hub's list of problems, as gemello problems prints it. The heading reports that all is well only if
// the hub has answered, and has checked everything.

import { href } from '../base/address.js';
import { call, get, path, trouble } from '../base/api.js';
import { sentence } from '../base/editor.js';
import { counted } from '../base/format.js';
import { deviceName } from '../base/labels.js';
import { h } from '../base/nodes.js';
import { badge, command, said, time } from '../base/parts.js';
import { may } from '../base/rights.js';
import { watchActiveAlarms } from '../frame/alarms.js';
import { hub, silent, withoutPaths } from '../frame/hub.js';
import { registrationIdOf } from './device-origin.js';
import { repeat } from './shared-repeat.js';
import { lateness } from './telemetry-time.js';

/** @typedef {import('../api').ListedProblem} Problem */
/** @typedef {import('../base/nodes.js').Child} Child */

/** The devices that a problem links to. */
const LINKED = 5;

/** @type {Record<Problem['severity'], Parameters<typeof badge>>} */
const SEVERITIES = {
  critical: ['fail', 'Critical'],
  major: ['fail', 'Major'],
  minor: ['warn', 'Minor'],
};

/** Returns the address of the screen that shows a problem's subject, if there is one. @param {Problem} p */
function screenOf({ subject, code }) {
  const [, kind, name = ''] = /^(\S+) ?(.*)/s.exec(subject) ?? [];
  if (code.startsWith('partition') || kind === 'node') return href('nodes');

  /** @type {Record<string, string>} */
  const screens = {
    pipeline: href('pipelines', name),
    gateway: href('devices', name),
    rule: href('alarms', 'rules'),
    sink: href('sinks'),
    types: href('types'),
  };
  return Object.hasOwn(screens, kind) ? screens[kind] : '';
}

/** Links to the records behind a pipeline's problem. @param {Problem} p */
function recordsLink({ code, subject }) {
  if (code === 'unreadableRecords' || code === 'failedRows')
    return h('a', { href: href('dead-letters') }, 'View dead letters');

  const pipeline = hub.value.pipelines?.find((one) => subject === `pipeline ${one.name}`);
  if (code !== 'lateRecords' || !pipeline) return null;
  return h(
    'a',
    { href: href('telemetry', '', { where: lateness(pipeline) }) },
    'View late records',
  );
}

/** A rejected client may be a module, or a device that has yet to register. @param {string} id */
function deviceLink(id) {
  const registration = registrationIdOf({ device: id });
  return registration === undefined
    ? h('a', { key: id, href: href('devices', id.split('/')[0]) }, deviceName(id))
    : h('a', { key: id, href: href('provisioning', 'refused') }, registration);
}

/** Sets the commands in a sentence as code. @param {string} text */
const withCode = (text) =>
  withoutPaths(text)
    .split(/['"](gemello [^'"]+)['"]/)
    .map((part, i) => (i % 2 ? h('code', {}, part) : part));

/** @param {Problem} p @param {(p: Problem) => void} toggle dismisses or restores the problem */
function row(p, toggle) {
  const { devices = [], details = [], nodes, dismissal } = p;
  const subject = p.subject.charAt(0).toUpperCase() + p.subject.slice(1);
  const to = screenOf(p);
  const verb = dismissal ? 'Restore' : 'Dismiss';
  const button = { type: 'button', 'aria-label': `${verb}: ${subject}`, click: () => toggle(p) };

  return h(
    'li',
    { key: p.id, class: p.severity },
    h(
      'p',
      { class: 'subject' },
      badge(...SEVERITIES[p.severity]),
      h('b', {}, to ? h('a', { href: to }, subject) : subject),
      nodes && h('small', {}, `on ${nodes.join(', ')}`),
      may('dismiss_problem') && h('button', button, verb),
    ),
    h('p', {}, withCode(p.message)),
    h('p', { class: 'action' }, withCode(p.action), ' ', recordsLink(p)),
    devices.length > 0 &&
      h(
        'p',
        { class: 'devices' },
        devices.slice(0, LINKED).map(deviceLink),
        (p.affected ?? 0) > LINKED && `and ${counted((p.affected ?? 0) - LINKED, 'more', 'more')}`,
      ),
    dismissal &&
      h('small', {}, 'Dismissed ', time(dismissal.at), dismissal.by && ` by ${dismissal.by}`),
    details.length > 0 &&
      h(
        'details',
        {},
        h('summary', {}, 'Details'),
        details.map((text) => h('p', {}, withCode(text))),
      ),
  );
}

/**
 * Follows the list. `draw` returns the section, `count` the number of problems, and `isClear` whether the hub
 * surely has none.
 * @param {AbortSignal} signal @param {() => void} changed
 */
export function problems(signal, changed) {
  /** @type {import('./shared-repeat.js').Reading<import('../api').ProblemList>} */
  let reading = {};
  const again = repeat(
    signal,
    () => get('problems', { signal }),
    (next) => {
      reading = next;
      changed();
    },
    5000,
  );

  // The live status tells at once that something has changed.
  let health = hub.value.health;
  hub.watch(() => {
    if (health !== hub.value.health) again();
    health = hub.value.health;
  }, signal);
  watchActiveAlarms(again, signal);

  /** @param {Problem} p */
  async function toggle(p) {
    try {
      await call(p.dismissal ? 'DELETE' : 'PUT', path`problems/${p.id}/dismissal`, { signal });
      said.set(p.dismissal ? 'Restored' : 'Dismissed until it gets worse or returns');
    } catch (error) {
      if (error instanceof Error) said.set(error.message);
    }
    again();
  }

  /** Returns why the list may be out of date or incomplete. */
  function gaps() {
    const { error, value } = reading;
    const why = trouble.value?.words || silent.value || (error instanceof Error && error.message);
    if (why) return [`The hub’s current state is unknown. ${sentence(why)}`];

    const parts = Object.entries(value?.unchecked ?? {});
    return parts.map(([part, cause]) => sentence(`could not check the ${part}: ${cause}`));
  }

  const count = () => reading.value?.problems.length ?? 0;
  const isEmpty = () => Boolean(reading.value) && count() + gaps().length === 0;
  const isClear = () => isEmpty() && !reading.value?.dismissed.length;

  function heading() {
    if (count()) return `${counted(count(), 'problem needs', 'problems need')} attention`;
    return isEmpty() ? 'No problems found' : 'Problems';
  }

  /** @param {Child} [note] stands below the heading */
  function draw(note) {
    const { problems: open = [], dismissed = [] } = reading.value ?? {};
    const list = (/** @type {Problem[]} */ some) =>
      h(
        'ul',
        {},
        some.map((p) => row(p, toggle)),
      );

    return h(
      'section',
      { class: `sheet problems ${isClear() ? 'clear' : ''}`, 'aria-label': 'Problems' },
      h('h2', {}, heading()),
      gaps().map((text) => h('p', { class: 'late' }, withoutPaths(text))),
      note,
      open.length > 0 && list(open),
      dismissed.length > 0 &&
        h(
          'details',
          { class: 'dismissed' },
          h('summary', {}, counted(dismissed.length, 'dismissed problem')),
          list(dismissed),
        ),
      command('problems'),
    );
  }

  return { draw, count, isClear };
}
