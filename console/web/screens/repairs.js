// The panel of a pipeline's repairs: what is pending or doubtful, the recent requests, and a form for a new request.

import { href } from '../base/address.js';
import { call, path } from '../base/api.js';
import { sentence } from '../base/editor.js';
import { count, counted, when } from '../base/format.js';
import { h } from '../base/nodes.js';
import { command, operand, problem, said } from '../base/parts.js';
import { may } from '../base/rights.js';
import { doubtfulWindows } from './repairs-doubts.js';

/** @typedef {import('../api').Repair} Repair */
/** @typedef {import('../api').RepairStatus} RepairStatus */

/** @param {Repair | RepairStatus} r */
function rows(r) {
  const parts = [
    `${counted(r.added, 'row')} added, ${count(r.changed)} corrected, ${count(r.withdrawn)} withdrawn, ${count(r.unchanged)} unchanged`,
    r.incomplete && `${count(r.incomplete)} marked as incomplete`,
    r.emptied && `${counted(r.emptied, 'value')} emptied`,
  ];
  return `${parts.filter(Boolean).join(', ')}.`;
}

/** @param {Repair} r */
function heading(r) {
  if (r.accept) return 'Acceptance of the doubtful rows';

  const what = r.doubtful ? 'of the doubtful windows' : `from ${when(r.from)} to ${when(r.to)}`;
  return `${r.dryRun ? 'Dry run' : 'Repair'} ${what}`;
}

/** @param {Repair} r */
function outcome(r) {
  if (r.accept) return `${counted(r.accepted ?? 0, 'range')} of windows accepted.`;
  return `${r.dryRun ? 'A repair would give: ' : ''}${rows(r)}`;
}

/** Leaves out the digits that only the order of the additions decides. @param {number} total */
const totalText = (total) => total.toLocaleString('en-US', { maximumSignificantDigits: 13 });

/** @param {import('../api').ColumnTotal[]} all */
const totals = (all) =>
  h(
    'table',
    { class: 'totals', 'aria-label': 'Totals of the compared rows' },
    h(
      'thead',
      {},
      h(
        'tr',
        {},
        h('th', {}, 'Column'),
        h('th', { class: 'n' }, 'Total before'),
        h('th', { class: 'n' }, 'Total after'),
      ),
    ),
    h(
      'tbody',
      {},
      all.map((t) =>
        h(
          'tr',
          {},
          h('td', { class: 'm' }, `${t.table}.${t.column}`),
          [t.before, t.after].map((total) => h('td', { class: 'n' }, totalText(total))),
        ),
      ),
    ),
  );

/** @param {string[]} names */
const chain = (names) =>
  h(
    'p',
    {},
    'The request also covers these later pipelines: ',
    names.map((name, i) => [i > 0 && ', ', h('a', { href: href('pipelines', name) }, name)]),
  );

/** @param {RepairStatus} [s] */
function summary(s) {
  const sentences = [
    s?.due && `Repairing ${counted(s.due, 'range')} of windows.`,
    s?.open && `${counted(s.open, 'range')} of open windows will be repaired after closing.`,
    s?.newest && `${counted(s.repairs, 'automatic repair')}, last at ${when(s.newest)}: ${rows(s)}`,
  ];
  return (
    sentences.filter(Boolean).join(' ') ||
    'A repair computes past windows again, and writes the rows that differ.'
  );
}

/**
 * Returns the function that draws the panel. The page's live status brings the progress.
 * @param {{name: string, changed: () => void}} options
 */
export function repairsPanel({ name, changed }) {
  const wanted = { from: '-7d', to: '', dryRun: true, presentTwins: false };
  /** @type {unknown} */
  let error = null;

  /** @param {'POST' | 'DELETE'} method @param {Parameters<typeof call>[2]} options @param {string} message */
  async function send(method, options, message) {
    error = null;
    try {
      await call(method, path`pipelines/${name}/repairs`, options);
      said.set(message);
    } catch (e) {
      error = e;
    }
    changed();
  }

  /** @param {Repair} r */
  function request(r) {
    const running = r.state === 'running';
    const cancel = () => send('DELETE', { query: { id: r.id } }, 'Canceled the repair');
    return h(
      'div',
      { key: r.id, class: 'body' },
      h('b', {}, `${heading(r)}: ${r.state} `),
      running && [
        h('progress', { 'aria-label': 'Progress of the repair', max: 100, value: r.percent }),
        ' ',
      ],
      running &&
        may('cancel_repairs') &&
        h('button', { type: 'button', click: cancel }, 'Cancel repair'),
      h('p', {}, outcome(r)),
      r.totals && totals(r.totals),
      r.chain && chain(r.chain),
      r.cause && h('p', { class: 'late' }, sentence(r.cause)),
      r.warnings?.map((text) => h('p', { class: 'late' }, sentence(text))),
      r.kept?.map((k) =>
        h(
          'p',
          { class: 'late' },
          `Not repaired from ${when(k.from)} to ${when(k.to)}, because ${k.reason}.`,
        ),
      ),
    );
  }

  /** @param {keyof typeof wanted} key @param {string} label */
  function field(key, label) {
    const value = wanted[key];
    /** @param {string | boolean} next */
    const set = (next) => {
      Object.assign(wanted, { [key]: next });
      changed();
    };
    if (typeof value === 'string') {
      return h('label', {}, label, h('input', { value, input: (e) => set(e.currentTarget.value) }));
    }
    const box = h('input', {
      type: 'checkbox',
      checked: value,
      change: (e) => set(e.currentTarget.checked),
    });
    return h('label', {}, h('span', {}, box, ' ', label));
  }

  /** @param {Event} event */
  function submit(event) {
    event.preventDefault();
    send('POST', { body: wanted }, 'Started the repair');
  }

  const flags = () => [
    ...(wanted.to ? ['--to', wanted.to] : []),
    ...(wanted.dryRun ? ['--dry-run'] : []),
    ...(wanted.presentTwins ? ['--present-twins'] : []),
  ];
  const form = () => [
    h(
      'form',
      { class: 'call', submit },
      field('from', 'From, such as -30d or 2026-03-01T00:00:00Z'),
      field('to', 'To (empty for now)'),
      field('dryRun', 'Only count the rows that would change'),
      field('presentTwins', 'Use today’s twins'),
      h('div', {}, h('button', { class: 'go', type: 'submit' }, 'Start repair')),
    ),
    command('pipeline', 'repair', operand(name), '--from', wanted.from, ...flags()),
  ];

  return (/** @type {import('../api').Pipeline} */ pipeline, /** @type {boolean} */ withForm) =>
    h(
      'section',
      { class: 'sheet', key: 'repairs', 'aria-label': 'Repairs' },
      h('h2', {}, 'Repairs'),
      h('p', { class: 'body' }, summary(pipeline.repairs)),
      doubtfulWindows(pipeline, (body, message) => send('POST', { body }, message)),
      withForm && form(),
      Boolean(error) && problem(error),
      pipeline.repairs?.requests
        ?.filter((r, i, all) => r.state === 'running' || i === all.length - 1)
        .map(request),
    );
}
