import { deepEqual, equal, match } from 'node:assert/strict';
import { isMessage, testOf } from '../../../console/web/screens/routes-message.js';
import { bodyHints, hasJSONBody, propertyFlags } from '../../../console/web/screens/routes-hints.js';
import { accessible, call, go, stranger, test, toggleCommands, visit } from '../console.js';
import { eventually, mock, until } from '../mock.js';

/** @typedef {import('../mock.js').Handler} Handler */

/** A page of a node that answers as the test wants. @param {import('node:test').Test} t @param {string} place @param {Record<string, Handler>} routes */
async function mocked(t, place, routes) {
  const node = await mock({ 'GET status': (_, a) => a.json({ hub: 'h', version: '1', node: 'n', started: new Date().toISOString(), hostnames: [], listeners: {} }), ...routes });
  t.after(node.close);
  const page = await stranger('#0123456789abcdef', { from: node.url });
  await page.waitForSelector('header.frame');
  await go(page, place);
  return { node, page };
}

test('a record of the device log becomes the message that is tested', () => {
  const record = { topic: 'h.device-log', partition: 1, offset: 2, timestamp: '', key: 'd1', value: { t: 21.5 }, headers: { props: '%24.ct=application%2Fjson&%24.ce=utf-8&room=b%2F2&a+b=50%&%24.nobody=1', gen: '7' } };
  const message = testOf(record);
  deepEqual({ ...message.properties }, { room: 'b/2', 'a+b': '50%' });
  deepEqual(message.systemProperties, { contentType: 'application/json', contentEncoding: 'utf-8', connectionDeviceGenerationId: '7' });
  equal(message.body, '{"t":21.5}');
  equal(isMessage(record), true);
  equal(isMessage({ ...record, headers: { kind: 'connected' } }), false);
  equal(testOf({ ...record, value: 'AAEC', encoding: 'base64' }).body, '');
});

test('a route is tried on the newest messages, applied, and deleted by its name', async () => {
  const page = await visit('#/routes');
  await page.getByRole('columnheader', { name: 'Matches in last 20 messages' }).waitFor();
  await accessible(page);
  await page.keyboard.press('n');
  const form = page.getByLabel('Route', { exact: true });
  await form.getByLabel('Name', { exact: true }).fill('warm');
  await form.getByLabel('Endpoints', { exact: true }).fill('topic:warm');
  await form.getByLabel('Condition', { exact: true }).fill('$body.humidity >');
  await form.locator('.marks li, .problem').first().waitFor();
  await form.getByLabel('Condition', { exact: true }).fill('$body.humidity > -300');
  await form.getByText('Matches 20 of the last 20 messages').waitFor();
  await accessible(page);
  await form.getByRole('button', { name: 'Apply', exact: true }).click();
  await page.getByLabel('Routes').getByText('topic:warm', { exact: true }).waitFor();
  equal((await call('GET', 'routing')).routes.find((/** @type {any} */ r) => r.name === 'warm').condition, '$body.humidity > -300');
  await page.getByRole('button', { name: 'warm', exact: true }).click();
  await form.getByRole('button', { name: 'Delete', exact: true }).click();
  await page.getByRole('dialog').waitFor();
  await page.keyboard.type('warm');
  await page.keyboard.press('Enter');
  await until(async () => !(await call('GET', 'routing')).routes.some((/** @type {any} */ r) => r.name === 'warm'), 'the end of the route');
});

test('system events are turned on and off', async () => {
  const page = await visit('#/routes');
  for (const word of ['on', 'off']) {
    await page.getByRole('button', { name: `Turn ${word} system events` }).click();
    await page.getByRole('dialog').getByRole('button', { name: `Turn ${word}`, exact: true }).click();
    await page.getByText(`System events are ${word}:`).waitFor();
    equal((await call('GET', 'routing')).systemEvents, word === 'on');
  }
});

