// The overview shows the state of each bridge, and reports a disconnected bridge as a problem.
import { equal, match } from 'node:assert/strict';
import { accessible, stranger, test } from '../console.js';
import { mock, until } from '../mock.js';

test('the overview shows the state of each bridge', async (t) => {
  const node = await mock({
    'GET refusals': (_, a) => a.json({ refusals: [] }),
    'POST query': (_, a) => a.json([]),
  });
  t.after(node.close);
  const page = await stranger('#code', { from: node.url });
  const stream = await until(
    () =>
      node.streams.find((s) => Object.keys(s.follow).some((name) => name.startsWith('figures'))),
    'the stream of the whole page',
  );
  const since = '2026-01-01T00:00:00Z';
  const common = { broker: 'mqtt://broker', protocol: '5', since, messages: 0, rejected: 0 };
  const bridges = [
    {
      ...common,
      name: 'plant',
      state: 'connected',
      messages: 12,
      rejected: 1,
      lastRejection: 'topic: <img src=x>',
      collidingTopics: ['d/a/state', 'd/b/state'],
    },
    { ...common, name: 'shelly', protocol: '3.1.1', state: 'standby', activeNode: 'b' },
    { ...common, name: 'zigbee', state: 'disconnected', cause: 'connection refused' },
  ];
  stream.send('hub', {
    status: {
      version: '1',
      node: 'a',
      hub: 'h',
      started: since,
      hostnames: ['localhost'],
      listeners: {},
      bridges,
    },
    statistics: { devices: 0, enabled: 0, disabled: 0, connected: 0 },
    pipelines: [],
    health: {
      status: 'degraded',
      components: [{ name: 'bridge zigbee', state: 'unavailable', cause: 'connection refused' }],
    },
  });
  const rows = page.locator('[aria-label=Bridges] li');
  await rows.nth(2).waitFor();
  const [plant, shelly, zigbee] = await rows.allTextContents();
  match(plant, /^plant.*Connected.*12 messages stored, 1 rejected.*Last rejection: topic: <img/s);
  match(plant, /share a field: d\/a\/state, d\/b\/state.*distinct_fields/s);
  match(shelly, /^shelly.*Standby.*MQTT 3\.1\.1.*Node b runs this bridge/s);
  match(zigbee, /^zigbee.*Disconnected.*connection refused/s);
  equal(await page.locator('main img').count(), 0);
  await accessible(page);
});
