'use strict';
// Registrations beyond throttle.registrations, on the hub with low rates.
const assert = require('node:assert/strict');
const { setTimeout: delay } = require('node:timers/promises');
const { collect } = require('../collect.js');
const { inSeconds, signed, tight, until } = require('../hub.js');
const { register, send } = require('./device.js');
const { enrollKey, memoized } = require('./enrollments.js');

const { rows, row } = collect();

const noisyDevice = memoized(() => enrollKey({}, tight));

/** Sends a register request of another device, and resolves with the HTTP status. */
async function competingRequest() {
  const { scope, registrationId, key } = await noisyDevice();
  const resource = `${scope}/registrations/${registrationId}`;
  const url = `https://${tight.host}/${resource}/register?api-version=2019-03-31`;
  const response = await fetch(url, {
    method: 'PUT',
    headers: { authorization: signed(resource, key, inSeconds(600), 'registration') },
    body: JSON.stringify({ registrationId }),
  });
  await response.json();
  return response.status;
}

let exhausting;

/** Uses up the hub's allowance of registrations. Concurrent callers share the work. */
function exhaust() {
  exhausting ??= until('a response with the status 429', async () => {
    const statuses = await Promise.all([1, 2, 3, 4, 5].map(competingRequest));
    return statuses.includes(429);
  }).finally(() => (exhausting = undefined));
  return exhausting;
}

/** Over HTTPS the SDK treats 429 as an error, so the application has to wait and try again. */
async function registerPatiently(device, transport, observer) {
  for (;;) {
    try {
      return await register(device, transport, observer);
    } catch (error) {
      if (transport !== 'HTTPS' || error.name !== 'ThrottlingError') throw error;
      assert.equal(Math.floor(JSON.parse(error.responseBody).errorCode / 1000), 429);
      const seconds = error.response.headers['retry-after'];
      assert.match(seconds, /^[1-9]\d*$/);
      await delay(seconds * 1000);
    }
  }
}

// Over MQTT and AMQP, the SDK turns a 429 into one of these statuses, and repeats the request.
const REPEATED = { register: 'registering', poll: 'assigning' };

row('P6', 'a request and a poll are throttled, and the device waits as told', async (transport) => {
  const throttled = new Set();
  let answered;
  const observer = {
    async before(request) {
      if (throttled.has(request)) return;
      await exhaust();
      // The allowance grows again while the SDK connects, so the other device keeps asking.
      answered = false;
      until('a response', async () => answered || !(await exhaust())).catch(() => {});
    },
    after({ request, status }) {
      answered = true;
      if (status === REPEATED[request] || status === 'ThrottlingError') throttled.add(request);
    },
  };
  // A request can still get through. Then a new device tries.
  while (throttled.size < 2) {
    const device = await enrollKey({}, tight);
    await send(device, await registerPatiently(device, transport, observer), transport);
  }
});

module.exports = { rows };
