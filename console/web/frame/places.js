// The places of the console, in the groups and the order of the side bar.

import { href } from '../base/address.js';
import { may, seesHub, user } from '../base/rights.js';

/** @typedef {import('../base/address.js').Place} Place */
/**
 * @typedef {object} Entry
 * @property {string} name of the address, the icon and the module in screens/
 * @property {string} title
 * @property {string} key the shortcut, which is pressed after g
 * @property {string} needs the operation without which the place is left out
 * @property {boolean} [wholeHub] leaves the place out for a user who is limited to a group of devices
 * @property {string} [tabOf] the place that has this place as a tab, and stands for it in the side bar
 * @property {string} [about] a subtitle; if it is set, the frame draws the screen's heading
 * @property {(place: Place) => string} [item] chooses the module for an address with an ID
 */

/** @typedef {{ title: string, folded?: boolean, places: Entry[] }} Group folded: closed until the user opens it */

/** @type {Group[]} */
const groups = [
  {
    title: '',
    places: [
      { name: 'overview', title: 'Overview', key: 'o', needs: 'status' },
      {
        name: 'alarms',
        title: 'Alarms',
        key: 'i',
        needs: 'list_alarms',
        item: ({ id }) => (id === 'rules' && may('list_alarm_rules') ? 'alarms-rules' : 'alarms'),
      },
    ],
  },
  {
    title: 'Fleet',
    places: [
      { name: 'devices', title: 'Devices', key: 'd', needs: 'query', item: () => 'device' },
      { name: 'types', title: 'Device types', key: 'g', needs: 'list_types' },
      { name: 'provisioning', title: 'Provisioning', key: 'v', needs: 'get_provisioning' },
      { name: 'jobs', title: 'Jobs', key: 'j', needs: 'list_jobs' },
      { name: 'updates', title: 'Updates', key: 'u', needs: 'list_campaigns' },
    ],
  },
  {
    title: 'Data',
    places: [
      {
        name: 'telemetry',
        title: 'Telemetry',
        key: 't',
        needs: 'status',
        item: ({ id }) => (id === 'chart' && seesHub() ? 'result' : 'telemetry'),
      },
      {
        name: 'results',
        title: 'Results',
        key: 'r',
        needs: 'list_topics',
        item: ({ rest }) => (rest[0] === 'records' && seesHub() ? 'topics' : 'result'),
      },
      {
        name: 'dashboards',
        title: 'Dashboards',
        key: 'c',
        needs: 'list_dashboards',
        item: () => 'dashboard',
      },
      { name: 'sql', title: 'SQL', key: 'y', needs: 'sql' },
      { name: 'mqtt', title: 'MQTT', key: 'b', needs: 'mqtt_status' },
      {
        name: 'files',
        title: 'Files',
        key: 'f',
        needs: 'list_files',
        about: 'Files that devices have uploaded',
      },
    ],
  },
  {
    title: 'Processing',
    places: [
      {
        name: 'pipelines',
        title: 'Pipelines',
        key: 'p',
        needs: 'list_pipelines',
        item: () => 'pipeline',
      },
      {
        name: 'routes',
        title: 'Routes',
        key: 'h',
        needs: 'get_routing',
        about: 'Rules that send messages to topics and webhooks',
      },
      {
        name: 'webhooks',
        title: 'Webhooks',
        tabOf: 'sinks',
        key: 'w',
        needs: 'apply_routing',
        about: 'HTTP endpoints that receive routed messages',
      },
      {
        name: 'sinks',
        title: 'Sinks',
        key: 'k',
        needs: 'list_sinks',
        about:
          'Delivery of a topic to a database, files, a webhook, MQTT or devices, and of alarms by e-mail',
      },
      {
        name: 'dead-letters',
        title: 'Dead letters',
        key: 'x',
        needs: 'status',
        wholeHub: true,
        about: 'Records that could not be processed or delivered',
      },
    ],
  },
  {
    title: 'System',
    folded: true,
    places: [
      {
        name: 'nodes',
        title: 'Nodes',
        key: 'n',
        needs: 'cluster',
        about: 'The servers of this hub and their partitions',
      },
      {
        name: 'topics',
        title: 'Topics',
        key: 's',
        needs: 'status',
        wholeHub: true,
        item: ({ rest }) => (rest[0] === 'chart' ? 'result' : 'topics'),
      },
      {
        name: 'metrics',
        title: 'Metrics',
        key: 'm',
        needs: 'figures',
        about: 'The load on this node since its last start',
      },
      {
        name: 'pools',
        title: 'Pools',
        key: 'q',
        needs: 'list_pools',
        about: 'Limits that users, services and devices share',
      },
    ],
  },
  {
    title: 'Security',
    folded: true,
    places: [
      {
        name: 'users',
        title: 'Users',
        key: 'e',
        needs: 'list_users',
        about: 'People and programs that can sign in',
      },
      {
        name: 'access',
        title: 'Access',
        key: 'a',
        needs: 'put_policy',
        about: 'Service keys, allowed addresses and the hub’s certificate authority',
      },
      {
        name: 'certificates',
        title: 'Certificates',
        key: 'z',
        needs: 'list_certificates',
        about: 'The certificates that the hub issues to devices',
      },
      {
        name: 'audit',
        title: 'Audit log',
        key: 'l',
        needs: 'audit',
        about: 'Who requested which change, and when',
      },
    ],
  },
];

