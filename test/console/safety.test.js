// What the console’s safety asks of browsers: a code that leaves no trace, pages of others that get nothing, and a content policy that holds.
import { deepEqual, equal, match, ok } from 'node:assert/strict';
import { createServer } from 'node:http';
import { call, expect, home, stranger, test, visit } from './console.js';
import { until } from './mock.js';
import { own } from './own.js';

test('the code of a link is in no request but the one that opens the session', async () => {
  const { code } = await call('POST', 'sign-in-codes'), page = await stranger('mark.svg');
  /** @type {string[]} */
  const seen = [];
  page.on('request', (r) => { if (JSON.stringify([r.url(), r.headers(), r.postData()]).includes(code)) seen.push(`${r.method()} ${new URL(r.url()).pathname} ${r.postData()}`); });
  await page.goto(`${home}/#${code}`);
  await page.locator('main.overview h1').waitFor();
  deepEqual(seen, [`POST /api/v1/session {"code":"${code}"}`]);
  equal(await page.evaluate('document.cookie'), '');
  ok(!page.url().includes(code));
  await page.goBack();
  equal(page.url(), `${home}/mark.svg`, 'one can go back to the code');
});

test('a page on another port of the host gets no data and changes nothing', async (t) => {
  const host = new URL(home).hostname, id = `intruder-${process.pid}`;
  let cookie = '';
  const other = createServer((/** @type {any} */ q, /** @type {any} */ a) => {
    cookie ||= q.headers.cookie ?? '';
    a.setHeader('content-type', 'text/html');
    a.end('<!doctype html><title>other</title><iframe></iframe>');
  });
  await new Promise((resolve) => other.listen(0, host, () => resolve(undefined)));
  t.after(() => other.close());
  const page = await visit(), second = await page.context().newPage();
  await second.goto(`http://${host}:${other.address().port}/`);
  ok(cookie, 'browsers send cookies to all ports');
  const got = await second.evaluate(async ({ to, device }) => {
    const ask = (/** @type {string} */ path, /** @type {RequestInit} */ o = {}) => fetch(`${to}/api/v1/${path}`, { credentials: 'include', ...o }).then((r) => (r.type === 'opaque' ? 'opaque' : r.text()), () => 'refused');
    const answers = [
      await ask('devices'), await ask('devices', { mode: 'no-cors' }),
      await ask(`devices/${device}`, { method: 'PUT', body: '{}' }), await ask('session', { method: 'DELETE' }),
      await ask('sign-in-codes', { method: 'POST', mode: 'no-cors', body: '{}' }), await ask('query', { method: 'POST', mode: 'no-cors', body: '{"query":"SELECT * FROM devices"}' }),
    ];
    const frame = /** @type {HTMLIFrameElement} */ (document.querySelector('iframe'));
    await new Promise((resolve) => { frame.onload = resolve; frame.src = `${to}/`; });
    return { answers, frame: frame.contentDocument === null };
  }, { to: home, device: id });
  // An opaque answer can’t be read.
  deepEqual(got.answers, ['refused', 'opaque', 'refused', 'refused', 'opaque', 'opaque']);
  expect(/frame-ancestors/);
  ok(await until(() => second.frames().length > 1 && second.frames()[1].url().startsWith('chrome-error:'), 'a frame that stays empty'));
  await call('GET', `devices/${id}`).then(() => { throw new Error('it was made'); }, (e) => match(e.message, /404/));
  // The cookie alone, as that server has it, opens nothing; the session goes on.
  equal((await fetch(`${home}/api/v1/devices`, { headers: { cookie } })).status, 401);
  equal(await page.evaluate(async () => (await fetch('/api/v1/session', { headers: { 'x-gemello-session': localStorage.getItem('gemello.session') ?? '' } })).status), 200);
});

test('a name that somebody else points to the node opens nothing', async (t) => {
  // Browsers take all names below localhost to this machine.
  const n = await own(t), page = await stranger('', { from: n.home.replace('127.0.0.1', 'elsewhere.localhost') });
  match(await page.locator('body').textContent() ?? '', /Host/);
  equal(await page.locator('script').count(), 0);
});

test('the content policy holds, and the tests hear of each breach', async () => {
  const page = await visit();
  /** @type {string[]} */
  const reports = [];
  page.on('console', (m) => reports.push(m.text()));
  expect(/./);
  const got = await page.evaluate(async () => {
    const tried = (/** @type {() => unknown} */ f) => { try { f(); return 'done'; } catch (e) { return /** @type {Error} */ (e).name; } };
    const add = (/** @type {string} */ name, /** @type {Record<string, string>} */ attributes, text = '') => {
      const e = document.createElement(name);
      for (const [k, v] of Object.entries(attributes)) e.setAttribute(k, v);
      if (text) e.append(text);
      document.body.append(e);
      return e;
    };
    const broken = /** @type {string[]} */ ([]);
    addEventListener('securitypolicyviolation', (e) => broken.push(e.effectiveDirective));
    const html = tried(() => { document.body.innerHTML = '<b>x</b>'; }), run = await new Promise((resolve) => setTimeout(() => resolve(tried(() => (0, eval)('1'))), 0)); // not from the debugger, which may
    const styled = add('p', { style: 'position: fixed' });
    tried(() => add('script', {}, 'window.ran = true'));
    add('style', {}, 'body { display: none }');
    add('img', { src: 'data:image/gif;base64,R0lGODlhAQABAAAAACw=' });
    tried(() => add('iframe', { src: 'about:blank#x' }));
    add('form', { action: '/api/v1/devices', method: 'post' });
    /** @type {HTMLFormElement} */ (document.body.lastElementChild).submit();
    for (const end = Date.now() + 30_000; new Set(broken).size < 5 && Date.now() < end;) await new Promise((resolve) => setTimeout(resolve, 20));
    return { html, run, ran: 'ran' in window, fixed: getComputedStyle(styled).position, hidden: getComputedStyle(document.body).display, broken: [...new Set(broken)].sort() };
  });
  deepEqual({ ...got, broken: [] }, { html: 'TypeError', run: 'EvalError', ran: false, fixed: 'static', hidden: 'block', broken: [] });
  for (const directive of ['form-action', 'img-src', 'require-trusted-types-for', 'style-src-attr', 'style-src-elem']) ok(got.broken.includes(directive), `${directive} is not among ${got.broken}`);
  ok(reports.some((text) => /Content Security Policy/.test(text)));
});
