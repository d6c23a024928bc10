'use strict';
// The matrix for Azure's Java SDK: devices and modules over each transport, with each kind of
// credential. One JVM runs all clients (Clients.java). run.sh sets GEMELLO_JAVA_SDK to the class path.
const assert = require('node:assert/strict');
const { after, before, describe, it } = require('node:test');
const checklist = require('./checklist.js');
const { identity, kinds, withToken } = require('./credentials.js');
const { main, bag, fresh, until } = require('./hub.js');
const { start } = require('./programs.js');

const classPath = process.env.GEMELLO_JAVA_SDK;
const PROTOCOLS = ['MQTT', 'MQTT_WS', 'AMQPS', 'AMQPS_WS'];
const TIMEOUT = { timeout: 300e3 };

/**
 * A device or module with its credential, as credentials.js creates it.
 * @typedef {object} Identity
 * @property {string} deviceId
 * @property {string} [moduleId]
 * @property {string} kind
 * @property {string} [sharedAccessKey]
 * @property {string} [signature]
 * @property {{cert: string, key: string}} [x509]
 */

/** @type {ReturnType<typeof start>} */
let jvm;
let calls = 0;

/** A DeviceClient or ModuleClient in the JVM. */
class Client {
  name = fresh('client');

  /**
   * @param {Identity} id
   * @param {string} protocol
   */
  constructor(id, protocol) {
    this.id = id;
    this.protocol = protocol;
  }

  /**
   * Runs an operation of Clients.java and returns its result. Rejects with the SDK's exception.
   * @param {string} operation
   * @param {object} [args]
   */
  async call(operation, args) {
    const id = ++calls;
    jvm.say(JSON.stringify({ id, client: this.name, operation, ...args }));
    const [{ value: result }] = await jvm.got(`result ${id}`);
    if (result.error) throw new Error(`${operation}: ${result.error}`);
    return result.value;
  }

  /**
   * Opens the client, runs f, and closes the client.
   * @param {(client: Client) => Promise<unknown>} f
   */
  async use(f) {
    const { deviceId, moduleId, sharedAccessKey, signature, x509 } = this.id;
    try {
      await this.call('open', {
        protocol: this.protocol,
        host: main.devices.host,
        deviceId,
        moduleId,
        key: sharedAccessKey,
        token: signature,
        certificates: x509?.cert,
        privateKey: x509?.key,
      });
      await f(this);
    } finally {
      await this.call('close');
    }
  }

  /**
   * Waits until the hub has sent something to the client, and returns the first value.
   * @param {'desired' | 'command'} event
   */
  async received(event) {
    return (await jvm.got(`${event} ${this.name}`))[0].value;
  }
}

/**
 * Sends telemetry, and for a module also a message to an output.
 * @param {Client} client
 */
async function checkTelemetry(client) {
  const { deviceId, moduleId, kind } = client.id;
  await client.call('send', { body: '{"t":21.5}' });
  if (moduleId) await client.call('send', { body: '{"t":22}', output: 'alarms' });
  const [record, output] = await main.telemetry(deviceId, moduleId ? 2 : 1);
  assert.deepEqual(record.value, { t: 21.5 });
  assert.equal(record.headers.module, moduleId);
  assert.equal(record.headers.auth, `${moduleId ? 'module' : 'device'};${kinds[kind].type}`);
  const properties = bag(record);
  const wanted = {
    '$.mid': 'm-1',
    '$.cid': 'c-1',
    '$.ct': 'application/json',
    '$.ce': 'utf-8',
    unit: 'celsius',
    // Over AMQP, the SDK does not send the user ID.
    '$.uid': client.protocol.startsWith('AMQPS') ? undefined : 'u-1',
  };
  for (const [name, value] of Object.entries(wanted)) assert.equal(properties[name], value, name);
  if (moduleId) assert.equal(bag(output)['$.on'], 'alarms');
}

/**
 * Exchanges desired and reported properties, and answers a direct method.
 * @param {Client} client
 */
