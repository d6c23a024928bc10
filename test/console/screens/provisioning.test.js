// Provisioning: enrollments are created in the console, and devices register over HTTPS.
import { deepEqual, doesNotMatch, equal, match, ok, rejects } from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { request } from 'node:https';
import { json } from 'node:stream/consumers';
import { after } from 'node:test';
import pki from '../../sdk/pki.js';
import { accessible, go, openAccount, test, visit } from '../console.js';
import { eventually, until } from '../mock.js';
import { own } from '../own.js';
import { settled } from '../states.js';
import { signIn } from '../users.js';

// The tests share a node of their own, because refusals would show in other files' tests.
const node = await own({ after });
const { idScope, hostName } = await node.call('GET', 'provisioning');

const sign = (key, text) =>
  createHmac('sha256', Buffer.from(key, 'base64')).update(text).digest('base64');

/** Registers a device as the SDKs do. Returns the outcome: `assigned`, `failed` or an HTTP status. */
async function register(id, key) {
  const resource = `${idScope}/registrations/${id}`;
  const expiry = Math.floor(Date.now() / 1000) + 3600;
  const signature = encodeURIComponent(sign(key, `${resource}\n${expiry}`));
  const authorization = `SharedAccessSignature sr=${resource}&sig=${signature}&se=${expiry}&skn=registration`;
  async function ask(method, below, body) {
    const url = `https://${node.info.listen.https[0]}/${resource}/${below}?api-version=2019-03-31`;
    const headers = { authorization, 'content-type': 'application/json' };
    const response = await new Promise((resolve, reject) => {
      request(url, { method, headers, rejectUnauthorized: false }, resolve)
        .on('error', reject)
        .end(body);
    });
    return { status: response.statusCode, ...(await json(response)) };
  }
  const { operationId, status } = await ask(
    'PUT',
    'register',
    JSON.stringify({ registrationId: id }),
  );
  if (!operationId) return status;
  return until(async () => {
    const { status } = await ask('GET', `operations/${operationId}`);
    return status !== 'assigning' && status;
  }, `the registration of ${id}`);
}

async function open(page, place) {
  await go(page, `#/${place}`);
  await settled(page);
}

const press = (page, name) => page.getByRole('button', { name, exact: true }).click();
const fact = (page, title) => page.locator(`dt:text-is("${title}") + dd`).first();

/** Presses a button, and returns the text that it copies. */
async function copied(page, name) {
  await page.evaluate('navigator.clipboard.writeText("")');
  await press(page, name);
  return until(() => page.evaluate('navigator.clipboard.readText()'), 'the clipboard');
}

async function confirm(page, typed) {
  if (typed) await page.fill('dialog input', typed);
  await page.locator('dialog button.go').click();
}

/** Checks the screen in both themes, and on a narrow screen. */
async function usable(page) {
  await accessible(page);
  await page.emulateMedia({ colorScheme: 'dark' });
  await accessible(page, ['color-contrast']);
  await page.emulateMedia({ colorScheme: 'light' });
  await page.setViewportSize({ width: 390, height: 844 });
  await eventually(async () =>
    equal(await page.evaluate('document.documentElement.scrollWidth'), 390, page.url()),
  );
  await page.setViewportSize({ width: 1440, height: 900 });
}

