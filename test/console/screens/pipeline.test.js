// A pipeline in event time: windows that close, why one is open, and what is said of those that don’t run.
import { deepEqual, equal, match, ok } from 'node:assert/strict';
import { accessible, call, go, home, stranger, test, visit } from '../console.js';
import { eventually, mock, until } from '../mock.js';

/** @typedef {import('playwright-core').Page} Page */
const HOPS = 'SELECT deviceId, COUNT(*) AS n, System.Timestamp() AS windowEnd INTO hops FROM devices TIMESTAMP BY time GROUP BY deviceId, HoppingWindow(second, 10, 2)';
/** The number of rows in the table of results. */
const SHOWN = 12;
const DAY = 86_400_000;
const name = `hops-${Date.now()}`;
/** A pipeline of the real node with a time of their own for its records. */
const hops = () => call('PUT', `pipelines/${name}`, { query: HOPS, late: '5s', outOfOrder: '1s' });
const ms = (/** @type {string} */ time) => Date.parse(`2026-01-01T${time}Z`);
/** Names and values beside the picture. @param {Page} page @returns {Promise<Record<string, string>>} */
const facts = (page) => page.evaluate(() => Object.fromEntries([...document.querySelectorAll('main aside section:first-of-type dt')].map((dt) => [dt.textContent, dt.nextElementSibling?.textContent])));

test('a window fills, closes and gives its rows; the clocks add up to the watermark', async () => {
  await hops();
  // The first windows may have seen only a few devices. All windows after a full one are full.
  await until(async () => (await call('GET', `pipelines/${name}/time`).catch(() => null))?.windows.some((/** @type {any} */ w) => w.closed && w.rows >= SHOWN), 'a window with enough rows');
  const page = await visit(`#/pipelines/${name}`), picture = page.getByRole('slider', { name: 'Window' });
  // For a moment after a window has closed, its counts are shown in place of the clocks.
  await eventually(async () => {
    const f = await facts(page);
    match(f['Slowest partition'], /^\d+$/);
    const [from, tolerance] = f['Newest event time'] ? [f['Newest event time'], 1000] : [f['Latest arrival time'], 5000];
    equal((ms(from) - ms(f.Watermark) + DAY) % DAY, tolerance);
  });

  // A window that the picture had as open closes. The window before the open one has its rows.
  const next = await until(async () => /^ending at (\d\d:\d\d:\d\d), (open|closing)$/.exec(await picture.getAttribute('aria-valuetext') ?? '')?.[1], 'an open window');
  await page.locator('.picture tr', { hasText: `${next}closed` }).waitFor({ state: 'attached' });
  await picture.press('ArrowUp');
  const end = await until(() => new URLSearchParams(page.url().split('?')[1]).get('at'), 'the window in the address');
  await page.locator('main aside h2', { hasText: `Window ending at ${end.slice(11, 19)}` }).waitFor();
  await page.locator('.bar small', { hasText: `Window ending at ${end.slice(11, 19)}` }).waitFor();
  await eventually(async () => deepEqual(await page.$$eval('.rows-out td time', (all) => all.map((t) => t.getAttribute('datetime'))), Array(SHOWN).fill(end)));
  await page.locator('.rows-out th').getByText('Device', { exact: true }).waitFor();
  await accessible(page);
});

test('a press and the arrow keys ask why, and the address has the answer’s place', async () => {
  await hops();
  const page = await visit(`#/pipelines/${name}`), picture = page.getByRole('slider', { name: 'Window' }), heading = page.locator('main aside h2').first();
  await page.locator('.picture td:text-is("closed")').nth(4).waitFor({ state: 'attached' });
  const asked = page.waitForRequest(/\/why\?/), box = await picture.boundingBox();
  ok(box);
  // Windows drift while one presses: the place where the pointer went down counts.
  await page.mouse.move(box.x + box.width * 0.7, box.y + 180);
  await page.mouse.down();
  await page.waitForTimeout(300);
  await page.mouse.up();
  const end = new URL((await asked).url()).searchParams.get('end') ?? '';
  await heading.getByText(end.slice(11, 19)).waitFor();
  await page.waitForURL((url) => url.hash.includes(encodeURIComponent(end)));
  await picture.press('ArrowDown');
  const after = new Date(Date.parse(end) + 2000).toISOString().slice(11, 19);
  await page.waitForFunction((t) => document.querySelector('main aside h2')?.textContent?.startsWith(`Window ending at ${t}`), after);
  await page.waitForFunction((t) => document.querySelector('main .command code')?.textContent?.includes(t), after);
  await page.keyboard.press('.');
  await page.waitForURL((url) => !url.hash.includes('at='));
});

