'use strict';
// Two hosts of azure-eventhubs-eph, the library of Logstash, share the hub's partitions by leases
// on the hub's own blobs. The node is killed while they read, and one of them stops later.
const assert = require('node:assert/strict');
const { execFileSync } = require('node:child_process');
const { mkdtempSync, rmSync } = require('node:fs');
const { tmpdir } = require('node:os');
const { join } = require('node:path');
const { it } = require('node:test');
const { Client, Message } = require('azure-iot-device');
const { Http } = require('azure-iot-device-http');
const { main, fresh, until } = require('./hub.js');
const { start } = require('./programs.js');

const skip = !process.env.GEMELLO_JAVA_SDK && 'GEMELLO_JAVA_SDK is not set';
const built = join(__dirname, 'node_modules', '.java-eph');
const partitions = 4;

/** @typedef {ReturnType<typeof start>} Host */
/** @typedef {{partition: string, sequence: number}} Position */

/**
 * Creates a Java trust store with the hub's CA, and returns the JVM options that select it.
 * @param {string} directory
 * @returns {string[]}
 */
function trustOptions(directory) {
  const store = join(directory, 'trust.p12');
  const ca = join(main.data, 'pki', 'ca.pem');
  const options = ['-noprompt', '-file', ca, '-keystore', store, '-storepass', 'changeit'];
  execFileSync('keytool', ['-importcert', ...options], { stdio: 'pipe' });
  return [`-Djavax.net.ssl.trustStore=${store}`, '-Djavax.net.ssl.trustStorePassword=changeit'];
}

/**
 * Returns the number of partitions that a host is reading.
 * @param {Host} host
 * @returns {number}
 */
const owned = (host) => host.seen('opened').length - host.seen('closed').length;

it('two hosts read every event across a kill of the node', { skip, timeout: 400e3 }, async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'eph-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const env = {
    EVENTS: (await main.gemello('connection-string', '--events')).trim(),
    FILES: (await main.gemello('connection-string', '--files')).trim(),
    CONTAINER: fresh('leases'),
    SINCE: `${Date.now()}`,
  };
  // The devices come first, so that their TLS handshakes do not compete with two starting JVMs.
  const devices = await Promise.all(Array.from({ length: 16 }, () => main.createDevice('eph')));
  const java = ['-Xmx256m', ...trustOptions(directory)];
  const classes = `${built}/classes:${built}/dependency/*`;
  const hosts = ['a', 'b'].map((name) =>
    start('java', [...java, '-cp', classes, 'Host', name], env),
  );
  t.after(() => Promise.all(hosts.map((host) => host.stop())));
  const all = (/** @type {string} */ event) =>
    hosts.flatMap((host) => host.seen(event).map((e) => e.value));
  t.after(() => t.diagnostic(`the last errors of the hosts: ${all('error').slice(-4).join('; ')}`));

  const senders = devices.map((d) => Client.fromConnectionString(d.connectionString, Http));
  t.after(() => Promise.all(senders.map((client) => client.close())));

  /**
   * Sends 25 messages from each device, and returns their bodies.
   * @param {string} round
   * @returns {Promise<string[]>}
   */
  async function send(round) {
    const sent = senders.map(async (client, device) => {
      const bodies = Array.from({ length: 25 }, (_, i) => `${round}-${device}-${i}`);
      const batch = bodies.map((body) => new Message(body));
      await until('an accepted batch', () => client.sendEventBatch(batch).then(() => true));
      return bodies;
    });
    return (await Promise.all(sent)).flat();
  }

  /** @param {string[]} bodies */
  const read = (bodies) =>
    until(`the messages from ${bodies[0]} on`, () => {
      const seen = new Set(all('read').map((e) => e.body));
      return bodies.every((body) => seen.has(body));
    });
  const balanced = () =>
    until('an equal share for each host', () =>
      hosts.every((host) => host.alive() && owned(host) === partitions / 2),
    );

  await balanced();
  await read(await send('before'));

  const during = await send('during');
  const { pid, startedAt } = main.info();
  process.kill(pid, 'SIGKILL');
  await until('the restart of the node', () => main.info().startedAt !== startedAt);
  await read([...during, ...(await send('after'))]);
  await balanced();

  const isSaved = (/** @type {Position[]} */ saved, /** @type {Position} */ event) =>
    saved.some((s) => s.partition === event.partition && s.sequence >= event.sequence);
  // A checkpoint may have failed during the restart, and only a new event makes a host try again.
  const checkpoints = await until('a checkpoint at the end of each partition', async () => {
    await read(await send(fresh('more')));
    const everything = () => {
      const saved = all('saved');
      return all('read').every((event) => isSaved(saved, event)) && saved;
    };
    return until('the checkpoints', everything, 20e3);
  });
  const known = hosts[1].seen('read').length;
  await hosts[0].stop();
  await read(await send('alone'));
  const later = hosts[1].seen('read').slice(known);
  assert.deepEqual(
    later.filter((e) => isSaved(checkpoints, e.value)),
    [],
    'the remaining host must resume at the checkpoints of the stopped host',
  );

  for (let partition = 0; partition < partitions; partition++) {
    const events = all('read').filter((e) => e.partition === `${partition}`);
    const numbers = [...new Set(events.map((e) => e.sequence))].sort((a, b) => a - b);
    assert.deepEqual(
      numbers,
      numbers.map((_, i) => numbers[0] + i),
      `the sequence numbers of partition ${partition} must rise by one`,
    );
  }
});
