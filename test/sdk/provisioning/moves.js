'use strict';
// Devices that are assigned to a linked hub, and that move there from the main hub.
const assert = require('node:assert/strict');
const { join } = require('node:path');
const { collect } = require('../collect.js');
const { linked, main, until } = require('../hub.js');
const {
  cannotSend,
  identityOf,
  includes,
  patchTwin,
  provision,
  register,
  send,
  transports,
  twinOf,
} = require('./device.js');
const { amend, enrollCertificate, enrollKey, initialTwin, policies } = require('./enrollments.js');
const { allocatedBy } = require('./webhook.js');

const { rows, row } = collect();

async function link() {
  const ca = join(linked.data, 'pki', 'ca.pem');
  await main.gemello('linked-hub', 'add', await linked.policy(), '--hub-ca', ca);
}

const unlink = () => main.gemello('linked-hub', 'delete', linked.host);

/** Returns the members of an enrollment that assign its device to a hub. */
const on = (hub) => ({ allocationPolicy: 'static', iotHubs: [hub.host] });

const INITIAL = { tags: { a: 1 }, desired: { b: 1 } };
const CHANGED = { tags: { a: 2, c: 2 }, desired: { b: 2, d: 2 } };

/** Provisions a device on the main hub, changes its twin, and assigns it to the linked hub. */
async function reassigned(policy, transport) {
  const twin = initialTwin(INITIAL.tags, INITIAL.desired);
  const device = await enrollKey({ ...on(main), ...twin, reprovisionPolicy: policies[policy] });
  const old = await provision(device, transport);
  await patchTwin(old.deviceId, CHANGED.tags, CHANGED.desired);
  await amend(device, on(linked));
  return { device, old };
}

for (const [policy, substatus, twin] of [
  ['migrate', 'deviceDataMigrated', CHANGED],
  ['reset', 'deviceDataReset', INITIAL],
]) {
  row('P7', `a device moves with the policy ${policy}`, async (transport) => {
    const { device, old } = await reassigned(policy, transport);
    await provision(device, transport, { assignedHub: linked.host, substatus });
    assert.deepEqual(await twinOf(old.deviceId, linked), twin);
    assert.equal(await identityOf(old.deviceId), undefined);
    await cannotSend(device, old, transport);
  });
}

row('P7', 'a device stays with the policy never', async (transport) => {
  const { device, old } = await reassigned('never', transport);
  await provision(device, transport);
  assert.deepEqual(await twinOf(old.deviceId), CHANGED);
  assert.equal(await identityOf(old.deviceId, linked), undefined);
});

row('P7', 'a disabled device stays disabled when it moves', async (transport) => {
  const { device, old } = await reassigned('migrate', transport);
  const identity = await identityOf(old.deviceId);
  await (await main.registry()).update({ ...identity, status: 'disabled' });
  const state = await register(device, transport);
  includes(state, { assignedHub: linked.host });
  includes(await identityOf(old.deviceId, linked), { status: 'disabled' });
  await cannotSend(device, state, transport);
});

row('P7', 'a device with a certificate follows the choice of a webhook', async (transport) => {
  const device = await enrollCertificate(undefined, await allocatedBy('obedient'));
  for (const hub of [linked.host, main.devices.host]) {
    await provision({ ...device, payload: { hub } }, transport, { assignedHub: hub });
  }
  assert.equal(await identityOf(device.registrationId, linked), undefined);
});

/** Stops the linked hub while a device on each transport is assigned to it. */
async function outage() {
  const names = Object.keys(transports);
  const devices = await Promise.all(names.map(() => enrollKey(on(linked))));
  const polled = new Set();
  const { pid } = linked.info();
  let waiting;
  process.kill(pid, 'SIGSTOP');
  try {
    waiting = Promise.allSettled(
      names.map(async (transport, i) => {
        const after = ({ request, status }) => {
          if (request === 'poll' && status === 'assigning') polled.add(transport);
        };
        const state = await register(devices[i], transport, { after });
        includes(state, { assignedHub: linked.host });
        await send(devices[i], state, transport);
      }),
    );
    await Promise.all(names.map(async (t) => provision(await enrollKey(on(main)), t)));
    await until('a poll of each device that is told to wait', () => polled.size === names.length);
  } finally {
    process.kill(pid, 'SIGCONT');
  }
  for (const { reason } of await waiting) assert.ifError(reason);
}

module.exports = { link, outage, rows, unlink };
