'use strict';
// A software TPM for Azure's TPM client. The client's own socket protocol is that of Microsoft's
// simulator, which swtpm does not speak, so only the object that carries the bytes is replaced.
const { spawn, spawnSync } = require('node:child_process');
const { once } = require('node:events');
const { mkdtempSync, rmSync } = require('node:fs');
const net = require('node:net');
const { tmpdir } = require('node:os');
const { join } = require('node:path');
const { Tpm } = require('tss.js');
const { until } = require('./hub.js');

const installed = !spawnSync('swtpm', ['--version']).error;

async function freePort() {
  const server = net.createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address();
  await once(server.close(), 'close');
  return port;
}

/** A device of tss.js that sends plain TPM commands over a socket. @param {net.Socket} socket */
function socketDevice(socket) {
  return {
    connect(done) {
      setImmediate(done, null);
    },
    dispatchCommand(command, done) {
      let response = Buffer.alloc(0);
      socket.on('data', function read(data) {
        response = Buffer.concat([response, data]);
        if (response.length < 6 || response.length < response.readUInt32BE(2)) return;
        socket.off('data', read);
        done(null, response);
      });
      socket.write(command);
    },
    close() {},
  };
}

/** Starts a new TPM on the loopback address. Resolves with its Tpm of tss.js and a function that stops it. */
async function start() {
  const dir = mkdtempSync(join(tmpdir(), 'swtpm-'));
  const port = await freePort();
  // With --terminate, swtpm ends with its connection even if the test is killed.
  const child = spawn(
    'swtpm',
    [
      'socket',
      '--tpm2',
      '--tpmstate',
      `dir=${dir}`,
      '--server',
      `type=tcp,bindaddr=127.0.0.1,port=${port}`,
      '--flags',
      'not-need-init,startup-clear',
      '--terminate',
    ],
    { stdio: ['ignore', 'ignore', 'inherit'] },
  );
  const ended = once(child, 'close');
  const socket = await until('a connection to swtpm', async () => {
    if (child.exitCode !== null)
      throw Object.assign(new Error(`swtpm has ended with ${child.exitCode}`), { final: true });
    const attempt = net.connect(port, '127.0.0.1');
    await once(attempt, 'connect');
    return attempt;
  });
  const tpm = new Tpm(true, '127.0.0.1', port); // with true, it never opens a TPM of this machine
  tpm.device = socketDevice(socket);
  return {
    tpm,
    async stop() {
      socket.destroy();
      child.kill('SIGKILL');
      await ended;
      rmSync(dir, { recursive: true });
    },
  };
}

module.exports = { installed, start };
