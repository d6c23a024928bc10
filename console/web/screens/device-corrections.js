// Voids readings of a device, and lists the device's corrections, which an operator can undo.

import { Failure, call, get, path } from '../base/api.js';
import { sentence } from '../base/editor.js';
import { count, counted, iso, json, when } from '../base/format.js';
import { draw, h, keep } from '../base/nodes.js';
import { command, confirm, operand, problem, requiredCommand, said, time } from '../base/parts.js';
import { parse } from './devices-fields.js';
import { rangeFields, typedRange } from './result-controls.js';
import { repeat } from './shared-repeat.js';

/** @typedef {import('../api').Correction} Correction */
/** @typedef {import('../api').CorrectionRequest} Request */
/** @typedef {import('../api').CorrectionResult} Result */
/** @typedef {import('./device-readings.js').Span} Span */

const SHOWN = 100;
const TITLES = ['Correction', 'Measured', 'Made', 'Actions'];

/** Says what a correction has done. @param {Correction} c */
function summary({ action, fields, values = {}, readings, module }) {
  const rows = counted(readings, 'reading') + (module ? ` of the module ${module}` : '');
  if (action === 'void')
    return fields ? `Voided ${fields.join(', ')} in ${rows}` : `Voided ${rows}`;

  const pairs = Object.entries(values).map(([name, v]) => `${name} to ${json(v, { longest: 60 })}`);
  return `Set ${pairs.join(', ')} in ${rows}`;
}

/** Says what a dry run has found. @param {Result} result */
function preview({ readings, correction: { from, to, fields } }) {
  const what = (fields ? `${fields[0]} in ` : '') + counted(readings, 'reading');
  const times = from === to ? `at ${when(from)}` : `from ${when(from)} to ${when(to)}`;
  return `This would void ${what}, measured ${times}.`;
}

/** @param {string} id @param {Request} request */
const voidCommand = (id, { from = '', to = '', fields = [], module }) =>
  command(
    'history',
    'void',
    operand(id),
    '--from',
    from,
    '--to',
    to,
    ...fields.flatMap((name) => ['--field', name]),
    ...(module ? ['--module', module] : []),
  );

/**
 * Opens the dialog of a void. Its button works only after a dry run of the present choices.
 * @param {import('./device.js').Context} ctx @param {string} field @param {Span} span
 * @param {(result: Result) => void} done
 */
function askToVoid({ id, module, signal }, field, span, done) {
  const title = `Void readings of ${module ? `${id}/${module}` : id}`;
  const box = keep(() => h('dialog', { 'aria-label': title, close }));
  /** @type {{ request?: Request, result?: Result, error?: unknown, busy?: boolean }} */
  let state = {};
  let trial = new AbortController();

  /** @param {Request} body @param {AbortSignal} signal @returns {Promise<Result>} */
  const post = (body, signal) =>
    call('POST', path`devices/${id}/history/corrections`, { body, signal });

  function close() {
    trial.abort();
    box.remove();
  }

  /** @param {typeof state} next */
  function show(next) {
    state = next;
    draw(box, form);
  }

  /** Ends the last dry run, because the form has changed. */
  function forget() {
    trial.abort();
    trial = new AbortController();
    show({});
  }

  async function tryOut() {
    forget();
    const inputs = /** @type {any} */ (box.querySelector('form'));
    const range = typedRange(inputs);
    if (!range) return;

    const fields = inputs.elements.scope.value === 'field' ? [field] : undefined;
    const request = { from: iso(range.from), to: iso(range.to), fields, module };
    const mine = trial.signal;
    show({ busy: true });

    const outcome = await post({ ...request, dryRun: true }, mine).then(
      (result) => ({ request, result }),
      (error) => ({ error }),
    );
    if (!mine.aborted) show(outcome);
  }

  /** @param {any} e */
  async function submit(e) {
    e.preventDefault();
    if (state.busy) return;
    if (!state.result) return tryOut();

    const reason = e.currentTarget.elements.reason.value.trim();
    show({ ...state, error: null, busy: true });
    try {
      done(await post({ ...state.request, reason }, signal));
      box.close();
    } catch (error) {
      show({ ...state, error, busy: false });
    }
  }

  function form() {
    const { request, result, error, busy } = state;
    const isEmpty = !result && error instanceof Failure && [404, 409].includes(error.status);
    const status = result
      ? preview(result)
      : isEmpty
        ? 'This range has no readings to void.'
        : busy
          ? 'Counting the readings…'
          : '';

    const scope = h(
      'select',
      { name: 'scope', change: tryOut },
      h('option', { value: 'field' }, `Only the field ${field}`),
      h('option', { value: 'all' }, 'Whole readings'),
    );
    return h(
      'form',
      { submit },
      h('h2', {}, title),
      h(
        'p',
        {},
        'Charts, queries and latest values leave out voided readings. You can undo a void.',
      ),
      h(
        'div',
        { class: 'grouped', input: forget },
        rangeFields(span),
        h('label', {}, 'What to void', scope),
      ),
      h(
        'label',
        {},
        'Reason (optional)',
        h('input', { name: 'reason', maxlength: 500, autocomplete: 'off' }),
      ),
      h('p', { role: 'status' }, h('b', {}, status)),
      result?.notes &&
        h(
          'details',
          {},
          h('summary', { class: 'late' }, 'Some pipelines do not follow by themselves'),
          result.notes.map((text) => h('p', { key: text }, sentence(text))),
        ),
      error && !isEmpty ? problem(error) : null,
      request && voidCommand(id, request),
      h(
        'div',
        { class: 'end', key: 'buttons' },
        h('button', { type: 'button', click: () => box.close() }, 'Cancel'),
        h(
          'button',
          { type: 'submit', class: 'go', 'aria-busy': Boolean(busy) },
          result ? 'Void' : 'Preview',
        ),
      ),
    );
  }

  show({});
  signal.addEventListener('abort', () => box.close(), { once: true });
  document.body.append(box);
  box.showModal();
  tryOut();
}

