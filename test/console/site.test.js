// What the people who run a site see first: labels, what needs attention, and their start page.
import { deepEqual, equal, match } from 'node:assert/strict';
import { createServer } from 'node:http';
import { accessible, call, go, inPage, test, visit } from './console.js';
import { eventually, until } from './mock.js';
import { own } from './own.js';
import { send } from './states.js';
import { visitAs } from './users.js';

const LABEL = 'Pump in <img src=x> hall';
const button = (page, name) => page.getByRole('button', { name, exact: true });
const region = (page, name) => page.getByRole('region', { name, exact: true });
const shows = (locator, text) => eventually(async () => match(await locator.innerText(), text));

test('a limited operator names a device, handles its alarm, and chooses a start page', async (t) => {
  const hub = await own(t);
  for (const [id, tags] of Object.entries({
    d1: { site: 'milan', label: { not: 'text' } },
    d2: { site: 'rome', label: 'Pump in Rome' },
  })) {
    await hub.call('PUT', `devices/${id}`, {});
    await hub.call('PATCH', `twins/${id}`, { tags });
  }
  await hub.call('PUT', 'alarm-rules/hot', { when: 'oil > 90', severity: 'critical' });
  await hub.call('PUT', 'dashboards/milan', {
    title: 'Milan',
    audience: ['everyone'],
    panels: [{ kind: 'alarms' }],
  });
  const user = { name: 'mia', role: 'operator', devices: "tags.site = 'milan'" };
  const { secret } = await hub.call('POST', 'users', user);
  const page = await visitAs(secret, '', { from: hub.home, width: 390, height: 700 });
  await shows(page.locator('.calm'), /^Your devices have no active alarm/);

  await go(page, '#/devices/d1');
  await button(page, 'Rename').click();
  equal(await page.textContent('main h1'), 'd1');
  await page.keyboard.insertText(LABEL);
  await page.keyboard.press('Enter');
  await shows(page.locator('main h1'), /^Pump in <img src=x> hall d1$/);
  await page.fill('.ask input', 'pump IN ');
  await shows(page.locator('#field-list'), /^Pump in <img src=x> hall \(d1\)\s+device\s+pump/);
  await go(page, '#/devices');
  await page.locator('main .query textarea').fill('hall');
  await page.waitForURL(/where=CONTAINS/);
  await page.getByRole('link', { name: `${LABEL} d1` }).waitFor();

  // After a reload, the label has to be looked up.
  for (const id of ['d1', 'd2']) await send(id, { oil: 95 }, undefined, hub);
  await until(async () => (await hub.call('GET', 'alarms')).total === 2, 'the alarms');
  await page.goto(hub.home);
  await shows(region(page, 'Active alarms').getByRole('listitem'), /hot · Pump in <img/);
  const acknowledge = button(page, 'Acknowledge: hot for d1');
  equal((await acknowledge.boundingBox()).y < 300, true, 'the alarm leads the page');
  equal(await page.evaluate('document.documentElement.scrollWidth'), 390);
  equal(await page.locator('img').count(), 0);
  await accessible(page);
  await acknowledge.click();
  await button(page, 'Acknowledge').click();
  await shows(region(page, 'Active alarms'), /acknowledged/);
  await go(page, '#/alarms?find=pump');
  await shows(region(page, 'Alarms').locator('tbody tr'), /Pump in <img/);

  await button(page, 'Menu').click();
  const visible = () => page.locator('.sidebar li a:visible').allTextContents();
  deepEqual(await visible(), ['Overview', 'Alarms', 'Devices', 'Telemetry', 'Dashboards']);
  await page.locator('.sidebar summary').press('Enter');
  await page.getByRole('link', { name: 'SQL' }).waitFor();
  await page.getByRole('link', { name: 'Overview' }).click();

  await region(page, 'Dashboards').getByRole('link', { name: 'Milan' }).click();
  await button(page, 'Start page').click();
  await page.goto(hub.home);
  await page.waitForURL(/#\/dashboards\/milan$/);
  await go(page, '#/overview');
  await page.locator('main.overview h1').waitFor();
  await hub.call('DELETE', 'dashboards/milan');
  await page.goto(hub.home);
  await page.getByText('the dashboard milan, is not available').waitFor();
  await page.locator('main.overview h1').waitFor();
  deepEqual(page.refused, []);
});

test('on a phone, a limited operator acknowledges an alarm, switches the device, and clears the alarm', async (t) => {
  const id = 'demo-0002';
  await until(
    async () => (await call('GET', 'twins/demo-0050').catch(() => ({}))).tags?.label,
    'the demo',
  );
  // The alarm of demo-0001 is at another site. The fan ends the condition, but never clears the alarm.
  await call('PUT', 'alarm-rules/stuffy', {
    when: 'temperature > -100 AND COALESCE($twin.properties.desired.fan, false) = false',
    clear: 'temperature < -100',
    devices: `deviceId IN ['demo-0001', '${id}']`,
    severity: 'critical',
  });
  t.after(() => call('DELETE', 'alarm-rules/stuffy'));
  t.after(() => call('PATCH', `twins/${id}`, { properties: { desired: { fan: false } } }));
  const user = { name: 'tom', role: 'operator', devices: "tags.site = 'turin'" };
  const { secret } = await call('POST', 'users', user);
  t.after(() => call('DELETE', 'users/tom'));
  await until(async () => (await call('GET', 'alarms?rule=stuffy')).total === 2, 'the alarms');

  const page = await visitAs(secret, '', { width: 390, height: 700 });
  const alarms = region(page, 'Active alarms');
  const first = alarms.getByRole('listitem').first();
  await shows(first, /stuffy · .*demo-0002/);
  equal((await first.boundingBox()).y < 300, true, 'the alarm leads the page');
  equal(await alarms.getByText('demo-0001').count(), 0);
  await first.getByRole('button').click();
  await button(page, 'Acknowledge').click();
  await alarms
    .getByRole('listitem')
    .filter({ hasText: /stuffy.*acknowledged/ })
    .getByRole('link')
    .click();
  await shows(region(page, 'State'), /by tom/);
  await shows(region(page, 'Readings'), /temperature\s+[\d.]+ °C\s+Latest value/);
  await region(page, 'Readings').getByRole('figure', { name: 'temperature' }).waitFor();
  equal(await page.evaluate('document.documentElement.scrollWidth'), 390);

  await region(page, 'State').getByRole('link').click();
  const controls = region(page, 'Controls');
  await controls.getByRole('switch', { checked: false }).click();
  await controls.getByText('ReportedOn').waitFor();
  await controls.getByText('WantedOn').waitFor({ state: 'detached' });

  await page.goBack();
  await button(page, `Clear: stuffy for ${id}`).click();
  await page.getByLabel('Note').fill('The fan is on');
  await button(page, 'Clear').click();
  await shows(region(page, 'State'), /Cleared\s.* by tom.*\s+Reason\s+The fan is on/);
  await shows(region(page, 'Events'), /Cleared by tom[^]*Cleared by hand. “The fan is on”/);
  deepEqual(page.refused, []);
});

test('the rule form remembers several fields, creates a sink, and keeps every option', async (t) => {
  const receiver = createServer((request, response) =>
    request.resume().on('end', () => response.end()),
  );
  await new Promise((resolve) => receiver.listen(0, '127.0.0.1', resolve));
  t.after(() => receiver.close());
  const webhook = `http://127.0.0.1:${receiver.address().port}`;
  t.after(() => call('DELETE', 'alarm-rules/muggy'));
  for (const name of ['team', 'boss']) t.after(() => call('DELETE', `sinks/${name}`));
  await call('PUT', 'sinks/boss', { alarms: true, webhook });

  const page = await visit("#/alarms/rules?do=create&name=muggy&devices=deviceId = 'demo-0003'");
  const field = (name) => page.locator(`form [name="${name}"]`);
  await field('when').fill('temperature > -100 AND humidity > 0');
  await eventually(async () => equal(await field('remember').inputValue(), '1h'));
  await button(page, 'Add e-mail or webhook').click();
  const sink = page.getByRole('dialog', { name: 'New sink' });
  equal(await sink.getByLabel('Time zone').inputValue(), 'UTC');
  await sink.getByLabel('Name', { exact: true }).fill('team');
  await sink.getByLabel('Kind').selectOption('webhook');
  await sink.getByLabel('URL').fill(webhook);
  await sink.getByLabel('Signing secret').fill(`whsec_${'a'.repeat(32)}`);
  await button(sink, 'Create').click();
  await field('remind').fill('1s');
  await field('escalateTo').selectOption('boss');
  await field('escalate').fill('1s');
  await page.getByText('More options').click();
  await field('clearFor').fill('5m');
  await field('clearAfter').fill('10m');
  await accessible(page);
  await button(page, 'Save rule').click();
  await shows(
    region(page, 'Rules'),
    /Remembers values for 1h\s.* false for 5m\s.* again for 10m\s[^]*Notifies team\s+Reminds every 1s\s+Escalates after 1s to boss/,
  );

  await button(page, 'Edit: muggy').click();
  const saved = page.waitForResponse((r) => r.request().method() === 'PUT');
  await button(page, 'Save rule').click();
  equal((await (await saved).json()).result, 'unchanged');
  await go(page, '#/alarms?rule=muggy&key=demo-0003');
  for (const told of [/Alarm sent to team/, /Escalation sent to boss/, /eminders? sent to team/])
    await shows(region(page, 'State'), told);
});

test('a watermark is a problem only if the tolerances do not explain its delay', async () => {
  const names = await inPage(async (load) => {
    const { delayed, hub } = await load('frame/hub.js');
    const pipeline = (name, minutes, more) => ({
      name,
      state: 'running',
      source: 'hub.device-log',
      partitions: [{ watermark: new Date(Date.now() - minutes * 60_000).toISOString() }],
      ...more,
    });
    hub.set({
      pipelines: [
        pipeline('prompt', 1, { into: ['hourly'] }),
        pipeline('patient', 30, { late: '1h0m0s' }),
        pipeline('chained', 50, { source: 'hourly' }),
        pipeline('stuck', 30, { late: '5s' }),
      ],
    });
    return delayed().map((p) => p.name);
  });
  deepEqual(names, ['stuck']);
});
