'use strict';
// What a device does with the Node.js SDKs: it registers, connects to the hub that it was assigned,
// and sends a message.
const assert = require('node:assert/strict');
const { Client, Message } = require('azure-iot-device');
const { ProvisioningDeviceClient } = require('azure-iot-provisioning-device');
const { Amqp, AmqpWs } = require('azure-iot-provisioning-device-amqp');
const { Http } = require('azure-iot-provisioning-device-http');
const { Mqtt, MqttWs } = require('azure-iot-provisioning-device-mqtt');
const { SymmetricKeySecurityClient } = require('azure-iot-security-symmetric-key');
const { X509Security } = require('azure-iot-security-x509');
const { constructors } = require('../cell.js');
const { fresh, linked, main, strict, tight, until, using } = require('../hub.js');

/** @typedef {import('./enrollments.js').Device} Device */
/** @typedef {{assignedHub: string, deviceId: string}} Assignment */

/**
 * Watches the requests of a registration, each of which is "register" or "poll".
 * @typedef {object} Observer
 * @property {(request: string) => unknown} [before] the request waits for its result
 * @property {(response: {request: string, status: string, wait?: number}) => void} after gets the
 *   status or the name of the error, and the milliseconds that the SDK will wait
 */

const transports = { MQTT: Mqtt, 'MQTT-WS': MqttWs, AMQP: Amqp, 'AMQP-WS': AmqpWs, HTTPS: Http };

/**
 * Registers a device and resolves with its registration state.
 * @param {Device} device
 * @param {string} transport
 * @param {Observer} [observer]
 */
function register(device, transport, observer) {
  const { hub, scope, registrationId, key, x509, payload } = device;
  const security = x509
    ? new X509Security(registrationId, { ...x509 })
    : new SymmetricKeySecurityClient(registrationId, key);
  const carrier = new transports[transport]();
  if (observer) {
    observe(carrier, 'registrationRequest', 'register', observer);
    observe(carrier, 'queryOperationStatus', 'poll', observer);
  }
  const client = ProvisioningDeviceClient.create(hub.devices.host, scope, carrier, security);
  if (payload !== undefined) client.setProvisioningPayload(payload);
  return client.register();
}

/** Tells an observer about the calls of a transport's method, and passes them on unchanged. */
function observe(carrier, method, request, { before, after }) {
  const original = carrier[method].bind(carrier);
  carrier[method] = async (...args) => {
    const callback = args.pop();
    await before?.(request);
    original(...args, (error, result, response, wait) => {
      after({ request, status: error?.name ?? result.status, wait });
      callback(error, result, response, wait);
    });
  };
}

/** Returns the hub that has a host name. A test never connects to any other host. */
function hubAt(host) {
  const hub = [main, tight, linked].find((h) => h && [h.host, h.devices.host].includes(host));
  assert.ok(hub, `${host} is not a hub of this test`);
  return hub;
}

/**
 * Opens a connection to the assigned hub with the device's credential, runs f, and closes it.
 * @param {Device} device
 * @param {Assignment} assignment
 * @param {string} transport
 * @param {(client: Client) => Promise<unknown>} f
 */
async function connected(device, { assignedHub, deviceId }, transport, f) {
  hubAt(assignedHub);
  const credential = device.x509 ? 'x509=true' : `SharedAccessKey=${device.key}`;
  const client = Client.fromConnectionString(
    `HostName=${assignedHub};DeviceId=${deviceId};${credential}`,
    constructors[transport],
  );
  // Over HTTPS, setOptions finishes only if it gets a receive policy.
  const http = transport === 'HTTPS' ? { http: { receivePolicy: { interval: 1 } } } : {};
  if (device.x509) await client.setOptions({ ...device.x509, ...http });
  return using(strict(client), f);
}

/**
 * Waits until the assigned hub has stored the device's message with a mark.
 * @param {Assignment} assignment
 * @param {string} mark
 */
const arrived = ({ assignedHub, deviceId }, mark) =>
  until(`the message of ${deviceId}`, () =>
    hubAt(assignedHub)
      .log(deviceId)
      .find((record) => record.headers.kind === 'telemetry' && record.value.mark === mark),
  );

/** Sends a message with an open client, and waits until the hub has stored it. */
async function deliver(client, assignment) {
  const mark = fresh('mark');
  await client.sendEvent(new Message(JSON.stringify({ mark })));
  await arrived(assignment, mark);
}

