// Dashboards: building them by clicking, sharing them, and what they do when something fails.
import { deepEqual, equal, match, ok } from 'node:assert/strict';
import { accessible, call, go, inPage, test, visit } from '../console.js';
import { eventually, until } from '../mock.js';
import { own } from '../own.js';
import { send } from '../states.js';
import { createUser, visitAs } from '../users.js';

const button = (within, name) => within.getByRole('button', { name, exact: true });
const field = (within, name) => within.getByRole('combobox', { name, exact: true });
const choose = (within, name, label) => field(within, name).selectOption({ label });
const tile = (page, name) => page.getByRole('region', { name, exact: true });
const hasPanels = (page, titles) =>
  eventually(async () => deepEqual(await page.locator('.tiles h2').allTextContents(), titles));
const editor = (page) => page.locator('dialog.panel-editor');
const DEVICES = {
  id: 'n',
  title: 'Devices',
  kind: 'number',
  devices: 'SELECT COUNT() AS n FROM devices',
};

/** Stores a dashboard for the length of a test. */
async function create(t, name, dashboard) {
  await call('PUT', `dashboards/${name}`, dashboard);
  t.after(() => call('DELETE', `dashboards/${name}`));
}

/** Adds a panel of a kind, and saves it once its preview has an element. */
async function addPanel(page, kind, fill, drawn) {
  await button(page, 'Add panel').click();
  const form = editor(page);
  await button(form, kind).click();
  await fill(form);
  await form.locator(`.tile[aria-busy=false] ${drawn}`).first().waitFor({ state: 'attached' });
  await button(form, 'Save panel').click();
  await form.waitFor({ state: 'detached' });
}

test('a dashboard is built by clicking, and a viewer sees only the permitted panels', async (t) => {
  t.after(() => call('DELETE', 'dashboards/cold-rooms'));
  t.after(() => call('DELETE', 'users/wanda'));
  await until(async () => (await call('GET', 'topics/temperature/fields')).records, 'results');
  const page = await visit('#/dashboards');
  await button(page, 'New dashboard').click();
  await page.getByLabel('Title').fill('Cold rooms');
  await field(page, 'Audience').selectOption('everyone');
  await button(page, 'Create').click();

  await addPanel(
    page,
    'Time series',
    async (form) => {
      await choose(form, 'Field', 'humidity (%)');
      await choose(form, 'Group by', 'tags.site');
      await accessible(page);
    },
    '.legend button',
  );
  await addPanel(
    page,
    'Bar chart',
    async (form) => {
      await choose(form, 'Source', 'Topic temperature');
      await choose(form, 'Calculate', 'Count');
      await choose(form, 'Group by', 'Device');
    },
    '.bars li',
  );
  await addPanel(
    page,
    'Number',
    async (form) => {
      await choose(form, 'Source', 'Latest values of devices');
      await choose(form, 'Calculate', 'Maximum');
      await form.getByLabel('Unit').fill('°C');
      await button(form, 'Add threshold').click();
      await form.getByLabel('Value of threshold 1').fill('-40');
    },
    '.level',
  );
  await addPanel(
    page,
    'Table',
    async (form) => {
      await choose(form, 'Source', 'Topic temperature');
      await page.setViewportSize({ width: 390, height: 844 });
      await eventually(async () => ok(await form.evaluate((e) => e.scrollWidth <= 390)));
      await page.setViewportSize({ width: 1440, height: 900 });
    },
    'td',
  );
  await button(page, 'Add variable').click();
  await choose(page, 'Choices', 'Values of tags.site');
  await button(page, 'Save variable').click();
  await choose(page, 'Site', 'turin');
  await button(page, 'Done').click();
  await button(page, '15 min').click();

  await page.reload();
  const titles = [
    'Average humidity by site',
    'Number of rows by device',
    'Maximum temperature',
    'Newest rows',
  ];
  await hasPanels(page, titles);
  await eventually(async () => equal(await tile(page, titles[0]).locator('.line').count(), 1));
  match(
    await tile(page, titles[2]).locator('.single').textContent(),
    /\d °C▲ Warning −40 °C or more/,
  );
  await button(page, 'Copy link').click();
  const link = new URL(await page.evaluate(() => navigator.clipboard.readText()));
  equal(link.hash, '#/dashboards/cold-rooms?var-site=turin&last=15m');

  const viewer = await visitAs(
    await createUser('wanda', 'viewer', ['temperature']),
    `${link.hash}&do=edit`,
  );
  await hasPanels(viewer, [titles[1], titles[3]]);
  await viewer.locator('.bars li').first().waitFor();
  await viewer.getByText('leaves out 2 panels').waitFor();
  deepEqual(
    await viewer.locator('main button:not([aria-pressed], .csv):visible').allTextContents(),
    ['Copy link', 'Print', 'Full screen'],
  );
  deepEqual(viewer.refused, []);
});

