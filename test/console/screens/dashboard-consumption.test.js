// A property manager's report: the consumption of meters, built by clicking, on a phone and on paper.
import { deepEqual, equal, match, ok } from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { accessible, go, inPage, test, visit } from '../console.js';
import { eventually, until } from '../mock.js';
import { own } from '../own.js';
import { visitAs } from '../users.js';

const button = (within, name) => within.getByRole('button', { name, exact: true });
const field = (within, name) => within.getByRole('combobox', { name, exact: true });
const tile = (page, name) => page.getByRole('region', { name, exact: true });
const cells = (within) =>
  within
    .locator('tr')
    .evaluateAll((all) => all.map((tr) => [...tr.cells].map((c) => c.textContent).join('|')));

const YEAR = new Date(Date.now() + 9 * 3_600_000).getUTCFullYear() - 1;
/** Returns a midnight in Tokyo. The months count from January of last year. */
const midnight = (month, day = 1) => new Date(Date.UTC(YEAR, month, day, -9));

/** Three meters are read on the 1st and the 15th. Each step is 40 kWh, and 50 kWh since last year. */
async function estate(t) {
  const hub = await own(t);
  const fields = [{ name: 'energy', type: 'number', label: 'Heat', unit: 'kWh' }];
  await hub.call('PUT', 'types/meter', { devices: 'IS_DEFINED(tags.building)', fields });

  const readings = [];
  for (const [deviceId, building, tenant, lastMonth] of [
    ['a1', 'Linden', 'Albers', 12],
    ['a2', 'Linden', 'Brandt', 11],
    ['b1', 'Harbor', 'Conti', 12],
  ]) {
    await hub.call('PUT', `devices/${deviceId}`, {});
    const tags = { building, tenant, label: `Flat ${deviceId.toUpperCase()}` };
    await hub.call('PATCH', `twins/${deviceId}/periods`, { since: 'start', tags });
    for (let step = -24; step <= 2 * lastMonth; step++) {
      const time = midnight(Math.floor(step / 2), step % 2 ? 15 : 1);
      readings.push({ deviceId, time, body: { energy: 1000 + step * (step > 0 ? 50 : 40) } });
    }
  }
  readings.find(
    (r) => r.deviceId === 'b1' && Number(r.time) === Number(midnight(11)),
  ).body.energy += 30;
  await hub.call('POST', 'history/import', { name: 'old.csv', readings });

  await hub.call('PATCH', 'twins/a1/periods', {
    since: midnight(11, 15),
    tags: { tenant: 'Novak' },
  });
  await hub.call('PUT', 'dashboards/heat', { audience: ['everyone'], panels: [] });
  return hub;
}

async function addPanel(page, kind, choices) {
  await button(page, 'Add panel').click();
  const form = page.locator('dialog.panel-editor');
  await button(form, kind).click();
  for (const [name, label] of Object.entries({ Calculate: 'Increase of a counter', ...choices }))
    await field(form, name).selectOption({ label });
  await button(form, 'Save panel').click();
  await form.waitFor({ state: 'detached' });
}

