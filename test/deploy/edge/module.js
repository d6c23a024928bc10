// A module on Azure's SDK. It prints each input message, and sends the message on to the output
// "hot" if its temperature exceeds the variable LIMIT.
const { ModuleClient, Message } = require('azure-iot-device');
const { Mqtt } = require('azure-iot-device-mqtt');

async function main() {
  const client = await ModuleClient.fromEnvironment(Mqtt);
  await client.open();
  client.on('inputMessage', (input, message) => {
    const body = message.getBytes().toString();
    console.log(`received on ${input}: ${body}`);
    if (JSON.parse(body).temperature > Number(process.env.LIMIT)) {
      client.sendOutputEvent('hot', new Message(body));
    }
  });
  console.log(`connected as user ${process.getuid()}`);
}

process.on('SIGTERM', () => process.exit(0));
main();
