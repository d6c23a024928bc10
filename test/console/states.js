// States of a node that its users have to find and understand, made over the interfaces that
// devices, services and Kafka clients use: a device that lags, one that is refused, late records, a pipeline
// whose topic is gone.
import { createHmac } from 'node:crypto';
import { request } from 'node:https';
import { connect } from 'node:net';
import { call, node } from './console.js';
import { until } from './mock.js';

/** Sends a message as a device does; without a key of its own, with that of the hub. Gives the status.
 * @param {string} id @param {unknown} body as JSON; a string as it is @param {string} [key] @param {any} [to] a node of own.js @returns {Promise<number>} */
export async function send(id, body, key, to) {
  const info = to?.info ?? node, host = info.hostnames[0], [address, port] = info.listen.https[0].split(':'), resource = encodeURIComponent(`${host}/devices/${id}`), expiry = Math.floor(Date.now() / 1000) + 3600;
  const secret = key ?? (await call('GET', `devices/${id}`, undefined, to)).authentication.symmetricKey.primaryKey;
  const signed = encodeURIComponent(createHmac('sha256', Buffer.from(secret, 'base64')).update(`${resource}\n${expiry}`).digest('base64'));
  return new Promise((resolve, reject) => request({
    host: address, port, method: 'POST', path: `/devices/${id}/messages/events?api-version=2021-04-12`, rejectUnauthorized: false,
    headers: { authorization: `SharedAccessSignature sr=${resource}&sig=${signed}&se=${expiry}`, 'content-type': 'application/json', 'iothub-contenttype': 'application/json', 'iothub-contentencoding': 'utf-8' },
  }, (/** @type {any} */ r) => { r.resume(); resolve(r.statusCode); }).on('error', reject).end(typeof body === 'string' ? body : JSON.stringify(body)));
}

/** Deletes a topic as any Kafka client may. @param {string} name @returns {Promise<void>} */
export function deleteTopic(name) {
  const text = (/** @type {string} */ s) => { const b = Buffer.from(s), n = Buffer.alloc(2); n.writeInt16BE(b.length); return Buffer.concat([n, b]); };
  const int = (/** @type {number} */ n) => { const b = Buffer.alloc(4); b.writeInt32BE(n); return b; };
  // DeleteTopics, version 1: the topics, and how long to wait.
  const ask = Buffer.concat([Buffer.from([0, 20, 0, 1]), int(1), text('test'), int(1), text(name), int(5000)]);
  const [host, port] = node.kafka[0].split(':');
  return new Promise((resolve, reject) => {
    const s = connect({ host, port: Number(port) }, () => s.write(Buffer.concat([int(ask.length), ask])));
    s.on('error', reject);
    s.once('data', (/** @type {Buffer} */ answer) => {
      s.end();
      const error = answer.readInt16BE(answer.length - 2);
      if (error) reject(new Error(`delete topic ${name}: error ${error}`));
      else resolve();
    });
  });
}

/** A device that was told something and hasn’t reported it. @param {string} id */
export async function lagging(id) {
  await call('PUT', `devices/${id}`, {});
  await call('PATCH', `twins/${id}`, { tags: { site: 'turin' }, properties: { desired: { interval: 5 } } });
}

/** A device that has another key than the hub. @param {string} id */
export async function refused(id) {
  await call('PUT', `devices/${id}`, {});
  const status = await send(id, {}, Buffer.from('another key').toString('base64'));
  if (status !== 401) throw new Error(`a wrong key was answered with ${status}`);
}

/** A pipeline by the devices’ own time, which puts late records aside, and one that came 90 s late.
 * @param {string} name of the pipeline @param {string} id of the device */
export async function late(name, id) {
  await call('PUT', `pipelines/${name}`, {
    query: `SELECT deviceId, COUNT(*) AS n, System.Timestamp() AS windowEnd INTO [${name}] FROM devices TIMESTAMP BY time GROUP BY deviceId, TumblingWindow(second, 10)`,
    late: '5s', onLate: 'side_output',
  });
  await call('PUT', `devices/${id}`, {});
  await until(async () => (await call('GET', `pipelines/${name}`)).state === 'running', `${name} runs`);
  const status = await send(id, { time: new Date(Date.now() - 90_000).toISOString(), temperature: 21.5 });
  if (status !== 204) throw new Error(`a message was answered with ${status}`);
}

/** A pipeline whose topic was deleted, so that nobody takes its rows. @param {string} name of both */
export async function suspended(name) {
  await call('PUT', `pipelines/${name}`, { query: `SELECT deviceId, temperature INTO [${name}] FROM devices` });
  await until(async () => (await call('GET', 'topics')).topics.some((/** @type {any} */ t) => t.topic === name && t.records > 0), `rows of ${name}`);
  await deleteTopic(name);
  await until(async () => (await call('GET', `pipelines/${name}`)).state === 'suspended', `${name} is suspended`);
}

