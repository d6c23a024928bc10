'use strict';
// Azure's SDKs behind an edge gateway: the rows of the checklist, devices in Python and Java, and
// modules of all three SDKs that take their settings from the environment. Then the same without the
// hub, as far as it needs none. All tests share one gateway, at the address in GEMELLO_GATEWAY_HOST.
require('./addresses.js');
const assert = require('node:assert/strict');
const { readFileSync } = require('node:fs');
const { join } = require('node:path');
const { Readable } = require('node:stream');
const { after, before, describe, it } = require('node:test');
const { Message } = require('azure-iot-device');
const { Cell } = require('./cell.js');
const checklist = require('./checklist.js');
const { identity, token } = require('./credentials.js');
const { deploy } = require('./edge/modules.js');
const { Site } = require('./edge/site.js');
const { main, bag, desired, fresh, report, until } = require('./hub.js');
const { start } = require('./programs.js');

const {
  GEMELLO_GATEWAY_HOST: host,
  GEMELLO_PYTHON_SDK: python,
  GEMELLO_JAVA_SDK: java,
} = process.env;
const TIMEOUT = { timeout: 300e3 };
const TRANSPORTS = Object.values(checklist.transports).flat();
const JAVA_PROTOCOLS = ['MQTT', 'MQTT_WS', 'AMQPS', 'AMQPS_WS', 'HTTPS'];

const rows = Object.assign(
  { ...require('./device/sessions.js').rows, D11, D12 },
  ...['telemetry', 'commands', 'twins', 'methods', 'modules'].map((name) =>
    require(`./device/${name}.js`),
  ),
);

/** @type {Site} */
let site;
/** @type {string[]} the gateway's modules */
let modules;
/** @type {ReturnType<typeof start> | undefined} */
let jvm;
let javaCalls = 0;

/**
 * @param {string} row
 * @param {string} transport
 * @param {string} credential
 */
const cellOf = (row, transport, credential) => new Cell(row, transport, credential).on(site);

/**
 * Checks that the gateway refuses a call about files, and says why.
 * @param {Cell} cell
 * @param {(client: import('azure-iot-device').Client) => Promise<unknown>} call
 */
async function refusesFiles(cell, call) {
  const says = (e) => /gateway does not take files/.test((e.innerError ?? e).responseBody);
  // For files, the SDK takes the CA only as text.
  const ca = readFileSync(site.gateway.ca, 'utf8');
  await cell.using(await cell.identity(), (client) => assert.rejects(call(client), says), { ca });
}

/** @param {Cell} cell */
function D11(cell) {
  return refusesFiles(cell, (client) => client.uploadToBlob('a.bin', Readable.from(['a']), 1));
}

/** @param {Cell} cell */
function D12(cell) {
  return refusesFiles(cell, (client) => client.getBlobSharedAccessSignature('a.bin'));
}

/**
 * Sends a message to all modules, and waits until each has called the child back (D18 and D19).
 * @param {object} id of the child
 * @returns {Promise<string>} the mark of the message
 */
function askModules(id) {
  const mark = fresh('mark');
  const calls = {};
  return cellOf('D19', 'MQTT', id.kind).using(id, async (client) => {
    client.onDeviceMethod('hello', ({ payload }, response) => {
      response.send(201, { to: payload.module }).then(() => (calls[payload.module] = payload));
    });
    client.onDeviceMethod('ready', (request, response) => response.send(200));
    await invoke(site.node, id, 'ready'); // waits for the subscription
    const message = new Message(JSON.stringify({ sender: id.deviceId, mark }));
    message.properties.add('audience', 'modules');
    await client.sendEvent(message);
    await untilEach('a call', (module) => calls[module]);
    for (const module of modules) {
      assert.deepEqual(calls[module], { module, input: 'in', mark, greeting: `from ${module}` });
    }
    return mark;
  });
}

/**
 * Waits until a condition holds for each module. A failure shows what the module has printed.
 * @param {string} what
 * @param {(module: string) => unknown} holds
 */
async function untilEach(what, holds) {
  for (const id of modules) {
    await until(`${what} of ${id}`, () => holds(id), 60e3).catch(async (e) => {
      const request = {
        methodName: 'GetModuleLogs',
        payload: { schemaVersion: '1.0', items: [{ id: `${id}|edgeAgent` }] },
      };
      const logs = await site.node.admin(
        'POST',
        `/twins/${site.gateway.id}/modules/$edgeAgent/methods`,
        request,
      );
      throw new Error(`${e.message}\n${JSON.stringify(logs.payload)}`);
    });
  }
}

/**
 * Waits until a node has the reported property with which each module ends its work on a message.
 * @param {import('./hub.js').Hub} node
 * @param {string} mark
 */
