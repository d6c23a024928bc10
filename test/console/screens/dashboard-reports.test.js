// A dashboard as a site's report: its audience, its time zone, and the CSV files of its panels.
import { deepEqual, equal, match } from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { accessible, go, inPage, test, visit } from '../console.js';
import { eventually, until } from '../mock.js';
import { own } from '../own.js';
import { send } from '../states.js';
import { visitAs } from '../users.js';

const HOUR = 3_600_000;
const button = (within, name) => within.getByRole('button', { name, exact: true });
const tile = (page, name) => page.getByRole('region', { name, exact: true });
const audience = (page) => page.getByRole('combobox', { name: 'Audience', exact: true });

/** Downloads a panel, and returns the lines of its file. */
async function csvOf(page, title) {
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    button(page, `Download CSV: ${title}`).click(),
  ]);
  const text = readFileSync(await download.path(), 'utf8');
  equal(text[0], '\uFEFF');
  return text.slice(1).split('\r\n').slice(0, -1);
}

test('a dashboard with the form’s defaults is hidden from a limited user who is added later', async (t) => {
  const hub = await own(t);
  const page = await visit('#/dashboards', {}, hub);
  await button(page, 'New dashboard').click();
  await page.getByLabel('Title').fill('Heat');
  await button(page, 'Create').click();
  await button(page, 'Add panel').first().waitFor();

  deepEqual((await hub.call('GET', 'dashboards/heat')).audience, ['unlimited']);
});

test('the console asks for the audience, and other groups do not get the dashboard', async (t) => {
  const hub = await own(t);
  const [rome, milan] = ["tags.site = 'rome'", "tags.site = 'milan'"];
  const viewer = async (name, devices) => {
    const { secret } = await hub.call('POST', 'users', { name, role: 'viewer', devices });
    return (place) => visitAs(secret, place, { from: hub.home });
  };
  const [rita, mia] = [await viewer('rita', rome), await viewer('mia', milan)];
  const page = await visit('#/dashboards', { zone: 'Europe/Rome' }, hub);
  await button(page, 'New dashboard').click();
  await page.getByLabel('Title').fill('Vault');
  equal(await audience(page).evaluate((e) => e.validity.valueMissing), true);
  await audience(page).selectOption('groups');
  await button(page, 'Create').click();
  await page.getByText('Choose at least one group').waitFor();
  await page.getByRole('checkbox', { name: rome }).check();
  await accessible(page);
  await button(page, 'Create').click();
  await page.getByText('Times in Europe/Rome').waitFor();
  const stored = await hub.call('GET', 'dashboards/vault');
  deepEqual([stored.audience, stored.timeZone], [[rome], 'Europe/Rome']);

  const panels = [{ title: 'Alarms', kind: 'alarms' }];
  await hub.call('PUT', 'dashboards/vault', { ...stored, panels });
  const insider = await rita('#/dashboards/vault');
  await tile(insider, 'Alarms').waitFor();
  const outsider = await mia('#/dashboards');
  await outsider.getByText('There are no dashboards for you yet').waitFor();
  await go(outsider, '#/dashboards/vault');
  await outsider.getByText('There is no dashboard named').waitFor();

  await hub.call('PUT', 'dashboards/vault', { title: 'Vault', audience: [milan], panels });
  await insider.getByText('There is no dashboard named').waitFor();
  equal(await insider.locator('.tile').count(), 0);
  match(await insider.title(), /^vault /);
  await hub.call('PUT', 'dashboards/vault', { title: 'Vault', audience: [rome], panels });
  await tile(insider, 'Alarms').waitFor();

  await hub.call('PUT', 'dashboards/old', { audience: ["tags.site = 'turin'"], panels });
  await go(page, '#/dashboards/old');
  const warning = page.getByText('which no user has');
  await warning.waitFor();
  await button(page, 'Choose the audience').click();
  await audience(page).selectOption('unlimited');
  await button(page, 'Save').click();
  await warning.waitFor({ state: 'detached' });
  deepEqual((await hub.call('GET', 'dashboards/old')).audience, ['unlimited']);
});

