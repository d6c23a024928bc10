// The Health section of the overview. Each finding states a fact and links to the screen with the
// details. The heading reports good health only if the node is reachable and no finding is a problem.

import { get, now, trouble } from '../base/api.js';
import { href } from '../base/address.js';
import { count, counted, duration, iso, ms, span } from '../base/format.js';
import { h } from '../base/nodes.js';
import { command, operand } from '../base/parts.js';
import { may } from '../base/rights.js';
import { pause } from '../base/state.js';
import { alarmSummary } from '../frame/alarms.js';
import { behind, delayed, hub, silent, unavailable, withoutPaths } from '../frame/hub.js';
import { runsHub } from '../frame/places.js';
import { registrationIdOf } from './device-origin.js';
import { ofBackups } from './overview-backups.js';
import { isLargeFleet, unconnectedSensors } from './overview-fleet.js';
import { lag } from './overview-lag.js';
import { UNFIT, staleValues, unfitDevices } from './overview-values.js';
import { SEVERITIES } from './shared-alarms.js';
import { blindText } from './shared-coverage.js';
import { lateness, seconds } from './telemetry-time.js';

/** For how long a rejected connection and a late record are reported. */
const RECENT = 3600_000;
/** A problem whose end the hub cannot see counts as over if it has not recurred for this long. */
const QUIET = 600_000;

/** @typedef {import('../base/nodes.js').Child} Child @typedef {import('../api').Pipeline} Pipeline @typedef {import('../api').Health['components'][0]} Component
 *  @typedef {{ tone: 'well' | 'yet' | 'late' | 'bad', fact: Child, more?: Child, to?: string, link?: string, next?: import('../base/parts.js').Word[] }} Finding
 *  tone: good, neutral, a warning or an error */

/** @param {string} text */
const sentence = (text) => text.charAt(0).toUpperCase() + text.slice(1) + (/[.!?…]$/.test(text) ? '' : '.');
/** A count with its verb, such as “1 device is”. @param {number} n @param {string} noun */
const are = (n, noun) => `${counted(n, noun)} ${n === 1 ? 'is' : 'are'}`;

/** Groups the partitions that have the same problem. A partition may take a minute to start before that is a problem. @param {Component[]} components */
function together(components) {
  /** @type {Map<string, { core?: string, n: number, c: Component, starting: boolean }>} */
  const groups = new Map();
  for (const c of components) {
    const core = /^(devices|pipelines) .*\.\d+$/.exec(c.name)?.[1], starting = core !== undefined && /^(starting|recovering)$/.test(c.cause ?? '') && !(now() - ms(c.since) > 60_000);
    const key = core ? `${core} ${starting || `${c.state} ${c.cause}`}` : c.name, group = groups.get(key);
    if (group) group.n++;
    else groups.set(key, { core, n: 1, c, starting });
  }
  return [...groups.values()];
}

/** Describes a component of /healthz that is not available. @param {ReturnType<typeof together>[0]} group @returns {Finding} */
function ofComponent({ core, n, c, starting }) {
  const work = `${core === 'devices' ? 'Device' : 'Stream'} processing on ${counted(n, 'partition')}`;
  if (starting) return { tone: 'yet', fact: `${work} is ${c.cause}.`, more: 'This usually takes a few seconds.' };
  const [, kind, name] = /^(node|pipeline|bridge) (.*)/s.exec(c.name) ?? [], state = c.state === 'unknown' ? 'in an unknown state' : c.state;
  const subject = core ? `${work} is` : kind ? `${c.name} is` : c.name === 'partitions' ? 'Some partitions are' : `The component “${c.name}” is`;
  return {
    tone: c.state === 'unavailable' ? 'bad' : 'late', fact: sentence(`${subject} ${state}`),
    more: [c.cause && `${sentence(withoutPaths(c.cause))} `, c.impact && `${sentence(c.impact)} `, c.next && h('b', {}, sentence(c.next))],
    ...(kind === 'pipeline' ? { to: href('pipelines', name), link: 'View pipeline' } : (core || kind === 'node' || c.name === 'partitions') && { to: href('nodes'), link: 'View nodes and partitions' }),
  };
}

