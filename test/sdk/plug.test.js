'use strict';
// Standard MQTT clients switch a simulated plug, read its retained state and see its will.
// The hub is the test's own, because it needs mqtt.broker.
const assert = require('node:assert/strict');
const { execFile, spawn, spawnSync } = require('node:child_process');
const { once } = require('node:events');
const { mkdtempSync, readFileSync, rmSync } = require('node:fs');
const { tmpdir } = require('node:os');
const { join } = require('node:path');
const { createInterface } = require('node:readline');
const { after, before, describe, it } = require('node:test');
const { promisify } = require('node:util');
const mqtt = require('mqtt');
const { Hub, fresh, main, until } = require('./hub.js');

/**
 * An application that is signed in as a user. It passes each message to its listener as
 * "RETAINED TOPIC PAYLOAD", where RETAINED is 0 or 1.
 * @typedef {{ publish(topic: string, payload: string): unknown, close(): unknown }} App
 * @typedef {(filters: string[], listener: (message: string) => void) => App} Connect
 */

const run = promisify(execFile);
const octets = main.host.split('.');
const host = [...octets.slice(0, 3), Number(octets[3]) + 6].join('.');
const dir = mkdtempSync(join(tmpdir(), 'sdk-plug-'));
const data = join(dir, 'hub');
const caFile = join(data, 'pki', 'ca.pem');
const user = 'switcher';
/** @type {Hub} */
let hub;
let secret = '';

/** Returns the reason to skip a test if a program is not installed. */
function missing(/** @type {string} */ program) {
  return spawnSync(program, ['--help']).error ? `${program} is not installed` : false;
}

/** Starts a program, and passes each line of its output to the listener. */
function follow(
  /** @type {string} */ program,
  /** @type {string[]} */ args,
  /** @type {(line: string) => void} */ listener,
) {
  const child = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'] });
  createInterface(child.stdout).on('line', listener);
  return child;
}

/** @type {Connect} */
function mosquitto(filters, listener) {
  const signIn = [
    '-h',
    host,
    '-p',
    '8883',
    '--cafile',
    caFile,
    '-u',
    user,
    '-P',
    secret,
    '-q',
    '1',
  ];
  const topics = filters.flatMap((filter) => ['-t', filter]);
  const child = follow('mosquitto_sub', [...signIn, ...topics, '-F', '%r %t %p'], listener);
  return {
    publish: (topic, payload) => run('mosquitto_pub', [...signIn, '-t', topic, '-m', payload]),
    close: () => child.kill(),
  };
}

/** @type {Connect} */
function paho(filters, listener) {
  const signIn = ['-address', `${host}:8883`, '-ca', caFile, '-user', user, '-password', secret];
  const child = follow(join(dir, 'paho'), [...signIn, ...filters], listener);
  return {
    publish: (topic, payload) => child.stdin.write(`${topic} ${payload}\n`),
    close: () => child.stdin.end(),
  };
}

/** @returns {Connect} */
function mqttJS(/** @type {string} */ url, /** @type {4 | 5} */ protocolVersion) {
  return (filters, listener) => {
    const client = mqtt.connect(url, {
      protocolVersion,
      username: user,
      password: secret,
      ca: readFileSync(caFile),
    });
    client.on('message', (topic, payload, { retain }) =>
      listener(`${Number(retain)} ${topic} ${payload}`),
    );
    client.subscribe(filters, { qos: 1 });
    return {
      publish: (topic, payload) => client.publish(topic, payload, { qos: 1 }),
      close: () => client.end(true),
    };
  };
}

