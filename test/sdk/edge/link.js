'use strict';
// A gateway's link to its hub: passes connections on to the hub's HTTPS port. It runs in a worker
// thread, so that busy tests do not delay the hub's answers. Ending the worker cuts the link.
const net = require('node:net');
const { parentPort, workerData } = require('node:worker_threads');

const { host, port } = workerData;

const server = net.createServer((gateway) => {
  const hub = net.connect({ host, port: 443 });
  for (const socket of [gateway, hub]) {
    socket.setNoDelay();
    socket.on('error', () => {});
    socket.on('close', () => {
      gateway.destroy();
      hub.destroy();
    });
  }
  gateway.pipe(hub).pipe(gateway);
});
server.listen(port, host, () => parentPort.postMessage('listening'));
