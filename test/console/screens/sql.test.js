// The SQL screen, on a real node.
import { deepEqual, equal, match, ok } from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after } from 'node:test';
import { accessible, call, focused, go, test, visit } from '../console.js';
import { eventually, until } from '../mock.js';
import { own } from '../own.js';
import { send } from '../states.js';
import { createUser, visitAs } from '../users.js';

const HOUR = 3600_000;
const start = Math.floor(Date.now() / HOUR) * HOUR - 48 * HOUR;
const SERIAL = '9007199254740993';
const SITES = ['<b>north</b>', 'south', 'west'];

let prepared;
/** Three sites report for four hours. Each value is 10 × site + hour + 0.5. */
const prepare = () =>
  (prepared ??= (async () => {
    await call('PUT', 'devices/gauge', {});
    await call('PUT', 'pipelines/levels', {
      query: "SELECT site, level, measured INTO levels FROM devices WHERE deviceId = 'gauge'",
    });
    await until(
      async () => (await call('GET', 'pipelines/levels')).state === 'running',
      'the pipeline runs',
    );
    for (const hour of [0, 1, 2, 3]) {
      const measured = new Date(start + hour * HOUR).toISOString();
      for (const [i, site] of SITES.entries()) {
        const reading = JSON.stringify({ site, level: 10 * i + hour + 0.5, measured });
        await send('gauge', `{"serial":${SERIAL},${reading.slice(1)}`);
      }
    }
    await until(async () => (await call('GET', 'topics/levels/series')).count === 12, 'the rows');
  })());
after(async () => {
  if (!prepared) return;
  for (const path of ['pipelines/levels', 'devices/gauge']) await call('DELETE', path);
});

const GAUGE = "FROM devices WHERE deviceId = 'gauge'";
const editor = (page) => page.getByRole('textbox', { name: 'Query' });
const button = (page, name) => page.getByRole('button', { name, exact: true });
const texts = (page, selector, want) =>
  eventually(async () => deepEqual(await page.locator(selector).allTextContents(), want));
const status = (page, text) => page.locator('form [role=status]').getByText(text).waitFor();

async function run(page, query) {
  await editor(page).fill(query);
  await editor(page).press('Control+Enter');
}

async function download(page, format) {
  const [file] = await Promise.all([
    page.waitForEvent('download'),
    button(page, `Download ${format}`).click(),
  ]);
  return [file.suggestedFilename(), readFileSync(await file.path())];
}

/** Returns the bodies of the queries that a page sends from now on. */
function queriesOf(page) {
  const sent = [];
  page.on('request', (r) => r.url().endsWith('/api/v1/sql') && sent.push(r.postDataJSON()));
  return sent;
}

test('a ranking gets a table and bars, and its values stay text', async () => {
  await prepare();
  const page = await visit('#/sql');
  await run(
    page,
    `SELECT site, MAX(level) AS highest, MAX(serial) AS serial ${GAUGE} GROUP BY site ORDER BY highest DESC`,
  );
  await status(page, /^3 rows from \d+ records/);
  await texts(page, '.rows [role=columnheader]', ['site', 'highest', 'serial']);
  await texts(page, '[aria-rowindex="4"] [role=gridcell]', [SITES[0], '3.5', SERIAL]);
  await texts(page, '.bars li', ['west23.5', 'south13.5', `${SITES[0]}3.5`]);
  await page.getByText(/^The history of device messages/).waitFor();
  await accessible(page);

  await page.getByRole('combobox', { name: 'Value' }).selectOption('serial');
  await texts(page, '.bars b', [SERIAL, SERIAL, SERIAL]);
  await button(page, '1 h').click();
  await status(page, 'for the previous query or range');
});

test('windows without a time column get advice that turns the bars into lines', async () => {
  await prepare();
  const page = await visit('#/sql');
  const advice = page.getByText('add System.Timestamp() AS time to SELECT');
  const bySite = 'AVG(level) AS mean FROM levels TIMESTAMP BY measured GROUP BY site';
  await run(page, `SELECT site, ${bySite}, TumblingWindow(hour, 1)`);
  await advice.waitFor();

  await run(page, `SELECT site, ${bySite}`);
  await status(page, /^3 rows/);
  equal(await advice.count(), 0);

  await run(page, `SELECT site, System.Timestamp() AS time, ${bySite}, TumblingWindow(hour, 1)`);
  await texts(page, '.legend li', SITES);
  equal(await advice.count(), 0);
});

test('a chart names its columns as the table does', async () => {
  const page = await visit('#/sql');
  await run(page, 'SELECT deviceId, COUNT(*) AS n FROM devices GROUP BY deviceId');
  await texts(page, '.picture h2', ['n by Device']);
});

