// The MQTT broker: its topics with a form to publish, its clients, and the rules for topics.
//
// Addresses: #/mqtt with `filter` and `topic`, #/mqtt/clients with `search`, `state` and `device`,
// #/mqtt/rules, #/mqtt/logins and #/mqtt/sensors.

import { href } from '../base/address.js';
import { get } from '../base/api.js';
import { h } from '../base/nodes.js';
import { empty, manual, problem, waiting } from '../base/parts.js';
import { may } from '../base/rights.js';
import { view } from '../base/state.js';
import { clientsSection } from './mqtt-clients.js';
import { loginsSection } from './mqtt-logins.js';
import { rulesSection } from './mqtt-rules.js';
import { topicsSection } from './mqtt-topics.js';
import { repeat } from './shared-repeat.js';

/**
 * What a section gets from the screen.
 * @typedef {object} Context
 * @property {HTMLElement} page
 * @property {URLSearchParams} query
 * @property {AbortSignal} signal
 * @property {() => void} redraw
 * @property {import('../api').MQTTStatus | undefined} status
 */

/** Loads the section of sensor rules, which has a script of its own. @param {Context} ctx */
function sensorsSection(ctx) {
  /** @type {() => import('../base/nodes.js').Child} */
  let content = () => waiting('Loading sensor rules');
  import('./sensors.js')
    .then(
      (m) => (content = m.sensorsSection(ctx)),
      (error) => (content = () => problem(error)),
    )
    .then(ctx.redraw);
  return () => content();
}

const sections = [
  { id: '', title: 'Topics', needs: 'list_mqtt_topics', start: topicsSection },
  { id: 'clients', title: 'Clients', needs: 'list_mqtt_clients', start: clientsSection },
  { id: 'rules', title: 'Rules', needs: 'list_mqtt_rules', start: rulesSection },
  { id: 'logins', title: 'Logins', needs: 'list_mqtt_logins', start: loginsSection },
  { id: 'sensors', title: 'Sensors', needs: 'list_sensor_rules', start: sensorsSection },
];

/**
 * @param {HTMLElement} page
 * @param {import('../base/address.js').Place} place
 * @param {AbortSignal} signal
 */
export function open(page, { id, query }, signal) {
  page.classList.add('titled'); // for the tables and forms of shared.css
  const offered = sections.filter((s) => may(s.needs));
  const section = offered.find((s) => s.id === id);
  /** @type {Context} */
  const ctx = { page, query, signal, redraw: () => redraw(), status: undefined };
  /** @type {(() => import('../base/nodes.js').Child) | undefined} */
  let content;
  /** @type {unknown} */
  let error;

  /** @returns {import('../base/nodes.js').Child} */
  function body() {
    const { status } = ctx;
    if (!status) return error ? problem(error, reload) : waiting('Loading the broker’s status');
    if (!status.enabled) return h('div', { class: 'stack' }, turnedOff(), content?.());
    if (!section) return empty(`There is no section “${id}” for you here.`);
    return status.problem ? problem(new Error(status.problem)) : content?.();
  }

  const redraw = view(page, signal, () => [
    h(
      'div',
      { class: 'title' },
      h('h1', {}, 'MQTT'),
      h('span', {}, 'Publish and subscribe between devices and applications'),
    ),
    ctx.status?.enabled &&
      h(
        'nav',
        { class: 'sections', 'aria-label': 'Sections' },
        offered.map((s) =>
          h(
            'a',
            { href: href('mqtt', s.id), 'aria-current': s === section ? 'page' : null },
            s.title,
          ),
        ),
      ),
    h('div', { class: 'stack' }, body()),
  ]);

  const reload = repeat(
    signal,
    () => get('mqtt', { signal }),
    (reading) => {
      ({ value: ctx.status, error } = reading);
      if (ctx.status?.enabled && !ctx.status.problem) content ??= section?.start(ctx);
      if (ctx.status?.enabled === false && may('list_sensor_rules'))
        content ??= sensorsSection(ctx);
      redraw();
    },
    () => (ctx.status?.problem && ctx.status.enabled ? 1000 : 5000),
  );
}

/** The page of a hub without the broker. */
const turnedOff = () =>
  h(
    'section',
    { class: 'sheet' },
    h('h2', {}, 'The MQTT broker is off'),
    h(
      'div',
      { class: 'body stack' },
      h(
        'p',
        {},
        'With the broker, devices such as Tasmota plugs and applications such as Node-RED can publish and subscribe to each other’s topics. This page then shows the topics, the clients and their rights.',
      ),
      h(
        'p',
        {},
        'To turn the broker on, restart every node with the flag ',
        h('code', {}, '--mqtt.broker'),
        ', or with this setting in its configuration file:',
      ),
      h('pre', { class: 'payload' }, 'mqtt:\n  broker: true'),
      h('p', {}, manual('reference/mqtt-broker.md', 'Read about the MQTT broker')),
    ),
  );
