// The console must not state anything false, and numbers that describe the same thing must agree.
import { deepEqual, doesNotMatch, equal, match, ok, rejects } from 'node:assert/strict';
import { cluster } from './cluster.js';
import { go, test, visit } from './console.js';
import { connectDevice } from './device.js';
import { eventually, until } from './mock.js';
import { own } from './own.js';

test('the overview counts the whole cluster, and keeps a dead node visible', async (t) => {
  const [a, b, c] = await cluster(t, 3);
  await until(async () => (await a.call('GET', 'status')).members?.length === 3, 'three members');
  await until(() => a.call('PUT', 'devices/d1', {}).catch(() => null), 'the device');
  const page = await visit('#/overview', {}, a);
  const health = page.getByRole('region', { name: 'Problems' });
  await page.getByRole('region', { name: 'Nodes' }).getByText('Online').nth(2).waitFor();

  // The device sends to node b only, while the page is connected to node a.
  const device = await connectDevice(b, 'd1');
  const rate = page.locator('.way li', { hasText: 'Messages' }).locator('.value');
  await until(async () => {
    await device.send({ temperature: 21 });
    return parseFloat((await rate.textContent()) ?? '') > 0;
  }, 'the message rate of another node');
  await health.getByRole('heading', { name: 'No problems found' }).waitFor();

  const { node: dead } = await c.call('GET', 'status');
  await c.end('SIGKILL');
  const nodes = page.getByRole('region', { name: 'Nodes' }).getByRole('listitem');
  const check = async () => {
    await nodes.filter({ hasText: dead }).getByText('Offline').waitFor();
    await health.getByRole('link', { name: `Node ${dead}` }).waitFor();
    await eventually(async () =>
      match((await health.getByRole('heading').textContent()) ?? '', /needs? attention/),
    );
    await eventually(async () => equal(await nodes.count(), 3));
  };
  await check();

  // The node stays listed after the others have taken over, and rejections on any node are shown.
  await until(() => a.call('GET', 'statistics').catch(() => null), 'the failover');
  await rejects(connectDevice(b, 'd1', 'AAAA'), /rejected/);
  await page.reload();
  await check();
  await health.getByText('The hub rejected device d1:').waitFor();

  await a.end('SIGKILL');
  await health.getByText('The hub’s current state is unknown.').waitFor();
}, 300_000);

test('the overview counts offline devices and describes an idle pipeline correctly', async (t) => {
  const n = await own(t);
  for (const id of ['d1', 'd2', 'd3']) await n.call('PUT', `devices/${id}`, {});
  await n.call('PUT', 'pipelines/idle', {
    query: 'SELECT COUNT(*) AS n INTO [idle] FROM devices GROUP BY TumblingWindow(second, 5)',
  });
  const page = await visit('#/overview', {}, n);
  const health = page.getByRole('region', { name: 'Problems' });
  const fleet = page.getByRole('region', { name: 'Fleet' });
  await fleet.getByRole('link', { name: 'Offline 3' }).waitFor();
  // Devices that sleep between their messages are offline too.
  await health.getByRole('heading', { name: 'No problems found' }).waitFor();
  await connectDevice(n, 'd1');
  await fleet.getByRole('link', { name: 'Offline 2' }).waitFor();
  await go(page, '#/pipelines');
  await page.getByText('No window is open.').waitFor();
  doesNotMatch(await page.locator('.windows').innerText(), /no windows/);
});

test('the console never lists results of a window that it calls open', async () => {
  const page = await visit('#/pipelines');
  await page.locator('.windows tbody tr').first().waitFor();
  const seen = new Set();
  await until(async () => {
    const [open, shown] = await page.evaluate(() =>
      ['.next', '.rows-of'].map(
        (s) => /\d\d:\d\d:\d\d/.exec(document.querySelector(`.windows ${s}`)?.textContent)?.[0],
      ),
    );
    ok(!open || open !== shown, `the window ending at ${open} is open and has results`);
    return seen.add(shown).size > 2;
  }, 'two windows to close');
});

