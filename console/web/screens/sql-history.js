// One line about the history, which tells the user how far back a query can reach.

import { href } from '../base/address.js';
import { sentence } from '../base/editor.js';
import { bytes } from '../base/format.js';
import { h } from '../base/nodes.js';
import { time } from '../base/parts.js';
import { may } from '../base/rights.js';

/** @param {import('../api').HistoryStatus} history @param {string} source `devices` or a topic */
export function historyLine({ enabled, reason, sources, problems }, source) {
  const fromLog = 'Queries read only the records that are still in the log.';
  if (!enabled) return [sentence(`The history is off: ${reason}`), ' ', fromLog];
  const kept = sources.find((s) => s.source === source);
  const subject = source === 'devices' ? 'device messages' : source;
  if (!kept) return `The topic ${source} has no history. ${fromLog}`;
  const trouble = problems.find((p) => !p.source || p.source === source);
  const [from] = [kept.from, kept.importedFrom]
    .filter((at) => at !== undefined)
    .sort((a, b) => Date.parse(a) - Date.parse(b));
  return [
    kept.unknown
      ? `The state of the history of ${subject} is unavailable.`
      : [
          `The history of ${subject} `,
          from && ['goes back to ', time(from), ', '],
          kept.files ? `takes ${bytes(kept.bytes)}` : 'has no files yet',
          ` and is kept for ${kept.keep}.`,
        ],
    h(
      'span',
      { class: 'late' },
      kept.shortened && ' The size limit has removed older records.',
      kept.shortened &&
        kept.topDevice &&
        ` Device ${kept.topDevice} sent about ${kept.topPercent}% of the data.`,
      trouble && ` ${sentence(trouble.message)}`,
    ),
    source === 'devices' &&
      may('import_history_file') && [
        ' ',
        h('a', { href: href('imports', 'readings') }, 'Import readings, or keep them for longer'),
      ],
  ];
}