test('twin activity is turned on and off', async () => {
  const page = await visit('#/routes');
  for (const word of ['on', 'off']) {
    await page.getByRole('button', { name: `Turn ${word} twin activity` }).click();
    await page.getByRole('dialog').getByRole('button', { name: `Turn ${word}`, exact: true }).click();
    await page.getByText(`Twin activity is ${word}:`).waitFor();
    equal((await call('GET', 'routing')).twinActivity, word === 'on');
  }
});

test('a webhook shows how far it is behind', async (t) => {
  const { page } = await mocked(t, '#/routes', {
    'GET routing': (_, a) => a.json({
      fallback: false, routes: [], enrichments: [], messages: {}, webhooks: [{ name: 'pager', url: 'https://127.0.0.1/…', state: 'retrying', cause: '503 <b>closed</b>', lag: 812, deadLetters: 3 }],
      endpoints: [{ name: 'webhook:pager', copies: 900, waiting: 812, oldest: new Date(Date.now() - 125_000).toISOString() }],
    }),
    'GET topics/h.device-log/records': (_, a) => { a.status(200); a.raw.end(); },
  });
  const row = page.getByRole('row', { name: /webhook:pager/ });
  await row.getByText('812', { exact: true }).waitFor();
  match(await row.innerText(), /2 min \d+ s/);
  match(await row.innerText(), /retrying: 503 <b>closed<\/b>/);
  await page.getByText('None (messages are dropped)').waitFor();
});

test('partitions have their owner, lag and what follows if it dies', async () => {
  const page = await visit('#/nodes');
  await page.getByRole('heading', { name: /^1 node/ }).waitFor();
  await page.getByRole('row', { name: /After a restart, the owner recovers/ }).first().waitFor();
  await accessible(page);
});

test('keys show when asked for, and leave with the page', async () => {
  await call('PUT', 'policies/shown', { permissions: ['RegistryRead'] });
  const page = await visit('#/access');
  await page.getByRole('button', { name: 'shown', exact: true }).click();
  equal(await page.getByText('SharedAccessKey=').count(), 0);
  await page.getByRole('button', { name: 'Copy the primary' }).click();
  await page.getByText('Copied the primary connection string of shown').waitFor();
  const before = await page.evaluate(() => navigator.clipboard.readText());
  match(before, /SharedAccessKeyName=shown;SharedAccessKey=/);
  equal(await page.getByText('SharedAccessKey=').count(), 0);
  await page.getByRole('button', { name: 'Show the primary' }).click();
  await page.getByText(before).waitFor();
  await accessible(page);
  await page.getByRole('button', { name: 'Rotate the primary key' }).click();
  await page.getByRole('dialog').waitFor();
  await page.keyboard.type('shown');
  await page.keyboard.press('Enter');
  await page.getByText('shown has a new primary key').waitFor();
  await eventually(async () => equal(await page.getByText(before).count(), 0));
  equal((await call('GET', 'connection-string?policy=shown')).connectionString === before, false);
  await call('DELETE', 'policies/shown');
});

test('rules that shut the user out are set only after a warning', async () => {
  const page = await visit('#/access');
  const rules = page.getByLabel('Rules, one per line');
  await rules.fill('reject 0.0.0.0/0 service');
  await page.getByRole('button', { name: 'Save rules' }).click();
  await page.getByRole('dialog').getByText('These rules block your own address').waitFor();
  await page.keyboard.press('Escape');
  deepEqual((await call('GET', 'ip-filter')).rules, []);
  equal(await rules.inputValue(), 'reject 0.0.0.0/0 service');
  await rules.fill('accept 127.0.0.0/8\nreject 10.0.0.0/8 devices');
  await page.getByRole('button', { name: 'Save rules' }).click();
  await until(async () => (await call('GET', 'ip-filter')).rules.length === 2, 'the rules');
  await call('PUT', 'ip-filter', { rules: [] });
});

