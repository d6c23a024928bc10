'use strict';
// First registrations with each kind of credential, and the devices that they create.
const assert = require('node:assert/strict');
const { collect } = require('../collect.js');
const { fresh, main } = require('../hub.js');
const { certificate, thumbprint } = require('../pki.js');
const {
  cannotSend,
  connected,
  identityOf,
  includes,
  provision,
  register,
  send,
  transports,
  twinOf,
} = require('./device.js');
const {
  caGroup,
  enrollCertificate,
  enrollKey,
  initialTwin,
  keyGroup,
  memoized,
  presenting,
  randomKey,
  service,
  sharedCAGroup,
  sharedKeyGroup,
  x509Attestation,
} = require('./enrollments.js');

const { rows, row } = collect();
const FIRST = { substatus: 'initialAssignment' };

row('P1', 'the primary key: first "assigning", then "assigned"', async (transport) => {
  const device = await enrollKey();
  const responses = [];
  const state = await register(device, transport, { after: (r) => responses.push(r) });
  assert.deepEqual(responses[0], { request: 'register', status: 'assigning', wait: 1000 });
  includes(responses.at(-1), { request: 'poll', status: 'assigned' });
  includes(state, { ...FIRST, deviceId: device.registrationId, assignedHub: main.devices.host });
  assert.ok(state.etag);
  assert.ok(Date.parse(state.createdDateTimeUtc) <= Date.parse(state.lastUpdatedDateTimeUtc));
  await send(device, state, transport);
});

row('P1', 'the secondary key, and an ID with every allowed symbol', async (transport) => {
  const device = await enrollKey({ registrationId: fresh('Key:a.b_c') });
  await provision({ ...device, key: device.secondaryKey }, transport, FIRST);
});

row('P2', 'keys derived from the primary and the secondary key', async (transport) => {
  const group = await sharedKeyGroup();
  const [first, second] = [await group.member(), await group.member(fresh('Member'))];
  await Promise.all([
    provision(first, transport, FIRST),
    provision({ ...second, key: second.secondaryKey }, transport, FIRST),
  ]);
  const { symmetricKey } = (await identityOf(first.registrationId)).authentication;
  assert.deepEqual(symmetricKey, { primaryKey: first.key, secondaryKey: first.secondaryKey });
});

row('P3', 'a self-signed certificate', async (transport) => {
  const leaf = certificate(fresh('x509'));
  await provision(await enrollCertificate(leaf), transport, FIRST);
  const { type, x509Thumbprint } = (await identityOf(leaf.cn)).authentication;
  assert.equal(type, 'selfSigned');
  const thumbprints = ['sha1', 'sha256'].map((hash) => thumbprint(leaf, hash));
  assert.ok(thumbprints.includes(x509Thumbprint.primaryThumbprint.toUpperCase()));
});

row('P3', 'the secondary certificate, enrolled in base64', async (transport) => {
  const id = fresh('x509');
  const [primary, secondary] = [certificate(id), certificate(id)];
  const encoded = [Buffer.from(primary.cert), secondary.der].map((b) => b.toString('base64'));
  const attestation = x509Attestation('clientCertificates', ...encoded);
  await provision(await enrollCertificate(secondary, { attestation }), transport, FIRST);
});

row('P3', 'a certificate of the CA of a group', async (transport) => {
  await provision(await (await sharedCAGroup()).member(), transport, FIRST);
});

row('P3', 'a chain with two intermediate CAs', async (transport) => {
  const group = await sharedCAGroup();
  const upper = group.issue(fresh('upper'), { ca: true });
  const lower = certificate(fresh('lower'), { issuer: upper, ca: true });
  const leaf = certificate(fresh('member'), { issuer: lower });
  await provision(await presenting(leaf, lower, upper), transport, FIRST);
});

const intermediateGroup = memoized(async () => {
  const intermediate = (await sharedCAGroup()).issue(fresh('intermediate'), { ca: true });
  return caGroup(intermediate, initialTwin({ issuer: 'nearest' }, {}));
});

row('P3', 'the group of the nearest issuer wins', async (transport) => {
  const group = await intermediateGroup();
  const device = await presenting(group.issue(), group.ca, (await sharedCAGroup()).ca);
  await provision(device, transport, FIRST);
  assert.deepEqual((await twinOf(device.registrationId)).tags, { issuer: 'nearest' });
});

const rotatingGroup = memoized(() => {
  const [old, next] = [1, 2].map(() => certificate(fresh('ca'), { ca: true }));
  const attestation = x509Attestation('signingCertificates', old.cert, next.cert);
  return caGroup(next, { attestation });
});

row('P3', 'a certificate of the secondary CA of a group', async (transport) => {
  await provision(await (await rotatingGroup()).member(), transport, FIRST);
});

const TWIN = { tags: { site: { city: 'Zürich' } }, desired: { interval: 30, modes: ['a', 'b'] } };
const edgeGroup = memoized(() =>
  keyGroup({ ...initialTwin(TWIN.tags, TWIN.desired), capabilities: { iotEdge: true } }),
);

row('P8', 'the device and the service see the twin of an enrollment', async (transport) => {
  const device = await enrollKey(initialTwin(TWIN.tags, TWIN.desired));
  const state = await provision(device, transport);
  assert.deepEqual(await twinOf(state.deviceId), TWIN);
  // Devices cannot read their twin over HTTPS.
  await connected(device, state, transport === 'HTTPS' ? 'MQTT' : transport, async (client) => {
    includes((await client.getTwin()).properties.desired, TWIN.desired);
  });
});

row('P8', 'a device gets the twin and the edge flag of its group', async (transport) => {
  const { deviceId } = await provision(await (await edgeGroup()).member(), transport);
  assert.deepEqual(await twinOf(deviceId), TWIN);
  assert.deepEqual((await identityOf(deviceId)).capabilities, { iotEdge: true });
});

row('P11', 'a key works over every transport, under the enrolled device ID', async (transport) => {
  const deviceId = fresh('Renamed');
  const device = await enrollKey({ deviceId });
  const state = await provision(device, transport, { deviceId });
  assert.equal(await identityOf(device.registrationId), undefined);
  for (const other of Object.keys(transports).filter((t) => t !== transport)) {
    await send({ ...device, key: device.secondaryKey }, state, other);
  }
  await cannotSend({ ...device, key: randomKey() }, state, transport);
});

row('P11', 'a certificate works under the enrolled device ID', async (transport) => {
  const deviceId = fresh('Renamed');
  const device = await enrollCertificate(undefined, { deviceId });
  const state = await provision(device, transport, { deviceId });
  await cannotSend(await presenting(certificate(device.registrationId)), state, transport);
});

row('P11', 'the device outlives its enrollment and its registration', async (transport) => {
  const device = await enrollKey();
  const state = await provision(device, transport);
  await service('deleteDeviceRegistrationState', device.registrationId);
  await service('deleteIndividualEnrollment', device.registrationId);
  await send(device, state, transport);
});

module.exports = { rows };
