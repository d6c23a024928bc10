// All devices: found by condition and id, live, of any number, and changed together.
import assert, { deepEqual, equal, match } from 'node:assert/strict';
import { after } from 'node:test';
import { accessible, call, go, home, inPage, test, visit } from '../console.js';
import { eventually, until } from '../mock.js';

const own = `list-${process.pid}`;
/** @param {any[]} records as the import takes them */
async function load(records) {
  const { code } = await call('POST', 'sign-in-codes');
  const session = await fetch(`${home}/api/v1/session`, { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify({ code }) });
  const cookie = session.headers.get('set-cookie')?.split(';')[0] ?? '', { key } = await session.json();
  const r = await fetch(`${home}/api/v1/import`, { method: 'POST', headers: { cookie, 'x-gemello-session': key }, body: records.map((r) => JSON.stringify(r)).join('\n') });
  return r.json();
}
/** Devices of this file, with tags and twins. @param {number} n @param {string} ring */
async function seed(n, ring) {
  const report = await load(Array.from({ length: n }, (_, i) => ({
    id: `${own}-${ring}-${String(i).padStart(4, '0')}`, importMode: 'createOrUpdate', status: 'enabled', tags: { ring, line: i % 3 },
    properties: { desired: { rate: 5 }, reported: { rate: i % 10 === 0 ? 4 : 5 } },
  })));
  equal(report.failed, 0);
}
after(async () => {
  const ids = [`${own}-new`, ...['a', 'long'].flatMap((ring) => Array.from({ length: ring === 'a' ? 12 : 1200 }, (_, i) => `${own}-${ring}-${String(i).padStart(4, '0')}`))];
  await load(ids.map((id) => ({ id, importMode: 'delete' })));
});
const where = (/** @type {string} */ condition, more = '') => `#/devices?where=${encodeURIComponent(condition)}${more}`;
/** @param {import('playwright-core').Page} page */
const bar = (page) => page.getByRole('textbox', { name: 'Condition or query' });

test('fields of devices are what queries and comparisons need', async () => {
  const found = await inPage(async (load) => {
    const f = await load('screens/devices-fields.js');
    const twin = (/** @type {any} */ desired, /** @type {any} */ reported) => ({ tags: { 'a b': "it's" }, properties: { desired, reported } });
    const deep = JSON.parse(`{"a":${'['.repeat(9000)}${']'.repeat(9000)},"b":${'{"x":'.repeat(9000)}1${'}'.repeat(9000)}}`);
    return {
      apart: f.apart(twin({ a: 1, b: { c: [1, { d: 2 }] }, e: 5, $version: 3 }, { a: 2, b: { c: [1, { d: 2 }] }, e: { value: 5, ac: 200, av: 3 } })),
      names: [...f.fields([twin(JSON.parse('{"__proto__":{"x":1}}'), {})]).keys()],
      path: f.parse(f.write(['tags', 'a b', 'c-d'])), text: f.literal("it's \\"), deep: f.apart(twin(deep, deep)).length,
      hint: f.complete(f.fields([twin({}, {})]), 'it', "tags.[[a b]] = '").map((/** @type {any} */ s) => s.text),
    };
  });
  deepEqual(found, { apart: [['a']], names: ['tags.[[a b]]', 'properties.desired.__proto__.x'], path: ['tags', 'a b', 'c-d'], text: "'it\\'s \\\\'", deep: 0, hint: ["it\\'s'"] });
});

test('rows are live, and tell whether a device is as desired', async () => {
  await seed(12, 'a');
  const page = await visit(where(`tags.ring = 'a' AND STARTSWITH(deviceId, '${own}')`));
  await page.getByText('12 devices').waitFor();
  const row = page.getByRole('row', { name: `${own}-a-0003` });
  await row.getByText('Offline').waitFor();
  await row.getByText('In sync').waitFor();
  await call('PATCH', `twins/${own}-a-0003`, { properties: { desired: { rate: 9 } } });
  await row.getByText('Out of sync').waitFor();
  await call('PATCH', `twins/${own}-a-0004`, { tags: { ring: 'b' } });
  await page.getByText('11 devices').waitFor();
  await call('PATCH', `twins/${own}-a-0004`, { tags: { ring: 'a' } });
  await page.getByText('12 devices').waitFor();
  await page.getByRole('button', { name: 'Only out-of-sync devices' }).click();
  await page.getByText('3 devices').waitFor();
  await eventually(() => match(page.url(), /lag=1/));
});

test('an id is found while it is typed, and Enter opens it', async () => {
  await seed(12, 'a');
  const page = await visit('#/devices');
  await bar(page).fill(`${own}-a-0007`);
  await page.getByText('1 device', { exact: true }).waitFor();
  await bar(page).press('Enter');
  await page.waitForFunction((to) => location.hash === to, `#/devices/${own}-a-0007`);
});

test('a condition is completed from what the devices hold, and its errors stand at their place', async () => {
  await seed(12, 'a');
  const page = await visit(where(`STARTSWITH(deviceId, '${own}-a')`));
  await page.getByText('12 devices').waitFor();
  await bar(page).fill('');
  await bar(page).pressSequentially('ri');
  await page.getByRole('option', { name: 'tags.ring e.g.' }).click();
  await bar(page).press('End');
  await bar(page).pressSequentially(" = 'a");
  await page.getByRole('option', { name: "a'" }).click();
  equal(await bar(page).inputValue(), "tags.ring = 'a'");
  await bar(page).fill('tags.ring = = 2');
  await bar(page).press('Enter');
  await page.getByRole('button', { name: 'column 13' }).waitFor();
  await bar(page).fill(`tags.line = 1 AND STARTSWITH(deviceId, '${own}-a')`);
  await bar(page).press('Enter');
  await page.getByText('4 devices').waitFor();
});