test('with reduced motion the picture takes one step a second, and space stops it', async () => {
  await hops();
  for (const still of [true, false]) {
    const page = await visit(`#/pipelines/${name}`, { still });
    await page.locator('.picture td:text-is("closed")').first().waitFor({ state: 'attached' });
    const pictures = () => page.evaluate(async () => {
      const canvas = /** @type {HTMLCanvasElement} */ (document.querySelector('.tide canvas')), seen = new Set();
      let frames = 0;
      for (const end = performance.now() + 3000; performance.now() < end; frames++) {
        seen.add(canvas.toDataURL());
        await new Promise((resolve) => requestAnimationFrame(resolve));
      }
      return { moved: seen.size, frames };
    });
    const { moved, frames } = await pictures(); // a busy machine draws few frames
    ok(still ? moved <= 5 : moved > Math.min(5, frames / 4), `${moved} pictures in ${frames} frames`);
    if (still) continue;
    await page.keyboard.press(' ');
    await page.getByRole('button', { name: 'Resume', pressed: true }).waitFor();
    // A window that has just closed still finishes changing its colour.
    await eventually(async () => equal((await pictures()).moved, 1));
  }
});

test('a pipeline without windows shows records and rows; steps of a script are chosen', async () => {
  const [flow, script] = [`flow-${Date.now()}`, `script-${Date.now()}`];
  await call('PUT', `pipelines/${flow}`, { query: 'SELECT deviceId, temperature INTO flows FROM devices' });
  await call('PUT', `pipelines/${script}`, { query: 'SELECT COUNT(*) AS n INTO twos FROM devices GROUP BY TumblingWindow(second, 2)\nSELECT COUNT(*) AS n INTO fours FROM devices GROUP BY TumblingWindow(second, 4)' });
  const page = await visit(`#/pipelines/${flow}`);
  await page.getByRole('img', { name: 'Input records and result rows per second' }).waitFor();
  await page.locator('main table.rows-out td').first().waitFor();
  await go(page, `#/pipelines/${script}`);
  await page.getByLabel('Query step').selectOption({ label: 'fours' });
  await page.locator('.bar small', { hasText: /^A window closes every 4 seconds\.$/ }).waitFor();
  await page.waitForURL(/step=1$/);
  await Promise.all([flow, script].map((p) => call('DELETE', `pipelines/${p}`)));
});

const hostile = '<img src=x onerror=alert(1)>\u202e__proto__';
/** @param {Partial<import('../../../console/web/api').Pipeline>} [more] */
const pipeline = (more) => ({
  name: 'p', query: 'SELECT deviceId, COUNT(*) AS n INTO o FROM devices GROUP BY deviceId, TumblingWindow(second, 10)', late: '5s', source: 'gemello.device-log', into: ['o'], state: 'running',
  partitions: [{ source: 'gemello.device-log', partition: 0, offset: 4, lag: 0, watermark: '2026-12-24T00:00:00Z', openWindows: 1, keys: 1, late: 0, deadLetters: 0, keyMismatch: 0 }], ...more,
});
/** @param {Record<string, any>} routes @param {string} place @param {Parameters<typeof stranger>[1]} [o] */
async function mocked(routes, place, o) {
  const node = await mock(routes), page = await stranger('#code', { from: node.url, ...o });
  await page.waitForSelector('header.frame');
  await go(page, place);
  return { node, page };
}
/** The page follows the rows one frame after the time, and then replaces its stream. An event for the first stream can get lost.
 * @param {Awaited<ReturnType<typeof mock>>} node */
