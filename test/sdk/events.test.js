'use strict';
// Azure's client of Event Hubs reads what devices sent: each start position, how far a
// reader is behind, what is told of the hub, and readers that take a partition over.
const assert = require('node:assert/strict');
const { before, describe, it } = require('node:test');
const { EventHubConsumerClient, earliestEventPosition, latestEventPosition } = require('@azure/event-hubs');
const WebSocket = require('ws');
const { main, inSeconds, signed, until } = require('./hub.js');

const skip = +process.versions.node.split('.')[0] < 20 && '@azure/event-hubs needs Node 20';
const count = 6;
/** Returns the sequence number of a record of the events topic. */
const numberOf = (record) => +record.headers['gemello-sequence-number'];

/** An own client for each test, as one client reads a partition of a group once. */
async function using(options, f, node = main) {
  const client = new EventHubConsumerClient('$Default', (await node.gemello('connection-string', '--events')).trim(), options);
  try {
    return await f(client);
  } finally {
    await client.close();
  }
}

/** Reads a partition; got has the events so far, errors what went wrong. */
function read(client, partition, startPosition, options = {}) {
  const got = [], errors = [];
  let context;
  const subscription = client.subscribe(partition, {
    processEvents: async (events, c) => { context = c; got.push(...events); },
    processError: async (e) => { errors.push(e); },
  }, { startPosition, maxBatchSize: 1000, maxWaitTimeInSeconds: 1, ...options });
  return { got, errors, subscription, newest: () => context?.lastEnqueuedEventProperties };
}

