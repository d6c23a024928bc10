// Forms point out a new user's mistakes, and the overview raises no alarm without a cause.
import { equal, match } from 'node:assert/strict';
import { go, test, visit } from './console.js';
import { connectDevice } from './device.js';
import { until } from './mock.js';
import { own } from './own.js';

const click = (page, name) => page.getByRole('button', { name, exact: true }).click();

test('the forms of jobs and campaigns warn about fields that no twin has', async (t) => {
  const n = await own(t);
  await n.call('PUT', 'devices/d1', {});
  await n.call('PATCH', 'twins/d1', { tags: { floor: 2 } });
  const page = await visit('#/jobs?do=create&where=floor%3D2', {}, n);
  await page.getByText('did you mean tags.floor?').waitFor();

  await go(page, '#/updates/images?do=add');
  await page.getByLabel('Name', { exact: true }).fill('board');
  await page.getByLabel('Version', { exact: true }).fill('2');
  const image = { name: 'board.bin', mimeType: 'text/plain', buffer: Buffer.from('firmware') };
  await page.getByLabel('Image file').setInputFiles(image);
  await click(page, 'Upload');
  await page.getByRole('link', { name: 'board:2' }).click();
  await page.getByRole('link', { name: 'New campaign' }).click();
  await page.getByLabel('Target condition').fill('floor = 2');
  await page.getByText('did you mean tags.floor?').waitFor();
  await page.getByLabel('Confirmation condition').fill('properties.reported.fw = 2');
  await page.getByText('No twin has the field properties.reported.fw').waitFor();
  await page.getByLabel('Target condition').fill('tags.floor = 2');
  await page.getByLabel('Campaign ID').fill('spring');
  await click(page, 'Start campaign');
  await page.locator('.facts').getByText('properties.reported.fw = 2').waitFor();
});

test('a plain MQTT device gets a short key and a sample that uses the key', async (t) => {
  const n = await own(t, { args: ['--mqtt.generic'] });
  const page = await visit('#/devices?do=create', {}, n);
  await page.getByLabel('Device ID').fill('plug');
  await page.getByLabel('Authentication').selectOption('short');
  await click(page, 'Create');
  await click(page, 'mosquitto');
  await click(page, 'Show key');
  const key = (await n.call('GET', 'devices/plug')).authentication.symmetricKey.primaryKey;
  equal(key.length, 32);
  match(await page.locator('pre', { hasText: key }).innerText(), /-u '?plug'? -P /);
});

test('the query editor offers twin fields, and time fields take relative times', async () => {
  const page = await visit('#/pipelines/temperature?do=edit');
  await page.getByText('Tags and twin fields').click();
  await click(page, '$twin.properties.desired.');
  const query = page.getByRole('textbox', { name: 'Query' });
  match(await query.inputValue(), /\$twin\.properties\.desired\./);

  const chart = await visit('#/results/gemello.events');
  await click(chart, 'Fixed');
  const [from, to] = ['from', 'to'].map((name) => chart.locator(`.range [name=${name}]`));
  await from.fill('noon');
  await from.press('Enter');
  match(await from.evaluate((input) => input.validationMessage), /such as 1h or -1d/);
  await from.fill('-1d');
  await to.fill('2h');
  await to.press('Enter');
  const time = (name) => Date.parse(new URLSearchParams(chart.url().split('?')[1]).get(name));
  await until(() => Math.round((time('to') - time('from')) / 3600_000) === 22, 'the new range');
});

test('a window that waits for late records is not called delayed', async (t) => {
  const n = await own(t);
  await n.call('PUT', 'devices/d1', {});
  await n.call('PUT', 'pipelines/patient', {
    query:
      'SELECT COUNT(*) AS n INTO [n] FROM devices TIMESTAMP BY t GROUP BY TumblingWindow(second, 5)',
    late: '5m',
  });
  await (await connectDevice(n, 'd1')).send({ t: new Date().toISOString() });
  const page = await visit('#/pipelines', {}, n);
  await page.getByText(/The pipeline waits up to 5.min/).waitFor();
  equal(await page.getByText('is delaying the window').count(), 0);
});
