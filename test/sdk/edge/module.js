'use strict';
// A module on Azure's unmodified Node SDK, configured by its environment. For each input message it
// calls the method "hello" of the sender, and sends the result to its output. The argument names
// the transport.
const { Message, ModuleClient } = require('azure-iot-device');

const name = process.env.IOTEDGE_MODULEID;
const transport = process.argv[2];
const Transport = require(`azure-iot-device-${transport.slice(0, 4).toLowerCase()}`)[transport];

async function main() {
  const client = await ModuleClient.fromEnvironment(Transport);
  const reading = client.open().then(() => client.getTwin());
  // The handler is set before the connection is up. A resumed MQTT session gets the inputs that have
  // waited, and the SDK discards an input for which it has no handler.
  client.on('inputMessage', async (input, message) => {
    const twin = await reading;
    const { sender, mark } = JSON.parse(message.getBytes().toString());
    const payload = { module: name, input, mark, greeting: twin.properties.desired.greeting };
    const answer = await client.invokeMethod(sender, { methodName: 'hello', payload });
    const result = { mark, status: answer.status, payload: answer.payload };
    await client.sendOutputEvent('out', new Message(JSON.stringify(result)));
    twin.properties.reported.update({ mark }, () => {});
    await client.complete(message);
  });
  await reading;
  client.onMethod('echo', (request, response) => response.send(203, request.payload));
}

main();
