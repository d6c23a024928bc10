// Latest values and history: in the list of devices, and on a device's page.
import { deepEqual, equal, match, ok } from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { accessible, focused, go, test, visit } from '../console.js';
import { connectDevice } from '../device.js';
import { eventually, until } from '../mock.js';
import { own } from '../own.js';

/** Registers a device, connects it and sends messages. */
async function sender(n, id, ...messages) {
  await n.call('PUT', `devices/${id}`, {});
  const device = await connectDevice(n, id);
  for (const message of messages) await device.send(message);
  return device;
}

const heading = (page, name) => page.getByRole('columnheader').getByRole('button', { name });

/** Waits until the list begins with these devices. */
const listed = (page, ...ids) =>
  eventually(async () =>
    deepEqual((await page.locator('.rows .body a').allTextContents()).slice(0, ids.length), ids),
  );

/** Downloads the time range, and returns the file's name and content. */
async function download(page, format) {
  await page.getByLabel('File format').selectOption(format);
  const started = page.waitForEvent('download');
  await page.getByRole('button', { name: 'Download', exact: true }).click();
  const file = await started;
  return { name: file.suggestedFilename(), content: readFileSync(await file.path()) };
}

test('the warmest device is found by sorting, and its last hour is downloaded', async (t) => {
  const n = await own(t);
  const sent = [{ temperature: 30, gps: { lat: 45.1 } }, { state: 'on' }, { temperature: 100.5 }];
  await sender(n, 'cellar', { temperature: 9 });
  await sender(n, 'hall', { temperature: 21 });
  await sender(n, 'oven', ...sent);
  await n.call('PUT', 'devices/attic', {});
  const page = await visit('#/devices', {}, n);
  await listed(page, 'attic', 'cellar', 'hall', 'oven');
  await heading(page, /^temperature$/).click();
  await listed(page, 'oven', 'hall', 'cellar', 'attic');
  await page.getByRole('row', { name: /oven.*100\.5/ }).waitFor();

  await page.getByRole('link', { name: 'oven' }).click();
  const latest = page.getByRole('region', { name: 'Latest values' });
  await latest.getByRole('row', { name: /^gps\.lat 45\.1 (just now|.* ago)$/ }).waitFor();
  await latest.getByRole('row', { name: /^temperature 100\.5/ }).waitFor();
  const chart = page.waitForResponse(/history\/chart/);
  await page.getByLabel('Time range').selectOption('Last hour');
  await chart;
  await page.getByText('3 messages').waitFor();

  const { name, content } = await download(page, 'JSON Lines');
  equal(name, 'oven.jsonl');
  const lines = content
    .toString()
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line));
  deepEqual(
    lines.map((line) => line.body),
    sent,
  );
  ok(lines.every((line) => Date.parse(line.time) > 0));
  const csv = (await download(page, 'CSV')).content.toString().trimEnd().split('\r\n');
  equal(csv.length, 1 + sent.length);
  match(csv[0], /temperature/);
  match(csv[3], /^oven,.*,100\.5,/);
  equal((await download(page, 'Parquet')).content.subarray(-4).toString(), 'PAR1');

  await page.goBack();
  await listed(page, 'oven', 'hall', 'cellar', 'attic');
});