test('monthly consumption is built by clicking, and a caretaker sees one building', async (t) => {
  const hub = await estate(t);
  const page = await visit('#/dashboards/heat', { zone: 'Asia/Tokyo' }, hub);
  const choices = {
    Field: 'Heat · energy (kWh)',
    'Group by': 'Device',
    'And by': 'tags.tenant',
    Period: 'Month',
    'Compare with': 'Previous year',
    'Time range of the dashboard': 'Last year',
  };
  await addPanel(page, 'Table', choices);
  await addPanel(page, 'Columns', { 'Group by': 'tags.building', 'Compare with': 'Previous year' });
  await addPanel(page, 'Number', { 'Compare with': 'Previous period' });
  const stored = await hub.call('GET', 'dashboards/heat');
  deepEqual([stored.range, stored.timeZone], ['last-year', 'Asia/Tokyo']);

  const title = 'Heat consumption per month by device and tenant';
  const table = tile(page, title);
  const december = async (within) =>
    (await cells(within.locator('tbody', { hasText: `December ${YEAR}` }))).slice(1);
  const linden = ['Flat A1|Albers|50|80|−37.5%', 'Flat A1|Novak|50|–|–', 'Flat A2|Brandt|–|80|–'];
  await eventually(async () =>
    deepEqual(await december(table), [...linden, 'Flat B1|Conti|70|80|−12.5%']),
  );
  deepEqual((await cells(table)).slice(0, 3), [
    'Device|Tenant|Heat (kWh)|Previous year|Change',
    `January ${YEAR}`,
    'Flat A1|Albers|100|80|+25.0%',
  ]);
  equal(await table.locator('.remarks').count(), 0);
  const chart = tile(page, 'Heat consumption per month by building');
  await chart.getByText('Incomplete: a meter lacks readings').waitFor();
  await chart.getByRole('group', { name: /^Chart/ }).press('Home');
  equal(
    await chart.getByRole('status').textContent(),
    `January ${YEAR}Previous yearHarbor100 kWh80 kWhLinden200 kWh160 kWh`,
  );
  // The year lacks the December of Flat A2, so a percentage would mislead.
  const total = (within) => tile(within, 'Heat consumption').locator('.single').textContent();
  equal(await total(page), '3,500 kWhPrevious period: 2,880 kWh');
  await accessible(page);

  // Without the wrong reading, its step counts in the month of the next reading.
  await hub.call('POST', 'devices/b1/history/corrections', {
    from: midnight(11),
    to: midnight(11, 2),
  });
  await eventually(async () =>
    equal((await december(table)).at(-1), 'Flat B1|Conti|150|80|+87.5%'),
  );

  await button(page, 'Edit').click();
  await button(page, `Edit ${title}`).click();
  for (const [name, label] of Object.entries(choices))
    await eventually(async () =>
      equal(await field(page, name).locator(':checked').textContent(), label),
    );

  const devices = "tags.building = 'Linden'";
  const { secret } = await hub.call('POST', 'users', { name: 'care', role: 'viewer', devices });
  const phone = await visitAs(secret, '#/dashboards/heat', {
    from: hub.home,
    width: 390,
    height: 664,
  });
  await eventually(async () => deepEqual(await december(tile(phone, title)), linden));
  match(await tile(phone, 'Heat consumption').locator('.single').textContent(), /^2,300 kWh/);
  ok((await tile(phone, title).boundingBox()).y < 664 / 4);
  const box = tile(phone, title).locator('.scrolling');
  equal(await box.evaluate((e) => e.scrollWidth - e.clientWidth), 0);
  deepEqual(phone.refused, []);

  await phone.emulateMedia({ media: 'print', colorScheme: 'dark' });
  equal(await phone.locator(':is(button, select, .frame):not(.legend *):visible').count(), 0);
  match(await phone.innerText('.on-paper'), new RegExp(`^${YEAR} · Time zone Asia/Tokyo · As of`));
  ok(
    await tile(phone, title).evaluate(
      (e) => e.offsetHeight > e.querySelector('table').offsetHeight,
    ),
  );
  equal(
    await tile(phone, title).evaluate((e) => getComputedStyle(e).backgroundColor),
    'rgb(255, 255, 255)',
  );

  // The missing reading is the remedy.
  const readings = [{ deviceId: 'a2', time: midnight(12), body: { energy: 2200 } }];
  await hub.call('POST', 'history/import', { name: 'december.csv', readings });
  const later = await visit('#/dashboards/heat', { zone: 'Asia/Tokyo' }, hub);
  await eventually(async () =>
    equal(await total(later), '3,600 kWh+25.0% Previous period: 2,880 kWh'),
  );
});

