// Images and campaigns, from the upload of a signed image to a campaign that halts.
import { deepEqual, equal } from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { createHash, generateKeyPairSync, sign } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { accessible, call, go, stranger, test, visit } from '../console.js';
import { eventually, until } from '../mock.js';
import { own } from '../own.js';
import { signIn } from '../users.js';

const IMAGE = Buffer.from([0, 255, 254, 13, 10, ...Buffer.from('firmware'.repeat(1000))]);

const file = (name, buffer) => ({ name, buffer, mimeType: 'application/octet-stream' });
const click = (page, name) => page.getByRole('button', { name, exact: true }).click();
const shows = (page, selector, hasText) => page.locator(selector, { hasText }).first().waitFor();
const texts = (page, selector, want) =>
  eventually(async () => deepEqual(await page.locator(selector).allTextContents(), want));
const status = (page, want) => texts(page, '[aria-label="Campaign"] h2 .status', [want]);

/** Opens the upload form from the list of images, and fills it except for the signature. */
async function fillUpload(page, name, version) {
  await page.getByRole('link', { name: 'Upload image' }).click();
  await page.getByLabel('Name', { exact: true }).fill(name);
  await page.getByLabel('Version', { exact: true }).fill(version);
  await page.getByLabel('Image file').setInputFiles(file('board.swu', IMAGE));
}

/** Types a text into the open dialog, and confirms. */
async function confirmWith(page, text) {
  await page.fill('dialog input', text);
  await page.keyboard.press('Enter');
}

/** Starts a node that requires signatures, with 30 devices of which 3 in 10 fail to update. */
async function startFleet(t, publicKey) {
  const dir = mkdtempSync(join(tmpdir(), 'console-'));
  t.after(() => rmSync(dir, { recursive: true, force: true }));
  const signers = join(dir, 'signers.pem');
  writeFileSync(signers, publicKey.export({ type: 'spki', format: 'pem' }));
  const hub = await own(t, { args: ['--updates.signers', signers] });
  const { data } = await hub.call('GET', 'status');
  const args = ['simulate', '--data', data, '--devices', '30', '--fail-updates', '30'];
  const fleet = spawn(process.env.GEMELLO ?? 'gemello', args, { stdio: 'ignore' });
  const ended = once(fleet, 'exit');
  t.after(() => (fleet.kill('SIGKILL'), ended));
  return hub;
}

test('an unsigned image is shown as not checked, and can be deleted', async () => {
  const page = await visit('#/updates/images');
  await fillUpload(page, 'unsigned', '1.0+a');
  await click(page, 'Upload');
  await shows(page, 'tr:has-text("unsigned:1.0+a")', 'Not checked by the hub');
  await page.getByRole('link', { name: 'unsigned:1.0+a' }).click();
  await shows(page, '.facts', createHash('sha256').update(IMAGE).digest('hex'));
  await click(page, 'Delete image');
  await confirmWith(page, 'unsigned:1.0+a');
  await shows(page, '.empty', 'There are no images yet');
  deepEqual((await call('GET', 'updates')).updates, []);
});

test('a campaign with a bad version halts, and an operator steers it', async (t) => {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const hub = await startFleet(t, publicKey);
  const page = await visit('#/updates/images', {}, hub);

  // The console refuses a private key, and the hub refuses the signature of other content.
  await fillUpload(page, 'board', '2.0');
  const upload = async (signature) => {
    await page.getByLabel('Signature file').setInputFiles(file('board.sig', signature));
    await click(page, 'Upload');
  };
  await upload(Buffer.from(privateKey.export({ type: 'pkcs8', format: 'pem' })));
  await shows(page, '.problem', 'board.sig is not a signature');
  await upload(sign('sha256', Buffer.from('other content'), privateKey));
  await shows(page, '.problem[data-status]', 'signature');
  await upload(sign('sha256', IMAGE, privateKey));
  await shows(page, 'tr:has-text("board:2.0")', /Checked by the hub/);

  const query = "SELECT COUNT() AS n FROM devices WHERE connectionState = 'Connected'";
  await until(async () => (await hub.call('POST', 'query', { query }))[0]?.n === 30, 'the devices');
  await page.getByRole('link', { name: 'board:2.0' }).click();
  await page.getByRole('link', { name: 'New campaign' }).click();
  await page.getByLabel('Campaign ID').fill('spring');
  await page.getByLabel('Target condition').fill('*');
  await page.getByLabel('Stages', { exact: true }).fill('10,5');
  await shows(page, '.plan .problem', 'stage');
  await page.getByLabel('Stages', { exact: true }).fill('10,50%,100%');
  await texts(page, '.plan td:nth-child(2)', ['10', '5', '15']);
  await accessible(page);
  await click(page, 'Start campaign');

  const stages = '.stages small';
  await status(page, 'Halted');
  await shows(page, '.halted [role="alert"]', /failed/);
  await texts(page, stages, [
    '10 devices: 7 succeeded, 3 failed',
    '5 devices: 5 waiting',
    '15 devices: 15 waiting',
  ]);
  await texts(page, '.failure b', ['3']);
  await click(page, 'Failed 3');
  await texts(page, '[aria-label="Devices"] td .status', ['Failed', 'Failed', 'Failed']);
  await accessible(page);

  // A viewer sees the same campaign without its controls, and the offer on a device's page.
  const viewer = await stranger('#/updates/campaigns/spring?status=failed', {
    from: hub.home,
    width: 390,
  });
  await signIn(viewer, (await hub.call('POST', 'users', { name: 'vera', role: 'viewer' })).secret);
  await status(viewer, 'Halted');
  await shows(viewer, 'td .status', 'Failed');
  await texts(viewer, 'main :is(button:not(.pick), input)', ['Copy', 'Copy']);
  equal(await viewer.evaluate('document.documentElement.scrollWidth'), 390);
  await viewer.locator('[aria-label="Devices"] td a').first().click();
  await shows(viewer, '[aria-label="Update"]', /board:2\.0.*Failed.*spring/);
  equal(await viewer.getByText('out of sync').count(), 0);
  equal(await viewer.evaluate('document.documentElement.scrollWidth'), 390);
  await viewer.close();

  await click(page, 'Resume');
  await shows(page, '.problem[data-status]', 'failed');
  await page.getByLabel('New failure limit').fill('100');
  await click(page, 'Resume');
  await status(page, 'Running');
  await shows(page, '.standing', 'Waiting for');
  await click(page, 'Pause');
  await status(page, 'Paused');
  await click(page, 'Resume');
  await status(page, 'Running');
  await click(page, 'Begin next stage');
  await click(page, 'Begin the stage');
  await shows(page, '.stages [aria-current]', 'Stage 2');
  await click(page, 'Cancel campaign');
  await confirmWith(page, 'spring');
  await status(page, 'Cancelled');
  await shows(page, stages, '15 devices: 15 cancelled');

  await go(page, '#/updates');
  await shows(page, 'tr:has-text("spring")', /Cancelled.*board:2\.0.*2 of 3/);
  await go(page, '#/audit');
  await shows(page, '[role="row"]', 'paused campaigns/spring');
});
