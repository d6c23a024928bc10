// A property manager sets up a new hub in the browser alone, without a command or a typed condition.
import { deepEqual, doesNotMatch, match } from 'node:assert/strict';
import { accessible, go, test, visit } from './console.js';
import { eventually } from './mock.js';
import { own } from './own.js';
import { visitAs } from './users.js';

const DAY = 86_400_000;
const FLATS = ['North', 'South', 'West'].flatMap((building) =>
  [1, 2].map((flat) => ({ id: `${building.toLowerCase()}-${flat}`, building, flat })),
);

const region = (page, name) => page.getByRole('region', { name, exact: true });
const press = (page, name) => page.getByRole('button', { name, exact: true }).last().click();
const follow = (page, name) => page.getByRole('link', { name, exact: true }).last().click();
const fill = (page, label, text) => page.getByLabel(label, { exact: true }).last().fill(text);
const shows = (part, pattern) => eventually(async () => match(await part.innerText(), pattern));

/** Saves a picture if SHOTS names a folder. */
const picture = (page, name) =>
  process.env.SHOTS &&
  page.screenshot({ path: `${process.env.SHOTS}/${name}.png`, fullPage: true });

async function upload(page, name, lines) {
  const file = { name, mimeType: 'text/csv', buffer: Buffer.from(lines.join('\r\n')) };
  await page.getByLabel('File', { exact: true }).setInputFiles(file);
  await region(page, 'Preview').waitFor();
  await picture(page, name);
  await page.getByRole('button', { name: /^Import \d/ }).click();
}

async function createMeters(page) {
  await press(page, 'Create device');
  await fill(page, 'Device ID', 'north-1');
  await page.getByLabel('Tags').fill('kind=meter\nbuilding=North\nflat=1\ntenant=Abel');
  await press(page, 'Create');
  await press(page, 'Close');

  await follow(page, 'Import');
  const rows = FLATS.map((f) => `${f.id};meter;${f.building};${f.flat};Abel`);
  await upload(page, 'meters.csv', ['Device;Kind;Building;Flat;Tenant', ...rows]);
  await shows(region(page, 'Result'), /Imported 5 devices, 1 unchanged, 0 failed/);
}

async function createType(page) {
  await follow(page, 'Device types');
  await follow(page, 'New type');
  await press(page, 'Fill in a form');

  const form = page.getByRole('dialog');
  await fill(form, 'Name', 'meter');
  await form.getByLabel('Choose devices by tag').selectOption('kind: meter');
  await fill(form, 'Field or column', 'energy');
  await fill(form, 'Unit', 'kWh');
  await fill(form, 'Label', 'Energy');
  await accessible(page);
  await picture(page, 'type');

  await press(page, 'Write the definition');
  await press(page, 'Save type');
  await page.getByRole('heading', { name: 'meter', exact: true }).waitFor();
}

/** Each meter counts 10 a day through 2023 and 2024. One reading of north-1 is wrong. */
async function importReadings(page) {
  const rows = [];
  for (let day = 0; day < 731; day++) {
    const date = new Date(Date.UTC(2023, 0, 1) + day * DAY).toISOString().slice(0, 10);
    for (const { id } of FLATS) {
      const isWrong = id === 'north-1' && date === '2024-03-10';
      rows.push(
        `${date.split('-').reverse().join('.')} 12:00;${id};${isWrong ? 99999 : day * 10},5`,
      );
    }
  }

  await follow(page, 'Devices');
  await follow(page, 'Import');
  await follow(page, 'Readings');
  // The section before it also has a field for a file.
  await page.locator('main [aria-current="page"]', { hasText: 'Readings' }).waitFor();
  await upload(page, 'readings.csv', ['Time;Device;Energy', ...rows]);
  await shows(region(page, 'Result'), /Imported 4,386 readings of 6 devices/);
  deepEqual(await page.locator('main .problem').allTextContents(), []);

  await fill(page, 'Days to keep', '1825');
  await press(page, 'Change');
  await shows(region(page, 'History'), /1,825 days/);
  await picture(page, 'imported');
}

