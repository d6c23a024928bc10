// A value that cannot be trusted never looks fine: a cold store on a phone.
// With SHOTS=DIR, the tests also save what they see in both themes.
import { deepEqual, doesNotMatch, equal, match } from 'node:assert/strict';
import { join } from 'node:path';
import { accessible, go, inPage, test, visit } from './console.js';
import { connectDevice } from './device.js';
import { eventually, until } from './mock.js';
import { own } from './own.js';

const PHONE = { width: 390, height: 844 };
const THRESHOLDS = [
  { value: -40, color: 'green' },
  { value: -15, color: 'red' },
];
const ONE = "SELECT latest.temperature FROM devices WHERE deviceId = 'f1'";
const ALL = 'SELECT deviceId, latest.temperature FROM devices';
const PANELS = [
  {
    kind: 'map',
    title: 'Map',
    height: 2,
    devices: 'SELECT deviceId, tags.latitude, tags.longitude FROM devices',
  },
  { kind: 'number', title: 'Number', unit: '°C', devices: ONE, thresholds: THRESHOLDS },
  {
    kind: 'number',
    title: 'Average',
    unit: '°C',
    devices: 'SELECT AVG(latest.temperature) AS mean FROM devices',
    thresholds: THRESHOLDS,
  },
  { kind: 'gauge', title: 'Gauge', unit: '°C', devices: ONE, thresholds: THRESHOLDS },
  { kind: 'bar', title: 'Bars', height: 1, devices: ALL, thresholds: THRESHOLDS },
  { kind: 'table', title: 'Table', devices: ALL },
  { kind: 'alarms', title: 'Alarms' },
];

const region = (page, name) => page.getByRole('region', { name, exact: true });
const rowOf = (page, id) => page.getByRole('row').filter({ hasText: id });
const shows = (element, text) => eventually(async () => match(await element.innerText(), text));

/** Counts the green texts, strokes and markers within an element. */
const greens = (element) =>
  element.evaluate((root) => {
    const probe = document.body.appendChild(document.createElement('i'));
    probe.style.color = 'var(--green)';
    const green = getComputedStyle(probe).color;
    probe.remove();
    return [root, ...root.querySelectorAll('*')].filter((node) =>
      [getComputedStyle(node), getComputedStyle(node, '::before')].some((style) =>
        [style.color, style.backgroundColor, style.stroke].includes(green),
      ),
    ).length;
  });

/** Checks that a page fits the phone and is accessible in both themes. */
async function inspect(page, name) {
  equal(await page.evaluate(() => document.documentElement.scrollWidth), PHONE.width);
  for (const colorScheme of ['dark', 'light']) {
    await page.emulateMedia({ colorScheme });
    if (process.env.SHOTS) {
      const path = join(process.env.SHOTS, `${name}-${colorScheme}.png`);
      await page.screenshot({ path, fullPage: true });
    }
    await accessible(page);
  }
}

/** Starts a node with three freezers, of which the first two are connected and the third never sends. */
async function coldStore(t, staleAfter) {
  const node = await own(t);
  const places = [
    ['f1', 'Fish', 45.5, 9.2],
    ['f2', 'Ice cream', 41.9, 12.5],
    ['f3', 'Spare', 45.4, 14.3],
  ];
  for (const [id, label, latitude, longitude] of places) {
    await until(() => node.call('PUT', `devices/${id}`, {}).catch(() => null), 'the device');
    await node.call('PATCH', `twins/${id}`, { tags: { label, latitude, longitude } });
  }
  await node.call('PUT', 'types/freezer', {
    name: 'freezer',
    devices: "STARTSWITH(deviceId, 'f')",
    fields: [{ name: 'temperature', type: 'number', unit: '°C', min: -50, staleAfter }],
  });
  await node.call('PUT', 'dashboards/store', { panels: PANELS });
  return { node, fish: await connectDevice(node, 'f1'), ice: await connectDevice(node, 'f2') };
}