test('the audit trail says who did what, and its filter is in the address', async () => {
  const page = await visit('#/audit'), id = `audited-${Date.now()}`;
  await call('PUT', `devices/${id}`, {});
  await page.getByRole('row', { name: `admin created or updated ${id}` }).waitFor();
  await page.getByLabel('Device', { exact: true }).fill(id);
  await page.getByText('1 change', { exact: true }).waitFor();
  match(page.url(), /device=audited-/);
  await page.getByRole('row', { name: id }).click({ position: { x: 20, y: 10 } });
  await page.getByLabel('Change details').getByText('token').waitFor();
  await accessible(page);
});

test('the audit log says what happened to an enrollment, and links to the enrollment', async (t) => {
  const page = await visit('#/audit'), path = `enrollments/audited-${Date.now()}`;
  await call('PUT', path, { attestation: { type: 'symmetricKey' } });
  t.after(() => call('DELETE', path));
  // A person's press lasts for some frames, in which the link must stay under the pointer.
  await page.getByRole('row', { name: `admin created ${path}` }).getByRole('link').click({ delay: 200 });
  await page.getByRole('heading', { name: /^Individual enrollment\s*audited-/ }).waitFor();
});

test('at 390 px, the pools show their usage', async () => {
  const page = await visit('#/pools', { width: 390 });
  await page.getByRole('row', { name: /^console-pages \d+ of \d+ used/ }).waitFor();
});

test('figures go back two days, and one can be looked at alone', async () => {
  const page = await visit('#/metrics');
  await page.getByText('one value every 5 seconds').waitFor();
  await page.getByRole('button', { name: '2 days' }).click();
  await page.getByText('one value per minute').waitFor();
  await page.getByRole('button', { name: 'Memory' }).click();
  await eventually(() => match(page.url(), /span=48h&figure=memory/));
  await toggleCommands(page);
  await page.getByText('gemello metrics memory --since 48h').waitFor();
  await accessible(page);
});

test('dead letters stand by reason, and stay in place while one reads them', async (t) => {
  const { node, page } = await mocked(t, '#/dead-letters', {});
  const stream = await until(() => node.streams.find((s) => Object.values(s.follow).some((f) => f.topic === 'h.dead-letter')), 'the stream');
  let offset = 0;
  const send = (/** @type {string} */ reason, /** @type {string} */ key) => stream.send('dead-letters', { topic: 'h.dead-letter', partition: 0, offset: offset++, timestamp: new Date(Date.now() + offset).toISOString(), key, value: { reason, detail: `why ${key}`, payload: '<script>alert(1)</script>' } });
  stream.send('dead-letters', { end: true });
  await page.getByText('There are no dead letters').waitFor();
  send('row_error', 'first');
  send('ts_invalid', 'second');
  await page.getByRole('row', { name: /why second/ }).click();
  await page.getByLabel('Record details').getByText('<script>alert(1)</script>').waitFor();
  send('ts_invalid', 'third');
  await page.getByRole('button', { name: 'Show 1 new record' }).waitFor();
  equal(await page.getByRole('row', { name: /why third/ }).count(), 0);
  await page.getByRole('button', { name: 'Show 1 new record' }).click();
  await page.getByRole('row', { name: /why third/ }).waitFor();
  await page.getByRole('button', { name: 'row_error' }).click();
  await until(async () => await page.getByRole('row', { name: /why second/ }).count() === 0, 'the filter');
  match(page.url(), /reason=row_error/);
  await accessible(page);
});

test('what the hub can’t do says so in its place', async (t) => {
  /** @type {Handler} */
  const missing = (_, a) => a.json({ error: { code: 'NotImplemented', message: 'a party is missing', trackingId: 'x1' } }, 501);
  const { page } = await mocked(t, '#/nodes', Object.fromEntries(['routing', 'cluster', 'policies', 'ip-filter', 'audit', 'metrics', 'files', 'sinks'].map((p) => [`GET ${p}`, missing])));
  await page.locator('.sidebar summary', { hasText: 'Security' }).click();
  for (const name of ['Nodes', 'Routes', 'Access', 'Sinks', 'Webhooks of routes', 'Files', 'Audit log', 'Metrics']) {
    await page.getByRole('link', { name, exact: true }).click();
    await page.getByText('This hub does not support this feature').first().waitFor();
  }
});