export const places = groups.flatMap((g) => g.places);

/** The places that the user may open. */
export const allowed = (among = places) =>
  among.filter((p) => may(p.needs) && (!p.wholeHub || seesHub()));

/** Whether the user looks after the hub itself, and does not only watch it or run a site. */
export const runsHub = () => user.admin || (seesHub() && may('patch_twin'));

/** Returns the groups of the user's side bar. The last group folds away the unused places, and for most users all but their daily places.
 * @param {string[]} unused @returns {Group[]} */
export function menu(unused) {
  const daily = ['overview', 'alarms', 'devices', 'telemetry', 'dashboards'];
  if (!user.devices) daily.push('results');
  if (may('create_job')) daily.push('jobs');
  const listed = allowed().filter((p) => !p.tabOf);
  const shown = listed.filter(
    (p) => !unused.includes(p.name) && (runsHub() || daily.includes(p.name)),
  );
  const main = runsHub() ? groups : [{ title: '', places }];
  return [
    ...main.map((g) => ({ ...g, places: g.places.filter((p) => shown.includes(p)) })),
    { title: 'More', folded: true, places: listed.filter((p) => !shown.includes(p)) },
  ];
}

/** The places that only links lead to. @type {typeof places} */
const unlisted = [
  { name: 'login', title: 'Confirm a login', key: '', needs: 'confirm_login' },
  { name: 'imports', title: 'Import', key: '', needs: 'read_device_sheet', tabOf: 'devices' },
];

/** @param {string} name */
export const placeNamed = (name) => [...places, ...unlisted].find((p) => p.name === name);

/** The entry that gives a place its heading and its link in the side bar. @param {string} name */
export const listedAs = (name) => placeNamed(placeNamed(name)?.tabOf ?? name);

/** The module of a place, '' if there is none. @param {Place} place */
export function screenOf(place) {
  const entry = placeNamed(place.name);
  return entry ? (place.id && entry.item?.(place)) || entry.name : '';
}

/** Bookmarks may have the form #/hub/NAME, which opens the place NAME except for these names. */
const renamed = new Map([
  ['partitions', 'nodes'],
  ['figures', 'metrics'],
]);

/** Returns the address that replaces an old address, or '' for other addresses. @param {Place} place */
export function movedTo({ name, id, rest, query }) {
  if (name === 'overview' && query.has('pipeline')) return href('pipelines', '', query);
  if (name !== 'hub') return '';
  if (!id) return href(may('get_routing') ? 'routes' : 'overview', '', query);
  return href(renamed.get(id) ?? id, rest, query);
}