/** Connects to the assigned hub, and delivers a message. */
const send = (device, assignment, transport) =>
  connected(device, assignment, transport, (client) => deliver(client, assignment));

/** Checks that the assigned hub does not accept the device's credential. */
const cannotSend = (device, assignment, transport) =>
  assert.rejects(send(device, assignment, transport), { name: 'UnauthorizedError' });

/**
 * Registers a device, checks its registration state, and sends a message to the assigned hub.
 * @param {Device} device
 * @param {string} transport
 * @param {object} [expected] members of the state; by default the device keeps its ID and its hub
 */
async function provision(device, transport, expected = {}) {
  const state = await register(device, transport);
  includes(state, {
    status: 'assigned',
    registrationId: device.registrationId,
    deviceId: device.registrationId,
    assignedHub: device.hub.devices.host,
    ...expected,
  });
  await send(device, state, transport);
  return state;
}

/** Checks that an object has the expected members. It may have others. */
function includes(actual, expected) {
  const members = Object.keys(expected).map((name) => [name, actual[name]]);
  assert.deepEqual(Object.fromEntries(members), expected);
}

/** Returns the error of a registration that must not succeed. */
const errorOf = (device, transport) =>
  register(device, transport).then(
    (state) => assert.fail(`the device has registered: ${JSON.stringify(state)}`),
    (error) => error,
  );

/**
 * Checks that a registration ends with the status failed, and returns the registration state.
 * @param {Device} device
 * @param {string} transport
 * @param {RegExp} cause what the error message must say
 */
async function fails(device, transport, cause) {
  const error = await errorOf(device, transport);
  assert.equal(error.name, 'ProvisioningRegistrationFailedError', error.stack);
  const state = error.result.registrationState;
  assert.equal(state.status, 'failed');
  assert.match(`${state.errorCode}`, /^[45]\d{5}$/);
  assert.match(state.errorMessage, cause);
  return state;
}

/**
 * Checks that a device is told that its enrollment is disabled. The SDK has no error for that status.
 * @param {Device} device
 * @param {string} transport
 */
async function blocked(device, transport) {
  const error = await errorOf(device, transport);
  assert.equal(error.message, 'status is disabled', error.stack);
  assert.equal(error.result.registrationState.errorCode, 403001);
}

/** Returns the reason that `gemello refusals` gives for a device. */
function reasonFor({ registrationId }) {
  const path = `/refusals?device=${encodeURIComponent(`registrations/${registrationId}`)}`;
  return until(
    `the refusal of ${registrationId}`,
    async () => (await main.devices.admin('GET', path)).refusals[0]?.reason,
  );
}

/**
 * Checks that the hub refuses the device's credential, and returns the SDK's error.
 * @param {Device} device
 * @param {string} transport
 * @param {RegExp} reason what `gemello refusals` must say
 */
async function refused(device, transport, reason) {
  const error = await errorOf(device, transport);
  let expected = { name: 'UnauthorizedError' };
  if (transport.startsWith('MQTT')) {
    expected = { message: 'Connection refused: Not authorized' };
  } else if (transport.startsWith('AMQP')) {
    // The SDK drops the outcome of SASL, and reports only that the connection has ended.
    expected = device.x509
      ? { condition: 'amqp:unauthorized-access' }
      : { name: 'NotConnectedError' };
  }
  includes(error, expected);
  assert.match(await reasonFor(device), reason);
  return error;
}

/** Returns the tags and desired properties of a device, without versions and metadata. */
async function twinOf(deviceId, hub = main) {
  const { tags, properties } = (await (await hub.registry()).getTwin(deviceId)).responseBody;
  const desired = Object.entries(properties.desired).filter(([name]) => !name.startsWith('$'));
  return { tags: tags ?? {}, desired: Object.fromEntries(desired) };
}

/** Patches the tags and desired properties of a device on the main hub. */
async function patchTwin(deviceId, tags, desired) {
  await (await main.registry()).updateTwin(deviceId, { tags, properties: { desired } }, '*');
}

/** Returns the identity of a device, or undefined if the hub has no such device. */
async function identityOf(deviceId, hub = main) {
  try {
    return (await (await hub.registry()).get(deviceId)).responseBody;
  } catch (error) {
    if (error.name === 'DeviceNotFoundError') return undefined;
    throw error;
  }
}

module.exports = {
  blocked,
  arrived,
  cannotSend,
  connected,
  deliver,
  fails,
  identityOf,
  includes,
  patchTwin,
  provision,
  reasonFor,
  refused,
  register,
  send,
  transports,
  twinOf,
};