test('a long list is sorted and filtered as a whole, and follows the messages', async (t) => {
  const n = await own(t);
  const ids = Array.from({ length: 700 }, (_, i) => `d${String(i).padStart(3, '0')}`);
  const imported = await fetch(`${n.home}/api/v1/import`, {
    method: 'POST',
    headers: { authorization: `Bearer ${n.token}` },
    body: ids
      .map((id) => JSON.stringify({ id, importMode: 'createOrUpdate', status: 'enabled' }))
      .join('\n'),
  });
  equal((await imported.json()).failed, 0);
  const first = await sender(n, 'x1', { level: 5, 'a,b': 1 });
  await sender(n, 'x2', { level: 7, 'a,b': 2 });
  const page = await visit('#/devices', {}, n);
  await page.getByText('702 devices').waitFor();

  // The column is there although no device in sight has sent anything.
  await heading(page, 'level').press('Enter');
  await listed(page, 'x2', 'x1', 'd000');
  await focused(heading(page, 'level'));
  await first.send({ level: 8, 'a,b': 33 });
  await listed(page, 'x1', 'x2');
  await page.getByRole('gridcell', { name: '33', exact: true }).waitFor();
  const grid = page.getByRole('grid', { name: 'Devices' });
  await grid.press('End');
  await page.getByRole('row', { name: /d699.*Offline/ }).waitFor();
  await heading(page, 'level').press('Enter');
  await listed(page, 'x2', 'x1', 'd000');
  equal(await page.locator('[aria-sort=ascending]').innerText(), 'level');
  await accessible(page);

  await page.getByRole('button', { name: 'Choose columns' }).click();
  await page.getByRole('checkbox', { name: 'version' }).check();
  const filter = page.getByRole('textbox', { name: 'Condition or query' });
  await filter.fill('latest.level > 7.5');
  await filter.press('Enter');
  await page.getByText('1 device', { exact: true }).waitFor();
  const titles = await page.getByRole('columnheader').allInnerTexts();
  ok(titles.includes('a,b') && titles.includes('version'), titles.join());
  await page.reload();
  await listed(page, 'x1');
  deepEqual(await page.getByRole('columnheader').allInnerTexts(), titles);
  equal(await page.locator('[aria-sort=ascending]').innerText(), 'level');
  await first.send({ level: 1 });
  await page.getByText('No device matches this filter').waitFor();
});

test('a label and three values with units fit into the list on a laptop', async (t) => {
  const n = await own(t);
  const fields = ['temperature', 'humidity', 'pressure'].map((name) => ({
    name,
    type: 'number',
    unit: '%',
  }));
  await n.call('PUT', 'types/room', { name: 'room', devices: "deviceId = 'hall'", fields });
  await sender(n, 'hall', { temperature: 21, humidity: 40, pressure: 1 });
  await n.call('PATCH', 'twins/hall', { tags: { label: 'Hall' } });

  const page = await visit('#/devices', { width: 1440 }, n);
  await heading(page, 'pressure (%)').waitFor();
  await page.getByText('Devices by').waitFor();
  equal(await page.locator('.rows').evaluate((list) => list.scrollWidth - list.clientWidth), 0);
});

test('a device’s values are live text, and the page says when some were dropped', async (t) => {
  const n = await own(t);
  const markup = '<img src=x onerror=alert(1)>';
  await n.call('PUT', 'devices/d1', {});
  const list = await visit('#/devices', {}, n);
  await listed(list, 'd1');
  const device = await connectDevice(n, 'd1');
  await device.send({ [markup]: 1, note: `${markup}\u202e`, 'a]]': 2 });
  await heading(list, markup).click();
  await list.getByRole('gridcell', { name: `${markup}‹U+202E›` }).waitFor();

  const page = await visit('#/devices/d1?range=1h', { width: 390 }, n);
  const latest = page.getByRole('region', { name: 'Latest values' });
  await latest.getByRole('row', { name: `note ${markup}‹U+202E›` }).waitFor();
  await page.locator('.charts').getByText(markup, { exact: true }).first().waitFor();
  equal(await page.locator('main img').count(), 0);
  const note = latest.getByText('The hub has dropped some fields or values');
  equal(await note.count(), 0);

  await device.send(Object.fromEntries(Array.from({ length: 2000 }, (_, i) => [`f${i}`, i])));
  await note.waitFor();
  await latest.getByRole('row', { name: /^f10 10/ }).waitFor();
  await page.getByText('Some fields cannot be charted').waitFor();
  equal(await page.evaluate(() => document.documentElement.scrollWidth), 390);
  await accessible(page);
});

test('the page says when latest values are off', async (t) => {
  const n = await own(t, { args: ['--latest_values', 'off'] });
  await sender(n, 'd1', { temperature: 21 });
  const page = await visit('#/devices/d1', {}, n);
  await page.getByText('Latest values are turned off').waitFor();
  await page.locator('.charts canvas').waitFor();
});

