// What a device's page says about the device's clock.
import { call, test, visit } from '../console.js';
import { send } from '../states.js';

test('the page of a device shows its clock offset and its readings that were too old', async () => {
  await call('PUT', 'devices/freezer-1', {});
  const yaml = `{name: freezer, devices: "deviceId = 'freezer-1'", fields: {heat: number}, drivers: [{time: ts}]}`;
  await call('PUT', 'types/freezer', { yaml });
  await send('freezer-1', { ts: Date.now(), heat: 4 });
  await send('freezer-1', { ts: Date.now() - 5 * 3_600_000, heat: 40 });
  const page = await visit('#/devices/freezer-1');
  await page.getByText('Clock offset in the last message: 5 h behind').waitFor();
  await page.getByText('Readings too old for the latest values: 1,').waitFor();
  await call('DELETE', 'types/freezer');
  await call('DELETE', 'devices/freezer-1');
});