/** @returns {Finding[]} */
function ofNodes() {
  const { health: report, status, pipelines = [] } = hub.value, failing = (report?.components ?? []).filter((c) => c.state !== 'available');
  // Nodes come first, so that many failing partitions cannot hide a dead node.
  const groups = together(failing).sort((a, b) => Number(b.c.name.startsWith('node ')) - Number(a.c.name.startsWith('node '))), list = groups.slice(0, 8).map(ofComponent);
  if (groups.length > 8) list.push({ tone: 'late', fact: `${are(groups.length - 8, 'more component')} not healthy.`, next: ['status'] });
  if (report && status && !failing.length) list.push({ tone: 'well', fact: status.members ? `All ${count(status.members.length)} nodes are online.` : 'The node is healthy.' });
  const reported = new Set(failing.map((c) => c.name));
  for (const p of pipelines.filter((p) => /suspended|waiting/.test(p.state) && !reported.has(`pipeline ${p.name}`)).slice(0, 5)) {
    const stopped = p.state === 'suspended';
    list.push({ tone: stopped ? 'bad' : 'late', fact: `Pipeline ${p.name} is ${p.state}.`, to: href('pipelines', p.name), link: 'View pipeline',
      more: [p.cause && `${sentence(withoutPaths(p.cause))} `, stopped ? 'The pipeline produces no results.' : 'The pipeline will continue automatically.'] });
  }
  for (const p of delayed().filter((p) => !reported.has(`pipeline ${p.name}`)).slice(0, 3)) {
    list.push({ tone: 'late', fact: `Pipeline ${p.name} is ${duration(behind(p))} behind.`, more: 'Its results are delayed.', to: href('pipelines', p.name), link: 'View pipeline' });
  }
  for (const [member, why] of Object.entries(unavailable.value)) list.push({ tone: 'late', fact: `Cannot load the ${member === 'statistics' ? 'device counts' : member}.`, more: sentence(why) });
  return list;
}

/** @returns {Finding[]} */
function ofAlarms() {
  const { value, error } = alarmSummary.value, why = error instanceof Error ? error.message : value?.problem;
  /** @type {Finding[]} */
  const list = why ? [{ tone: 'late', fact: 'The alarms may be out of date.', more: sentence(withoutPaths(why)) }] : [];
  if (value?.blind?.length) list.push({ tone: 'bad', fact: blindText(value.blind), to: href('alarms', 'rules'), link: 'View rules', next: ['alarm', 'rules'] });
  if (!value?.active) return list;
  const { active, unacknowledged, bySeverity } = value, severities = SEVERITIES.filter((s) => bySeverity[s]);
  return [{
    tone: bySeverity.critical || bySeverity.major ? 'bad' : 'late', fact: `${are(active, 'alarm')} active.`, to: href('alarms'), link: 'View alarms', next: ['alarm', 'list'],
    more: `${severities.map((s) => `${count(bySeverity[s])} ${s}`).join(', ')}; ${unacknowledged ? `${count(unacknowledged)} not` : 'all'} acknowledged.`,
  }, ...list];
}

/** One finding covers all MQTT clients that stayed connected. @param {import('../api').RefusedSignIn[]} refusals the newest first @returns {Finding[]} */
function ofDenials(refusals) {
  const recent = refusals.filter((r) => r.denied && now() - ms(r.time) < QUIET);
  if (!recent.length) return [];
  const clients = new Set(recent.map((r) => r.device)).size;
  // The reason may end with a command, so it gets no full stop.
  return [{ tone: 'late', fact: `The hub did not pass on some MQTT messages from or to ${counted(clients, 'client')}.`, more: `${recent[0].device}: ${recent[0].reason}`, next: ['refusals'] }];
}