test('a single spike is visible in the chart of a week, and leads to its message', async (t) => {
  const n = await own(t);
  const readings = Array.from({ length: 1500 }, (_, i) => ({
    pressure: i === 400 ? 950 : 20 + (i % 3),
  }));
  await sender(n, 'd1', ...readings);
  await n.call('POST', 'history/flush');
  const page = await visit('#/devices/d1?range=7d', { theme: 'dark' }, n);
  await page.getByText('Newest 20 of 1,500 messages').waitFor();
  const spike = page.getByRole('button', { name: 'Max 950' });
  await spike.waitFor();
  // The top of the picture is at 14 pixels, and only the spike's point can be drawn above it.
  await until(
    () =>
      page.locator('.charts canvas').evaluate((canvas) => {
        const { data } = canvas.getContext('2d').getImageData(canvas.width - 40, 12, 40, 2);
        return data.some((value) => value > 0);
      }),
    'the spike in the picture',
  );
  await spike.click();
  await page.getByLabel('From (UTC)').waitFor();
  match(page.url(), /\?from=.*&to=/);
  await spike.waitFor();
  await accessible(page);
});

test('a fixed range is in the URL, and shows only its messages and its warnings', async (t) => {
  const n = await own(t);
  const device = await sender(n, 'd1', { before: 1 });
  const newest = async () => (await n.call('GET', 'devices/d1/history/chart')).newest[0].time;
  const end = new Date(Date.parse(await newest()) + 1).toISOString();
  await until(() => Date.now() > Date.parse(end), 'the next millisecond');
  await device.send({ after: 2 });
  const page = await visit('#/devices/d1', {}, n);
  const warnings = [{ code: 'skippedFile', message: 'the result lacks a.parquet' }];
  await page.route(/history\/chart/, async (route) => {
    const response = await route.fetch();
    await route.fulfill({ response, json: { ...(await response.json()), warnings } });
  });
  await page.getByText('2 messages').waitFor();
  await page.getByLabel('Time range').selectOption('Custom range');
  await page.getByLabel('From (UTC)').fill('2h');
  await page.getByLabel('To', { exact: true }).fill(end);
  await page.getByRole('button', { name: 'Show', exact: true }).click();
  await page.getByText('1 message', { exact: true }).waitFor();
  await page.reload();
  await page.getByText('Show the messages as they were sent').click();
  const messages = page.getByRole('list', { name: 'Newest messages' }).locator('code');
  await eventually(async () => deepEqual(await messages.allTextContents(), ['{"before":1}']));
  await page.getByText('The result lacks a.parquet.').waitFor();
  deepEqual(JSON.parse((await download(page, 'JSON Lines')).content).body, { before: 1 });

  await page.getByRole('button', { name: 'Earlier' }).click();
  await page.getByText('No telemetry in this time range').waitFor();
  await page.getByRole('button', { name: 'Show the last messages' }).click();
  await page.getByText('2 messages').waitFor();
});

test('connections and twin changes can be listed alone', async (t) => {
  const n = await own(t);
  await sender(n, 'd1', { temperature: 21 });
  await n.call('PATCH', 'twins/d1', { tags: { site: 'turin' } });
  const page = await visit('#/devices/d1', {}, n);
  for (const [choice, words] of [
    ['Connections', /^[^\n]*Connected with the primary key[^\n]*$/],
    ['Twin changes', /^[^\n]*Tags updated: site = "turin"[^\n]*$/],
  ]) {
    await page.getByLabel('Filter the events').selectOption(choice);
    const items = page.getByRole('list', { name: choice }).getByRole('listitem');
    await eventually(async () => match((await items.allTextContents()).join('\n'), words));
  }
});

test('the demo’s readings are shown without any setup, also on a phone', async () => {
  const page = await visit('#/devices', { width: 390 });
  await heading(page, /^temperature \(°C\)$/).click();
  await page.locator('.rows .body .chosen').first().getByText(/\d/).waitFor();
  await go(page, '#/devices/demo-0001');
  await page.getByRole('rowheader', { name: 'temperature' }).first().waitFor();
});

test('the column that sorts the list is shown, even if it is not a default column', async () => {
  const page = await visit('#/devices?sort=properties.desired.targetTemperature');
  await heading(page, /^temperature \(°C\)$/).waitFor();
  equal(await page.locator('[aria-sort]').innerText(), 'targetTemperature');
});