function modulesReport(node, mark) {
  return untilEach('the report', async (module) => {
    const twin = await node.admin('GET', `/twins/${site.gateway.id}/modules/${module}`);
    return twin.properties.reported.mark === mark;
  });
}

/**
 * Checks that the hub has each module's output for a message exactly once.
 * @param {string} mark
 */
async function checkOutputs(mark) {
  await modulesReport(main, mark);
  const outputs = (module) =>
    site
      .log(site.gateway.id)
      .filter(
        (r) =>
          r.headers.module === module && r.headers.kind === 'telemetry' && r.value.mark === mark,
      );
  await untilEach('the output', (module) => outputs(module).length > 0);
  for (const module of modules) {
    assert.deepEqual(
      outputs(module).map((r) => [bag(r)['$.on'], r.value]),
      [['out', { mark, status: 201, payload: { to: module } }]],
    );
  }
}

/** @param {{deviceId: string, moduleId?: string}} id */
const twinPath = ({ deviceId, moduleId }) =>
  `/twins/${deviceId}${moduleId ? `/modules/${moduleId}` : ''}`;

/**
 * Calls a method through a node's admin API, which a gateway answers without the hub.
 * @param {import('./hub.js').Hub} node
 * @param {{deviceId: string, moduleId?: string}} id
 * @param {string} methodName
 */
function invoke(node, id, methodName) {
  return node.admin('POST', `${twinPath(id)}/methods`, {
    methodName,
    payload: 7,
    connectTimeoutInSeconds: 30,
  });
}

/**
 * Runs python_device.py, which sends 21 messages, reports, and reads its twin.
 * @param {object} id
 * @param {boolean} websockets
 * @param {import('./hub.js').Hub} caller the node that calls the device's methods
 * @param {(device: ReturnType<typeof start>) => Promise<void>} [more]
 */
async function runPython(id, websockets, caller, more) {
  const { deviceId, sharedAccessKey } = id;
  const connectionString = `${site.gateway.hosts};DeviceId=${deviceId};SharedAccessKey=${sharedAccessKey}`;
  const device = start(python, [join(__dirname, 'python_device.py')], {
    DEVICE: JSON.stringify({ host, deviceId, websockets, connectionString }),
    NODE_EXTRA_CA_CERTS: site.gateway.ca,
  });
  try {
    const [{ value: twin }] = await device.got('twin');
    assert.equal(twin.desired.rate, 5);
    assert.equal(twin.reported.ready, true);
    await more?.(device);
    assert.deepEqual(await invoke(caller, id, 'stop'), { status: 203, payload: { got: 7 } });
  } finally {
    await device.stop();
  }
}

/**
 * Opens a DeviceClient of Clients.java, runs f, and closes the client.
 * @param {object} options of the operation "open"
 * @param {(call: (operation: string, args?: object) => Promise<unknown>, client: string) => Promise<void>} f
 */
async function usingJava(options, f) {
  jvm ??= start('java', ['-cp', java, 'Clients'], {
    TRUST: site.gateway.ca,
  });
  const client = fresh('client');
  const call = async (operation, args) => {
    const id = ++javaCalls;
    jvm.say(JSON.stringify({ id, client, operation, ...args }));
    const [{ value: result }] = await jvm.got(`result ${id}`);
    assert.equal(result.error, undefined, operation);
    return result.value;
  };
  try {
    await call('open', options);
    await f(call, client);
  } finally {
    await call('close');
  }
}

/**
 * Runs a Java device, which sends a message, reports, reads its twin and answers a method.
 * @param {object} id
 * @param {string} protocol
 * @param {import('./hub.js').Hub} caller the node that calls the device's methods
 * @param {(client: string) => Promise<void>} [more]
 */
function runJava(id, protocol, caller, more) {
  // Over HTTPS, the SDK refuses GatewayHostName.
  const hosts = protocol === 'HTTPS' ? { host } : { host: main.devices.host, gateway: host };
  const options = { protocol, ...hosts, deviceId: id.deviceId, key: id.sharedAccessKey };
  return usingJava(options, async (call, client) => {
    await call('send', { body: '{"t":21.5}' });
    if (protocol !== 'HTTPS') {
      await call('subscribe');
      assert.equal(await call('report', { patch: { ready: true }, version: 1 }), 2);
      assert.deepEqual(await call('twin'), { desired: { rate: 5 }, reported: { ready: true } });
      assert.deepEqual(await invoke(caller, id, 'echo'), { status: 203, payload: { echo: 7 } });
    }
    await more?.(client);
  });
}

/**
 * Sends a command from the hub to a Java device, and waits until the hub has the outcome.
 * @param {{deviceId: string}} id
 * @param {string} client
 */
