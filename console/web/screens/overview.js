// The first screen: the fleet and its traffic, the data flow from devices to result topics, the latest
// window, the health of the whole cluster, and help with connecting a first device.

import { current } from '../base/address.js';
import { follow } from '../base/live.js';
import { h } from '../base/nodes.js';
import { problem, time, waiting } from '../base/parts.js';
import { may } from '../base/rights.js';
import { moving, view } from '../base/state.js';
import { alarmSummary } from '../frame/alarms.js';
import { hub } from '../frame/hub.js';
import { bridges } from './overview-bridges.js';
import { connect } from './overview-connect.js';
import { fleet } from './overview-fleet.js';
import { health } from './overview-health.js';
import { nodes } from './overview-nodes.js';
import { traffic } from './overview-traffic.js';
import { way } from './overview-way.js';
import { lastWindow } from './overview-window.js';
import { alarmSection } from './shared-alarms.js';

/** @param {HTMLElement} page @param {import('../base/address.js').Place} place @param {AbortSignal} signal */
export function open(page, place, signal) {
  const state = { figures: /** @type {import('../api').MetricsEvent | null} */ (null) };
  const window = lastWindow(place, signal), how = health(signal, () => redraw()), yours = may('connection_string') && may('put_device') ? connect(place, signal) : null;
  const devices = fleet(signal, () => redraw()), day = traffic(signal, () => redraw()), alarms = alarmSection({}, signal, () => redraw());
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
      h('div', { class: 'title' }, h('h1', {}, 'Overview'), status && h('span', {}, 'Hub ', h('span', { class: 'm' }, status.hub), status.members || status.absent ? ', totals for all nodes. Connected to node ' : ' on node ', h('span', { class: 'm' }, status.node), `, version ${status.version}, running since `, time(status.started))),
      edge && h('div', { key: 'edge', style: { 'margin-bottom': '16px' } }, edge()),
      // A gateway's registry also holds the gateway itself, so its panel above counts the children instead.
      status && !firstRun && h('div', { class: 'lead' }, !status.edge && devices(), day()),
      status ? way(hub.value, state.figures) : waiting('Loading the hub’s status'),
      h('div', { class: 'split' }, h('div', { class: 'stack' }, window.node, yours?.node), h('div', { class: 'stack' }, alarms(), how(), status && nodes(status), status && bridges(status))),
    ];
  });
  hub.watch(redraw, signal);
  alarmSummary.watch(redraw, signal);
  follow('figures', { metrics: ['messages', 'rows'], scope: 'cluster' }, (e) => {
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