test('in a comparison, only the earlier column is pale, also while a period is open', async () => {
  const fills = await inPage(async (load) => {
    const { seriesChart } = await load('screens/dashboard-series.js');
    const chart = seriesChart(new AbortController().signal, { zoom() {} });
    document.body.append(chart.node);

    const [from, to] = [Date.UTC(2026, 0), Date.UTC(2026, 0, 2)];
    const result = {
      times: [to],
      bucketMs: to - from,
      series: [{ name: 'Heat', values: [3], compared: [2] }],
      compared: {},
      soFar: { from },
    };
    chart.show({ kind: 'columns', compare: 'previous-year' }, result, { from, to });

    for (let frame = 0; frame < 100 && !chart.node.querySelector('.so-far'); frame++)
      await new Promise(requestAnimationFrame);
    return ['.column', '.so-far'].map((part) => chart.node.querySelector(part).style.fill);
  });

  match(fills[0], /^color-mix/);
  equal(fills[1], 'var(--series-1)');
});

test('a title has the names of columns in words', async () => {
  const texts = await inPage(async (load) => {
    const { inSentence } = await load('screens/result-names.js');
    return ['deviceId', 'avgTemperature', 'CO2'].map(inSentence);
  });

  deepEqual(texts, ['device', 'avg temperature', 'CO2']);
});

test('a filter on a tenant keeps the step to that tenant’s first reading', async (t) => {
  const hub = await estate(t);
  const panel = await inPage(async (load) => {
    const { newForm, withForm } = await load('screens/dashboard-query.js');
    const filters = [
      { field: ['$twin', 'tags', 'tenant'], type: 'text', test: '@tenant', value: '' },
    ];
    return withForm(
      { kind: 'number' },
      newForm({ aggregate: 'increase', field: ['energy'], filters, measured: true }),
    );
  });
  const dashboard = { timeZone: 'Asia/Tokyo', variables: [{ name: 'tenant' }], panels: [panel] };

  for (const [tenant, want] of [
    ['Novak', 50],
    ['Albers', 1150],
    [null, 3500],
  ]) {
    await eventually(async () => {
      const data = await hub.call('POST', 'dashboard-preview', {
        dashboard,
        from: 'last-year',
        variables: { tenant },
      });
      equal(data.panels[0].result?.rows[0].energy, want);
    });
  }
});

test('the period in which a meter stops is marked, but not that of a meter that is seldom read', async (t) => {
  const hub = await estate(t);
  const days = Array.from({ length: 20 }, (_, i) => i + 1);
  const readings = days.map((day) => ({
    deviceId: 'daily',
    time: midnight(9, day),
    body: { energy: day },
  }));
  await hub.call('PUT', 'devices/daily', {});
  await hub.call('POST', 'history/import', { name: 'daily.csv', readings });
  const panels = await inPage(async (load) => {
    const { newForm, withForm } = await load('screens/dashboard-query.js');
    const form = { aggregate: 'increase', field: ['energy'], by: ['deviceId'], measured: true };
    return ['month', 'year', undefined].map((period) =>
      withForm({ kind: 'table' }, newForm({ ...form, period })),
    );
  });

  await eventually(async () => {
    const dashboard = { timeZone: 'Asia/Tokyo', panels };
    const data = await hub.call('POST', 'dashboard-preview', { dashboard, from: 'last-year' });
    const marked = data.panels.map(({ result }) =>
      result?.rows
        .filter((row) => row.$missing && row.energy)
        .map((row) => `${row.deviceId} ${row.energy}`),
    );
    // a2 has missed both readings of December, so that month has no value, and its year is too low.
    const ofYear = ['a2 1100', 'daily 19'];
    deepEqual(marked, [['daily 19'], ofYear, ofYear]);
  });
});

/** Imports a daily reading at 07:00 from the December before last year until March. Each step is 10.1 kWh. */
async function dailyMeter(hub, deviceId, { skips = () => false, extra = [] } = {}) {
  await hub.call('PUT', `devices/${deviceId}`, {});
  const tags = { tenant: 'Albers' };
  await hub.call('PATCH', `twins/${deviceId}/periods`, { since: 'start', tags });

  const readings = Array.from({ length: 99 }, (_, day) => ({
    deviceId,
    time: new Date(Number(midnight(-1, day + 17)) + 7 * 3_600_000),
    body: { energy: 5000 + day * 10.1 },
  })).filter((reading) => !skips(reading.time));
  for (const [time, energy] of extra) readings.push({ deviceId, time, body: { energy } });
  await hub.call('POST', 'history/import', { name: `${deviceId}.csv`, readings });
}