test('every example runs, and uses the fields of the messages', async () => {
  const page = await visit('#/sql');
  await button(page, 'Highest temperature').waitFor();
  const examples = await page.locator('.examples button').all();
  equal(examples.length, 4);
  for (const example of examples.toReversed()) {
    await example.click();
    await example.and(page.locator('[aria-pressed=true]')).waitFor();
    await button(page, 'Run query').click();
    await status(page, /^[1-9]\d* rows? from/);
  }
  match(await editor(page).inputValue(), /^SELECT TOP 10 deviceId, MAX\(temperature\)/);
});

test('an example that loads late does not get in the way of typing', async () => {
  const page = await visit('#/nowhere');
  const held = [];
  await page.route('**/fields', (route) => held.push(route));
  await go(page, '#/sql');
  await editor(page).focus();
  await until(() => held.length === 2, 'the requests of the examples and of the list of fields');
  for (const route of held) await route.continue();
  await button(page, 'Highest temperature').waitFor();
  equal(await editor(page).inputValue(), '');
});

test('an error is marked at its line and column', async () => {
  const page = await visit('#/sql');
  await run(page, 'SELECT deviceId\nFROM devices\nWHERE temperature > > 3');
  await texts(page, '.editor .wrong', ['>']);
  match(await page.textContent('.marks li'), /^Line 3, column 21 (?!Invalid|Line)/);
  await button(page, 'Line 3, column 21').click();
  await page.keyboard.press('Delete');
  await page.keyboard.press('Control+Enter');
  await status(page, /rows from/);
  equal(await page.locator('.marks li').count(), 0);

  await run(page, 'SELECT * FROM nowhere');
  match(await page.textContent('main [role=alert]'), /nowhere/);
  equal(await page.locator('.rows').count(), 0);
});

test('rows with a time become lines, and a link shares the view and runs only once', async () => {
  await prepare();
  const page = await visit('#/sql', { width: 390, theme: 'dark' });
  await run(page, `SELECT measured, site, level, level * 2 AS twice ${GAUGE} ORDER BY level`);
  await texts(page, '.legend li', SITES);
  await page.getByRole('combobox', { name: 'Value' }).selectOption('twice');
  await eventually(async () => {
    await page.locator('.area').press('End');
    match(await page.textContent('.tip'), /3 rowswest47south27/);
  });
  await page.getByRole('combobox', { name: 'Value' }).selectOption('*');
  await texts(page, '.legend li', ['level', 'twice']);
  await accessible(page);
  ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth));

  const colleague = await page.context().newPage(),
    sent = queriesOf(colleague);
  await colleague.goto(page.url());
  await texts(colleague, '.legend li', ['level', 'twice']);
  await colleague.reload();
  await status(colleague, 'Ctrl+Enter runs the query');
  await go(colleague, '#/results');
  await colleague.goBack();
  await status(colleague, 'Ctrl+Enter runs the query');
  equal(await editor(colleague).inputValue(), await editor(page).inputValue());
  equal(sent.length, 1);
});

test('a typed range is checked, and selects by arrival time', async () => {
  await prepare();
  const page = await visit('#/sql', { zone: 'Asia/Tokyo' }),
    sent = queriesOf(page);
  await button(page, 'Fixed').click();
  await page.getByLabel(/^From/).fill('2020-01-02 09:00');
  await page.getByLabel('To', { exact: true }).fill('2020-01-01');
  await run(page, `SELECT level ${GAUGE}`);
  await focused(page.locator('input[name=to]:invalid'));
  await page.getByLabel('To', { exact: true }).fill('2020-01-03 09:00');
  await page.keyboard.press('Enter');
  await page.getByText('The query returned no rows.').waitFor();
  deepEqual(
    sent.map(({ from, to }) => [from, to]),
    [['2020-01-02T00:00:00Z', '2020-01-03T00:00:00Z']],
  );
  await button(page, 'All').click();
  await button(page, 'Run query').click();
  await status(page, /^12 rows/);
});

