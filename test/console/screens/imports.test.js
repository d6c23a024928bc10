// The imports of devices and readings from files.
import { deepEqual, doesNotMatch, equal, match } from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { accessible, test, visit } from '../console.js';
import { eventually } from '../mock.js';
import { own } from '../own.js';
import { send } from '../states.js';

const region = (page, name) => page.getByRole('region', { name, exact: true });
const button = (page, name) => page.getByRole('button', { name, exact: true });
const shows = (page, name, pattern) =>
  eventually(async () => match(await region(page, name).innerText(), pattern));
const choose = (page, content, name = 'table.csv') =>
  page
    .getByLabel('File', { exact: true })
    .setInputFiles({ name, mimeType: 'text/csv', buffer: Buffer.from(content) });

test('a spreadsheet of devices is previewed, imported, repeated and updated', async (t) => {
  const node = await own(t);
  await node.call('PUT', 'devices/old', { status: 'disabled' });
  const page = await visit('#/devices', {}, node);
  await page.getByRole('link', { name: 'Import', exact: true }).click();

  await choose(page, 'PK\x03\x04', 'table.xlsx');
  await shows(page, 'Import devices', /workbook.*save the table as CSV/);

  const text =
    'Our meters\r\nDevice ID;Street Name;Flat\r\nm1;Straße;007\r\nold;Ring;2\r\nm1;Ring;3\r\n';
  await choose(page, Buffer.from(text, 'latin1'));
  await shows(
    page,
    'Preview',
    /2 devices, and 1 line[^]*streetName[^]*Straße\s+007[^]*same device/,
  );
  await accessible(page);
  equal((await node.call('GET', 'statistics')).devices, 1, 'a preview creates nothing');

  await button(page, 'Import 2 devices').click();
  await shows(page, 'Result', /1 device, 0 unchanged, 2 failed[^]*“Update existing devices”/);
  deepEqual((await node.call('GET', 'twins/m1')).tags, { streetName: 'Straße', flat: '007' });

  await page.getByLabel('Update existing devices').check();
  await button(page, 'Import 2 devices').click();
  await shows(page, 'Result', /1 device, 1 unchanged, 1 failed/);
  const { status, tags } = await node.call('GET', 'twins/old');
  deepEqual([status, tags.streetName], ['disabled', 'Ring']);

  const [download] = await Promise.all([
    page.waitForEvent('download'),
    button(page, 'Download keys').click(),
  ]);
  const { primaryKey } = (await node.call('GET', 'devices/m1')).authentication.symmetricKey;
  equal(readFileSync(await download.path(), 'utf8').split('\n')[1], `"m1","${primaryKey}"`);

  await choose(page, '{"id":"moved","tags":{"a":1}}\n{"id":"bad id"}\n', 'devices.txt');
  await button(page, 'Import devices').click();
  await shows(page, 'Result', /1 device, 0 unchanged, 1 failed/);
  deepEqual((await node.call('GET', 'twins/moved')).tags, { a: 1 });

  const fromPowerShell = '\ufeff{"id":"p1"}\r\n{"id":"p2"}\r\n';
  await choose(page, Buffer.from(fromPowerShell, 'utf16le'), 'windows.txt');
  await button(page, 'Import devices').click();
  await shows(page, 'Result', /2 devices, 0 unchanged, 0 failed/);
});

