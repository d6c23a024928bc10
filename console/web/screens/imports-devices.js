// The import of devices, from a CSV file or from an export.

import { href } from '../base/address.js';
import { call } from '../base/api.js';
import { count, counted } from '../base/format.js';
import { h } from '../base/nodes.js';
import { command, operand, said, waiting } from '../base/parts.js';
import { may } from '../base/rights.js';
import { read } from './devices-fields.js';
import { formProblem, withLabels } from './form-flags.js';
import { bytesOf, cellText, check, fileField, table, warningList } from './imports-parts.js';
import { importRows } from './imports-rows.js';
import { save } from './shared-download.js';

/** @typedef {import('./imports-rows.js').Report} Report */
/** @typedef {import('../api').DeviceSheet} Sheet */

const LABELS = { '--update': 'Update existing devices' };
const HINT =
  'A CSV file with the column deviceId, or an export of gemello or Azure IoT Hub. Other columns become tags.';

/** The limit of the route that reads a CSV file. An export may be larger. */
const MOST_BYTES = 1 << 20;
const SHOWN_ROWS = 10;
const SHOWN_REFUSALS = 20;

/** Has the node read a file. @param {Blob} bytes @param {AbortSignal} signal @returns {Promise<Sheet>} */
async function readSheet(bytes, signal) {
  if (!bytes.size) throw new Error('The file is empty.');

  const reading = call('POST', 'device-sheet', {
    body: bytes.slice(0, MOST_BYTES),
    reads: true,
    signal,
  });
  if (bytes.size <= MOST_BYTES) return reading;

  // The beginning of a file shows whether it is an export.
  const beginning = await reading.catch(() => null);
  if (beginning?.export) return beginning;
  throw new Error('A CSV file can have 1 MiB here. Split the file, or use gemello device import.');
}

/** @param {string} column such as tags.floor */
function titleOf(column) {
  const [, section, name] = /^(tags|properties\.desired)\.(.*)/s.exec(column) ?? [];
  if (section) return [name, h('small', {}, section === 'tags' ? ' tag' : ' desired')];

  const titles = { deviceId: 'Device', status: 'Status' };
  return (
    read(titles, [column]) ?? (column.endsWith('primaryKey') ? 'Primary key' : 'Secondary key')
  );
}

/** @param {import('../api').DeviceSheetRow} row @param {string} column */
function cellOf({ identity, twin }, column) {
  const value = read({ ...identity, ...twin }, column.split('.'));
  if (column === 'deviceId') return h('code', {}, cellText(value));
  return value && column.startsWith('authentication.') ? '••••••••' : cellText(value);
}

/** @param {import('./imports-rows.js').Refusal[]} refused */
function refusals(refused) {
  if (!refused.length) return null;

  const rows = refused
    .slice(0, SHOWN_REFUSALS)
    .map(({ line, deviceId, message }) => [
      line,
      h('code', {}, deviceId || '–'),
      h('div', { class: 'wide bad' }, withLabels(message, LABELS)),
    ]);
  return table('Rejected lines', ['Line', 'Device', 'Error'], rows);
}

/** @param {string} name @param {unknown[][]} rows */
function saveTable(name, rows) {
  const quoted = (/** @type {unknown} */ cell) => `"${String(cell ?? '').replaceAll('"', '""')}"`;
  save(new Blob(rows.map((row) => `${row.map(quoted).join(',')}\n`)), name);
}

/** @param {Report} report */
function outcome({ imported, unchanged, failed, refused, keys }) {
  const saveKeys = () => saveTable('keys.csv', [['deviceId', 'primaryKey'], ...(keys ?? [])]);
  const saveRefused = () =>
    save(new Blob(refused.map((r) => `${JSON.stringify(r)}\n`)), 'refused.jsonl');
  const words = `Imported ${counted(imported, 'device')}, ${count(unchanged)} unchanged, ${count(failed)} failed.`;

  return h(
    'section',
    { class: 'sheet', 'aria-label': 'Result', key: 'result' },
    h('h2', {}, 'Result'),
    h('p', { class: 'body', role: 'status' }, words),
    refusals(refused),
    h(
      'div',
      { class: 'body next' },
      h('a', { class: 'button', href: href('devices') }, 'View devices'),
      Boolean(keys?.length) && h('button', { type: 'button', click: saveKeys }, 'Download keys'),
      failed > 0 && h('button', { type: 'button', click: saveRefused }, 'Download rejected lines'),
    ),
  );
}

