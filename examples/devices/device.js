// A device that sends temperature readings with the Azure IoT device SDK for Node.js.
//
//   node device.js TEMPERATURE...
//
// IOTHUB_DEVICE_CONNECTION_STRING  output of `gemello connection-string --device ID`
// NODE_EXTRA_CA_CERTS              the hub's CA certificate, such as data/pki/ca.pem
const { Client, Message } = require('azure-iot-device');
const { Mqtt } = require('azure-iot-device-mqtt');

/**
 * Sends one message per temperature.
 * @param {string} connectionString
 * @param {number[]} temperatures
 * @returns {Promise<void>}
 */
async function send(connectionString, temperatures) {
  const client = Client.fromConnectionString(connectionString, Mqtt);
  await client.open();
  for (const temperature of temperatures) {
    const body = JSON.stringify({ temperature, time: new Date().toISOString() });
    const message = new Message(body);
    // Routes can filter on the body only if the message is marked as JSON in UTF-8.
    message.contentType = 'application/json';
    message.contentEncoding = 'utf-8';
    await client.sendEvent(message); // resolves when the hub has stored the message on disk
    console.log('sent', body);
  }
  await client.close();
}

const connectionString = process.env.IOTHUB_DEVICE_CONNECTION_STRING;
const temperatures = process.argv.slice(2).map(Number);
if (!connectionString) {
  console.error(
    'set IOTHUB_DEVICE_CONNECTION_STRING to the output of `gemello connection-string --device ID`',
  );
  process.exit(2);
}
if (temperatures.length === 0 || !temperatures.every(Number.isFinite)) {
  console.error('usage: node device.js TEMPERATURE...');
  process.exit(2);
}
send(connectionString, temperatures).catch((error) => {
  console.error(`cannot send the readings: ${error.message}`);
  process.exit(1);
});