test('a new variable filters the panels of all sources that have its field', async (t) => {
  const topic = 'temperature-by-site';
  await until(async () => (await call('GET', `topics/${topic}/fields`)).records, 'results');
  const panels = await inPage(async (load) => {
    const { newForm, withForm } = await load('screens/dashboard-query.js');
    return ['', 'temperature-by-site', 'temperature'].map((topic) => {
      const form = newForm({ source: topic ? 'topic' : 'messages', topic, aggregate: 'count' });
      return withForm({ kind: 'number' }, form);
    });
  });
  for (const choices of ['Values of tags.site', `Values of site in the topic ${topic}`]) {
    const name = `filtered-${choices.length}`;
    await create(t, name, { panels });
    const page = await visit(`#/dashboards/${name}?do=edit`);
    await button(page, 'Add variable').click();
    await choose(page, 'Choices', choices);
    await button(page, 'Save variable').click();
    await field(page, 'Site').waitFor();
    const saved = await call('GET', `dashboards/${name}`);
    deepEqual(
      saved.panels.map((p) => p.sql.includes('[site] = @site')),
      [true, true, false],
    );
  }
});

test('an empty panel names a mistyped field, and the newest dashboard is offered first', async (t) => {
  const sql = 'SELECT AVG(temprature) AS t FROM devices';
  await create(t, 'typo', { panels: [{ title: 'Typo', kind: 'number', sql }] });
  const page = await visit('#/dashboards/typo');
  match(await tile(page, 'Typo').locator('.blank').textContent(), /^No data\. .*temprature/);
  await go(page, '#/devices/demo-0003');
  await button(tile(page, 'Latest values'), 'Add to dashboard').click();
  equal(await field(page, 'Dashboard').inputValue(), 'typo');
});

test('the form writes a query that runs, whatever is chosen', async () => {
  const panels = await inPage(async (load) => {
    const { newForm, withForm } = await load('screens/dashboard-query.js');
    const [field, site] = [['temperature'], ['$twin', 'tags', 'site']];
    const filters = [
      { field: site, type: 'text', test: '@site', value: '' },
      { field: site, type: 'text', test: 'IN', value: "turin, o'hare\\" },
      { field, type: 'number', test: '<>', value: '-99.5' },
    ];
    const both = [
      ['number', { aggregate: 'count' }],
      ['bar', { aggregate: 'min', by: site, lowest: true }],
      ['bar', { aggregate: 'sum', by: field, byType: 'number' }],
      ['table', { aggregate: 'count', by: ['deviceId'] }],
      ['table', { aggregate: 'none', columns: [['deviceId'], ['time'], site, ['a b', 'order']] }],
    ];
    return [
      ...both.map(([kind, form]) => [kind, { ...form, source: 'latest' }]),
      ...both,
      ['timeseries', { aggregate: 'last', by: site }],
    ].map(([kind, form]) => withForm({ kind }, newForm({ field, filters, ...form })));
  });
  const dashboard = { range: '1m', variables: [{ name: 'site' }], panels };
  await eventually(async () => {
    const data = await call('POST', 'dashboard-preview', { dashboard });
    for (const [i, { result }] of data.panels.entries())
      ok((result?.rows ?? result?.series)?.length, JSON.stringify([panels[i], result]));
  });
});

test('panels are arranged, and no edit is lost to another user or to a reload', async (t) => {
  const panels = ['a', 'b'].map((id) => ({ ...DEVICES, id, title: id }));
  await create(t, 'arranged', { panels });
  const page = await visit('#/dashboards/arranged?do=edit');
  const stored = () => call('GET', 'dashboards/arranged');
  const rename = async (id, title) => {
    const { panels } = await stored();
    await call('PUT', 'dashboards/arranged', {
      panels: panels.map((p) => (p.id === id ? { ...p, title } : p)),
    });
  };

  // Another user saves between the page's reading and its writing.
  await page.route('**/dashboards/arranged', async function interfere(route) {
    if (route.request().method() === 'PUT' && (await stored()).panels[1].title === 'b')
      await rename('b', 'B');
    await route.continue();
  });
  await button(page, 'Duplicate a').click();
  await hasPanels(page, ['a', 'a (copy)', 'B']);
  await page.unroute('**/dashboards/arranged');
  await button(page, 'Move B earlier').click();
  await hasPanels(page, ['a', 'B', 'a (copy)']);
  await tile(page, 'a (copy)').dragTo(tile(page, 'a'));
  await hasPanels(page, ['a (copy)', 'a', 'B']);
  await button(page, 'Remove a').click();
  await hasPanels(page, ['a (copy)', 'B']);
  await button(page, 'Undo').click();
  await hasPanels(page, ['a (copy)', 'a', 'B']);
  const corner = tile(page, 'a').getByRole('button', { name: /^Resize/ });
  await corner.dragTo(tile(page, 'B').getByRole('button', { name: /^Resize/ }));
  await corner.press('ArrowDown');
  await eventually(async () => {
    const { width, height } = (await stored()).panels[1];
    deepEqual([width, height], [6, 2]);
  });

  await button(page, 'Edit a').click();
  await page.getByLabel('Title').fill('mine');
  await rename('a', 'theirs');
  await page.reload();
  await button(page, 'Continue editing').click();
  await button(page, 'Save panel').click();
  await page.getByText('Somebody else has changed this panel').waitFor();
  await button(page, 'Save panel').click();
  await hasPanels(page, ['a (copy)', 'mine', 'B']);
  equal(await button(page, 'Continue editing').count(), 0);
});