/** Returns the rows of a consumption table as texts, with a ! if they are marked, and its warnings. */
async function consumption(hub, choices, from, to) {
  const panel = await inPage(async (load, choices) => {
    const { newForm, withForm } = await load('screens/dashboard-query.js');
    const form = { aggregate: 'increase', field: ['energy'], measured: true, ...choices };
    return withForm({ kind: 'table' }, newForm(form));
  }, choices);

  const request = { dashboard: { timeZone: 'Asia/Tokyo', panels: [panel] }, from, to };
  const { rows, warnings = [] } = await until(
    async () => (await hub.call('POST', 'dashboard-preview', request)).panels[0].result,
    'the result',
  );
  const text = ({ tenant, energy, $missing }) =>
    [tenant, energy?.toFixed(1), $missing && '!'].filter(Boolean).join(' ');
  return [...rows.map(text), ...warnings.map((w) => w.code)];
}

const TENANT = ['$twin', 'tags', 'tenant'];
const monthly = { period: 'month' };
const evening = (month, day) => new Date(Number(midnight(month, day)) + 20 * 3_600_000);

test('a spike counts in no range, wherever the range ends', async (t) => {
  const hub = await own(t);
  const extra = [evening(0, 15), evening(0, 31)].map((time) => [time, 99_999.9]);
  await dailyMeter(hub, 'm', { extra });

  deepEqual(await consumption(hub, {}, midnight(0), midnight(1)), ['313.1']);
  deepEqual(await consumption(hub, {}, midnight(1), midnight(1, 11)), ['101.0']);
  deepEqual(await consumption(hub, monthly, midnight(0), midnight(1, 11)), ['313.1', '101.0']);
});

const only = (value) => [{ field: ['deviceId'], type: 'text', test: '=', value }];

test('a small spike, a dip and a new meter’s spike count in no period, and get no note', async (t) => {
  const hub = await own(t);
  await dailyMeter(hub, 'small', { extra: [[evening(0, 31), 5800]] });
  await dailyMeter(hub, 'dip', { extra: [[evening(0, 31), 2000]] });
  const skips = (time) =>
    time < midnight(0) || Math.floor((time - midnight(0)) / 86_400_000) % 10 > 0;
  await dailyMeter(hub, 'new', { skips, extra: [[evening(0, 31), 99_999]] });

  const [from, end] = [midnight(0), midnight(1, 11)];
  for (const [id, total] of Object.entries({ small: '313.1', dip: '313.1', new: '303.0' })) {
    const filters = only(id);
    deepEqual(await consumption(hub, { filters }, from, midnight(1)), [total]);
    deepEqual(await consumption(hub, { filters }, midnight(1), end), ['101.0']);
    deepEqual(await consumption(hub, { filters, ...monthly, by: TENANT }, from, end), [
      `Albers ${total}`,
      'Albers 101.0',
    ]);
  }
});

test('the channels of a device are separate meters, also for glitches', async (t) => {
  const hub = await own(t);
  await hub.call('PUT', 'devices/m', {});
  const readings = [10, 500, 11, 900, 12, 502].map((energy, i) => ({
    deviceId: 'm',
    time: midnight(0, 2 + i),
    body: { channel: i % 2, energy },
  }));
  await hub.call('POST', 'history/import', { name: 'm.csv', readings });

  const choices = { by: ['channel'], byType: 'number' };
  const rows = await consumption(hub, choices, midnight(0, 4), midnight(0, 6));
  // The second channel has only its spike in this range.
  deepEqual(rows, ['1.0', '!']);
});

