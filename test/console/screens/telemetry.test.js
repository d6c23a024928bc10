// The records of all devices and of one topic: the condition, the moment, one record with its way,
// and what must not freeze the page.
import { deepEqual, equal, match, ok } from 'node:assert/strict';
import { accessible, call, go, stranger, test, visit } from '../console.js';
import { eventually, mock, until } from '../mock.js';
import { send } from '../states.js';

/** @typedef {import('playwright-core').Page} Page */
const rows = '.rows .body [role=row]';
/** @param {Page} page */
const query = (page) => new URLSearchParams(new URL(page.url()).hash.split('?')[1]);

test('records come, the node evaluates the condition, and an error is marked at its place', async () => {
  const page = await visit('#/telemetry'), field = page.getByRole('textbox', { name: 'Condition' });
  await page.locator(rows).first().waitFor();
  await field.fill("deviceId = 'demo-0007'");
  await page.keyboard.press('Enter');
  await page.waitForFunction((r) => { const all = [...document.querySelectorAll(r)]; return all.length > 0 && all.every((row) => row.textContent?.includes('demo-0007')); }, rows);
  equal(query(page).get('where'), "deviceId = 'demo-0007'");
  await eventually(async () => match(await page.locator('.command code').first().textContent() ?? '', /gemello tail gemello\.device-log --where "deviceId = 'demo-0007'" --last 1000/));
  await field.fill('temperature >');
  await page.keyboard.press('Enter');
  await page.locator('.editor .marks li', { hasText: 'Column 14' }).waitFor();
  equal(await field.inputValue(), 'temperature >', 'what was typed stays');
  await field.fill('');
  await page.keyboard.press('Enter');
  await page.locator(rows).nth(5).waitFor();
  await eventually(async () => equal(await page.locator('.editor .marks li').count(), 0));
});

test('space pauses, a link shows a colleague the same records, and . goes to now', async () => {
  // One device has its records in one partition, so both pages show them in the same order.
  const page = await visit('#/telemetry?key=demo-0007');
  await page.locator(rows).nth(3).waitFor();
  await page.locator('h1').click();
  await page.keyboard.press('Space');
  await until(() => query(page).get('at'), 'the moment in the address');
  const texts = (/** @type {Page} */ p) => p.locator(`${rows} time`).evaluateAll((all) => all.map((t) => t.getAttribute('title')));
  const waiting = async () => Number(/Paused, (\d+) new record/.exec(await page.locator('.found').textContent() ?? '')?.[1] ?? 0);
  const before = await until(waiting, 'a record that waits');
  const shown = await texts(page);
  await until(async () => await waiting() > before, 'another record that waits');
  deepEqual(await texts(page), shown, 'nothing moves while it is paused');

  const other = await visit(new URL(page.url()).hash);
  await other.locator(rows).nth(3).waitFor();
  deepEqual((await texts(other)).slice(0, 4), shown.slice(0, 4), 'the colleague sees the same records');

  await other.locator('h1').click();
  await other.keyboard.press('.');
  await other.waitForFunction(() => !location.hash.includes('at=') && /per second/.test(document.querySelector('.found')?.textContent ?? ''));
  await other.keyboard.press('[');
  await other.waitForFunction(() => location.hash.includes('at='));
});

test('a record shows its value, its headers and its way, and has an address', async () => {
  await call('PATCH', 'routing', { fallback: true, routes: [{ name: 'warm', source: 'DeviceMessages', condition: '$body.humidity > -100', endpoints: ['events'], enabled: true }] });
  try {
    const page = await visit('#/telemetry');
    await page.locator(rows).nth(6).waitFor();
    await page.keyboard.press('Space');
    await page.locator('.found', { hasText: 'Paused' }).waitFor();
    await page.locator(rows).filter({ hasNot: page.locator('.late') }).first().click(); // the demo delays some records
    const way = page.locator('.went');
    await way.getByText('route warm').waitFor();
    await way.getByText(/The record belongs to 12 windows\. Show the open window/).first().waitFor();
    await eventually(async () => match(await way.textContent() ?? '', /Stored in the log .* after it arrived.*route warm, which delivers to events.*Pipeline temperature received this record on time/s));
    const text = await page.locator('.opened').textContent() ?? '';
    match(text, /contentType.*application\/json/s);
    const id = query(page).get('record') ?? '';
    match(id, /^\d+:\d+$/);
    const other = await visit(`#/telemetry?record=${id}`);
    await other.locator('.went li').first().waitFor();
    await eventually(async () => equal(await other.locator('.opened h2').first().textContent(), await page.locator('.opened h2').first().textContent()));
  } finally {
    await call('DELETE', 'routing/routes/warm');
  }
});

