import { equal, match, ok } from 'node:assert/strict';
import { accessible, call, home, stranger, test, token, visit } from '../console.js';
import { eventually, mock, until } from '../mock.js';

const link = async () => `#${(await call('POST', 'sign-in-codes')).code}`;

test('a link opens the console once, and its code stays nowhere', async () => {
  const at = await link(), page = await stranger(at);
  await page.waitForSelector('header.frame');
  equal(await page.evaluate('location.hash'), '#/overview');
  equal((await page.context().cookies()).map((c) => [c.httpOnly, c.sameSite]).join(), 'true,Strict');
  await page.reload();
  await page.waitForSelector('main.overview');
  equal(await page.locator('dialog').count(), 0);
  // The same link again does no harm to the one who is in, and opens nothing for others.
  await page.goto('about:blank');
  await page.goto(`${home}/${at}`);
  await page.waitForSelector('main.overview');
  equal(await page.locator('dialog').count(), 0);

  const other = await stranger(at);
  match(await other.textContent('dialog') ?? '', /This sign-in link is not valid.*already been used/);
  await accessible(other);
  await other.fill('dialog input', `${home}/${await link()}`);
  await other.keyboard.press('Enter');
  await other.waitForSelector('main.overview');
});

test('who is not signed in is told how, and a wrong token is refused in words', async () => {
  const page = await stranger('#/devices');
  match(await page.textContent('dialog') ?? '', /Sign in.*gemello console/);
  await page.keyboard.press('Escape');
  await page.keyboard.press('Escape');
  await page.fill('dialog input', 'not the token');
  await page.keyboard.press('Enter');
  match(await page.textContent('dialog .bad') ?? '', /neither a user's secret nor the admin token/);
  await page.fill('dialog input', token);
  await page.keyboard.press('Enter');
  await page.waitForSelector('main.devices .body [role=row]');
  await eventually(async () => equal(await page.locator('dialog').count(), 0));
});

test('a session that ends keeps what was typed, and one sign-in serves all tabs', async () => {
  const page = await visit('#/overview'), second = await page.context().newPage();
  await second.goto(`${home}/#/devices`);
  await second.waitForSelector('main.devices .body [role=row]');
  await page.fill('.ask input', 'half a thought');
  await page.evaluate(async () => { await fetch('/api/v1/session', { method: 'DELETE', headers: { 'x-gemello-session': localStorage.getItem('gemello.session') ?? '' } }); });
  for (const p of [page, second]) match(await p.textContent('dialog') ?? '', /Your session has ended/);
  // A link opened in the address of a tab only changes what follows #.
  await second.evaluate((to) => { location.hash = to; }, await link());
  for (const p of [page, second]) await p.waitForSelector('dialog', { state: 'detached' });
  equal(await page.inputValue('.ask input'), 'half a thought');
});

test('a node that goes away and one that started again are said', async (t) => {
  const m = await mock();
  const page = await stranger('#c0de', { from: m.url });
  await page.waitForSelector('main.overview');
  await until(() => m.streams.length === 1, 'a stream');
  const port = Number(new URL(m.url).port);
  await m.close();
  await page.waitForSelector('.notice >> text=is not responding');
  const again = await mock({}, port), live = again.routes['POST live'];
  t.after(again.close);
  again.routes['POST live'] = (_, a) => a.json({ error: { code: 'IotHubUnauthorizedAccess', message: 'the session has ended', trackingId: 't' } }, 401);
  match(await page.textContent('dialog') ?? '', /The node has restarted/);
  again.routes['POST live'] = live;
  await page.fill('dialog input', 'token');
  await page.keyboard.press('Enter');
  await page.waitForSelector('dialog', { state: 'detached' });
  await page.waitForSelector('.notice', { state: 'detached' });
});

test('half a session opens nothing', async () => {
  const page = await visit();
  const status = (/** @type {Record<string, string>} */ headers) => page.evaluate(async (h) => (await fetch('/api/v1/status', { headers: h })).status, headers);
  const key = /** @type {string} */ (await page.evaluate('localStorage.getItem("gemello.session")'));
  equal(await status({ 'x-gemello-session': key }), 200);
  equal(await status({}), 401);
  await page.context().clearCookies();
  equal(await status({ 'x-gemello-session': key }), 401);
  ok(!(await page.content()).includes(key));
});
