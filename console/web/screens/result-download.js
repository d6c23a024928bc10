// Downloads the rows of the chosen range as a CSV file, which the node writes.

import { path, request } from '../base/api.js';
import { bytes, iso, sqlQuoted } from '../base/format.js';
import { h } from '../base/nodes.js';
import { problem, said } from '../base/parts.js';
import { save } from './shared-download.js';
import { NONE } from './result-choice.js';

/** The node reads a chart's records from this long before the range, in ms. See api/series. */
const AHEAD = 5 * 60_000;

/**
 * Returns the parameters that export exactly the rows of a range. An export's own range applies to
 * the window or the arrival of a row, so a range of a time column needs a condition.
 * @param {{ from: number, to: number }} range
 * @param {string} time
 * @returns {Record<string, string>}
 */
export function exportOf({ from, to }, time) {
  if (isNaN(from)) return {};
  if (time === NONE) return { from: iso(from), to: iso(to) };
  const column = `TRY_CAST([${time.replaceAll(']', ']]')}] AS datetime)`;
  const instant = (/** @type {number} */ t) => `CAST(${sqlQuoted(iso(t))} AS datetime)`;
  return {
    from: iso(from - AHEAD),
    where: `${column} >= ${instant(from)} AND ${column} < ${instant(to)}`,
  };
}

/** @param {string} topic @param {AbortSignal} signal @param {() => void} redraw */
export function csvDownload(topic, signal, redraw) {
  /** @type {AbortController | null} */
  let running = null;
  /** @type {unknown} */
  let error = null;
  let received = 0;

  /** @param {Record<string, string>} query */
  async function start(query) {
    [running, error, received] = [new AbortController(), null, 0];
    const both = AbortSignal.any([signal, running.signal]),
      name = `${topic}.csv`;
    redraw();
    try {
      const response = await request('GET', path`topics/${topic}/export`, {
        query: { format: 'csv', ...query },
        signal: both,
      });
      const counter = new TransformStream({
        transform(chunk, out) {
          received += chunk.length;
          redraw();
          out.enqueue(chunk);
        },
      });
      const blob = await new Response(response.body?.pipeThrough(counter)).blob().catch((cause) => {
        throw new Error(
          `The download of ${name} was interrupted, so no file was saved. Try again, or choose a shorter range.`,
          { cause },
        );
      });
      save(blob, name);
      said.set(`Downloaded ${name} (${bytes(blob.size)})`);
    } catch (e) {
      if (!both.aborted) error = e;
    }
    running = null;
    redraw();
  }

  return {
    /** @param {Record<string, string> | null} query null if there are no rows to download */
    button: (query) =>
      running
        ? h(
            'button',
            { type: 'button', click: () => running?.abort() },
            `Stop download (${bytes(received)})`,
          )
        : h(
            'button',
            {
              type: 'button',
              class: 'go',
              disabled: !query,
              title: 'Download all rows of the time range, of all groups',
              click: () => query && start(query),
            },
            'Download CSV',
          ),
    problem: () => (error ? problem(error) : null),
  };
}
