'use strict';
// Devices that may not register, and requests that are not valid.
const assert = require('node:assert/strict');
const { collect } = require('../collect.js');
const { fresh } = require('../hub.js');
const { certificate, DAY } = require('../pki.js');
const { blocked, identityOf, provision, reasonFor, refused, register } = require('./device.js');
const {
  amend,
  enrollCertificate,
  enrollKey,
  keyGroup,
  memoized,
  presenting,
  randomKey,
  service,
  sharedCAGroup,
  sharedKeyGroup,
} = require('./enrollments.js');

const { rows, row } = collect();
const DISABLED = { provisioningStatus: 'disabled' };

/** Checks that a device has left neither a registration nor an identity. */
async function leftNothing({ registrationId }) {
  await assert.rejects(
    service('getDeviceRegistrationState', registrationId),
    (error) => error.response?.statusCode === 404,
  );
  assert.equal(await identityOf(registrationId), undefined);
}

/** Returns what a refusal tells the device, without the members that are always different. */
function told(error) {
  if (!error.responseBody) return error.message;
  const { errorCode, message } = JSON.parse(error.responseBody);
  return { errorCode, message };
}

row('P9', 'an unknown ID, a wrong key and a wrong scope look the same', async (transport) => {
  const unknown = { ...(await enrollKey()), registrationId: fresh('nobody') };
  const wrongKey = { ...(await enrollKey()), key: randomKey() };
  const wrongScope = { ...(await enrollKey()), scope: '0neFFFFFFFF' };
  const devices = [unknown, wrongKey, wrongScope];
  const reasons = [/unknown registration ID/, /^wrong key/, /ID scope/];
  const errors = await Promise.all(devices.map((d, i) => refused(d, transport, reasons[i])));
  for (const error of errors) assert.deepEqual(told(error), told(errors[0]));
  if (transport === 'HTTPS') {
    const body = JSON.parse(errors[0].responseBody);
    assert.deepEqual(Object.keys(body), ['errorCode', 'trackingId', 'message', 'timestampUtc']);
    assert.equal(body.errorCode, 401002);
  }
  await Promise.all(devices.map(leftNothing));
});

row('P9', 'a disabled enrollment fails until it is enabled', async (transport) => {
  const device = await enrollKey(DISABLED);
  await refused({ ...device, key: randomKey() }, transport, /wrong key/);
  await blocked(device, transport);
  assert.equal(await identityOf(device.registrationId), undefined);
  await amend(device, { provisioningStatus: 'enabled' });
  await provision(device, transport, { substatus: 'initialAssignment', errorCode: undefined });
});

const disabledGroup = memoized(() => keyGroup(DISABLED));

row('P9', 'a device of a disabled group fails', async (transport) => {
  const device = await (await disabledGroup()).member();
  await blocked(device, transport);
  assert.match(await reasonFor(device), /disabled/);
  assert.equal(await identityOf(device.registrationId), undefined);
});

row('P9', 'an individual enrollment goes before a group, also when disabled', async (transport) => {
  const group = await sharedKeyGroup();
  for (const settings of [{}, DISABLED]) {
    const { registrationId } = await enrollKey(settings);
    await refused(await group.member(registrationId), transport, /individual enrollment/);
  }
});

row('P9', 'a disabled individual enrollment blocks a certificate of a group', async (transport) => {
  const leaf = (await sharedCAGroup()).issue();
  await blocked(await enrollCertificate(leaf, DISABLED), transport);
});

row('P9', 'the key of a group, and the key of another member, are refused', async (transport) => {
  const group = await sharedKeyGroup();
  const { symmetricKey } = await service('getEnrollmentGroupAttestationMechanism', group.id);
  for (const key of [symmetricKey.primaryKey, (await group.member()).key]) {
    await refused({ ...(await group.member()), key }, transport, /wrong key/);
  }
});

/** Each flaw, its reason in `gemello refusals`, and a function that makes a device that has it. */
const invalidCertificates = [
  [
    'is not the enrolled one',
    /thumbprint/,
    async () => presenting(certificate((await enrollCertificate()).registrationId)),
  ],
  [
    'stands in for a key',
    /expects/,
    async () => presenting(certificate((await enrollKey()).registrationId)),
  ],
  [
    'has another common name',
    /common name/,
    async (group) => ({
      ...(await group.member()),
      registrationId: fresh('other'),
    }),
  ],
  [
    'comes from another CA of the same name',
    /no group/,
    (group) => {
      const impostor = certificate(group.ca.cn, { ca: true });
      return presenting(certificate(fresh('member'), { issuer: impostor }), impostor);
    },
  ],
  [
    'comes without its intermediate CA',
    /no group/,
    (group) =>
      presenting(certificate(fresh('member'), { issuer: group.issue(fresh('ca'), { ca: true }) })),
  ],
  [
    'was signed by another device',
    /no group/,
    (group) => {
      const device = group.issue();
      return presenting(certificate(fresh('member'), { issuer: device }), device);
    },
  ],
  [
    'has expired',
    /expired/,
    (group) => {
      const validity = { from: Date.now() - 2 * DAY, until: Date.now() - DAY };
      return presenting(group.issue(fresh('member'), validity));
    },
  ],
];

for (const [flaw, reason, make] of invalidCertificates) {
  row('P9', `a certificate that ${flaw} is refused`, async (transport) => {
    const device = await make(await sharedCAGroup());
    await refused(device, transport, reason);
    await leftNothing(device);
  });
}

row('P5', 'a payload can have 96 KiB, and no more', async (transport) => {
  const sized = (bytes) => ({ text: 'x'.repeat(bytes - '{"text":""}'.length) });
  const device = await enrollKey();
  await assert.rejects(
    register({ ...device, payload: sized((96 << 10) + 1) }, transport),
    (error) => {
      const body = error.result ?? JSON.parse(error.responseBody ?? error.description);
      assert.equal(Math.floor(body.errorCode / 1000), 400);
      assert.match(body.message, /payload/);
      return true;
    },
  );
  await leftNothing(device);
  await provision({ ...device, payload: sized(96 << 10) }, transport);
});

module.exports = { rows };
