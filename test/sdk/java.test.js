'use strict';
// A device on Azure's SDK for Java, which asks more of AMQP than Node's does: the id of a call has
// to be a UUID. GEMELLO_JAVA_SDK=1 has run.sh fetch the SDK.
const assert = require('node:assert/strict');
const { describe, it } = require('node:test');
const { main, until } = require('./hub.js');
const { start } = require('./programs.js');

const java = process.env.GEMELLO_JAVA_SDK;

describe('Java device', { skip: !java && 'GEMELLO_JAVA_SDK is not set' }, () => {
  for (const protocol of ['AMQPS', 'AMQPS_WS']) {
    it(protocol, { timeout: 180e3 }, async () => {
      const { deviceId, connectionString } = await main.createDevice('java');
      const program = start('java', ['-Xmx256m', '-cp', java, 'Listener'], { PROTOCOL: protocol, CONNECTION: connectionString });
      try {
        await program.got('ready');
        const answer = await main.invoke(deviceId, 'echo', 'hello', { connectTimeoutInSeconds: 10, responseTimeoutInSeconds: 10 });
        assert.deepEqual(answer, { status: 200, payload: 'hello' });
        await main.send(deviceId, 'reboot');
        assert.equal((await program.got('command'))[0].value, 'reboot');
        await main.admin('PATCH', `/twins/${deviceId}`, { properties: { desired: { mark: 'm1' } } });
        await until('the desired property', () => program.seen('desired').some((e) => e.value === 'm1'));
      } finally {
        await program.stop();
      }
    });
  }
});
