'use strict';
// The provisioning service SDK.
const assert = require('node:assert/strict');
const { collect } = require('../collect.js');
const { fresh, main } = require('../hub.js');
const { certificate, thumbprint } = require('../pki.js');
const { includes, provision, refused } = require('./device.js');
const {
  amend,
  enrollKey,
  initialTwin,
  keyAttestation,
  keyGroup,
  policies,
  service,
  serviceClient,
  serviceOf,
  x509Attestation,
} = require('./enrollments.js');

const { rows, row } = collect();

/** Checks that a call fails with an HTTP status and a JSON body that says why. */
const rejects = (call, status, message = /./) =>
  assert.rejects(call, (error) => {
    assert.equal(error.response?.statusCode, status, error.stack);
    const body = JSON.parse(error.responseBody);
    assert.match(body.message ?? body.Message, message);
    return true;
  });

/** Returns all pages of a query. The SDK sends the continuation only if it gets a callback. */
async function pagesOf(query) {
  const pages = [];
  while (query.hasMoreResults) {
    const page = new Promise((resolve, reject) => {
      query.next((error, result) => (error ? reject(error) : resolve(result)));
    });
    pages.push(await page);
  }
  return pages;
}

const kinds = [
  { name: 'IndividualEnrollment', id: 'registrationId', certificates: 'clientCertificates' },
  { name: 'EnrollmentGroup', id: 'enrollmentGroupId', certificates: 'signingCertificates' },
];

for (const kind of kinds) {
  const put = (enrollment) => service(`createOrUpdate${kind.name}`, enrollment);
  const get = (id) => service(`get${kind.name}`, id);
  const remove = (...args) => service(`delete${kind.name}`, ...args);
  const secrets = (id) => service(`get${kind.name}AttestationMechanism`, id);
  const sample = (more) => ({ [kind.id]: fresh('svc'), attestation: keyAttestation(), ...more });

  row('P10', `${kind.name}: create, get, update and delete`, async () => {
    const settings = {
      provisioningStatus: 'enabled',
      capabilities: { iotEdge: true },
      reprovisionPolicy: policies.reset,
      allocationPolicy: 'static',
      iotHubs: [main.host],
    };
    const given = sample({ ...settings, ...initialTwin({ a: 1 }, { b: 2 }) });
    const id = given[kind.id];
    const created = await put(given);
    includes(created, { ...settings, [kind.id]: id, attestation: given.attestation });
    await rejects(put(given), 409);

    const fetched = await get(id.toUpperCase());
    includes(fetched, { ...settings, [kind.id]: id, etag: created.etag });
    includes(fetched.initialTwin.tags, { a: 1 });
    includes(fetched.initialTwin.properties.desired, { b: 2 });
    assert.ok(!fetched.attestation.symmetricKey?.primaryKey, 'get returns a key');

    const updated = await put({ ...fetched, provisioningStatus: 'disabled' });
    assert.notEqual(updated.etag, created.etag);
    includes(await get(id), {
      provisioningStatus: 'disabled',
      createdDateTimeUtc: created.createdDateTimeUtc,
    });
    includes(await secrets(id), given.attestation);

    await rejects(put(fetched), 412);
    await rejects(remove(id, created.etag), 412);
    await remove(updated);
    for (const call of [get, secrets, remove]) await rejects(call(id), 404);
  });

  row('P10', `${kind.name}: keys that are not given are generated`, async () => {
    for (const attestation of [{ type: 'symmetricKey' }, keyAttestation('', '')]) {
      const created = await put(sample({ attestation }));
      const { primaryKey, secondaryKey } = created.attestation.symmetricKey;
      assert.ok(Buffer.from(primaryKey, 'base64').length >= 32);
      assert.notEqual(primaryKey, secondaryKey);
      includes(await secrets(created[kind.id]), keyAttestation(primaryKey, secondaryKey));
      await remove(created);
    }
  });

  row('P10', `${kind.name}: a certificate is described, and survives an update`, async () => {
    const enrolled = certificate(fresh('svc'), { ca: kind.name === 'EnrollmentGroup' });
    const attestation = x509Attestation(kind.certificates, enrolled.cert);
    await put({ [kind.id]: enrolled.cn, attestation });
    await put({ ...(await get(enrolled.cn)), provisioningStatus: 'disabled' });
    includes((await get(enrolled.cn)).attestation.x509[kind.certificates].primary.info, {
      subjectName: `CN=${enrolled.cn}`,
      sha1Thumbprint: thumbprint(enrolled, 'sha1'),
      sha256Thumbprint: thumbprint(enrolled, 'sha256'),
    });
    await remove(enrolled.cn);
  });

  row('P10', `${kind.name}: invalid enrollments are rejected`, async () => {
    for (const flaw of [
      { [kind.id]: 'not/an id' },
      { attestation: keyAttestation('not base64!') },
      { attestation: x509Attestation(kind.certificates, 'not a certificate') },
      { allocationPolicy: 'custom' },
      { allocationPolicy: 'random' },
    ]) {
      await rejects(put(sample(flaw)), 400);
    }
  });

  row('P10', `${kind.name}: a query returns each enrollment once, in pages`, async () => {
    const created = await Promise.all([1, 2, 3, 4, 5].map(() => put(sample())));
    const { client } = await serviceOf(main);
    const pages = await pagesOf(client[`create${kind.name}Query`]({ query: '*' }, 4));
    assert.ok(pages.every((page) => page.length <= 4));
    const ids = pages.flat().map((enrollment) => enrollment[kind.id]);
    assert.equal(new Set(ids).size, ids.length);
    for (const enrollment of created) {
      assert.ok(ids.includes(enrollment[kind.id]));
      assert.ok(!JSON.stringify(pages).includes(enrollment.attestation.symmetricKey.primaryKey));
      await remove(enrollment);
    }
  });
}