async function checkTwinAndMethods(client) {
  const { deviceId, moduleId } = client.id;
  const registry = await main.registry();
  await client.call('subscribe');
  assert.equal(await client.call('report', { patch: { state: 'on' }, version: 1 }), 2);

  const patch = { properties: { desired: { mode: 'eco' } } };
  const { responseBody: twin } = await (moduleId
    ? registry.updateModuleTwin(deviceId, moduleId, patch, '*')
    : registry.updateTwin(deviceId, patch, '*'));
  assert.equal(twin.properties.reported.state, 'on');
  assert.deepEqual(await client.received('desired'), { mode: 'eco' });
  assert.deepEqual(await client.call('twin'), {
    desired: { mode: 'eco' },
    reported: { state: 'on' },
  });

  const answer = await main.invoke(
    client.id,
    'echo',
    { k: [1, 'two'] },
    { connectTimeoutInSeconds: 10 },
  );
  assert.deepEqual(answer, { status: 203, payload: { echo: { k: [1, 'two'] } } });
}

/**
 * Receives and completes a cloud-to-device message.
 * @param {Client} client
 */
async function checkCommand(client) {
  await main.send(client.id.deviceId, 'reboot');
  assert.equal(await client.received('command'), 'reboot');
  await until('an empty queue', async () => (await main.queued(client.id.deviceId)).length === 0);
}

/**
 * Returns a patch of the given size whose properties are all valid.
 * @param {number} kilobytes
 */
function patchOf(kilobytes) {
  return Object.fromEntries(
    Array.from({ length: kilobytes }, (_, i) => [`p${i}`, 'x'.repeat(1000)]),
  );
}

describe(
  'Java device SDK',
  { concurrency: 6, skip: !classPath && 'GEMELLO_JAVA_SDK is not set' },
  () => {
    before(() => {
      // The optimizing compiler would use more CPU time than it saves in so short a run.
      jvm = start('java', ['-Xmx512m', '-cp', classPath, 'Clients'], {});
    });
    after(() => jvm.stop());

    for (const credential of checklist.credentials) {
      it(`device HTTPS ${credential}`, TIMEOUT, async () => {
        await new Client(await identity(main, credential, 'java'), 'HTTPS').use(async (client) => {
          await checkTelemetry(client);
          await checkCommand(client);
        });
      });
    }

    for (const protocol of PROTOCOLS) {
      for (const credential of checklist.credentials) {
        for (const module of [false, true]) {
          it(`${module ? 'module' : 'device'} ${protocol} ${credential}`, TIMEOUT, async () => {
            await new Client(await identity(main, credential, 'java', { module }), protocol).use(
              async (client) => {
                await checkTelemetry(client);
                await checkTwinAndMethods(client);
                if (!module) await checkCommand(client);
              },
            );
          });
        }
      }

      it(`${protocol}: a rejected reported patch gets a status`, TIMEOUT, async () => {
        await new Client(await identity(main, 'SAS key', 'java'), protocol).use(async (client) => {
          await client.call('subscribe');
          await assert.rejects(
            client.call('report', { patch: patchOf(40) }),
            /REQUEST_ENTITY_TOO_LARGE/,
          );
          await assert.rejects(
            client.call('report', { patch: patchOf(400) }),
            /REQUEST_ENTITY_TOO_LARGE/,
          );
          await assert.rejects(client.call('report', { patch: { 'a.b': 1 } }), /BAD_FORMAT/);
          assert.equal(await client.call('report', { patch: { a: 'new' } }), 2);
          await assert.rejects(
            client.call('report', { patch: { a: 'stale' }, version: 1 }),
            /PRECONDITION_FAILED/,
          );
          assert.deepEqual((await client.call('twin')).reported, { a: 'new' });
        });
      });

      it(
        `${protocol}: a module signs in with a policy's token for its device`,
        TIMEOUT,
        async () => {
          const id = await identity(main, 'supplied SAS', 'java', { module: true });
          const token = await main.devices.policyToken('device', `/devices/${id.deviceId}`);
          await new Client(withToken(id, token), protocol).use((client) =>
            client.call('send', { body: '{}' }),
          );
          const [{ headers }] = await main.telemetry(id.deviceId);
          assert.deepEqual([headers.module, headers.auth], [id.moduleId, 'hub;sas']);
        },
      );

      it(
        `${protocol}: a module's token is not valid for its device or another module`,
        TIMEOUT,
        async () => {
          const id = await identity(main, 'supplied SAS', 'java', { module: true });
          // Even the same keys must not help.
          const sibling = {
            deviceId: id.deviceId,
            moduleId: 'sibling',
            authentication: id.authentication,
          };
          await (await main.registry()).addModule(sibling);
          for (const moduleId of [undefined, sibling.moduleId]) {
            const opened = new Client({ ...id, moduleId }, protocol).use(async () => {});
            await assert.rejects(opened, /open: UNAUTHORIZED/);
          }
        },
      );
    }
  },
);