/** Creates a device and connects it as a plug with Tasmota's topics. The plug is off at first. */
async function startPlug(/** @type {string} */ id) {
  await hub.gemello('device', 'create', id, '--short-keys');
  const key = await hub.gemello('connection-string', '--device', id, '--key-only');
  const retained = { qos: 1, retain: true };
  const plug = mqtt.connect(`mqtts://${host}:8883`, {
    username: id,
    password: key.trim(),
    ca: readFileSync(caFile),
    reconnectPeriod: 0,
    will: { topic: `tele/${id}/LWT`, payload: 'Offline', ...retained },
  });
  const publish = promisify(plug.publish.bind(plug));
  plug.on('message', (_topic, payload) => plug.publish(`stat/${id}/POWER`, payload, retained));
  await once(plug, 'connect');
  await promisify(plug.subscribe.bind(plug))(`cmnd/${id}/#`);
  await publish(`tele/${id}/LWT`, 'Online', retained);
  await publish(`stat/${id}/POWER`, 'OFF', retained);
  return plug;
}

/** Runs the whole scenario with one kind of client. */
async function switchPlug(
  /** @type {import('node:test').TestContext} */ t,
  /** @type {Connect} */ connect,
) {
  const id = fresh('plug');
  const [state, presence] = [`stat/${id}/POWER`, `tele/${id}/LWT`];
  const plug = await startPlug(id);
  t.after(() => plug.end(true));

  const watch = () => {
    /** @type {string[]} */
    const messages = [];
    const app = connect([state, presence], (message) => messages.push(message));
    t.after(() => app.close());
    /** Waits for the next messages, which may arrive in any order. */
    const expect = async (/** @type {string[]} */ ...want) => {
      await until(want.join(', '), () => messages.length >= want.length);
      assert.deepEqual(messages.splice(0).sort(), want.sort());
    };
    return { app, expect };
  };

  const first = watch();
  await first.expect(`1 ${state} OFF`, `1 ${presence} Online`);
  await first.app.publish(`cmnd/${id}/POWER`, 'ON');
  await first.expect(`0 ${state} ON`);
  plug.stream.destroy(); // The plug loses power, so it sends no DISCONNECT.
  await first.expect(`0 ${presence} Offline`);
  await watch().expect(`1 ${state} ON`, `1 ${presence} Offline`);
}

const skip = process.platform !== 'linux' && 'it needs an address of its own';

describe('a plug is switched, and its retained state and its will are seen', { skip }, () => {
  /** @type {import('node:child_process').ChildProcess} */
  let node;
  /** @type {Promise<unknown>} */
  let ended;

  before(async () => {
    const addresses = [
      '--hostnames',
      host,
      '--listeners.admin',
      `${host}:7080`,
      '--log.listen',
      `${host}:9092`,
    ];
    const settings = ['--mqtt.broker', '--log.partitions', '1', '--logging.level', 'warn'];
    node = spawn(process.env.GEMELLO, ['serve', '--data', data, ...addresses, ...settings], {
      stdio: ['ignore', 'ignore', 'inherit'],
    });
    ended = once(node, 'close');
    hub = await until('the hub', () => new Hub(data));
    secret = (await hub.gemello('user', 'create', user, '--role', 'operator')).trim();
    await until('the broker', () =>
      hub.gemello('mqtt', 'publish', 'ready', '--body', 'yes').then(() => true),
    );
  });

  after(async () => {
    node.kill('SIGKILL');
    await ended;
    rmSync(dir, { recursive: true });
  });

  it('by mosquitto_pub and mosquitto_sub', { skip: missing('mosquitto_sub') }, (t) =>
    switchPlug(t, mosquitto),
  );

  it('by paho.golang', { skip: missing('go') }, async (t) => {
    // These are the options of make build, so the packages are already in Go's cache.
    const options = { cwd: __dirname, env: { ...process.env, CGO_ENABLED: '0' } };
    await run(
      'go',
      ['build', '-trimpath', '-buildvcs=false', '-o', join(dir, 'paho'), './paho'],
      options,
    );
    await switchPlug(t, paho);
  });

  it('by MQTT.js', (t) => switchPlug(t, mqttJS(`mqtts://${host}:8883`, 4)));
  it('by MQTT.js over WebSocket', (t) => switchPlug(t, mqttJS(`wss://${host}:443/mqtt`, 4)));
  it('by MQTT.js over WebSocket with MQTT 5', (t) =>
    switchPlug(t, mqttJS(`wss://${host}:443/mqtt`, 5)));
});
