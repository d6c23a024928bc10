'use strict';
// Row P4 of docs/reference/sdk.md: Azure's TPM client for Node registers with swtpm, and then sends
// with the key that only the TPM holds.
const assert = require('node:assert/strict');
const { after, before, describe, test } = require('node:test');
const { promisify } = require('node:util');
const { Client, Message } = require('azure-iot-device');
const { Mqtt } = require('azure-iot-device-mqtt');
const { ProvisioningDeviceClient } = require('azure-iot-provisioning-device');
const { Amqp, AmqpWs } = require('azure-iot-provisioning-device-amqp');
const { Http } = require('azure-iot-provisioning-device-http');
const { TpmAuthenticationProvider, TpmSecurityClient } = require('azure-iot-security-tpm');
const { main: hub, fresh, strict, until, using } = require('./hub.js');
const swtpm = require('./swtpm.js');

const transports = { HTTPS: Http, AMQP: Amqp, 'AMQP-WS': AmqpWs };

describe('TPM attestation', { skip: !swtpm.installed && 'swtpm is not installed' }, () => {
  let own, other, idScope;
  before(async () => {
    own = await swtpm.start();
    other = await swtpm.start();
    ({ idScope } = await hub.admin('GET', '/provisioning'));
  });
  after(() => Promise.all([own?.stop(), other?.stop()]));

  const endorsementKey = (security) => promisify(security.getEndorsementKey).call(security);

  /** Enrolls a TPM under a new ID. Resolves with the ID and the TPM's security client. */
  async function enroll({ tpm }) {
    const id = fresh('tpm');
    const security = new TpmSecurityClient(id, tpm);
    await hub.gemello(
      'enrollment',
      'create',
      id,
      '--endorsement-key',
      (await endorsementKey(security)).toString('base64'),
    );
    return { id, security };
  }

  async function register(Transport, security) {
    const client = ProvisioningDeviceClient.create(
      hub.devices.host,
      idScope,
      new Transport(),
      security,
    );
    return (await client.register()).registrationState;
  }

  /** Sends a message with a token that the TPM has signed. */
  async function send({ deviceId, assignedHub }, security, body) {
    const provider = TpmAuthenticationProvider.fromTpmSecurityClient(
      deviceId,
      assignedHub,
      security,
    );
    try {
      await using(strict(Client.fromAuthenticationProvider(provider, Mqtt)), (client) =>
        client.sendEvent(new Message(body)),
      );
    } finally {
      provider.stop();
    }
  }

  /** Waits until an ID is among the refusals, and checks that it has got no device. */
  async function expectRefused(id) {
    await until(`a refusal of ${id}`, async () =>
      (await hub.devices.gemello('refusals', '--json')).includes(`registrations/${id}`),
    );
    await assert.rejects((await hub.registry()).get(id), { name: 'DeviceNotFoundError' });
  }

  for (const [name, Transport] of Object.entries(transports)) {
    test(`P4 ${name}: a device registers twice and sends with the key in its TPM`, async () => {
      const { id, security } = await enroll(own);
      for (const count of [1, 2]) {
        const state = await register(Transport, security);
        assert.deepEqual([state.deviceId, state.assignedHub], [id, hub.devices.host]);
        await send(state, security, `message ${count}`);
        await hub.telemetry(id, count);
      }
    });

    test(`P4 ${name}: a device with another TPM is refused`, async () => {
      const { id } = await enroll(own);
      await assert.rejects(register(Transport, new TpmSecurityClient(id, other.tpm)));
      await expectRefused(id);
    });
  }

  test('P4: a copy of the endorsement key does not let another TPM register', async () => {
    const stranger = await enroll(other);
    await register(Http, stranger.security); // gives the other TPM a key to sign with
    for (const Transport of Object.values(transports)) {
      const { id, security } = await enroll(own);
      const copy = await endorsementKey(security);
      const impostor = new TpmSecurityClient(id, other.tpm);
      impostor.getEndorsementKey = (done) => done(null, copy);
      impostor.activateIdentityKey = (_, done) => done(null); // its TPM cannot open the challenge
      await assert.rejects(register(Transport, impostor));
      await expectRefused(id);
    }
  });
});
