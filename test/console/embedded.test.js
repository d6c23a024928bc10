// What a binary has embedded: the modules joined into scripts. Without EMBEDDED=1, the other tests load them one by one.
import { deepEqual, equal } from 'node:assert/strict';
import { expect, go, test, visit } from './console.js';
import { own } from './own.js';
import { screens, settled } from './states.js';

test('every screen opens from one script or on demand, and the browser asks nobody but the node', async (t) => {
  const n = await own(t, { embedded: true }), page = await visit('#/overview', {}, n), asked = /** @type {string[]} */ ([]);
  page.on('request', (r) => asked.push(r.url()));
  await page.reload();
  await settled(page);
  const scripts = () => asked.filter((url) => /\.js\b/.test(url)).map((url) => url.slice(n.home.length));
  deepEqual(scripts(), ['/theme.js', '/console.js']);

  // A screen that is loaded on demand can be loaded again after a failure.
  expect(/Cannot load this page/);
  await page.route('**/screens/*', (route) => route.abort(), { times: 1 });
  await page.locator('.sidebar summary', { hasText: 'More' }).click();
  await page.getByRole('link', { name: 'Provisioning' }).click();
  await page.locator('.problem', { hasText: 'Cannot load this page' }).getByRole('button', { name: 'Try again' }).click();
  await page.locator('main.provisioning h1').waitFor();

  for (const place of Object.values(screens)) {
    await go(page, `#/${place}`);
    await settled(page);
    equal(await page.locator('main h1').count(), 1, place);
  }
  deepEqual(asked.filter((url) => !url.startsWith(`${n.home}/`)), []);
  const onDemand = ['provisioning', 'provisioning', 'device-download', 'device-corrections', 'device-erase', 'types', 'imports', 'telemetry', 'alarms', 'alarms-rules', 'pipelines', 'pipeline-edit', 'results', 'topics', 'result-code', 'sql', 'mqtt', 'sensors', 'dashboards', 'dashboard', 'builder', 'jobs', 'updates', 'routes', 'webhooks', 'sinks', 'users', 'files', 'nodes', 'access', 'certificates', 'audit', 'metrics', 'pools', 'dead-letters'];
  deepEqual(scripts().slice(2), onDemand.map((name, i) => `/screens/${name}.js?${i}`));
}, 300_000);
