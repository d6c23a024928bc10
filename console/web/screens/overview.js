// The first screen. It leads with what needs attention, followed by the fleet and its traffic. Users who
// see the whole hub also get its nodes and backups, and admins get help with connecting a first device.

import { current } from '../base/address.js';
import { follow } from '../base/live.js';
import { h } from '../base/nodes.js';
import { problem, time, waiting } from '../base/parts.js';
import { may, seesHub } from '../base/rights.js';
import { moving, view } from '../base/state.js';
import { alarmSummary } from '../frame/alarms.js';
import { hub } from '../frame/hub.js';
import { runsHub } from '../frame/places.js';
import { attention } from './overview-attention.js';
import { backups } from './overview-backups.js';
import { bridges } from './overview-bridges.js';
import { connect } from './overview-connect.js';
import { dashboardLinks } from './overview-dashboards.js';
import { fleet } from './overview-fleet.js';
import { nodes } from './overview-nodes.js';
import { firstSteps } from './overview-steps.js';
import { traffic } from './overview-traffic.js';
import { way } from './overview-way.js';

/** @param {HTMLElement} page @param {import('../base/address.js').Place} place @param {AbortSignal} signal */
export function open(page, place, signal) {
  const state = { figures: /** @type {import('../api').MetricsEvent | null} */ (null) };
  const whole = seesHub(), changed = () => redraw();
  const saved = whole ? backups(signal, changed) : null, yours = may('connection_string') && may('put_device') ? connect(place, signal) : null;
  const devices = fleet(signal, changed), day = whole ? traffic(signal, changed) : null, boards = dashboardLinks(signal, changed);
  const steps = firstSteps(signal, changed);
  const urgent = attention(signal, changed);
  /** Draws the status of an edge gateway, once that panel is loaded. @type {(() => import('../base/nodes.js').Child) | undefined} */
  let edge;
  /** @type {Promise<void> | undefined} */
  let loading;
  /** A hub without devices leaves the room to “Connect a device”. This is decided once, so that the form does not jump. @type {boolean | undefined} */
  let firstRun;
  const redraw = view(page, signal, () => {
    const { status, statistics } = hub.value;
    if (statistics) firstRun ??= yours !== null && statistics.devices === 0;
    if (status?.edge) loading ??= import('./edge.js').then((m) => { edge = m.gateway(signal, redraw); }, (e) => { edge = () => problem(e); }).then(() => redraw());
    return [
      h('div', { class: 'title' }, h('h1', {}, 'Overview'), whole && status && h('span', { class: 'about' }, 'Hub ', h('span', { class: 'm' }, status.hub), status.members || status.absent ? ', totals for all nodes. Connected to node ' : ' on node ', h('span', { class: 'm' }, status.node), `, version ${status.version}, running since `, time(status.started))),
      edge && h('div', { key: 'edge', class: 'own-gateway' }, edge()),
      h('div', { class: 'split' },
        h('div', { class: 'stack' },
          h('div', { class: 'attention' }, urgent(firstRun)),
          yours && steps(),
          // A gateway's registry also holds the gateway itself, so its panel above counts the children instead.
          status && !firstRun && h('div', { class: 'lead' }, !status.edge && devices(), day?.()),
          status ? runsHub() && way(hub.value, state.figures) : waiting('Loading the hub’s status'),
          yours?.node),
        h('div', { class: 'stack' }, boards(), whole && status && [nodes(status), bridges(status)], saved?.())),
    ];
  });
  hub.watch(redraw, signal);
  alarmSummary.watch(redraw, signal);
  if (runsHub()) follow('figures', { metrics: ['messages', 'rows'], scope: 'cluster' }, (e) => {
    if (!e.error) state.figures = e;
    redraw();
  }, signal);
  let second = 0;
  moving(signal, () => {
    if (Math.floor(Date.now() / 1000) === second || current.value.name !== 'overview') return;
    second = Math.floor(Date.now() / 1000);
    redraw(); // for texts such as “3 s ago”
  });
}
