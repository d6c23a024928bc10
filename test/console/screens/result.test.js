import { deepEqual, equal, match, ok } from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after } from 'node:test';
import { accessible, call, stranger, test, visit } from '../console.js';
import { eventually, until } from '../mock.js';
import { send } from '../states.js';
import { createUser, visitAs } from '../users.js';

const HOUR = 3600_000;
/** Ten sites report once per hour for three hours, two days ago. Each value is 10 × site + hour. */
const start = Math.floor(Date.now() / HOUR) * HOUR - 48 * HOUR;
const at = (hour) => new Date(start + hour * HOUR).toISOString().replace('.000', '');

let prepared;
const prepare = () =>
  (prepared ??= (async () => {
    await call('PUT', 'devices/meter', {});
    await call('PUT', 'pipelines/power', {
      query:
        "SELECT site, watts, CAST(measured AS datetime) AS measured INTO power FROM devices WHERE deviceId = 'meter'",
    });
    await until(
      async () => (await call('GET', 'pipelines/power')).state === 'running',
      'the pipeline runs',
    );
    // The newest hour is sent first, so the order of the log is not the order of time.
    for (const hour of [2, 0, 1]) {
      await Promise.all(
        Array.from({ length: 10 }, (_, site) =>
          send('meter', {
            site: `sité-${site}`,
            watts: 10 * site + hour + 0.5,
            measured: at(hour),
          }),
        ),
      );
    }
    await until(async () => (await call('GET', 'topics/power/series')).count === 30, 'the rows');
    return createUser('rita', 'viewer', ['power']);
  })());
after(async () => {
  if (!prepared) return;
  for (const path of ['users/rita', 'pipelines/power', 'devices/meter']) await call('DELETE', path);
});

const legend = (page) => page.locator('.legend li').allTextContents();
const note = (page, text) => page.locator('[aria-busy=false] .notes').getByText(text).waitFor();

test('a viewer signs in, charts a result and downloads it', async () => {
  const page = await visitAs(await prepare(), '');
  await page.getByRole('link', { name: 'power' }).click();
  // No row is in the default range, so the page shows all rows.
  await note(
    page,
    '30 rows in this range. Each point is one row. The lines show the first 8 groups.',
  );
  await page.waitForSelector('svg .line'); // the chart is drawn one frame after the notes
  equal(await page.locator('svg .line').count(), 8);
  await page.waitForSelector('.rows .body [role=row]');
  deepEqual(await page.locator('.rows [role=columnheader]').allTextContents(), [
    'Measured',
    'Site',
    'Watts',
  ]);
  equal(
    await page.locator('.rows [aria-rowindex="2"] [role=gridcell]').first().textContent(),
    at(2).replace('T', ' ').slice(0, -1),
  );
  match(await page.textContent('.code pre'), /kcat[^]*power/);
  await accessible(page);

  await page.getByRole('button', { name: 'Show only sité-9' }).click();
  await note(page, 'the chosen group');
  await eventually(async () => {
    await page.locator('.area').press('End');
    match(await page.textContent('.tip'), /10 rows.*sité-992\.5Range2\.5 – 92\.5/);
  });

  await page.getByRole('button', { name: 'Fixed' }).click();
  await page.getByLabel('From (UTC)').fill(at(1).slice(0, 16));
  await page.getByLabel('To', { exact: true }).fill(at(2).slice(0, 16));
  await page.getByRole('button', { name: 'Show', exact: true }).click();
  await note(page, '10 rows in this range');
  const [file] = await Promise.all([
    page.waitForEvent('download'),
    page.getByRole('button', { name: 'Download CSV' }).click(),
  ]);
  equal(file.suggestedFilename(), 'power.csv');
  const [header, ...lines] = readFileSync(await file.path(), 'utf8')
    .trim()
    .split(/\r?\n/);
  equal(header, 'site,watts,measured');
  deepEqual(
    lines.map((line) => line.split(',').slice(0, 2).join()).sort(),
    Array.from({ length: 10 }, (_, site) => `sité-${site},${10 * site + 1.5}`),
  );
  deepEqual(page.refused, []);
});

test('the address holds the whole view, and survives a sign-in', async () => {
  const secret = await prepare();
  const page = await visit('#/results/power?last=7d');
  await page.getByLabel('Statistic').selectOption('max');
  await page.getByLabel('Order of the groups').selectOption('highest');
  await page.locator('.groups tbody tr:first-child').getByText('sité-9').waitFor();
  await page.getByRole('button', { name: 'Chart top 8' }).click();
  await note(page, 'the chosen 8 groups');
  await page.getByLabel('Show the range of all rows').uncheck();
  await page.getByRole('button', { name: 'Java' }).click();
  await page.locator('.area').scrollIntoViewIfNeeded();
  const box = await page.locator('.area').boundingBox();
  await page.mouse.move(box.x + box.width * 0.5, box.y + 50);
  await page.mouse.down();
  await page.mouse.move(box.x + box.width * 0.9, box.y + 50);
  await page.mouse.up();
  await page.waitForSelector('[aria-busy=false] form.range');
  const shared = new URL(page.url()).hash;
  match(shared, /from=.*to=/);

  const seen = async (p) => [
    await legend(p),
    await p.locator('.area svg').getAttribute('aria-label'),
    await p.locator('.code [aria-pressed=true]').textContent(),
  ];
  const colleague = await visitAs(secret, shared);
  await colleague.waitForSelector('svg .line');
  await eventually(async () => deepEqual(await seen(colleague), await seen(page)));
  deepEqual(
    await legend(colleague),
    [2, 3, 4, 5, 6, 7, 8, 9].map((n) => `sité-${n}`),
  );

  // A sign-in link that is opened in the waiting tab leads back to the shared address.
  const linked = await stranger(shared);
  await linked.waitForSelector('dialog.signin');
  await linked.evaluate(
    (code) => (location.hash = code),
    (await call('POST', 'sign-in-codes')).code,
  );
  await linked.waitForSelector('svg .line');
  await eventually(() => equal(new URL(linked.url()).hash, shared));
});

test('a live range gets new rows, and says which rows the chart leaves out', async () => {
  await prepare();
  const page = await visit('#/results/power?last=15m', { width: 390, theme: 'dark' });
  await page.getByText('There are no rows in this time range.').waitFor();
  const measured = new Date(Date.now() - 60_000).toISOString();
  await Promise.all(
    [1e308, -1e308, 'broken'].map((watts) =>
      send('meter', { site: `<b>${'x'.repeat(2000)}`, watts, measured }),
    ),
  );
  await note(page, 'The chart leaves out 1 row without a number in watts.');
  await note(page, '3 rows in this range');
  ok(!/NaN|Infinity/.test(await page.innerHTML('.area')));
  await eventually(async () =>
    ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth)),
  );

  await page.getByRole('button', { name: 'Change retention' }).click();
  await page.getByLabel('Keep rows for').fill('3d');
  await page.keyboard.press('Enter');
  await page.getByRole('button', { name: 'Change the retention' }).click();
  await until(
    async () => (await call('GET', 'topics/power')).retention.time === '3d',
    'the new retention',
  );

  for (const [text, stored] of [
    ['365d', '365d'],
    ['off', undefined],
  ]) {
    await page.getByRole('button', { name: 'Change history' }).click();
    await page.getByLabel('Keep the history for').fill(text);
    await page.keyboard.press('Enter');
    if (!stored) await page.getByRole('button', { name: 'Delete the history' }).click();
    await page
      .getByRole('definition')
      .filter({ hasText: `${text} Change history` })
      .waitFor();
    equal((await call('GET', 'topics/power')).history, stored);
  }
});
