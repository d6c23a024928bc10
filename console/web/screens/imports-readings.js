// The import of old readings. Each change of the file or of an option starts a dry run, and only the
// choices of a successful dry run can be imported.

import { href } from '../base/address.js';
import { call } from '../base/api.js';
import { count, counted } from '../base/format.js';
import { h } from '../base/nodes.js';
import { command, manual, operand, said, time, waiting } from '../base/parts.js';
import { pause } from '../base/state.js';
import { read } from './devices-fields.js';
import { formProblem, withLabels } from './form-flags.js';
import { keepSheet } from './imports-keep.js';
import { importList } from './imports-list.js';
import { bytesOf, cellText, check, day, fileField, table, warningList } from './imports-parts.js';
import { formField } from './shared-field.js';
import { caption, describe, loadTypes } from './shared-types.js';

/** @typedef {import('../api').HistoryFileImported} Result */

const HINT = 'CSV, JSON lines or Parquet, with a column for the time and a column for the device.';
const MOST_BYTES = 32 << 20;
const MOST_COLUMNS = 20;
/** How long after the last key the dry run starts, in ms. */
const TYPING = 400;

/** The options by their parameters. @type {Record<string, { flag: string, label: string, hint?: string, placeholder?: string, options?: Record<string, string> }>} */
const OPTIONS = {
  zone: { flag: '--zone', label: 'Time zone', hint: 'For times without an offset.' },
  dates: {
    flag: '--dates',
    label: 'Dates',
    options: { '': 'As the file shows', 'day-first': 'Day first', 'month-first': 'Month first' },
  },
  decimal: {
    flag: '--decimal',
    label: 'Decimal sign',
    options: { '': 'As the file shows', point: 'Point', comma: 'Comma' },
  },
  timeColumn: { flag: '--time-column', label: 'Time column', placeholder: 'Found by its name' },
  deviceColumn: {
    flag: '--device-column',
    label: 'Device column',
    placeholder: 'Found by its name',
  },
  device: { flag: '--device', label: 'One device for all rows', placeholder: 'Optional ID' },
};

/** @type {Record<string, string>} */
const LABELS = { '--raw': 'Convert with the type’s drivers' };
for (const { flag, label, options = {} } of Object.values(OPTIONS)) {
  LABELS[flag] = label;
  for (const [value, text] of Object.entries(options))
    LABELS[`${flag} ${value}`] = `${label}: ${text}`;
}

/** @param {Result} r */
const contents = (r) =>
  `${counted(r.readings, 'reading')} of ${counted(r.devices, 'device')}, from ${day(r.from)} to ${day(r.to)}`;

/** @param {Result} r */
const warningsOf = (r) => warningList((r.warnings ?? []).map((text) => withLabels(text, LABELS)));

/** @param {Result} result @param {import('../api').TypeSummary[]} types */
function examples({ examples: readings = [] }, types) {
  const bodies = readings.map(({ body }) => (body && typeof body === 'object' ? body : { body }));
  const names = [...new Set(bodies.flatMap(Object.keys))].slice(0, MOST_COLUMNS);

  const titles = names.map((name) => caption(describe(types, [name]), name));
  const rows = readings.map((r, i) => [
    time(r.time),
    h('code', {}, r.deviceId),
    ...names.map((name) => cellText(read(bodies[i], [name]))),
  ]);
  return rows.length > 0 && table('Some readings', ['Time', 'Device', ...titles], rows);
}

/** @param {Result} r */
function outcome(r) {
  const words = r.skipped
    ? `The file has ${contents(r)}. Imported ${count(r.added)}, and skipped ${count(r.skipped)} that the history already has.`
    : `Imported ${contents(r)}.`;

  return h(
    'section',
    { class: 'sheet', 'aria-label': 'Result', key: 'result' },
    h('h2', {}, 'Result'),
    h('p', { class: 'body', role: 'status' }, words),
    warningsOf(r),
    h(
      'div',
      { class: 'body next' },
      h('a', { class: 'button', href: href('dashboards') }, 'Build a dashboard'),
    ),
  );
}

