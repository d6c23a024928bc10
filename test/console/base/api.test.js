import { deepEqual, equal, ok } from 'node:assert/strict';
import { blank, inPage, test } from '../console.js';
import { mock, until } from '../mock.js';

test('calls carry the key, and values in paths are one segment', async (t) => {
  const seen = /** @type {string[]} */ ([]);
  const m = await mock({ 'GET devices/a%2Fb%3F%23?n=1': (_, a, q) => { seen.push(q.headers['x-gemello-session']); a.json({ ok: true }); } });
  t.after(m.close);
  const got = await inPage(async (load) => {
    const { get, path, signIn } = await load('base/api.js');
    await signIn({ code: 'c0de' });
    let dots = '';
    try { path`devices/${'..'}`; } catch (e) { dots = String(e); }
    return { answer: await get(path`devices/${'a/b?#'}`, { query: { n: 1, empty: '', none: null } }), dots };
  }, undefined, await blank({ from: m.url }));
  deepEqual(got.answer, { ok: true });
  equal(got.dots, 'Error: A browser cannot request the name “..” in a URL. Use the gemello command line instead.');
  deepEqual(seen, ['key']);
});

test('what has no room or is away is asked again, what may have been done is not', async (t) => {
  let busy = 2, away = 2, changes = 0;
  const m = await mock({
    'POST jobs': (_, a) => { if (busy-- > 0) { a.status(429, { 'retry-after': '0.05' }); a.raw.end('{"error":{"code":"ThrottlingException","message":"too many","trackingId":"t"}}'); } else a.json({ made: true }); },
    'GET jobs': (_, a) => { if (away-- > 0) a.raw.destroy(); else a.json([]); },
    'POST lost': (_, a) => { changes++; a.raw.destroy(); },
  });
  t.after(m.close);
  const got = await inPage(async (load) => {
    const { call, get, trouble } = await load('base/api.js');
    const words = /** @type {string[]} */ ([]);
    trouble.watch((/** @type {any} */ v) => words.push(v?.words ?? '-'));
    const made = await call('POST', 'jobs', { body: {} });
    const list = await get('jobs');
    const lost = await call('POST', 'lost', { body: {} }).catch((/** @type {any} */ e) => [e.status, e.code, e.message]);
    return { made, list, lost, words: [...new Set(words)] };
  }, undefined, await blank({ from: m.url }));
  deepEqual(got, {
    made: { made: true }, list: [], lost: [0, 'Unreachable', 'The node did not respond. The change may have been applied anyway, so check before you try again.'],
    words: ['-', 'The node is limiting requests: too many', 'The node is not responding.'],
  });
  equal(changes, 1);
});

test('a hidden page asks for nothing until it is seen, and says what the user told it to', async (t) => {
  const calls = /** @type {string[]} */ ([]), answer = (/** @type {string} */ name) => (/** @type {any} */ _, /** @type {any} */ a) => { calls.push(name); a.json(1); };
  const m = await mock({ 'GET list': answer('list'), 'GET left': answer('left'), 'POST change': answer('change') });
  t.after(m.close);
  const got = await inPage(async (load) => {
    const { call, get } = await load('base/api.js'), hide = (/** @type {boolean} */ hidden) => {
      Object.defineProperty(document, 'hidden', { configurable: true, value: hidden });
      document.dispatchEvent(new Event('visibilitychange'));
    };
    hide(true);
    const over = new AbortController(), left = get('left', { signal: over.signal }).catch((/** @type {any} */ e) => e.name), list = get('list');
    await call('POST', 'change', { body: {} });
    over.abort();
    const name = await left;
    hide(false);
    return [name, await list];
  }, undefined, await blank({ from: m.url }));
  deepEqual(got, ['AbortError', 1]);
  deepEqual(calls, ['change', 'list']);
});

test('calls wait for one sign-in and then go on', async (t) => {
  let open = false, refused = 0;
  /** @type {import('../mock.js').Handler} */
  const guarded = (_, a) => {
    if (open) { a.json(1); return; }
    refused++;
    a.json({ error: { code: 'IotHubUnauthorizedAccess', message: 'the session has ended', trackingId: 't' } }, 401);
  };
  // The sign-in lasts until both calls have been refused.
  const m = await mock({ 'GET a': guarded, 'GET b': guarded, 'GET open': async (_, a) => { open = await until(() => refused >= 2, 'both refusals'); a.json(1); } });
  t.after(m.close);
  const got = await inPage(async (load) => {
    const { gate, get } = await load('base/api.js');
    let asked = 0;
    gate.signIn = async () => { asked++; await fetch('/api/v1/open'); localStorage.setItem('gemello.session', 'k'); };
    return { both: await Promise.all([get('a'), get('b')]), asked };
  }, undefined, await blank({ from: m.url }));
  deepEqual(got, { both: [1, 1], asked: 1 });
});

test('an error has its place in the query, and lines end with the one among them', async (t) => {
  const m = await mock({
    'POST query': (_, a) => a.json({ error: { code: 'ArgumentInvalid', message: 'no such word', trackingId: 'x1', line: 3, column: 8, expected: 'FROM' } }, 400),
    'GET records': (_, a) => { a.status(200); a.raw.write('{"n":1}\n{"n"'); setTimeout(() => a.raw.end(':2}\n{"error":{"code":"Gone","message":"the topic was deleted","trackingId":"x2"}}\n'), 50); },
  });
  t.after(m.close);
  const got = await inPage(async (load) => {
    const { call, lines } = await load('base/api.js');
    const e = await call('POST', 'query', { body: {} }).catch((/** @type {any} */ f) => f);
    const seen = [];
    try { for await (const v of lines('records')) seen.push(v.n); } catch (f) { seen.push(/** @type {Error} */ (f).message); }
    return { at: [e.status, e.line, e.column, e.expected, e.trackingId], seen };
  }, undefined, await blank({ from: m.url }));
  deepEqual(got, { at: [400, 3, 8, 'FROM', 'x1'], seen: [1, 2, 'the topic was deleted'] });
});

test('a clock that is wrong by an hour is noticed', async (t) => {
  const m = await mock({ 'GET late': (_, a) => { a.status(200, { date: new Date(Date.now() + 36e5).toUTCString() }); a.raw.end('{}'); } });
  t.after(m.close);
  const page = await blank({ from: m.url });
  const off = await inPage(async (load) => {
    const { get, now, skew } = await load('base/api.js');
    await get('late');
    return [skew.value, now() - Date.now()];
  }, undefined, page);
  // The estimate is short by the time that the answer took to reach the page.
  ok(off.every((ms) => Math.abs(ms - 36e5) < 60_000), `an hour, and not ${off}`);
});