const streamOf = (node) => until(() => node.streams.find((s) => ['time', 'rows'].every((name) => Object.keys(s.follow).some((n) => n.startsWith(name)))), 'the stream');

test('a suspended pipeline says why and what to do, and is resumed', async () => {
  const p = pipeline({ state: 'suspended', cause: `topic o takes no rows: ${hostile}`, remarks: ['3 records had no key'], skipped: 51 });
  const { node, page } = await mocked({ 'GET pipelines/p': (/** @type {any} */ _, /** @type {any} */ a) => a.json(p), 'POST pipelines/p/resume': (/** @type {any} */ _, /** @type {any} */ a) => a.json({ ...p, state: 'running', cause: undefined }) }, '#/pipelines/p');
  const alert = page.getByRole('alert').first();
  match(await alert.textContent() ?? '', /^Suspended: topic o takes no rows: <img src=x onerror=alert\(1\)>‹U\+202E›__proto__\..*then resume the pipeline/);
  ok(await page.getByText('3 records had no key').isVisible());
  match(await page.locator('dl.figures').textContent() ?? '', /Lag0 records.*Records skipped51/);
  await accessible(page);
  await alert.getByRole('button', { name: 'Resume pipeline' }).click();
  await page.waitForFunction(() => document.querySelector('main .title')?.textContent?.includes('running'));
  await node.close();
});

test('a problem shows its action, and its example only on request', async () => {
  const long = 'in the last 7 days, 3 records arrived late (example from "m1")';
  const problems = [{ code: 'lateRecords', subject: 'pipeline p', severity: 'major', message: '3 records were moved', action: 'raise delay', details: [long] }];
  const p = pipeline({ remarks: [long], problems });
  const { node, page } = await mocked({ 'GET pipelines/p': (/** @type {any} */ _, /** @type {any} */ a) => a.json(p) }, '#/pipelines/p');
  await page.getByText('3 records were moved. Raise delay.').waitFor();
  ok(!await page.getByText('example from').isVisible());
  await page.locator('.problem summary').click();
  ok(await page.getByText('example from').isVisible());
  await node.close();
});

test('a pipeline that is catching up shows its progress and its switch time', async () => {
  const p = pipeline({ state: 'catching-up', catchUp: { done: 420, left: 580, percent: 42 }, switch: { at: '2026-01-02T03:04:10Z', pending: true } });
  const { node, page } = await mocked({ 'GET pipelines/p': (/** @type {any} */ _, /** @type {any} */ a) => a.json(p) }, '#/pipelines/p');
  await page.getByText('42% done, 580 records left').waitFor();
  equal(await page.getByRole('progressbar').evaluate((bar) => /** @type {HTMLProgressElement} */ (bar).value), 42);
  ok(await page.getByText('The previous query writes the rows up to the event time').isVisible());
  await accessible(page);
  await node.close();
});

test('late records fall aside with their reason, and hostile keys are text', async () => {
  const { node, page } = await mocked({ 'GET pipelines/p': (/** @type {any} */ _, /** @type {any} */ a) => a.json(pipeline({ query: 'SELECT * INTO o FROM devices TIMESTAMP BY t' })) }, '#/pipelines/p');
  const stream = await streamOf(node), now = new Date(), late = new Date(now.getTime() - 8000);
  const sample = [{ event: late, arrival: now, key: hostile, partition: 0, offset: 1, ruling: 'adjusted', reason: 'late' }, { event: late, arrival: now, key: 'd2', partition: 0, offset: 2, ruling: 'side_output', reason: 'late' }];
  stream.send('time', { now, policies: { late: '5s' }, partitions: [{ partition: 0, arrival: now, newest: now, watermark: now, lag: 0, in: 10, out: 0, adjusted: 1, dropped: 1 }], windows: [], sample });
  await eventually(async () => {
    const text = await page.locator('main').textContent() ?? '';
    ok(text.includes('<img src=x onerror=alert(1)>‹U+202E›__proto__'));
    match(text, /d28\.0 s lateside_output/);
  });
  equal(await page.locator('main img').count(), 0);
  await node.close();
});