row('P10', 'caReferences are refused by name', () => {
  const attestation = { type: 'x509', x509: { caReferences: { primary: 'root' } } };
  const group = { enrollmentGroupId: fresh('svc'), attestation };
  return rejects(service('createOrUpdateEnrollmentGroup', group), 400, /caReferences/);
});

row('P10', 'bulk operations report each enrollment that fails', async () => {
  const bulk = async (mode, enrollments) => {
    const result = await service('runBulkEnrollmentOperation', { mode, enrollments });
    assert.equal(result.isSuccessful, result.errors.length === 0);
    return result.errors.map((e) => [e.registrationId, `${e.errorCode}`.slice(0, 3)]);
  };
  const get = ({ registrationId }) => service('getIndividualEnrollment', registrationId);
  const [a, b] = [1, 2].map(() => ({
    registrationId: fresh('bulk'),
    attestation: keyAttestation(),
  }));
  assert.deepEqual(await bulk('create', [a]), []);
  assert.deepEqual(await bulk('create', [a, b]), [[a.registrationId, '409']]);

  const [staleA, currentB] = [await get(a), await get(b)];
  assert.deepEqual(await bulk('update', [{ ...a, deviceId: 'first' }]), []);
  const renamed = [staleA, currentB].map((enrollment) => ({ ...enrollment, deviceId: 'second' }));
  assert.deepEqual(await bulk('updateIfMatchEtag', renamed), [[a.registrationId, '412']]);
  assert.deepEqual([(await get(a)).deviceId, (await get(b)).deviceId], ['first', 'second']);

  assert.deepEqual(await bulk('delete', [a, b]), []);
  for (const enrollment of [a, b]) await rejects(get(enrollment), 404);
});

row('P10', 'registration states: get and delete', async (transport) => {
  const device = await enrollKey();
  const { registrationId } = device;
  await rejects(service('getDeviceRegistrationState', registrationId), 404);
  await provision(device, transport);
  const expected = { registrationId, deviceId: registrationId, status: 'assigned' };
  const state = await service('getDeviceRegistrationState', registrationId);
  includes(state, { ...expected, assignedHub: main.host });
  includes((await service('getIndividualEnrollment', registrationId)).registrationState, expected);

  await amend(device, {}); // an enrollment that contains its registration state can be put back
  await provision(device, transport);
  await rejects(service('deleteDeviceRegistrationState', state), 412);
  await service('deleteDeviceRegistrationState', registrationId);
  await rejects(service('getDeviceRegistrationState', registrationId), 404);

  await service('deleteIndividualEnrollment', registrationId);
  await refused(device, transport, /unknown registration ID/);
});

row('P10', 'registration states: query those of a group', async (transport) => {
  const group = await keyGroup();
  const { client } = await serviceOf(main);
  const query = () =>
    pagesOf(client.createEnrollmentGroupDeviceRegistrationStateQuery({ query: '*' }, group.id, 2));
  assert.deepEqual((await query()).flat(), []);
  const states = await Promise.all(
    [1, 2, 3].map(async () => provision(await group.member(), transport)),
  );
  const pages = await query();
  assert.ok(pages.every((page) => page.length <= 2));
  const ids = (list) => list.map((state) => state.registrationId).sort();
  assert.deepEqual(ids(pages.flat()), ids(states));
});

row('P10', 'RegistryRead reads, but neither writes nor sees the keys of a group', async () => {
  const [{ registrationId }, group] = [await enrollKey(), await keyGroup()];
  const reader = serviceClient(await main.policy('registryRead'));
  const enrollment = await reader('getIndividualEnrollment', registrationId);
  await reader('getEnrollmentGroup', group.id);
  await rejects(reader('createOrUpdateIndividualEnrollment', enrollment), 401);
  await rejects(reader('deleteIndividualEnrollment', registrationId), 401);
  await rejects(reader('getEnrollmentGroupAttestationMechanism', group.id), 401);

  const writer = serviceClient(await main.policy('registryReadWrite'));
  await writer('createOrUpdateIndividualEnrollment', enrollment);
  await writer('getEnrollmentGroupAttestationMechanism', group.id);

  const stranger = serviceClient(await main.policy('service'));
  await rejects(stranger('getIndividualEnrollment', registrationId), 401);
});

module.exports = { rows };
