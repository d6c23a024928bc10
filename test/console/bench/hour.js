// An hour of data goes through open pages, and they hold no more than at its beginning.
import { context, holds, visit } from './browser.js';
import { deviceId } from './fleet.js';
import { PACE, motion, query } from './motion.js';
import { start } from './node.js';

/** Times as fast as it happened. */
const SPEED = 10;
/** As many as a page follows whole, so that all changes go through it. */
const DEVICES = 500;

/** @param {import('../bench.js').Setting} o */
export async function run({ share, say }) {
  const node = await start(), c = await context();
  await node.call('POST', 'import', Array.from({ length: DEVICES }, (_, n) => `${JSON.stringify({ id: deviceId(n), importMode: 'create', tags: { turn: 0 } })}\n`).join(''));
  const data = await motion(node, 'motion', 2);
  await node.call('PUT', 'pipelines/motion', { query: query('motion', 'motion-rows') });

  /** Calls that a page waits for, its stream among them: each has a connection. @type {Map<import('./browser.js').Page, Set<unknown>>} */
  const calls = new Map();
  const pages = [];
  for (const place of ['#/topics/motion', '#/pipelines/motion', '#/devices?columns=tags.turn']) {
    const page = await visit(node, place, c), open = new Set();
    page.on('request', (r) => open.add(r)).on('requestfinished', (r) => open.delete(r)).on('requestfailed', (r) => open.delete(r));
    await page.reload(); // from here on all its calls are known
    calls.set(page, open);
    pages.push(page);
  }

  const records = 3600 * PACE * share, changes = 100_000 * share, before = Date.now();
  let turn = 0;
  /** @param {number} part of all */
  async function go(part) {
    const seconds = (records * part) / (PACE * SPEED);
    await Promise.all([data.pour(Math.round(records * part), PACE * SPEED), node.change({ rate: (changes * part) / seconds, most: Math.round(changes * part) }, () => ({ id: deviceId(turn % DEVICES), tags: { turn: ++turn } }))]);
    await pages[0].waitForTimeout(3000); // what is on its way is shown
    return Promise.all(pages.map(async (page) => ({ ...await holds(page), connections: calls.get(page)?.size ?? NaN })));
  }
  const first = await go(0.05), last = await go(0.95);
  const name = ['telemetry', 'pipeline', 'devices'], windows = Math.round((records / PACE) / 5);
  say(`${records} records, ${windows} windows and ${changes} changes in ${Math.round((Date.now() - before) / 1000)} s`);
  first.forEach((f, i) => say(`${name[i]}: heap ${f.heap.toFixed(1)} → ${last[i].heap.toFixed(1)} MB, nodes ${f.nodes} → ${last[i].nodes}, listeners ${f.listeners} → ${last[i].listeners}, connections ${f.connections} → ${last[i].connections}`));
  data.close();
  await c.close();
  await node.stop();

  const more = (/** @type {'heap' | 'nodes' | 'listeners' | 'connections'} */ what) => first.map((f, i) => last[i][what] - f[what]);
  const signed = (/** @type {number} */ v, digits = 0) => `${v < 0 ? '−' : '+'}${Math.abs(v).toFixed(digits)}`;
  return [
    { what: `heap after ${share === 1 ? 'an hour' : `${Math.round(share * 60)} minutes`} of data (${name.join(', ')})`, value: more('heap').map((v) => signed(v, 1)).join(', ') + ' MB', goal: '≤ 5 MB', met: more('heap').every((v) => v <= 5) },
    ...(/** @type {const} */ (['nodes', 'listeners', 'connections'])).map((what) => ({ what, value: more(what).map((v) => signed(v)).join(', '), goal: 'as many', met: more(what).every((v, i) => v <= first[i][what] * 0.02) })),
  ];
}
