// Sample programs that connect a device and send a reading every second.

import { ms } from '../base/format.js';
import { commandLine, quote } from '../base/parts.js';
import { hub } from '../frame/hub.js';

/** What a device has to know. @typedef {{ id: string, host: string, port: number, key: string }} Device */

export const connectionString = (/** @type {Device} */ { id, host, key }) => `HostName=${host};DeviceId=${id};SharedAccessKey=${key}`;

/** A token that lasts a day, as the SDKs make them. @param {Device} d @param {number} now @returns {Promise<string>} */
async function token({ id, host, key }, now) {
  const resource = encodeURIComponent(`${host}/devices/${id}`), expiry = Math.floor(ms(now) / 1000) + 86_400;
  const bytes = Uint8Array.from(atob(key), (c) => c.charCodeAt(0));
  const secret = await crypto.subtle.importKey('raw', bytes, { name: 'HMAC', hash: 'SHA-256' }, false, ['sign']);
  const signed = new Uint8Array(await crypto.subtle.sign('HMAC', secret, new TextEncoder().encode(`${resource}\n${expiry}`)));
  return `SharedAccessSignature sr=${resource}&sig=${encodeURIComponent(btoa(String.fromCharCode(...signed)))}&se=${expiry}`;
}

/** @type {Record<string, { title: string, install: string, run: string, file: string, text: (d: Device, now: number) => Promise<string> }>} */
export const languages = {
  node: {
    title: 'Node.js', file: 'device.js', install: 'npm install azure-iot-device azure-iot-device-mqtt', run: 'NODE_EXTRA_CA_CERTS=ca.pem node device.js',
    text: async (d) => `const { Client, Message } = require('azure-iot-device');
const { Mqtt } = require('azure-iot-device-mqtt');

const client = Client.fromConnectionString(
  ${JSON.stringify(connectionString(d))}, Mqtt);

async function send() {
  const message = new Message(JSON.stringify({ temperature: 20 + 5 * Math.random() }));
  message.contentType = 'application/json';
  message.contentEncoding = 'utf-8';
  await client.sendEvent(message); // resolves when the hub has stored the message
}
client.open().then(() => setInterval(send, 1000));
`,
  },
  python: {
    title: 'Python', file: 'device.py', install: 'python3 -m venv venv && venv/bin/pip install azure-iot-device', run: 'venv/bin/python device.py',
    text: async (d) => `import json, random, time
from azure.iot.device import IoTHubDeviceClient, Message

client = IoTHubDeviceClient.create_from_connection_string(
    ${JSON.stringify(connectionString(d))},
    server_verification_cert=open("ca.pem").read())
client.connect()
while True:
    message = Message(json.dumps({"temperature": 20 + 5 * random.random()}))
    message.content_type, message.content_encoding = "application/json", "utf-8"
    client.send_message(message)
    time.sleep(1)
`,
  },
  mosquitto: {
    title: 'mosquitto', file: '', install: '', run: '',
    text: async (d, now) => {
      if (hub.value.status?.genericMqtt) {
        return `# Plain MQTT: the user name is the device ID, the password is its key, and any topic works.
while sleep 1; do echo '{"temperature":21.5}'; done |
mosquitto_pub -l --cafile ca.pem -h ${d.host} -p ${d.port} -q 1 \\
  -u ${quote(d.id)} -P ${quote(d.key)} -t tele/sensor
`;
      }
      // Browsers sign only on pages from this machine or over TLS.
      const password = d.key.includes('…') ? `'SharedAccessSignature sr=…&sig=…&se=…'` : globalThis.crypto?.subtle ? quote(await token(d, now)) : `"$(${commandLine(['token', '--device', d.id, '--for', '24h'])})"`;
      return `# The password is a token that expires after 24 hours. gemello token prints a new token.
while sleep 1; do echo '{"temperature":21.5}'; done |
mosquitto_pub -l --cafile ca.pem -h ${d.host} -p ${d.port} -q 1 -i ${quote(d.id)} \\
  -u ${quote(`${d.host}/${d.id}/?api-version=2021-04-12`)} \\
  -P ${password} \\
  -t ${quote(`devices/${d.id}/messages/events/$.ct=application%2Fjson&$.ce=utf-8`)}
`;
    },
  },
};
