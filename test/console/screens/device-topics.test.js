// Messages and method calls on a device's own MQTT topics.
import { deepEqual, equal } from 'node:assert/strict';
import { after } from 'node:test';
import { call, test, visit } from '../console.js';

const id = `topics-${process.pid}`;
after(() => call('DELETE', `devices/${id}`));

test('the forms send MQTT topics, and the queue says why a message waits', async () => {
  await call('PUT', `devices/${id}`, {});
  const page = await visit(`#/devices/${id}`);
  /** @type {any[]} */
  const sent = [];
  const queued = {
    sequenceNumber: 7,
    state: 'enqueued',
    enqueued: new Date().toISOString(),
    mqttTopic: 'cmnd/POWER',
    waitReason: 'the device is not connected',
  };
  await page.route(`**/${id}/commands`, (route) => {
    if (route.request().method() === 'GET') {
      return route.fulfill({ json: { commands: sent.length > 0 ? [queued] : [] } });
    }
    sent.push(route.request().postDataJSON());
    return route.fulfill({ status: 201, json: { sequenceNumber: 7 } });
  });
  await page.route(`**/${id}/methods`, (route) => {
    sent.push(route.request().postDataJSON());
    return route.fulfill({ json: { status: 200, payload: 'switched' } });
  });

  await page.locator('.commands summary').click();
  await page.getByLabel('MQTT topic', { exact: true }).fill('cmnd/POWER');
  await page.getByRole('button', { name: 'Send message' }).click();
  await page.getByText('Queued: the device is not connected').waitFor();
  equal(sent[0].mqttTopic, 'cmnd/POWER');

  await page.locator('.methods summary').click();
  await page.getByLabel('Request topic').fill('cmnd/POWER');
  await page.getByLabel('Response topic').fill('stat/POWER');
  await page.getByLabel('Payload (text)').fill('TOGGLE');
  await page.getByRole('button', { name: 'Invoke method' }).click();
  await page.getByRole('status').getByText('switched').waitFor();
  deepEqual(sent[1], {
    mqttTopic: 'cmnd/POWER',
    mqttResponseTopic: 'stat/POWER',
    payload: 'TOGGLE',
    responseTimeoutInSeconds: 30,
  });
});
