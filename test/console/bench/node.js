// Nodes of the bench's own, each with a data directory below one temporary directory.
import { execFile, spawn } from 'node:child_process';
import { mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { Agent, request } from 'node:http';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { connect } from './kafka.js';

const binary = process.env.GEMELLO;
const HOST = '127.0.0.1';
/** @type {string | undefined} */
let dir;
let count = 0;
/** @type {Set<any>} */
const running = new Set();

const freePort = () => new Promise((resolve) => {
  const s = createServer();
  s.listen(0, HOST, () => { const { port } = s.address(); s.close(() => resolve(port)); });
});

/** @param {{ demo?: boolean, args?: string[] }} [o] demo: with its 50 devices and a pipeline */
export async function start({ demo = false, args = [] } = {}) {
  dir ??= mkdtempSync(join(tmpdir(), 'console-bench-'));
  const data = join(dir, `node-${++count}`), [admin, mqtts, https, log] = await Promise.all([freePort(), freePort(), freePort(), freePort()]);
  const all = ['serve', ...(demo ? ['--demo'] : []), '--data', data, '--hostnames', HOST, '--listeners.admin', `${HOST}:${admin}`, '--listeners.mqtts', `${HOST}:${mqtts}`,
    '--listeners.https', `${HOST}:${https}`, '--log.listen', `${HOST}:${log}`, ...args];
  const agent = new Agent({ keepAlive: true, maxSockets: 32 });
  /** @type {any} */
  let child;
  let token = '';

  async function up() {
    const out = openSync(`${data}.log`, 'a');
    const mine = child = spawn(binary, all, { stdio: ['ignore', out, out], env: { ...process.env, GEMELLO_NODES_DIR: '' } });
    running.add(mine);
    mine.once('exit', () => running.delete(mine));
    for (const end = Date.now() + 120_000; ;) {
      const run = read(join(data, 'run.json'));
      if (run && JSON.parse(run).pid === mine.pid) break;
      if (mine.exitCode !== null || Date.now() > end) throw new Error(`the node isn’t ready:\n${read(`${data}.log`).slice(-2000)}`);
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
    token = read(join(data, 'admin.token')).trim();
  }
  /** @param {string} signal */
  const end = async (signal) => {
    const mine = child;
    if (!running.has(mine)) return;
    const gone = new Promise((resolve) => mine.once('exit', resolve));
    mine.kill(signal);
    await gone;
  };

  const node = {
    data, home: `http://${HOST}:${admin}`, port: admin, get pid() { return child.pid; },
    /** As an administrator, without the browser. A text is sent as it is. @param {string} method @param {string} path below /api/v1 @param {unknown} [body] @param {boolean} [again] @returns {Promise<any>} */
    call: (method, path, body, again = false) => new Promise((resolve, reject) => {
      const text = typeof body === 'string' ? body : body === undefined ? undefined : JSON.stringify(body);
      const q = request(`${node.home}/api/v1/${path}`, { method, agent, headers: { authorization: `Bearer ${token}`, ...(text !== undefined && { 'content-type': 'application/json' }) } }, (/** @type {any} */ r) => {
        let got = '';
        r.setEncoding('utf8').on('data', (/** @type {string} */ d) => { got += d; }).on('error', reject).on('end', () => {
          if (r.statusCode >= 300) reject(new Error(`${method} ${path}: ${r.statusCode} ${got}`));
          else resolve(got && (/json/.test(r.headers['content-type'] ?? '') ? JSON.parse(got) : got));
        });
      });
      // The node closes connections that were idle, perhaps just when one is used again.
      q.on('error', (/** @type {any} */ e) => (q.reusedSocket && e.code === 'ECONNRESET' && !again ? node.call(method, path, body, true).then(resolve, reject) : reject(e)));
      q.end(text);
    }),
    /** A link that signs in once. */
    link: async () => `${node.home}/#${(await node.call('POST', 'sign-in-codes')).code}`,
    /** Runs a command of gemello on this node. @param {string[]} words @returns {Promise<string>} */
    run: (...words) => new Promise((resolve, reject) => {
      execFile(binary, [...words, '--data', data], { maxBuffer: 1 << 28 }, (/** @type {any} */ e, /** @type {string} */ out, /** @type {string} */ err) => (e ? reject(new Error(`gemello ${words.join(' ')}: ${err || e}`)) : resolve(out)));
    }),
    /** Starts a command that goes on until what this gives is called. @param {(line: string) => void} each @param {string[]} words */
    spawn(each, ...words) {
      const child = spawn(binary, [...words, '--data', data], { stdio: ['ignore', 'pipe', 'ignore'] });
      running.add(child);
      const gone = new Promise((resolve) => child.once('exit', () => { running.delete(child); resolve(undefined); }));
      createInterface({ input: child.stdout }).on('line', each);
      return async () => { child.kill('SIGINT'); await gone; };
    },
    /** Changes so many twins a second until the signal ends it or there were enough, and says how many it were. @param {{ rate: number, signal?: AbortSignal, most?: number }} o @param {(n: number) => { id: string, tags?: object }} make */
    async change({ rate, signal, most = Infinity }, make) {
      let n = 0, failed = 0;
      for (let last = performance.now(), due = 0; !signal?.aborted && n < most;) {
        await new Promise((resolve) => setTimeout(resolve, 50));
        const now = performance.now();
        due += Math.min(now - last, 1000) * rate / 1000;
        last = now;
        const count = Math.min(Math.floor(due), most - n);
        due -= count;
        if (!count) continue;
        const lines = Array.from({ length: count }, () => JSON.stringify({ importMode: 'updateTwin', ...make(n++) }));
        failed += (await node.call('POST', 'import', `${lines.join('\n')}\n`)).failed;
      }
      if (failed) throw new Error(`${failed} of ${n} changes of twins were refused`);
      return n;
    },
    log: () => connect(`${HOST}:${log}`),
    /** The log of what devices send, and how many partitions it has. */
    devices: async () => {
      const of = async () => (await node.call('GET', 'status')).topics?.find((/** @type {any} */ t) => t.topic.endsWith('.device-log'));
      return /** @type {{ topic: string, partitions: number }} */ (await until(of, 'the log of devices'));
    },
    kill: () => end('SIGKILL'),
    again: up,
    stop: async () => {
      agent.destroy();
      await end('SIGTERM');
      rmSync(data, { recursive: true, force: true });
    },
  };
  await up();
  return node;
}
/** @typedef {Awaited<ReturnType<typeof start>>} Node */

/** Waits until f gives a value that is true. @template T @param {() => T | Promise<T>} f @param {string} what @param {number} [seconds] @returns {Promise<T>} */
export async function until(f, what, seconds = 60) {
  for (const end = Date.now() + seconds * 1000; ;) {
    const value = await f();
    if (value) return value;
    if (Date.now() > end) throw new Error(`${what}: not within ${seconds} s`);
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}

/** Ends all nodes that are left and removes what they wrote. */
export async function clean() {
  await Promise.all([...running].map((child) => new Promise((resolve) => { child.once('exit', resolve); child.kill('SIGKILL'); })));
  if (dir) rmSync(dir, { recursive: true, force: true });
}

/** @param {string} name @returns {string} empty if it isn’t there */
function read(name) {
  try {
    return readFileSync(name, 'utf8');
  } catch { return ''; }
}
