'use strict';
// A general AMQP 1.0 client does what the readers of Spark, Telegraf, Node-RED and .NET do: it
// signs in with a policy's key or sends a token in each request, follows the redirect, and polls by
// draining its credit.
const assert = require('node:assert/strict');
const { createHmac } = require('node:crypto');
const { once } = require('node:events');
const { it } = require('node:test');
const rhea = require('rhea');
const { main, fresh, inSeconds, signed, until } = require('./hub.js');

const limit = { timeout: 120e3 };

/**
 * Opens a connection that is closed when the test ends. Without a password it is anonymous.
 * @param {import('node:test').TestContext} t
 * @param {string} [username]
 * @param {string} [password]
 * @returns {Promise<import('rhea').Connection>}
 */
async function connect(t, username = 'anonymous', password = undefined) {
  const container = rhea.create_container().on('error', () => {}); // the tests listen for their own
  const address = { host: main.host, port: 5671, transport: 'tls', servername: '' };
  const connection = container.connect({ ...address, username, password, reconnect: false });
  connection.on('disconnected', () => {});
  t.after(() => connection.close());
  await once(connection, 'connection_open');
  return connection;
}

/**
 * Returns the primary key of a policy.
 * @param {string} policy
 * @returns {Promise<string>}
 */
const keyOf = async (policy) => /SharedAccessKey=(.*)/.exec(await main.policy(policy))[1];

/**
 * Returns a token as Event Hubs clients sign it, with the text of the key.
 * @param {string} audience
 * @param {string} key
 * @returns {string}
 */
function eventHubsToken(audience, key) {
  const [sr, se] = [encodeURIComponent(audience), inSeconds(600)];
  const sig = encodeURIComponent(createHmac('sha256', key).update(`${sr}\n${se}`).digest('base64'));
  return `SharedAccessSignature sr=${sr}&sig=${sig}&se=${se}&skn=service`;
}

/**
 * Attaches to $management, and returns a function that sends a READ request.
 * @param {import('rhea').Connection} connection
 * @returns {(properties: object) => Promise<import('rhea').Message>}
 */
function management(connection) {
  const sender = connection.open_sender('$management');
  const receiver = connection.open_receiver('$management');
  return async (properties) => {
    await until('credit', () => sender.sendable());
    const request = { operation: 'READ', name: 'gemello', type: 'com.microsoft:eventhub' };
    sender.send({ application_properties: { ...request, ...properties } });
    return (await once(receiver, 'message'))[0].message;
  };
}

/**
 * Attaches a receiver without credit. The returned function drains some credit, and returns the
 * messages that arrive before the drain ends.
 * @param {import('rhea').Connection} connection
 * @param {object} source
 * @returns {Promise<(credit: number) => Promise<import('rhea').Message[]>>}
 */
async function poller(connection, source) {
  const receiver = connection.open_receiver({ source, credit_window: 0 });
  const messages = [];
  receiver.on('message', (context) => messages.push(context.message));
  await once(receiver, 'receiver_open');
  return async (credit) => {
    receiver.drain = true;
    receiver.add_credit(credit);
    await once(receiver, 'receiver_drained');
    return messages.splice(0);
  };
}

/** Creates a device, and returns its ID and a token. */
async function createDevice() {
  const { deviceId, authentication } = await main.createDevice('amqp');
  const key = authentication.symmetricKey.primaryKey;
  return { deviceId, token: signed(`${main.host}/devices/${deviceId}`, key, inSeconds(600)) };
}

const text = (/** @type {import('rhea').Message} */ m) => m.body.content.toString();

it('$management verifies the token of each request', limit, async (t) => {
  const ask = management(await connect(t));
  const key = await keyOf('service');
  for (const audience of [`amqps://${main.host}/gemello`, `amqp://${main.host}/gemello`]) {
    const answer = await ask({ security_token: eventHubsToken(audience, key) });
    assert.deepEqual(answer.body.partition_ids, ['0', '1', '2', '3'], audience);
    for (const wrong of [{ security_token: eventHubsToken(audience, 'wrong') }, {}]) {
      assert.equal((await ask(wrong)).application_properties['status-code'], 401);
    }
  }
});

