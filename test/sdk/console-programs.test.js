'use strict';
// The programs that the console offers under Provisioning > Device code, run as they are copied.
const assert = require('node:assert/strict');
const { execFile } = require('node:child_process');
const { copyFileSync, mkdtempSync, rmSync, writeFileSync } = require('node:fs');
const { tmpdir } = require('node:os');
const { join } = require('node:path');
const { describe, it } = require('node:test');
const { promisify } = require('node:util');
const { fresh, main } = require('./hub.js');
const { certificate } = require('./pki.js');

const interpreters = { node: process.execPath, python: process.env.GEMELLO_PYTHON_SDK };

/** Each function enrolls a device, and returns the device's key or saves its certificate. */
const attestations = {
  async 'a key'(id) {
    const enrolled = await main.admin('PUT', `/enrollments/${id}`, {
      registrationId: id,
      attestation: { type: 'symmetricKey' },
    });
    return enrolled.attestation.symmetricKey.primaryKey;
  },
  async 'a certificate'(id, dir) {
    const { cert, key } = certificate(id);
    writeFileSync(join(dir, 'device.pem'), cert);
    writeFileSync(join(dir, 'device.key'), key);
    await main.admin('PUT', `/enrollments/${id}`, {
      registrationId: id,
      attestation: {
        type: 'x509',
        x509: { clientCertificates: { primary: { certificate: cert } } },
      },
    });
  },
};

describe('the console’s device code', { concurrency: true }, () => {
  for (const [language, interpreter] of Object.entries(interpreters)) {
    for (const [credential, enroll] of Object.entries(attestations)) {
      const skip = !interpreter && 'there is no Python with azure-iot-device';
      it(`registers and sends in ${language} with ${credential}`, { skip }, async (t) => {
        const { programs } = await import('../../console/web/screens/provisioning-programs.js');
        const { file, text, install } = programs[language];
        const dir = mkdtempSync(join(tmpdir(), 'sdk-console-'));
        t.after(() => rmSync(dir, { recursive: true }));
        const registrationId = fresh('copied');
        const key = await enroll(registrationId, dir);
        const service = await main.admin('GET', '/provisioning');
        const program = text({ ...service, registrationId, key });
        writeFileSync(join(dir, file), program);
        copyFileSync(process.env.NODE_EXTRA_CA_CERTS, join(dir, 'ca.pem'));
        for (const [, name] of program.matchAll(/require\('(azure-[\w-]+)'\)/g)) {
          assert.ok(install.split(' ').includes(name), `the console does not install ${name}`);
        }
        const { stdout } = await promisify(execFile)(interpreter, [file], {
          cwd: dir,
          env: {
            ...process.env,
            NODE_EXTRA_CA_CERTS: 'ca.pem',
            NODE_PATH: join(__dirname, 'node_modules'),
          },
          timeout: 120_000,
        });
        assert.equal(
          stdout,
          `Registered as ${registrationId} on ${service.hostName}\nSent a message\n`,
        );
      });
    }
  }
});