test('a real jump counts in the period of its reading', async (t) => {
  const hub = await own(t);
  const extra = [
    [evening(1, 1), 9000],
    [evening(1, 2), 9010],
  ];
  await dailyMeter(hub, 'real', { skips: (time) => time > midnight(1), extra });
  deepEqual(await consumption(hub, {}, midnight(1), midnight(1, 2)), ['3545.5']);
  deepEqual(await consumption(hub, {}, midnight(1), midnight(1, 3)), ['3555.5']);
});

test('the guide’s query and a panel give a handover reading to the old tenant', async (t) => {
  const hub = await own(t);
  const handover = midnight(0, 11);
  await hub.call('PUT', 'devices/m', {});
  await hub.call('PATCH', 'twins/m/periods', { since: 'start', tags: { tenant: 'Albers' } });
  await hub.call('PATCH', 'twins/m/periods', { since: handover, tags: { tenant: 'Novak' } });
  const readings = [100, 110, 130, 170].map((energy, hour) => {
    const time = new Date(Number(handover) + (hour - 2) * 3_600_000);
    return { deviceId: 'm', time, body: { time, energy } };
  });
  await hub.call('POST', 'history/import', { name: 'm.csv', readings });
  const [from, to] = [readings[0].time, midnight(0, 12)];

  const shares = ['Novak 40.0', 'Albers 30.0'];
  deepEqual(await consumption(hub, { by: TENANT }, from, to), shares);

  const guide = readFileSync(new URL('../../../docs/guides/meters.md', import.meta.url), 'utf8');
  const query = /save tenants\.sql -->\n```sql\n([^`]+)/.exec(guide)[1].replace('INTO tenants', '');
  const { rows } = await hub.call('POST', 'sql', { query, from, to, by: 'measured' });
  deepEqual(rows.map((row) => `${row.tenant} ${row.kWh.toFixed(1)}`).sort(), shares.toSorted());
});

test('the menu of a tag that divides a panel has its former values', async (t) => {
  const hub = await estate(t);
  const page = await visit('#/dashboards/heat?do=edit', { zone: 'Asia/Tokyo' }, hub);
  await addPanel(page, 'Table', {
    Field: 'Heat · energy (kWh)',
    'Group by': 'tags.tenant',
    'Time range of the dashboard': 'Last year',
  });
  await button(page, 'Add variable').click();
  await field(page, 'Choices').selectOption({ label: 'Values of tags.tenant' });
  await button(page, 'Save variable').click();

  const menu = field(page, 'Tenant');
  const all = ['All', 'Albers', 'Brandt', 'Conti', 'Novak'];
  await eventually(async () => deepEqual(await menu.locator('option').allTextContents(), all));
  await menu.selectOption('Albers');
  await eventually(async () =>
    deepEqual(await cells(page.locator('.tile tbody')), ['Albers|1,150']),
  );

  const devices = "tags.building = 'Linden'";
  const { secret } = await hub.call('POST', 'users', { name: 'care', role: 'viewer', devices });
  const limited = field(await visitAs(secret, '#/dashboards/heat', { from: hub.home }), 'Tenant');
  const ofLinden = ['All', 'Albers', 'Brandt', 'Novak'];
  await eventually(async () =>
    deepEqual(await limited.locator('option').allTextContents(), ofLinden),
  );
});

test('a change of tenant in the middle of a month leaves nothing incomplete', async (t) => {
  const hub = await own(t);
  await dailyMeter(hub, 'm');
  await hub.call('PATCH', 'twins/m/periods', { since: midnight(0, 11), tags: { tenant: 'Novak' } });
  const range = [midnight(0), midnight(1, 11)];

  deepEqual(await consumption(hub, { ...monthly, by: TENANT }, ...range), [
    'Albers 101.0',
    'Novak 212.1',
    'Novak 101.0',
  ]);
  const filters = [{ field: TENANT, type: 'text', test: '<>', value: 'nobody' }];
  deepEqual(await consumption(hub, { filters }, ...range), ['414.1']);
});

