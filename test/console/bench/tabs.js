// Eight tabs with live pages, and a tail beside them. Chromium without a window hides no
// tab, so each is told that it is hidden, as a browser with one tells it.
import { context, visit } from './browser.js';
import { times } from './figures.js';
import { start } from './node.js';

const PLACES = ['overview', 'telemetry', 'topics/temperature', 'pipelines/temperature', 'pipelines', 'devices', 'devices/demo-1', 'routes'];

/** @param {import('../bench.js').Setting} o */
export async function run({ runs, say }) {
  const node = await start({ demo: true }), c = await context();
  let records = 0;
  const end = node.spawn(() => { records++; }, 'tail');
  const tabs = [];
  /** @param {import('./browser.js').Page} page @param {boolean} hidden */
  const hide = (page, hidden) => page.evaluate((hidden) => {
    Object.defineProperty(document, 'hidden', { configurable: true, value: hidden });
    document.dispatchEvent(new Event('visibilitychange'));
  }, hidden);
  /** The page's stream has begun. @param {import('./browser.js').Page} page */
  const served = (page) => page.waitForResponse((r) => r.url().endsWith('/api/v1/live') && r.ok(), { timeout: 20_000 });
  for (const place of PLACES) {
    const open = new Set();
    if (tabs.length) await hide(tabs[tabs.length - 1].page, true);
    const page = await visit(node, `#/${place}`, c);
    page.on('request', (r) => open.add(r)).on('requestfinished', (r) => open.delete(r)).on('requestfailed', (r) => open.delete(r));
    await Promise.all([served(page), page.reload()]);
    tabs.push({ page, open });
  }

  const took = [], held = [];
  let silent = 0, before = tabs.length - 1;
  for (let i = 0; i < Math.max(runs, tabs.length); i++) {
    const at = i % tabs.length, had = records, { page } = tabs[at];
    await hide(tabs[before].page, true);
    const began = performance.now();
    await Promise.all([served(page), hide(page, false)]);
    took.push(performance.now() - began);
    before = at;
    await page.waitForTimeout(1500);
    const others = tabs.flatMap((t, j) => (j === at ? [] : [...t.open].map((r) => `${PLACES[j]}: ${/** @type {any} */ (r).method()} ${/** @type {any} */ (r).url()}`)));
    if (others.length > Math.max(0, ...held)) say(others.join('\n  '));
    held.push(others.length);
    if (records === had) silent++;
  }
  await end();
  await c.close();
  await node.stop();
  const most = held.reduce((a, b) => Math.max(a, b), 0);
  return [
    { ...times('a tab of eight, shown until it is served', took, 20_000), goal: 'served' },
    { what: 'connections of the seven hidden tabs', value: String(most), goal: '0', met: most === 0 },
    { what: 'gemello tail beside them', value: `${records} records${silent ? `, silent in ${silent} of ${held.length} turns` : ''}`, goal: 'served', met: silent === 0 },
  ];
}