const status = { version: '1', node: 'n', hub: 'h', started: '2026-01-01T00:00:00Z', hostnames: ['localhost'], listeners: {}, topics: [{ topic: 'h.device-log', partitions: 1, records: 1 }] };
/** A page of a mock, and how to send to it. @param {string} place @param {Record<string, import('../mock.js').Handler>} [routes] @param {Parameters<typeof stranger>[1]} [o] */
async function open(place, routes, o) {
  const m = await mock({ 'GET topics': (_, a) => a.json({ topics: [] }), ...routes });
  const page = await stranger('#code', { ...o, from: m.url });
  await page.waitForSelector('header.frame');
  await go(page, place);
  // Each new stream begins with what the node says of itself.
  const stream = (/** @type {string} */ name) => until(() => {
    m.streams.at(-1)?.send('hub', { status, pipelines: [], statistics: { devices: 1, enabled: 1, disabled: 0, connected: 1 } });
    return m.streams.findLast((s) => Object.keys(s.follow).some((n) => n.startsWith(`${name}-`)));
  }, `${name} followed`);
  return { m, page, stream };
}
const record = (/** @type {number} */ offset, /** @type {unknown} */ value, key = 'd1') => ({ topic: 'h.device-log', partition: 0, offset, timestamp: new Date().toISOString(), key, value, headers: { kind: 'telemetry', props: '' } });

test('hostile and huge values are text, cut with their size, and freeze nothing', async () => {
  let deep = '1';
  for (let i = 0; i < 10_000; i++) deep = `{"a":${deep}}`;
  const evil = '<img src=x onerror=alert(1)>\u202e\u0007', values = [{ [evil]: evil }, JSON.parse('{"__proto__":{"constructor":7},"t":1}'), { long: 'x'.repeat(1 << 20) }, JSON.parse(deep), null, [1, 2], 'text', 5];
  const { m, page, stream } = await open('#/telemetry', { 'GET topics/h.device-log/records': (_, a, r) => {
    const from = Number(/after=0%3A(\d+)/.exec(r.url)?.[1] ?? -1) + 1;
    a.status(200, { 'content-type': 'application/x-ndjson' });
    // Written by hand: JSON.stringify has its own limits.
    a.raw.end(from === 3 ? `${JSON.stringify(record(3, 'VALUE')).replace('"VALUE"', deep)}\n` : `${JSON.stringify(record(from, values[from]))}\n`);
  } });
  try {
    const s = await stream('records');
    values.forEach((v, i) => { if (i !== 3) s.send('records', record(i, v, i === 0 ? evil : 'd1')); });
    s.send('records', { end: true });
    await page.locator(rows).nth(6).waitFor();
    for (const [i, offset] of [7, 6, 5, 4, 2, 1, 0].entries()) {
      await page.locator(rows).nth(i).dispatchEvent('pointerdown');
      await page.waitForFunction((n) => document.querySelector('.opened h2 small')?.textContent?.endsWith(`offset ${n}`), offset);
    }
    await go(page, '#/telemetry?record=0:2');
    await page.locator('.opened', { hasText: '1,048,5' }).waitFor();
    await go(page, '#/telemetry?record=0:3');
    await page.locator('.opened .payload', { hasText: '…' }).waitFor();
    ok((await page.locator('.opened').textContent() ?? '').length < 50_000);
    equal(await page.locator('main img').count(), 0);
  } finally {
    await m.close();
  }
});

test('what the node leaves out is said, and the page stays quick', async () => {
  const { m, page, stream } = await open('#/telemetry');
  try {
    const s = await stream('records');
    equal(/** @type {any} */ (Object.values(s.follow).find((f) => f.topic === 'h.device-log')).rate, 1000);
    s.send('records', { end: true });
    let offset = 0;
    const timer = setInterval(() => {
      for (let i = 0; i < 50; i++) s.send('records', record(offset++, { temperature: 20 + Math.random(), seq: offset }, `d${offset % 100}`));
      if (offset % 1000 === 0) s.send('records', { skipped: 19_000 });
    }, 50);
    await page.locator('.left', { hasText: 'skipped 19,000 records' }).waitFor();
    await page.locator('h1').click();
    await page.keyboard.press('Space');
    await page.locator('.found', { hasText: 'paused' }).waitFor();
    clearInterval(timer);
    ok(await page.evaluate(() => document.querySelectorAll('main *').length) < 2000, 'only rows in sight are nodes');
  } finally {
    await m.close();
  }
});

