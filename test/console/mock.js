// A node whose API answers as a test wants: for what a real one does too rarely, such as having
// no room or going away. Its pages, with their headers, are those of the real node.
import { createServer, request } from 'node:http';
import { call, home } from './console.js';

/** @typedef {(body: any, answer: { status(code: number, headers?: Record<string, string>): void, json(value: unknown, code?: number): void, raw: any }, request: any) => unknown} Handler */

/** @param {Record<string, Handler>} routes by method and path below /api/v1, as `GET devices/d1`; `*` is all others @param {number} [port] */
export async function mock(routes = {}, port = 0) {
  /** Streams that are open, newest last. @type {{ follow: Record<string, any>, after: string, send(name: string, data: unknown, id?: string): void, end(): void }[]} */
  const streams = [];
  /** The last `hub` event. Each new stream begins with it, as on a real node. @type {unknown} */
  let hub;
  const session = await call('GET', 'session');
  /** @type {string[]} */
  const calls = [];
  /** @type {Record<string, Handler>} */
  const all = {
    'POST session': (_, a) => a.json({ ...session, key: 'key', expires: new Date(Date.now() + 36e5).toISOString() }, 201),
    'GET session': (_, a) => a.json({ ...session, expires: new Date(Date.now() + 36e5).toISOString() }),
    'POST live': (body, a, r) => {
      a.status(200, { 'content-type': 'text/event-stream' });
      a.raw.write(': here\n\n');
      const stream = {
        follow: body.follow, after: r.headers['last-event-id'] ?? '',
        send: (/** @type {string} */ name, /** @type {unknown} */ data, /** @type {string} */ id = '') => {
          if (name === 'hub') {
            hub = data;
            // The page replaces its stream whenever it follows something else.
            const newest = streams.at(-1);
            if (newest && newest !== stream) { newest.send(name, data, id); return; }
          }
          const own = Object.keys(body.follow).find((n) => n.replace(/-\d+$/, '') === name) ?? name;
          a.raw.write(`event: ${own}\ndata: ${JSON.stringify(data)}\n${id && `id: ${id}\n`}\n`);
        },
        end: () => { gone(); a.raw.end(); },
      };
      const gone = () => { if (streams.includes(stream)) streams.splice(streams.indexOf(stream), 1); };
      streams.push(stream);
      a.raw.on('close', gone);
      if (hub) stream.send('hub', hub);
    },
    'GET alarms/summary': (_, a) => a.json({ active: 0, unacknowledged: 0, muted: 0, flapping: 0, bySeverity: {} }),
    ...routes,
  };
  const server = createServer((/** @type {any} */ q, /** @type {any} */ r) => {
    if (!q.url.startsWith('/api/v1/')) {
      const to = new URL(home);
      q.pipe(request({ host: to.hostname, port: to.port, path: q.url, method: q.method, headers: { ...q.headers, host: to.host } }, (/** @type {any} */ p) => { r.writeHead(p.statusCode, p.headers); p.pipe(r); }));
      return;
    }
    let text = '';
    q.on('data', (/** @type {any} */ d) => { text += d; });
    q.on('end', () => {
      const name = `${q.method} ${q.url.slice('/api/v1/'.length)}`;
      calls.push(name);
      const status = (/** @type {number} */ code, /** @type {Record<string, string>} */ headers = {}) => {
        // A browser repeats a call by itself when a connection that it used before is closed.
        r.writeHead(code, { 'content-type': 'application/json', connection: 'close', ...headers });
      };
      const json = (/** @type {unknown} */ value, code = 200) => { status(code); r.end(JSON.stringify(value)); };
      const handler = all[name] ?? all[name.split('?')[0]] ?? all['*'];
      if (handler) handler(text && JSON.parse(text), { status, json, raw: r }, q);
      else if (name.startsWith('GET resources/')) json({ etag: '1', origin: {} });
      else json({ error: { code: 'NotFound', message: `the mock has no ${name}`, trackingId: 'mock' } }, 404);
    });
  });
  await new Promise((resolve) => server.listen(port, '127.0.0.1', () => resolve(undefined)));
  return {
    url: `http://127.0.0.1:${server.address().port}`, streams, calls, routes: all,
    close: () => { server.closeAllConnections(); return new Promise((resolve) => server.close(resolve)); },
  };
}

/** Waits until f gives a value that is true. @template T @param {() => T | Promise<T>} f @param {string} what @returns {Promise<T>} */
export async function until(f, what) {
  for (const end = Date.now() + 30_000; ;) {
    const value = await f();
    if (value) return value;
    if (Date.now() > end) throw new Error(`${what}: not within 30 s`);
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
}

/** Repeats assertions until they pass, and fails with their last error after 30 s. The console draws
 * a change in the next animation frame, so a page that is read once after an action may be stale.
 * @template T @param {() => T | Promise<T>} assertions @returns {Promise<T>} */
export async function eventually(assertions) {
  for (const end = Date.now() + 30_000; ;) {
    try {
      return await assertions();
    } catch (e) {
      if (Date.now() > end) throw e;
    }
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
}
