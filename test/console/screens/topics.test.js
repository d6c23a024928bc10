// The list of topics: live, found by name, opened by keyboard, and quick with thousands of them.
import { deepEqual, equal, match, ok } from 'node:assert/strict';
import { accessible, go, stranger, test, visit } from '../console.js';
import { eventually, mock } from '../mock.js';

test('topics say what they hold and who writes them; Enter opens one', async () => {
  const page = await visit('#/topics'), row = page.locator('.rows .body [role=row]', { hasText: /pipeline temperature$/ });
  await row.waitFor();
  await eventually(async () => match(await row.textContent() ?? '', /^temperature[\d,]+.*iB8\d\d:\d\d:\d\d–pipeline temperature$/));
  await page.getByLabel('Filter by name').fill('TEMPER');
  await page.waitForFunction(() => document.querySelectorAll('.rows .body [role=row]').length === 2); // and temperature-by-site
  equal(new URL(page.url()).hash, '#/topics?name=TEMPER');
  await page.locator('.rows').focus();
  await page.keyboard.press('ArrowDown');
  await page.keyboard.press('Enter');
  await page.waitForFunction(() => location.hash === '#/topics/temperature');
  await page.getByRole('columnheader', { name: 'avgTemperature' }).waitFor();
  match(await page.locator('.title').textContent() ?? '', /^temperature/);
});

test('ten thousand topics still make a page', async () => {
  const topics = Array.from({ length: 10_000 }, (_, i) => ({ topic: `t${i}`, partitions: 8, records: i, bytes: i, writers: i ? ['pipeline <b>p</b>'] : [] }));
  const m = await mock({ 'GET topics': (_, a) => a.json({ topics }) });
  try {
    const page = await stranger('#code', { from: m.url });
    await go(page, '#/topics');
    await page.locator('.rows .body [role=row]').nth(5).waitFor();
    ok(await page.locator('.rows .body [role=row]').count() < 100);
    await page.locator('.rows').focus();
    await page.keyboard.press('End');
    await page.locator('.rows .body [role=row]', { hasText: 't9999' }).waitFor();
    await accessible(page);
  } finally {
    await m.close();
  }
});

test('offsets are not called records, and result rows have columns and are never late', async () => {
  const page = await visit('#/topics');
  await page.getByText('transaction markers also use offsets').waitFor();
  await eventually(async () => deepEqual((await page.getByRole('columnheader').allTextContents()).slice(1, 3), ['Offsets', 'Offsets per second']));
  await page.getByRole('link', { name: 'temperature', exact: true }).click();
  for (const reload of [false, true]) {
    if (reload) await page.reload();
    await page.getByRole('columnheader', { name: 'avgTemperature' }).waitFor();
    const titles = await page.getByRole('columnheader').allTextContents();
    ok(titles.includes('deviceId') && !titles.includes('Late by'), titles.join());
    equal(await page.locator('main .late').count(), 0);
    await page.locator('.legend li').nth(4).waitFor();
  }
});