async function commandJava(id, client) {
  await main.send(id.deviceId, 'from the cloud');
  assert.equal((await jvm.got(`command ${client}`))[0].value, 'from the cloud');
  await until('an empty queue', async () => (await main.queued(id.deviceId)).length === 0);
}

/**
 * Runs the parts of D1 to D18 that need no hub, with a device or module of Node's SDK.
 * @param {Cell} cell
 * @param {object} id
 */
async function runOffline(cell, id) {
  for (const [what, bad] of cell.kind.bad(id)) await cell.refuses(bad, what);
  await cell.refuses(cell.unknown(), 'an unknown device');
  await cell.using(id, async (client) => {
    await client.sendEvent(new Message('{}'));
    if (id.signature) {
      await client.updateSharedAccessSignature(
        token(id, id.authentication.symmetricKey.secondaryKey),
      );
    }
    if (cell.https) {
      await client.sendEventBatch([new Message('{}'), new Message('{}')]);
      return;
    }
    await (id.moduleId
      ? client.sendOutputEvent('out', new Message('{}'))
      : client.sendEvent(new Message('{}')));
    client[id.moduleId ? 'onMethod' : 'onDeviceMethod']('echo', (request, response) =>
      response.send(200, request.payload).catch(() => {}),
    );
    const twin = await client.getTwin();
    assert.equal(twin.properties.desired.rate, 5);
    await report(twin, { ready: true });
    assert.deepEqual(await invoke(site.node, id, 'echo'), { status: 200, payload: 7 });

    const replaced = new Promise((resolve) => client._transport.once('disconnect', resolve));
    await cell.using(id, (second) => second.sendEvent(new Message('{}')));
    await replaced;
  });
}

/**
 * Creates a child, or a module of a child, whose desired rate is 5.
 * @param {string} name
 * @param {string} [credential]
 * @param {{module?: boolean}} [options]
 */
async function child(name, credential = 'SAS key', options) {
  const id = await identity(site, credential, name, options);
  await setRate(id, 5);
  return id;
}

/**
 * @param {{deviceId: string, moduleId?: string}} id
 * @param {number} rate
 */
function setRate(id, rate) {
  return main.admin('PATCH', twinPath(id), { properties: { desired: { rate } } });
}

/**
 * Waits until the hub has a child's messages and reported properties.
 * @param {{deviceId: string, moduleId?: string}} id
 * @param {number} messages
 * @param {string} [transport] over HTTPS a device has no twin
 */
async function arrived(id, messages, transport) {
  assert.equal((await site.telemetry(id.deviceId, messages)).length, messages);
  if (transport === 'HTTPS') return;
  await until(
    'the report',
    async () => (await main.admin('GET', twinPath(id))).properties.reported.ready,
  );
}