test('columns and counts come from tags and properties', async () => {
  await seed(12, 'a');
  const page = await visit(where(`STARTSWITH(deviceId, '${own}-a')`, '&by=tags.line'));
  await page.getByRole('button', { name: '0 4' }).waitFor();
  await page.getByRole('button', { name: 'Columns' }).click();
  await page.getByRole('checkbox', { name: 'properties.desired.rate' }).check();
  await page.getByRole('columnheader', { name: 'rate' }).last().waitFor();
  match(decodeURIComponent(page.url()), /columns=[^&]*properties\.desired\.rate/);
  await page.getByRole('button', { name: '2 4' }).click();
  await page.getByText('4 devices').waitFor();
  await eventually(async () => match(await bar(page).inputValue(), /tags\.line = 2$/));
});

test('a list of any length is reached at any place, and is live there', async () => {
  await seed(1200, 'long');
  const page = await visit(where(`tags.ring = 'long' AND STARTSWITH(deviceId, '${own}')`)), rows = page.getByRole('grid', { name: 'Devices' });
  await page.getByText('1,200 devices').waitFor();
  // The list gets its height one frame after the count.
  await until(() => rows.evaluate((node) => { node.scrollTop = 700 * 28; return node.scrollTop === 700 * 28; }), 'the list to scroll');
  const row = page.getByRole('row', { name: `${own}-long-0705` });
  await row.getByText('Offline').waitFor();
  assert(await page.locator('.rows .body > *').count() < 100);
  await until(async () => {
    await call('PATCH', `twins/${own}-long-0705`, { properties: { desired: { rate: Math.random() } } });
    return row.getByText('rate').isVisible();
  }, 'the change');
  await call('DELETE', `devices/${own}-long-0706`);
  await page.getByText('1,199 devices').waitFor();
});

test('a selection, or all, becomes a job that first counts what it would touch', async () => {
  await seed(12, 'a');
  const page = await visit(where(`STARTSWITH(deviceId, '${own}-a')`));
  await page.getByLabel(`Select ${own}-a-0001`).check();
  await page.getByLabel(`Select ${own}-a-0002`).check();
  await page.getByText('2 of 12 selected').waitFor();
  await page.getByRole('button', { name: 'Update selected twins' }).click();
  await page.getByRole('button', { name: 'Update 2 devices' }).waitFor();
  await page.goBack();
  await page.getByRole('button', { name: 'Update twins' }).click();
  await page.getByRole('button', { name: 'Update 12 devices' }).waitFor();
});

test('a device is created with what it connects with', async () => {
  const page = await visit('#/devices'), id = `${own}-new`;
  await page.getByRole('button', { name: 'Create device' }).click();
  await page.getByRole('textbox', { name: 'Device ID', exact: true }).fill(id);
  await page.keyboard.press('Enter');
  await page.getByText(`Device ${id} created`).waitFor();
  const { primaryKey } = (await call('GET', `devices/${id}`)).authentication.symmetricKey;
  for (const language of ['Python', 'Node']) {
    await page.getByRole('button', { name: language }).click();
    await page.getByRole('button', { name: 'Copy program' }).click();
    await until(async () => (await page.evaluate(() => navigator.clipboard.readText())).includes(primaryKey), 'the program');
  }
  equal((await page.content()).includes(primaryKey), false);
  await page.getByRole('button', { name: 'View device' }).click();
  await page.getByText('Never connected').waitFor();
});

test('a SELECT has the columns that it names', async () => {
  await seed(12, 'a');
  const page = await visit('#/devices');
  await bar(page).fill(`SELECT tags.line AS line, COUNT() AS n FROM devices WHERE STARTSWITH(deviceId, '${own}-a') GROUP BY tags.line`);
  await bar(page).press('Enter');
  await page.getByText('3 rows').waitFor();
  await eventually(async () => equal((await page.getByRole('columnheader').allInnerTexts()).join(), 'line,n'));
  await bar(page).fill(`SELECT deviceId, tags.line AS line FROM devices WHERE STARTSWITH(deviceId, '${own}-a-0000')`);
  await bar(page).press('Enter');
  await page.getByText('1 row, updated live').waitFor();
  await call('PATCH', `twins/${own}-a-0000`, { tags: { line: 77 } });
  await page.getByRole('gridcell', { name: '77', exact: true }).waitFor();
  await call('PATCH', `twins/${own}-a-0000`, { tags: { line: 0 } });
});

for (const theme of /** @type {const} */ (['light', 'dark'])) {
  test(`the list is for all, ${theme}`, async () => {
    await seed(12, 'a');
    const page = await visit(where(`STARTSWITH(deviceId, '${own}-a')`), { theme });
    await page.getByText('12 devices').waitFor();
    await page.getByRole('button', { name: 'Columns' }).click();
    await page.getByLabel(`Select ${own}-a-0001`).check();
    await accessible(page);
    await go(page, '#/devices?where=nothing%20%3D%201');
    await page.getByText('No device matches this filter').waitFor();
    await page.getByText('No twin has the field nothing').waitFor();
    await accessible(page);
  });
}
