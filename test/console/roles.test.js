// The console shows each user only what the user's role allows.
import { deepEqual, equal, match, ok } from 'node:assert/strict';
import { readFileSync, readdirSync } from 'node:fs';
import { call, go, test, visit } from './console.js';
import { until } from './mock.js';
import { lagging, screens, settled, suspended } from './states.js';
import { createUser, signIn, visitAs } from './users.js';

/** The controls and shortcuts that change only what is shown. All others fail the viewer's test. */
const HARMLESS = new RegExp(
  `^(${[
    'Copy (command|link$|code|value)',
    'Download (CSV|JSON Lines|Parquet|(device-)?ca.pem|as JSON Lines)',
    'Query with SQL',
    'Axis',
    'Show',
    'View',
    'Reset the chosen',
    'Choose columns',
    'Refresh',
    'Load history',
    'Back to now',
    'Earlier',
    'Later',
    'Zoom out',
    'Full screen',
    'Print',
    'Try again',
    'Find',
    'Filter',
    'Condition',
    'Name starts with',
    'Check one group key',
    'Order of',
    'Sort by',
    'File format',
    'Download$',
    'Devices by',
    'Pipeline$',
    'Records to show',
    'Field to chart',
    'Value',
    'Statistic',
    'Group by',
    'Time',
    'From',
    'To$',
    'Since',
    'Chart',
    'Device$',
    'User$',
    'key: (go to|show|view|search|select the (next|previous|window)|open the selected|edit the (filter|SQL query)|(run|cancel) the query|pause|filter)',
  ].join('|')})`,
  'i',
);

/** Returns the names of the controls on the screen, and the descriptions of its shortcuts. */
function controls(page) {
  return page.evaluate(() => {
    const all = document.querySelectorAll(
      ':is(main, dialog) :is(button, input, select, textarea, a.button, a[href*="do="])',
    );
    // Toggle buttons and the lists of groups select among views of the data. So do the
    // variables of a dashboard. The editor of the SQL screen only reads, and so does a map. A viewer
    // sees the controls of devices, but disabled.
    const named = [...all].filter(
      (e) =>
        !e.matches(
          '[aria-pressed], .groups .list input, [name^=var-], main.sql [aria-label=Editor] *, .map button, .control :disabled',
        ),
    );
    const nameOf = (e) =>
      e.ariaLabel ?? (/^(Show|Sort by)/.test(e.title) ? e.title : (e.labels?.[0] ?? e).textContent);
    document.querySelector('header .shortcuts').click();
    const help = document.querySelector('dialog[aria-label="Keyboard shortcuts"]');
    const keys = [...help.querySelectorAll('dd')].map((what) => `key: ${what.textContent}`);
    help.close();
    help.remove();
    return [...named.map((e) => nameOf(e).trim()), ...keys];
  });
}

/** Opens a screen, and returns its controls that may change something. */
async function changing(page, place) {
  await go(page, `#/${place}`);
  await page.evaluate(() => new Promise((resolve) => requestAnimationFrame(resolve)));
  await settled(page);
  return [...new Set((await controls(page)).filter((name) => !HARMLESS.test(name)))];
}

const links = (page, nav) => page.locator(`${nav} a`).allTextContents();

