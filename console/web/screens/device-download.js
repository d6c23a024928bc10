// Downloads the messages of a device in a time range, as a file that the node writes.

import { path, request } from '../base/api.js';
import { bytes, counted, iso } from '../base/format.js';
import { h } from '../base/nodes.js';
import { problem, said } from '../base/parts.js';
import { FRAMES, saveFrames } from './sql-frames.js';

/** @typedef {import('./device-readings.js').Span & { by?: 'measured' }} Selection */

/** The formats by their file extension. */
const formats = { jsonl: 'JSON Lines', csv: 'CSV', parquet: 'Parquet' };

/** @param {import('./device.js').Context} ctx */
export function historyDownload(ctx) {
  /** @type {AbortController | null} */
  let running = null;
  /** @type {unknown} */
  let error = null;
  /** @type {import('../api').ResultWarning[]} */
  let warnings = [];
  let format = 'jsonl';
  let received = 0;

  /** @param {Selection} selection @param {boolean} skipDamaged */
  async function start({ from, to, by }, skipDamaged) {
    [running, error, warnings, received] = [new AbortController(), null, [], 0];
    const signal = AbortSignal.any([ctx.signal, running.signal]);
    const name = `${ctx.id}${ctx.module && `-${ctx.module}`}.${format}`;
    ctx.redraw();
    try {
      const response = await request('GET', path`devices/${ctx.id}/history`, {
        query: { from: iso(from), to: iso(to), by, module: ctx.module, format, skipDamaged },
        headers: FRAMES,
        signal,
      });
      const status = await saveFrames(response, name, (_, soFar) => {
        received = soFar;
        ctx.redraw();
      });
      warnings = status.warnings ?? [];
      said.set(`Downloaded ${name} (${counted(status.rows ?? 0, 'message')})`);
    } catch (e) {
      if (!signal.aborted) error = e;
    }
    running = null;
    ctx.redraw();
  }

  return {
    /** @param {() => Selection} span @param {boolean} skipDamaged */
    controls: (span, skipDamaged) =>
      h(
        'span',
        { class: 'end' },
        h(
          'select',
          {
            'aria-label': 'File format',
            value: format,
            change: (e) => {
              format = e.currentTarget.value;
              ctx.redraw();
            },
          },
          Object.entries(formats).map(([value, title]) => h('option', { value }, title)),
        ),
        h(
          'button',
          {
            type: 'button',
            title: 'Download all messages of the time range',
            click: () => (running ? running.abort() : start(span(), skipDamaged)),
          },
          running ? `Stop download (${bytes(received)})` : 'Download',
        ),
      ),
    problem: () => (error ? problem(error) : null),
    /** Forgets the outcome of the last download, which was of another range. */
    reset() {
      [error, warnings] = [null, []];
    },
    get warnings() {
      return warnings;
    },
  };
}
