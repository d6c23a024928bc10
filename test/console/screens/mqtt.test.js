// The MQTT screen. The demo node has no broker, so most tests share a node of their own.
import { deepEqual, equal, match, ok } from 'node:assert/strict';
import { after, before } from 'node:test';
import { accessible, expect, focused, go, stranger, test, visit } from '../console.js';
import { connectSubscriber } from '../device.js';
import { eventually, until } from '../mock.js';
import { own } from '../own.js';
import { signIn } from '../users.js';

const node = await own({ after }, { args: ['--mqtt.broker'] });
before(() => until(async () => !(await node.call('GET', 'mqtt')).problem, 'the broker'));

const publish = (topic, more) => node.call('POST', 'mqtt/publish', { topic, ...more });
const button = (page, name) => page.getByRole('button', { name, exact: true });
const selected = (page) => page.getByRole('region', { name: 'Selected topic' });
const shows = (locator, pattern) =>
  eventually(async () => match(await locator.innerText(), pattern));
const names = (page, ...wanted) =>
  eventually(async () => deepEqual(await page.locator('.tree .name').allTextContents(), wanted));

/** Creates a user, and connects a client as that user. */
async function subscriber(name, clientId, filters) {
  const { secret } = await node.call('POST', 'users', { name, role: 'operator' });
  return connectSubscriber(node, { name, password: secret, clientId, filters });
}

test('a hub without the broker says how to turn it on', async () => {
  const page = await visit('#/mqtt/clients');
  await shows(page.locator('main'), /The MQTT broker is off[^]*--mqtt\.broker/);
  equal(await page.locator('main nav').count(), 0);
});