/** @param {AbortSignal} signal @param {() => void} redraw */
export function readingsSection(signal, redraw) {
  /** @type {Record<string, string>} */
  const values = { zone: Intl.DateTimeFormat().resolvedOptions().timeZone };
  /** @type {{ name: string, bytes: Promise<Blob> } | undefined} */
  let file;
  /** @type {{ preview?: Result, result?: Result, error?: unknown, busy?: boolean }} */
  let state = {};
  let trial = new AbortController();
  /** @type {import('../api').TypeSummary[]} */
  let types = [];

  const imports = importList(signal, redraw);
  const keep = keepSheet(signal, redraw, imports.reload);
  loadTypes(signal).then((all) => (types = all));

  /** @param {typeof state} next */
  function show(next) {
    state = next;
    redraw();
  }

  /** @param {import('../base/api.js').Options} o @param {boolean} dryRun @returns {Promise<Result>} */
  async function post(o, dryRun) {
    const options = Object.entries(values).map(([name, value]) => [name, value.trim()]);
    const query = { ...Object.fromEntries(options), name: file?.name, dryRun };

    const body = await file?.bytes;
    return call('POST', 'history/import-file', { ...o, query, body });
  }

  async function tryOut(wait = TYPING) {
    trial.abort();
    trial = new AbortController();
    const mine = AbortSignal.any([trial.signal, signal]);
    show({ busy: Boolean(file) });
    if (!file) return;

    const next = await pause(wait, mine)
      .then(() => post({ signal: mine, reads: true }, true))
      .then(
        (preview) => ({ preview }),
        (error) => ({ error }),
      );
    if (!mine.aborted) show(next);
  }

  /** @param {File | undefined} chosen */
  function choose(chosen) {
    const isTooLarge = chosen && chosen.size > MOST_BYTES;
    file = chosen && !isTooLarge ? { name: chosen.name, bytes: bytesOf(chosen) } : undefined;
    tryOut(0);

    const advice = 'A file can have 32 MiB here. Split the file, or use gemello history import.';
    if (isTooLarge) show({ error: new Error(advice) });
  }

  async function run() {
    const { preview } = state;
    show({ preview, busy: true });
    try {
      show({ result: await post({}, false) }); // without a signal, so it goes on if the user leaves the screen
      said.set('The import has finished');
    } catch (error) {
      show({ preview, error });
    }
    imports.reload();
  }

  /** @param {Result} r */
  function previewSheet(r) {
    const button = { type: 'button', class: 'go', disabled: state.busy, click: run };
    return h(
      'section',
      { class: 'sheet', 'aria-label': 'Preview', key: 'preview' },
      h('h2', {}, 'Preview'),
      h('p', { class: 'body', role: 'status' }, `The file has ${contents(r)}.`),
      warningsOf(r),
      examples(r, types),
      h(
        'div',
        { class: 'body next' },
        h('button', button, `Import ${counted(r.readings, 'reading')}`),
        state.busy && waiting('Importing'),
        r.olderThanDevice > 0 &&
          h('small', {}, 'Users who see a device also see its readings from before its creation.'),
      ),
    );
  }

  /** @param {string} name */
  function field(name) {
    const { label, hint, options, placeholder } = OPTIONS[name];
    const attributes = { placeholder, list: name === 'zone' && 'zones' };
    return formField(values, name, { label, options, hint, changed: () => tryOut() }, attributes);
  }

  /** @param {boolean} on */
  function setRaw(on) {
    values.raw = on ? 'true' : '';
    tryOut(0);
  }

  function flags() {
    const given = Object.entries(OPTIONS).filter(([name]) => values[name]);
    const words = given.flatMap(([name, { flag }]) => [flag, values[name]]);
    return values.raw ? [...words, '--raw'] : words;
  }

  const zones = ['UTC', ...Intl.supportedValuesOf('timeZone')].map((z) =>
    h('option', { value: z }),
  );
  const zoneList = h('datalist', { id: 'zones' }, zones);
  const help = manual('operate/history.md#import-old-readings', 'How files are read');

  return () => [
    h(
      'section',
      { class: 'sheet', 'aria-label': 'Import readings', key: 'form' },
      h('h2', {}, 'Import readings', h('span', { class: 'end' }, help)),
      h(
        'form',
        { class: 'call', inert: Boolean(state.busy && state.preview) },
        fileField(HINT, choose),
        h('div', { class: 'three' }, Object.keys(OPTIONS).map(field)),
        check(LABELS['--raw'], Boolean(values.raw), setRaw),
        zoneList,
      ),
      state.busy && !state.preview && waiting('Reading the file'),
      formProblem(state.error, LABELS),
      command('history', 'import', operand(file?.name ?? 'FILE'), ...flags()),
    ),
    state.preview && previewSheet(state.preview),
    state.result && outcome(state.result),
    keep(),
    imports.draw(),
  ];
}
