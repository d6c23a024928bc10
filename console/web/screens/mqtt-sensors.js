// The rules that turn the sensors behind a gateway into devices. They work without the broker too.

import { href } from '../base/address.js';
import { get } from '../base/api.js';
import { count, counted } from '../base/format.js';
import { h } from '../base/nodes.js';
import { command, empty, manual, problem } from '../base/parts.js';
import { linksButton } from './resource-links.js';
import { repeat } from './shared-repeat.js';

/** @param {import('../api').SensorRuleStatus} r */
function facts(r) {
  const gateway = r.via.startsWith('login/') ? href('mqtt', 'logins') : href('devices', r.via);
  const outcomes = Object.entries(r.outcomes).map(([name, c]) => `${name} ${count(c.messages)}`);
  const lines = [
    [h('code', {}, r.template), ' from ', h('a', { href: gateway }, r.via)],
    `${counted(r.sensors, 'sensor')}; created ${count(r.created)} of at most ${count(r.create)}`,
    `Messages: ${outcomes.join(', ') || 'none yet'}`,
    r.problems?.map((text) => h('p', { class: 'late' }, text)),
    linksButton('sensor-rule', r.name),
  ].map((line) => h('div', {}, line));
  return [h('dt', {}, r.name), h('dd', {}, lines)];
}

/** @param {import('./mqtt.js').Context} ctx */
export function sensorsSection({ signal, redraw }) {
  /** @type {import('./shared-repeat.js').Reading<{ rules: import('../api').SensorRuleStatus[] }>} */
  let list = {};
  const show = (/** @type {typeof list} */ reading) => {
    list = reading;
    redraw();
  };
  const reload = repeat(signal, () => get('mqtt/sensors', { signal }), show, 5000);
  return () =>
    h('section', { class: 'sheet', 'aria-label': 'Sensor rules' }, [
      h('h2', {}, 'Sensor rules', h('small', {}, manual('reference/sensors.md', 'How to add one'))),
      list.error ? problem(list.error, reload) : null,
      list.value?.rules.length === 0 && empty('No rule turns a gateway’s sensors into devices.'),
      list.value?.rules.map((r) => h('dl', { class: 'facts', key: r.name }, facts(r))),
      command('mqtt', 'sensors', 'list'),
    ]);
}