describe('Event Hubs client', { skip }, () => {
  let deviceId, key, records, partition;

  /** Sends messages by HTTPS and awaits their events. */
  async function send(from, n) {
    const token = signed(`${main.devices.host}/devices/${deviceId}`, key, inSeconds(600));
    for (let i = from; i < from + n; i++) {
      const response = await fetch(`https://${main.devices.host}/devices/${deviceId}/messages/events?api-version=2021-04-12`, {
        method: 'POST', body: JSON.stringify({ i }), headers: { authorization: token, 'iothub-app-i': `${i}`, 'iothub-contenttype': 'application/json', 'iothub-contentencoding': 'utf-8' },
      });
      assert.equal(response.status, 204, await response.text());
    }
    return until('the events', () => {
      const all = main.log(deviceId, 'gemello.events').filter((r) => r.headers['iothub-message-source'] === 'Telemetry');
      return all.length >= from + n && all;
    });
  }

  before(async () => {
    const made = await main.createDevice('events');
    ({ deviceId, authentication: { symmetricKey: { primaryKey: key } } } = made);
    records = await send(0, count);
    partition = `${records[0].partition}`;
  });

  const own = (events) => events.filter((e) => e.systemProperties['iothub-connection-device-id'] === deviceId && e.systemProperties['iothub-message-source'] === 'Telemetry');

  // Each position by what it is of the third record, and the first event that is read then.
  for (const [name, position, first] of [
    ['the oldest event', () => earliestEventPosition, 0],
    ['behind an offset', (r) => ({ offset: `${r.offset}` }), 3],
    ['an offset', (r) => ({ offset: `${r.offset}`, isInclusive: true }), 2],
    ['behind a sequence number', (r) => ({ sequenceNumber: numberOf(r) }), 3],
    ['a sequence number', (r) => ({ sequenceNumber: numberOf(r), isInclusive: true }), 2],
    ['behind a time', (r) => ({ enqueuedOn: Date.parse(r.timestamp) - 1 }), 2],
  ]) {
    for (const transport of ['AMQP', 'AMQP-WS']) {
      it(`begins at ${name} over ${transport}`, { timeout: 120e3 }, () => using(transport === 'AMQP' ? {} : { webSocketOptions: { webSocket: WebSocket } }, async (client) => {
        const { got, errors, subscription } = read(client, partition, position(records[2]));
        const events = await until('the last event', () => {
          if (errors.length) throw Object.assign(errors[0], { final: true });
          const all = own(got);
          return all.at(-1)?.body.i >= count - 1 && all;
        });
        await subscription.close();
        assert.deepEqual(got.map((e) => e.sequenceNumber), got.map((_, i) => got[0].sequenceNumber + i));
        // Several records may have the time of the third.
        const want = records.slice(name === 'behind a time' ? records.findIndex((r) => r.timestamp === records[2].timestamp) : first);
        assert.deepEqual(events.slice(0, want.length).map((e) => [e.sequenceNumber, e.offset, e.partitionKey, e.properties.i, e.contentType]),
          want.map((r) => [numberOf(r), `${r.offset}`, deviceId, `${r.value.i}`, 'application/json']));
        assert.equal(+events[0].enqueuedTimeUtc, Date.parse(want[0].timestamp));
      }));
    }
  }

  it('begins with what comes next, and is behind by nothing after it', { timeout: 120e3 }, () => using({}, async (client) => {
    const reader = read(client, partition, latestEventPosition, { trackLastEnqueuedEventProperties: true, ownerLevel: 1 });
    // The client doesn't say when its link is there; what is sent later is read then.
    const [event] = await until('an event', async () => {
      if (reader.errors.length) throw Object.assign(reader.errors[0], { final: true });
      records = await send(records.length, 1);
      return own(reader.got).length && own(reader.got);
    });
    assert.ok(event.body.i >= count, `${event.body.i}`);
    await until('a lag of 0', () => reader.newest()?.sequenceNumber === reader.got.at(-1).sequenceNumber);
    assert.equal(reader.newest().offset, reader.got.at(-1).offset);
    assert.equal(+reader.newest().enqueuedOn, +reader.got.at(-1).enqueuedTimeUtc);
    await reader.subscription.close();
  }));

  it('tells of the hub and its partitions', { timeout: 120e3 }, () => using({}, async (client) => {
    const hub = await client.getEventHubProperties();
    assert.equal(hub.name, 'gemello');
    assert.deepEqual(hub.partitionIds, ['0', '1', '2', '3']);
    assert.ok(hub.createdOn <= Date.parse(records[0].timestamp) && hub.createdOn > Date.now() - 3600e3, `${hub.createdOn}`);
    const last = records.at(-1);
    const told = await client.getPartitionProperties(partition);
    assert.ok(told.beginningSequenceNumber <= numberOf(records[0]) && told.lastEnqueuedSequenceNumber >= numberOf(last), JSON.stringify(told));
    assert.ok(told.lastEnqueuedOffset - last.offset >= told.lastEnqueuedSequenceNumber - numberOf(last), JSON.stringify(told));
    assert.equal(told.isEmpty, false);
    if (told.lastEnqueuedSequenceNumber === numberOf(last)) assert.deepEqual([told.lastEnqueuedOffset, +told.lastEnqueuedOnUtc], [`${last.offset}`, Date.parse(last.timestamp)]);
    await assert.rejects(client.getPartitionProperties('99'), { code: 'ArgumentOutOfRangeError' });
  }));

  // They are connected to the two nodes of the hub.
  it('a reader of a higher owner level takes the partition, and one of a lower has no chance', { timeout: 120e3 }, () => using({}, (low) => using({}, async (high) => {
    const stolen = (reader) => until('the loss', () => reader.errors.some((e) => e.code === 'ReceiverDisconnectedError'));
    const first = read(low, partition, earliestEventPosition, { ownerLevel: 3 });
    await until('events of the first', () => own(first.got).length);
    const second = read(high, partition, earliestEventPosition, { ownerLevel: 4 });
    await stolen(first);
    await until('events of the second', () => own(second.got).length);
    await using({}, async (client) => {
      for (const options of [{ ownerLevel: 3 }, {}]) {
        const late = read(client, partition, earliestEventPosition, options);
        await stolen(late);
        assert.equal(late.got.length, 0);
        await late.subscription.close();
      }
    });
    assert.deepEqual(second.errors, []);
    await first.subscription.close();
    await second.subscription.close();
  }, main.devices)));

  it('what lies past the end, a wrong key and another name are refused', { timeout: 120e3 }, () => using({}, async (client) => {
    const refused = async (reader, code) => {
      await until(code, () => reader.errors.some((e) => e.code === code));
      await reader.subscription.close();
    };
    await refused(read(client, partition, { offset: '1000000000' }), 'ArgumentError');
    await refused(read(client, partition, { sequenceNumber: 1000000000 }), 'ArgumentError');
    const right = (await main.gemello('connection-string', '--events')).trim();
    for (const [connectionString, code] of [
      [right.replace(/SharedAccessKey=[^;]*/, `SharedAccessKey=${Buffer.alloc(32, 7).toString('base64')}`), 'UnauthorizedError'],
      [right.replace(/EntityPath=.*/, 'EntityPath=other'), 'MessagingEntityNotFoundError'],
    ]) {
      const stranger = new EventHubConsumerClient('$Default', connectionString, { retryOptions: { maxRetries: 0 } });
      await assert.rejects(stranger.getPartitionIds(), { code });
      await refused(read(stranger, partition, earliestEventPosition), code);
      await stranger.close();
    }
  }));
});
