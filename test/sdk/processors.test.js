'use strict';
// Three event processors of Azure's client share the partitions of the hub, with their checkpoints in
// the hub's own blobs, while messages come in and processors and the node are killed. Every event is
// read, and again only from behind the last checkpoint.
//
// MESSAGES is how many are sent (3000). A processor is killed for each 10,000 of them and the node
// for each 33,000, but at least once.
const assert = require('node:assert/strict');
const { spawn } = require('node:child_process');
const { join } = require('node:path');
const { createInterface } = require('node:readline');
const { it } = require('node:test');
const { EventHubConsumerClient } = require('@azure/event-hubs');
const { Client, Message } = require('azure-iot-device');
const { Http } = require('azure-iot-device-http');
const { main, until } = require('./hub.js');

const messages = +(process.env.MESSAGES || 3000);
const kills = Math.max(1, Math.floor(messages / 10000)), restarts = Math.max(1, Math.floor(messages / 33000));
const devices = 8, batch = 100;
const skip = +process.versions.node.split('.')[0] < 20 && '@azure/event-hubs needs Node 20';

/** Where the events begin that come from now on, by partition. */
async function ends(events) {
  const client = new EventHubConsumerClient('$Default', events);
  try {
    const all = await Promise.all((await client.getPartitionIds()).map((p) => client.getPartitionProperties(p)));
    return Object.fromEntries(all.map((p) => [p.partitionId, p.lastEnqueuedSequenceNumber + 1]));
  } finally {
    await client.close();
  }
}

/** Starts processors and kills them. */
class Processors {
  said = []; // what they said, each with the number of its processor
  errors = '';
  #env;
  #running = new Map();
  #started = 0;

