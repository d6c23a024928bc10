// What all resources share: their dependencies, the effects of a change, and two people editing at once.
import { deepEqual, equal, match } from 'node:assert/strict';
import { accessible, go, test, visit } from '../console.js';
import { eventually } from '../mock.js';
import { own } from '../own.js';

const YAML = `name: kiln\ndevices: "tags.kind = 'kiln'"\nfields:\n  heat: {type: number}\n`;
const QUERY = 'SELECT deviceId, heat INTO heats FROM devices';
const press = (within, name) => within.getByRole('button', { name, exact: true }).click();

test('a page names its dependencies, and asks before a change breaks them', async (t) => {
  const n = await own(t);
  await n.call('PUT', 'types/kiln?folder=plant', { yaml: YAML });
  await n.call('PUT', 'alarm-rules/hot', { when: 'heat > 500' });
  await n.call('PUT', 'pipelines/heats', { query: QUERY });
  const page = await visit('#/alarms/rules', {}, n);
  const failed = [];
  page.on('response', (r) => r.status() >= 400 && failed.push(r.url()));
  const dialog = page.getByRole('dialog');
  const links = page.getByRole('region', { name: 'Dependencies', exact: true });

  await press(page, 'Show dependencies: hot');
  await dialog.getByText('(heat)').waitFor();
  await accessible(page);
  await dialog.getByRole('link', { name: 'type kiln' }).click();
  await links.getByText('The folder plant').waitFor();
  await links.getByRole('link', { name: 'pipeline heats' }).click();
  await links.getByRole('link', { name: 'type kiln' }).waitFor();
  await go(page, '#/results/heats');
  await links.getByRole('link', { name: 'pipeline heats' }).waitFor();

  await go(page, '#/types/kiln');
  await press(page, 'Delete type');
  match(await dialog.innerText(), /alarm rule hot reads the field heat[^]*folder plant/);
  await accessible(page);
  await press(dialog, 'Cancel');

  await page.getByRole('link', { name: 'Edit type' }).click();
  await page.getByLabel('Definition of the type').fill(YAML.replace('heat', 'warmth'));
  await press(page, 'Save type');
  match(await dialog.innerText(), /pipeline heats reads the field heat/);
  await press(dialog, 'Cancel');
  await page.getByText('The change was not saved.').waitFor();
  equal((await n.call('GET', 'types/kiln')).fields[0].name, 'heat');
  await press(page, 'Save type');
  await press(dialog, 'Save the change');
  await links.getByText('edited since').waitFor();
  equal((await n.call('GET', 'types/kiln')).fields[0].name, 'warmth');
  deepEqual(failed, []);
});

test('the second of two people is told, and keeps the typed text', async (t) => {
  const n = await own(t);
  await n.call('PUT', 'pipelines/heats', { query: QUERY });
  const page = await visit('#/types', {}, n);
  const forms = [
    {
      id: 'alarm/hot',
      place: 'alarms/rules?do=edit&rule=hot',
      label: 'Description',
      save: 'Save rule',
      value: (i) => `text ${i}`,
      store: (description) => n.call('PUT', 'alarm-rules/hot', { silent: '1h', description }),
    },
    {
      id: 'sink/kept',
      place: 'sinks?sink=kept',
      label: 'Close a file after',
      save: 'Save',
      value: (i) => `${i}m`,
      store: (every) => n.call('PUT', 'sinks/kept', { topic: 'heats', files: 'kept', every }),
    },
    {
      id: 'route/all',
      place: 'routes?route=all',
      label: 'Endpoints',
      save: 'Apply',
      value: (i) => `topic:copy${i}`,
      store: (to) => n.call('PATCH', 'routing', { routes: [{ name: 'All', endpoints: [to] }] }),
    },
    {
      // No route uses this webhook, so the node never connects to it.
      id: 'webhook/pager',
      place: 'webhooks?webhook=pager',
      label: 'URL',
      save: 'Save',
      value: (i) => `https://hook${i}.example.invalid`,
      store: (url) => n.call('PATCH', 'routing', { webhooks: [{ name: 'pager', url }] }),
    },
    {
      id: 'topic/heats',
      place: 'results/heats',
      open: 'Change retention',
      label: 'Keep rows for',
      save: 'Save',
      value: (i) => `${i}00d`,
      store: (retention) => n.call('PATCH', 'topics/heats', { retention }),
    },
  ];
  for (const { id, place, open, label, save, value, store } of forms) {
    const etag = async () => (await n.call('GET', `resources/${id}`)).etag;
    await store(value(1));
    await go(page, `#/${place}`);
    if (open) await press(page, open);
    const field = page.locator('main form').getByLabel(label);
    await field.fill(value(3));
    await store(value(2));
    const theirs = await etag();
    await press(page, save);
    await page.getByText('Somebody else has changed').waitFor();
    deepEqual([await field.inputValue(), await etag()], [value(3), theirs], id);
    await press(page, save);
    await field.waitFor({ state: 'detached' });
    equal((await store(value(3))).effects[0].result, 'unchanged', id);
  }

  // The list from which the form is filled is already out of date.
  await go(page, '#/webhooks');
  await page.getByText('hook3.example').waitFor();
  const old = await n.call('GET', 'routing');
  let opened = false;
  page.on('request', (r) => (opened ||= r.url().includes('/resources/')));
  await page.route('**/routing', (r) => (opened ? r.continue() : r.fulfill({ json: old })));
  await forms[3].store(forms[3].value(4));
  await press(page, 'pager');
  await press(page, 'Save');
  await page.getByText('Somebody else has changed').waitFor();
});

test('a dashboard of a folder warns once, and notices a change of the same setting', async (t) => {
  const n = await own(t);
  const store = (title) => n.call('PUT', 'dashboards/d?folder=plant', { title, panels: [] });
  await store('First');
  const page = await visit('#/dashboards/d?do=edit', {}, n);
  await press(page, 'Settings');
  await page.getByLabel('Title').fill('Mine');
  await store('Theirs');
  await press(page, 'Save');
  await page.getByText('Somebody else has changed').waitFor();
  await press(page, 'Save');
  await press(page, 'Save the change');
  await press(page, 'Settings');
  await page.getByLabel('Title').fill('Last');
  await press(page, 'Save');
  await eventually(async () => equal((await n.call('GET', 'dashboards/d')).title, 'Last'));
});
