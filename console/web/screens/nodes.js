// Who has which partition of the devices, how far each is behind, and what would follow if its owner died.

import { get } from '../base/api.js';
import { count, counted, duration } from '../base/format.js';
import { h, s } from '../base/nodes.js';
import { command, operand, problem, requiredCommand, time, waiting } from '../base/parts.js';
import { rows } from '../base/rows.js';
import { view } from '../base/state.js';
import { hub, withoutPaths } from '../frame/hub.js';
import { repeat } from './shared-repeat.js';
import { seconds } from './telemetry-time.js';

/** @typedef {import('../api').Cluster} Cluster */
/** @typedef {Cluster['members'][0]} Member */
/** @typedef {import('../api').AbsentNode} AbsentNode */
/** @typedef {Cluster['partitions'][0]} Partition */

/** Records behind from which on a partition shows as late: a moment's work. */
const BEHIND = 1000;

/** @param {HTMLElement} page @param {import('../base/address.js').Place} _place @param {AbortSignal} signal */
export function open(page, _place, signal) {
  const state = { cluster: /** @type {Cluster | null} */ (null), error: /** @type {unknown} */ (null) };
  const nameOf = (/** @type {string | undefined} */ process) => [...state.cluster?.members ?? [], ...state.cluster?.absent ?? []].find((m) => m.process === process)?.node ?? process ?? '';
  const late = (/** @type {number} */ lag) => h('span', { class: lag > BEHIND ? 'late' : '' }, count(lag));
  const table = rows({
    label: 'Partitions', signal, key: (/** @type {Partition} */ p) => p.partition,
    columns: [{ title: 'Partition', width: '64px', class: 'n' }, { title: 'Owner node', width: 'minmax(0, 2fr)' }, { title: 'Device lag', width: '80px', class: 'n' }, { title: 'Pipeline lag', width: '80px', class: 'n' },
      { title: 'Standby copies', width: 'minmax(0, 2fr)' }, { title: 'Expected failover if the owner node fails', width: 'minmax(0, 8fr)' }],
    cells: (p) => [
      p.partition,
      p.owner ? [nameOf(p.owner), p.state !== 'running' && h('span', { class: 'late' }, ` ${p.state}`), p.move && h('small', {}, ` ${moves(p.move)}`)] : h('span', { class: 'words bad' }, `No owner (${p.state})`),
      late(p.lag.devices), late(p.lag.pipelines),
      p.copies.length ? p.copies.map((c) => `${nameOf(c.process)}${c.warm ? '' : ' (catching up)'}`).join(', ') : h('span', { class: 'words' }, 'None'),
      h('span', { class: 'words', title: next(p) }, next(p)),
    ],
  });

  /** @param {NonNullable<Partition['move']>} m */
  const moves = (m) => (m.underWay ? `is moving to ${nameOf(m.to)}` : `moves to ${nameOf(m.to)} ${m.waitsForCopy ? 'when the standby copy is ready' : `in ${duration((m.seconds ?? 0) * 1000)}`}`);
  /** @param {Partition} p */
  const next = ({ owner, takeOver: t }) => {
    if (!t) return 'Unknown';
    const from = { copy: 'its standby copy', store: `state saved ${seconds((t.storeAge ?? 0) * 1000)} ago`, log: 'the log' }[t.from];
    return `${t.process === owner ? 'After a restart, the owner' : nameOf(t.process)} recovers in ${t.seconds < 1 ? 'under 1 s' : duration(t.seconds * 1000)} from ${from}`;
  };

  const redraw = view(page, signal, () => {
    const { cluster, error } = state, absent = cluster?.absent ?? [];
    return [
      error ? problem(error) : null,
      !cluster ? !error && waiting('Loading nodes and partitions') : [
        h('section', { class: 'sheet', key: 'nodes', 'aria-label': 'Nodes' },
          h('h2', {}, counted(cluster.members.length + absent.length, 'node'), absent.length > 0 && h('span', { class: 'bad' }, `${count(absent.length)} offline`),
            h('small', {}, 'A filled square is a partition that the node owns.', cluster.members.length > 1 && ' An empty square is a standby copy.')),
          h('div', { class: 'scroll' }, h('table', {},
            h('thead', {}, h('tr', {}, h('th', {}, 'Node'), h('th', {}, `Partitions 0 to ${cluster.partitions.length - 1}`), h('th', { class: 'n' }, 'Lag (records)'), h('th', { class: 'n' }, 'Connections'), h('th', {}, 'State'))),
            h('tbody', {}, cluster.members.map((m) => node(m, cluster)), absent.map(absentNode)))),
          cluster.members.some((m) => m.asked && m.noLog) && h('p', { class: 'body bad' }, 'This node cannot reach the log, so the partition owners shown here may be out of date.'),
          command('cluster')),
        absent.filter((n) => n.state === 'gone').map((n) => h('section', { class: 'sheet', key: `gone ${n.node}` }, h('h2', { class: 'bad' }, `Node ${n.node} is offline`),
          h('p', { class: 'body' }, 'The node stopped without handing over its partitions. Restart the node. If it will not come back, remove it from the cluster with this command:'),
          requiredCommand('node', 'forget', operand(n.node)))),
        h('section', { class: 'sheet records three-stay', key: 'partitions' }, h('h2', {}, 'Partitions', h('small', {}, 'Lag is the number of log records that have not been processed yet.')), table.node),
        suspended(),
      ],
    ];
  });

  /** @param {Member} m @param {Cluster} c */
  function node(m, c) {
    const lag = c.partitions.filter((p) => p.owner === m.process).reduce((n, p) => n + p.lag.devices + p.lag.pipelines, 0);
    const words = [m.noAnswer, m.noLog && 'cannot reach the log', m.steppedAside && 'not serving because of a network split', m.leaving && 'leaving the cluster', m.diskFull && 'disk full', m.weight === 0 && 'accepts no partitions (weight 0)'].filter(Boolean).join(', ');
    return h('tr', { key: m.process }, h('td', { class: 'm' }, m.node, m.asked && h('small', { class: 'note' }, 'this node'), m.address && h('div', {}, h('small', {}, m.address, m.zone && `, zone ${m.zone}`))),
      h('td', { class: 'strips' }, strip(m, c.partitions.length), h('div', { class: words ? 'narrow late' : 'narrow' }, `Lag: ${counted(lag, 'record')}. ${words ? `State: ${words}` : `Device connections: ${count(m.connections)}`}`)),
      h('td', { class: 'n' }, late(lag)), h('td', { class: 'n' }, m.noAnswer ? '–' : count(m.connections)),
      h('td', {}, h('span', { class: `status ${m.noAnswer || m.noLog || m.steppedAside || m.diskFull ? 'fail' : words ? 'warn' : 'good'}` }, words || 'Online')));
  }

  /** @param {AbsentNode} n */
  function absentNode(n) {
    const since = () => [`${n.state === 'gone' ? 'Offline' : 'Unreachable'} since `, time(n.since)];
    return h('tr', { key: n.process }, h('td', { class: 'm' }, n.node, n.address && h('div', {}, h('small', {}, n.address))),
      h('td', { class: 'strips' }, h('div', { class: 'narrow bad' }, since())), h('td', { class: 'n' }, '–'), h('td', { class: 'n' }, '–'), h('td', {}, h('span', { class: 'status fail' }, since())));
  }

  /** Pipelines that stand still at a partition, with why. */
  function suspended() {
    const cores = (hub.value.status?.cores ?? []).filter((c) => c.cause);
    return cores.length > 0 && h('section', { class: 'sheet', key: 'suspended' }, h('h2', { class: 'bad' }, 'Partitions where processing has stopped'),
      h('div', { class: 'scroll' }, h('table', {}, h('tbody', {}, cores.slice(0, 200).map((c) => h('tr', { key: `${c.core} ${c.topic} ${c.partition}` },
        h('td', { class: 'm' }, c.core), h('td', { class: 'm' }, `${c.topic}, partition ${c.partition}`), h('td', {}, c.state), h('td', { class: 'wide' }, withoutPaths(c.cause ?? ''))))))));
  }

  hub.watch(redraw, signal);
  repeat(signal, () => get('cluster', { signal }), ({ value, error }) => {
    state.cluster = value ?? null;
    state.error = error;
    table.show(value?.partitions ?? []);
    redraw();
  });
}

/** All partitions as one strip, as long as it can be told apart. @param {Member} m @param {number} all */
function strip(m, all) {
  const words = `Owns ${counted(m.partitions.length, 'partition')} and has ${counted(m.copies.length, 'standby copy', 'standby copies')}`;
  if (all > 140) return words;
  const step = Math.min(14, 560 / all), gap = step > 4 ? 2 : 0;
  const squares = (/** @type {number[]} */ list, /** @type {number} */ edge) => list.map((p) => `M${p * step + edge} ${edge}h${step - gap - 2 * edge}v${12 - 2 * edge}h${2 * edge + gap - step}z`).join('');
  return s('svg', { class: 'strip', viewBox: `0 0 ${all * step} 12`, preserveAspectRatio: 'none', height: 12, style: { 'max-width': `${all * step}px` }, role: 'img', 'aria-label': words },
    s('path', { class: 'free', d: `M0 11.5h${all * step}` }), s('path', { class: 'own', d: squares(m.partitions, 0) }), s('path', { class: 'copy', d: squares(m.copies, 0.5) }));
}
