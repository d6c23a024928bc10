// The places of the console, in the order of the header.

import { may } from '../base/rights.js';

/** @typedef {{ name: string, title: string, key: string, needs: string, one?: string }} Entry
 *  key: pressed after g; needs: the operation without which the place is left out;
 *  one: the screen of a single thing of the place, if that is another one */

/** @type {Entry[]} */
export const places = [
  { name: 'overview', title: 'Overview', key: 'o', needs: 'status' },
  { name: 'devices', title: 'Devices', key: 'd', needs: 'query', one: 'device' },
  { name: 'provisioning', title: 'Provisioning', key: 'v', needs: 'get_provisioning' },
  { name: 'telemetry', title: 'Telemetry', key: 't', needs: 'status' },
  { name: 'pipelines', title: 'Pipelines', key: 'p', needs: 'list_pipelines', one: 'pipeline' },
  { name: 'results', title: 'Results', key: 'r', needs: 'list_topics', one: 'result' },
  { name: 'topics', title: 'Topics', key: 's', needs: 'status' },
  { name: 'jobs', title: 'Jobs', key: 'j', needs: 'list_jobs' },
  { name: 'updates', title: 'Updates', key: 'u', needs: 'list_campaigns' },
  { name: 'hub', title: 'Hub', key: 'h', needs: 'status' },
];

/** The places that the user may open. */
export const allowed = () => places.filter((p) => may(p.needs));

/** The module of a place, '' if there is none. @param {import('../base/address.js').Place} place */
export function screenOf({ name, id }) {
  const entry = places.find((p) => p.name === name);
  return entry ? (id && entry.one) || entry.name : '';
}
