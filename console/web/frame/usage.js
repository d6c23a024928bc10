// Finds the places that the hub does not use, so that the side bar can fold them away.
//
// The browser remembers the last result, so the side bar does not change after a reload. Without
// such a result, all optional places start folded, and those in use appear together.

import { current } from '../base/address.js';
import { Failure, get } from '../base/api.js';
import { may, user } from '../base/rights.js';
import { Shared } from '../base/state.js';
import { repeat } from '../screens/shared-repeat.js';

/** The time between two checks of an unused place, and the timeout of one request, in ms. */
const PACE = 60_000;
const TIMEOUT = 5000;

/** The requests that show whether an optional place is in use.
 * @type {Record<string, [operation: string, path: string, inUse: (answer: any) => unknown][]>} */
const probes = {
  provisioning: [
    ['list_enrollment_groups', 'enrollment-groups?limit=1', (a) => a.enrollmentGroups.length],
    ['list_enrollments', 'enrollments?limit=1', (a) => a.enrollments.length],
  ],
  jobs: [
    ['list_jobs', 'jobs?pageSize=1', (a) => a.length],
    ['list_configurations', 'configurations?top=1', (a) => a.length],
  ],
  updates: [
    ['list_updates', 'updates', (a) => a.updates.length],
    ['list_campaigns', 'campaigns', (a) => a.campaigns.length],
  ],
  mqtt: [['mqtt_status', 'mqtt', (a) => a.enabled]],
  files: [['list_files', 'files?limit=1', (a) => a.files.length || a.next]],
  routes: [
    [
      'get_routing',
      'routing',
      (a) => a.routes.length || a.enrichments.length || a.webhooks.length || !a.fallback,
    ],
  ],
};

/** The names of the places to fold away. The open place is never among them. */
export const unused = new Shared(/** @type {string[]} */ ([]));

/** Reports whether a place has anything to show to this user. @param {string} name */
async function isUsed(name) {
  for (const [operation, path, inUse] of probes[name]) {
    const options = { open: true, once: true, signal: AbortSignal.timeout(TIMEOUT) };
    if (may(operation) && inUse(await get(path, options))) return true;
  }
  return false;
}

/** Keeps `unused` up to date. @param {string[]} names of the places that the side bar would show @param {AbortSignal} signal */
export function followUsage(names, signal) {
  const key = `gemello.unused.${user.actor}`;
  const stored = localStorage.getItem(key)?.split(',');
  const empty = new Set(stored);
  /** A place in use is not checked again until the page is reloaded. */
  const pending = new Set(names.filter((name) => name in probes));
  const publish = (/** @type {string[]} */ all) =>
    unused.set(all.filter((name) => name !== current.value.name));

  /** Sends one request at a time, which leaves the browser's connections to the screen. @param {string[]} some */
  async function check(some) {
    for (const name of some) {
      try {
        if (await isUsed(name)) {
          pending.delete(name);
          empty.delete(name);
        } else empty.add(name);
      } catch (e) {
        // A failure shows the place, unless the whole node is away or the session has ended.
        if (!(e instanceof Failure && [0, 401].includes(e.status))) empty.delete(name);
      }
    }
    localStorage.setItem(key, [...empty].join());
    publish([...empty]);
  }

  publish(stored ?? [...pending]);
  let previous = '';
  current.watch(({ name }) => {
    publish(unused.value);
    // The user may have just created the first item, so the place stays until it has been checked.
    if (name !== previous && pending.has(previous)) void check([previous]);
    previous = name;
  }, signal);
  const checkAll = () => check([...pending]);
  repeat(signal, checkAll, () => {}, PACE);
}