it("the hub's own connection string leads to the built-in endpoint", limit, async (t) => {
  const first = await connect(t, 'service@sas.root.gemello', await main.policyToken('service'));
  const [{ receiver }] = await once(first.open_receiver('messages/events/'), 'receiver_error');
  assert.equal(receiver.error.info.address, `amqps://${main.host}:5671/gemello/`);
  const ask = management(await connect(t, 'service', await keyOf('service')));
  assert.equal((await ask({})).body.partition_count, 4);
});

for (const change of [['rotate', '--key', 'primary'], ['delete']]) {
  it(`policy ${change[0]} ends a connection that has signed in with the key`, limit, async (t) => {
    const policy = fresh('reader');
    await main.gemello('policy', 'create', policy, '--permissions', 'ServiceConnect');
    const closed = once(await connect(t, policy, await keyOf(policy)), 'connection_close');
    await main.gemello('policy', change[0], policy, ...change.slice(1));
    assert.equal((await closed)[0].connection.error.condition, 'amqp:unauthorized-access');
    if (change[0] !== 'delete') await main.gemello('policy', 'delete', policy);
  });
}

it('drains deliver exactly the range of sequence numbers that Spark plans', limit, async (t) => {
  const { deviceId, token } = await createDevice();
  const connection = await connect(t, 'service', await keyOf('service'));
  const ask = management(connection);
  const last = async (/** @type {number} */ partition) => {
    const answer = await ask({ type: 'com.microsoft:partition', partition: `${partition}` });
    return answer.body.last_enqueued_sequence_number;
  };
  const events = (/** @type {string} */ source) =>
    main
      .log(deviceId, 'gemello.events')
      .filter((r) => r.headers['iothub-message-source'] === source);
  const [{ partition }] = await until('the creation of the device', () => {
    const created = events('deviceLifecycleEvents');
    return created.length > 0 && created;
  });
  const first = (await last(partition)) + 1;

  // Each message gets its own commit, and a twin event lies between any two messages.
  for (let i = 0; i < 5; i++) {
    const url = `https://${main.host}/devices/${deviceId}/messages/events?api-version=2021-04-12`;
    const request = { method: 'POST', body: `${i}`, headers: { authorization: token } };
    assert.equal((await fetch(url, request)).status, 204);
    await until('the event', () => events('Telemetry').length > i);
    await main.admin('PATCH', `/twins/${deviceId}`, { tags: { i } });
  }
  assert.equal(await last(partition), first + 4);

  const poll = await poller(connection, {
    address: `gemello/ConsumerGroups/${fresh('group')}/Partitions/${partition}`,
    filter: rhea.filter.selector(`amqp.annotation.x-opt-sequence-number >= '${first}'`),
  });
  const describe = (/** @type {import('rhea').Message} */ m) =>
    `${m.message_annotations['x-opt-sequence-number'] - first}:${text(m)}`;
  for (const want of [['0:0', '1:1', '2:2'], ['3:3', '4:4'], []]) {
    assert.deepEqual((await poll(3)).map(describe), want);
  }
});

it('drains deliver cloud-to-device messages and their feedback', limit, async (t) => {
  const { deviceId, token } = await createDevice();
  const bodies = ['a', 'b', 'c'];
  for (const body of bodies) await main.send(deviceId, body, { ack: 'full', messageId: body });
  const device = await connect(t, `${deviceId}@sas.gemello`, token);
  const poll = await poller(device, { address: `/devices/${deviceId}/messages/devicebound` });
  // A drain ends early if the hub is slow to learn of an outcome, but it never ends empty.
  const received = [];
  while (received.length < bodies.length) {
    const messages = await poll(5);
    assert.notEqual(messages.length, 0, `a drain after ${received.length} messages`);
    received.push(...messages.map(text));
  }
  assert.deepEqual(received, bodies);
  assert.deepEqual(await poll(5), []);

  const service = await connect(t, 'service', await keyOf('service'));
  const pollFeedback = await poller(service, { address: '/messages/servicebound/feedback' });
  const records = [];
  await until('the feedback', async () => {
    records.push(...(await pollFeedback(5)).flatMap((m) => JSON.parse(text(m))));
    return records.filter((r) => r.deviceId === deviceId).length === bodies.length;
  });
});
