// PostgreSQL's dialect on the SQL screen and in panels, on a real node.
import { deepEqual, equal, match } from 'node:assert/strict';
import { after } from 'node:test';
import { accessible, call, test, visit } from '../console.js';
import { eventually } from '../mock.js';

const QUERY = "SELECT 2 ^ 3 AS power, date '2025-10-25' AS day, interval '30 hours' AS span";
const ROW = ['8', '2025-10-25', '30:00:00'];
const link = (query) => `#/sql?dialect=postgres&query=${encodeURIComponent(query)}`;
const button = (page, name) => page.getByRole('button', { name, exact: true });
const cells = (within) =>
  eventually(async () =>
    deepEqual(await within.locator('[role=gridcell], .scrolling td').allTextContents(), ROW),
  );

after(() => call('DELETE', 'dashboards/dialect').catch(() => {}));

test('the examples follow the dialect, and run in it', async () => {
  const page = await visit('#/sql');
  const examples = page.getByRole('group', { name: 'Examples' }).getByRole('button');
  await examples.first().waitFor();
  await page.getByRole('combobox', { name: 'Dialect' }).selectOption('PostgreSQL');
  const fields = page.getByRole('group', { name: 'Fields of devices' });
  await button(fields, 'temperature double precision').waitFor();
  await button(fields, '"deviceId" text').waitFor();
  for (const example of await examples.all()) {
    await example.click();
    const [response] = await Promise.all([
      page.waitForResponse('**/api/v1/sql'),
      button(page, 'Run query').click(),
    ]);
    equal(response.status(), 200);
    await page.getByText(/rows? from [\d,]+ record/).waitFor();
  }
  await page.getByText('Readings measured from the start', { exact: true }).waitFor();
  await accessible(page);
});

test('a query keeps its dialect on a dashboard and in the panel editor', async () => {
  const page = await visit(link(QUERY));
  await cells(page);
  await button(page, 'Add to dashboard').click();
  await page.getByRole('combobox', { name: 'Dashboard' }).selectOption('New dashboard …');
  await page.getByLabel('Title of the new dashboard').fill('Dialect');
  await page.getByLabel('Title of the panel').fill('Typed');
  await page.locator('dialog select', { hasText: 'Table' }).selectOption('Table');
  await button(page, 'Add').click();
  await cells(page.locator('main.dashboard'));
  match((await call('GET', 'dashboards/dialect')).range, /^\d+d$/);
  await button(page, 'Edit').click();
  await button(page, 'Edit Typed').click();
  equal(await page.getByRole('combobox', { name: 'Dialect' }).inputValue(), 'postgres');
  await cells(page.getByRole('region', { name: 'Preview' }));
});

test('a plan is shown as text', async () => {
  const page = await visit(link('EXPLAIN SELECT avg(temperature) FROM devices'));
  await page.locator('pre.query-plan', { hasText: 'temperature' }).waitFor();
});
