'use strict';
// Registrations of devices that exist already, or that have registered before.
const assert = require('node:assert/strict');
const { collect } = require('../collect.js');
const { fresh, main } = require('../hub.js');
const {
  cannotSend,
  connected,
  deliver,
  fails,
  identityOf,
  includes,
  patchTwin,
  provision,
  refused,
  register,
  send,
  twinOf,
} = require('./device.js');
const {
  amend,
  enrollKey,
  initialTwin,
  keyAttestation,
  keyGroup,
  membersOf,
  memoized,
  policies,
  service,
  sharedCAGroup,
  sharedKeyGroup,
} = require('./enrollments.js');

const { rows, row } = collect();
// The transport makes no difference to these rules, so each of them runs over only one.
const { rows: rules, row: rule } = collect();

const adoptingGroup = memoized(async () => {
  const args = ['create', fresh('adopting'), '--adopt-existing', '--json'];
  return membersOf(JSON.parse(await main.gemello('enrollment-group', ...args)));
});
const otherGroup = memoized(() => keyGroup());

/** Checks that a group cannot take a device over, and that the device keeps its credentials. */
async function cannotAdopt(group, deviceId, transport) {
  const before = await identityOf(deviceId);
  await fails(await group.member(deviceId), transport, /exists|belongs|another/);
  assert.deepEqual((await identityOf(deviceId)).authentication, before.authentication);
}

row('P1', 'an ID in another case leads to the same device', async (transport) => {
  const device = await enrollKey({ registrationId: fresh('Mixed') });
  const deviceId = device.registrationId;
  for (const registrationId of [deviceId.toUpperCase(), deviceId.toLowerCase()]) {
    await provision({ ...device, registrationId }, transport, { deviceId });
    assert.equal(await identityOf(registrationId), undefined);
  }
});

row('P2', 'an ID in another case leads to the same device', async (transport) => {
  const group = await sharedKeyGroup();
  const { deviceId } = await provision(await group.member(fresh('Mixed')), transport);
  await provision(await group.member(deviceId.toUpperCase()), transport, { deviceId });
  assert.equal(await identityOf(deviceId.toUpperCase()), undefined);
});

rule('P1', 'an existing device gets the keys, and keeps the rest', async (transport) => {
  const registry = await main.registry();
  const parent = await main.createDevice('parent', { capabilities: { iotEdge: true } });
  const { deviceScope } = parent;
  const old = await main.createDevice('existing', { status: 'disabled', deviceScope });
  await patchTwin(old.deviceId, { kept: true }, { interval: 5 });
  const device = await enrollKey({
    registrationId: old.deviceId,
    capabilities: { iotEdge: true },
    ...initialTwin({ kept: false }, { interval: 60 }),
  });

  const state = await register(device, transport);
  const identity = await identityOf(old.deviceId);
  const { generationId, capabilities } = old;
  includes(identity, { status: 'disabled', generationId, capabilities, deviceScope });
  assert.deepEqual(await twinOf(old.deviceId), { tags: { kept: true }, desired: { interval: 5 } });
  await cannotSend(device, state, transport);

  await registry.update({ ...identity, status: 'enabled' });
  await send(device, state, transport);
  await cannotSend(
    { ...device, key: old.authentication.symmetricKey.primaryKey },
    state,
    transport,
  );
});

rule('P2', 'a group refuses a device that it did not create', async (transport) => {
  const { deviceId } = await main.createDevice('existing');
  await cannotAdopt(await sharedKeyGroup(), deviceId, transport);
});

rule('P2', 'a group with --adopt-existing takes a device and keeps its twin', async (transport) => {
  const { deviceId, generationId } = await main.createDevice('imported');
  await patchTwin(deviceId, { kept: true }, {});
  await provision(await (await adoptingGroup()).member(deviceId), transport);
  includes(await identityOf(deviceId), { generationId });
  assert.deepEqual((await twinOf(deviceId)).tags, { kept: true });
});

rule('P2', '--adopt-existing does not cover an edge device', async (transport) => {
  const { deviceId } = await main.createDevice('edge', { capabilities: { iotEdge: true } });
  await cannotAdopt(await adoptingGroup(), deviceId, transport);
});

rule(
  'P2',
  '--adopt-existing does not cover the device of another registration',
  async (transport) => {
    const deviceId = fresh('taken');
    await provision(await enrollKey({ deviceId }), transport, { deviceId });
    await cannotAdopt(await adoptingGroup(), deviceId, transport);
  },
);

rule('P2', 'a registration stays with its group until it is deleted', async (transport) => {
  const { deviceId } = await provision(await (await sharedKeyGroup()).member(), transport);
  const intruder = await (await otherGroup()).member(deviceId);
  await (await main.registry()).delete(deviceId);
  await refused(intruder, transport, /group/);
  assert.equal(await identityOf(deviceId), undefined);

  await service('deleteDeviceRegistrationState', deviceId);
  await provision(intruder, transport, { substatus: 'initialAssignment' });
});

row('P3', 'a device registers again after its certificate is renewed', async (transport) => {
  const group = await sharedCAGroup();
  const old = await group.member();
  const state = await provision(old, transport);
  const renewed = await group.member(old.registrationId);
  await cannotSend(renewed, state, transport);
  await provision(renewed, transport);
  await cannotSend(old, state, transport);
});

rule('P1', 'a device registers again after its keys are replaced', async (transport) => {
  const old = await enrollKey();
  const state = await provision(old, transport);
  const attestation = keyAttestation();
  await amend(old, { attestation });
  await provision({ ...old, key: attestation.symmetricKey.primaryKey }, transport);
  await cannotSend(old, state, transport);
});

for (const [policy, reprovisionPolicy] of Object.entries(policies)) {
  row('P7', `on the same hub with the policy ${policy}`, async (transport) => {
    const device = await enrollKey({ reprovisionPolicy, ...initialTwin({ a: 1 }, { b: 1 }) });
    const { deviceId } = await provision(device, transport);
    await patchTwin(deviceId, { a: 2, c: 2 }, { b: 2, d: 2 });
    const reset = policy === 'reset';
    await provision(device, transport, reset ? { substatus: 'deviceDataReset' } : {});
    assert.deepEqual(
      await twinOf(deviceId),
      reset
        ? { tags: { a: 1 }, desired: { b: 1 } }
        : { tags: { a: 2, c: 2 }, desired: { b: 2, d: 2 } },
    );
  });
}

rule('P7', 'a device that was deleted is created again', async (transport) => {
  const device = await enrollKey(initialTwin({ a: 1 }, {}));
  const { deviceId } = await provision(device, transport);
  await (await main.registry()).delete(deviceId);
  await provision(device, transport);
  assert.deepEqual((await twinOf(deviceId)).tags, { a: 1 });
});

row('P11', 'registering does not end the session with the same client ID', async (transport) => {
  const device = await enrollKey();
  const state = await register(device, transport);
  await connected(device, state, 'MQTT', async (client) => {
    await deliver(client, state);
    await register(device, transport);
    await deliver(client, state);
    const kinds = main.log(state.deviceId).map((record) => record.headers.kind);
    const sessions = kinds.filter((kind) => kind.endsWith('connected'));
    assert.deepEqual(sessions, ['connected']);
  });
});

const namedRegistrations = memoized(() => enrollKey({ deviceId: 'registrations' }));
let turn = Promise.resolve();

row('P11', 'a device named "registrations" is an ordinary device', (transport) => {
  // The cases take turns, because they share the device.
  const run = async () =>
    provision(await namedRegistrations(), transport, { deviceId: 'registrations' });
  return (turn = turn.then(run, run));
});

module.exports = { rows, rules };
