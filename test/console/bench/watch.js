// What it costs a pipeline to be watched, and whether what is seen is true.
import { readFileSync } from 'node:fs';
import { context, go, visit } from './browser.js';
import { median } from './figures.js';
import { motion, query } from './motion.js';
import { start, until } from './node.js';

/** Records that the pipeline reads in each turn, and devices that they come from: more than ten seconds' work on two cores. */
const RECORDS = 4_000_000, DEVICES = 2000;

/** @param {import('../bench.js').Setting} o */
export async function run({ runs, share, say }) {
  return [...await cost(Math.max(2, Math.ceil(runs / 2)), Math.round(RECORDS * share), say), ...await truth(Math.max(10, Math.round(210 * share)), say)];
}

/** @param {number} turns @param {number} records @param {(text: string) => void} say */
async function cost(turns, records, say) {
  const node = await start(), c = await context();
  /** Records a second, and the node's seconds of processor time for a million. @type {Record<'closed' | 'open', { rate: number[], cpu: number[] }>} */
  const seen = { closed: { rate: [], cpu: [] }, open: { rate: [], cpu: [] } };
  for (let i = 0; i < turns * 2; i++) {
    // Closed, open, open, closed: what drifts meets both alike.
    const kind = i % 4 === 0 || i % 4 === 3 ? 'closed' : 'open', name = `hopping-${i}`, input = `input-${i}`;
    // A topic of its own: a pipeline that is added to one that others have read begins where they are.
    const data = await motion(node, input, 24, DEVICES);
    await data.fill(records);
    data.close();
    const page = kind === 'open' ? await visit(node, '#/pipelines', c) : null;
    const read = async () => (await node.call('GET', `pipelines/${name}`)).partitions.reduce((/** @type {number} */ n, /** @type {any} */ p) => n + p.offset, 0);
    await node.call('PUT', `pipelines/${name}`, { query: query(input, `rows-${i}`, true) });
    if (page) await go(page, `#/pipelines/${name}`);
    // The opening is not counted, only the watching.
    const before = await until(async () => { const n = await read(); return n > records * 0.3 && n; }, 'the first records', 300), began = performance.now(), used = cpu(node.pid);
    const after = await until(async () => { const n = await read(); return n > records * 0.95 && n; }, 'the last records', 300);
    const million = (after - before) / 1e6, { rate, cpu: each } = seen[kind];
    rate.push(million / ((performance.now() - began) / 1000));
    each.push((cpu(node.pid) - used) / million);
    say(`${kind}: ${rate.at(-1)?.toFixed(2)} million records/s, ${each.at(-1)?.toFixed(2)} CPU-s a million`);
    await node.call('DELETE', `pipelines/${name}`);
    await page?.close();
  }
  await c.close();
  await node.stop();
  const of = (/** @type {'rate' | 'cpu'} */ what) => [median(seen.open[what]), median(seen.closed[what])], [fast, faster] = of('rate'), [costs, cheaper] = of('cpu');
  // The browser has the node's own cores here; on another machine, only what the node spends counts.
  return [
    { what: 'the node’s CPU for a million records, watched', value: `${costs.toFixed(2)} s against ${cheaper.toFixed(2)} s: ${((costs / cheaper - 1) * 100).toFixed(1)} % more, ${turns} turns`, goal: '≤ 2 % more', met: costs <= cheaper * 1.02 },
    { what: 'throughput beside a browser on the same cores', value: `${fast.toFixed(2)} million/s against ${faster.toFixed(2)}: ${((1 - fast / faster) * 100).toFixed(1)} % less`, goal: '≤ 2 % less', met: fast >= faster * 0.98 },
  ];
}

/** Seconds of processor time that a process has used, as Linux counts them. @param {number} pid */
const cpu = (pid) => readFileSync(`/proc/${pid}/stat`, 'utf8').replace(/^.*\) /, '').split(' ').slice(11, 13).reduce((n, ticks) => n + Number(ticks) / 100, 0);

