// The console of a user who is limited to a group of devices, and the form that creates such a user.
import { deepEqual, doesNotMatch, equal, match, ok } from 'node:assert/strict';
import { call, go, home, test, visit } from './console.js';
import { until } from './mock.js';
import { send, settled } from './states.js';
import { visitAs } from './users.js';

const GROUP = "tags.plant = 'milan'";

const places = async (page) => (await page.locator('.sidebar li a').allTextContents()).sort();
const buttons = async (page) =>
  (await page.locator('main button').allTextContents()).map((text) => text.trim());

async function open(page, place) {
  await go(page, `#/${place}`);
  await page.evaluate(() => new Promise((resolve) => requestAnimationFrame(resolve)));
  await settled(page);
}

test('an admin limits a user to a group, whose console shows only that group', async (t) => {
  t.after(async () => {
    for (const path of [
      'users/mia',
      'dashboards/grouped',
      'devices/milan-1',
      'devices/elsewhere-1',
    ])
      await call('DELETE', path);
  });
  for (const [id, plant] of [
    ['milan-1', 'milan'],
    ['elsewhere-1', 'elsewhere'],
  ]) {
    await call('PUT', `devices/${id}`, {});
    await call('PATCH', `twins/${id}`, { tags: { plant } });
    await send(id, { load: 5 });
  }
  await call('PUT', 'dashboards/grouped', {
    audience: ['everyone'],
    panels: [
      { kind: 'table', sql: 'SELECT deviceId, COUNT(*) AS n FROM devices GROUP BY deviceId' },
      { kind: 'table', sql: "SELECT * FROM devices WHERE deviceId = 'elsewhere-1'" },
      { kind: 'alarms' },
    ],
  });

  const admin = await visit('#/users');
  await admin.getByRole('button', { name: 'New user' }).click();
  await admin.getByLabel('Name').fill('mia');
  await admin.getByLabel('Devices', { exact: true }).fill('properties.reported.plant = 1');
  await admin.getByRole('button', { name: 'Create' }).click();
  match(await admin.textContent('main .problem'), /only tags and deviceId/);
  await admin.getByLabel('Devices', { exact: true }).fill(GROUP);
  await admin.getByRole('button', { name: 'Create' }).click();
  const secret = await admin.textContent('dialog.once code');
  await admin.getByRole('button', { name: 'Close' }).click();

  const page = await visitAs(secret, '');
  await page.waitForSelector('main.overview .fleet');
  match(await page.textContent('header .group'), /tags\.plant = 'milan'/);
  const offered = [
    'Overview',
    'Alarms',
    'Devices',
    'Device types',
    'Jobs',
    'Updates',
    'Telemetry',
    'Results',
    'Dashboards',
    'SQL',
    'MQTT',
    'Files',
    'Certificates',
  ].sort();
  deepEqual(await places(page), offered);
  /** Opens every screen, and waits for the group's device where a screen shows it. */
  async function tour(...more) {
    const withDevice = [
      'devices',
      "devices?where=tags.plant != ''",
      'devices/milan-1',
      'telemetry',
      'dashboards/grouped',
      'sql?query=SELECT deviceId FROM devices',
    ];
    const others = [
      'overview',
      'alarms',
      'alarms/timeline',
      'alarms/rules',
      'jobs',
      'updates',
      'updates/images',
      'results',
      'dashboards',
      'dashboards/fleet',
      'sql',
      'mqtt',
      'files',
      'certificates',
    ];
    for (const place of [...withDevice, ...others, ...more]) {
      await open(page, place);
      if (withDevice.includes(place))
        await page.locator('main').getByText('milan-1').first().waitFor();
      const problems = page.locator('main .problem');
      deepEqual(await problems.allTextContents(), [], place);
      doesNotMatch(await page.innerText('main'), /elsewhere|demo-\d/, place);
      deepEqual(page.refused, [], place);
    }
  }
  await tour();
  await open(page, 'devices/milan-1');
  ok(!(await buttons(page)).includes('Invoke method'));

  // The open page follows the new role by itself.
  await admin.getByRole('button', { name: 'Edit: mia' }).click();
  await admin.getByLabel('Role').selectOption('operator');
  await admin.getByLabel('Topics', { exact: true }).fill('none-*');
  await admin.getByLabel('Group topics').fill('daily, monthly');
  await admin.getByRole('button', { name: 'Save' }).click();
  await page.getByRole('button', { name: 'Invoke method' }).waitFor();
  const { role, devices, topics, groupTopics } = await call('GET', 'users/mia');
  deepEqual({ role, devices, topics }, { role: 'operator', devices: GROUP, topics: ['none-*'] });
  deepEqual(groupTopics, ['daily', 'monthly']);
  deepEqual(
    (await buttons(page)).filter((name) => /^(Delete|Disable|Connection string)$/.test(name)),
    [],
  );
  deepEqual(await places(page), offered);
  const job = {
    type: 'scheduleUpdateTwin',
    updateTwin: { properties: { desired: { pace: 2 } } },
    queryCondition: "deviceId != ''",
    maxExecutionTimeInSeconds: 60,
  };
  await call('PUT', 'jobs/grouped', job, { home, token: secret });
  await tour('jobs/grouped', 'jobs?do=create', 'updates/campaigns?do=create');
  await open(page, 'telemetry');
  await page.locator('main .rows').getByText('milan-1').first().click();
  await page.getByText('Stored in the log').waitFor();
  deepEqual(page.refused, []);
  await open(page, 'devices');
  equal(await page.getByRole('button', { name: 'Create device' }).count(), 0);

  await call('PATCH', 'twins/milan-1', { tags: { plant: 'rome' } });
  await until(
    async () => /No device matches your group/.test(await page.innerText('main')),
    'the device leaves the list',
  );
}, 600_000);

test('the form shows the warnings about a group', async (t) => {
  t.after(() => call('DELETE', 'users/wanda'));
  await call('POST', 'users', { name: 'wanda', role: 'viewer', devices: GROUP });
  const page = await visit('#/users');
  await page.route('**/api/v1/users/wanda', async (route) => {
    const response = await route.fetch();
    await route.fulfill({
      response,
      json: { ...(await response.json()), warnings: ['an action can write the tag plant'] },
    });
  });
  await page.getByRole('button', { name: 'Edit: wanda' }).click();
  await page.getByRole('button', { name: 'Save' }).click();
  await page.getByText('Warning for wanda: an action can write the tag plant').waitFor();
});
