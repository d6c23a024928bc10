// The side bar, its drawer, and the addresses that lead to its places.
import { deepEqual, equal, match } from 'node:assert/strict';
import { accessible, call, focused, go, openAccount, test, visit } from '../console.js';
import { eventually, until } from '../mock.js';
import { settled } from '../states.js';

const link = (page, name) => page.getByRole('link', { name, exact: true });

/** Waits for an address, and for the place and the tab that are marked as current. */
const isAt = (page, address, ...marked) =>
  eventually(async () => {
    equal(new URL(page.url()).hash, `#/${address}`);
    deepEqual(await page.locator('[aria-current="page"]').allTextContents(), marked);
  });

test('every released address opens its screen, with its parameters', async () => {
  const page = await visit('#/nowhere');
  for (const [from, to, ...marked] of [
    ['hub', 'routes', 'Routes'],
    ['hub/routes?route=new', 'routes?route=new', 'Routes'],
    ['hub/webhooks', 'webhooks', 'Sinks', 'Webhooks of routes'],
    ['webhooks?do=create', '', 'Sinks', 'Webhooks of routes'],
    [
      'hub/sinks?do=create&topic=a',
      'sinks?do=create&topic=a',
      'Sinks',
      'Sinks of topics and alarms',
    ],
    ['hub/dead-letters?topic=late', 'dead-letters?topic=late', 'Dead letters'],
    ['hub/files?prefix=a%2F', 'files?prefix=a%2F', 'Files'],
    ['hub/access', 'access', 'Access'],
    ['hub/users', 'users', 'Users'],
    ['hub/partitions', 'nodes', 'Nodes'],
    ['hub/figures?span=2h', 'metrics?span=2h', 'Metrics'],
    ['hub/audit?actor=admin', 'audit?actor=admin', 'Audit log'],
    ['overview?pipeline=temperature', 'pipelines?pipeline=temperature', 'Pipelines'],
    ['hub/pools', 'pools', 'Pools'],
    ['results/gemello.events?last=15m', 'telemetry/chart?last=15m', 'Telemetry', 'Chart'],
    ['results/temperature', '', 'Results', 'Chart'],
    ['topics/temperature', '', 'Topics', 'Records'],
    ['telemetry', '', 'Telemetry', 'Messages'],
  ]) {
    await go(page, `#/${from}`);
    await isAt(page, to || from, ...marked);
    await settled(page);
    deepEqual(await page.locator('main .problem').allTextContents(), [], from);
  }

  await go(page, '#/hub/users');
  await isAt(page, 'users', 'Users');
  await page.goBack();
  await isAt(page, 'telemetry', 'Telemetry', 'Messages');

  const bookmark = new URL('#/hub/partitions', page.url()).href;
  await page.goto('about:blank');
  await page.goto(bookmark);
  await isAt(page, 'nodes', 'Nodes');
  await go(page, '#/hub/constructor');
  match(await page.textContent('main .problem'), /no page named “constructor”/);
});

test('Results has only what pipelines write, and its tabs stay in Results', async (t) => {
  const route = {
    name: 'raw',
    source: 'DeviceMessages',
    condition: "$connectionDeviceId = 'demo-0001'",
    endpoints: ['topic:raw'],
    enabled: true,
  };
  await call('PATCH', 'routing', { routes: [route] });
  t.after(() => call('DELETE', 'routing/routes/raw'));
  await until(() => call('GET', 'topics/raw').catch(() => null), 'the topic of the route');
  const page = await visit('#/results');
  await link(page, 'temperature').waitFor();
  equal(await link(page, /^(raw|gemello\..*)$/).count(), 0);
  await link(page, 'temperature').click();
  await link(page, 'Records').click();
  await isAt(page, 'results/temperature/records', 'Results', 'Records');
  await page.fill('.ask input', 'n>0');
  await page.keyboard.press('Enter');
  await isAt(page, 'results/temperature/records?where=n%3E0', 'Results', 'Records');
  await go(page, '#/results/raw');
  await isAt(page, 'topics/raw/chart', 'Topics', 'Chart');
});

test('the keyboard skips the side bar, and every place has an icon and a shortcut', async () => {
  const page = await visit('#/audit', { height: 400 });
  await page.reload();
  await settled(page);
  await page.keyboard.press('Tab');
  await focused(page.getByRole('button', { name: 'Skip to content' }));
  const titles = await page.locator('.sidebar li').allTextContents();
  equal(await page.locator('.sidebar li path[d]').count(), titles.length);
  await page.setViewportSize({ width: 1440, height: 900 });
  await openAccount(page);
  await accessible(page);
  await page.getByRole('button', { name: 'Keyboard shortcuts' }).click();
  deepEqual(
    (await page.locator('dialog dd', { hasText: /^Go to/ }).allTextContents()).sort(),
    [...titles, 'Webhooks'].map((title) => `Go to ${title}`).sort(),
  );
});

test('on a phone, the side bar is a drawer that takes and returns the focus', async () => {
  const page = await visit('#/devices', { width: 390 });
  const menu = page.getByRole('button', { name: 'Menu', exact: true });
  const closed = () => page.locator('dialog.drawer').waitFor({ state: 'detached' });
  equal(await link(page, 'SQL').isVisible(), false);
  await menu.press('Enter');
  await focused(link(page, 'Devices'));
  await accessible(page);
  await page.keyboard.press('Escape');
  await focused(menu);

  await menu.press('Enter');
  await page.locator('summary', { hasText: 'Security' }).press('Enter');
  await link(page, 'Audit log').press('Enter');
  await focused(page.locator('main.audit'));
  await closed();

  await menu.click();
  await page.mouse.click(380, 400);
  await closed();

  await menu.click();
  await page.setViewportSize({ width: 1440, height: 900 });
  await closed();
  await link(page, 'SQL').waitFor();
});