/** Repeats a reading until the rule has seen it, because a new rule takes a moment to start. */
const sendUntilUsable = (node, device, usable) =>
  until(async () => {
    await device.send({ temperature: -20 });
    return (await node.call('GET', 'alarm-rules/thawing')).coverage?.usable === usable;
  }, 'the rule’s values');

test('a broken probe shows on the list, the map and the overview, until it recovers', async (t) => {
  const { node, fish, ice } = await coldStore(t);
  await node.call('PUT', 'alarm-rules/thawing', { when: 'temperature > -15' });
  await sendUntilUsable(node, fish, 1);
  await sendUntilUsable(node, ice, 2);
  const list = await visit('#/devices', PHONE, node);
  const board = await visit('#/dashboards/store', PHONE, node);
  const page = await visit('#/overview', PHONE, node);
  const pin = (name) => region(board, 'Map').getByRole('link', { name });

  async function allIsWell() {
    await shows(rowOf(list, 'f1'), /Online\s+-20\s+45.5/);
    await pin(/^Fish \(f1\) · No alarm/).waitFor();
    await shows(region(board, 'Gauge'), /Good/);
    await page.locator('.calm').waitFor();
    for (const place of [rowOf(list, 'f1'), pin(/^Fish/), region(board, 'Number')])
      equal((await greens(place)) > 0, true);
  }
  await allIsWell();
  await pin(/^Spare \(f3\) · No value/).waitFor();
  equal(await greens(pin(/^Spare/)), 0);
  deepEqual((await board.locator('.pin-name.shown').allInnerTexts()).sort(), [
    'Fish',
    'Ice cream',
    'Spare',
  ]);

  await fish.send({ temperature: -127 });
  await shows(rowOf(list, 'f1'), /Online\s+unfit value\s+-20\s+Unfit, \d+ \w+ old/);
  equal(await greens(rowOf(list, 'f1')), 0);
  doesNotMatch(await rowOf(list, 'f2').innerText(), /unfit/i);
  const age = await rowOf(list, 'f1')
    .getByText(/^Unfit, /)
    .boundingBox();
  equal(age.x + age.width < PHONE.width - 12, true, 'the age is in sight');
  await inspect(list, 'list');

  await shows(pin(/^Fish \(f1\) · Unfit value/).locator('..'), /Fish\s+Unfit, \d+ \w+ old/);
  equal(await greens(pin(/^Fish/)), 0);
  for (const name of ['Number', 'Gauge', 'Bars', 'Table'])
    await shows(region(board, name), /−20(\s*°C)?\s+Unfit, \d+ \w+ old/);
  await shows(region(board, 'Average'), /1 unfit/);
  for (const name of ['Number', 'Average']) equal(await greens(region(board, name)), 0);
  await inspect(board, 'dashboard');

  const missing = region(page, 'Problems');
  await shows(missing, /1 problem needs[^]*The newest readings of device f1 are unfit\./);
  match(await missing.textContent(), /f1: temperature since .* \(rule thawing\)/);
  equal(await page.locator('.calm').count(), 0);
  await inspect(page, 'overview');
  await missing.getByRole('link', { name: 'Fish' }).click();
  await shows(region(page, 'Latest values'), /-20 °C\s+Unfit, \d+ \w+ old/);
  await inspect(page, 'device');

  await ice.send({ temperature: -127 });
  await go(page, '#/alarms/rules');
  await shows(region(page, 'Rules'), /0 of 3 devices\s+(.* f\d Unfit readings .*\s+){2}.*blind/);
  await inspect(page, 'rules');
  await go(page, '#/overview');
  await shows(region(board, 'Alarms'), /Rule thawing is blind/);
  await shows(missing, /1 problem needs[^]*so rule thawing is blind[^]*Fish[^]*Ice cream/);
  await inspect(page, 'overview-blind');

  await missing.getByRole('button', { name: 'Dismiss' }).click();
  await shows(missing, /No problems found\s+1 dismissed problem/);
  equal(await page.locator('.calm').count(), 0);
  await shows(region(board, 'Alarms'), /Rule thawing is blind/);
  await missing.getByText('1 dismissed problem').click();
  await inspect(page, 'overview-dismissed');
  await missing.getByRole('button', { name: 'Restore' }).click();
  await shows(missing, /1 problem needs/);

  await fish.send({ temperature: -20 });
  await ice.send({ temperature: -20 });
  await allIsWell();
}, 300_000);

