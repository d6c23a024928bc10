// Sample programs that register a device, connect it to its assigned hub and send a message.
//
// test/sdk runs these programs with the Azure SDKs, so this module must not need a browser.

/**
 * What a device has to know. A device without a key has a certificate.
 * @typedef {{ hostName: string, idScope: string, registrationId: string, key?: string }} Device
 */

/** A string literal that is valid in both JavaScript and Python. */
const literal = JSON.stringify;

/** @param {Device} d */
function node({ hostName, idScope, registrationId, key }) {
  const security = key
    ? `const { SymmetricKeySecurityClient } = require('azure-iot-security-symmetric-key');

const key = ${literal(key)};
const security = new SymmetricKeySecurityClient(${literal(registrationId)}, key);`
    : `const { X509Security } = require('azure-iot-security-x509');
const { readFileSync } = require('node:fs');

const x509 = { cert: readFileSync('device.pem', 'utf8'), key: readFileSync('device.key', 'utf8') };
const security = new X509Security(${literal(registrationId)}, x509);`;
  return `const { Client, Message } = require('azure-iot-device');
const { Mqtt } = require('azure-iot-device-mqtt');
const { ProvisioningDeviceClient } = require('azure-iot-provisioning-device');
const { Mqtt: ProvisioningMqtt } = require('azure-iot-provisioning-device-mqtt');
${security}

async function main() {
  const { assignedHub, deviceId } = await ProvisioningDeviceClient.create(
    ${literal(hostName)}, ${literal(idScope)}, new ProvisioningMqtt(), security).register();
  console.log(\`Registered as \${deviceId} on \${assignedHub}\`);

  const client = Client.fromConnectionString(
    \`HostName=\${assignedHub};DeviceId=\${deviceId};${key ? 'SharedAccessKey=${key}' : 'x509=true'}\`, Mqtt);${key ? '' : '\n  await client.setOptions(x509);'}
  const message = new Message(JSON.stringify({ temperature: 21.5 }));
  message.contentType = 'application/json';
  message.contentEncoding = 'utf-8';
  await client.sendEvent(message);
  console.log('Sent a message');
  await client.close();
}
main();
`;
}

/** @param {Device} d */
function python({ hostName, idScope, registrationId, key }) {
  const [method, credential] = key
    ? ['symmetric_key', 'symmetric_key=key']
    : ['x509_certificate', 'x509=x509'];
  return `import json
from azure.iot.device import IoTHubDeviceClient, Message, ProvisioningDeviceClient${key ? '' : ', X509'}

${key ? `key = ${literal(key)}` : 'x509 = X509(cert_file="device.pem", key_file="device.key")'}
ca = open("ca.pem").read()

state = ProvisioningDeviceClient.create_from_${method}(
    provisioning_host=${literal(hostName)}, id_scope=${literal(idScope)},
    registration_id=${literal(registrationId)}, ${credential},
    server_verification_cert=ca).register().registration_state
print(f"Registered as {state.device_id} on {state.assigned_hub}")

client = IoTHubDeviceClient.create_from_${method}(
    hostname=state.assigned_hub, device_id=state.device_id, ${credential},
    server_verification_cert=ca)
message = Message(json.dumps({"temperature": 21.5}))
message.content_type, message.content_encoding = "application/json", "utf-8"
client.send_message(message)
print("Sent a message")
client.shutdown()
`;
}

/** @type {Record<string, { title: string, file: string, install: string, run: string, text: (d: Device) => string }>} */
export const programs = {
  node: {
    title: 'Node.js',
    file: 'register.js',
    install:
      'npm install azure-iot-device azure-iot-device-mqtt azure-iot-provisioning-device azure-iot-provisioning-device-mqtt azure-iot-security-symmetric-key azure-iot-security-x509',
    run: 'NODE_EXTRA_CA_CERTS=ca.pem node register.js',
    text: node,
  },
  python: {
    title: 'Python',
    file: 'register.py',
    install: 'python3 -m venv venv && venv/bin/pip install azure-iot-device',
    run: 'venv/bin/python register.py',
    text: python,
  },
};
