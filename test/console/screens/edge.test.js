// An edge gateway, as the hub's console and the gateway's own console show it.
import { deepEqual, equal, match, ok } from 'node:assert/strict';
import { accessible, go, test, visit } from '../console.js';
import { startGateway } from '../gateway.js';
import { eventually } from '../mock.js';
import { own } from '../own.js';
import { settled } from '../states.js';

const fact = (page, title, text) =>
  page.locator(`dt:text-is("${title}") + dd`, { hasText: text }).waitFor();
const row = (page, name, text) =>
  page.locator('section.sheet tr', { hasText: name }).filter({ hasText: text }).first().waitFor();

test('the page of an edge device follows its gateway', async (t) => {
  const hub = await own(t, { embedded: true });
  const device = await hub.call('PUT', 'devices/gw1', { capabilities: { iotEdge: true } });
  await hub.call('PUT', 'devices/pump', { deviceScope: device.deviceScope });
  const modules = { copy: { type: 'pipeline', settings: { query: 'SELECT * INTO a FROM b' } } };
  await hub.call('PUT', 'devices/gw1/deployment', {
    modulesContent: { $edgeAgent: { 'properties.desired': { schemaVersion: '1.1', modules } } },
  });

  const page = await visit('#/devices/gw1', {}, hub);
  await fact(page, 'Connection', 'Never connected');
  await fact(page, 'Module deployment', 'is waiting for the gateway');
  await row(page, 'pump', 'Offline');

  const gateway = await startGateway(t, hub, device.authentication.symmetricKey.primaryKey);
  await fact(page, 'Module deployment', 'is applied');
  await fact(page, 'Backlog', '0 messages');
  await row(page, 'copy', 'running');
  // The agent logs a start after it has changed the module's state, and each click reads once.
  await eventually(async () => {
    await page.getByRole('button', { name: 'Show the logs of edgeAgent' }).click();
    match(await page.textContent('section:has-text("Logs of edgeAgent") pre'), /copy/);
  });
  await accessible(page);

  const local = await visit('#/overview', {}, gateway);
  await fact(local, 'Hub', 'Connected');
  await row(local, 'copy', 'running');
  // The gateway offers no page that only a hub can serve, and no change to its copies of devices.
  const places = await local.locator('.sidebar li a').evaluateAll((all) => all.map((a) => a.hash));
  ok(places.includes('#/devices') && !places.includes('#/jobs'), places.join());
  ok(!places.includes('#/updates') && !places.includes('#/sql'), places.join());
  ok(!places.includes('#/alarms'), places.join());
  for (const place of [...places, '#/devices/pump']) {
    await go(local, place);
    await settled(local);
    deepEqual(await local.locator('.problem').allInnerTexts(), [], place);
    const changes = local.getByRole('button', { name: /^(Create device|Delete|Send message)$/ });
    equal(await changes.count(), 0, place);
  }
  await local.close();

  await gateway.kill();
  await fact(page, 'Connection', /Silent since \d\d:\d\d/);
});