test('a new group lets a device register, and shows why other devices cannot', async () => {
  const page = await visit('#/provisioning', {}, node);
  await page.getByText('There are no enrollment groups yet').waitFor();
  equal(await copied(page, 'Copy value of ID scope'), idScope);

  // The keyboard is enough to create a group.
  await page.keyboard.press('n');
  await page.waitForFunction(() => document.activeElement.name === 'id');
  await page.keyboard.type('Sensors');
  await page.getByLabel('Initial tags').fill('{"site": "turin"}');
  await page.getByLabel('Group ID').press('Enter');
  await page.getByText('No device of this group has registered yet').waitFor();

  await page.getByLabel('Show the code for this registration ID').fill('sensor-1');
  const program = await copied(page, 'Copy code');
  ok(program.includes(`"${hostName}", "${idScope}"`), program);
  const key = /const key = "(.*)"/.exec(program)[1];
  const groupKey = await copied(page, 'Copy primary key');
  equal(key, sign(groupKey, 'sensor-1'));
  const shows = async (text) => (await page.content()).includes(text);
  ok(!(await shows(key)) && !(await shows(groupKey)), 'a key is shown without a request');
  await press(page, 'Show device key');
  await until(() => shows(key), 'the device’s key');
  await page.getByLabel('Show the code for this registration ID').fill('sensor-2');
  await until(async () => !(await shows(key)), 'the key of the previous device to go');

  await node.call('PUT', 'devices/taken', {});
  const outcomes = [
    register('sensor-1', key),
    register('taken', sign(groupKey, 'taken')),
    register('sensor-2', key),
  ];
  deepEqual(await Promise.all(outcomes), ['assigned', 'failed', 401]);
  const [assigned, failed] = await Promise.all(
    ['sensor-1', 'taken'].map((id) => node.call('GET', `registrations/${id}`)),
  );
  ok(assigned.allocationReason && failed.errorMessage);
  await page
    .getByRole('row', { name: /sensor-1 Assigned/ })
    .getByText(assigned.allocationReason)
    .waitFor();
  await page
    .getByRole('row', { name: /taken Failed/ })
    .getByText(failed.errorMessage)
    .waitFor();
  await usable(page);

  await page.getByRole('link', { name: 'Refused attempts' }).click();
  match(await page.getByRole('row', { name: /sensor-2/ }).innerText(), /key/);
  await usable(page);
  await open(page, 'overview');
  await page.getByText('The hub rejected client sensor-2 at its registration:').waitFor();

  // The device's page leads to the registration, and its requests bring no key into the browser.
  const identity = page.waitForResponse(/\/devices\/sensor-1\?/);
  await open(page, 'devices/sensor-1');
  ok(!(await (await identity).text()).includes(key));
  await page.getByRole('row', { name: /site.*turin/ }).waitFor();
  await eventually(async () => equal(await fact(page, 'Enrollment').innerText(), 'Group Sensors'));
  await fact(page, 'Registered as').getByRole('link').click();
  equal(await fact(page, 'Why this hub').innerText(), assigned.allocationReason);
  await press(page, 'Delete registration');
  await confirm(page, 'sensor-1');
  await page.waitForURL(/registrations$/);
  await rejects(node.call('GET', 'registrations/sensor-1'), /404/);

  await open(page, 'provisioning/groups/sensors');
  await press(page, 'Disable');
  await confirm(page);
  await fact(page, 'Status').getByText('Disabled').waitFor();
  equal(await register('sensor-1', key), 'disabled');
  await press(page, 'Enable');
  await fact(page, 'Status').getByText('Enabled').waitFor();
  equal(await register('sensor-1', key), 'assigned');
  await press(page, 'Delete');
  await confirm(page, 'sensors');
  await page.getByText('There are no enrollment groups yet').waitFor();
});

test('the form explains bad input, and stores every option', async () => {
  const page = await visit('#/provisioning/enrollments?do=create', {}, node);
  const sent = [];
  page.on('request', (r) => sent.push(r.postData() ?? ''));
  const refusedWith = async (text) => {
    await press(page, 'Create');
    await page.locator('main .problem').getByText(text).waitFor();
  };
  const choose = (label, content) =>
    page
      .getByLabel(label)
      .setInputFiles({ name: 'chosen', mimeType: 'text/plain', buffer: Buffer.from(content) });
  const [primary, secondary] = [pki.certificate('meter-1'), pki.certificate('meter-1')];
  const evil = '<img src=x onerror=alert(1)>\u202e';

  await page.getByLabel('Registration ID').fill('meter 1');
  await refusedWith('may contain only letters');
  await page.getByLabel('Registration ID').fill('meter-1');
  await page.getByLabel('Initial tags').fill('{"site":');
  await refusedWith('The initial tags are not valid JSON');
  await page.getByLabel('Initial tags').fill(JSON.stringify({ site: evil }));
  await page.getByLabel('Attestation').selectOption('x509');
  await choose('Primary certificate', primary.privateKey.export({ type: 'pkcs8', format: 'der' }));
  await refusedWith('contains no certificate');

  await choose('Primary certificate', primary.key + primary.cert);
  await choose('Secondary certificate', secondary.der);
  await page.getByLabel('Device ID').fill('Meter');
  await page.getByLabel('Initial desired properties').fill('{"interval": 5}');
  await page.getByLabel('When a device registers again').selectOption('reset');
  await page.getByLabel('Allocation').selectOption('custom');
  await page.getByLabel('Hubs to choose from').fill(hostName);
  await page.getByLabel('Webhook URL').fill('https://hooks.invalid/allocate?code=secret');
  await page.getByLabel('Create IoT Edge devices').check();
  await page.getByLabel('Issue certificates').check();
  await page.getByLabel('Valid for').fill('30d');
  await page.getByLabel('Start disabled').check();
  await press(page, 'Create');
  match(
    await fact(page, 'Primary certificate').innerText(),
    new RegExp(pki.thumbprint(primary, 'sha256')),
  );
  doesNotMatch(sent.join(), /PRIVATE/);
  doesNotMatch(await page.locator('main').innerText(), /code=secret/);
  equal(await page.locator('main img').count(), 0);
  await usable(page);

  // Enabling an enrollment keeps everything else, including what the page never sees.
  await press(page, 'Enable');
  await fact(page, 'Status').getByText('Enabled').waitFor();
  const e = await node.call('GET', 'enrollments/meter-1?keys=true');
  equal(await fact(page, 'Issued certificates').innerText(), 'Valid for 30d');
  deepEqual([e.issueCertificates, e.certificateValidity], [true, '30d']);
  deepEqual(
    [
      e.deviceId,
      e.initialTwin.tags.site,
      e.initialTwin.properties.desired.interval,
      e.capabilities.iotEdge,
      e.reprovisionPolicy,
      e.iotHubs,
      e.customAllocationDefinition.webhookUrl,
      e.attestation.x509.clientCertificates.secondary.info.sha1Thumbprint,
    ],
    [
      'Meter',
      evil,
      5,
      true,
      { updateHubAssignment: true, migrateDeviceData: false },
      [hostName],
      'https://hooks.invalid/allocate?code=secret',
      pki.thumbprint(secondary, 'sha1'),
    ],
  );

  for (const place of [
    `groups/${encodeURIComponent(evil)}`,
    'enrollments/..',
    `registrations/${'x'.repeat(500)}`,
  ]) {
    await open(page, `provisioning/${place}`);
    await page.locator('main :is(.problem, .empty)').first().waitFor();
    equal(await page.locator('main img').count(), 0, place);
  }
});