test('a node that is gone and a node without the log are shown, with what to do', async (t) => {
  const member = { weight: 1, partitions: [], copies: [], links: 1, connections: 0 };
  const { page } = await mocked(t, '#/nodes', { 'GET cluster': (_, a) => a.json({
    members: [{ ...member, node: 'a', process: 'a-1', asked: true }, { ...member, node: 'b', process: 'b-1', noLog: true }],
    absent: [{ node: 'c', process: 'c-1', state: 'gone', since: '2026-01-02T03:04:05Z' }],
    partitions: [{ partition: 0, owner: 'c-1', state: 'abandoned', lag: { devices: 0, pipelines: 0 }, copies: [] }],
  }) });
  await page.getByText('gemello node forget c', { exact: true }).waitFor();
  match(await page.innerText('[aria-label=Nodes]'), /3 nodes.*1 offline.*cannot reach the log.*Offline since/s);
  await page.getByText('c abandoned').waitFor();
});

test('only plain names that no message has as a property get the hint at $body', () => {
  const hinted = (/** @type {string} */ condition) => bodyHints(condition, [{ deviceId: 'd', properties: { Level: '1' } }]).map((m) => m.suggestion);
  deepEqual(hinted('temperature > 22 and gps.lat < 1e3'), ['$body.temperature', '$body.gps.lat']);
  deepEqual(hinted(`as_number(level) > 2 OR NOT $body.a[0].b IN ['x y', "z"] AND $dt-subject = 'it\\'s so' AND [[a b]] = true`), []);
  equal(hasJSONBody({ deviceId: 'd', systemProperties: { contentType: 'application/json; charset=UTF-8' } }), true);
  equal(hasJSONBody({ deviceId: 'd', systemProperties: { contentType: 'application/json' } }), false);
  deepEqual(propertyFlags({ deviceId: 'd', properties: { a: 'b=c,d' } }), ['--system', 'contentType=', '--property', '"a=b=c,d"']);
});

test('a route condition without $body gets a hint that fixes it', async () => {
  const page = await visit('#/routes?route=new'), form = page.getByLabel('Route', { exact: true }), condition = form.getByLabel('Condition', { exact: true });
  await condition.fill('humidity > -300');
  await form.getByText('Matches 0 of the last 20 messages').waitFor();
  await form.getByRole('button', { name: 'Use $body.humidity' }).click();
  await eventually(async () => equal(await condition.inputValue(), '$body.humidity > -300'));
  await form.getByText('Matches 20 of the last 20 messages').waitFor();
  await form.locator('.marks li').waitFor({ state: 'detached' });
});

test('the route test warns about a message without a JSON content type, and its command supplies none', async (t) => {
  const route = { name: 'hot', condition: '$body.temperature > 30', endpoints: ['events'] };
  const { page } = await mocked(t, '#/routes?route=hot', {
    'GET routing': (_, a) => a.json({ fallback: true, routes: [route], enrichments: [], messages: {}, webhooks: [], endpoints: [] }),
    'GET topics/h.device-log/records': (_, a) => a.json({ topic: 'h.device-log', partition: 0, offset: 1, timestamp: new Date().toISOString(), key: 'd1', value: { temperature: 35 } }),
    'POST routing/test': (_, a) => a.json({ result: 'no route matched', routes: [{ ...route, matched: false, reason: 'the condition is undefined' }], copies: [] }),
  });
  await page.getByText('The body of this message is not marked as JSON').waitFor();
  await page.getByText('The body of 1 recent message is not marked as JSON').waitFor();
  await toggleCommands(page);
  await page.getByText('route test --device d1 --system contentType= --body').waitFor();
});