test('the months on both sides of a gap are marked, also in separate ranges', async (t) => {
  const hub = await own(t);
  await dailyMeter(hub, 'm', { skips: (time) => time > midnight(0, 21) && time < midnight(1, 6) });
  const end = midnight(1, 21);

  deepEqual(await consumption(hub, { ...monthly, by: TENANT }, midnight(0), end), [
    'Albers 202.0 !',
    'Albers 313.1 !',
    'incompleteRows',
  ]);
  deepEqual(await consumption(hub, {}, midnight(1), end), ['313.1 !', 'incompleteRows']);
  deepEqual(await consumption(hub, {}, midnight(0), end), ['515.1']);
});

test('a short gap marks both of its months, or neither', async (t) => {
  const hub = await own(t);
  const isBetween = (time, day) => time > midnight(0, day) && time < midnight(1, 2);
  const isEvenDay = (time) => Math.floor((time - midnight(0)) / 86_400_000) % 2 !== 0;
  await dailyMeter(hub, 'both', { skips: (time) => isEvenDay(time) || isBetween(time, 28) });
  await dailyMeter(hub, 'neither', { skips: (time) => isBetween(time, 30) });

  const months = (id) =>
    consumption(hub, { ...monthly, filters: only(id) }, midnight(0), midnight(2));
  const marks = async (id) => (await months(id)).slice(0, 2).map((row) => row.endsWith('!'));
  deepEqual(await marks('both'), [true, true]);
  deepEqual(await marks('neither'), [false, false]);
});

test('the month after a missed monthly reading is marked, however long the months are', async (t) => {
  const hub = await own(t);
  await hub.call('PUT', 'devices/m', {});
  const readings = [-2, -1, 0, 1, 3, 4, 5, 6, 8, 9].map((month) => ({
    deviceId: 'm',
    time: midnight(month),
    body: { energy: 1000 + 100 * month },
  }));
  await hub.call('POST', 'history/import', { name: 'm.csv', readings });

  const rows = await consumption(hub, monthly, midnight(0), midnight(9));
  const withValues = rows.filter((row) => /^\d/.test(row));
  deepEqual(withValues, ['100.0', '200.0 !', '100.0', '100.0', '100.0', '200.0 !', '100.0']);
});

test('a meter that stops early in a month is judged by its earlier readings', async (t) => {
  const hub = await own(t);
  await dailyMeter(hub, 'stops', { skips: (time) => time > midnight(1, 2) });
  const range = [midnight(0), midnight(2)];

  deepEqual(await consumption(hub, monthly, ...range), ['313.1', '10.1 !', 'incompleteRows']);
  deepEqual(await consumption(hub, {}, midnight(1), midnight(2)), ['10.1 !', 'incompleteRows']);

  // The same silence is usual for a meter that is read once a month.
  await dailyMeter(hub, 'seldom', { skips: (time) => time.getUTCDate() !== 1 });
  const seldom = { ...monthly, filters: only('seldom') };
  deepEqual(await consumption(hub, seldom, midnight(1), midnight(2)), ['313.1']);
});

test('a meter’s partial first month is marked, and gives no percentage', async (t) => {
  const hub = await own(t);
  await dailyMeter(hub, 'old');
  await dailyMeter(hub, 'late', { skips: (time) => time < midnight(0, 21) });
  await dailyMeter(hub, 'punctual', { skips: (time) => time < midnight(0) });
  const end = midnight(1, 11);

  const late = { filters: only('late') };
  deepEqual(await consumption(hub, { ...late, ...monthly, by: TENANT }, midnight(0), end), [
    'Albers 101.0 !',
    'Albers 101.0',
    'incompleteRows',
  ]);
  deepEqual(await consumption(hub, late, midnight(0), end), ['202.0 !', 'incompleteRows']);

  // These ranges lack nothing, although they cover only a part of January.
  deepEqual(await consumption(hub, late, midnight(0, 21), end), ['202.0']);
  const old = { ...monthly, filters: only('old') };
  deepEqual(await consumption(hub, old, midnight(0, 21), end), ['111.1', '101.0']);

  const punctual = { ...monthly, filters: only('punctual') };
  deepEqual(await consumption(hub, punctual, midnight(0), end), ['303.0', '101.0']);

  const panel = await inPage(async (load) => {
    const { newForm, withForm } = await load('screens/dashboard-query.js');
    const form = { aggregate: 'increase', field: ['energy'], by: ['deviceId'], measured: true };
    const compared = { kind: 'table', compare: 'previous-period' };
    return withForm(compared, newForm({ ...form, period: 'month', compared: true }));
  });
  const dashboard = { timeZone: 'Asia/Tokyo', panels: [panel] };
  const request = { dashboard, from: midnight(1), to: midnight(2) };
  const result = await until(
    async () => (await hub.call('POST', 'dashboard-preview', request)).panels[0].result,
    'the result',
  );
  const withPercentage = await inPage(async (load, result) => {
    const { comparedCell } = await load('screens/dashboard-compare.js');
    return result.rows.filter((_, i) => comparedCell(result, i, 'energy').change);
  }, result);
  deepEqual(withPercentage.map((row) => row.deviceId).sort(), ['old', 'punctual']);
});

