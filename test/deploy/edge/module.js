// A module on Azure's SDK. It prints each input message, and sends the message on to the output
// "hot" if its temperature exceeds the variable LIMIT. If PEER is set, the module also serves the
// variable BUILD over HTTP, and prints what the host PEER serves.
const http = require('node:http');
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

function askPeer() {
  http
    .get(`http://${process.env.PEER}:8080`, (response) => {
      response.on('data', (build) => console.log(`${process.env.PEER} runs build ${build}`));
    })
    .on('error', (error) => console.log(error.message));
}

if (process.env.PEER) {
  http.createServer((_, response) => response.end(process.env.BUILD ?? '1')).listen(8080);
  setInterval(askPeer, 1000);
}
process.on('SIGTERM', () => process.exit(0));
main();