test('a long list is paged and searched, and only an admin gets keys', async () => {
  const ids = Array.from({ length: 230 }, (_, i) => `Lamp-${String(i).padStart(3, '0')}`);
  const enrollments = ids.map((registrationId) => ({
    registrationId,
    attestation: { type: 'symmetricKey' },
  }));
  await node.call('POST', 'enrollments', { mode: 'create', enrollments });
  const page = await visit('#/provisioning/enrollments?prefix=lamp', {}, node);
  const listed = (want) =>
    until(
      async () => String(await page.locator('main tbody a').allTextContents()) === String(want),
      `the rows from ${want[0]}`,
    );
  await listed(ids.slice(0, 100));
  await page.getByRole('link', { name: 'Next page' }).click();
  await listed(ids.slice(100, 200));
  await page.getByLabel('Find by ID').fill('LAMP-01');
  await listed(ids.slice(10, 20));
  equal(await page.getByRole('link', { name: /page/ }).count(), 0);
  await page.getByLabel('Find by ID').fill('lamp-229');
  await listed(['Lamp-229']);
  await page.getByRole('link', { name: 'Lamp-229' }).click();
  await press(page, 'Show keys');
  const { attestation } = await node.call('GET', 'enrollments/lamp-229?keys=true');
  await page.getByText(attestation.symmetricKey.secondaryKey).waitFor();

  const forbidden = [];
  page.on('response', (r) => r.status() === 403 && forbidden.push(r.url()));
  /** Signs in with a role, and returns the buttons of the enrollment's page that do not just copy. */
  async function buttonsOf(role) {
    const { secret } = await node.call('POST', 'users', { name: role, role });
    await openAccount(page);
    await Promise.all([page.waitForEvent('load'), press(page, 'Sign out')]);
    await signIn(page, secret);
    await page.getByText('which an admin can look up').waitFor();
    const names = await page.locator('main button:not([aria-pressed])').allTextContents();
    return names.filter((name) => !/^(Copy|Download)/.test(name));
  }
  deepEqual(await buttonsOf('viewer'), []);
  match(await copied(page, 'Copy code'), /DEVICE_KEY/);
  deepEqual(await buttonsOf('operator'), ['Disable', 'Delete']);
  await press(page, 'Disable');
  await confirm(page);
  await fact(page, 'Status').getByText('Disabled').waitFor();
  await open(page, 'provisioning/groups?do=create');
  equal(await page.getByLabel('Primary key').count(), 0);
  await page.getByLabel('Group ID').fill('lamps');
  await press(page, 'Create');
  await fact(page, 'Status').getByText('Enabled').waitFor();
  deepEqual(forbidden, []);
});
