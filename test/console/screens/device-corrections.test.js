// An operator voids readings and backdates tags on a device's page.
import { deepEqual, equal, match } from 'node:assert/strict';
import { call, test, visit } from '../console.js';
import { eventually } from '../mock.js';
import { send } from '../states.js';
import { createUser, visitAs } from '../users.js';

const region = (page, name) => page.getByRole('region', { name, exact: true });
const press = (scope, name) => scope.getByRole('button', { name, exact: true }).click();
const shows = (page, name, pattern) =>
  eventually(async () => match(await region(page, name).innerText(), pattern));

/** Uploads a reading for each hour of 1 January 2026, of which the last is wrong. */
async function uploadLate(id) {
  await call('PUT', `devices/${id}`, {});
  for (const [hour, energy] of [100, 101, 102, 90_000].entries()) {
    await send(id, { ts: `2026-01-01T0${hour}:00:00Z`, energy, volts: 230 });
  }
}

/** Drags from a share of the first chart’s width past its right edge. */
async function dragToTheEnd(page, share) {
  const canvas = region(page, 'Telemetry').locator('canvas').first();
  await canvas.scrollIntoViewIfNeeded();
  const { x, y, width } = await canvas.boundingBox();
  await page.mouse.move(x + share * width, y + 50);
  await page.mouse.down();
  await page.mouse.move(x + width + 20, y + 50);
  await page.mouse.up();
}

test('a stretch of a late upload is voided, and comes back with an undo', async () => {
  await call('PUT', 'types/late-meter', {
    yaml: `{name: late-meter, devices: "deviceId = 'late-1'", fields: {energy: number, volts: number}, drivers: [{time: ts, select: {energy: energy, volts: volts}}]}`,
  });
  await uploadLate('late-1');
  const page = await visit('#/devices/late-1');
  await shows(page, 'Telemetry', /Max 90,000/);
  equal(await region(page, 'Corrections').count(), 0);

  await dragToTheEnd(page, 0.85);
  await press(page, 'Void this range of energy');
  const dialog = page.getByRole('dialog');
  await dialog.getByText('This would void energy in 1 reading').waitFor();
  await dialog.getByLabel('Reason').fill('meter was replaced');
  await press(dialog, 'Void');
  await shows(page, 'Corrections', /Voided energy in 1 reading\s+meter was replaced/);
  await shows(page, 'Latest values', /energy\s+102/);

  await page.getByLabel('Time range').selectOption('');
  await shows(page, 'Telemetry', /Min 100\s+Max 102\s/);
  await press(page, 'Undo');
  await press(page, 'Undo correction');
  await shows(page, 'Telemetry', /Max 90,000/);
  await region(page, 'Corrections').getByRole('table').waitFor({ state: 'detached' });

  await call('DELETE', 'types/late-meter');
  await call('DELETE', 'devices/late-1');
});

test('without a type, a stretch of the own time field leads to the times of measurement', async () => {
  await uploadLate('late-2');
  const page = await visit('#/devices/late-2');
  await shows(page, 'Telemetry', /plotted by the ts field[^]*Max 90,000/);

  await dragToTheEnd(page, 0.85);
  await shows(page, 'Telemetry', /plotted by time of measurement[^]*Max 90,000/);

  // The messages arrived within a second, so only their exact times tell them apart.
  const { newest } = await call('GET', 'devices/late-2/history/chart?from=1h');
  await press(page, 'Void this range of energy');
  const dialog = page.getByRole('dialog');
  await dialog.getByText('This would void').waitFor();
  await dialog.getByRole('textbox', { name: 'From' }).fill(newest[0].time);
  await press(dialog, 'Preview');
  await dialog.getByText('This would void energy in 1 reading').waitFor();
  await dialog.getByLabel('What to void').selectOption('all');
  await dialog.getByText('This would void 1 reading').waitFor();
  await press(dialog, 'Void');
  await shows(page, 'Corrections', /Voided 1 reading/);

  const viewer = await visitAs(await createUser('void-viewer', 'viewer'), '#/devices/late-2');
  await shows(viewer, 'Telemetry', /plotted by the ts field[^]*Min 100\s+Max 102\s/);
  await viewer.getByLabel('Time range').selectOption('fixed');
  await shows(viewer, 'Telemetry', /plotted by time of measurement[^]*Min 100/);
  equal(await viewer.getByRole('button', { name: /Void|Undo|Backdate/ }).count(), 0);
  deepEqual(viewer.refused, []);

  await page.getByLabel('Time range').selectOption('');
  await shows(page, 'Telemetry', /Max 102\s/);
  await press(page, 'Undo');
  await press(page, 'Undo correction');
  await shows(page, 'Telemetry', /plotted by the ts field[^]*Max 90,000/);

  await call('DELETE', 'users/void-viewer');
  await call('DELETE', 'devices/late-2');
});

test('a tag is backdated, and a long list of periods is shown in parts', async () => {
  await call('PUT', 'devices/flat-1', {});
  const page = await visit('#/devices/flat-1');
  await press(page, 'Backdate a tag');
  const dialog = page.getByRole('dialog');
  await dialog.getByLabel('Tag', { exact: true }).fill('tenant');
  await dialog.getByLabel('Value').fill('B');
  await dialog.getByLabel('Since').fill('2026-01-15T00:00Z');
  await dialog.getByLabel('Until').fill('2026-01-10T00:00Z');
  await press(dialog, 'Save');
  await dialog.getByRole('alert').waitFor();
  await dialog.getByLabel('Until').fill('');
  await press(dialog, 'Save');
  await shows(page, 'Tag periods', /\bB\s+Backdated[^]*now\s+not set\s+the beginning/);
  deepEqual((await call('GET', 'twins/flat-1')).tags, { tenant: 'B' });

  const periods = Array.from({ length: 5000 }, (_, i) => ({
    tag: 'n',
    value: i,
    since: new Date(i * 864e5).toISOString(),
  }));
  await page.route('**/twins/flat-1/periods*', (route) => route.fulfill({ json: { periods } }));
  await call('PATCH', 'twins/flat-1', { tags: { n: 1 } });
  await shows(page, 'Tag periods', /4999[^]*The newest 100 of 5,000 periods/);
  await press(page, 'Show more');
  await shows(page, 'Tag periods', /The newest 200 of 5,000 periods/);

  await call('DELETE', 'devices/flat-1');
});