/** Returns an export without a byte order mark. Windows PowerShell saves one as UTF-16. @param {Blob} file */
async function asUTF8(file) {
  const bytes = new Uint8Array(await file.arrayBuffer());
  const mark = bytes.subarray(0, 2).join();
  const encoding = { '255,254': 'utf-16le', '254,255': 'utf-16be' }[mark] ?? 'utf-8';
  return new Blob([new TextDecoder(encoding, { fatal: true }).decode(bytes)]);
}

/** @param {AbortSignal} signal @param {() => void} redraw */
export function devicesSection(signal, redraw) {
  /** @type {{ name?: string, bytes?: Blob, sheet?: Sheet, report?: Report, error?: unknown, busy?: boolean }} */
  let state = {};
  let update = false;

  /** @param {File | undefined} file */
  async function choose(file) {
    // An answer for an earlier file changes only its own state.
    /** @type {typeof state} */
    const mine = { name: file?.name, busy: Boolean(file) };
    state = mine;
    redraw();
    if (!file) return;

    try {
      mine.bytes = await bytesOf(file);
      const sheet = await readSheet(mine.bytes, signal);
      if (sheet.export && !may('import_devices'))
        throw new Error('Only an admin can import an export. You can import a CSV file.');
      mine.sheet = sheet;
    } catch (error) {
      mine.error = error;
    }
    mine.busy = false;
    redraw();
  }

  async function run() {
    const mine = Object.assign(state, { busy: true, error: null, report: undefined });
    /** @param {Report} report */
    function progress(report) {
      Object.assign(mine, { report });
      redraw();
    }
    redraw();

    try {
      const query = { mode: update ? 'createOrUpdate' : '' };
      if (mine.sheet?.export && mine.bytes)
        progress(await call('POST', 'import', { body: await asUTF8(mine.bytes), query }));
      else await importRows(mine.sheet?.rows ?? [], { update, signal, progress });
      said.set('The import has finished');
    } catch (cause) {
      const words = `The import has stopped, and continues if you repeat it: ${Object(cause).message}`;
      Object.assign(mine, { error: new Error(words, { cause }) });
    }
    Object.assign(mine, { busy: false });
    redraw();
  }

  /** @param {Sheet} sheet */
  function preview({ export: isExport, columns = [], rows = [], warnings = [] }) {
    const wrong = rows.flatMap((r) => (r.error ? { ...r, message: r.error } : []));
    const good = rows.filter((r) => !r.error);
    const shown = good.slice(0, SHOWN_ROWS).map((row) => columns.map((c) => cellOf(row, c)));
    const words = isExport
      ? 'The file is an export. With an update, it replaces the keys, status, tags, desired properties and assignments of sensors.'
      : `The file has ${counted(good.length, 'device')}${wrong.length ? `, and ${counted(wrong.length, 'line')} with an error` : ''}.`;
    const action = isExport ? 'Import devices' : `Import ${counted(good.length, 'device')}`;
    const disabled = state.busy || !(isExport || good.length);

    return h(
      'section',
      { class: 'sheet', 'aria-label': 'Preview', key: 'preview' },
      h('h2', {}, 'Preview', good.length > SHOWN_ROWS && h('small', {}, 'The first rows')),
      h('p', { class: 'body' }, words),
      warningList(warnings.map((text) => withLabels(text, LABELS))),
      shown.length > 0 && table('First rows', columns.map(titleOf), shown),
      !state.report && refusals(wrong),
      h(
        'div',
        { class: 'body next' },
        h('button', { type: 'button', class: 'go', disabled, click: run }, action),
        state.busy && !state.report && waiting('Importing'),
        state.busy && state.report && h('small', {}, 'Importing. Keep this page open.'),
      ),
    );
  }

  /** @param {boolean} on */
  function setUpdate(on) {
    update = on;
    redraw();
  }

  return () => [
    h(
      'section',
      { class: 'sheet', 'aria-label': 'Import devices', key: 'form' },
      h('h2', {}, 'Import devices'),
      h(
        'form',
        { class: 'call', inert: Boolean(state.busy && state.sheet) },
        fileField(HINT, choose),
        check(LABELS['--update'], update, setUpdate),
      ),
      state.busy && !state.sheet && waiting('Reading the file'),
      formProblem(state.error, LABELS),
      command('device', 'import', operand(state.name ?? 'FILE'), ...(update ? ['--update'] : [])),
    ),
    state.report && outcome(state.report),
    state.sheet && preview(state.sheet),
  ];
}
