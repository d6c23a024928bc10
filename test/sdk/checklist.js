'use strict';
// The compatibility checklist of azure-iot-wire 13.1 to 13.3, row by row: what
// must be shown, over which transports. M is MQTT and MQTT over a WebSocket, A is
// AMQP and AMQP over a WebSocket, H is HTTPS. Of the rows that are not here, edge.test.js has
// D19 and tpm.test.js has P4; S19 needs Microsoft's directory.
//
//   node checklist.js   prints the tables of docs/reference/sdk.md
const device = {
  D1: ['fromConnectionString, fromSharedAccessSignature, open', 'M A H'],
  D2: ['open rejects invalid credentials and unknown or disabled devices', 'M A H'],
  D3: ['sendEvent', 'M A H'],
  D4: ['sendEventBatch', 'H'],
  D5: ["on('message'), complete", 'M A H'],
  D6: ['abandon, reject', 'A H'],
  D7: ['getTwin, desired property listeners', 'M A'],
  D8: ['reported.update', 'M A'],
  D9: ['desired properties set while offline', 'M A'],
  D10: ['onDeviceMethod and its response', 'M A'],
  D11: ['uploadToBlob', 'M A H'],
  D12: ['getBlobSharedAccessSignature, notifyBlobUploadStatus', 'M A H'],
  D13: ['updateSharedAccessSignature, token renewal', 'M A H'],
  D14: ['setOptions', 'M A H'],
  D15: ['two clients with the same ID', 'M A'],
  D16: ['reconnecting, retry policy, throttling responses', 'M A H'],
  D17: ['ModuleClient: sendEvent, twin, methods', 'M A'],
  D18: ['ModuleClient: sendOutputEvent, inputMessage', 'M A'],
  D20: ['IoT Plug and Play components', 'M A'],
};

const service = {
  S1: ['Registry: create, get, update, delete, list', 'HTTPS'],
  S2: ['Registry: addDevices, updateDevices, removeDevices', 'HTTPS'],
  S3: ['Registry: scopes of edge devices and their children', 'HTTPS'],
  S4: ['Registry: modules', 'HTTPS'],
  S5: ['Registry: getTwin, updateTwin, module twins, etags', 'HTTPS'],
  S6: ['Twin.update', 'HTTPS'],
  S7: ['Registry: createQuery', 'HTTPS'],
  S8: ['Registry: getRegistryStatistics', 'HTTPS'],
  S9: ['Registry: configurations', 'HTTPS'],
  S10: ['Registry: importDevicesFromBlob, exportDevicesToBlob', 'HTTPS'],
  S11: ['JobClient', 'HTTPS'],
  S12: ['Client: open, close, send', 'AMQP'],
  S13: ['Client: getFeedbackReceiver', 'AMQP'],
  S14: ['Client: getFileNotificationReceiver', 'AMQP'],
  S15: ['Client: invokeDeviceMethod', 'HTTPS'],
  S16: ['DigitalTwinClient', 'HTTPS'],
  S17: ['IoTHubRegistryManager', 'HTTPS'],
  S18: ['SAS tokens instead of connection strings, policy permissions', 'HTTPS'],
};

const provisioning = {
  P1: ['register with the key of an individual enrollment', 'M A H'],
  P2: ['register with a key derived from the key of an enrollment group', 'M A H'],
  P3: ['register with an X.509 certificate: individual, or in a group', 'M A H'],
  P5: ['setProvisioningPayload, and the payload that a webhook returns', 'M A H'],
  P6: ['retry-after, throttling responses', 'M A H'],
  P7: ['register again: reprovisioning policies, moves between hubs', 'M A H'],
  P8: ['initial twin', 'M A H'],
  P9: ['errors for disabled enrollments, invalid credentials and unknown IDs', 'M A H'],
  P10: ['ProvisioningServiceClient: enrollments, groups, bulk operations, queries, registrations', 'H'],
  P11: ['connect to assignedHub with the same credential', 'M A H'],
};

const transports = { M: ['MQTT', 'MQTT-WS'], A: ['AMQP', 'AMQP-WS'], H: ['HTTPS'] };
const credentials = ['SAS key', 'supplied SAS', 'X.509 self-signed', 'X.509 CA'];

/** The lines of docs/reference/sdk.md about the rows. */
function lines() {
  const yes = (marks, mark) => (marks.includes(mark) ? 'yes' : '–');
  const byTransport = (rows) => Object.entries(rows).map(([row, [title, marks]]) => `| ${row} | ${title} | ${yes(marks, 'M')} | ${yes(marks, 'H')} | ${yes(marks, 'A')} |`);
  return {
    device: byTransport(device),
    service: Object.entries(service).map(([row, [title]]) => `| ${row} | ${title} | yes |`),
    provisioning: byTransport(provisioning),
  };
}

module.exports = { device, service, provisioning, transports, credentials, lines };

if (require.main === module) console.log(Object.values(lines()).map((all) => all.join('\n')).join('\n\n'));