async function correctMeter(page) {
  await go(page, '#/devices/north-1');
  await shows(region(page, 'Tags'), /building\s+North/);
  await press(page, 'Backdate a tag');
  await fill(page, 'Tag', 'tenant');
  await fill(page, 'Value', 'Baker');
  await page.getByLabel('Since').fill('2024-04-01');
  await press(page, 'Save');
  await shows(region(page, 'Tags'), /tenant\s+Baker/);

  await press(page, 'Show older readings');
  await shows(region(page, 'Telemetry'), /Max 99,999.5[^]*of 731 messages/);
  doesNotMatch(await region(page, 'Telemetry').innerText(), /before the history/);
  await picture(page, 'device');
  await press(page, 'Max 99,999.5');
  await page.getByRole('button', { name: /^Void/ }).click();
  const form = page.getByRole('dialog');
  await fill(form, 'From (UTC)', '2024-03-10');
  await fill(form, 'To', '2024-03-11');
  await press(form, 'Preview');
  await shows(form, /in 1 reading/);
  await press(form, 'Void');
  await form.waitFor({ state: 'detached' });
}

async function createCaretaker(page) {
  await go(page, '#/users');
  await press(page, 'New user');
  await fill(page, 'Name', 'caretaker');
  await page.getByLabel('Choose devices by tag').selectOption('building: North');
  await picture(page, 'user');
  await press(page, 'Create');
  return page.locator('dialog.once code').first().innerText();
}

test('three buildings get meters, readings, corrections and a caretaker', async (t) => {
  const node = await own(t);
  const page = await visit('#/devices', {}, node);
  await createMeters(page);
  await createType(page);
  await importReadings(page);
  await correctMeter(page);
  const secret = await createCaretaker(page);

  const caretaker = await visitAs(secret, '#/devices', { from: node.home });
  await shows(caretaker.locator('main'), /north-1[^]*north-2/);
  doesNotMatch(await caretaker.locator('main').innerText(), /south|west/i);

  const query = `SELECT deviceId, $tags.tenant AS tenant, System.Timestamp() AS until, INCREASE(energy) AS energy
    FROM devices GROUP BY deviceId, $tags.tenant, TumblingWindow(month, 1)
    HOLD Duration(day, 3) ORDER BY until, deviceId`;
  const range = 'from=2024-03-01T00:00:00Z&to=2024-05-01T00:00:00Z';
  await go(caretaker, `#/sql?${range}&query=${encodeURIComponent(query)}`);
  const table = region(caretaker, 'Result');
  await shows(table, /Device\s+tenant\s+Period\s+Energy \(kWh\)/);
  await shows(
    table,
    /north-1\s+Abel\s+Mar\w* 2024\s+310\s[^]*north-1\s+Baker\s+Apr\w* 2024\s+300\s/,
  );
  doesNotMatch(await table.innerText(), /south|west/);
  await picture(caretaker, 'sql');
}, 300_000);

test('a result topic is tied for the users of a group', async (t) => {
  const node = await own(t);
  const query = `SELECT $tags.building AS house, COUNT(*) AS n INTO daily FROM devices
    GROUP BY $tags.building, TumblingWindow(day, 1)`;
  await node.call('PUT', 'pipelines/daily', { query });
  const rights = { role: 'viewer', devices: "tags.building = 'North'", groupTopics: ['daily'] };
  await node.call('POST', 'users', { name: 'caretaker', ...rights });
  const page = await visit('#/users', {}, node);
  const ties = region(page, 'Tied topics');

  await press(ties, 'Tie topic');
  await shows(ties.getByRole('alert'), /deviceId/);
  await fill(ties, 'Column', 'house');
  await fill(ties, 'Tag in the column', 'building');
  await press(ties, 'Tie topic');
  await shows(ties, /daily\s+Tied by house=tags\.building/);
  await accessible(page);
  await picture(page, 'ties');

  await press(ties, 'Remove tie: daily');
  await eventually(async () => deepEqual((await node.call('GET', 'topics/daily')).tie, undefined));
});
