'use strict';
// Storage clients lease, copy, move, verify and delete blobs in the hub's blob storage.
const assert = require('node:assert/strict');
const { execFile, spawnSync } = require('node:child_process');
const { randomBytes } = require('node:crypto');
const { devNull } = require('node:os');
const { buffer } = require('node:stream/consumers');
const { before, test } = require('node:test');
const { promisify } = require('node:util');
const {
  BlobSASPermissions,
  BlobServiceClient,
  ContainerClient,
  ContainerSASPermissions,
} = require('@azure/storage-blob');
const { fresh, main } = require('./hub.js');

/** @type {ContainerClient} */
let container;
/** @type {BlobServiceClient} */
let service;

before(async () => {
  const connectionString = (await main.gemello('connection-string', '--files')).trim();
  service = BlobServiceClient.fromConnectionString(connectionString);
  container = service.getContainerClient(fresh('storage'));
  await container.create();
});

/**
 * Creates a blob and returns its client.
 * @param {string} name
 * @param {Buffer} content
 * @param {Record<string, string>} [metadata]
 */
async function upload(name, content, metadata) {
  const blob = container.getBlockBlobClient(name);
  await blob.uploadData(content, { metadata });
  return blob;
}

test('a lease keeps other writers out until it is broken', async () => {
  const blob = await upload('leases/$Default/0', Buffer.from('{}'));
  const lease = blob.getBlobLeaseClient();
  await lease.acquireLease(-1);
  const conditions = { leaseId: lease.leaseId };
  await assert.rejects(blob.getBlobLeaseClient().acquireLease(15), { code: 'LeaseAlreadyPresent' });
  await assert.rejects(blob.delete(), { code: 'LeaseIdMissing' });
  await blob.setMetadata({ OWNINGHOST: 'host-1' }, { conditions });

  const listing = container.listBlobsFlat({ prefix: 'leases/', includeMetadata: true });
  const { metadata, properties } = (await listing.next()).value;
  assert.deepEqual(metadata, { OWNINGHOST: 'host-1' });
  assert.deepEqual([properties.leaseState, properties.leaseDuration], ['leased', 'infinite']);

  assert.equal((await blob.getBlobLeaseClient().breakLease(0)).leaseTime, 0);
  await assert.rejects(blob.upload('x', 1, { conditions }), { code: 'LeaseLost' });
  await blob.delete();
});

test('each copy operation of the SDK copies a blob of the hub', async () => {
  const content = randomBytes(100_000);
  const source = await upload('copies/a b+ü.bin', content);
  const url = await source.generateSasUrl({
    permissions: BlobSASPermissions.parse('r'),
    expiresOn: new Date(Date.now() + 3600_000),
  });
  const copies = [0, 1, 2, 3].map((n) => container.getBlockBlobClient(`copies/${n}`));
  const poller = await copies[0].beginCopyFromURL(source.url);
  assert.equal((await poller.pollUntilDone()).copyStatus, 'success');
  await copies[1].syncCopyFromURL(url);
  await copies[2].syncUploadFromURL(url);
  await copies[3].stageBlockFromURL('AAAA', url, 0, 60_000);
  await copies[3].stageBlockFromURL('AAAB', url, 60_000, 40_000);
  await copies[3].commitBlockList(['AAAA', 'AAAB']);
  for (const copy of copies) assert.ok(content.equals(await copy.downloadToBuffer()), copy.name);
});

test('a batch deletes blobs and reports the result for each blob', async () => {
  const url = await container.generateSasUrl({
    permissions: ContainerSASPermissions.parse('d'),
    expiresOn: new Date(Date.now() + 3600_000),
  });
  const leased = await upload('batch/leased', Buffer.from('x'));
  await leased.getBlobLeaseClient().acquireLease(-1);
  const withSas = new ContainerClient(url);
  for (const [scope, owner] of [
    [service, container],
    [container, container],
    [withSas, withSas],
  ]) {
    const blob = await upload('batch/a b+ü', Buffer.from('x'));
    const blobs = [blob.name, leased.name, 'batch/missing'].map((n) => owner.getBlobClient(n));
    const result = await scope.getBlobBatchClient().deleteBlobs(blobs);
    assert.deepEqual(
      result.subResponses.map((r) => r.errorCode ?? r.status),
      [202, 'LeaseIdMissing', 'BlobNotFound'],
    );
    assert.deepEqual([await blob.exists(), await leased.exists()], [false, true]);
  }
  await assert.rejects(service.getBlobBatchClient().setBlobsAccessTier([leased], 'Cool'), {
    code: 'NotImplemented',
    message: /Set Blob Tier/,
  });
});

test('uploads and downloads are verified with CRC64', async () => {
  const options = { contentChecksumAlgorithm: 'StorageCrc64' };
  const content = randomBytes((4 << 20) + 1000); // two segments
  const whole = container.getBlockBlobClient('crc64/whole');
  await whole.upload(content, content.length, options);
  const blocks = container.getBlockBlobClient('crc64/blocks');
  await blocks.stageBlock('AAAA', content, content.length, options);
  await blocks.commitBlockList(['AAAA']);
  for (const blob of [whole, blocks]) {
    assert.ok(content.equals(await blob.downloadToBuffer()), blob.name);
  }

  const download = async (blob, offset, count) =>
    buffer((await blob.download(offset, count, options)).readableStreamBody);
  assert.ok(content.equals(await download(whole, 0)));
  assert.deepEqual(await download(whole, 10, 20), content.subarray(10, 30));
  assert.equal((await download(await upload('crc64/empty', Buffer.alloc(0)), 0)).length, 0);
});

const skip = Boolean(spawnSync('rclone', ['version']).error) && 'rclone is not installed';

test('rclone moves files inside a container', { skip }, async () => {
  const files = { 'empty.txt': Buffer.alloc(0), 'a b+c/100%.bin': randomBytes(3 << 20) };
  for (const [name, content] of Object.entries(files)) await upload(`in/${name}`, content);
  const env = {
    ...process.env,
    RCLONE_CONFIG: devNull,
    RCLONE_CA_CERT: main.info().ca,
    RCLONE_CONFIG_HUB_TYPE: 'azureblob',
    RCLONE_CONFIG_HUB_SAS_URL: await container.generateSasUrl({
      permissions: ContainerSASPermissions.parse('rcwdl'),
      expiresOn: new Date(Date.now() + 3600_000),
    }),
  };
  const folder = `hub:${container.containerName}`;
  const args = ['move', '--verbose', `${folder}/in`, `${folder}/out`];
  const { stderr } = await promisify(execFile)('rclone', args, { env });
  assert.match(stderr, /server-side copy/);
  for (const [name, content] of Object.entries(files)) {
    assert.ok(
      content.equals(await container.getBlobClient(`out/${name}`).downloadToBuffer()),
      name,
    );
    assert.equal(await container.getBlobClient(`in/${name}`).exists(), false, name);
  }
});
