'use strict';
// The allocation webhooks of the tests. They run on a thread of their own, because the hub waits
// only 5 seconds for a response, and the main thread is busy with TLS handshakes.
const { once } = require('node:events');
const { createServer } = require('node:http');
const { json } = require('node:stream/consumers');
const { isMainThread, parentPort, Worker } = require('node:worker_threads');

/** Each webhook returns the body of its response, an HTTP status, or nothing for no response. */
const webhooks = {
  echo: (request) => ({ iotHubHostName: request.linkedHubs[0], payload: { request } }),
  twin: (request) => ({
    ...webhooks.echo(request),
    initialTwin: { tags: { from: 'webhook' }, properties: { desired: { interval: 9 } } },
  }),
  obedient: (request) => ({ iotHubHostName: request.deviceRuntimeContext.payload.hub }),
  silent: () => undefined,
  broken: () => 500,
};

async function serve(request, response) {
  const result = webhooks[/\w+/.exec(request.url)[0]](await json(request));
  if (typeof result === 'number') {
    response.writeHead(result).end();
  } else if (result) {
    response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(result));
  }
}

let listening;

/**
 * Returns the members of an enrollment that uses a webhook.
 * @param {keyof typeof webhooks} name
 */
async function allocatedBy(name) {
  if (!listening) {
    const worker = new Worker(__filename);
    listening = once(worker, 'message').finally(() => worker.unref());
  }
  const [port] = await listening;
  const webhookUrl = `http://127.0.0.1:${port}/${name}?code=secret`;
  return {
    allocationPolicy: 'custom',
    customAllocationDefinition: { webhookUrl, apiVersion: '2021-10-01' },
  };
}

if (!isMainThread) {
  const server = createServer(serve);
  server.listen(0, '127.0.0.1', () => parentPort.postMessage(server.address().port));
}

module.exports = { allocatedBy };
