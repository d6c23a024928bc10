// The Certificates screen, and the certificate on a device's page.
import { deepEqual, match } from 'node:assert/strict';
import { accessible, go, test, visit } from '../console.js';
import { eventually } from '../mock.js';
import { own } from '../own.js';

const csr = `-----BEGIN CERTIFICATE REQUEST-----
MIGOMEICAQAwDzENMAsGA1UECgwEdGVzdDAqMAUGAytlcAMhAKeO5MuDSgK9udpi
IZvrLHOtueH7vzvEERaVZ6VcTINCoAAwBQYDK2VwA0EARq6WsN7WWLAxrzE/Nfl3
WAxlkzjUWN+U+del/KdpKV+ucRqwLnRupGSdBTs6FdNs7LmtgO5rBUMUIbK6yHrn
Bw==
-----END CERTIFICATE REQUEST-----`;

test('an admin creates and rotates the CA, and revokes a certificate that expires soon', async (t) => {
  const n = await own(t); // a CA cannot be deleted
  const page = await visit('#/certificates', {}, n);
  const press = (name, within = page) => within.getByRole('button', { name, exact: true }).click();
  const dialog = page.locator('dialog.confirm');
  const rows = (name) => page.getByRole('region', { name }).locator('tbody tr');
  const devices = (...want) =>
    eventually(async () =>
      deepEqual(await rows('Issued certificates').locator('a').allTextContents(), want),
    );

  await press('Create CA');
  await page.getByLabel('Kind of CA').selectOption('company');
  await page.getByRole('textbox', { name: 'Certificate' }).fill('not a certificate');
  await page.getByLabel('Private key').fill('not a key');
  await press('Create');
  await page.getByRole('alert').getByText('contains no certificate').waitFor();
  await accessible(page);
  await page.getByLabel('Kind of CA').selectOption('hub');
  await press('Create');
  await rows('CA for devices').getByText('Issuing').waitFor();

  for (const [id, validity] of Object.entries({ soon: '5d', later: '90d' })) {
    await n.call('PUT', `devices/${id}`, {});
    await n.call('POST', `devices/${id}/certificate`, { csr, validity });
  }
  await devices('soon');
  await press('Rotate CA');
  await press('Rotate');
  await press('Rotate CA', dialog);
  await eventually(async () =>
    match((await rows('CA for devices').allTextContents()).join(), /Issuing.*0,.*Retired.*2$/),
  );
  await page.getByRole('link', { name: 'All', exact: true }).click();
  await devices('soon', 'later');
  await accessible(page);

  await press('Revoke: soon');
  await dialog.getByRole('textbox').fill('soon');
  await press('Revoke', dialog);
  await devices('later');
  await page.getByRole('link', { name: 'Revoked', exact: true }).click();
  await devices('soon');

  await page.getByRole('link', { name: 'soon', exact: true }).click();
  const panel = page.getByRole('region', { name: 'Certificate', exact: true });
  await press('Lift revocation: soon', panel);
  await press('Lift revocation', dialog);
  await panel.waitFor({ state: 'detached' });
  const { serial } = await n.call('POST', 'devices/soon/certificate', { csr });
  await page.reload();
  await panel.getByText(serial).waitFor();
  await accessible(page);

  await go(page, '#/audit');
  for (const action of [
    'got a certificate for later',
    'rotated device-ca/',
    'revoked the certificates of soon',
    'lifted the revocation of soon',
  ])
    await page.getByRole('row', { name: `admin ${action}` }).waitFor();
});
