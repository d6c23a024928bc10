// What people ask a hub, answered from Overview in at most four steps: a click, a key, or a text typed.
import { match, ok } from 'node:assert/strict';
import { after, before } from 'node:test';
import { call, test, visit } from './console.js';
import { eventually } from './mock.js';
import { lagging, late, refused, suspended } from './states.js';

const own = (/** @type {string} */ name) => `${name}-${process.pid}`;
const [lags, wrongKey, slow, byTime, topicless] = ['lags', 'wrong-key', 'slow', 'by-time', 'topicless'].map(own);
before(async () => {
  await lagging(lags);
  await refused(wrongKey);
  await suspended(topicless);
  await late(byTime, slow);
});
after(async () => {
  await Promise.all([...[lags, wrongKey, slow].map((id) => call('DELETE', `devices/${id}`)), ...[byTime, topicless].map((name) => call('DELETE', `pipelines/${name}`))]);
});

/** Overview, with what needs a look. Each click counts as a step. */
async function overview() {
  const page = await visit('#/overview'), health = page.getByRole('region', { name: 'Problems' });
  let steps = 0;
  return {
    page, health, main: page.locator('main'),
    click: async (/** @type {import('playwright-core').Locator} */ what) => {
      ok(++steps <= 4, 'it takes more than four steps');
      await what.click();
    },
  };
}

test('which devices lag behind their desired state', async () => {
  const { page, main, click } = await overview();
  await click(main.getByRole('link', { name: /^Out of sync/ }));
  const row = page.getByRole('row').filter({ hasText: lags });
  await row.waitFor();
  await eventually(async () => match(await row.textContent() ?? '', /interval/));
});

test('why a window is open', async (t) => {
  // A window of the demonstration could close between the click and the answer.
  const daily = own('daily');
  await call('PUT', `pipelines/${daily}`, { query: `SELECT COUNT(*) AS n INTO [${daily}] FROM devices GROUP BY deviceId, TumblingWindow(day, 1)` });
  t.after(() => call('DELETE', `pipelines/${daily}`));
  const { main, click } = await overview();
  await click(main.getByRole('link', { name: /^Pipelines/ }));
  await main.getByRole('combobox', { name: 'Pipeline', exact: true }).selectOption(daily);
  await click(main.locator(`a[href*="${daily}"]`, { hasText: 'Why is this window open?' }));
  await main.getByText(/^Open\. This window closes when the watermark passes/).waitFor();
  await eventually(async () => match(await main.locator('aside').first().innerText(), /Slowest partition\s+\d[^]*Watermark\s+\d\d:\d\d:\d\d/));
});

test('which records came late, and by how much', async () => {
  const { page, health, click } = await overview();
  await click(health.getByRole('listitem').filter({ hasText: byTime }).getByRole('link', { name: 'View late records' }));
  const row = page.getByRole('row').filter({ hasText: slow }).first();
  await row.waitFor();
  match(await row.textContent() ?? '', /1 min 3\d s/);
});

test('why a device can’t connect', async () => {
  const { page, health, click } = await overview();
  await click(health.getByRole('link', { name: wrongKey }));
  await page.getByText('The hub rejected this device').waitFor();
  await page.getByText(/not signed with the primary or the secondary key.*compare the device's key/).first().waitFor();
});

test('a link keeps its target when another problem appears above it', async () => {
  const { page, health } = await overview();
  const link = health.getByRole('link', { name: wrongKey });
  await link.focus();

  const newcomer = own('newcomer');
  await page.route('**/api/v1/problems', async (route) => {
    const list = await (await route.fetch()).json();
    for (const p of list.problems) p.devices?.unshift(newcomer);
    list.problems.unshift({ ...list.problems[0], id: newcomer, devices: [] });
    await route.fulfill({ json: list });
  });
  await health.getByRole('link', { name: newcomer }).first().waitFor();

  await page.keyboard.press('Enter');
  await page.waitForURL(/#\/devices\//);
  ok(page.url().endsWith(`/${wrongKey}`), page.url());
});

test('what to do about a suspended pipeline', async () => {
  const { page, health, click } = await overview();
  await click(health.getByRole('listitem').filter({ hasText: topicless }).getByRole('link'));
  const alert = page.getByRole('alert').filter({ hasText: 'Suspended' });
  match(await alert.innerText(), /apply the pipeline again/);
  await click(alert.getByRole('button', { name: 'Resume pipeline' }));
  await page.locator('main .title', { hasText: 'running' }).waitFor();
  await page.locator('main table.rows-out td').first().waitFor();
});
