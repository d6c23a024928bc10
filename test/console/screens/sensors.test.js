// Sensors behind a gateway, and shared logins.
import { deepEqual, doesNotMatch, equal, match } from 'node:assert/strict';
import { accessible, go, test, visit } from '../console.js';
import { eventually } from '../mock.js';
import { own } from '../own.js';

test('a sensor links to its gateway, and the gateway links to its rules', async (t) => {
  const node = await own(t);
  await node.call('PUT', 'devices/z2m', {});
  await node.call('PUT', 'devices/lamp', {});
  await node.call('PUT', 'mqtt/sensors/zigbee', { via: 'z2m', template: 'z/{deviceId}' });
  await node.call('POST', 'mqtt/sensors/zigbee/assignments', { name: 'Hall', deviceId: 'lamp' });
  await node.call('PUT', 'types/lamp', {
    name: 'lamp',
    devices: "deviceId = 'lamp'",
    fields: [{ name: 'level', type: 'integer', write: 'topic.z/{{deviceId}}/set' }],
  });
  const page = await visit('#/devices/lamp', {}, node);
  await eventually(async () => {
    const text = await page.locator('main').innerText();
    match(text, /Sensor “Hall” behind z2m[^]*Controls/);
    doesNotMatch(text, /Never connected|Offline/);
  });
  await page.getByRole('link', { name: 'z2m', exact: true }).click();
  await page.getByRole('link', { name: 'zigbee', exact: true }).click();
  const rules = page.getByRole('region', { name: 'Sensor rules' });
  await eventually(async () => match(await rules.innerText(), /zigbee[^]*1 sensor[^]*no effect/));
  await accessible(page);
  await go(page, '#/devices');
  await eventually(async () =>
    match(await page.locator('main').innerText(), /lamp\s+Sensor[^]*z2m\s+Offline/),
  );
  await go(page, '#/overview');
  await page.getByRole('link', { name: 'Sensors behind gateways 1' }).waitFor();
  await page.getByRole('link', { name: 'Offline 1' }).waitFor();
});

test('sensor rules are created, edited, given sensors and deleted', async (t) => {
  const node = await own(t, { args: ['--mqtt.broker'] });
  await node.call('PUT', 'devices/z2m', {});
  await node.call('PUT', 'devices/lamp', {});
  const page = await visit('#/mqtt/sensors', {}, node);
  const rules = page.getByRole('region', { name: 'Sensor rules' });
  const press = (name) => page.getByRole('button', { name, exact: true }).last().click();
  const fill = (label, text) => rules.getByLabel(label, { exact: true }).fill(text);
  const shows = (pattern) => eventually(async () => match(await rules.innerText(), pattern));
  const stored = () => node.call('GET', 'mqtt/sensors/hall');

  await press('New sensor rule');
  await fill('Name', 'hall');
  await fill('Gateway', 'z2m');
  await fill('Topic template', 'hall/#');
  await fill('Most new devices', '0');
  await rules.getByLabel('Tags of new devices').fill('site=turin\nfloor=2');
  await accessible(page);
  await press('Create rule');
  await rules.getByRole('alert').waitFor();
  await fill('Topic template', 'hall/{deviceId}');
  await press('Create rule');
  await shows(/has no sensors[^]*“Most new devices”/);

  await press('Edit: hall');
  await fill('ID prefix', 'hall-');
  await fill('Most new devices', '5');
  await press('Save rule');
  await shows(/at most 5/);
  const { prefix, tags } = (await stored()).rules[0];
  deepEqual({ prefix, tags }, { prefix: 'hall-', tags: { site: 'turin', floor: 2 } });

  await press('Sensors: hall');
  await fill('Sensor name', 'Ceiling light');
  await fill('Device ID', 'lamp');
  await press('Assign');
  await shows(/Ceiling light\s+lamp/);
  await accessible(page);
  equal((await stored()).assignments[0].deviceId, 'lamp');
  await press('Unassign Ceiling light');
  await press('Unassign');
  await shows(/no sensors yet/);

  await press('Delete: hall');
  await press('Delete');
  await shows(/No rule turns/);

  await press('Use a preset');
  await rules.getByLabel('Firmware').selectOption('Tasmota');
  await fill('Gateway', 'z2m');
  await press('Create rules');
  await shows(/tele\/\{deviceId\}[^]*stat\/\{deviceId\}/);
  const all = (await node.call('GET', 'mqtt/sensors')).rules;
  deepEqual(
    all.map((r) => [r.name, r.via, r.create, r.tags.firmware]),
    ['tasmota', 'tasmota-stat'].map((name) => [name, 'z2m', 500, 'tasmota']),
  );
});

test('a shared login is listed with its rights, and can be deleted', async (t) => {
  const node = await own(t, { args: ['--mqtt.broker'] });
  await node.call('PUT', 'mqtt/logins/plugs', { password: 'hunter2', anonymous: ['10.0.0.0/8'] });
  await node.call('PUT', 'mqtt/sensors/plugs', { via: 'login/plugs', template: 't/{deviceId}' });
  const page = await visit('#/mqtt/sensors', {}, node);
  await page.getByRole('link', { name: 'login/plugs' }).click();

  const logins = page.getByRole('region', { name: 'Shared logins' });
  await eventually(async () =>
    match(
      await logins.innerText(),
      /plugs[^]*Has a password[^]*10\.0\.0\.0\/8[^]*its sensor rules/,
    ),
  );
  await accessible(page);

  await logins.getByRole('button', { name: 'Delete the login plugs' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Delete', exact: true }).click();
  await eventually(async () => match(await logins.innerText(), /No login/));
});
