// Sends a query to the node, for the screen or for a download.
//
// Aborting the signal closes the connection, which stops the query on the node. A request that has
// failed is never repeated automatically, because a query can be expensive.

import { Failure, request } from '../base/api.js';
import { FRAMES, readFrames, saveFrames } from './sql-frames.js';

/** @typedef {import('../api').SqlRequest} Request */
/** @typedef {Record<string, unknown>} Row */
/**
 * @typedef {object} Answer
 * @property {Request} request returns the same result again, because its range is fixed
 * @property {Row[]} rows
 * @property {boolean} cut the result has more rows
 * @property {import('../api').SqlSummary} summary
 * @property {import('../api').ResultWarning[]} warnings
 */

/** The screen keeps at most this many rows, and at most this many characters of them. */
const MOST_ROWS = 10_000,
  MOST_TEXT = 16 << 20;

/** @param {Request} body @param {AbortSignal} signal */
function send(body, signal) {
  return request('POST', 'sql', { body, headers: FRAMES, signal }).catch((e) => {
    if (!(e instanceof Failure && e.code === 'Unreachable')) throw e;
    throw new Failure(0, { code: e.code, message: 'The node is not responding.' });
  });
}

/**
 * Parses a row. An integer that a JavaScript number would round becomes a BigInt.
 * @param {string} line
 * @returns {Row}
 */
function parseRow(line) {
  if (!/\d{16}/.test(line)) return JSON.parse(line);
  /** @param {string} _ @param {unknown} value @param {{ source?: string }} [context] */
  const exact = (_, value, { source = '' } = {}) =>
    /^-?\d+$/.test(source) && !Number.isSafeInteger(value) ? BigInt(source) : value;
  return JSON.parse(line, exact);
}

/**
 * Runs a query, and returns its first rows.
 * @param {Request} body
 * @param {AbortSignal} signal
 * @param {(done: number) => void} progress
 * @returns {Promise<Answer>}
 */
export async function runQuery(body, signal, progress) {
  const response = await send({ ...body, format: 'jsonl', limit: MOST_ROWS }, signal);
  const decoder = new TextDecoder();
  let text = '';
  const status = await readFrames(response, {
    progress,
    // Rows beyond the limit are read and dropped, because the warnings come after them.
    data: (bytes) => {
      if (text.length < MOST_TEXT) text += decoder.decode(bytes, { stream: true });
    },
  });
  const rows = text.split('\n').slice(0, -1).map(parseRow);
  const summary = /** @type {Answer['summary']} */ (status.summary);
  return {
    request: { ...body, from: summary.from, to: summary.to },
    rows,
    cut: summary.truncated || rows.length < (status.rows ?? 0),
    summary,
    warnings: (status.warnings ?? []).filter((w) => w.code !== 'truncated'),
  };
}

/**
 * Runs a query without a limit, saves the result as a file, and returns the last status.
 * @param {Request} body
 * @param {string} name
 * @param {AbortSignal} signal
 * @param {(done: number, received: number) => void} progress
 */
export const saveQuery = async (body, name, signal, progress) =>
  saveFrames(await send(body, signal), name, progress);
