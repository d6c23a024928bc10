'use strict';
// A provisioned device loses its access when its certificate expires or is revoked.
const { appendFileSync } = require('node:fs');
const { join } = require('node:path');
const { collect } = require('../collect.js');
const { fresh, main, until } = require('../hub.js');
const { certificate, thumbprint } = require('../pki.js');
const { cannotSend, connected, deliver, refused, register } = require('./device.js');
const { enrollCertificate, presenting, sharedCAGroup } = require('./enrollments.js');

const { rows, row } = collect();

/** Adds a certificate to tls.device_revoked, which the nodes read every 10 seconds. */
function revoke(revoked) {
  const file = join(process.env.GEMELLO_DEVICE_CA, 'revoked.txt');
  appendFileSync(file, `${thumbprint(revoked, 'sha256')}\n`);
}

/**
 * Registers and connects a device, and calls invalidate. Then checks that the hub disconnects the
 * device, and that the device can neither connect nor register again.
 * @param {import('./enrollments.js').Device} device
 * @param {string} transport
 * @param {() => void} invalidate
 */
async function losesAccess(device, transport, invalidate) {
  const state = await register(device, transport);
  // HTTPS has no session that the hub could end, so that case watches a session over MQTT.
  await connected(device, state, transport === 'HTTPS' ? 'MQTT' : transport, async (client) => {
    client.on('error', () => {}); // over AMQP, the SDK reports the end of a link as an error
    await deliver(client, state);
    invalidate();
    await until('the end of the session', () =>
      main.log(state.deviceId).some((record) => record.headers.kind === 'disconnected'),
    );
  });
  await cannotSend(device, state, transport);
  await refused(device, transport, /revoked|expired/);
}

row('P3', 'an enrolled certificate is revoked', async (transport) => {
  const leaf = certificate(fresh('x509'));
  await losesAccess(await enrollCertificate(leaf), transport, () => revoke(leaf));
});

row('P3', 'the issuer of a certificate is revoked', async (transport) => {
  const issuer = (await sharedCAGroup()).issue(fresh('intermediate'), { ca: true });
  const device = await presenting(certificate(fresh('member'), { issuer }), issuer);
  await losesAccess(device, transport, () => revoke(issuer));
});

row('P3', 'a certificate expires', async (transport) => {
  const group = await sharedCAGroup();
  // On a slow machine, a certificate can expire before its device has connected. The case then
  // starts again with a certificate that lives longer.
  for (let life = 10e3; ; life *= 2) {
    const expiry = Math.ceil((Date.now() + life) / 1000) * 1000;
    const device = await presenting(group.issue(fresh('member'), { until: expiry }));
    let inTime = false;
    try {
      return await losesAccess(device, transport, () => (inTime = true));
    } catch (error) {
      if (inTime || Date.now() < expiry) throw error;
    }
  }
});

module.exports = { rows };
