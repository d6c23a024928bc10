// The Device types screen, and the labels, units and readings that other screens take from a type.
import { deepEqual, equal, match } from 'node:assert/strict';
import { accessible, call, go, test, visit } from '../console.js';
import { eventually } from '../mock.js';
import { own } from '../own.js';
import { send } from '../states.js';

const LABEL = '<img src=x> Oven';
const YAML = `name: kiln
devices: "deviceId = 'kiln-1'"
fields:
  heat: {type: number, unit: <b>C, label: "${LABEL}", max: 500}
drivers:
  - select: {heat: "(heat - 32) / 1.8"}
`;

test('a type is written beside its preview, and its labels and readings reach other screens', async () => {
  await call('PUT', 'devices/kiln-1', {});
  const page = await visit('#/types?do=create');
  const text = page.getByLabel('Definition of the type');
  const save = page.getByRole('button', { name: 'Save type' });
  const shows = (region, words) =>
    page.getByRole('region', { name: region, exact: true }).getByText(words).first().waitFor();

  await text.fill(YAML.replace('type: number', 'type: numbr'));
  await page.getByRole('button', { name: 'Line 4, column 3' }).waitFor();
  await text.fill(YAML);
  await page.getByLabel('Payload').fill('{"heat": 392}');
  await shows('Preview', `${LABEL} (<b>C)`);
  await shows('Preview', /^200$/);
  await accessible(page);
  await save.click();
  await shows('Fields', LABEL);

  await send('kiln-1', { heat: 212 });
  await send('kiln-1', { heat: 9032 });
  await page.reload();
  await shows('Values that did not fit', /^5000\S* from kiln-1/);
  await accessible(page);

  // The message has 212 and 9032, but the type hides both.
  await go(page, '#/devices/kiln-1');
  await shows('Latest values', '100 <b>C');
  await shows('Telemetry', `${LABEL} (<b>C)`);
  await shows('Telemetry', 'Max 100');
  equal(await page.locator('main :is(img, td b, .charts b)').count(), 0);

  // A save does not silently replace somebody else's change.
  await page.getByRole('link', { name: 'kiln', exact: true }).click();
  await page.getByRole('link', { name: 'Edit type' }).click();
  await text.fill(`${YAML}priority: 2\n`);
  await call('PUT', 'types/kiln', { yaml: `${YAML}priority: 1\n` });
  await save.click();
  await page.getByText('Somebody else has changed this type').waitFor();
  await save.click();
  await eventually(async () => equal((await call('GET', 'types/kiln')).priority, 2));

  await page.getByRole('button', { name: 'Dry run' }).click();
  await shows('Reread stored messages', 'messages unchanged: 2');

  await page.getByRole('button', { name: 'Delete type' }).click();
  await page.getByLabel('Type kiln to confirm').fill('kiln');
  await page.keyboard.press('Enter');
  await page.getByRole('heading', { name: 'Device types' }).waitFor();
  deepEqual((await call('GET', 'devices/kiln-1/type')).type, null);
  await call('DELETE', 'devices/kiln-1');
});

test('a type without fields gets a suggestion', async (t) => {
  const node = await own(t);
  await node.call('PUT', 'devices/m1', {});
  await send('m1', { energy: 12.5 }, undefined, node);
  const page = await visit('#/types?do=create', {}, node);
  const text = page.getByLabel('Definition of the type');

  await text.fill(`name: meter\ndevices: "deviceId = 'm1'"\nfields:\n`);
  await page.getByRole('button', { name: 'Suggest from recent messages' }).click();
  await eventually(async () => match(await text.inputValue(), /name: meter[^]*energy/));
});

test('the list of devices begins with the main field of each type', async (t) => {
  const node = await own(t);
  const types = {
    meter: { battery: 90, water: 5.5, flow: 1 },
    probe: { linkquality: 80, battery: 70, warmth: 21, damp: 40 },
  };
  for (const [name, message] of Object.entries(types)) {
    const fields = Object.keys(message).map((field) => ({ name: field, type: 'number' }));
    await node.call('PUT', `types/${name}`, { name, devices: `deviceId = '${name}'`, fields });
    await node.call('PUT', `devices/${name}`, {});
    await send(name, { ...message, linkquality: 60 }, undefined, node);
    await eventually(async () =>
      equal((await node.call('GET', `devices/${name}/latest`)).fields.length > 0, true),
    );
  }

  const page = await visit('#/devices', {}, node);
  const titles = () => page.locator('[role=columnheader].chosen').allTextContents();
  await eventually(async () => deepEqual((await titles()).slice(0, 2).sort(), ['warmth', 'water']));
  await eventually(async () =>
    match(await page.getByRole('row', { name: /probe/ }).innerText(), /–/),
  );
});
