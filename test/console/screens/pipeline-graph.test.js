// The graph of a pipeline's stages, and what the page says of queries that keep rows.
import { deepEqual, equal, match, ok } from 'node:assert/strict';
import { accessible, call, test, visit } from '../console.js';
import { eventually, until } from '../mock.js';

const name = `graph-${Date.now()}`;
const query = `SELECT a.deviceId, b.windowEnd INTO paired FROM devices a LEFT JOIN temperature b
  ON a.deviceId = b.deviceId AND DATEDIFF(second, a, b) BETWEEN 0 AND 5 WHERE a.temperature > -100`;

test('a join of two sources is drawn with its rates and its state, wide and narrow', async () => {
  await until(
    async () =>
      (await call('GET', 'topics')).topics.some(
        (/** @type {any} */ t) => t.topic === 'temperature',
      ),
    'the topic of the demo',
  );
  await call('PUT', `pipelines/${name}`, { query });
  try {
    const page = await visit(`#/pipelines/${name}`);
    const rows = page.locator('.graph tbody tr');
    const join = rows.filter({ hasText: 'Left join' });
    await join.waitFor();
    deepEqual(await rows.locator('b').allTextContents(), [
      'Source devices',
      'Select',
      'Shuffle rows by a.deviceId',
      'Source temperature',
      'Select',
      'Shuffle rows by b.deviceId',
      'Left join',
      'Select',
      'Output paired',
    ]);
    match(
      (await join.textContent()) ?? '',
      /stages 3, 6.*a\.deviceId = b\.deviceId.*up to 5 seconds after/,
    );
    await until(async () => {
      const [, rowsIn, rowsOut, state] = await join.locator('td').allTextContents();
      return (
        parseFloat(rowsIn) > 0 && parseFloat(rowsOut) > 0 && /^[1-9][\d.,]* (Ki|Mi)?B/.test(state)
      );
    }, 'the figures of the join');

    const left = async (/** @type {number} */ i) =>
      (await rows.nth(i).locator('.dot').boundingBox())?.x ?? NaN;
    equal(await left(0), await left(6));
    ok((await left(3)) > (await left(0)), 'the right side has a lane of its own');

    await eventually(async () => {
      const text = (await page.locator('main').textContent()) ?? '';
      match(text, /Reads device messages and temperature and writes/);
      ok(!/written immediately|for each record that matches/.test(text), text);
    });

    for (const [width, colorScheme] of /** @type {const} */ ([
      [1280, 'light'],
      [390, 'dark'],
    ])) {
      await page.setViewportSize({ width, height: 900 });
      await page.emulateMedia({ colorScheme });
      await accessible(page);
      await eventually(async () => {
        const box = await join.locator('td').last().boundingBox();
        ok(box && box.x + box.width <= width, `the state size is in view at ${width} px`);
      });
    }
  } finally {
    await call('DELETE', `pipelines/${name}`);
  }
});
