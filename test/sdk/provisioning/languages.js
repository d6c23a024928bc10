'use strict';
// Provisioning with the SDKs for Python (python_provisioning.py) and Java (Provisioning.java). One
// process of each language runs all of its devices.
const assert = require('node:assert/strict');
const { join } = require('node:path');
const { transports } = require('../checklist.js');
const { fresh } = require('../hub.js');
const { certificate } = require('../pki.js');
const { start } = require('../programs.js');
const { arrived, includes } = require('./device.js');
const {
  enrollCertificate,
  enrollKey,
  presenting,
  randomKey,
  sharedCAGroup,
  sharedKeyGroup,
} = require('./enrollments.js');
const { allocatedBy } = require('./webhook.js');

const { GEMELLO_PYTHON_SDK: python, GEMELLO_JAVA_SDK: classPath } = process.env;

/** The SDKs, and what their errors say about a wrong key and about a disabled enrollment. */
const sdks = [
  {
    name: 'Python SDK',
    skip: !python && 'there is no Python with azure-iot-device',
    start: () => start(python, [join(__dirname, '..', 'python_provisioning.py')]),
    transports: transports.M,
    refusal: /CredentialError/,
    failure: /registration status disabled/,
  },
  {
    name: 'Java SDK',
    skip: !classPath && 'GEMELLO_JAVA_SDK is not set',
    start: () => start('java', ['-Xmx256m', '-cp', classPath, 'Provisioning']),
    transports: Object.values(transports).flat(),
    refusal: /Not authorized|rejected by the service|401002/,
    failure: /ProvisioningDeviceHubException.*disabled/,
  },
];

/**
 * Has a program register a device, and send a message to the assigned hub.
 * @param {ReturnType<typeof start>} program
 * @param {import('./enrollments.js').Device} device
 * @param {string} transport
 * @returns {Promise<{payload: any}>} the registration state
 */
async function provision(program, { hub, x509, payload, ...device }, transport) {
  const mark = fresh('mark');
  const { host } = hub.devices;
  const credential = x509 && { certificates: x509.cert, privateKey: x509.key };
  program.say(JSON.stringify({ ...device, ...credential, host, transport, payload, mark }));
  const [{ value: state }] = await program.got(`result ${mark}`);
  if (state.error) throw new Error(state.error);
  includes(state, { status: 'assigned', assignedHub: host, deviceId: device.registrationId });
  await arrived(state, mark);
  return state;
}

const cases = {
  'P1 an individual key': async (program, transport) =>
    provision(program, await enrollKey(), transport),
  'P2 a derived key': async (program, transport) =>
    provision(program, await (await sharedKeyGroup()).member(), transport),
  'P3 an individual certificate': async (program, transport) =>
    provision(program, await enrollCertificate(), transport),
  'P3 a certificate of a group, with an intermediate CA': async (program, transport) => {
    const issuer = (await sharedCAGroup()).issue(fresh('intermediate'), { ca: true });
    const device = await presenting(certificate(fresh('member'), { issuer }), issuer);
    await provision(program, device, transport);
  },
  'P5 a payload': async (program, transport) => {
    const device = { ...(await enrollKey(await allocatedBy('echo'))), payload: 'model 7' };
    const { payload } = await provision(program, device, transport);
    assert.equal(payload.request.deviceRuntimeContext.payload, 'model 7');
  },
  'P9 a wrong key': async (program, transport, sdk) => {
    const device = { ...(await enrollKey()), key: randomKey() };
    await assert.rejects(provision(program, device, transport), sdk.refusal);
  },
  'P9 a disabled enrollment': async (program, transport, sdk) => {
    const device = await enrollKey({ provisioningStatus: 'disabled' });
    await assert.rejects(provision(program, device, transport), sdk.failure);
  },
};

module.exports = { cases, sdks };