test('last month has the days of the dashboard’s zone, and each panel has a CSV file', async (t) => {
  const hub = await own(t);
  // Tokyo has no daylight saving time, so each day has 24 readings.
  const tokyo = new Date(Date.now() + 9 * HOUR);
  const [first, next] = [-1, 0].map((n) =>
    Date.UTC(tokyo.getUTCFullYear(), tokyo.getUTCMonth() + n),
  );
  const day = (at) => `${new Date(at).toISOString().slice(0, 10)} 00:00:00`;
  const reading = (deviceId, local, body) => ({ deviceId, time: new Date(local - 9 * HOUR), body });
  const readings = [
    reading('cellar', first - 2000 * HOUR, { door: 'shut' }),
    reading('front', first + 48.5 * HOUR, { door: 'open' }),
  ];
  for (let at = first - 23.5 * HOUR; at < next; at += HOUR)
    readings.push(reading('front', at, { kWh: 5 }));
  for (const id of ['cellar', 'front']) await hub.call('PUT', `devices/${id}`, {});
  const tags = { note: '=1+1', level: -5, place: { lat: 35, lon: 139 } };
  await hub.call('PATCH', 'twins/front', { tags });
  await hub.call('POST', 'history/import', { name: 'old.csv', readings });
  const fields = [{ name: 'probe', type: 'number', min: -50 }];
  await hub.call('PUT', 'types/probes', { devices: "deviceId = 'cellar'", fields });
  for (const probe of [-20, -127]) await send('cellar', { probe }, undefined, hub);
  await hub.call('PUT', 'alarm-rules/hot', { when: 'oil > 90', severity: 'critical' });
  await until(async () => {
    await send('front', { oil: 95 }, undefined, hub);
    return (await hub.call('GET', 'alarms')).total;
  }, 'the alarm');
  const measured = (title, kind, sql) => ({ title, kind, by: 'measured', sql });
  const ofFront = (title, kind, columns) => ({
    title,
    kind,
    devices: `SELECT ${columns} FROM devices WHERE deviceId = 'front'`,
  });
  await hub.call('PUT', 'dashboards/report', {
    timeZone: 'Asia/Tokyo',
    panels: [
      measured(
        'Energy',
        'columns',
        'SELECT System.Timestamp() AS time, SUM(kWh) AS kWh FROM devices GROUP BY TumblingWindow(second, @bucket)',
      ),
      measured('Doors', 'states', 'SELECT $time AS time, deviceId, door FROM devices'),
      measured(
        'Windows',
        'states',
        'SELECT System.Timestamp() AS time, LASTVALUE(door) AS door FROM devices GROUP BY TumblingWindow(hour, 6)',
      ),
      measured('Total', 'number', 'SELECT SUM(kWh) AS kWh FROM devices'),
      ofFront('Notes', 'table', 'tags.note, tags.level'),
      ofFront('Level', 'gauge', 'tags.level'),
      ofFront('Places', 'map', 'deviceId, tags.place'),
      { title: 'Alarms', kind: 'alarms' },
      {
        title: 'Probe',
        kind: 'bar',
        devices: "SELECT latest.probe FROM devices WHERE deviceId = 'cellar'",
      },
    ],
  });
  const page = await visit('#/dashboards/report', { zone: 'America/New_York' }, hub);
  await button(page, 'Last month').click();
  const days = (next - first) / (24 * HOUR);
  await eventually(async () => {
    const outline = await tile(page, 'Energy').locator('.column').getAttribute('d');
    equal(outline.match(/M/g).length, days);
  });
  await page.locator('.tiles[aria-busy=false]').waitFor();
  deepEqual(await csvOf(page, 'Energy'), [
    'from (Asia/Tokyo),to (Asia/Tokyo),kWh',
    ...Array.from({ length: days }, (_, i) => first + i * 24 * HOUR).map(
      (at) => `${day(at)},${day(at + 24 * HOUR)},120`,
    ),
  ]);
  const opened = day(first + 48 * HOUR).replace('00:00:00', '00:30:00');
  deepEqual((await csvOf(page, 'Doors')).slice(1), [
    `cellar,shut,${day(first)},${day(next)},${(next - first) / 1000}`,
    `front,,${day(first)},${opened},174600`,
    `front,open,${opened},${day(next)},${(next - first) / 1000 - 174600}`,
  ]);
  match(await tile(page, 'Doors').getByRole('img').last().getAttribute('aria-label'), /^Unknown /);
  const note = /One state per 6 h: times are rounded, and shorter states may be missing/;
  match(await tile(page, 'Windows').innerText(), note);
  match((await csvOf(page, 'Windows'))[1], note);
  deepEqual(await csvOf(page, 'Total'), ['kWh', String(120 * days)]);
  deepEqual(await csvOf(page, 'Notes'), ['note,level', `"'=1+1",-5`]);
  deepEqual(await csvOf(page, 'Level'), ['level', '-5']);
  match((await csvOf(page, 'Places'))[1], /^front,"{""lat"":35,""lon"":139}",critical$/);
  match((await csvOf(page, 'Alarms'))[1], /^critical,hot,front,/);
  match((await csvOf(page, 'Probe')).join('\n'), /^probe,probe \(state\)\n-20,"Unfit, /);
  await accessible(page);

  await button(page, 'Fixed').click();
  equal(await page.getByLabel('From (Asia/Tokyo)').inputValue(), day(first).replace(' ', 'T'));
  await go(page, '#/devices/front?from=2026-01-01T00:00:00Z&to=2026-01-02T00:00:00Z');
  equal(await page.getByLabel('From (America/New_York)').inputValue(), '2025-12-31T19:00:00');
});

test('times follow a zone across the changes of its clocks', async () => {
  const times = await inPage(async (load) => {
    const { fromWall, iso, wall } = await load('base/format.js');
    const { showZone } = await load('screens/dashboard-zone.js');
    showZone('Europe/Rome');
    const typed = ['2026-03-29 02:30', '2026-10-25 02:30', '2026-10-26'].map((text) =>
      iso(fromWall(text)),
    );
    const shown = wall('2026-07-01T00:00:00Z');
    showZone('America/St_Johns');
    return [...typed, shown, wall('2026-01-01T00:00:00Z'), wall(NaN)];
  });
  deepEqual(times, [
    '2026-03-29T01:30:00Z',
    '2026-10-25T00:30:00Z',
    '2026-10-25T23:00:00Z',
    '2026-07-01T02:00:00.000',
    '2025-12-31T20:30:00.000',
    '',
  ]);
});

test('a year has its twelve months, which are named by their starts', async (t) => {
  const hub = await own(t);
  const year = new Date().getUTCFullYear() - 2;
  const readings = Array.from({ length: 13 }, (_, month) => ({
    deviceId: 'meter',
    time: new Date(Date.UTC(year, month - 1, 15)),
    body: { kWh: 100 + month },
  }));
  await hub.call('PUT', 'devices/meter', {});
  await hub.call('POST', 'history/import', { name: 'old.csv', readings });
  const measured = (title, kind, window) => ({
    title,
    kind,
    by: 'measured',
    sql: `SELECT System.Timestamp() AS time, SUM(kWh) AS kWh FROM devices GROUP BY TumblingWindow(${window})`,
  });
  await hub.call('PUT', 'dashboards/year', {
    timeZone: 'Europe/Berlin',
    panels: [
      measured('Columns', 'columns', 'second, @bucket'),
      measured('Months', 'table', 'month, 1'),
      measured('Days', 'table', 'day, 1'),
      measured('Years', 'bar', 'year, 1'),
    ],
  });

  const range = { from: `${year - 1}-12-31T23:00:00Z`, to: `${year}-12-31T23:00:00Z` };
  const page = await visit(`#/dashboards/year?${new URLSearchParams(range)}`, {}, hub);
  await tile(page, 'Months').getByText(`January ${year}`, { exact: true }).waitFor();
  await tile(page, 'Days').getByText(`15 Jan ${year}`, { exact: true }).waitFor();
  await tile(page, 'Years').getByText(`${year}`, { exact: true }).waitFor();
  await tile(page, 'Columns').locator('svg').getByText(`Jan ${year}`).waitFor();
  await tile(page, 'Columns')
    .getByRole('group', { name: /^Chart/ })
    .press('End');
  equal(await tile(page, 'Columns').getByRole('status').textContent(), `December ${year}kWh112`);

  const [from, to] = [page.getByLabel(/^From/), page.getByLabel('To', { exact: true })];
  for (const [start, end, step, ...want] of [
    ['2024-01-01', '2025-01-01', 'Earlier', '2023-01-01', '2024-01-01'],
    ['2024-12-01', '2025-01-01', 'Earlier', '2024-11-01', '2024-12-01'],
    ['2024-10-26', '2024-10-27', 'Later', '2024-10-27', '2024-10-28'], // has 25 hours
  ]) {
    await from.fill(start);
    await to.fill(end);
    await button(page, 'Show').click();
    await eventually(async () => equal(await from.inputValue(), `${start}T00:00:00`));
    await button(page, step).click();
    await eventually(async () =>
      deepEqual(
        [await from.inputValue(), await to.inputValue()],
        want.map((date) => `${date}T00:00:00`),
      ),
    );
  }
});

test('the builder lists the rows of a topic by their periods, but keeps a stored query', async () => {
  const [fresh, stored] = await inPage(async (load) => {
    const { newForm, queryOf } = await load('screens/dashboard-query.js');
    const form = newForm({ source: 'topic', topic: 'monthly', aggregate: 'none' });
    return [{ ...form, byWindow: true }, form].map((f) => queryOf('table', f).sql);
  });
  match(fresh, /ORDER BY System.Timestamp\(\) DESC$/);
  match(stored, /ORDER BY EventEnqueuedUtcTime DESC$/);
});
