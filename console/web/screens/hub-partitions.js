// Who has which partition of the devices, how far each is behind, and what would follow if its owner died.

import { get } from '../base/api.js';
import { count, counted, duration } from '../base/format.js';
import { h, s } from '../base/nodes.js';
import { command, operand, problem, time, waiting } from '../base/parts.js';
import { rows } from '../base/rows.js';
import { view } from '../base/state.js';
import { hub } from '../frame/hub.js';
import { repeat } from './hub-repeat.js';
import { seconds } from './telemetry-time.js';

/** @typedef {import('../api').Cluster} Cluster */
/** @typedef {Cluster['members'][0]} Member */
/** @typedef {import('../api').AbsentNode} AbsentNode */
/** @typedef {Cluster['partitions'][0]} Partition */

/** Records behind from which on a partition shows as late: a moment's work. */
const BEHIND = 1000;

/** @param {HTMLElement} page @param {import('../base/address.js').Place} _place @param {AbortSignal} signal */
export function partitions(page, _place, signal) {
  const state = { cluster: /** @type {Cluster | null} */ (null), error: /** @type {unknown} */ (null) };
  const nameOf = (/** @type {string | undefined} */ process) => [...state.cluster?.members ?? [], ...state.cluster?.absent ?? []].find((m) => m.process === process)?.node ?? process ?? '';
  const late = (/** @type {number} */ lag) => h('span', { class: lag > BEHIND ? 'late' : '' }, count(lag));
  const table = rows({
    label: 'Partitions', signal, key: (/** @type {Partition} */ p) => p.partition,
    columns: [{ title: 'partition', width: '64px', class: 'n' }, { title: 'owner', width: 'minmax(0, 3fr)' }, { title: 'devices behind', width: '104px', class: 'n' }, { title: 'pipelines behind', width: '112px', class: 'n' },
      { title: 'copies', width: 'minmax(0, 2fr)' }, { title: 'who goes on if the owner dies', width: 'minmax(0, 6fr)' }],
    cells: (p) => [
      p.partition,
      p.owner ? [nameOf(p.owner), p.state !== 'running' && h('span', { class: 'late' }, ` ${p.state}`), p.move && h('small', {}, ` ${moves(p.move)}`)] : h('span', { class: 'words bad' }, `nobody: ${p.state}`),
      late(p.lag.devices), late(p.lag.pipelines),
      p.copies.length ? p.copies.map((c) => `${nameOf(c.process)}${c.warm ? '' : ' (not yet)'}`).join(', ') : h('span', { class: 'words' }, 'none'),
      h('span', { class: 'words' }, next(p)),
    ],
  });

  /** @param {NonNullable<Partition['move']>} m */
  const moves = (m) => `→ ${nameOf(m.to)}${m.underWay ? '' : m.waitsForCopy ? ' once it has a copy' : ` in ${duration((m.seconds ?? 0) * 1000)}`}`;
  /** @param {Partition} p */
  const next = ({ owner, takeOver: t }) => {
    if (!t) return 'not known';
    const from = { copy: 'its copy', store: `files ${seconds((t.storeAge ?? 0) * 1000)} old`, log: 'the log alone' }[t.from];
    return `${t.process === owner ? 'itself, once it is back' : nameOf(t.process)}, ${t.seconds < 1 ? 'within a second' : `in ${duration(t.seconds * 1000)}`}, from ${from}`;
  };

  const redraw = view(page, signal, () => {
    const { cluster, error } = state, absent = cluster?.absent ?? [];
    return [
      error ? problem(error) : null,
      !cluster ? !error && waiting('Asking all nodes') : [
        h('section', { class: 'sheet', key: 'nodes', 'aria-label': 'Nodes' },
          h('h2', {}, cluster.members.length + absent.length === 1 ? 'One node has the hub for itself' : `${cluster.members.length + absent.length} nodes`,
            h('small', {}, 'full squares: partitions that it owns', cluster.members.length > 1 && '; hollow ones: copies')),
          h('div', { class: 'scroll' }, h('table', {},
            h('thead', {}, h('tr', {}, h('th', {}, 'node'), h('th', {}, `partitions 0 to ${cluster.partitions.length - 1}`), h('th', { class: 'n' }, 'behind'), h('th', { class: 'n' }, 'connections'), h('th', {}, 'state'))),
            h('tbody', {}, cluster.members.map((m) => node(m, cluster)), absent.map(absentNode)))),
          cluster.members.some((m) => m.asked && m.noLog) && h('p', { class: 'body bad' }, 'The log does not answer this node. Owners are shown as this node last saw them.'),
          command('cluster')),
        absent.filter((n) => n.state === 'gone').map((n) => h('section', { class: 'sheet', key: `gone ${n.node}` }, h('h2', { class: 'bad' }, `${n.node} is gone`),
          h('p', { class: 'body' }, 'The node ended without being drained. Start it again, or forget it if it is gone for good.'),
          command('node', 'forget', operand(n.node)))),
        h('section', { class: 'sheet records three-stay', key: 'partitions' }, h('h2', {}, 'Partitions', h('small', {}, 'records in the log that are not applied yet')), table.node),
        suspended(),
      ],
    ];
  });

  /** @param {Member} m @param {Cluster} c */
  function node(m, c) {
    const lag = c.partitions.filter((p) => p.owner === m.process).reduce((n, p) => n + p.lag.devices + p.lag.pipelines, 0);
    const words = [m.noAnswer, m.noLog && 'no log', m.steppedAside && 'stepped aside', m.leaving && 'leaving', m.diskFull && 'disk full', m.weight === 0 && 'takes no partitions'].filter(Boolean).join(', ');
    return h('tr', { key: m.process }, h('td', { class: 'm' }, m.node, m.asked && h('small', { class: 'note' }, 'this node'), m.address && h('div', {}, h('small', {}, m.address, m.zone && `, zone ${m.zone}`))),
      h('td', { class: 'strips' }, strip(m, c.partitions.length), h('div', { class: words ? 'narrow late' : 'narrow' }, `${count(lag)} behind, ${words || `${counted(m.connections, 'connection')}`}`)),
      h('td', { class: 'n m' }, late(lag)), h('td', { class: 'n m' }, m.noAnswer ? '–' : count(m.connections)),
      h('td', { class: m.noAnswer || m.noLog || m.steppedAside || m.diskFull ? 'bad' : words ? 'late' : '' }, words || 'up'));
  }

  /** @param {AbsentNode} n */
  function absentNode(n) {
    const since = () => [`${n.state} since `, time(n.since)];
    return h('tr', { key: n.process }, h('td', { class: 'm' }, n.node, n.address && h('div', {}, h('small', {}, n.address))),
      h('td', { class: 'strips' }, h('div', { class: 'narrow bad' }, since())), h('td', { class: 'n m' }, '–'), h('td', { class: 'n m' }, '–'), h('td', { class: 'bad' }, since()));
  }

  /** Pipelines that stand still at a partition, with why. */
  function suspended() {
    const cores = (hub.value.status?.cores ?? []).filter((c) => c.cause);
    return cores.length > 0 && h('section', { class: 'sheet', key: 'suspended' }, h('h2', { class: 'bad' }, 'What stands still'),
      h('div', { class: 'scroll' }, h('table', {}, h('tbody', {}, cores.slice(0, 200).map((c) => h('tr', { key: `${c.core} ${c.topic} ${c.partition}` },
        h('td', { class: 'm' }, c.core), h('td', { class: 'm' }, `${c.topic} ${c.partition}`), h('td', {}, c.state), h('td', { class: 'wide' }, c.cause)))))));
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
  const words = `owns ${count(m.partitions.length)}, has copies of ${count(m.copies.length)}`;
  if (all > 140) return words;
  const step = Math.min(14, 560 / all), gap = step > 4 ? 2 : 0;
  const squares = (/** @type {number[]} */ list, /** @type {number} */ edge) => list.map((p) => `M${p * step + edge} ${edge}h${step - gap - 2 * edge}v${12 - 2 * edge}h${2 * edge + gap - step}z`).join('');
  return s('svg', { class: 'strip', viewBox: `0 0 ${all * step} 12`, preserveAspectRatio: 'none', height: 12, style: { 'max-width': `${all * step}px` }, role: 'img', 'aria-label': words },
    s('path', { class: 'free', d: `M0 11.5h${all * step}` }), s('path', { class: 'own', d: squares(m.partitions, 0) }), s('path', { class: 'copy', d: squares(m.copies, 0.5) }));
}