test('last activity is that of the newest message, and a disconnect is no loss', async (t) => {
  const n = await own(t);
  await n.call('PUT', 'devices/d1', {});
  const device = await connectDevice(n, 'd1');
  const page = await visit('#/devices/d1', {}, n);
  await page.locator('.title').getByText('Online').waitFor();
  await device.send({ temperature: 21 });
  await page.locator('.charts canvas').waitFor();
  const stored = Date.parse((await n.call('GET', 'twins/d1')).lastActivityTime);
  const shown = page.locator('dt:text-is("Last activity") + dd time');
  await until(
    async () => Date.parse((await shown.getAttribute('datetime')) ?? '') > stored,
    'a last activity that is newer than the twin’s',
  );

  const list = await visit('#/devices', {}, n);
  await list.getByRole('row', { name: /d1.*Online.*In the last minute/ }).waitFor();
  device.disconnect();
  await page.locator('.title').getByText('Offline').waitFor();
  await page.locator('.life').getByText('Disconnected').waitFor();
  doesNotMatch(await page.locator('main').innerText(), /lost/);
  await list.getByRole('row', { name: /d1.*Offline/ }).waitFor();
});

test('recent events and a time range reach further back than the latest messages', async (t) => {
  const n = await own(t);
  await n.call('PUT', 'devices/d1', {});
  const device = await connectDevice(n, 'd1');
  await device.send({ early: 1 });
  for (let i = 0; i < 600; i++) await device.send({ temperature: i % 7 });
  const page = await visit('#/devices/d1', {}, n);
  const names = () => page.locator('.charts p > span').allTextContents();
  await page.locator('.charts canvas').waitFor();
  await eventually(async () => deepEqual(await names(), ['temperature']));
  await page.getByText('Connected with the primary key').waitFor();
  await page.getByText('Identity created or updated').waitFor();
  match(await page.locator('.title').innerText(), /Online\s+for \d/);
  await page.getByLabel('Time range').selectOption('Last hour');
  await until(async () => (await names()).includes('early'), 'the first message');
  await page.reload();
  equal(await page.getByLabel('Time range').inputValue(), '1h');
  await until(async () => (await names()).includes('early'), 'the first message after a reload');
});

test('a refused request is not shown as a change', async (t) => {
  const n = await own(t);
  await n.call('PUT', 'devices/d1', {});
  await rejects(n.call('DELETE', 'devices/ghost'), /404/);
  await rejects(n.call('PATCH', 'twins/ghost', { tags: { k: 1 } }), /404/);
  const page = await visit('#/devices/d1', {}, n);
  await page.getByText('History: 1 change since').waitFor();
  const duplicate = await fetch(`${n.home}/api/v1/devices/d1`, {
    method: 'PUT',
    headers: {
      authorization: `Bearer ${n.token}`,
      'content-type': 'application/json',
      'if-none-match': '*',
    },
    body: '{}',
  });
  equal(duplicate.ok, false);
  const check = async () => {
    await page.getByText('Refused to create or update the identity').waitFor();
    await page.getByText(/History: 1 change since .*, and 1 refused request/).waitFor();
  };
  await check();
  await page.reload();
  await check();

  await go(page, '#/audit?actor=admin');
  for (const name of [
    'admin created or updated d1 Accepted',
    'admin asked to delete ghost Refused',
    'admin asked to update the device twin of ghost Refused',
    'admin asked to create or update d1 Refused',
  ]) {
    await page.getByRole('row', { name }).waitFor();
  }
  await page.getByText('1 change, 3 refused requests').waitFor();
});

test('a rejection is no problem any more once the device has connected', async (t) => {
  const n = await own(t);
  for (const id of ['d1', 'd2']) {
    await n.call('PUT', `devices/${id}`, {});
    await rejects(connectDevice(n, id, 'AAAA'), /rejected/);
  }
  const page = await visit('#/devices/d1', {}, n);
  const banner = page.getByText('The hub rejected this device');
  await banner.waitFor();
  (await connectDevice(n, 'd1')).disconnect();
  await page.getByText(/^Resolved: /).waitFor();
  await page.locator('.life').getByText('Disconnected').waitFor();
  await page.locator('.title').getByText('Offline').waitFor();
  equal(await banner.count(), 0);
  await go(page, '#/overview');
  await page.getByText('The hub rejected device d2:').waitFor();
  equal(await page.getByRole('region', { name: 'Problems' }).getByText('d1').count(), 0);
});

test('the browser can check the name of a new pipeline', async () => {
  const name = (await visit('#/pipelines?do=create')).locator('.making input');
  for (const [text, valid] of Object.entries({ 'a-b.c_1': true, 'a b': false })) {
    await name.fill(text);
    equal(await name.evaluate((input) => input.validity.valid), valid);
  }
});
