// Imports the rows of a CSV file of devices, as `gemello device import` does. That avoids the import route,
// whose updates replace the whole identity, and would thus enable a disabled device.

import { Failure, call, get, path } from '../base/api.js';
import { leaves, read, same } from './devices-fields.js';

/** @typedef {import('../api').DeviceSheetRow} Row */
/** @typedef {{ line: number, deviceId?: string, message: string }} Refusal */
/**
 * @typedef {object} Report
 * @property {number} imported
 * @property {number} unchanged
 * @property {number} failed
 * @property {Refusal[]} refused
 * @property {[id: string, key: string][]} [keys]
 */
/** @typedef {{ changed?: boolean, refusal?: string, device?: any }} Outcome */

/** How many rows are sent at the same time. A browser has only six connections, and one is the live stream. */
const BATCH = 4;

/** Reports whether a patch would change a document. @param {unknown} document @param {unknown} patch */
const differs = (document, patch) =>
  leaves(patch).some(({ path: names, value }) => !same(read(document, names), value));

/** @param {any} document @param {Record<string, any>} patch @returns {Record<string, any>} */
function patched(document, patch) {
  const changes = Object.entries(patch).map(([name, value]) => [
    name,
    typeof value === 'object' ? patched(document?.[name], value) : value,
  ]);
  return { ...document, ...Object.fromEntries(changes) };
}

/** Compares a row with its existing device. @param {Row} row @param {any} device @param {boolean} update @param {AbortSignal} signal @returns {Promise<Outcome>} */
async function compare({ deviceId, identity, twin }, device, update, signal) {
  const [devicePath, twinPath] = [path`devices/${deviceId}`, path`twins/${deviceId}`];
  const identityDiffers = differs(device, identity);
  const twinDiffers = differs(await get(twinPath, { signal }), twin);

  const changed = identityDiffers || twinDiffers;
  if (changed && !update)
    return { refusal: 'the device exists with other values; to replace them, choose --update' };
  if (identity.authentication && device.authentication.type !== 'sas')
    return { refusal: 'the device does not sign in with keys; leave its keys empty' };

  const replacement = {
    body: patched(device, identity),
    headers: { 'if-match': `"${device.etag}"` },
  };
  const stored = identityDiffers
    ? await call('PUT', devicePath, { ...replacement, signal })
    : device;
  if (twinDiffers) await call('PATCH', twinPath, { body: twin, signal });
  return { changed, device: stored };
}

/** Throws if a failure is not the row's fault. @param {Row} row @param {boolean} update @param {AbortSignal} signal @returns {Promise<Outcome>} */
async function send(row, update, signal) {
  if (row.error) return { refusal: row.error };

  const initialTwin = Object.keys(row.twin).length ? row.twin : undefined;
  const creation = { body: { ...row.identity, initialTwin }, headers: { 'if-none-match': '*' } };
  try {
    const to = path`devices/${row.deviceId}`;
    // Trying to create an existing device would leave a refusal among its events.
    const existing = await get(to, { signal, also: 404 });
    if (!existing.error) return await compare(row, existing, update, signal);
    return { changed: true, device: await call('PUT', to, { ...creation, signal }) };
  } catch (e) {
    const isRefusal = e instanceof Failure && ([400, 413].includes(e.status) || e.code === 'Path');
    if (!isRefusal) throw e;
    return { refusal: e.message };
  }
}

/**
 * @param {Row[]} rows
 * @param {{ update: boolean, signal: AbortSignal, progress: (report: Report) => void }} o
 */
export async function importRows(rows, { update, signal, progress }) {
  /** @type {Required<Report>} */
  const report = { imported: 0, unchanged: 0, failed: 0, refused: [], keys: [] };

  for (let first = 0; first < rows.length; first += BATCH) {
    const batch = rows.slice(first, first + BATCH);
    const outcomes = await Promise.all(batch.map((row) => send(row, update, signal)));

    for (const [i, { changed, refusal, device }] of outcomes.entries()) {
      const { line, deviceId } = batch[i];
      if (refusal) report.failed = report.refused.push({ line, deviceId, message: refusal });
      else if (changed) report.imported++;
      else report.unchanged++;

      const key = device?.authentication?.symmetricKey?.primaryKey;
      if (key) report.keys.push([deviceId, key]);
    }
    progress(report);
  }
}