test('the table says when it is cut, and a download has all rows', async (t) => {
  await call('PUT', 'devices/batch', {});
  t.after(() => call('DELETE', 'devices/batch'));
  await send('batch', { list: Array.from({ length: 101 }, (_, i) => i) });
  const page = await visit('#/sql');
  await run(
    page,
    `SELECT a.ArrayValue * 101 + b.ArrayValue AS n FROM devices d
     CROSS APPLY GetArrayElements(d.list) AS a CROSS APPLY GetArrayElements(d.list) AS b
     WHERE d.deviceId = 'batch' ORDER BY n`,
  );
  await status(page, /^More than 10,000 rows/);
  await page.getByText('This page shows only the first 10,000 rows.').waitFor();

  // The download belongs to the result on the screen, and not to what the editor has now.
  await editor(page).fill('SELECT');
  const numbers = Array.from({ length: 101 * 101 }, (_, n) => n);
  const lines = ([name, content]) => [name, ...String(content).trim().split(/\r?\n/)];
  deepEqual(lines(await download(page, 'CSV')), ['query.csv', 'n', ...numbers.map(String)]);
  deepEqual(lines(await download(page, 'JSON Lines')), [
    'query.jsonl',
    ...numbers.map((n) => `{"n":${n}}`),
  ]);
  const [name, content] = await download(page, 'Parquet');
  equal(`${name} ${content.subarray(0, 4)} ${content.subarray(-4)}`, 'query.parquet PAR1 PAR1');
});

test('a query with a window becomes a pipeline, and other queries say why they cannot', async (t) => {
  const page = await visit('#/sql');
  for (const [query, ...reasons] of [
    ['SELECT COUNT(*) AS n FROM devices', /Add a window/],
    [
      'SELECT TOP 3 deviceId, COUNT(*) AS n FROM devices GROUP BY deviceId ORDER BY n',
      /Remove TOP/,
      /Remove ORDER BY/,
      /Add a window/,
    ],
    ['SELECT nothing(1) AS n FROM devices', /nothing/],
  ]) {
    await editor(page).fill(query);
    await button(page, 'Create pipeline').click();
    await eventually(async () => {
      const [, ...shown] = await page.locator('[role=alert] p').allTextContents();
      equal(shown.length, reasons.length);
      shown.forEach((text, i) => match(text, reasons[i]));
    });
  }

  const steps = "WITH warm AS (SELECT * FROM devices WHERE temperature > 0) -- from 'all'\n",
    select = "SELECT deviceId, 'from' AS [from], AVG(temperature) AS mean\n",
    rest = 'FROM warm GROUP BY deviceId, TumblingWindow(second, 5)';
  // The second pipeline must not replace the first pipeline, or write to its topic.
  for (const name of ['avg-temperature-5s', 'avg-temperature-5s-2']) {
    await go(page, '#/sql');
    await editor(page).fill(steps + select + rest);
    await button(page, 'Create pipeline').click();
    await page.getByRole('heading', { name, exact: true }).waitFor();
    await page.getByText('No errors').waitFor();
    await page.reload();
    equal(await editor(page).inputValue(), `${steps}${select}INTO [${name}]\n${rest}`);
    equal(await call('GET', `pipelines/${name}`).catch(() => null), null);
    await button(page, 'Apply').click();
    await page.locator('main .title', { hasText: 'running' }).waitFor();
    t.after(async () => {
      await call('DELETE', `pipelines/${name}`);
      await call('DELETE', `topics/${name}?force=true`); // later tests on this node count the topics
    });
    deepEqual((await call('GET', `pipelines/${name}`)).into, [name]);
  }

  // A link cannot put another query into the editor of an existing pipeline.
  await go(page, '#/pipelines/avg-temperature-5s?do=edit&query=SELECT 1');
  match(await editor(page).inputValue(), /^WITH warm/);
});

test('a viewer with topics queries those topics only', async (t) => {
  await prepare();
  const page = await visitAs(await createUser('lena', 'viewer', ['levels']), '#/results/levels');
  t.after(() => call('DELETE', 'users/lena'));
  const example = 'SELECT TOP 10 site, MAX(level) AS highest\nFROM [levels]';
  await page.getByRole('link', { name: 'Query with SQL' }).click();
  await eventually(async () => ok((await editor(page).inputValue()).startsWith(example)));
  await go(page, '#/sql');
  await button(page, 'Highest level').waitFor();
  await button(page, 'Run query').click();
  await texts(page, '.bars b', ['23.5', '13.5', '3.5']);
  equal(await button(page, 'Create pipeline').count(), 0);
  deepEqual(page.refused, []);

  for (const source of ['devices', 'temperature']) {
    await run(page, `SELECT * FROM ${source}`);
    await until(() => page.refused.some((url) => url.endsWith('/sql')), 'the refusal');
    await page.locator('main [role=alert]').waitFor();
    equal(await page.locator('.rows').count(), 0);
    page.refused.length = 0;
  }
});

test('a hub without a history says how to turn it on', async (t) => {
  const node = await own(t, { args: ['--history.location', 'off'] });
  const page = await visit('#/sql', {}, node);
  await page.getByText(/history\.location.*still in the log/).waitFor();
  await button(page, 'Number of messages per hour').waitFor();
  await button(page, 'Run query').click();
  await page.getByText('The query returned no rows.').waitFor();
});