/** @param {import('./device.js').Context} ctx @param {() => void} changed is called after a void or an undo */
export function corrections(ctx, changed) {
  const { id, module, signal } = ctx;
  /** Newest first. @type {Correction[]} */
  let all = [];
  /** Of the last void or undo. @type {{ error?: unknown, notes?: string[] }} */
  let outcome = {};

  /** @param {{ value?: import('../api').CorrectionList }} answer */
  function take({ value }) {
    // A correction that names no module also applies to the modules.
    all = (value?.corrections ?? [])
      .filter((c) => !module || !c.module || c.module === module)
      .reverse();
    ctx.redraw();
  }
  const reload = repeat(
    signal,
    () => get('history/corrections', { query: { device: id }, signal }),
    take,
    30_000,
  );

  /** @param {Result} result @param {string} words */
  function finish({ notes }, words) {
    outcome = { notes };
    said.set(words);
    reload();
    changed();
  }

  /** @param {Correction} c */
  async function undo(c) {
    const sure = await confirm({
      title: 'Undo this correction?',
      words: `${summary(c)}, measured from ${when(c.from)} to ${when(c.to)}. After the undo, the earlier values count again.`,
      action: 'Undo correction',
      command: ['history', 'corrections', 'undo', c.id ?? ''],
    });
    if (!sure) return;

    try {
      finish(await call('DELETE', path`history/corrections/${c.id ?? ''}`), 'Correction undone');
    } catch (error) {
      outcome = { error };
      reload();
    }
  }

  /** @param {Correction} c */
  function row(c) {
    const cells = [
      [summary(c), c.reason && h('small', {}, c.reason)],
      [time(c.from), c.to !== c.from && [' to ', time(c.to)]],
      [time(c.time), c.by && ` by ${c.by}`],
      h('button', { type: 'button', class: 'small', click: () => undo(c) }, 'Undo'),
    ];
    return h(
      'tr',
      { key: c.id },
      cells.map((cell) => h('td', {}, cell)),
    );
  }

  function list() {
    if (!all.length && !outcome.error && !outcome.notes) return null;

    const cut = all.length > SHOWN;
    const head = h('thead', {}, h('tr', {}, ...TITLES.map((title) => h('th', {}, title))));
    const table = h(
      'table',
      { class: 'whole' },
      head,
      h('tbody', {}, all.slice(0, SHOWN).map(row)),
    );
    return h(
      'section',
      { class: 'sheet corrections', 'aria-label': 'Corrections', key: 'corrections' },
      h(
        'h2',
        {},
        'Corrections',
        cut && h('small', {}, `The newest ${SHOWN} of ${count(all.length)}`),
      ),
      outcome.error ? problem(outcome.error) : null,
      outcome.notes?.map((text) => h('p', { key: text, class: 'note' }, sentence(text))),
      all.length > 0 && h('div', { class: 'scroll' }, table),
      (cut ? requiredCommand : command)('history', 'corrections', '--device', id),
    );
  }

  /** Draws the button below the chart of a field. @param {string} name @param {Span} span times of measurement */
  function button(name, span) {
    const voided = (/** @type {Result} */ result) => finish(result, summary(result.correction));
    const click = () => askToVoid(ctx, parse(name).join('.'), span, voided);
    return h(
      'button',
      { type: 'button', class: 'void', click },
      'Void this range',
      h('span', { class: 'unseen' }, ` of ${name}`),
    );
  }

  return { list, button };
}