  constructor(env) { this.#env = { ...process.env, ...env }; }

  start() {
    const processor = this.#started++;
    const child = spawn(process.execPath, [join(__dirname, 'events', 'processor.js')], { env: this.#env, stdio: ['ignore', 'pipe', 'pipe'] });
    createInterface(child.stdout).on('line', (line) => this.said.push({ processor, ...JSON.parse(line) }));
    child.stderr.on('data', (text) => { this.errors = (this.errors + text).slice(-4000); });
    this.#running.set(processor, { child, ended: new Promise((resolve) => child.once('close', resolve)) });
  }

  async kill(processor) {
    const { child, ended } = this.#running.get(processor);
    this.#running.delete(processor);
    child.kill('SIGKILL');
    await ended;
  }

  /** Kills the one that was given events last, and starts another. */
  async replace() {
    const { processor } = await until('a processor at work', () => this.said.findLast((s) => s.what === 'read' && this.#running.has(s.processor)));
    await this.kill(processor);
    this.start();
  }

  stop() { return Promise.all([...this.#running.keys()].map((p) => this.kill(p))); }
}

/** Whether a list of checkpoints can show a value: its writing had begun by then, and no other was
 * begun and ended between the two. */
function shows(list, value, writes) {
  return writes.some((w) => w.value === value && w.began < list.ended && !writes.some((v) => v.began > w.ended && v.ended < list.began));
}

/** Returns the sequence number of a record of the events topic, or NaN if readers do not get the record. */
const numberOf = (record) => +record.headers['gemello-sequence-number'];

/** Holds what processors said of a partition against its records. Returns how many events were read again. */
function check(partition, records, said) {
  const place = new Map(records.map((r, i) => [numberOf(r), i]));
  assert.ok(records.every((r, i) => numberOf(r) === numberOf(records[0]) + i), `partition ${partition}: the sequence numbers do not rise by one`);
  const own = said.filter((s) => s.partition === partition);
  const saved = own.filter((s) => s.what === 'saved');
  const writes = [...saved, ...own.filter((s) => s.what === 'saving' && !saved.some((w) => w.began === s.began)).map((s) => ({ ...s, ended: Infinity }))];
  const lists = new Map(), next = new Map(); // by processor: the checkpoints it saw last, and the place of the event that is next
  const read = new Set();
  let again = 0;
  for (const s of said) {
    if (s.what === 'listed') lists.set(s.processor, s);
    if (s.partition !== partition) continue;
    if (s.what === 'begun') {
      const list = lists.get(s.processor), at = list.checkpoints[partition];
      assert.ok(at === undefined ? !saved.some((w) => w.ended < list.began) : shows(list, at, writes), `partition ${partition}: ${at} is not the last checkpoint`);
      next.set(s.processor, at === undefined ? 0 : place.get(at) + 1);
    }
    for (const e of s.events ?? []) {
      assert.equal(place.get(e), next.get(s.processor), `partition ${partition}: event ${e} is not the next one for processor ${s.processor}`);
      next.set(s.processor, next.get(s.processor) + 1);
      if (read.has(e)) again++;
      read.add(e);
    }
  }
  assert.deepEqual(records.filter((r) => !read.has(numberOf(r))).map(numberOf), [], `partition ${partition}: events that nobody has read`);
  return again;
}

it(`${messages} messages; killed: processors ${kills}, node ${restarts}`, { skip, timeout: Math.max(180e3, messages * 10) }, async (t) => {
  const [EVENTS, FILES] = (await Promise.all(['--events', '--files'].map((kind) => main.gemello('connection-string', kind)))).map((c) => c.trim());
  const first = await ends(EVENTS);
  const senders = await Promise.all(Array.from({ length: devices }, async () => Client.fromConnectionString((await main.createDevice('processors')).connectionString, Http)));
  const processors = new Processors({ EVENTS, FILES, FIRST: JSON.stringify(first) });
  const { said } = processors;
  const killNode = async () => {
    const { pid, startedAt } = main.info();
    process.kill(pid, 'SIGKILL');
    await until('the node is back', () => main.info().startedAt !== startedAt);
  };
  try {
    for (let i = 0; i < 3; i++) processors.start();
    // Each with the number of messages that are sent before it.
    const deaths = [
      ...Array.from({ length: kills }, (_, i) => [messages * (i + 1) / (kills + 1), () => processors.replace()]),
      ...Array.from({ length: restarts }, (_, i) => [messages * (i + 0.6) / restarts, killNode]),
    ].sort(([a], [b]) => a - b);
    let sent = 0, killed = Promise.resolve();
    await Promise.all(senders.map(async (client) => {
      while (sent < messages) {
        const some = Array.from({ length: Math.min(batch, messages - sent) }, (_, i) => new Message(JSON.stringify({ i: sent + i })));
        sent += some.length;
        await until('a batch is taken', async () => { await client.sendEventBatch(some); return true; });
        while (deaths.length && sent >= deaths[0][0]) killed = killed.then(deaths.shift()[1]);
      }
    }));
    await killed;

    const seen = new Set();
    let looked = 0;
    const look = () => {
      for (; looked < said.length; looked++) for (const e of said[looked].events ?? []) seen.add(`${said[looked].partition} ${e}`);
      return seen;
    };
    await until('as many events as messages', () => look().size >= messages);
    const records = await until('all messages among the events', async () => {
      const all = (await main.records('gemello.events')).filter((r) => numberOf(r) >= first[r.partition]);
      return all.filter((r) => r.headers['iothub-message-source'] === 'Telemetry').length >= messages && all;
    });
    await until('all events', () => look() && records.every((r) => seen.has(`${r.partition} ${numberOf(r)}`)), 60e3).catch(() => {}); // check says which are missing
    await processors.stop();
    const again = Object.keys(first).map((p) => check(p, records.filter((r) => `${r.partition}` === p), said));
    const count = (what) => said.filter((s) => s.what === what).length;
    t.diagnostic(`${records.length} events, ${again.reduce((a, b) => a + b)} of them read again; ${count('saved')} checkpoints, partitions taken ${count('begun')} times`);
  } catch (e) {
    t.diagnostic([...said.filter((s) => s.what === 'error').slice(-5).map((s) => JSON.stringify(s)), processors.errors].join('\n'));
    throw e;
  } finally {
    await processors.stop();
    await Promise.all(senders.map((client) => client.close()));
  }
});