/** @param {import('../api').RefusedSignIn[]} all the newest first @returns {Finding[]} */
function ofRefusals(all) {
  const refusals = all.filter((r) => !r.denied);
  const recent = refusals.filter((r, i) => !r.resolved && now() - ms(r.time) < (r.device ? RECENT : QUIET) && refusals.findIndex((x) => x.device === r.device) === i); // the newest of each device
  /** @type {Finding[]} */
  const list = recent.slice(0, 3).map((r) => {
    const id = r.device.split('/')[0], registration = registrationIdOf(r), more = [sentence(r.reason), ` The last attempt was ${seconds(now() - ms(r.time))} ago.`];
    if (registration !== undefined) return { tone: 'bad', fact: `Device ${registration} could not register.`, more, to: href('provisioning', 'refused'), link: 'View refused attempts', next: ['refusals', r.device] };
    if (r.device.startsWith('login ')) return { tone: 'bad', fact: `The hub rejected a client of the ${r.device}.`, more, next: ['refusals'] };
    return { tone: 'bad', fact: `The hub rejected ${r.device ? `device ${r.device}` : `a client at ${r.address}`}.`, more,
      to: id && href('devices', id), link: 'View device', next: ['refusals', ...(id ? [id] : [])] };
  });
  if (recent.length > 3) list.push({ tone: 'bad', fact: `The hub rejected ${counted(recent.length - 3, 'more client')} in the last hour.`, next: ['refusals'] });
  return [...list, ...ofDenials(all)];
}

/** @param {{ devices: number, where: string } | null} outOfSync @returns {Finding[]} */
function ofDevices(outOfSync) {
  const { devices = 0, connected = 0, disabled = 0 } = hub.value.statistics ?? {}, sensors = unconnectedSensors.value, offline = Math.max(0, devices - connected - sensors);
  // A gateway's registry also holds the gateway itself. The gateway's own panel counts its children.
  if (!devices || hub.value.status?.edge) return [];
  const all = devices === 1 ? 'The only device is' : `All ${count(devices)} devices are`;
  const links = { to: href('devices', '', { where: "connectionState = 'Disconnected'" }), link: 'View offline devices' };
  const more = disabled > 0 && `${are(disabled, 'device')} disabled. `;
  /** @type {Finding[]} */
  const list = [!offline ? { tone: 'well', fact: sensors ? 'No device is offline.' : `${all} online.` }
    : !connected ? { tone: 'late', fact: sensors ? 'No device or gateway is online.' : `${all} offline.`, more: [more, 'A device that uses HTTPS, or that disconnects after each message, counts as offline.'], ...links }
      : { tone: 'yet', fact: `${count(offline)} of ${count(devices)} devices ${offline === 1 ? 'is' : 'are'} offline.`, more, ...links }];
  if (unfitDevices.value) list.push({ tone: 'late', fact: `${are(unfitDevices.value, 'device')} sending unfit readings.`, to: href('devices', '', { where: UNFIT }), link: 'View these devices' });
  if (staleValues.value) list.push({ tone: 'late', fact: `${are(staleValues.value, 'latest value')} stale.` });
  if (outOfSync?.devices) {
    list.push({ tone: 'late', fact: `${are(outOfSync.devices, 'device')} out of sync.`, more: 'The reported properties differ from the desired properties.', to: href('devices', '', { where: outOfSync.where }), link: 'View out-of-sync devices' });
  } else if (outOfSync) list.push({ tone: 'well', fact: 'No device is out of sync.' });
  return list;
}

/** @param {Pipeline} p @param {'late' | 'deadLetters'} what */
const total = (p, what) => (p.partitions ?? []).reduce((n, q) => n + q[what], 0);

/** Sums a metric of each pipeline over the recent past. @param {string} name @param {number} time in ms @param {AbortSignal} signal */
async function sums(name, time, signal) {
  const { step, series } = /** @type {import('../api').MetricsOverTime} */ (await get('metrics', { query: { name, since: iso(now() - time), scope: 'cluster' }, signal }));
  return new Map(series.map((s) => [s.labels.pipeline, Math.round(s.values.reduce((/** @type {number} */ n, v) => n + (v ?? 0), 0) * span(step) / 1000)]));
}

/** @typedef {Partial<Record<'lastHour' | 'stillLate' | 'stillDead', Map<string, number>>>} Counts by pipeline: late records within RECENT, and late records and dead letters within QUIET */

