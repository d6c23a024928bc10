// Doubtful windows: their marks in charts, and their remedies on the page of a pipeline.
import { deepEqual, doesNotMatch, equal, match } from 'node:assert/strict';
import { accessible, go, stranger, test, visit } from '../console.js';
import { mock, until } from '../mock.js';
import { own } from '../own.js';
import { send } from '../states.js';
import { visitAs } from '../users.js';

const button = (within, name) => within.getByRole('button', { name, exact: true });
const region = (page, name) => page.getByRole('region', { name, exact: true });
const LEGEND = 'Outdated: the query has changed';

const pricing = (price) => ({
  query: `SELECT deviceId, System.Timestamp() AS windowEnd, SUM(kwh) * ${price} AS cost INTO costs
    FROM devices TIMESTAMP BY $time GROUP BY deviceId, TumblingWindow(second, 1)`,
  delay: '1s',
  repair: '1d',
});

/** Starts a node whose table `costs` has two rows from before a change of the price. */
async function withOutdatedRows(t) {
  const hub = await own(t);
  await hub.call('PUT', 'devices/meter', {});
  await hub.call('PUT', 'pipelines/pricing', pricing(2));
  await until(
    async () => (await hub.call('GET', 'pipelines/pricing')).state === 'running',
    'the run',
  );

  for (const count of [1, 2]) {
    await send('meter', { kwh: 5 }, undefined, hub);
    await until(
      async () => (await hub.call('GET', 'topics/costs/series')).count === count,
      'a row',
    );
  }

  await hub.call('PUT', 'pipelines/pricing', pricing(3));
  await until(async () => (await hub.call('GET', 'topics/costs/series')).doubts, 'the doubts');
  return hub;
}

test('charts mark outdated windows until a repair has computed them', async (t) => {
  const hub = await withOutdatedRows(t);
  const sql = 'SELECT CAST(windowEnd AS datetime) AS time, cost FROM costs';
  const panels = [
    { title: 'Line', kind: 'timeseries', sql },
    {
      title: 'Columns',
      kind: 'columns',
      dialect: 'postgres',
      sql: 'SELECT "windowEnd", cost FROM costs',
    },
    { title: 'States', kind: 'states', sql },
    {
      title: 'Rows',
      kind: 'table',
      dialect: 'postgres',
      sql: 'SELECT DISTINCT "$state" FROM costs',
    },
    { title: 'Total', kind: 'number', sql: 'SELECT SUM(cost) AS cost FROM costs' },
  ];
  await hub.call('PUT', 'dashboards/bill', { range: '5m', audience: ['everyone'], panels });

  const dashboard = await visit('#/dashboards/bill', {}, hub);
  for (const title of ['Line', 'Columns', 'States']) {
    await region(dashboard, title).getByText(LEGEND).waitFor();
    await region(dashboard, title).locator(':is(.hatches, .strip) .outdated').waitFor();
  }
  await region(dashboard, 'Rows').getByText('outdated', { exact: true }).waitFor();
  await region(dashboard, 'Total').getByText('Outdated', { exact: true }).waitFor();
  await region(dashboard, 'Line')
    .getByRole('group', { name: /^Chart/ })
    .press('End');
  await dashboard
    .getByRole('status')
    .getByText(/^Outdated .*because the query has changed/)
    .waitFor();
  await accessible(dashboard);

  const { secret } = await hub.call('POST', 'users', {
    name: 'tenant',
    role: 'viewer',
    topics: ['costs'],
  });
  const limited = await visitAs(secret, '#/dashboards/bill', { from: hub.home });
  await region(limited, 'Line').getByText(LEGEND).waitFor();
  doesNotMatch((await region(limited, 'Line').textContent()) ?? '', /pricing|meter|gemello/);

  const page = await visit('#/results/costs', {}, hub);
  await page.getByText(LEGEND).waitFor();
  await go(page, `#/sql?${new URLSearchParams({ query: sql })}`);
  await page.getByText(LEGEND).waitFor();
  await page.getByRole('textbox', { name: 'Query' }).press('Control+End');
  await page.keyboard.type(' WHERE $st');
  await page.getByRole('option', { name: /^\$state/ }).waitFor();
  await page.getByRole('option', { name: /^\$start/ }).waitFor();

  await go(page, '#/pipelines/pricing');
  const repairs = region(page, 'Repairs');
  await repairs.getByRole('cell', { name: 'The query has changed.' }).waitFor();
  equal(await button(repairs, 'Force repair').count(), 0);
  await button(repairs, 'Dry run').click();
  await repairs.getByText('Dry run of the doubtful windows: done').waitFor();
  await repairs.getByRole('row', { name: 'costs.cost 20 30' }).waitFor();
  await accessible(page);

  await button(repairs, 'Repair windows').click();
  await repairs.getByText('Repair of the doubtful windows: done').waitFor();
  await dashboard.bringToFront();
  await region(dashboard, 'Total').getByText('30', { exact: true }).waitFor();
  await region(dashboard, 'Line').getByText(LEGEND).waitFor({ state: 'detached' });
});

test('accepting and forcing need a confirmation', async () => {
  const range = { from: '2026-03-01T00:00:00Z', to: '2026-04-01T00:00:00Z' };
  const rows = { added: 0, changed: 5, withdrawn: 0, unchanged: 0, emptied: 2, incomplete: 1 };
  const kept = [{ ...range, code: 'empties-value', reason: 'it would empty the column cost' }];
  const request = {
    id: 'r1',
    state: 'done',
    doubtful: true,
    chain: ['monthly'],
    kept,
    ...range,
    ...rows,
  };
  const doubt = {
    table: 'costs',
    rowState: 'outdated',
    reason: 'the query has changed',
    pipeline: 'p',
    remedy: 'repair',
    ...range,
  };
  const pipeline = {
    name: 'p',
    ...pricing(2),
    state: 'running',
    doubts: [doubt],
    repairs: { requests: [request] },
  };
  const bodies = [];
  const node = await mock({
    'GET pipelines/p': (_, a) => a.json(pipeline),
    'POST pipelines/p/repairs': (body, a) => {
      bodies.push(body);
      a.json(request);
    },
  });

  const page = await stranger('#code', { from: node.url });
  await page.waitForSelector('header.frame');
  await go(page, '#/pipelines/p');
  const repairs = region(page, 'Repairs');
  await repairs.getByRole('link', { name: 'monthly' }).waitFor();
  match((await repairs.textContent()) ?? '', /1 marked as incomplete, 2 values emptied/);

  for (const [opener, answer] of [
    ['Accept rows', 'Cancel'],
    ['Force repair', 'Force repair'],
    ['Accept rows', 'Accept'],
  ]) {
    await button(repairs, opener).click();
    await button(page.getByRole('dialog'), answer).click();
  }
  await until(() => bodies.length >= 2, 'the requests');
  deepEqual(bodies, [{ force: true }, { accept: true }]);
  await node.close();
});