/** @param {number} windows @param {(text: string) => void} say */
async function truth(windows, say) {
  const node = await start(), data = await motion(node, 'motion', 2), into = 'motion-rows';
  await node.call('PUT', 'pipelines/motion', { query: query('motion', into) });
  const c = await context();
  await c.addInitScript(() => {
    const w = /** @type {any} */ (window), write = CanvasRenderingContext2D.prototype.fillText;
    w.clock = '';
    w.ends = {};
    CanvasRenderingContext2D.prototype.fillText = function (text, ...at) {
      if (text.startsWith('watermark ')) w.clock = text.slice(10);
      return write.call(this, text, ...at);
    };
    // The table behind the picture, which has its newest windows.
    new MutationObserver(() => {
      for (const row of document.querySelectorAll('.picture .unseen tbody tr')) {
        const [end, state, records, rows] = [...row.children].map((cell) => cell.querySelector('time')?.dateTime ?? cell.textContent ?? '');
        if (state === 'closed') w.ends[end] = [Number(records.replace(/\D/g, '')), Number(rows.replace(/\D/g, ''))];
      }
    }).observe(document, { subtree: true, childList: true, characterData: true });
  });
  const page = await visit(node, '#/pipelines/motion', c);
  const told = async () => {
    const { partitions } = (await node.call('GET', 'pipelines/motion/explain')).detail.pipeline ?? await node.call('GET', 'pipelines/motion');
    const marks = partitions.map((/** @type {any} */ p) => Date.parse(p.watermark));
    return marks.length ? Math.min(...marks) : NaN;
  };
  const shown = async () => Date.parse(`${new Date(await told()).toISOString().slice(0, 11)}${await page.evaluate(() => /** @type {any} */ (window).clock)}Z`);

  const behind = [], step = 10;
  let ahead = 0;
  for (let done = 0; done < windows; done += step) {
    if (done >= windows / 2 && done < windows / 2 + step) {
      await node.kill();
      await node.again();
      // Sessions end with the node; a link that is opened in the page's own tab begins another.
      const link = await node.link();
      await page.evaluate((to) => { location.href = to; }, link);
      await page.waitForSelector('dialog.signin', { state: 'detached' });
    }
    await data.pour(step * 5 * 500, 5 * 500 * 5);
    await until(async () => (await told()) >= data.time - 1000, 'the pipeline has read all');
    // What is shown reaches what explain says, and never says more than it.
    const explained = await told(), from = performance.now();
    await until(async () => (await shown()) >= explained - 100, 'the page shows the watermark');
    behind.push(performance.now() - from);
    const now = await shown();
    if (now > await told() + 100) ahead++;
  }
  await page.waitForTimeout(3000);
  const seen = /** @type {Record<string, number[]>} */ (await page.evaluate(() => /** @type {any} */ (window).ends));
  /** @type {Map<string, { rows: number, records: number }>} */
  const written = new Map();
  for (const line of String(await node.run('tail', into, '--from', 'start', '--follow=false')).split('\n')) {
    if (!line) continue;
    const { value } = JSON.parse(line), end = new Date(value.windowEnd).toISOString(), w = written.get(end) ?? { rows: 0, records: 0 };
    w.rows++;
    w.records += value.n;
    written.set(end, w);
  }
  const ends = Object.entries(seen), wrong = ends.filter(([end, [records, rows]]) => written.get(new Date(end).toISOString())?.rows !== rows || written.get(new Date(end).toISOString())?.records !== records);
  for (const [end, [records, rows]] of wrong.slice(0, 5)) say(`window to ${end}: the page says ${records} records and ${rows} rows, the topic has ${JSON.stringify(written.get(new Date(end).toISOString()))}`);
  data.close();
  await c.close();
  await node.stop();
  return [
    { what: 'clocks on the page against explain, a kill among them', value: `${ahead} of ${behind.length} ahead, reached within ${Math.round(Math.max(...behind))} ms`, goal: 'equal', met: ahead === 0 },
    { what: 'windows whose rows differ from the topic', value: `${wrong.length}; ${ends.length} of ${written.size} were seen`, goal: '0', met: wrong.length === 0 && ends.length >= written.size - 1 },
  ];
}
