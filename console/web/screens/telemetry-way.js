// Where a record went: into the log, by which routes to which topics, and into which windows.

import { call, get, path } from '../base/api.js';
import { href } from '../base/address.js';
import { clock, count, duration, iso, ms, span } from '../base/format.js';
import { h } from '../base/nodes.js';
import { seesHub } from '../base/rights.js';
import { hub } from '../frame/hub.js';
import { eventTime, timeField } from './telemetry-time.js';
import { endAt, numberAt } from './pipeline-edges.js';

/** @typedef {import('../api').Record} LogRecord
 *  @typedef {{ state: 'done' | 'open' | 'late' | 'bad', words: import('../base/nodes.js').Child, soon?: boolean }} Step soon: more is known in a moment */

/** System properties by their name in the bag of a message, as conditions of routes have them. @type {Record<string, string>} */
const SYSTEM = { '$.ct': 'contentType', '$.ce': 'contentEncoding', '$.mid': 'messageId', '$.cid': 'correlationId', '$.uid': 'userId', '$.to': 'to', '$.sub': 'subject', '$.ifid': 'interfaceId', '$.on': 'outputName' };

/** The properties that a device gave a message. @param {LogRecord} r */
export function propertiesOf(r) {
  /** @type {[string, string][]} */
  const system = [], own = [];
  for (const pair of (r.headers?.props ?? '').split('&')) {
    if (!pair) continue;
    const [name, value = ''] = pair.split(/=(.*)/s).map((text) => { try { return decodeURIComponent(text); } catch { return text; } });
    if (Object.hasOwn(SYSTEM, name)) system.push([SYSTEM[name], value]);
    else own.push([name, value]);
  }
  return { system: Object.fromEntries(system), own: Object.fromEntries(own) };
}

/** @param {LogRecord} r @param {AbortSignal} signal @returns {Promise<Step[]>} */
export async function wayOf(r, signal) {
  /** @type {Step[]} */
  const steps = [];
  if (r.topic === `${hub.value.status?.hub}.device-log`) {
    const took = ms(r.timestamp) - Number(r.headers?.clock ?? NaN);
    steps.push({ state: 'done', words: isFinite(took) ? `Stored in the log ${duration(Math.max(0, took))} after it arrived` : 'Stored in the log' });
    if (!seesHub()) return steps; // routes and pipelines concern the whole hub
    steps.push(...await routes(r, signal));
  }
  const { source, partition, offset } = /** @type {any} */ (r.value) ?? {};
  if (typeof source === 'string' && Number.isInteger(partition) && Number.isInteger(offset)) {
    const at = { record: `${partition}:${offset}` }, to = source === `${hub.value.status?.hub}.device-log` ? href('telemetry', '', at) : href('topics', source, at);
    steps.push({ state: 'done', words: ['The hub copied this record from another topic. ', h('a', { href: to }, 'Show the original record')] });
    return steps;
  }
  const readers = (hub.value.pipelines ?? []).filter((p) => p.source === r.topic || p.partitions?.some((q) => q.source === r.topic));
  const each = await Promise.all(readers.slice(0, 10).map((p) => counted(p, r, signal)));
  steps.push(...each.flat());
  if (readers.length > 10) steps.push({ state: 'open', words: `${count(readers.length - 10)} more ${readers.length === 11 ? 'pipeline reads' : 'pipelines read'} this topic` });
  if (!readers.length) steps.push({ state: 'open', words: ['No pipeline reads the topic ', r.topic] });
  return steps;
}

