'use strict';
// S10: imports and exports through blobs.
const assert = require('node:assert/strict');
const { BlobServiceClient, ContainerSASPermissions } = require('@azure/storage-blob');
const { collect } = require('../collect.js');
const { main, fresh, until } = require('../hub.js');

const { rows, row } = collect();

/** A new container on the hub, and its address with a SAS. */
async function container() {
  const account = BlobServiceClient.fromConnectionString((await main.admin('GET', '/connection-string?files=true')).connectionString);
  const client = account.getContainerClient(fresh('s10'));
  await client.create();
  const uri = await client.generateSasUrl({ permissions: ContainerSASPermissions.parse('racwdl'), expiresOn: new Date(Date.now() + 3600e3) });
  return { client, uri };
}

/** Waits until a job that was created has ended well. */
async function completed(registry, { jobId, status }) {
  assert.equal(status, 'enqueued');
  const job = await until(`job ${jobId} ends`, async () => {
    const now = await registry.getJob(jobId);
    return ['completed', 'failed', 'cancelled'].includes(now.status) && now;
  });
  assert.equal(job.status, 'completed', job.failureReason);
  assert.equal(job.progress, 100);
  assert.ok((await registry.listJobs()).responseBody.some((j) => j.jobId === jobId));
}

const text = async (client, blob) => (await client.getBlobClient(blob).downloadToBuffer()).toString();

row('S10', 'exportDevicesToBlob, and importDevicesFromBlob of what it wrote', async () => {
  const r = await main.registry();
  const { client, uri } = await container();
  const deviceId = fresh('s10');
  const made = (await r.create({ deviceId })).responseBody;
  await r.updateTwin(deviceId, { tags: { floor: 3 }, properties: { desired: { rate: 5 } } }, '*');
  await completed(r, await r.exportDevicesToBlob(uri, false));
  const lines = (await text(client, 'devices.txt')).split('\r\n');
  assert.equal(lines.pop(), '');
  const line = lines.find((l) => JSON.parse(l).id === deviceId);
  assert.deepEqual(JSON.parse(line).authentication.symmetricKey, made.authentication.symmetricKey);

  await r.delete(deviceId);
  const refused = JSON.stringify({ id: fresh('s10-none'), importMode: 'update' });
  const upload = `${line}\r\n${refused}\r\n`;
  await client.getBlockBlobClient('devices.txt').upload(upload, Buffer.byteLength(upload));
  await completed(r, await r.importDevicesFromBlob(uri, uri));
  const again = (await r.get(deviceId)).responseBody;
  assert.deepEqual(again.authentication.symmetricKey, made.authentication.symmetricKey);
  const twin = (await r.getTwin(deviceId)).responseBody;
  assert.equal(twin.tags.floor, 3);
  assert.equal(twin.properties.desired.rate, 5);
  const errors = (await text(client, 'importErrors.log')).trim().split('\r\n').map(JSON.parse);
  assert.deepEqual(errors.map((e) => [e.line, e.errorCode]), [[2, 404001]]);

  await completed(r, await r.exportDevicesToBlob(uri, true));
  const bare = (await text(client, 'devices.txt')).split('\r\n').find((l) => l.includes(`"${deviceId}"`));
  assert.equal(JSON.parse(bare).authentication.symmetricKey.primaryKey, null);
  await r.delete(deviceId);
  await client.delete();
});

row('S10', 'an export that is imported again restores a device that exists', async () => {
  const r = await main.registry();
  const { client, uri } = await container();
  const deviceId = fresh('s10-restored');
  await r.create({ deviceId });
  await r.addModule({ deviceId, moduleId: 'm1' });
  await r.updateTwin(deviceId, { tags: { floor: 3 }, properties: { desired: { rate: 5 } } }, '*');
  await completed(r, await r.exportDevicesToBlob(uri, false));
  const lines = (await text(client, 'devices.txt')).split('\r\n').filter((l) => l.includes(`"${deviceId}"`));
  // The class ExportImportDevice of the .NET SDK requires a status in every line.
  assert.deepEqual(lines.map((l) => JSON.parse(l).status), ['enabled', 'enabled']);

  await r.update({ deviceId, status: 'disabled' });
  await r.updateTwin(deviceId, { tags: { floor: 4, wing: 'b' }, properties: { desired: { rate: null } } }, '*');
  const upload = lines.join('\r\n');
  await client.getBlockBlobClient('devices.txt').upload(upload, Buffer.byteLength(upload));
  await completed(r, await r.importDevicesFromBlob(uri, uri));
  assert.equal(await text(client, 'importErrors.log'), '');
  const twin = (await r.getTwin(deviceId)).responseBody;
  assert.deepEqual([twin.status, twin.tags, twin.properties.desired.rate], ['enabled', { floor: 3 }, 5]);
  await r.delete(deviceId);
  await client.delete();
});

row('S10', 'a job that has ended can not be cancelled, an unknown one not be found', async () => {
  const r = await main.registry();
  const { client, uri } = await container();
  const job = await r.exportDevicesToBlob(uri, true);
  await completed(r, job);
  await assert.rejects(r.cancelJob(job.jobId), { name: 'ArgumentError' });
  await assert.rejects(r.getJob('none'), /Not found/);
  await client.delete();
});

module.exports = rows;
