// The section with the logins that many MQTT clients share.

import { href } from '../base/address.js';
import { call, get, path } from '../base/api.js';
import { h } from '../base/nodes.js';
import { command, confirm, empty, manual, operand, problem, said, waiting } from '../base/parts.js';
import { repeat } from './shared-repeat.js';

/** @typedef {import('../api').MQTTLogin} Login */

const passwords = {
  set: 'Has a password',
  imported: 'Has a password from Mosquitto, which no client has used yet',
  none: 'Has no password',
};

/**
 * Returns the lines that say which topics a login may use.
 * @param {Login} login
 */
function topics({ allTopics, hasRules, sensorRules }) {
  const rules = h('a', { href: href('mqtt', 'rules') }, 'rules');
  const sensors = h('a', { href: href('mqtt', 'sensors') }, 'sensor rules');
  if (allTopics) return ['May use all topics, until it gets a rule'];
  if (!hasRules && !sensorRules) return [['May use no topic, because it has no ', rules]];

  return [
    hasRules && ['May use the topics of its ', rules],
    sensorRules && ['May publish what its ', sensors, ' match'],
  ];
}

/** @param {import('./mqtt.js').Context} ctx */
export function loginsSection({ signal, redraw }) {
  /** @type {import('./shared-repeat.js').Reading<{ logins: Login[] }>} */
  let list = {};
  /** @type {unknown} */
  let failure;

  const show = (/** @type {typeof list} */ reading) => {
    list = reading;
    redraw();
  };
  const reload = repeat(signal, () => get('mqtt/logins', { signal }), show, 5000);

  /** @param {Login} login */
  async function remove({ name }) {
    const sure = await confirm({
      title: `Delete the login ${name}?`,
      words: 'Its clients are disconnected, and cannot sign in again.',
      action: 'Delete',
      command: ['mqtt', 'logins', 'delete', operand(name)],
    });
    if (!sure) return;

    failure = null;
    await call('DELETE', path`mqtt/logins/${name}`).then(
      () => said.set(`Deleted the login ${name}`),
      (e) => (failure = e),
    );
    reload();
  }

  /** @param {Login} login */
  function facts(login) {
    const { name } = login;
    const button = { type: 'button', class: 'small', click: () => remove(login) };
    const lines = [
      passwords[login.password],
      login.anonymous && `Admits anonymous clients from ${login.anonymous.join(', ')}`,
      ...topics(login),
      login.problem && h('p', { class: 'late' }, login.problem),
      h('button', { ...button, 'aria-label': `Delete the login ${name}` }, 'Delete'),
    ].map((line) => line && h('div', {}, line));
    return h('dl', { class: 'facts', key: name }, h('dt', {}, name), h('dd', {}, lines));
  }

  const guide = () => manual('guides/move-from-mosquitto.md', 'How to add one');
  return () =>
    h('section', { class: 'sheet', 'aria-label': 'Shared logins' }, [
      h('h2', {}, 'Shared logins', h('small', {}, guide())),
      failure || list.error ? problem(failure || list.error) : null,
      !list.value && !list.error && waiting('Loading logins'),
      list.value?.logins.length === 0 && empty('No login lets many clients share one password.'),
      list.value?.logins.map(facts),
      command('mqtt', 'logins', 'list'),
    ]);
}