test('an imported field needs no device type, and its CSV file begins with the month', async (t) => {
  const hub = await own(t);
  await dailyMeter(hub, 'm');
  await hub.call('PUT', 'dashboards/heat', { audience: ['everyone'], panels: [] });
  const page = await visit('#/dashboards/heat', { zone: 'Asia/Tokyo' }, hub);
  await addPanel(page, 'Table', {
    Field: 'energy',
    Period: 'Month',
    'Time range of the dashboard': 'Last year',
  });
  await page.getByText(`January ${YEAR}`).first().waitFor();

  const [download] = await Promise.all([
    page.waitForEvent('download'),
    page.getByRole('button', { name: /^Download CSV/ }).click(),
  ]);
  const lines = readFileSync(await download.path(), 'utf8')
    .slice(1)
    .split('\r\n');
  match(lines[0], /^period from \(Asia\/Tokyo\),time \(Asia\/Tokyo\),/);
  match(lines[1], new RegExp(`^${YEAR}-01-01 00:00:00,${YEAR}-02-01 00:00:00,(m,)?313\\.1,`));

  await go(page, '#/devices/m');
  await button(page, 'Backdate a tag').click();
  await page.getByLabel('Since (Asia/Tokyo)').waitFor();
});

test('a chart has room for 25 flats, and says openly what it leaves out', async (t) => {
  const hub = await own(t);
  const readings = [];
  for (let flat = 0; flat < 51; flat++) {
    await hub.call('PUT', `devices/f${flat}`, {});
    readings.push({ deviceId: `f${flat}`, time: midnight(0, 9), body: { flat, power: flat } });
  }
  await hub.call('POST', 'history/import', { name: 'flats.csv', readings });
  const panels = await inPage(async (load) => {
    const { newForm, withForm } = await load('screens/dashboard-query.js');
    const form = newForm({ field: ['power'], by: ['deviceId'], measured: true });
    const filters = [{ field: ['flat'], type: 'number', test: '<', value: '25' }];
    const sql = 'SELECT $time AS time, flat, power FROM devices WHERE flat = 1';
    return [
      withForm({ kind: 'columns', title: 'Building' }, { ...form, filters }),
      withForm({ kind: 'columns', title: 'Estate' }, form),
      withForm({ kind: 'bar', title: 'Bars' }, form),
      { kind: 'timeseries', title: 'SQL', by: 'measured', sql },
    ];
  });
  await hub.call('PUT', 'dashboards/flats', { range: 'last-year', timeZone: 'UTC', panels });
  const page = await visit('#/dashboards/flats', {}, hub);

  const legend = (title) => tile(page, title).locator('.legend button').allTextContents();
  await eventually(async () => equal((await legend('Building')).length, 25));
  equal(await tile(page, 'Building').locator('.partial').count(), 0);
  await tile(page, 'Estate').getByText('only the first 50 series').waitFor();
  await tile(page, 'Bars').getByText('only the 20 highest values').waitFor();
  await eventually(async () => deepEqual(await legend('SQL'), ['Flat', 'Power']));
});