test('an ambiguous file of readings names the option, and the type applies', async (t) => {
  const node = await own(t);
  await node.call('PUT', 'devices/m1', {});
  const fields = [{ name: 'energy', type: 'number', unit: 'kWh', label: 'Energy', max: 5000 }];
  await node.call('PUT', 'types/meter', { name: 'meter', devices: "deviceId = 'm1'", fields });
  const page = await visit('#/imports/readings', { zone: 'Europe/Rome' }, node);
  const stored = async () => {
    const query = 'SELECT $time AS at, energy FROM devices ORDER BY at';
    const { rows } = await node.call('POST', 'sql', { query, from: 'start' });
    return rows.map((r) => [new Date(r.at).toISOString(), r.energy]);
  };

  await choose(page, 'date;device;ENERGY\n01/02/2024;m1;1.050,5\n02/02/2024;m1;9999\n');
  await shows(page, 'Import readings', /“Dates: Day first” or “Dates: Month first”/);
  await page.getByLabel('Dates').selectOption('Day first');
  await shows(page, 'Preview', /2 readings of 1 device, from 1 Feb 2024[^]*did not fit/);
  await shows(page, 'Preview', /Energy \(kWh\)[^]*1050\.5[^]*–/);
  await accessible(page);
  deepEqual(await stored(), []);

  await button(page, 'Import 2 readings').click();
  await shows(page, 'Result', /Imported 2 readings/);
  deepEqual(await stored(), [
    ['2024-01-31T23:00:00.000Z', 1050.5],
    ['2024-02-01T23:00:00.000Z', null],
  ]);

  await choose(page, 'date;device;ENERGY\n01/02/2024;m1;1.050,5\n', 'again.csv');
  await button(page, 'Import 1 reading').click();
  await shows(page, 'Result', /Imported 0, and skipped 1/);
});

test('a meter that has only imported readings shows the newest, until it sends a value', async (t) => {
  const node = await own(t);
  await node.call('PUT', 'devices/m1', {});
  const readings = [
    { deviceId: 'm1', time: '2024-01-02T10:00:00Z', body: { energy: 900 } },
    { deviceId: 'm1', time: '2024-01-03T10:00:00Z', body: { energy: 1000 } },
    { deviceId: 'm1', time: '2024-01-03T11:00:00Z', body: { energy: 950.5 } },
  ];
  await eventually(() => node.call('POST', 'history/import', { id: 'old', readings }));

  const page = await visit('#/devices', { zone: 'UTC' }, node);
  const hint = page.getByText('Imported readings are on each device’s page');
  await hint.waitFor();
  await page.getByRole('link', { name: 'm1' }).click();
  await shows(page, 'Latest values', /history is from 3 Jan 2024 11:00[^]*energy\s+950\.5\s/);
  await accessible(page);
  deepEqual((await node.call('GET', 'devices/m1/latest')).fields, []);

  const message = { deviceId: 'm1', seq: 4, time: new Date().toISOString(), energy: 1200 };
  await send('m1', message, undefined, node);
  await shows(page, 'Latest values', /energy\s+1200/);
  doesNotMatch(await region(page, 'Latest values').innerText(), /history|deviceId|seq|time/);
});

test('the history is kept for longer without a restart, but not for less than configured', async (t) => {
  const node = await own(t);
  const page = await visit('#/imports/readings', {}, node);
  async function keep(days) {
    await page.getByLabel('Days to keep').fill(days);
    await button(page, 'Change').click();
  }
  await shows(page, 'History', /for 30 days/);

  await keep('800');
  await shows(page, 'History', /for 800 days/);
  await keep('7');
  await button(page, 'Shorten the history').click();
  await shows(page, 'History', /lower history\.keep first/);

  await node.end();
  await node.start();
  await eventually(async () => equal((await node.call('GET', 'history')).sources[0].keep, '800d'));
});

test('an admin undoes one of two imports', async (t) => {
  const node = await own(t);
  for (const id of ['right', 'wrong']) {
    const readings = [{ deviceId: id, time: '2024-01-02T10:00:00Z', body: { t: 1 } }];
    await eventually(() =>
      node.call('POST', 'history/import', { id, name: `${id}.csv`, readings }),
    );
  }
  const page = await visit('#/imports/readings', {}, node);
  const row = page.getByRole('row', { name: /wrong\.csv/ });
  await row.waitFor();
  await accessible(page);
  await row.getByRole('button', { name: 'Undo' }).click();
  await page.getByRole('button', { name: 'Undo import' }).click();
  await row.waitFor({ state: 'detached' });
  const { imports } = await node.call('GET', 'history/imports');
  deepEqual(
    imports.map((im) => im.id),
    ['right'],
  );
});