test('a failing panel says why while the others work, and all names stay text', async (t) => {
  const hostile = `<img src=x onerror=alert(1)>'] --\u202e`,
    shown = hostile.replace('\u202e', '‹U+202E›');
  await call('PUT', 'devices/hostile', {});
  t.after(() => call('DELETE', 'devices/hostile'));
  await send('hostile', { [hostile]: 7, select: hostile });
  const { sql } = await inPage(async (load, text) => {
    const { newForm, queryOf } = await load('screens/dashboard-query.js');
    const filters = [{ field: ['select'], type: 'text', test: '=', value: text }];
    return queryOf('bar', newForm({ field: [text], by: ['select'], filters }));
  }, hostile);
  await create(t, 'hostile', {
    title: '<b>Title</b>',
    variables: [{ name: 'v', label: '<b>Label</b>', values: ['<b>Value</b>'] }],
    panels: [
      { title: 'Broken', kind: 'bar', sql: 'SELECT COUNT(*) AS n FROM [no-such-topic]' },
      { title: '<b>Bars</b>', description: '<b>About</b>', unit: '<b>', kind: 'bar', sql },
    ],
  });
  const page = await visit('#/dashboards/hostile');
  match(await tile(page, 'Broken').locator('.failure').textContent(), /no-such-topic/);
  equal(await tile(page, '<b>Bars</b>').locator('.bars li').textContent(), `${shown}7 <b>`);
  equal(await page.textContent('main h1'), '<b>Title</b>');
  await choose(page, '<b>Label</b>', '<b>Value</b>');
  equal(await page.locator('main :is(img, h1 b, h2 b, label b, small b)').count(), 0);
  await accessible(page);
});

test('a result, a device and a query are added to a dashboard', async (t) => {
  t.after(() => call('DELETE', 'dashboards/collected'));
  const page = await visit('#/results/temperature');
  async function add(within, fill) {
    await button(within, 'Add to dashboard').click();
    await fill?.();
    await button(page, 'Add').click();
    await page.locator('main.dashboard .tiles').waitFor();
  }
  await page.locator('.chart .line').first().waitFor({ state: 'attached' });
  await add(page, async () => {
    await choose(page, 'Dashboard', 'New dashboard …');
    await page.getByLabel('Title of the new dashboard').fill('Collected');
  });
  for (const section of ['Telemetry', 'Latest values']) {
    await go(page, '#/devices/demo-0003');
    await add(tile(page, section));
  }
  await go(page, '#/sql?query=SELECT COUNT(*) AS n FROM devices');
  await tile(page, 'Result').waitFor();
  await add(page, () => page.getByLabel('Title of the panel').fill('Messages'));
  await eventually(async () => {
    equal(await page.locator('.timeseries-tile:has(.line)').count(), 2);
    equal(await page.locator('.number-tile .value').count(), 2);
  });

  // The form opens with the choices that the device's page has made, and experts switch to SQL.
  await button(page, 'Edit').click();
  await page.locator('.timeseries-tile').last().getByRole('button', { name: /^Edit/ }).click();
  equal(await page.getByLabel('Value of filter 1').inputValue(), 'demo-0003');
  await button(page, 'Edit as SQL').click();
  const query = page.getByRole('textbox', { name: 'Query' });
  match(await query.inputValue(), /= 'demo-0003'/);
  await query.fill('SELECT FROM');
  await editor(page).locator('.marks li').waitFor();
});

test('a wall display marks its data while the node is away, and then goes on', async (t) => {
  const node = await own(t);
  await node.call('PUT', 'dashboards/wall', { panels: [DEVICES] });
  const page = await visit('#/dashboards/wall?wall=1', {}, node);
  await page.locator('.value', { hasText: '0' }).waitFor();
  equal(await page.locator('.sidebar').isVisible(), false);
  await node.end('SIGKILL');
  await page.getByText('Not up to date').waitFor();
  equal(await page.textContent('.stale .value'), '0');
  await node.start();
  await node.call('PUT', 'devices/d1', {});
  await node.call('PUT', 'dashboards/wall', { panels: [{ ...DEVICES, title: 'Fleet' }] });
  await hasPanels(page, ['Fleet']);
  await page.locator('.tiles:not(.stale) .value', { hasText: '1' }).waitFor();
  await page.keyboard.press('Escape');
  await page.locator('.sidebar').waitFor();
});
