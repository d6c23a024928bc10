// The log keeps a message's first readings, which a device's page must not plot after a reread.
import { doesNotMatch, equal, match } from 'node:assert/strict';
import { call, go, test, visit } from '../console.js';
import { eventually } from '../mock.js';
import { send } from '../states.js';

test('the latest messages are plotted as they were reread', async () => {
  const apply = (field, scale) =>
    call('PUT', 'types/scale', {
      yaml: `{name: scale, devices: "deviceId = 'scale-1'", fields: {${field}: number}, drivers: [{select: {${field}: g / ${scale}}}]}`,
    });
  await call('PUT', 'devices/scale-1', {});
  await apply('wrong', 100);
  await send('scale-1', { g: 18_000 });
  await send('scale-1', { g: 20_000 });
  await apply('kg', 1000);
  await call('POST', 'types/scale/reread', {});
  const page = await visit('#/types/scale');
  await page.getByText('messages changed: 2').waitFor();
  await eventually(async () => equal((await call('GET', 'types/scale')).reread.state, 'done'));
  await go(page, '#/devices/scale-1');
  await eventually(async () => {
    const text = await page.getByRole('region', { name: 'Telemetry' }).innerText();
    match(text, /kg\s+Min 18\s+Max 20\s/);
    doesNotMatch(text, /wrong/);
  });
  await call('DELETE', 'types/scale');
  await call('DELETE', 'devices/scale-1');
});
