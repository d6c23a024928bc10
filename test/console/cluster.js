// A cluster of a test's own: one log process and several nodes, which stop when the test ends.
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { own } from './own.js';

/** Listens on a port of loopback; resolves to null if the port is taken. @param {number} port */
async function occupy(port) {
  const server = createServer().listen(port, '127.0.0.1');
  return once(server, 'listening').then(
    () => server,
    () => null,
  );
}

/** Two consecutive free ports, below the range from which the system assigns ports by itself. */
async function freePair() {
  for (let tries = 0; tries < 100; tries++) {
    const port = 20_000 + Math.floor(Math.random() * 10_000);
    const servers = [await occupy(port), await occupy(port + 1)];
    for (const server of servers) if (server) await once(server.close(), 'close');
    if (servers.every(Boolean)) return port;
  }
  throw new Error('found no two consecutive free ports');
}

/** @param {{ after(f: () => unknown): void }} t @param {number} size */
export async function cluster(t, size) {
  const dir = mkdtempSync(join(tmpdir(), 'console-cluster-'));
  const key = join(dir, 'hub.key');
  writeFileSync(key, randomBytes(32), { mode: 0o600 });
  const args = ['log', '--data', join(dir, 'log'), '--listen', '127.0.0.1:0'];
  const log = spawn(process.env.GEMELLO ?? 'gemello', args, {
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  const exited = once(log, 'exit');
  t.after(async () => {
    log.kill('SIGKILL');
    await exited;
    rmSync(dir, { recursive: true, force: true });
  });
  const [line] = await once(createInterface({ input: log.stdout }), 'line');
  const shared = ['--log.kafka', line.replace('listening on ', ''), '--secrets.key_file', key];
  const nodes = [];
  while (nodes.length < size) {
    const listen = `127.0.0.1:${await freePair()}`;
    nodes.push(await own(t, { args: [...shared, '--cluster.listen', listen] }));
  }
  return nodes;
}