test('a pipeline that is deleted while one looks at it says so', async () => {
  await hops();
  const page = await visit(`#/pipelines/${name}`, { theme: 'dark' });
  await page.getByRole('slider', { name: 'Window' }).waitFor();
  await accessible(page);
  await call('DELETE', `pipelines/${name}`);
  await page.getByText(`There is no pipeline named “${name}”`).waitFor();
  ok(home);
});

test('a window is not called open once some of its rows exist', async (t) => {
  const query = 'SELECT deviceId, System.Timestamp() AS windowEnd INTO o FROM devices TIMESTAMP BY t GROUP BY deviceId, TumblingWindow(second, 10)';
  const end = Math.floor(Date.now() / 10_000) * 10_000, at = (/** @type {number} */ offset) => new Date(end + offset).toISOString();
  const { node, page } = await mocked({ 'GET pipelines/p': (/** @type {any} */ _, /** @type {any} */ a) => a.json(pipeline({ query })) }, '#/pipelines/p');
  t.after(node.close);
  const stream = await streamOf(node);
  /** @param {number[]} marks watermarks of the partitions, in ms after the window's end */
  const send = (marks) => stream.send('time', {
    now: new Date(), size: '10s', hop: '10s', policies: { late: '5s' }, windows: [{ start: at(-10_000), end: at(0), closed: false, records: 9 }], sample: [],
    partitions: marks.map((mark, partition) => ({ partition, arrival: at(mark), newest: at(mark), watermark: at(mark), lag: 0, in: 10, out: 0, adjusted: 0, dropped: 0 })),
  });
  const open = page.getByText(/^Open\. This window closes/), closing = page.getByText(/^Closing\. Some partitions have already written their rows/);
  send([-3000, -1000]);
  await open.waitFor();
  send([-3000, 1000]);
  await closing.waitFor();
  await page.locator('[role=slider][aria-valuetext$="closing"]').waitFor();
  // A row can also reach the page before the watermark that released it.
  send([-3000, -1000]);
  await open.waitFor();
  stream.send('rows', { topic: 'o', partition: 0, offset: 0, timestamp: at(0), key: 'd1', value: { deviceId: 'd1', windowEnd: at(0) } });
  await closing.waitFor();
});

test('the rows of a closed window are read until all partitions have committed theirs', async (t) => {
  const query = 'SELECT deviceId, System.Timestamp() AS windowEnd INTO o FROM devices GROUP BY deviceId, TumblingWindow(second, 10)';
  const now = new Date(), end = new Date(Math.floor(now.getTime() / 10_000 - 1) * 10_000).toISOString();
  const rows = ['d1', 'd2', 'd3'].map((key, partition) => JSON.stringify({ topic: 'o', partition, offset: 0, timestamp: end, key, value: { deviceId: key, mean: null, windowEnd: end } }));
  let committed = 0;
  const { node, page } = await mocked({
    'GET pipelines/p': (/** @type {any} */ _, /** @type {any} */ a) => a.json(pipeline({ query })),
    'GET topics/o/records': (/** @type {any} */ _, /** @type {any} */ a) => { a.status(200); a.raw.end(`${rows.slice(0, ++committed).join('\n')}\n`); },
  }, `#/pipelines/p?at=${end}`);
  t.after(node.close);
  const stream = await streamOf(node);
  stream.send('time', {
    now, size: '10s', hop: '10s', policies: {}, windows: [{ start: new Date(Date.parse(end) - 10_000), end, closed: true, records: 9, rows: 3 }], sample: [],
    partitions: [{ partition: 0, arrival: now, newest: now, watermark: now, lag: 0, in: 9, out: 3, adjusted: 0, dropped: 0 }],
  });
  await page.locator('.rows-out').getByText('d3').waitFor();
  deepEqual(await page.locator('.rows-out td.n').allTextContents(), ['–', '–', '–']);
});
