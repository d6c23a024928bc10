'use strict';
// Creates enrollments with the provisioning service SDK, and the devices that they allow.
const { createHmac, randomBytes } = require('node:crypto');
const { ProvisioningServiceClient } = require('azure-iot-provisioning-service');
const { fresh, main } = require('../hub.js');
const { certificate } = require('../pki.js');

/**
 * What a device knows when it leaves the factory. It has either a key or a certificate.
 * @typedef {object} Device
 * @property {import('../hub.js').Hub} hub the hub that it registers with
 * @property {string} scope
 * @property {string} registrationId
 * @property {string} [key]
 * @property {string} [secondaryKey]
 * @property {{cert: string, key: string}} [x509]
 * @property {unknown} [payload]
 */

/**
 * Returns a function that calls f once for each distinct argument.
 * @template A, R
 * @param {(argument: A) => R} f
 * @returns {(argument: A) => R}
 */
function memoized(f) {
  const results = new Map();
  return (argument) => {
    if (!results.has(argument)) results.set(argument, f(argument));
    return results.get(argument);
  };
}

const scopeOf = memoized(
  async (hub) => JSON.parse(await hub.gemello('provisioning', 'show', '--json')).idScope,
);

/**
 * Returns a function that calls a method of ProvisioningServiceClient and resolves with its
 * result. It passes a callback, because the promise of runBulkEnrollmentOperation never settles.
 * @param {string} connectionString
 */
function serviceClient(connectionString) {
  const client = ProvisioningServiceClient.fromConnectionString(connectionString);
  const call = (method, ...args) =>
    new Promise((resolve, reject) => {
      client[method](...args, (error, result) => (error ? reject(error) : resolve(result)));
    });
  return Object.assign(call, { client });
}

const serviceOf = memoized(async (hub) => serviceClient(await hub.policy()));

/** Calls a method of the main hub's ProvisioningServiceClient. */
const service = async (method, ...args) => (await serviceOf(main))(method, ...args);

const randomKey = () => randomBytes(32).toString('base64');

const keyAttestation = (primaryKey = randomKey(), secondaryKey = randomKey()) => ({
  type: 'symmetricKey',
  symmetricKey: { primaryKey, secondaryKey },
});

/**
 * @param {'clientCertificates' | 'signingCertificates'} member
 * @param {string} primary
 * @param {string} [secondary]
 */
const x509Attestation = (member, primary, secondary) => ({
  type: 'x509',
  x509: {
    [member]: {
      primary: { certificate: primary },
      secondary: secondary && { certificate: secondary },
    },
  },
});

/** Returns a certificate and its issuers in the form that the device SDKs take. */
const chain = (leaf, ...issuers) => ({
  key: leaf.key,
  cert: [leaf, ...issuers].map((c) => c.cert).join(''),
});

/**
 * Creates an individual enrollment with keys.
 * @param {object} [settings] members of the enrollment
 * @returns {Promise<Device>}
 */
async function enrollKey(settings = {}, hub = main) {
  const enrollment = { registrationId: fresh('key'), attestation: keyAttestation(), ...settings };
  const call = await serviceOf(hub);
  await call('createOrUpdateIndividualEnrollment', enrollment);
  const { primaryKey: key, secondaryKey } = enrollment.attestation.symmetricKey;
  const { registrationId } = enrollment;
  return { hub, scope: await scopeOf(hub), registrationId, key, secondaryKey };
}

/**
 * Returns a device that presents a certificate, and has its common name as the registration ID.
 * @returns {Promise<Device>}
 */
async function presenting(leaf, ...issuers) {
  const scope = await scopeOf(main);
  return { hub: main, scope, registrationId: leaf.cn, x509: chain(leaf, ...issuers) };
}

/**
 * Creates an individual enrollment for a certificate.
 * @param {object} [settings] members of the enrollment
 * @returns {Promise<Device>}
 */
async function enrollCertificate(leaf = certificate(fresh('x509')), settings = {}) {
  const attestation = x509Attestation('clientCertificates', leaf.cert);
  const enrollment = { registrationId: leaf.cn, attestation, ...settings };
  await service('createOrUpdateIndividualEnrollment', enrollment);
  return presenting(leaf);
}

/**
 * Returns a function that makes the devices of a group with keys.
 * @param {{enrollmentGroupId: string, attestation: object}} group
 */
function membersOf({ enrollmentGroupId, attestation }) {
  const { primaryKey, secondaryKey } = attestation.symmetricKey;
  /** @returns {Promise<Device>} */
  const member = async (registrationId = fresh('member')) => {
    const derive = (groupKey) =>
      createHmac('sha256', Buffer.from(groupKey, 'base64')).update(registrationId).digest('base64');
    const keys = { key: derive(primaryKey), secondaryKey: derive(secondaryKey) };
    return { hub: main, scope: await scopeOf(main), registrationId, ...keys };
  };
  return { id: enrollmentGroupId, member };
}

/**
 * Creates an enrollment group with keys.
 * @param {object} [settings] members of the group
 */
async function keyGroup(settings = {}) {
  const group = { enrollmentGroupId: fresh('keys'), attestation: keyAttestation(), ...settings };
  await service('createOrUpdateEnrollmentGroup', group);
  return membersOf(group);
}

/**
 * Creates an enrollment group for a CA certificate.
 * @param {object} [settings] members of the group
 */
async function caGroup(ca = certificate(fresh('ca'), { ca: true }), settings = {}) {
  const id = fresh('ca');
  const attestation = x509Attestation('signingCertificates', ca.cert);
  const group = { enrollmentGroupId: id, attestation, ...settings };
  await service('createOrUpdateEnrollmentGroup', group);
  const issue = (cn = fresh('member'), options = {}) => certificate(cn, { issuer: ca, ...options });
  return { id, ca, issue, member: (cn) => presenting(issue(cn)) };
}

// A hub has at most 100 groups, so the cases share them where they can.
const sharedKeyGroup = memoized(() => keyGroup());
const sharedCAGroup = memoized(() => caGroup());

/** Changes members of a device's individual enrollment, as a back end does: get, then put. */
async function amend({ registrationId }, settings) {
  const stored = await service('getIndividualEnrollment', registrationId);
  await service('createOrUpdateIndividualEnrollment', { ...stored, ...settings });
}

/** Returns the members of an enrollment that set its initial twin. */
const initialTwin = (tags, desired) => ({ initialTwin: { tags, properties: { desired } } });

/** The reprovisioning policies as the service SDK spells them. */
const policies = {
  migrate: { updateHubAssignment: true, migrateDeviceData: true },
  reset: { updateHubAssignment: true, migrateDeviceData: false },
  never: { updateHubAssignment: false, migrateDeviceData: false },
};

module.exports = {
  amend,
  caGroup,
  enrollCertificate,
  enrollKey,
  initialTwin,
  keyAttestation,
  keyGroup,
  membersOf,
  memoized,
  policies,
  presenting,
  randomKey,
  scopeOf,
  service,
  serviceClient,
  serviceOf,
  sharedCAGroup,
  sharedKeyGroup,
  x509Attestation,
};
