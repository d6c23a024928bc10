// The SQL screen while a query runs. A mock node sends the frames, so that the test decides when the
// query ends.
import { deepEqual, equal, match } from 'node:assert/strict';
import { focused, go, stranger, test } from '../console.js';
import { eventually, mock, until } from '../mock.js';

function frame(kind, content) {
  const bytes = Buffer.from(typeof content === 'string' ? content : JSON.stringify(content));
  const header = Buffer.from([kind.charCodeAt(0), 0, 0, 0, 0]);
  header.writeUInt32BE(bytes.length, 1);
  return Buffer.concat([header, bytes]);
}

const [from, to] = ['2026-01-01T00:00:00Z', '2026-01-02T00:00:00Z'];
const complete = (rows, warnings) =>
  frame('s', {
    done: 1,
    complete: true,
    rows,
    warnings,
    summary: { columns: ['name'], from, to, truncated: false, rowsScanned: 7, elapsedMs: 5 },
  });

/** Opens the screen. `press` clicks a button, and returns the query that the node then receives. */
async function screen(t) {
  const queries = [];
  const node = await mock({
    'POST sql': (body, { status, raw }) => {
      const query = { body, raw, closed: false };
      raw.on('close', () => (query.closed = true));
      status(200, { 'content-type': 'application/vnd.gemello.export' });
      raw.write(frame('s', { done: 0.25 }));
      queries.push(query);
    },
  });
  t.after(node.close);
  const page = await stranger('#code', { from: node.url });
  await page.waitForSelector('header.frame');
  await go(page, '#/sql');
  await page.getByRole('textbox', { name: 'Query' }).fill('SELECT name FROM devices');
  async function press(name = 'Run query') {
    const before = queries.length;
    await page.getByRole('button', { name }).click();
    return until(() => queries[before], 'the query');
  }
  return { page, press, queries };
}

test('Cancel, another run and leaving the screen each stop the running query', async (t) => {
  const { page, press } = await screen(t);
  const canceled = await press();
  await eventually(async () =>
    equal(await page.locator('progress').evaluate((p) => p.value), 0.25),
  );
  await page.getByRole('button', { name: 'Cancel' }).press('Enter');
  await until(() => canceled.closed, 'the end of the canceled query');
  await page.getByText('The query was canceled.').waitFor();
  await focused(page.getByRole('button', { name: 'Run query' }));

  const replaced = await press(),
    left = await press();
  await until(() => replaced.closed, 'the end of the replaced query');
  equal(left.closed, false);
  await go(page, '#/nowhere');
  await until(() => left.closed, 'the end of the query of the closed screen');
});

test('a part of a result is never shown or saved as the whole result', async (t) => {
  const { page, press, queries } = await screen(t);
  const row = frame('d', '{"name":"é"}\n');
  const alert = (text) => page.getByRole('alert').getByText(text).waitFor();

  (await press()).raw.end(row);
  await alert('ended before the result was complete');
  const error = { error: 'cannot read a.parquet', errorCode: 'HistoryFileDamaged' };
  (await press()).raw.end(Buffer.concat([row, frame('s', error)]));
  await alert('a.parquet');
  equal(await page.locator('.rows').count(), 0);
  equal(queries.length, 2);

  const skipping = await press('Run without damaged files');
  equal(skipping.body.skipDamaged, true);
  const warnings = [{ code: 'skippedFile', message: 'skipped a.parquet' }];
  // Frames and characters can be split anywhere.
  for (const byte of Buffer.concat([row, complete(1, warnings)]))
    await new Promise((resolve) => skipping.raw.write(Buffer.from([byte]), resolve));
  await page.getByRole('gridcell', { name: 'é' }).waitFor();
  match(await page.getByLabel('Warnings').textContent(), /^Skipped a\.parquet\.$/);

  const saved = [];
  page.on('download', (file) => saved.push(file));
  const broken = await press('Download CSV');
  const query = 'SELECT name FROM devices';
  deepEqual(broken.body, { query, from, to, skipDamaged: true, format: 'csv' });
  broken.raw.end(frame('d', 'name\n'));
  await alert('ended before the result was complete');
  const stopped = await press('Download Parquet');
  await page.getByRole('button', { name: 'Stop download (25%)' }).click();
  await until(() => stopped.closed, 'the end of the download');
  deepEqual(saved, []);
});