test('every operation that the console asks about exists', async () => {
  const { operations } = await call('GET', 'session');
  const web = new URL('../../console/web/', import.meta.url);
  const source = readdirSync(web, { recursive: true })
    .filter((name) => name.endsWith('.js'))
    .map((name) => readFileSync(new URL(name, web), 'utf8'))
    .join('\n');
  const asked = [...source.matchAll(/(?:\bmay\(|needs: )'(\w+)'/g)].map((m) => m[1]);
  ok(asked.length > 50);
  deepEqual(
    asked.filter((name) => !operations.includes(name)),
    [],
  );
});

test('a viewer finds no control that changes anything', async (t) => {
  // Later files share the node, and the suspended pipeline degrades its health.
  t.after(async () => {
    const kinds = 'sinks pipelines configurations routing/routes routing/enrichments devices';
    for (const kind of kinds.split(' ')) await call('DELETE', `${kind}/viewed`);
  });
  // Each of these gives some screen further controls.
  await Promise.all([
    lagging('viewed').then(() => call('POST', 'devices/viewed/commands', { body: 'queued' })),
    suspended('viewed'),
    call('PUT', 'sinks/viewed', { topic: 'temperature', files: 'viewed' }),
    call('PUT', 'configurations/viewed', {
      targetCondition: "tags.site = 'nowhere'",
      content: { deviceContent: { 'properties.desired.pace': 2 } },
    }),
    call('PUT', 'jobs/viewed', {
      type: 'scheduleDeviceMethod',
      cloudToDeviceMethod: { methodName: 'reboot' },
      queryCondition: "deviceId = 'viewed'",
      startTime: new Date(Date.now() + 3600_000).toISOString(),
      maxExecutionTimeInSeconds: 60,
    }),
    call('PATCH', 'routing', {
      routes: [
        { name: 'viewed', source: 'DeviceMessages', condition: 'false', endpoints: ['events'] },
      ],
      enrichments: [{ key: 'viewed', value: 'yes', endpoints: ['events'] }],
    }),
  ]);
  const places = Object.values({
    ...screens,
    lagging: 'devices/viewed?do=delete',
    suspended: 'pipelines/viewed',
    job: 'jobs/viewed',
    devices: 'devices?do=create',
    routes: 'routes?route=viewed',
    pipelines: 'pipelines?do=create',
    configuration: 'jobs?configuration=viewed',
    'no device': 'devices/nobody',
    'no pipeline': 'pipelines/nothing?do=edit',
  });
  const page = await visitAs(await createUser('vera', 'viewer'), '#/nowhere');
  match(await page.textContent('header .user'), /vera viewer/);
  const found = [];
  for (const place of places) {
    found.push(...(await changing(page, place)).map((name) => `${place}: ${name}`));
    equal(
      await page.locator('main .problem[data-status]').count(),
      0,
      `${place} shows a failed request`,
    );
  }
  deepEqual(found, []);
  deepEqual(page.refused, []);
  for (const [text, ...offers] of [
    ['delete viewed', 'search the manual'],
    ['call viewed reboot', 'search the manual'],
    ['cre', 'search for devices', 'search the manual'],
  ]) {
    await page.fill('.ask input', text);
    deepEqual(await page.locator('#field-list small').allTextContents(), offers);
  }
  await call('POST', 'jobs/viewed/cancel');
}, 600_000);

test('an operator changes devices, jobs and pipelines, but no keys or settings of the hub', async () => {
  const page = await visitAs(await createUser('otto', 'operator'), '#/nowhere');
  const device = await changing(page, 'devices/demo-0007');
  ok(device.includes('Delete') && device.includes('Invoke method'), device.join());
  ok(!device.includes('Connection string'));
  ok((await changing(page, 'jobs')).includes('key: Create a job'));
  ok((await changing(page, 'pipelines')).includes('New pipeline'));
  for (const place of [
    'overview',
    'results/temperature',
    'routes',
    'users',
    'access',
    'webhooks',
    'files',
    'sinks?do=create',
  ]) {
    deepEqual(
      (await changing(page, place)).filter(
        (name) =>
          !['Change retention', 'Add to dashboard', 'Create alarm rule'].includes(name) &&
          !/^(Acknowledge|Dismiss): /.test(name), // alarms and problems come and go
      ),
      [],
      place,
    );
  }
  const expected = [
    'Overview',
    'Alarms',
    'Devices',
    'Device types',
    'Provisioning',
    'Jobs',
    'Updates',
    'Telemetry',
    'Results',
    'Dashboards',
    'SQL',
    'MQTT',
    'Files',
    'Pipelines',
    'Routes',
    'Sinks',
    'Dead letters',
    'Nodes',
    'Topics',
    'Metrics',
    'Certificates',
  ];
  // The order depends on which places the shared node uses.
  deepEqual((await links(page, '.sidebar li')).sort(), expected.sort());
  deepEqual(page.refused, []);
});

test('a viewer with topics sees only those results, until the user is deleted', async () => {
  const page = await visitAs(await createUser('tina', 'viewer', ['temperature']), '');
  await page.waitForSelector('main.results .body a');
  deepEqual(await links(page, '.sidebar li'), ['Results', 'Dashboards', 'SQL', 'MQTT']);
  deepEqual(await links(page, '.sidebar details:not([open])'), ['SQL', 'MQTT']);
  deepEqual(await links(page, 'main .body'), ['temperature']);
  equal(await page.locator('.ask').count(), 0);
  for (const place of [
    'devices',
    'routes',
    'topics/temperature',
    'results/temperature/records',
    'results/temperature',
  ])
    deepEqual(await changing(page, place), [], place);
  deepEqual(await page.locator('main a').allTextContents(), ['Query with SQL']);
  deepEqual(page.refused, []);

  await call('DELETE', 'users/tina');
  match(await page.textContent('dialog.signin'), /Your session has ended/);
  // The next user gets the console of their own role, at the same address.
  await signIn(page, await createUser('adam', 'admin'));
  await page.getByRole('link', { name: 'New sink' }).waitFor();
  match(await page.textContent('header .user'), /adam/);
});

test('an admin creates a user, whose secret is shown once', async () => {
  const page = await visit('#/users');
  await page.getByRole('button', { name: 'New user' }).click();
  await page.getByLabel('Name').fill('admin');
  await page.getByRole('button', { name: 'Create' }).click();
  match(await page.textContent('main .problem'), /reserved/);
  await page.getByLabel('Name').fill('nina');
  await page.getByLabel('Topics').fill('temperature, sales-*');
  await page.getByRole('button', { name: 'Create' }).click();
  /** Reads the secret from its dialog, and closes the dialog. */
  async function secret() {
    const token = await page.textContent('dialog.once code');
    await page.getByRole('button', { name: 'Close' }).click();
    await until(async () => !(await page.content()).includes(token), 'the secret leaves the page');
    return { home: new URL(page.url()).origin, token };
  }
  const works = (as) => call('GET', 'session', undefined, as).catch(() => null);
  const first = await secret();
  deepEqual((await works(first)).topics.toSorted(), ['sales-*', 'temperature']);

  await page.getByRole('button', { name: 'Rotate secret: nina' }).click();
  await page.locator('dialog').getByRole('button', { name: 'Rotate secret', exact: true }).click();
  const second = await secret();
  equal((await works(second)).actor, 'nina');
  equal(await works(first), null);

  await page.getByRole('button', { name: 'Delete: nina' }).click();
  await page.fill('dialog input', 'nina');
  await page.keyboard.press('Enter');
  await page.getByRole('button', { name: 'Delete: nina' }).waitFor({ state: 'detached' });
  equal(await works(second), null);
});

test('an admin signs a user out, and finds the sign-in in the audit log', async (t) => {
  const secret = await createUser('sam', 'viewer');
  t.after(() => call('DELETE', 'users/sam'));
  await (await visitAs(secret, '')).close();
  const page = await visit('#/users');
  const end = page.getByRole('button', { name: 'End sessions: sam' });
  await end.click();
  await page.locator('dialog').getByRole('button', { name: 'End sessions', exact: true }).click();
  await end.waitFor({ state: 'detached' });
  const audit = await visit('#/audit?by=sign-ins&actor=sam');
  await audit.getByRole('row', { name: 'sam signed in: console role=viewer' }).waitFor();
});