test('a value turns stale on an open page, without a message', async (t) => {
  const { node, fish, ice } = await coldStore(t, '8s');
  const pages = [];
  for (const place of ['devices', 'devices/f1', `devices?query=${ALL}`, 'dashboards/store?wall=1'])
    pages.push(await visit(`#/${place}`, PHONE, node));
  const [list, device, query, wall] = pages;
  const places = [
    rowOf(list, 'f1'),
    region(device, 'Latest values'),
    rowOf(query, 'f1'),
    ...['Number', 'Gauge', 'Bars', 'Table'].map((name) => region(wall, name)),
  ];
  for (const place of places) {
    await eventually(async () => {
      await fish.send({ temperature: -20 });
      match(await place.innerText(), /^(?![^]*Stale)[^]*[-−]20/);
    });
  }

  for (const place of [...places, region(wall, 'Map')]) await shows(place, /Stale, \d+ \w+ old/);
  equal(await greens(region(wall, 'Map')), 0);
  equal(await greens(rowOf(list, 'f1')), 0);
  await inspect(wall, 'stale-wall');

  await go(query, '#/overview');
  await shows(region(query, 'Problems'), /The values of device f1 are stale/);
  equal(await query.locator('.calm').count(), 0);
  await region(query, 'Problems').getByRole('link', { name: 'Fish' }).click();
  await shows(region(query, 'Latest values'), /Stale, /);

  // At one place, the device with an unfit value stands for the group.
  await ice.send({ temperature: -127 });
  await node.call('PATCH', 'twins/f2', { tags: { latitude: 45.5, longitude: 9.2 } });
  await shows(region(wall, 'Map'), /Ice cream \+1\s+1 unfit, 1 stale/);
}, 300_000);

test('an alarm shows its first and latest values, or says that it has none', async (t) => {
  const { node, fish } = await coldStore(t);
  const rule = { when: 'temperature > -15', devices: "deviceId = 'f1'" };
  await node.call('PUT', 'alarm-rules/thawing', rule);
  await sendUntilUsable(node, fish, 1);
  await fish.send({ temperature: -11.9 });
  await fish.send({ temperature: 4 });
  const page = await visit('#/overview', PHONE, node);
  const both = /First: temperature\s=\s-11.9\s+Latest: temperature\s=\s4 /;
  for (const place of ['overview', 'dashboards/store', 'alarms']) {
    await go(page, `#/${place}`);
    await shows(page.locator('main'), both);
  }

  await node.call('PUT', 'alarm-rules/probe', { ...rule, when: 'temperature > 20', noData: '1s' });
  await eventually(async () => {
    await fish.send({ temperature: -127 });
    match(
      await region(page, 'Alarms').innerText(),
      /^(?=[^]*No usable value for 1s)(?=[^]*Latest: temperature\sis\sunfit)/,
    );
  });
  await inspect(page, 'alarms');
  await go(page, '#/overview');
  await shows(region(page, 'Active alarms'), /No usable value for 1s/);
  await inspect(page, 'overview-alarms');
  await go(page, '#/alarms?rule=thawing&key=f1');
  await shows(region(page, 'State'), /First values\s+.*-11.9\s+Latest values\s+.*unfit/);
  await shows(region(page, 'Rule'), /0 of 1 device\s+Fish f1 Unfit readings/);
  await inspect(page, 'alarm');
  await go(page, '#/alarms/timeline');
  await shows(region(page, 'Events'), /No usable value for 1s/);
}, 300_000);

