// A node of a test’s own, for what the shared one may not suffer: to be empty, full, or gone.
//
//   const n = await own(t);
//   const page = await visit('#/devices', {}, n);
//   await n.end('SIGKILL');
//   await n.start();             // where it was, with its data
import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { call } from './console.js';
import { until } from './mock.js';

/** @param {{ after(f: () => unknown): void }} t when it ends, so does the node @param {{ embedded?: boolean, directory?: string, args?: string[] }} [o] embedded: with the pages of the binary; directory: the name of its data directory; args: further flags of serve */
export async function own(t, { embedded = false, directory = 'data', args = [] } = {}) {
  const dir = mkdtempSync(join(tmpdir(), 'console-')), data = join(dir, directory);
  /** @type {any} */
  let running = null;
  let admin = '127.0.0.1:0';
  const n = {
    home: '', token: '',
    /** The node's run.json. @type {any} */
    info: null,
    async start() {
      const child = running = spawn(process.env.GEMELLO ?? 'gemello', ['serve', '--data', data, '--listeners.admin', admin, '--listeners.mqtts', '127.0.0.1:0', '--listeners.https', '127.0.0.1:0', '--listeners.amqps', '127.0.0.1:0', '--log.listen', '127.0.0.1:0', '--logging.level', 'error', ...args], { stdio: 'ignore', env: { ...process.env, ...(embedded && { GEMELLO_CONSOLE: '' }) } });
      const info = await until(() => {
        try {
          const found = JSON.parse(readFileSync(join(data, 'run.json'), 'utf8'));
          return found.pid === child.pid && found;
        } catch { return null; }
      }, 'the node’s run.json');
      n.info = info;
      n.home = info.admin;
      n.token = readFileSync(join(data, 'admin.token'), 'utf8').trim();
      admin = info.listen.admin[0];
    },
    /** @param {'SIGTERM' | 'SIGKILL'} [signal] @returns {Promise<void>} */
    end: (signal = 'SIGTERM') => new Promise((resolve) => {
      if (!running) { resolve(); return; }
      running.once('exit', () => resolve());
      running.kill(signal);
      running = null;
    }),
    /** @param {string} method @param {string} path @param {unknown} [body] */
    call: (method, path, body) => call(method, path, body, n),
  };
  t.after(async () => { await n.end('SIGKILL'); rmSync(dir, { recursive: true, force: true }); });
  await n.start();
  return n;
}
