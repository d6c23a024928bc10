// Downloads the whole result of a query. The node runs the query again over the same range.

import { sentence } from '../base/editor.js';
import { bytes, counted } from '../base/format.js';
import { h } from '../base/nodes.js';
import { problem, said } from '../base/parts.js';
import { saveQuery } from './sql-run.js';

/** @typedef {import('./sql-run.js').Answer} Answer */

const FORMATS = /** @type {const} */ ([
  ['csv', 'CSV'],
  ['jsonl', 'JSON Lines'],
  ['parquet', 'Parquet'],
]);

/** @param {AbortSignal} signal @param {() => void} redraw */
export function downloads(signal, redraw) {
  const state = {
    running: /** @type {{ format: string, stop: AbortController } | null} */ (null),
    progress: '',
    error: /** @type {unknown} */ (null),
    /** The warnings that the result on the screen does not have. */
    warnings: /** @type {string[]} */ ([]),
  };
  /** Removes the notes about the last download. */
  const clear = () => Object.assign(state, { error: null, warnings: [] });

  /** @param {Answer} answer @param {(typeof FORMATS)[number][0]} format */
  async function start(answer, format) {
    const stop = new AbortController(),
      both = AbortSignal.any([signal, stop.signal]),
      name = `query.${format}`;
    clear();
    Object.assign(state, { running: { format, stop }, progress: '0%' });
    redraw();
    try {
      const status = await saveQuery({ ...answer.request, format }, name, both, (done, size) => {
        state.progress = size ? bytes(size) : `${Math.floor(done * 100)}%`;
        redraw();
      });
      said.set(`Downloaded ${name} (${counted(status.rows ?? 0, 'row')})`);
      state.warnings = (status.warnings ?? [])
        .map((w) => w.message)
        .filter((message) => !answer.warnings.some((w) => w.message === message));
    } catch (e) {
      if (!both.aborted) state.error = e;
    }
    state.running = null;
    redraw();
  }

  return {
    /** @param {Answer} answer */
    buttons(answer) {
      const { running, progress } = state;
      return FORMATS.map(([format, title]) =>
        running?.format === format
          ? h(
              'button',
              { type: 'button', click: () => running.stop.abort() },
              `Stop download (${progress})`,
            )
          : h(
              'button',
              {
                type: 'button',
                disabled: running !== null,
                'aria-label': `Download ${title}`,
                click: () => state.running ?? start(answer, format),
              },
              title,
            ),
      );
    },
    notes: () => [
      state.error ? problem(state.error) : null,
      state.warnings.map((message) =>
        h('p', { class: 'note late' }, `Warning about the download: ${sentence(message)}`),
      ),
    ],
    clear,
  };
}
