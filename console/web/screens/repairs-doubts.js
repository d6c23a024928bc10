// The doubtful windows of a pipeline, with the buttons that repair or accept them.

import { href } from '../base/address.js';
import { sentence } from '../base/editor.js';
import { counted, when } from '../base/format.js';
import { deviceText } from '../base/labels.js';
import { h } from '../base/nodes.js';
import { command, confirm, operand } from '../base/parts.js';
import { may } from '../base/rights.js';

/** @typedef {import('../api').DoubtfulWindows} Doubt */
/** @typedef {(body: object, message: string) => void} Request */

const MOST_SHOWN = 8;
/** The codes of kept rows that only a forced repair writes. */
const NEEDS_FORCE = ['empties-value', 'withdraws-row'];

const NEXT_STEPS = {
  wait: 'Wait for the repair',
  reread: 'Reread the device type',
  repair: 'Repair or accept',
  force: 'Force a repair, or accept',
  accept: 'Accept',
};

/** @param {Doubt} d */
function ends({ from, to }) {
  if (!from) return `Until ${when(to)}`;
  return from === to ? when(to) : `${when(from)} – ${when(to)}`;
}

/** @param {string} name of the pipeline @param {Doubt} d */
const row = (name, d) =>
  h(
    'tr',
    {},
    h('td', { class: 'late' }, d.rowState),
    h('td', { class: 'm' }, d.table),
    h('td', {}, d.device ? deviceText(d.device) : 'All'),
    h('td', {}, ends(d)),
    h('td', { class: 'because' }, sentence(d.reason)),
    h(
      'td',
      {},
      NEXT_STEPS[d.remedy],
      d.pipeline !== name && [' in ', h('a', { href: href('pipelines', d.pipeline) }, d.pipeline)],
    ),
  );

/** @param {string} name of the pipeline @param {Request} request */
async function accept(name, request) {
  const agreed = await confirm({
    title: `Accept the doubtful rows of ${name}?`,
    words: 'The rows stay as they are, and queries and dashboards no longer warn of them.',
    action: 'Accept',
    command: ['pipeline', 'repair', operand(name), '--accept'],
  });
  if (agreed) request({ accept: true }, 'Asked to accept the rows');
}

/** No repair computes the rows of actors, or other rows without windows. @param {string} name @param {Request} request */
const restoredRows = (name, request) =>
  h(
    'div',
    {},
    h('p', { class: 'body' }, 'A restore has put rows in doubt that no repair can compute.'),
    may('repair_pipeline') &&
      h(
        'div',
        { class: 'remedies' },
        h('button', { type: 'button', click: () => accept(name, request) }, 'Accept rows'),
      ),
  );

/** @param {import('../api').Pipeline} pipeline @param {Request} request */
function buttons({ name, doubts = [], repairs }, request) {
  const words = ['pipeline', 'repair', operand(name)];
  /** @param {string} text @param {() => void} click */
  const button = (text, click) => h('button', { type: 'button', click }, text);

  async function force() {
    const agreed = await confirm({
      title: `Force the repair of ${name}?`,
      words:
        'The repair then also empties values, withdraws rows, and replaces rows that may have counted lost late readings.',
      action: 'Force repair',
      command: [...words, '--force'],
    });
    if (agreed) request({ force: true }, 'Started the repair');
  }

  const hasKeptValues = repairs?.requests
    ?.at(-1)
    ?.kept?.some((k) => NEEDS_FORCE.includes(k.code ?? ''));
  const needsForce = hasKeptValues || doubts.some((d) => d.remedy === 'force');
  const canAccept = doubts.some((d) => d.rowState !== 'pending');
  return [
    h(
      'div',
      { class: 'remedies' },
      button('Dry run', () => request({ dryRun: true }, 'Started the dry run')),
      button('Repair windows', () => request({}, 'Started the repair')),
      needsForce && button('Force repair', force),
      canAccept && button('Accept rows', () => accept(name, request)),
    ),
    command(...words),
  ];
}

/** @param {import('../api').Pipeline} pipeline @param {Request} request */
export function doubtfulWindows(pipeline, request) {
  const { name, doubts = [] } = pipeline;
  if (!doubts.length) return pipeline.awaitsAccept ? restoredRows(name, request) : null;

  const headings = ['State', 'Table', 'Device', 'Window ends', 'Reason', 'Next step'];
  const more = doubts.length - MOST_SHOWN;
  return h(
    'div',
    {},
    h(
      'div',
      { class: 'doubts', tabindex: 0, role: 'group', 'aria-label': 'Doubtful windows' },
      h(
        'table',
        {},
        h(
          'thead',
          {},
          h(
            'tr',
            {},
            headings.map((text) => h('th', {}, text)),
          ),
        ),
        h(
          'tbody',
          {},
          doubts.slice(0, MOST_SHOWN).map((d) => row(name, d)),
        ),
      ),
    ),
    more > 0 && h('p', { class: 'body' }, `The list leaves out ${counted(more, 'later range')}.`),
    may('repair_pipeline') && buttons(pipeline, request),
  );
}