/** @param {LogRecord} r @param {AbortSignal} signal @returns {Promise<Step[]>} */
async function routes(r, signal) {
  const { system, own } = propertiesOf(r);
  try {
    const body = typeof r.value === 'string' && r.encoding ? r.value : JSON.stringify(r.value);
    if (r.encoding === 'base64' || body.length > 250_000) return [{ state: 'open', words: 'Routes were not tested, because the console can only test text of at most 250,000 characters' }];
    /** @type {import('../api').RoutingVerdict} */
    const found = await call('POST', 'routing/test', { body: { deviceId: r.key ?? '', moduleId: r.headers?.module, properties: own, systemProperties: system, body }, reads: true, signal });
    const took = found.routes.filter((x) => x.matched), left = found.routes.length - took.length;
    return [
      ...took.map((x) => /** @type {Step} */ ({ state: 'done', words: [`Matches route ${x.name}, which delivers to `, x.endpoints.map((e, i) => [i > 0 && ', ', e.startsWith('topic:') ? h('a', { href: href('topics', e.slice(6)) }, e.slice(6)) : e])] })),
      ...(took.length ? [] : [/** @type {Step} */ ({ state: found.copies.length ? 'done' : 'open', words: `Routing: ${found.result}` })]),
      ...(left ? [/** @type {Step} */ ({ state: 'open', words: `Does not match ${count(left)} ${took.length ? 'other ' : ''}${left === 1 ? 'route' : 'routes'}` })] : []),
    ];
  } catch (e) {
    signal.throwIfAborted();
    return [{ state: 'bad', words: `Cannot test the routes: ${e instanceof Error ? e.message : e}` }];
  }
}

/** What a pipeline made of it. @param {import('../api').Pipeline} p @param {LogRecord} r @param {AbortSignal} signal @returns {Promise<Step[]>} */
async function counted(p, r, signal) {
  const name = h('a', { href: href('pipelines', p.name) }, p.name);
  const part = p.partitions?.find((q) => q.partition === r.partition && (q.source ?? p.source) === r.topic);
  if (part && part.offset <= r.offset) return [{ state: 'open', soon: p.state === 'running', words: ['Pipeline ', name, p.state === 'running' ? ' has not read this record yet' : ` is ${p.state} and has not read this record`] }];
  const field = timeField(p), at = eventTime(r, field), behind = ms(r.timestamp) - at, late = field && behind > span(p.late);
  const repaired = behind > span(p.repair) ? 'left it out, because it is too old for a repair' : 'left it to a repair';
  const what = p.repair ? repaired : p.onLate === 'drop' ? 'dropped it' : p.onLate === 'side_output' ? 'sent it to the topic for late records' : p.onLate === 'accept' ? 'accepted it unchanged' : `adjusted its time to ${clock(ms(r.timestamp) - span(p.late))}`;
  /** @type {Step[]} */
  const steps = [{ state: late ? 'late' : 'done', words: ['Pipeline ', name, late ? h('span', { class: 'late' }, ` received this record ${duration(behind)} late and ${what}`) : field ? ' received this record on time' : ' has read this record'] }];
  /** @type {import('../api').PipelineTime | null} */
  const time = await get(path`pipelines/${p.name}/time`, { signal }).catch(() => null);
  const size = span(time?.size), hop = span(time?.hop);
  if (!time || !(hop > 0) || (late && (p.repair || ['drop', 'side_output'].includes(p.onLate ?? '')))) return steps;
  const edges = { hop, last: ms(time.windows.at(-1)?.end) || 0, ends: time.ends?.map((end) => ms(end)) };
  const counts = late && p.onLate !== 'accept' ? ms(r.timestamp) - span(p.late) : at, first = Math.ceil(numberAt(edges, counts)), windows = Math.max(1, Math.floor(size / hop));
  const mark = ms(time.partitions.find((q) => q.partition === r.partition)?.watermark), next = endAt(edges, Math.max(first, Math.floor(numberAt(edges, mark)) + 1)), open = next < endAt(edges, first + windows);
  const many = `The record belongs to ${count(windows)} ${windows === 1 ? 'window' : 'windows'}`;
  steps.push(open ? { state: 'open', words: [many, '. ', h('a', { href: href('pipelines', p.name, { at: iso(next) }) }, `Show the open window ending at ${clock(next)}`)] } : { state: 'done', words: `${many}, ${windows === 1 ? 'which is closed' : 'which are all closed'}` });
  return steps;
}