describe(
  'through a gateway',
  { skip: !host && 'the gateway needs a second loopback address' },
  () => {
    before(async () => {
      site = new Site(host);
      await site.open();
      modules = await deploy(site);
    });
    after(async () => {
      await jvm?.stop();
      await site.close();
    });

    // A gateway that waits 4 s for its hub serves the client as if it were offline. So the programs,
    // which need much CPU time to start, do not start beside the checklist.
    it('D18, D19: modules from their environment', TIMEOUT, async () => {
      await untilEach('a method', async (moduleId) => {
        const answer = await main.invoke({ deviceId: site.gateway.id, moduleId }, 'echo', { k: 1 });
        return answer.status === 203 && answer.payload.k === 1;
      });
      await checkOutputs(await askModules(await child('asks')));
    });

    describe('devices in Python and Java', { concurrency: true }, () => {
      for (const transport of checklist.transports.M) {
        it(`Python ${transport}`, { ...TIMEOUT, skip: !python }, async () => {
          const id = await child('python');
          await runPython(id, transport === 'MQTT-WS', main, async (device) => {
            await setRate(id, 6);
            await until('the patch', () => device.seen('desired').some((e) => e.value.rate === 6));
            await main.send(id.deviceId, 'from the cloud', {
              messageId: 'c 1',
              properties: { 'a b': 'c' },
            });
            assert.deepEqual((await device.got('message'))[0].value, [
              'from the cloud',
              'c 1',
              { 'a b': 'c' },
            ]);
          });
          await arrived(id, 21);
        });
      }

      for (const protocol of JAVA_PROTOCOLS) {
        it(`Java ${protocol}`, { ...TIMEOUT, skip: !java }, async () => {
          const id = await child('java');
          const mqtt = protocol.startsWith('MQTT');
          await runJava(id, protocol, main, async (client) => {
            if (!mqtt) await commandJava(id, client);
            if (protocol === 'HTTPS') return;
            await setRate(id, 6);
            await until('the patch', () =>
              jvm.seen(`desired ${client}`).some((e) => e.value.rate === 6),
            );
          });
          await arrived(id, 1, protocol);
          // With GatewayHostName, the SDK does not subscribe to commands over MQTT.
          const direct = { protocol, host, deviceId: id.deviceId, key: id.sharedAccessKey };
          if (mqtt) await usingJava(direct, (call, client) => commandJava(id, client));
        });
      }
    });

    // Each row runs on each of its transports. The kinds of credential take turns, because
    // matrix.test.js has every combination; EDGE_CELLS=all runs them here too.
    describe('the checklist', { concurrency: 8 }, () => {
      let turn = 0;
      for (const [row, [, marks]] of Object.entries(checklist.device)) {
        // The SDK renews no certificate. With GatewayHostName, it sends files straight to the hub.
        const kinds =
          { D11: ['supplied SAS'], D12: ['supplied SAS'], D13: ['SAS key', 'supplied SAS'] }[row] ??
          checklist.credentials;
        for (const transport of marks.split(' ').flatMap((mark) => checklist.transports[mark])) {
          // Over HTTPS, D16 is only about throttling, which needs a node with low rates.
          if (row === 'D16' && transport === 'HTTPS') continue;
          for (const kind of process.env.EDGE_CELLS === 'all'
            ? kinds
            : [kinds[turn++ % kinds.length]]) {
            it(`${row} ${transport} ${kind}`, TIMEOUT, () =>
              rows[row](cellOf(row, transport, kind)),
            );
          }
        }
        turn++;
      }
    });

    describe('without the hub, after a crash', () => {
      /** @type {{name: string, credential?: string, module?: boolean, skip?: boolean, run: Function, check: Function}[]} */
      const cases = [
        {
          name: 'D18, D19: modules from their environment',
          async run(id) {
            const mark = await askModules(id);
            await modulesReport(site.node, mark);
            return mark;
          },
          check: (id, mark) => checkOutputs(mark),
        },
      ];
      let turn = 0;
      for (const module of [false, true]) {
        for (const transport of TRANSPORTS.filter((t) => !module || t !== 'HTTPS')) {
          const credential = checklist.credentials[turn++ % checklist.credentials.length];
          cases.push({
            name: `Node ${module ? 'module' : 'device'} ${transport} ${credential}`,
            credential,
            module,
            run: (id) => runOffline(cellOf('offline', transport, credential), id),
            check: (id) => arrived(id, 3, transport),
          });
        }
      }
      for (const transport of checklist.transports.M) {
        const run = (id) => runPython(id, transport === 'MQTT-WS', site.node);
        cases.push({
          name: `Python ${transport}`,
          skip: !python,
          run,
          check: (id) => arrived(id, 21),
        });
      }
      for (const protocol of JAVA_PROTOCOLS) {
        const run = (id) => runJava(id, protocol, site.node);
        cases.push({
          name: `Java ${protocol}`,
          skip: !java,
          run,
          check: (id) => arrived(id, 1, protocol),
        });
      }

      /** The child of each case. */
      const children = new Map();
      /** The child that is connected when the hub comes back. */
      let waiting;
      /** @type {(() => Promise<unknown>)[]} what must hold when the hub is back */
      const later = [];

      before(async () => {
        await site.cut();
        for (const c of cases)
          children.set(c, await child('offline', c.credential, { module: c.module }));
        waiting = await child('waiting');
        // These children have never connected: the gateway learns of them when it reconnects.
        await site.connect();
        for (const id of [...children.values(), waiting]) {
          await until('the child on the gateway', () => site.node.admin('GET', twinPath(id)));
        }
        await site.cut();
        await site.stop('SIGKILL');
        await site.start();
      });

      describe('clients', { concurrency: 8 }, () => {
        for (const c of cases) {
          it(c.name, { ...TIMEOUT, skip: c.skip }, async () => {
            const result = await c.run(children.get(c));
            later.push(() => c.check(children.get(c), result));
          });
        }
      });

      it(
        'the hub comes back: a child gets what it has missed, and the hub gets the rest',
        TIMEOUT,
        async () => {
          await cellOf('offline', 'AMQP', waiting.kind).using(waiting, async (client) => {
            const command = new Promise((resolve) => client.on('message', resolve));
            const missed = await desired(client, await client.getTwin(), (d) => d.rate === 6);
            await setRate(waiting, 6);
            await main.send(waiting.deviceId, 'while offline');
            await site.connect();
            assert.deepEqual(await missed(), { rate: 6, $version: 3 });
            assert.equal((await command).data.toString(), 'while offline');
          });
          for (const check of later) await check();
        },
      );
    });
  },
);
