'use strict';
// Custom allocation: a webhook gets the device's payload, and chooses the hub.
const assert = require('node:assert/strict');
const { collect } = require('../collect.js');
const { main } = require('../hub.js');
const { fails, identityOf, includes, provision, twinOf } = require('./device.js');
const { enrollKey, initialTwin, keyGroup, memoized } = require('./enrollments.js');
const { allocatedBy } = require('./webhook.js');

const { rows, row } = collect();

row('P5', 'each registration asks the webhook, and returns its payload', async (transport) => {
  const device = await enrollKey(await allocatedBy('echo'));
  const { registrationId } = device;
  const { host } = main.devices;
  for (const context of [
    { payload: { model: 'Größe ✓', list: [1, null] }, currentIotHubHostName: undefined },
    { payload: 'text', currentIotHubHostName: host, currentDeviceId: registrationId },
  ]) {
    const state = await provision({ ...device, payload: context.payload }, transport);
    const { request } = state.payload;
    includes(request.deviceRuntimeContext, { registrationId, ...context });
    includes(request.individualEnrollment, { registrationId, allocationPolicy: 'custom' });
    assert.deepEqual(request.linkedHubs, [host]);
    assert.ok(!JSON.stringify(request).includes(device.key), 'the webhook got the key');
  }
});

const customGroup = memoized(async () =>
  keyGroup({ ...(await allocatedBy('twin')), ...initialTwin({ from: 'group' }, {}) }),
);

row('P8', 'the webhook of a group sets the initial twin', async (transport) => {
  const group = await customGroup();
  const { deviceId, payload } = await provision(await group.member(), transport);
  assert.equal(payload.request.enrollmentGroup.enrollmentGroupId, group.id);
  assert.deepEqual(await twinOf(deviceId), { tags: { from: 'webhook' }, desired: { interval: 9 } });
});

for (const [fault, webhook, cause] of [
  ['does not respond', 'silent', /timed out/],
  ['responds with an error', 'broken', /500/],
  ['names a hub that is not linked', 'obedient', /hub\.invalid/],
]) {
  row('P9', `a webhook that ${fault} makes the registration fail`, async (transport) => {
    const device = await enrollKey(await allocatedBy(webhook));
    const state = await fails({ ...device, payload: { hub: 'hub.invalid' } }, transport, cause);
    assert.doesNotMatch(state.errorMessage, /secret/);
    assert.equal(await identityOf(device.registrationId), undefined);
  });
}

module.exports = { rows };
