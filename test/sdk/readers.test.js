'use strict';
// Azure's clients of Event Hubs for Python and Java read from every position that they know, and the
// steps of `az iot hub monitor-events` lead to the events. Each part runs where its library is: in the
// Python of run.sh, or fetched by GEMELLO_JAVA_SDK=1.
const assert = require('node:assert/strict');
const { spawn, spawnSync } = require('node:child_process');
const { join } = require('node:path');
const { before, describe, it } = require('node:test');
const { main, inSeconds, signed, until } = require('./hub.js');

const { GEMELLO_PYTHON_SDK: python, NODE_EXTRA_CA_CERTS: TRUST } = process.env;
const java = process.env.GEMELLO_JAVA_SDK && ['classes', 'dependency/*'].map((part) => join(__dirname, 'node_modules', '.java-events', part)).join(':');
const lacks = (module) => (!python || spawnSync(python, ['-c', `import ${module}`]).status !== 0) && `there is no Python with ${module}`;
const count = 6;
let deviceId, key, records, EVENTS;
/** Returns the sequence number of a record of the events topic. */
const numberOf = (record) => +record.headers['gemello-sequence-number'];

/** Sends a message and returns the events of all so far. */
async function send() {
  const i = records?.length ?? 0;
  const response = await fetch(`https://${main.devices.host}/devices/${deviceId}/messages/events?api-version=2021-04-12`, {
    method: 'POST', body: `message-${i}`, headers: { authorization: signed(`${main.devices.host}/devices/${deviceId}`, key, inSeconds(600)) },
  });
  assert.equal(response.status, 204, await response.text());
  records = await until('the event', () => {
    const all = main.log(deviceId, 'gemello.events').filter((r) => r.headers['iothub-message-source'] === 'Telemetry');
    return all.length > i && all;
  });
}

before(async () => {
  ({ deviceId, authentication: { symmetricKey: { primaryKey: key } } } = await main.createDevice('readers'));
  for (let i = 0; i < count; i++) await send();
  EVENTS = (await main.gemello('connection-string', '--events')).trim();
});

/** Runs a program, which is told what to do on its standard input, until it ends; meanwhile is called until then. */
async function run(command, args, env, input = '', meanwhile = async () => {}) {
  const child = spawn(command, args, { env: { ...process.env, TRUST, ...env }, stdio: ['pipe', 'pipe', 'pipe'] });
  let output = '', errors = '', over = false;
  child.stdout.on('data', (text) => { output += text; });
  child.stderr.on('data', (text) => { errors = (errors + text).slice(-4000); });
  const ended = new Promise((resolve) => child.once('close', (code) => { over = true; resolve(code); }));
  const patience = setTimeout(() => child.kill('SIGKILL'), 60e3);
  child.stdin.on('error', () => {}); // its end says more
  child.stdin.end(input);
  while (!over) {
    await meanwhile(output);
    // Through a WebSocket the client for Python hands out events when none has come for a second.
    await Promise.race([ended, new Promise((resolve) => setTimeout(resolve, 1500))]);
  }
  clearTimeout(patience);
  assert.equal(await ended, 0, `${output}\n${errors}`);
  return output.split('\n').filter(Boolean);
}

/** Reads from each place, and at the end what comes next. Through a WebSocket one place will do. */
async function everyPosition(command, args, TRANSPORT, inclusive) {
  const { partition } = records[0];
  const third = records[2], time = Date.parse(third.timestamp);
  const all = records.slice(), place = (r) => all.indexOf(r);
  const places = new Map([
    [`offset>${third.offset}`, 3], [`sequence>${numberOf(third)}`, 3], [`sequence>=${numberOf(third)}`, 2],
    [`time>${time - 1}`, place(all.find((r) => Date.parse(r.timestamp) >= time))],
    ...(inclusive ? [[`offset>=${third.offset}`, 2]] : []),
  ].slice(0, TRANSPORT === 'Amqp' ? undefined : 1));
  const wanted = [...places.keys()].map((at) => `${at} ${numberOf(all.at(-1))}\n`).join('');
  const lines = await run(command, args, { EVENTS, PARTITION: partition, TRANSPORT }, `${wanted}-1 0\n@latest 0\n`, async (output) => {
    if (/^-1 /m.test(output)) await send(); // the client doesn't say when it waits for the next event
  });
  const events = lines.map((l) => l.split(' '));
  for (const [at, first] of places) {
    assert.deepEqual(events.filter((e) => e[0] === at && all.some((r) => e[2] === `${r.offset}`)).map((e) => e.slice(1)),
      all.slice(first).map((r, i) => [`${numberOf(r)}`, `${r.offset}`, `${Date.parse(r.timestamp)}`, `message-${first + i}`]), at);
  }
  const [[, oldest]] = events.filter((e) => e[0] === '-1'), [[, next]] = events.filter((e) => e[0] === '@latest');
  assert.ok(+oldest <= numberOf(all[0]), `the oldest event is ${oldest}`);
  assert.ok(+next > numberOf(all.at(-1)), `the next event is ${next}`);
}

describe('Event Hubs client for Python', { skip: lacks('azure.eventhub') }, () => {
  for (const transport of ['Amqp', 'AmqpOverWebsocket']) {
    it(transport, { timeout: 120e3, skip: transport !== 'Amqp' && lacks('websocket') }, () => everyPosition(python, [join(__dirname, 'events', 'reader.py')], transport, true));
  }
});

describe('Event Hubs client for Java', { skip: !java && 'GEMELLO_JAVA_SDK is not set' }, () => {
  for (const transport of ['Amqp', 'AmqpOverWebsocket']) {
    it(transport, { timeout: 120e3 }, () => everyPosition('java', ['-Xmx256m', '-cp', java, 'Reader'], transport, false));
  }
});

it('az iot hub monitor-events', { timeout: 120e3, skip: lacks('uamqp') }, async () => {
  const KEY = /SharedAccessKey=(.*)/.exec(await main.policy('iothubowner'))[1];
  const from = Date.parse(records[3].timestamp), wanted = records.filter((r) => Date.parse(r.timestamp) >= from);
  const lines = (await run(python, [join(__dirname, 'events', 'monitor.py')], {
    HOST: main.host, POLICY: 'iothubowner', KEY, TOKEN: await main.policyToken('iothubowner'), SINCE: from - 1, LAST: `message-${records.length - 1}`,
  })).map((l) => JSON.parse(l));
  const told = (event) => lines.filter((l) => l.event === event).map((l) => l.value);
  assert.deepEqual(told('redirect'), [{ hostname: main.host, address: `amqps://${main.host}:5671/gemello/$management` }]);
  assert.deepEqual(told('partitions'), [['0', '1', '2', '3']]);
  assert.deepEqual(told('message').filter((m) => m.device === deviceId).map((m) => m.body), wanted.map((r) => `message-${records.indexOf(r)}`));
});