test('the form proposes an alarm without data, and remembers a door forever', async (t) => {
  const { node } = await coldStore(t);
  const page = await visit('#/alarms/rules?do=create&name=door', PHONE, node);
  const field = (name) => page.locator(`form [name="${name}"]`);
  const stored = () => node.call('GET', 'alarm-rules/door').catch(() => ({}));
  /** Saves the rule despite the warnings about fields that no message has had yet. */
  async function save() {
    const anyway = page.getByRole('button', { name: 'Save anyway' });
    await page.getByRole('button', { name: 'Save rule' }).click();
    await anyway.or(region(page, 'Rules')).waitFor();
    if (await anyway.count()) await anyway.click();
    await region(page, 'Rules').waitFor();
  }
  const edit = () => page.getByRole('button', { name: 'Edit: door' }).click();

  equal(await field('noData').inputValue(), '15m');
  await field('when').fill("temperature > -15 AND door = 'closed'");
  await eventually(async () => equal(await field('remember').inputValue(), 'forever'));
  await inspect(page, 'form');
  await save();
  await shows(region(page, 'Rules'), /no usable value for 15m\s+Remembers values forever/);

  await edit();
  await field('remember').fill('2h');
  await save();
  const { noData, remember } = await stored();
  deepEqual([noData, remember], ['15m', '2h']);

  await edit();
  await field('noData').fill('');
  await save();
  equal((await stored()).noData, undefined);
  await edit();
  equal(await field('noData').inputValue(), '');
  equal(await field('remember').inputValue(), '2h');
});

test('only a state is remembered forever', async () => {
  const cases = [
    ['t > 1', 't', ''],
    ['t > 1 AND h BETWEEN 1 AND 2', 't h', '1h'],
    ["t > h AND deviceId = 'f1'", 't h deviceId', '1h'],
    ["t > 1 AND [Door] <> 'open'", 't door', 'forever'],
    ['(t > 1 AND NOT open)', 't open', 'forever'],
    ["t > 1 AND LOWER(mode) = 'eco'", 't mode', 'forever'],
  ];
  const chosen = await inPage(async (load, all) => {
    const { rememberFor } = await load('screens/alarms-form.js');
    const types = [{ fields: [{ name: 'Mode', type: 'text' }] }];
    const fieldsOf = (names) => names.split(' ').map((name) => ({ name, path: [name] }));
    return all.map(([when, names]) => rememberFor(when, fieldsOf(names), types));
  }, cases);
  deepEqual(
    chosen,
    cases.map(([, , wanted]) => wanted),
  );
});

test('the panel editor finds a position in two fields, and crowded names give way', async (t) => {
  const node = await own(t);
  for (let i = 0; i < 24; i++) {
    const id = `truck-with-a-long-name-${i}`;
    await until(() => node.call('PUT', `devices/${id}`, {}).catch(() => null), 'the device');
    const truck = await connectDevice(node, id);
    await truck.send({ Latitude: 45 + (i % 4), Longitude: 9 + 1.5 * Math.floor(i / 4) });
  }
  await node.call('PUT', 'dashboards/trucks', { panels: [] });
  const page = await visit('#/dashboards/trucks', {}, node);
  const form = page.locator('dialog.panel-editor');
  await page.getByRole('button', { name: 'Add panel', exact: true }).click();
  await form.getByRole('button', { name: 'Map', exact: true }).click();
  await form.getByText('No alarm: 24').waitFor();
  await form.getByRole('button', { name: 'Save panel' }).click();
  await form.waitFor({ state: 'detached' });
  await page.setViewportSize(PHONE);
  await eventually(async () => {
    const boxes = await page
      .locator('.pin-name.shown')
      .evaluateAll((names) => names.map((name) => name.getBoundingClientRect().toJSON()));
    const overlap = (a, b) =>
      a !== b && a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
    equal(boxes.length > 0 && boxes.length < 24, true, `${boxes.length} names`);
    equal(boxes.filter((a) => boxes.some((b) => overlap(a, b))).length, 0);
  });
  await inspect(page, 'crowded-map');
});
