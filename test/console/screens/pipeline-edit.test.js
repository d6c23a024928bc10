// The query of a pipeline: written, mended, tried, applied and deleted by keyboard alone.
import { deepEqual, equal, match, ok } from 'node:assert/strict';
import { accessible, call, focused, go, stranger, test, toggleCommands, visit } from '../console.js';
import { eventually, mock, until } from '../mock.js';

test('the payload format is chosen in the editor, and it and the functions survive the next edit', async () => {
  const name = `meters-${Date.now()}`;
  const functions = { twice: 'function main(x) { return 2 * x; }' };
  await call('PUT', `pipelines/${name}`, { query: 'SELECT udf.twice(v) AS v INTO meters FROM [no-such-meters]', functions });
  try {
    const page = await visit(`#/pipelines/${name}`), settings = async () => {
      const { format, delimiter, header, columns } = await call('GET', `pipelines/${name}`);
      return { format, delimiter, header, columns };
    };
    const edit = () => page.getByRole('button', { name: /^Edit/ }).click();
    const apply = async () => {
      await page.getByRole('button', { name: 'Apply', exact: true }).click();
      await page.getByLabel('Payload format').waitFor({ state: 'detached' });
    };
    await edit();
    await page.getByLabel('Payload format').selectOption('csv');
    await page.getByLabel('Delimiter').selectOption(';');
    await page.getByLabel('Columns').pressSequentially('air pressure, v');
    await toggleCommands(page);
    await page.getByText("--format csv --delimiter semicolon --columns 'air pressure,v'").waitFor();
    await accessible(page);
    await apply();
    deepEqual(await settings(), { format: 'csv', delimiter: ';', header: false, columns: ['air pressure', 'v'] });

    await edit();
    equal(await page.getByLabel('Columns').inputValue(), 'air pressure,v');
    await page.getByLabel('Payload format').selectOption('cbor');
    await apply();
    deepEqual(await settings(), { format: 'cbor', delimiter: undefined, header: undefined, columns: undefined });

    const proto = 'syntax = "proto3";\nmessage Reading { int32 v = 1; }';
    await edit();
    await page.getByLabel('Payload format').selectOption('protobuf');
    await page.getByLabel('Text of the .proto file').fill(proto);
    await page.getByLabel('Message type').fill('Reading');
    await apply();
    await page.getByText('Protobuf, message Reading').waitFor();
    equal((await call('GET', `pipelines/${name}`)).proto, proto);
    deepEqual((await call('GET', `pipelines/${name}`)).functions, functions);
  } finally {
    await call('DELETE', `pipelines/${name}`);
  }
});

test('the delay sets both tolerances, and the repair period survives the edit', async () => {
  const name = `delayed-${Date.now()}`;
  const query = `SELECT COUNT(*) AS n INTO [${name}] FROM [no-such-meters] TIMESTAMP BY time GROUP BY TumblingWindow(hour, 1)`;
  await call('PUT', `pipelines/${name}`, { query, delay: '10s', repair: '2d' });
  try {
    const page = await visit(`#/pipelines/${name}?do=edit`), delay = page.getByLabel('Delay', { exact: true });
    equal(await delay.inputValue(), '10s');
    await delay.fill('30s');
    await toggleCommands(page);
    await page.getByText('--delay 30s --repair 2d').waitFor();
    await accessible(page);
    await page.getByRole('button', { name: 'Apply', exact: true }).click();
    await delay.waitFor({ state: 'detached' });
    const { late, outOfOrder, repair } = await call('GET', `pipelines/${name}`);
    deepEqual([late, outOfOrder, repair], ['30s', '30s', '48h0m0s']);
  } finally {
    await call('DELETE', `pipelines/${name}`);
  }
});

test('a query with a mistake is mended, tried and applied by keyboard', async () => {
  const name = `means-${Date.now()}`, page = await visit('#/pipelines'), { keyboard } = page, query = page.getByRole('textbox', { name: 'Query' });
  await page.getByRole('button', { name: 'New pipeline' }).press('Enter');
  await page.waitForFunction(() => document.activeElement?.matches('.making input'));
  await keyboard.type(name);
  await keyboard.press('Enter');
  await page.waitForFunction(() => document.activeElement?.matches('.editor textarea'));
  await keyboard.press('Control+a');
  await keyboard.insertText('SELECT deviceId, AVG(temperature) AS mean, System.Timestamp() AS windowEnd\nINTO means\nFORM devices\nGROUP BY deviceId, TumblingWindow(second, 2)');
  // At its place, and in words.
  await page.locator('.editor .wrong', { hasText: 'FORM' }).waitFor();
  const mark = page.locator('.marks li').first();
  match(await mark.innerText(), /^Line 3, column 1 Unexpected 'FORM'\. Expected FROM\.$/);
  await eventually(async () => ok(await page.getByRole('button', { name: 'Apply', exact: true }).isDisabled()));
  await accessible(page);
  await mark.getByRole('button').press('Enter');
  for (let i = 0; i < 4; i++) await keyboard.press('Delete');
  await keyboard.insertText('FROM');
  await page.getByText('No errors. The query reads gemello.device-log and writes to means.').waitFor();

  // Fields that recent records have are offered.
  await keyboard.press('Control+End');
  await keyboard.type(' HAVING AVG(tempe');
  await page.getByRole('option', { name: /^temperature/ }).waitFor();
  await keyboard.press('ArrowDown');
  await keyboard.press('Tab');
  await keyboard.type(') > -100');
  match(await query.inputValue(), /HAVING AVG\(temperature\) > -100$/);
  await page.getByText('No errors').waitFor();

  await page.getByRole('button', { name: 'Dry run on the last hour' }).press('Enter');
  await page.getByText(/records and produced [\d,]+ rows in .*does not write to any topic/).waitFor();
  await page.locator('.rows-out td').first().waitFor();
  ok(!(await call('GET', 'pipelines')).pipelines.some((/** @type {any} */ p) => p.name === name), 'the trial made a pipeline');
  await accessible(page);

  await query.press('Control+Enter');
  await page.locator('.title .status', { hasText: 'running' }).waitFor();
  equal((await call('GET', `pipelines/${name}`)).into[0], 'means');

  // A change of the plan recomputes what is open. A restart drops it, and says so before.
  await page.getByRole('slider', { name: 'Window' }).waitFor();
  await page.locator('h1').click();
  await keyboard.press('e');
  await focused(query);
  await keyboard.press('Control+End');
  await keyboard.type('00');
  await page.getByText('recomputes the open windows from the log').waitFor();
  await page.getByRole('checkbox', { name: /^Restart/ }).check();
  await page.getByText(/discards \d+ open window/).waitFor();
  await page.getByRole('button', { name: 'Delete pipeline …' }).press('Enter');
  const act = page.getByRole('button', { name: 'Delete', exact: true });
  ok(await act.isDisabled());
  await keyboard.type(name);
  await keyboard.press('Enter');
  await page.waitForFunction(() => location.hash === '#/pipelines');
  ok(!(await call('GET', 'pipelines')).pipelines.some((/** @type {any} */ p) => p.name === name), 'it is still there');
});

