// How long a record takes from the log to the page, and whether the page answers when
// more come than anybody can read.
import { visit } from './browser.js';
import { median, times } from './figures.js';
import { pour } from './kafka.js';
import { start } from './node.js';

/** @param {import('../bench.js').Setting} o */
export async function run({ runs }) {
  const node = await start();
  const figures = [await delay(node, runs), ...await flood(node, runs)];
  await node.stop();
  return figures;
}

/** @param {import('./node.js').Node} node @param {number} runs */
async function delay(node, runs) {
  const end = node.spawn(() => {}, 'simulate', '--devices', '50', '--rate', '500');
  // By arrival: each row then has the time at which the log took it.
  const page = await visit(node, '#/telemetry?time=arrival');
  await page.waitForSelector('.rows .body time');
  await page.waitForTimeout(3000);
  const delays = /** @type {number[]} */ (await page.evaluate(([ms]) => new Promise((resolve) => {
    const { after } = /** @type {any} */ (window).bench, began = Date.now(), all = /** @type {number[]} */ ([]), known = new Set();
    const body = /** @type {Element} */ (document.querySelector('.rows .body'));
    const seen = new MutationObserver(() => {
      const fresh = /** @type {number[]} */ ([]);
      for (const row of body.children) {
        const title = row.querySelector('time')?.title ?? '', id = title + row.textContent, at = Date.parse(title);
        if (at > began && !known.has(id)) fresh.push(at);
        known.add(id);
      }
      after(() => { for (const at of fresh) all.push(Date.now() - at); });
      if (Date.now() - began < ms) return;
      seen.disconnect();
      resolve(all);
    });
    seen.observe(body, { subtree: true, childList: true, characterData: true, attributes: true });
  }), [runs * 1000]));
  await end();
  await page.context().close();
  return times('tail at 500/s, log to painted row', delays, 250);
}

/** @param {import('./node.js').Node} node @param {number} runs */
async function flood(node, runs) {
  const log = await node.log(), over = new AbortController();
  await log.create('flood', 8);
  const page = await visit(node, '#/topics/flood');
  const sent = pour(log, 'flood', 8, { rate: 20_000, signal: over.signal }, (n) => ({ key: `pump-${n % 500}`, value: `{"n":${n},"temperature":${20 + (n % 100) / 10}}` }));
  const before = Date.now();
  await page.waitForSelector('.rows .body time');
  await page.waitForTimeout(3000);
  await page.evaluate(() => {
    const w = /** @type {any} */ (window);
    w.keys = [];
    addEventListener('keydown', (e) => w.bench.after(() => w.keys.push(performance.now() - e.timeStamp)), { capture: true });
  });
  const left = [];
  for (let i = 0; i < runs; i++) {
    await page.keyboard.press(i % 3 ? 'j' : 'k');
    await page.waitForTimeout(250);
    left.push(Number((await page.locator('p.left').textContent({ timeout: 5000 }).catch(() => ''))?.replace(/\D/g, '') || 0));
  }
  const keys = await page.evaluate(() => /** @type {any} */ (window).keys);
  over.abort();
  const rate = Math.round(await sent / ((Date.now() - before) / 1000)), said = median(left);
  log.close();
  await page.context().close();
  return [
    times(`key to painted answer at ${rate}/s`, keys, 100),
    { what: 'left out, in the page’s words', value: `${said} in a second`, goal: 'said', met: said > 0 },
  ];
}
