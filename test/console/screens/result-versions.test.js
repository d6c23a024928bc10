import { equal } from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after } from 'node:test';
import { call, test, visit } from '../console.js';
import { until } from '../mock.js';
import { send } from '../states.js';

after(async () => {
  for (const path of ['pipelines/litres', 'devices/tap']) await call('DELETE', path);
});

test('a corrected window counts once, unless all versions are chosen', async () => {
  await call('PUT', 'devices/tap', {});
  await call('PUT', 'pipelines/litres', {
    query: `SELECT deviceId, System.Timestamp() AS windowEnd, SUM(litres) AS litres INTO litres
      FROM devices TIMESTAMP BY COALESCE(TRY_CAST(drawn AS datetime), EventEnqueuedUtcTime) WHERE deviceId = 'tap'
      GROUP BY deviceId, TumblingWindow(minute, 1) GRACE Duration(hour, 1)`,
    onLate: 'accept',
    onOutOfOrder: 'accept',
  });
  await until(async () => (await call('GET', 'pipelines/litres')).state === 'running', 'the run');
  const drawn = new Date(Date.now() - 600_000).toISOString();
  for (const count of [1, 2]) {
    await send('tap', { litres: 1, drawn });
    await until(
      async () => (await call('GET', 'topics/litres/series?allVersions=true')).count === count,
      'the next version',
    );
  }

  const chart = await visit('#/results/litres');
  await chart.getByText('1 row in this range').waitFor();
  const download = chart.waitForEvent('download');
  await chart.getByRole('button', { name: 'Download CSV' }).click();
  const csv = readFileSync(await (await download).path(), 'utf8');
  equal(csv.trim().split('\n').length, 2);
  await chart.getByLabel('All versions').check();
  await chart.getByText('2 rows in this range').waitFor();

  const query = "SELECT CONCAT('sum ', SUM(litres)) AS answer FROM litres";
  const sql = await visit(`#/sql?${new URLSearchParams({ query })}`);
  await sql.getByText('sum 2', { exact: true }).waitFor();
  await sql.getByText('Windows that ended from').waitFor();
  await sql.getByLabel('All versions').check();
  await sql.getByRole('button', { name: 'Run query' }).click();
  await sql.getByText('sum 3', { exact: true }).waitFor();
});
