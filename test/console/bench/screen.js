// From the opening of the link to a screen with live numbers, in a browser without a past.
import { context } from './browser.js';
import { times } from './figures.js';
import { start, until } from './node.js';

/** @param {import('./node.js').Node} node @param {number} runs */
async function open(node, runs) {
  const took = [];
  for (let i = 0; i < runs; i++) {
    const c = await context(), page = await c.newPage();
    await page.addInitScript(() => {
      const w = /** @type {any} */ (window);
      // Each stop on the way of the data has its number.
      w.first = w.bench.painted(() => { const all = [...document.querySelectorAll('ol.way .value')]; return all.length > 0 && all.every((e) => /\d/.test(e.textContent ?? '')); });
    });
    await page.goto(await node.link(), { waitUntil: 'commit' });
    took.push(Number(await page.evaluate(() => /** @type {any} */ (window).first)));
    await c.close();
  }
  return took;
}

/** @param {import('../bench.js').Setting} o */
export async function run({ runs, fleet }) {
  const demo = await start({ demo: true });
  // A rate needs two readings, which a node has some seconds after its start.
  await until(async () => (await demo.call('GET', 'metrics?name=rows')).series.some((/** @type {any} */ s) => s.values.some((/** @type {any} */ v) => v !== null)), 'the first rates');
  const few = await open(demo, runs);
  await demo.stop();
  const many = await open(await fleet(), runs);
  return [times('first useful screen, 50 devices', few, 1000), times('first useful screen, 100,000 devices', many, 1000)];
}
