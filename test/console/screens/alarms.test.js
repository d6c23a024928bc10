// Alarms and their rules, on nodes whose devices send only what a test tells them to.
import { deepEqual, equal, match } from 'node:assert/strict';
import { accessible, focused, go, inPage, test, visit } from '../console.js';
import { connectDevice } from '../device.js';
import { eventually, until } from '../mock.js';
import { own } from '../own.js';
import { settled } from '../states.js';
import { visitAs } from '../users.js';

const evil = '<img src=x onerror=alert(1)>&key=#';

const button = (page, name) => page.getByRole('button', { name, exact: true });
const region = (page, name) => page.getByRole('region', { name, exact: true });
const field = (page, name) => page.locator(`form [name="${name}"]`);
const shows = (locator, text) => eventually(async () => match(await locator.innerText(), text));

/** Starts a node with the device d1, which is connected. */
async function hubWithDevice(t) {
  const hub = await own(t);
  await hub.call('PUT', 'devices/d1', {});
  return { hub, device: await connectDevice(hub, 'd1') };
}

/** Signs in as a new user, at an address. */
async function visitAsViewer(hub, name, topics, place, options) {
  const { secret } = await hub.call('POST', 'users', { name, role: 'viewer', topics });
  return visitAs(secret, place, { from: hub.home, ...options });
}

/** Fails unless a page is accessible, fits a phone, and shows markup as text. */
async function fitsPhone(page) {
  await page.setViewportSize({ width: 390, height: 844 });
  await accessible(page);
  equal(await page.evaluate('document.documentElement.scrollWidth'), 390);
  equal(await page.locator('main img').count(), 0);
}

test('a rule is tried and saved, and its alarm is shown, handled and cleared', async (t) => {
  const { hub, device } = await hubWithDevice(t);
  for (const temperature of [35, 20]) await device.send({ temperature });
  const page = await visit('#/devices/d1', {}, hub);
  await page.getByRole('link', { name: 'Create alarm rule' }).click();
  await focused(field(page, 'name'));
  equal(await field(page, 'devices').inputValue(), "deviceId = 'd1'");
  await field(page, 'name').fill('hot');
  await field(page, 'severity').selectOption('major');
  await field(page, 'when').fill('temperature > > 30');
  await button(page, 'Save rule').click();
  await shows(page.locator('.editor:has([name=when]) .marks'), /^Column 15 /);
  await focused(field(page, 'when'));
  await field(page, 'when').fill('temprature > 30');
  await field(page, 'for').fill('soon');
  await button(page, 'Save rule').click();
  await shows(page.locator('#for-notes'), /expected a duration/);
  await field(page, 'for').fill('');
  await button(page, 'Save rule').click();
  await button(page, 'Save anyway').waitFor();
  await shows(page.locator('.editor:has([name=when]) .marks'), /Warning: .*temprature/);

  await field(page, 'when').fill('temp');
  await page.getByRole('option', { name: /^temperature/ }).click();
  await page.keyboard.type(' > 30');
  await button(page, 'Try on past data').click();
  await shows(region(page, 'Trial'), /would have raised 1 alarm and cleared 1/);
  await page.getByRole('img', { name: /^Raised 1 time/ }).waitFor();
  deepEqual((await hub.call('GET', 'alarm-rules')).rules, []);
  await button(page, 'Save rule').click();
  await shows(region(page, 'Rules'), /Major\s+hot\s+Dependencies\s+temperature > 30/);

  await go(page, '#/overview');
  await page.getByRole('heading', { name: 'No problems found' }).waitFor();
  await device.send({ temperature: 41.5 });
  await shows(region(page, 'Active alarms'), /hot · d1[^]*temperature\s=\s41.5/);
  equal(await page.locator('.calm').count(), 0);
  await page.getByRole('link', { name: 'Alarms, 1 active' }).waitFor();
  await go(page, '#/devices/d1');
  await shows(region(page, 'Active alarms'), /hot · d1/);
  await go(page, '#/devices');
  await page.getByRole('link', { name: '1 active alarm: hot (major)' }).click();

  await button(page, 'Acknowledge: hot for d1').press('Enter');
  await focused(page.getByLabel('Note'));
  await page.keyboard.insertText(evil);
  await page.keyboard.press('Enter');
  await shows(region(page, 'Alarms'), /Acknowledged by admin\s+“<img/);
  await button(page, 'Mute: hot for d1').click();
  await button(page, 'Mute').click();
  await shows(region(page, 'Alarms'), /Muted until/);
  await button(page, 'Unmute: hot for d1').click();
  await button(page, 'Unmute').click();
  await button(page, 'Mute: hot for d1').waitFor();

  // The link of an e-mail, opened on a phone by a viewer who must sign in first.
  const phone = await visitAsViewer(hub, 'vera', undefined, '#/alarms?rule=hot&key=d1', {
    width: 390,
  });
  await shows(region(phone, 'State'), /by admin\s+Note\s+<img/);
  await shows(region(phone, 'Readings'), /temperature\s+41.5\s+Latest value/);
  equal(await phone.locator('main button:visible').count(), 0);
  await device.send({ temperature: 21 });
  await shows(region(phone, 'Events'), /Cleared[^]*Acknowledged by admin[^]*Raised/);
  await shows(phone.locator('main .title'), /Cleared/);
  await fitsPhone(phone);
  await go(phone, '#/alarms?rule=gone&key=d1');
  await shows(phone.locator('main'), /This alarm is not active[^]*no rule named gone/);
  equal(await phone.locator('main .problem').count(), 0);
  deepEqual(phone.refused, []);
});