test('panels of any sizes fill a rectangle, and a full grid stays as it is', async () => {
  const { faults, full } = await inPage(async (load) => {
    const { layout } = await load('screens/dashboard-layout.js');
    let seed = 1;
    const upTo = (n) => 1 + ((seed = (seed * 48_271) % 2_147_483_647) % n);

    const faults = [];
    for (let round = 0; round < 2000; round++) {
      const panels = Array.from({ length: upTo(12) }, () => ({ width: upTo(12), height: upTo(4) }));
      const boxes = layout(panels);
      const covered = boxes.flatMap((b) =>
        Array.from(
          { length: b.width * b.height },
          (_, i) => 12 * (b.y + Math.floor(i / b.width)) + b.x + (i % b.width),
        ),
      );
      const isRectangle =
        covered.length % 12 === 0 && covered.sort((a, b) => a - b).every((cell, i) => cell === i);
      const shrinks = boxes.some(
        (b, i) => b.width < panels[i].width || b.height < panels[i].height,
      );
      if (!isRectangle || shrinks) faults.push(panels);
    }

    const sizes = [
      [9, 2],
      [3, 1],
      [3, 1],
    ].map(([width, height]) => ({ width, height }));
    return {
      faults: faults.slice(0, 1),
      full: layout(sizes).map((b) => [b.x, b.y, b.width, b.height].join()),
    };
  });
  deepEqual(faults, []);
  deepEqual(full, ['0,0,9,2', '9,0,3,1', '9,1,3,1']);
});

test('ranges, axes and headings follow the calendar and the fields', async () => {
  const got = await inPage(async (load) => {
    const { iso } = await load('base/format.js');
    const { rangeOf } = await load('screens/result-choice.js');
    const { timeTicks } = await load('screens/result-axes.js');
    const { columnHeading } = await load('screens/dashboard-names.js');
    (await load('screens/dashboard-zone.js')).showZone('Europe/Berlin');

    const now = Date.parse('2026-12-31T23:30:00Z');
    const year = rangeOf({ last: 'last-year' }, now);
    const types = [{ fields: [{ name: 'temp', label: 'Room', unit: '°C' }] }];
    const heading = ([select, column]) =>
      columnHeading(types, { sql: `SELECT ${select} FROM devices` }, column, true);
    return [
      ['this-year', 'last-year', 'last-month'].map((last) => iso(rangeOf({ last }, now).from)),
      timeTicks(year.from, year.to, 4).map((tick) => tick.label),
      [
        ['AVG(temp) AS temp', 'temp'],
        ['COUNT(temp) AS temp', 'temp'],
        ['*', 'deviceId'],
        ['*', 'avgPower'],
        ['*', 'kWh'],
      ].map(heading),
    ];
  });
  deepEqual(got, [
    ['2026-12-31T23:00:00Z', '2025-12-31T23:00:00Z', '2026-11-30T23:00:00Z'],
    ['Jan 2026', 'Apr 2026', 'Jul 2026', 'Oct 2026', 'Jan 2027'],
    ['Room (°C)', 'Temp', 'Device', 'Avg power', 'kWh'],
  ]);
});

test('a result table names the period of a row, and has a dash for NULL', async () => {
  const text = await inPage(async (load) => {
    const { resultTable } = await load('screens/result-table.js');
    const table = resultTable(new AbortController().signal, { named: true });
    document.querySelector('main').append(table.node);

    const period = [Date.UTC(2026, 11), Date.UTC(2027, 0)];
    const values = { month: '2026-12-01T00:00:00Z', kWh: null };
    const columns = [
      { name: 'month', type: 'timestamptz' },
      { name: 'kWh', type: 'double' },
    ];
    table.show([{ time: period[0], partition: 0, offset: 0, period, values }], columns, 'month');
    await new Promise(requestAnimationFrame);
    return [...table.node.querySelectorAll('[role=row] > *')].map((cell) => cell.textContent);
  });
  deepEqual(text, ['Period', 'kWh', 'December 2026', '–']);
});
