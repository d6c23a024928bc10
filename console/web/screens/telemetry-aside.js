// What was put aside, by reason: records that came too late, and those that nobody could read.

import { href } from '../base/address.js';
import { count, sqlQuoted } from '../base/format.js';
import { h } from '../base/nodes.js';
import { command, operand } from '../base/parts.js';
import { hub } from '../frame/hub.js';
import { followTopic } from './telemetry-source.js';

/** Records of each topic that are counted, the newest. */
const COUNTED = 200;

/** @param {AbortSignal} signal @param {() => void} changed @returns {() => import('../base/nodes.js').Child} */
export function aside(signal, changed) {
  const name = hub.value.status?.hub ?? 'gemello';
  /** @type {[topic: string, what: string, tone: string, reasons: string[]][]} */
  const topics = [[`${name}.late`, 'Late record', 'late', []], [`${name}.dead-letter`, 'Dead letter', 'bad', []]];
  for (const [topic, , , reasons] of topics) {
    followTopic('aside', { topic, last: COUNTED, rate: 50 }, (e) => {
      if (e.offset === undefined) return;
      reasons.push(String(e.value?.reason ?? 'unknown').slice(0, 60));
      if (reasons.length > COUNTED) reasons.shift();
      changed();
    }, signal);
  }
  return () => h('section', { class: 'sheet aside', 'aria-label': 'Late records and dead letters' }, h('h2', {}, 'Late records and dead letters'),
    topics.every(([, , , r]) => !r.length) ? h('p', { class: 'empty' }, 'The topics for late records and dead letters are empty.')
      : h('table', {}, h('tbody', {}, topics.flatMap(([topic, what, tone, reasons]) => [...new Set(reasons)].map((reason) => h('tr', { key: topic + reason },
        h('td', {}, h('a', { href: href('topics', topic, { where: `reason = ${sqlQuoted(reason)}` }) }, reason)), h('td', { class: tone }, what),
        h('td', { class: 'n' }, count(reasons.filter((r) => r === reason).length))))))),
    topics.some(([, , , r]) => r.length === COUNTED) && h('p', { class: 'more' }, h('small', {}, `Only the newest ${COUNTED} records of each topic are counted.`)),
    command('tail', operand(topics[0][0]), '--last', 20));
}