/** @param {Counts} counts @returns {Finding[]} */
function ofRecords({ lastHour, stillLate, stillDead }) {
  const { pipelines = [], status } = hub.value;
  // A pipeline's own count restarts whenever any pipeline is applied; the metrics do not.
  const late = pipelines.map((p) => ({ p, own: total(p, 'late'), n: Math.max(total(p, 'late'), lastHour?.get(p.name) ?? 0) })).filter((s) => s.n > 0);
  // Late records are normal. They are a problem only while they are being lost.
  const drops = (/** @type {Pipeline} */ p) => p.onLate === 'drop';
  // A repair counts late records, so its pipeline must not hide one whose rows lack them.
  const harm = (/** @type {Pipeline} */ p) => Number(drops(p)) + Number(!p.repair);
  /** @type {Finding[]} */
  const list = late.sort((a, b) => harm(b.p) - harm(a.p) || b.n - a.n).slice(0, 3).map(({ p, own, n }) => ({
    tone: drops(p) && stillLate?.get(p.name) !== 0 ? 'late' : 'yet', fact: `Pipeline ${p.name} received ${counted(n, 'late record')}${n > own ? ' in the last hour' : ''}.`,
    more: [drops(p) && 'The pipeline drops late records. ', 'Early and out-of-order records are not counted here.'],
    to: href('telemetry', '', { where: lateness(p) }), link: 'View late records',
  }));
  // Every pipeline of a source counts the same unreadable record.
  const dead = [...new Set(pipelines.map((p) => p.source))].reduce((n, source) => n + pipelines.reduce((most, p) => (p.source === source ? Math.max(most, total(p, 'deadLetters')) : most), 0), 0);
  const over = pipelines.every((p) => !total(p, 'deadLetters') || stillDead?.get(p.name) === 0);
  if (dead) list.push({ tone: over ? 'yet' : 'bad', fact: `Pipelines could not process ${counted(dead, 'record')}.`, to: href('dead-letters'), link: 'View dead letters', next: ['tail', operand(`${status?.hub}.dead-letter`), '--last', 20] });
  return list;
}

/** @param {AbortSignal} signal @param {() => void} changed @returns {() => Child} */
export function health(signal, changed) {
  const state = { counts: /** @type {Counts} */ ({}), lag: /** @type {{ devices: number, where: string } | null} */ (null), refusals: /** @type {import('../api').RefusedSignIn[]} */ ([]) };
  poll(async () => { state.refusals = (await get('refusals', { query: { limit: 50, scope: 'cluster' }, signal })).refusals; }, 10_000);
  /** @type {import('../api').BackupStatus | null} */
  let backups = null;
  poll(async () => { if (may('show_backups') && !hub.value.status?.edge) backups = await get('backups', { signal }); }, 30_000);
  poll(async () => { if (!state.lag || !isLargeFleet()) state.lag = await lag(signal); }, 30_000);
  poll(async () => {
    state.counts = { lastHour: await sums('late', RECENT, signal), stillLate: await sums('late', QUIET, signal), stillDead: await sums('dead_letters', QUIET, signal) };
  }, 10_000);

  /** Polls for data that the live stream lacks. A failed request keeps the previous result. @param {() => Promise<void>} f @param {number} every */
  async function poll(f, every) {
    try {
      for (;;) {
        await f().then(changed, () => signal.throwIfAborted());
        await pause(every, signal);
      }
    } catch { /* the user has left the screen */ }
  }

  return () => {
    const unknown = trouble.value?.words || silent.value;
    /** @type {Finding[]} */
    const list = unknown ? [{ tone: 'bad', fact: 'The hub’s current state is unknown.', more: `${sentence(unknown)} The numbers on this page may be out of date.` }]
      : [...ofNodes(), ...ofAlarms(), ...ofRefusals(state.refusals), ...ofDevices(state.lag), ...ofBackups(backups), ...ofRecords(state.counts).filter((f) => f.tone !== 'yet' || runsHub())];
    const [errors, warnings, neutral, good] = ['bad', 'late', 'yet', 'well'].map((tone) => list.filter((f) => f.tone === tone)), problems = errors.length + warnings.length;
    const known = hub.value.health && (alarmSummary.value.value || !may('alarm_summary'));
    return h('section', { class: 'sheet health', 'aria-label': 'Health' },
      h('h2', {}, problems ? `${counted(problems, 'problem')} ${problems === 1 ? 'needs' : 'need'} attention` : known ? 'No problems found' : 'Health'),
      h('ul', {}, [...errors, ...warnings, ...neutral, ...good].map((f) => h('li', { key: f.to, class: f.tone },
        h('div', {}, h('p', {}, f.fact), f.more && h('p', { class: 'more' }, f.more), f.to && h('a', { href: f.to }, f.link), f.next && command(...f.next))))));
  };
}