test('many alarms are paged, filtered, acknowledged together and cleared with their rule', async (t) => {
  const { hub, device } = await hubWithDevice(t);
  await hub.call('PUT', 'alarm-rules/full', { when: 'level > 90', key: 'tank' });
  const tanks = [evil, ...Array.from({ length: 59 }, (_, i) => `tank-${i}`)];
  for (const tank of tanks) await device.send({ tank, level: 95 });
  await until(async () => (await hub.call('GET', 'alarms/summary')).active === 60, 'the alarms');

  const page = await visit('#/alarms', {}, hub);
  const list = region(page, 'Alarms');
  await shows(list, /1 to 50 of 60 alarms/);
  await button(page, 'Show next page').click();
  await shows(list, /51 to 60 of 60 alarms/);
  await page.getByLabel('Find a key').fill('<img');
  await page.getByLabel('Filter by rule').selectOption('full');
  await page.reload();
  await shows(list, /\n1 alarm$/);
  await fitsPhone(page);
  await button(page, 'Acknowledge all: rule full').click();
  await button(page, 'Acknowledge').click();
  await page.getByText('Acknowledged 60 alarms').waitFor();
  await list.getByRole('link', { name: 'full' }).click();
  await eventually(async () => equal(await page.textContent('h1'), `full · ${evil}`));
  await shows(region(page, 'Events'), /Acknowledged by admin/);
  await go(page, '#/alarms?unacknowledged=1');
  await shows(list, /No alarm matches these filters/);

  const allowed = await visitAsViewer(hub, 'ana', ['alarm-events'], '#/alarms/timeline');
  await shows(region(allowed, 'Timeline'), /25 of 60 alarms/);
  await fitsPhone(allowed);
  const other = await visitAsViewer(hub, 'tina', ['sales'], '#/alarms');
  await settled(other);
  await shows(other.locator('main'), /not available to your role/);
  deepEqual([allowed.refused, other.refused], [[], []]);

  await go(page, '#/alarms/rules?do=create&name=full&silent=1m');
  await button(page, 'Save rule').click();
  await shows(page.locator('#name-notes'), /A rule with this name exists/);
  await go(page, '#/alarms/rules');
  await button(page, 'Edit: full').click();
  await field(page, 'description').fill(evil);
  await button(page, 'Save rule').click();
  await shows(region(page, 'Rules'), /<img[^]*level > 90\s+One alarm for each tank/);
  await fitsPhone(page);
  await button(page, 'Delete: full').click();
  await shows(page.getByRole('dialog'), /This clears 60 active alarms/);
  await page.keyboard.type('full');
  await page.keyboard.press('Enter');
  await shows(region(page, 'Rules'), /There are no rules yet/);
  await go(page, '#/alarms/timeline');
  await shows(region(page, 'Events'), /The rule was deleted/);
});

test('a lane has the periods that began before its events', async () => {
  const lanes = await inPage(async (load) => {
    const { lanesOf } = await load('screens/alarms-timeline.js');
    const of = (key, state, since, time) => ({
      rule: 'r',
      severity: 'major',
      key,
      state,
      since,
      time,
    });
    const events = [
      of('a', 'cleared', 50, 60),
      of('a', 'acknowledged', 50, 55),
      of('a', 'raised', 50, 50),
      of('a', 'cleared', 10, 40),
    ];
    // The list of active alarms was read just before a was cleared.
    return lanesOf(events, [of('a', 'raised', 50), of('b', 'raised', 5)]).map((lane) => [
      lane.key,
      ...lane.periods.map((p) => `${p.from} ${p.acknowledged} ${p.to}`),
    ]);
  });
  deepEqual(lanes, [
    ['b', '5 Infinity Infinity'],
    ['a', '10 Infinity 40', '50 55 60'],
  ]);
});
