import { deepEqual, equal, match } from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after } from 'node:test';
import { accessible, openAccount, stranger, test, visit } from '../console.js';
import { eventually, until } from '../mock.js';
import { signOn, withProvider } from '../provider.js';

const MILAN = "tags.site = 'milan'";
const n = await withProvider({ after }, { ana: ['staff', 'milan'], eve: ['guests'] }, [
  { values: ['milan'], role: 'operator', devices: MILAN },
  { values: ['staff'], role: 'viewer' },
]);
for (const site of ['milan', 'turin']) {
  await eventually(() => n.call('PUT', `devices/pump-${site}`, {}));
  await n.call('PATCH', `twins/pump-${site}`, { tags: { site } });
}

/** Calls the admin API with a page's session, or with another session key.
 * @param {import('playwright-core').Page} page @param {string} path @param {string} [key] */
const ask = (page, path, key) =>
  page.evaluate(
    async ([to, other]) => {
      const session = other ?? localStorage.getItem('gemello.session') ?? '';
      const r = await fetch(`api/v1/${to}`, { headers: { 'x-gemello-session': session } });
      return { status: r.status, body: await r.json(), key: session };
    },
    [path, key],
  );

test('a person signs in at the provider, gets the mapped role and group, and signs out', async () => {
  const page = await stranger('#/devices', { from: n.home });
  await page.waitForSelector('dialog.signin');
  await accessible(page);
  await signOn(page, 'ana');
  await page.waitForSelector('main.devices >> text=pump-milan');
  equal(page.url(), `${n.home}/#/devices`);
  equal(await page.getByText('pump-turin').count(), 0);
  match((await page.textContent('header.frame .user')) ?? '', /ana@example.com operator/);
  const { body, key } = await ask(page, 'session');
  deepEqual([body.role, body.devices], ['operator', MILAN]);
  equal((await ask(page, 'devices/pump-turin')).status, 404);

  const cookies = await page.context().cookies();
  await openAccount(page);
  await page.getByRole('button', { name: 'Sign out' }).click();
  await page.waitForSelector('dialog.signin >> text=/^Sign in$/');
  await page.context().addCookies(cookies);
  await eventually(async () => equal((await ask(page, 'session', key)).status, 401));
});

test('a person without an entry is told what the provider has sent', async () => {
  const page = await stranger('', { from: n.home });
  await signOn(page, 'eve');
  match((await page.textContent('.problem')) ?? '', /eve@example.com.* has no role.*"guests"/);
  await accessible(page);
  await page.getByRole('link', { name: 'Go back to the console' }).click();
  await page.waitForSelector('dialog.signin');
});

test('a person confirms the code of gemello login', async (t) => {
  const home = mkdtempSync(join(tmpdir(), 'login-'));
  t.after(() => rmSync(home, { recursive: true }));
  /** @param {string[]} words */
  function gemello(...words) {
    const child = spawn(process.env.GEMELLO ?? 'gemello', [...words, '--admin', n.home], {
      env: { ...process.env, XDG_CONFIG_HOME: home },
    });
    t.after(() => child.kill());
    const run = { output: '', ended: once(child, 'close').then(([code]) => code) };
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (b) => (run.output += b));
    return run;
  }
  const login = gemello('login');
  const code = await until(() => /(\w{4}-){3}\w{4}/.exec(login.output)?.[0], 'the code');
  const page = await stranger('#/login', { from: n.home });
  await signOn(page, 'ana');
  await page.getByText('Never confirm a code that somebody else has sent you').waitFor();
  await accessible(page);
  await page.getByLabel('Code', { exact: true }).fill(code.slice(1));
  await page.keyboard.press('Enter');
  await page.getByText('mistyped or has expired').waitFor();
  await page.getByLabel('Code', { exact: true }).fill(code);
  await page.getByRole('button', { name: 'Confirm' }).click();
  await page.getByText('The login is confirmed').waitFor();
  equal(await login.ended, 0, login.output);

  const list = gemello('device', 'list');
  equal(await list.ended, 0, list.output);
  deepEqual(list.output.match(/pump-\w+/g), ['pump-milan']);
});

test('without single sign-on, the console offers neither it nor a login', async () => {
  const page = await stranger();
  await page.waitForSelector('dialog.signin');
  equal(await page.getByText('single sign-on').count(), 0);
  await (await visit('#/login')).getByText('Only people who use single sign-on').waitFor();
});