test('the tree follows what the form publishes, and works by keyboard', async () => {
  const page = await visit('#/mqtt', {}, node);
  await shows(page.locator('main .empty'), /There are no retained or recent messages/);
  await page.getByLabel('Topic', { exact: true }).fill('tele/+');
  await button(page, 'Publish').click();
  expect(/400/);
  await shows(page.locator('main .problem'), /wildcard|\+/);
  await page.getByLabel('Topic', { exact: true }).fill('tele/plug/STATE');
  await page.getByLabel('Payload').fill('{"id":12345678901234567890,"a":[1,"x,{"],"b":{}}');
  await page.getByLabel('Retain').check();
  await button(page, 'Publish').click();
  await names(page, 'tele', 'plug', 'STATE');

  await page.getByRole('tree').focus();
  await page.keyboard.press('End');
  await eventually(async () =>
    equal(
      await page.textContent('.payload'),
      '{\n  "id": 12345678901234567890,\n  "a": [\n    1,\n    "x,{"\n  ],\n  "b": {}\n}',
    ),
  );
  await accessible(page);
  await page.keyboard.press('ArrowLeft'); // to the parent
  await page.keyboard.press('ArrowLeft');
  await names(page, 'tele', 'plug');
  const active = await page.getByRole('tree').getAttribute('aria-activedescendant');
  equal(await page.getAttribute(`#${active}`, 'aria-expanded'), 'false');
  await page.keyboard.press('ArrowRight');
  await page.keyboard.press('ArrowRight');

  // A passing message leaves the retained one in place, and the panel shows both.
  await publish('tele/plug/STATE', { body: `${'x'.repeat(300)}end` });
  await shows(selected(page), /xend[^]*Retained[^]*12345678901234567890/);
  await button(page, 'Publish here').click();
  await focused(page.getByLabel('Payload'));
  await button(page, 'Clear retained').click();
  await button(page, 'Clear').click();
  await shows(page.getByRole('treeitem').last(), /\(cleared\)/);
  deepEqual((await node.call('GET', 'mqtt/topics?retained=true')).topics, []);

  await page.getByLabel('Topic', { exact: true }).fill('tele/plug/STATE');
  await page.getByLabel('Format').selectOption('hex');
  await page.getByLabel('Payload').fill('00 ff 41');
  await button(page, 'Publish').click();
  await shows(selected(page), /00 ff 41 +\.\.A[^]*Binary, 3 B/);

  await publish('odd//<img src=x>\u202e', { body: '<script>alert(1)</script>\u001b[2J' });
  await shows(page.getByRole('tree'), /empty level[^]*<img src=x>‹U\+202E›\s<script>.*␛\[2J/);
  equal(await page.locator('main :is(img, script)').count(), 0);
});

test('a tree of 10,000 topics draws only the rows in sight', async (t) => {
  const client = await subscriber('bulk', 'loader', ['none']);
  t.after(() => client.disconnect());
  for (let i = 0; i < 10_000; i++) client.retain(`many/t${i}`, String(i));
  const last = 'mqtt/topics?filter=many/t9999';
  await until(async () => (await node.call('GET', last)).topics.length, 'the last topic');
  const page = await visit('#/mqtt?filter=many/%23&topic=many/t5000', {}, node);
  await shows(page.locator('.finder small'), /^10,000 topics$/);
  const row = page.getByRole('treeitem', { selected: true });
  equal(await row.getAttribute('aria-posinset'), '5001');
  await page.getByRole('tree').press('End');
  await shows(row, /t9999/);
  ok((await page.getByRole('treeitem').count()) < 50);
});

test('clients show their subscriptions, and a session can be deleted', async () => {
  await node.call('PUT', 'devices/plug', {});
  const { primaryKey } = (await node.call('GET', 'devices/plug')).authentication.symmetricKey;
  const plug = await connectSubscriber(node, {
    name: 'plug',
    password: primaryKey,
    filters: ['cmnd/plug/#'],
  });
  (await subscriber('node-red', 'flow-1', ['stat/#'])).disconnect();
  const page = await visit('#/devices/plug', {}, node);
  await page.getByRole('link', { name: 'MQTT client' }).click();
  const rows = page.locator('main.mqtt tbody');
  await shows(rows, /^device plug[^]*Connected[^]*cmnd\/plug\/# QoS 1\sWill: plug\/state/);
  equal(await rows.locator('tr').count(), 1);
  await button(page, 'Show all clients').click();
  await shows(rows, /user node-red \(flow-1\)\s+Offline/);
  await accessible(page);
  await page.getByLabel('Find clients').fill('cmnd/');
  await eventually(async () => equal(await rows.locator('tr').count(), 1));
  await button(page, 'Delete session: plug').click();
  await button(page, 'Delete session').click();
  await shows(page.locator('main .empty'), /No clients match/);
  await until(() => plug.closed, 'the end of the connection');
});

test('a viewer with topics sees what a rule gives, for as long as the rule exists', async () => {
  const { secret } = await node.call('POST', 'users', {
    name: 'vi',
    role: 'viewer',
    topics: ['t'],
  });
  const viewer = await stranger('#/mqtt', { from: node.home });
  await signIn(viewer, secret);
  await shows(viewer.locator('main .empty'), /that you may read/);
  deepEqual(await viewer.locator('main :is(nav a, button):visible').allTextContents(), [
    'Topics',
    'Filter',
  ]);

  const page = await visit('#/mqtt/rules', {}, node);
  await button(page, 'New rule').click();
  await page.getByLabel('Applies to').selectOption('user');
  await page.getByLabel('User name').fill('vi');
  await page.getByLabel('May subscribe to').fill('open/#\nalso');
  await accessible(page);
  await button(page, 'Add rule').click();
  await shows(
    page.locator('tbody'),
    /user vi\s+Dependencies\s+Nothing\s+(open\/#\salso|also\sopen\/#)/,
  );
  await publish('closed/a', { body: '1' });
  await eventually(async () => {
    await publish('open/a', { body: '2' });
    deepEqual(await viewer.locator('.tree .name').allTextContents(), ['open', 'a']);
  });

  await page.getByRole('button', { name: /^Revoke rule/ }).click();
  await button(page, 'Revoke').click();
  await shows(page.locator('main .empty'), /There are no rules/);
  await eventually(async () => {
    const as = { headers: { authorization: `Bearer ${secret}` } };
    deepEqual((await (await fetch(`${node.home}/api/v1/mqtt/topics`, as)).json()).topics, []);
  });
  await go(viewer, '#/mqtt/clients');
  await shows(viewer.locator('main .empty'), /no section “clients”/);
});
