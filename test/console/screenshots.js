// Saves every screen, tab and main dialog as DIR/NAME-WIDTH-THEME.png.
//
//   test/console/run.sh --screenshots DIR [NAME ...]
//   CONSOLE_DATA=./data node test/console/screenshots.js DIR [NAME ...]
//
// The first form starts its own demo node. In the second, CONSOLE_DATA is the data directory of a
// running `gemello serve --demo`. The script adds devices, pipelines and jobs to the node, some of
// them faulty, so that each screen has something to show.
//
// SEED=0 leaves the demo unchanged. WIDTHS (default 1440,390) and THEMES (default light,dark) select variants.
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { browser, call, go, home, stranger, toggleCommands, visit } from './console.js';
import { startGateway } from './gateway.js';
import { own } from './own.js';
import { screens, seed, settled } from './states.js';
import { createUser, visitAs } from './users.js';

const [dir = 'shots', ...only] = process.argv.slice(2),
  { SEED, WIDTHS = '1440,390', THEMES = 'light,dark' } = process.env;
const wanted = (name) => !only.length || only.includes(name);
const cleanups = [],
  run = { after: (f) => cleanups.unshift(f) };

/** The address of each view. A view that needs a click also has the name of the button. */
const views = {
  ...screens,
  connect: 'overview?connect=demo-0001',
  'device-query': 'devices?query=SELECT deviceId, tags.site FROM devices',
  'sql-start': 'sql',
  'sql-lines':
    'sql?last=15m&query=SELECT deviceId, System.Timestamp() AS windowEnd, AVG(temperature) AS mean FROM devices GROUP BY deviceId, TumblingWindow(second, 10)',
  configuration: 'jobs?configuration=pace',
  enrollments: 'provisioning/enrollments',
  enrollment: 'provisioning/enrollments/lamp-1',
  group: 'provisioning/groups/lamps',
  image: 'updates/images/board/2.0',
  campaign: 'updates/campaigns/board-2',
  route: 'routes?route=hot',
  'topic-chart': 'topics/hot/chart',
  'late-records': 'dead-letters?topic=late',
  'create-device': ['devices', 'Create device'],
  'connection-string': ['devices/demo-0007', 'Connection string'],
  'delete-device': ['devices/demo-0007', 'Delete'],
  rename: ['devices/press-8', 'Rename'],
  'new-webhook': ['webhooks', /^New webhook/],
  'new-sensor-rule': ['mqtt/sensors', 'New sensor rule'],
  'type-form': ['types?do=create', 'Fill in a form'],
  'new-user': ['users', 'New user'],
  acknowledge: ['alarms', 'Acknowledge: overheated for press-8'],
  'alarm-trial': ['alarms/rules?do=edit&rule=damp', 'Try on past data'],
  wall: 'dashboards/fleet?wall=1',
  'new-panel': ['dashboards/fleet', 'Add panel'],
  'new-variable': ['dashboards/fleet?do=edit', 'Add variable'],
  'add-to-dashboard': ['results/temperature', 'Add to dashboard'],
  account: ['pipelines', /^Account/],
};

/** Pages of the manual, with their paths below /docs/. */
const manualPages = {
  docs: 'guides/use-the-console.md',
  'docs-index': '',
  'docs-search': 'search?q=add a viewer',
  'docs-no-results': 'search?q=xylophone',
};

/** Saves what a page shows, in each theme and width. */
async function save(page, name, { widths = WIDTHS, whole = true } = {}) {
  for (const width of widths.split(',').map(Number)) {
    const height = width > 1000 ? 900 : 844;
    await page.setViewportSize({ width, height });
    await page.waitForTimeout(1000); // live rows and charts fill
    const fullPage = whole && !(await page.locator('dialog, :popover-open').count());
    // A taller window, unlike a capture beyond the window, also extends the side bar.
    if (fullPage)
      await page.setViewportSize({
        width,
        height: await page.evaluate('document.documentElement.scrollHeight'),
      });
    for (const theme of THEMES.split(',')) {
      await page.emulateMedia({ colorScheme: theme });
      await page.evaluate(
        () => new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve))),
      );
      await page.screenshot({ path: join(dir, `${name}-${width}-${theme}.png`), fullPage });
    }
  }
}

/** Saves a screen of another user or node, and closes its page. */
async function saveOnce(page, name) {
  await settled(page);
  await save(page, name);
  await page.context().close();
}

async function saveViews() {
  const page = await visit('#/nowhere');
  for (const [name, target] of Object.entries(views).filter(([name]) => wanted(name))) {
    const [place, button] = [target].flat();
    await go(page, `#/${place}`);
    await settled(page);
    if (button) await page.getByRole('button', { name: button, exact: true }).click();
    await save(page, name);
    if (button) await page.keyboard.press('Escape');
  }
  if (wanted('drawer')) {
    await page.setViewportSize({ width: 390, height: 844 });
    await page.getByRole('button', { name: 'Menu', exact: true }).click();
    await save(page, 'drawer', { widths: '390' });
    await page.keyboard.press('Escape');
  }
  if (wanted('commands')) {
    await go(page, '#/devices/demo-0007');
    await settled(page);
    await toggleCommands(page);
    await save(page, 'commands');
  }
  for (const [name, path] of Object.entries(manualPages).filter(([name]) => wanted(name))) {
    await page.goto(`${home}/docs/${path}`);
    await save(page, name, { whole: false });
  }
  await page.context().close();
}

async function saveOtherUsers() {
  for (const [name, topics] of [['viewer'], ['limited-viewer', ['temperature']]]) {
    if (!wanted(name)) continue;
    const user = `${name}-${process.pid}`,
      secret = await createUser(user, 'viewer', topics);
    run.after(() => call('DELETE', `users/${user}`));
    await saveOnce(await visitAs(secret, ''), name);
  }
  if (wanted('site-operator')) {
    const user = {
      name: `site-${process.pid}`,
      role: 'operator',
      devices: "STARTSWITH(deviceId, 'press-')",
    };
    const { secret } = await call('POST', 'users', user);
    run.after(() => call('DELETE', `users/${user.name}`));
    await saveOnce(await visitAs(secret, ''), 'site-operator');
  }
  if (!wanted('sign-in')) return;
  const page = await stranger();
  await page.getByRole('dialog').waitFor();
  await save(page, 'sign-in');
}

async function saveOtherNodes() {
  if (!['empty', 'no-dashboards', 'gateway', 'edge-device'].some(wanted)) return;
  const hub = await own(run);
  if (wanted('empty')) await saveOnce(await visit('#/overview', {}, hub), 'empty');
  if (wanted('no-dashboards'))
    await saveOnce(await visit('#/dashboards', {}, hub), 'no-dashboards');
  const device = await hub.call('PUT', 'devices/gw1', { capabilities: { iotEdge: true } });
  await hub.call('PUT', 'devices/pump', { deviceScope: device.deviceScope });
  const gateway = await startGateway(run, hub, device.authentication.symmetricKey.primaryKey);
  if (wanted('gateway')) await saveOnce(await visit('#/overview', {}, gateway), 'gateway');
  if (wanted('edge-device')) await saveOnce(await visit('#/devices/gw1', {}, hub), 'edge-device');
}

mkdirSync(dir, { recursive: true });
try {
  if (SEED !== '0' && !(await call('GET', 'pipelines/plant').catch(() => null))) await seed();
  await saveViews();
  await saveOtherUsers();
  await saveOtherNodes();
} finally {
  await (await browser()).close();
  for (const cleanup of cleanups) await cleanup();
}
