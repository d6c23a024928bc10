// The imports into the history, which an admin can undo.

import { call, get, path } from '../base/api.js';
import { sentence } from '../base/editor.js';
import { count, counted, ms } from '../base/format.js';
import { h } from '../base/nodes.js';
import { command, confirm, problem, requiredCommand, said, time } from '../base/parts.js';
import { day, table } from './imports-parts.js';
import { repeat } from './shared-repeat.js';

/** @typedef {import('../api').HistoryImportListed} Import */

const SHOWN = 50;
const TITLES = ['File', 'Imported', 'Rows', 'Period', 'Expires', 'Actions'];

/** @param {AbortSignal} signal @param {() => void} redraw */
export function importList(signal, redraw) {
  /** @type {Import[]} */
  let imports = [];
  /** Of the last undo. @type {{ error?: unknown, warnings?: string[] }} */
  let outcome = {};
  const show = (/** @type {{ value?: { imports: Import[] } }} */ { value }) => {
    imports = (value?.imports ?? []).sort((a, b) => ms(b.time) - ms(a.time));
    redraw();
  };
  const reload = repeat(signal, () => get('history/imports', { signal }), show, 30_000);

  /** @param {Import} im */
  async function undo(im) {
    const sure = await confirm({
      title: `Undo the import of ${im.name || im.id}?`,
      words: `This removes ${counted(im.added, 'row')} from the history. Readings that the import replaced do not come back.`,
      action: 'Undo import',
      command: ['history', 'imports', 'undo', im.id],
    });
    if (!sure) return;
    try {
      outcome = await call('DELETE', path`history/imports/${im.id}`);
      said.set(`Removed the readings of ${im.name || im.id}`);
    } catch (error) {
      outcome = { error };
    }
    reload();
  }

  /** @param {Import} im */
  function row(im) {
    return [
      h('span', { title: im.id }, im.name || im.id),
      time(im.time),
      [count(im.added), im.raw && ' raw'],
      `${day(im.from)} to ${day(im.to)}`,
      day(im.expires),
      h('button', { type: 'button', class: 'small', click: () => undo(im) }, 'Undo'),
    ];
  }

  function section() {
    const cut = imports.length > SHOWN;
    return h('section', { class: 'sheet', 'aria-label': 'Imports', key: 'imports' }, [
      h('h2', {}, 'Imports', cut && h('small', {}, `The newest ${SHOWN}`)),
      outcome.error ? problem(outcome.error) : null,
      outcome.warnings?.map((text) => h('p', { class: 'note late' }, sentence(text))),
      table('Past imports', TITLES, imports.slice(0, SHOWN).map(row)),
      (cut ? requiredCommand : command)('history', 'imports'),
    ]);
  }
  const draw = () => (imports.length || outcome.error || outcome.warnings ? section() : null);
  return { draw, reload };
}