test('a trial on live data goes on until it is stopped', async () => {
  const page = await visit('#/pipelines/temperature?do=edit');
  await page.getByRole('button', { name: 'Dry run on live data' }).click();
  await page.getByText(/^Showing live results since/).waitFor();
  const mark = () => page.locator('.tried tr:last-child td').first().textContent(), before = await mark();
  await page.waitForFunction((old) => document.querySelector('.tried tr:last-child td')?.textContent !== old, before, { timeout: 30_000 });
  const stop = page.getByRole('button', { name: 'Stop' });
  await stop.click();
  await stop.waitFor({ state: 'detached' });
});

test('what one types stays when another changes the pipeline, and when applying fails', async () => {
  const p = { name: 'p', query: 'SELECT * INTO o FROM devices', late: '5s', key: 'deviceId', source: 'gemello.device-log', into: ['o'], state: 'running', partitions: [] };
  const fails = [/** @type {any} */ ({ code: 'ArgumentInvalid', message: 'topic o is the hub’s own', trackingId: 'abc' })];
  /** @type {any} */
  let put = null;
  const node = await mock({
    'GET pipelines/p': (_, a) => a.json(p),
    'POST pipelines/p/check': (_, a) => a.json({ errors: [], warnings: ['records have no key'], warningDetails: [{ kind: 'source', message: 'records have no key' }], source: 'gemello.device-log', into: ['o'], keepsWindows: true }),
    'PUT pipelines/p': (body, a) => { put = body; if (fails.length) a.json({ error: fails.pop() }, 400); else a.json({ ...p, ...body }); },
  });
  const page = await stranger('#code', { from: node.url });
  await page.waitForSelector('header.frame');
  await go(page, '#/pipelines/p?do=edit');
  const query = page.getByRole('textbox', { name: 'Query' }), mine = 'SELECT deviceId INTO o FROM devices';
  await query.fill(mine);
  await page.getByText('Records have no key.').waitFor();
  const apply = page.getByRole('button', { name: 'Apply', exact: true });
  await apply.click();
  await page.getByText('topic o is the hub’s own').waitFor();
  equal(await query.inputValue(), mine);

  const theirs = { ...p, query: 'SELECT 1 AS one INTO o FROM devices' };
  node.routes['GET pipelines/p'] = (_, a) => a.json(theirs);
  (await until(() => node.streams.at(-1), 'the stream')).send('hub', { pipelines: [theirs] });
  await page.getByText('Someone else changed this pipeline').waitFor();
  ok(await apply.isDisabled());
  equal(await query.inputValue(), mine);
  await page.reload(); // a draft outlives the page
  await page.waitForFunction((text) => document.querySelector('.editor textarea') instanceof HTMLTextAreaElement && /** @type {any} */ (document.querySelector('.editor textarea')).value === text, mine);
  await eventually(async () => ok(await apply.isDisabled()));
  await page.getByRole('button', { name: 'Keep my draft' }).click();
  await apply.click();
  await page.getByText('Applied pipeline p').waitFor();
  deepEqual([put.query, put.key, put.state], [mine, 'deviceId', undefined]);
  await node.close();
});

test('the editor lists the fields of recent records and marks an unknown one, as does the dry run', async () => {
  const page = await visit('#/pipelines/misspelt?do=edit'), query = page.getByRole('textbox', { name: 'Query' });
  const text = 'SELECT AVG(humidty) AS h INTO misspelt FROM devices GROUP BY TumblingWindow(second, 2)';
  await query.fill(text);
  await page.locator('.editor .doubtful', { hasText: 'humidty' }).waitFor();
  await page.getByRole('status').getByText('1 warning').waitFor();
  await page.getByRole('button', { name: 'Dry run on the last hour' }).click();
  await page.locator('.tried').getByText(/Warning at line 1, column 12: .*humidty.*did you mean humidity/).waitFor();
  await accessible(page);
  await page.getByRole('button', { name: 'Use humidity' }).press('Enter');
  equal(await query.inputValue(), text.replace('humidty', 'humidity'));
  await page.getByText('No errors').waitFor();

  await page.keyboard.press('Control+End');
  await page.keyboard.type(', ');
  await page.getByRole('group', { name: 'Fields of devices' }).getByRole('button', { name: /^site/ }).press('Enter');
  match(await query.inputValue(), /2\), site$/);
});