/** Every screen with the address that shows it, when the states above and those of `seed` are there. */
export const screens = {
  overview: 'overview', devices: 'devices', device: 'devices/demo-0007', lagging: 'devices/press-7', types: 'types', imports: 'imports', 'import-readings': 'imports/readings', telemetry: 'telemetry',
  alarms: 'alarms', alarm: 'alarms?rule=overheated&key=press-8', 'alarm-timeline': 'alarms/timeline', 'alarm-rules': 'alarms/rules', 'new-alarm-rule': 'alarms/rules?do=create',
  pipelines: 'pipelines', pipeline: 'pipelines/temperature', editor: 'pipelines/temperature?do=edit', suspended: 'pipelines/plant',
  groups: 'provisioning', 'new-enrollment': 'provisioning/enrollments?do=create', registrations: 'provisioning/registrations',
  attempts: 'provisioning/refused', 'device-code': 'provisioning/code', 'linked-hubs': 'provisioning/hubs',
  results: 'results', result: 'results/temperature', 'result-records': 'results/temperature/records', 'telemetry-chart': 'telemetry/chart',
  sql: 'sql?query=SELECT TOP 10 deviceId, MAX(temperature) AS highest FROM devices GROUP BY deviceId ORDER BY highest DESC',
  mqtt: 'mqtt', dashboards: 'dashboards', dashboard: 'dashboards/fleet', 'edit-dashboard': 'dashboards/fleet?do=edit',
  topics: 'topics', topic: 'topics/temperature', jobs: 'jobs', job: 'jobs/reboot-turin', 'new-job': "jobs?do=create&type=twin&where=tags.site = 'turin'",
  campaigns: 'updates', 'new-campaign': 'updates/campaigns?do=create', images: 'updates/images', 'new-image': 'updates/images?do=add',
  routes: 'routes', webhooks: 'webhooks', sinks: 'sinks', 'new-sink': 'sinks?do=create', users: 'users', files: 'files', nodes: 'nodes', access: 'access', certificates: 'certificates', audit: 'audit', metrics: 'metrics', pools: 'pools', 'dead-letters': 'dead-letters',
};

/** A hub as its users have it after some weeks: changes, a job, a configuration, routes, and something wrong in each place. */
export async function seed() {
  await call('PATCH', 'twins/demo-0007', { properties: { desired: { interval: 5, heating: { on: true, target: 21.5 } } } });
  await lagging('press-7');
  await refused('press-9');
  await late('by-event', 'press-8');
  await call('PATCH', 'twins/press-8', { tags: { label: 'Hydraulic press, hall 2' } });
  await suspended('plant');
  await call('PATCH', 'routing', { fallback: true, routes: [{ name: 'hot', source: 'DeviceMessages', condition: '$body.temperature > 24', endpoints: ['topic:hot'], enabled: true }] });
  await call('PUT', 'configurations/pace', { priority: 10, targetCondition: "tags.site = 'rome'", content: { deviceContent: { 'properties.desired.pace': 2 } } });
  await call('PUT', 'jobs/reboot-turin', { type: 'scheduleDeviceMethod', cloudToDeviceMethod: { methodName: 'reboot', payload: { delay: 5 } }, queryCondition: "tags.site = 'turin'", startTime: new Date().toISOString(), maxExecutionTimeInSeconds: 120 });
  await call('PUT', 'sinks/history', { topic: 'temperature', files: 'history' });
  for (const to of ['enrollments/lamp-1', 'enrollment-groups/lamps']) await call('PUT', to, { attestation: { type: 'symmetricKey' } });
  await call('PUT', 'updates/board/2.0', 'firmware');
  await call('PUT', 'campaigns/board-2', { update: 'board:2.0', where: "tags.site = 'rome'" });
  await call('POST', 'users', { name: 'ana', role: 'viewer', topics: ['temperature'] });
  await call('PUT', 'alarm-rules/overheated', { when: 'oil > 90', clear: 'oil < 80', severity: 'critical', description: 'The oil is too hot. Stop the press, and check its cooling.' });
  await call('PUT', 'alarm-rules/silent', { silent: '1s', devices: "STARTSWITH(deviceId, 'press-')", severity: 'minor' });
  for (const oil of [93.5, 71, 96.2]) await send('press-8', { oil });
  await until(async () => (await call('GET', 'alarms?rule=silent&device=press-7')).total, 'the alarm of press-7');
  await call('POST', 'alarms/acknowledge', { rule: 'silent', key: 'press-7', note: 'Technician on the way' });
  await call('POST', 'alarms/mute', { rule: 'silent', key: 'press-7', for: '2h' });
  await send('press-8', '{"temperature":');
}

/** Waits until a screen has painted what it asked for, or the header says why it can't. @param {import('playwright-core').Page} page */
export async function settled(page) {
  const done = () => page.evaluate(() => document.querySelector('main h1, main .problem') && (!document.querySelector('main .waiting') || document.querySelector('.notice')));
  await until(done, 'the screen').catch(async () => { throw new Error(`it still says “${await page.locator('main').innerText()}”`); });
}
