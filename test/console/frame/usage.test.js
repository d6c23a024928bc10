// What the console shows of a new hub: the first steps, and only the places that the hub uses.
import { deepEqual, equal } from 'node:assert/strict';
import { accessible, go, test, visit } from '../console.js';
import { eventually, until } from '../mock.js';
import { own } from '../own.js';
import { settled } from '../states.js';
import { visitAs } from '../users.js';

const optional = ['Provisioning', 'Jobs', 'Updates', 'MQTT', 'Files', 'Routes'];
const without = (...used) => optional.filter((title) => !used.includes(title));
const folded = (page) => page.locator('.sidebar [aria-label="More"] a').allTextContents();
const folds = (page, titles) => eventually(async () => deepEqual(await folded(page), titles));
const checked = (page, user) =>
  until(() => page.evaluate((u) => `gemello.unused.${u}` in localStorage, user), 'the first check');
const job = {
  type: 'scheduleUpdateTwin',
  updateTwin: { etag: '*', tags: { a: 1 } },
  queryCondition: "deviceId = 'nobody'",
};

test('a place is folded away unless it is open or in use', async (t) => {
  const hub = await own(t);
  const page = await visit('#/overview', {}, hub);
  await checked(page, 'admin');
  deepEqual(await folded(page), optional);
  const jobs = page.getByRole('link', { name: 'Jobs', exact: true });
  equal(await jobs.isVisible(), false);
  await page.locator('.sidebar summary', { hasText: 'More' }).press('Enter');
  await jobs.press('Enter');
  await folds(page, without('Jobs'));

  await hub.call('PUT', 'jobs/first', job);
  await page.fill('.ask input', 'Files');
  await page.getByRole('option', { name: /page, shortcut g f/ }).click();
  await folds(page, without('Jobs', 'Files'));
  await go(page, '#/devices');
  await folds(page, without('Jobs'));

  // The browser remembers the result, and keeps it while the checks cannot reach the node.
  await page.route(/api\/v1\/(jobs|files)/, (route) => route.abort());
  await page.reload();
  await jobs.waitFor();
  deepEqual(await folded(page), without('Jobs'));
});

test('a place appears if another client uses it, or if its check fails', async (t) => {
  const hub = await own(t, { args: ['--mqtt.broker'] });
  const page = await visit('#/overview', {}, hub);
  await folds(page, without('MQTT'));
  await hub.call('PUT', 'enrollments/e', { attestation: { type: 'symmetricKey' } });
  await hub.call('PATCH', 'routing', {
    routes: [{ name: 'all', source: 'DeviceMessages', endpoints: ['events'], enabled: true }],
  });
  await page.route(/api\/v1\/files/, (route) => route.fulfill({ status: 503, json: {} }));
  await page.evaluate(() => document.dispatchEvent(new Event('visibilitychange')));
  await folds(page, ['Jobs', 'Updates']);
});

test('every role makes only the checks that it may make', async (t) => {
  const hub = await own(t);
  await hub.call('PUT', 'jobs/first', job);
  for (const [user, jobsFolded] of [
    [{ name: 'whole', role: 'operator' }, false],
    [{ name: 'site', role: 'operator', devices: "tags.site = 'a'" }, true],
    [{ name: 'watch', role: 'viewer' }, true],
  ]) {
    const { secret } = await hub.call('POST', 'users', user);
    const page = await visitAs(secret, '#/devices', { from: hub.home });
    await checked(page, user.name);
    equal((await folded(page)).includes('Jobs'), jobsFolded, user.name);
    deepEqual(page.refused, [], user.name);
  }
});

test('the first steps of an empty hub stay until they are dismissed', async (t) => {
  const hub = await own(t);
  const page = await visit('#/overview', {}, hub);
  const steps = page.getByRole('region', { name: 'First steps' });
  await steps.waitFor();
  await accessible(page);
  await hub.call('PUT', 'devices/d1', {});
  for (const [i, screen] of [
    'devices',
    'types',
    'pipelines',
    'alarms-rules',
    'dashboards',
  ].entries()) {
    await steps.getByRole('link').nth(i).click();
    await page.locator(`main.${screen} h1`).waitFor();
    await go(page, '#/overview');
  }
  await steps.getByRole('button', { name: 'Dismiss' }).click();
  await page.reload();
  await settled(page);
  equal(await steps.count(), 0);
});

test('the first steps tick themselves, and go away with the last step', async (t) => {
  const hub = await own(t);
  const page = await visit('#/overview', {}, hub);
  const steps = page.getByRole('region', { name: 'First steps' });
  const done = () => steps.locator('.done a').allTextContents();
  await steps.waitFor();
  deepEqual(await done(), []);

  await hub.call('PUT', 'devices/d1', {});
  await hub.call('PUT', 'alarm-rules/hot', { when: 'heat > 90' });
  await eventually(async () => deepEqual(await done(), ['Add a device', 'Add an alarm rule']));

  const fields = [{ name: 'heat', type: 'number' }];
  await hub.call('PUT', 'types/oven', { name: 'oven', devices: "deviceId = 'd1'", fields });
  await eventually(async () => equal((await done())[1], 'Give it a type'));

  await hub.call('PUT', 'dashboards/ovens', { title: 'Ovens', panels: [] });
  await steps.waitFor({ state: 'detached' });
});