test('a topic that is deleted while it is read says so, keeps what came, and goes on when it is back', async () => {
  let there = true;
  const { m, page, stream } = await open('#/topics/results', { 'GET topics/results/records': (_, a) => (there ? a.json('') : a.json({ error: { code: 'NotFound', message: 'no such object: topic "results"', trackingId: 't' } }, 404)) });
  try {
    const s = await stream('records');
    s.send('records', { ...record(0, { n: 1 }, 'before'), topic: 'results' });
    s.send('records', { end: true });
    await page.locator(rows, { hasText: 'before' }).waitFor();
    there = false;
    s.send('records', { error: { code: 'NotFound', message: 'no such object: topic "results" was deleted', trackingId: 't' } });
    await page.getByText('The topic results was deleted').waitFor();
    equal(await page.locator(rows).count(), 1);
    there = true;
    const again = await until(() => m.streams.findLast((x) => x !== s && Object.keys(x.follow).some((n) => n.startsWith('records-'))), 'followed again');
    again.send('records', { ...record(0, { n: 2 }, 'after'), topic: 'results' });
    await page.locator(rows, { hasText: 'after' }).waitFor();
    await eventually(async () => equal(await page.locator(rows).count(), 1));
    await eventually(async () => equal(await page.getByText('was deleted').count(), 0));
  } finally {
    await m.close();
  }
});

test('empty, failed and narrow, it can be used by all', async () => {
  for (const theme of /** @type {const} */ (['light', 'dark'])) {
    const { m, page, stream } = await open('#/telemetry', {}, { theme, width: theme === 'dark' ? 390 : 1440 });
    try {
      const s = await stream('records');
      s.send('records', { end: true });
      await page.getByText('No device has sent a message yet').waitFor();
      await accessible(page);
      s.send('records', { error: { code: 'ServerError', message: 'the log doesn’t answer', trackingId: 'x' } });
      await page.getByText('the log doesn’t answer').waitFor();
      await accessible(page);
    } finally {
      await m.close();
    }
  }
});

test('only late records show a delay, and fields are columns', async (t) => {
  const { m, page, stream } = await open('#/telemetry');
  t.after(m.close);
  const s = await stream('records'), arrival = Date.now();
  for (const [offset, delay] of [699, 8000].entries()) s.send('records', { ...record(offset, { time: new Date(arrival - delay).toISOString(), temperature: 21.5 + offset }), timestamp: new Date(arrival).toISOString() });
  s.send('records', { end: true });
  await page.locator(rows).nth(1).waitFor();
  await eventually(async () => deepEqual(await page.locator('.rows').getByRole('columnheader').allTextContents(), ['Event time', 'Late by', 'Device', 'temperature']));
  const cells = async (/** @type {number} */ i) => (await page.locator(rows).nth(i).getByRole('gridcell').allTextContents()).slice(1);
  await eventually(async () => deepEqual([await cells(0), await cells(1)], [['8.0 s', 'd1', '22.5'], ['', 'd1', '21.5']]));
});

test('the start time is typed and shown in the browser’s time zone', async () => {
  const page = await visit('#/telemetry?at=2026-01-02T15%3A04%3A05Z', { zone: 'America/New_York' }), input = page.getByLabel(/^Start time/);
  await eventually(async () => equal(await input.inputValue(), '2026-01-02T10:04:05'));
  await input.fill('2026-01-02T11:00:01');
  await input.press('Enter');
  await until(() => query(page).get('at') === '2026-01-02T16:00:01Z', 'the time in the address');
});

test('a late record is reported as late, although the demo’s query wraps the time in COALESCE', async (t) => {
  await call('PUT', 'devices/straggler', {});
  t.after(() => call('DELETE', 'devices/straggler'));
  equal(await send('straggler', { time: new Date(Date.now() - 90_000).toISOString(), temperature: 21.5 }), 204);

  const late = await until(async () => (await call('GET', 'topics')).topics.find((/** @type {any} */ t) => t.topic === 'gemello.late' && t.records > 0), 'a late record');
  const page = await visit(`#/topics/${late.topic}`);
  await page.locator(rows).first().dispatchEvent('pointerdown');
  await page.getByRole('link', { name: 'Show the original record' }).click();
  await page.getByText(/received this record .* late and sent it to the topic for late records/).first().waitFor();
});
