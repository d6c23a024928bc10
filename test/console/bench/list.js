// The list of very many devices.
import { go, visit } from './browser.js';
import { deviceId } from './fleet.js';
import { quantile, times } from './figures.js';

/** @param {import('../bench.js').Setting} o */
export async function run({ runs, devices, fleet, say }) {
  const node = await fleet(), page = await visit(node, '#/overview'), figures = [];
  const list = [], found = [], changed = [];

  for (let i = 0; i < runs; i++) {
    await go(page, '#/overview');
    await page.waitForSelector('main.overview ol.way');
    await page.waitForTimeout(300);
    list.push(await page.evaluate(async () => {
      const began = performance.now();
      location.hash = '#/devices?columns=tags.site,tags.line';
      // Rows with what the twins hold, not only their names.
      return await /** @type {any} */ (window).bench.painted(() => { const rows = document.querySelectorAll('main.devices .rows .body a'); return rows.length > 10 && rows[0].closest('[role=row]')?.textContent !== '…'; }) - began;
    }));
  }
  figures.push(times(`list of ${devices} devices`, list, 300));

  const field = page.locator('main.devices .query textarea');
  for (let i = 0; i < runs; i++) {
    const id = deviceId(Math.floor(Math.random() * devices));
    await field.click();
    await page.keyboard.press('ControlOrMeta+A');
    await page.evaluate((id) => {
      const w = /** @type {any} */ (window);
      addEventListener('input', (e) => { w.typed = e.timeStamp; }, { capture: true, once: true });
      w.found = w.bench.painted(() => { const rows = document.querySelectorAll('main.devices .rows .body a'); return rows.length === 1 && rows[0].textContent === id; });
    }, id);
    await page.keyboard.insertText(id);
    found.push(await page.evaluate(async () => await /** @type {any} */ (window).found - /** @type {any} */ (window).typed));
  }
  figures.push(times('an id found, from its last letter', found, 200));

  await field.click();
  await page.keyboard.press('ControlOrMeta+A');
  await page.keyboard.press('Delete');
  await page.waitForFunction((n) => Number(document.querySelector('main.devices .rows')?.getAttribute('aria-rowcount')) > n, devices, { timeout: 120_000 });
  const end = new AbortController(), load = node.change({ rate: 1000, signal: end.signal }, (n) => ({ id: deviceId((n * 7919) % devices), tags: { site: 'turin', line: n % 20 } }));
  const scrolled = await page.evaluate(async ([runs]) => {
    const box = /** @type {HTMLElement} */ (document.querySelector('main.devices .rows')), frames = /** @type {number[]} */ ([]), filled = /** @type {number[]} */ ([]);
    let last = NaN, on = true;
    const step = (/** @type {number} */ now) => { if (last) frames.push(now - last); last = now; if (on) requestAnimationFrame(step); };
    requestAnimationFrame(step);
    for (let i = 0; i < runs; i++) {
      const to = Math.random() * (box.scrollHeight - box.clientHeight), from = box.scrollTop;
      // Dragged there, as by the bar, within ten frames.
      for (let n = 1; n <= 10; n++) { box.scrollTop = from + ((to - from) * n) / 10; await new Promise(requestAnimationFrame); }
      const began = performance.now();
      filled.push(await /** @type {any} */ (window).bench.painted(() => { const all = [...box.querySelectorAll('.body > div')]; return all.length > 10 && all.every((r) => r.querySelector('a') && !/…$/.test(r.children[1]?.textContent ?? '')); }) - began);
      await new Promise((resolve) => setTimeout(resolve, 400));
    }
    on = false;
    return { frames: frames.filter((f) => f === f), filled };
  }, [runs]);
  const longest = scrolled.frames.reduce((a, b) => Math.max(a, b), 0), long = scrolled.frames.filter((f) => f > 50).length;
  figures.push({ what: 'longest frame while going to any place', value: `${Math.round(longest)} ms, ${long} of ${scrolled.frames.length} over 50`, goal: '≤ 50 ms', met: longest <= 50 });
  say(`rows of another place are filled after ${Math.round(quantile(scrolled.filled, 0.5))} ms, p99 ${Math.round(quantile(scrolled.filled, 0.99))} ms`);

  for (let i = 0; i < runs; i++) {
    const id = await page.evaluate((i) => document.querySelectorAll('main.devices .rows .body a')[8 + (i % 8)].textContent ?? '', i);
    await page.evaluate(([id, i]) => {
      const w = /** @type {any} */ (window), row = () => [...document.querySelectorAll('main.devices .rows .body > div')].find((r) => r.querySelector('a')?.textContent === id);
      w.changed = w.bench.painted(() => row()?.textContent?.includes(String(1000 + Number(i)))).then(() => Date.now());
    }, [id, i]);
    const before = Date.now();
    await node.call('PATCH', `twins/${id}`, { tags: { line: 1000 + i } });
    changed.push(await page.evaluate(() => /** @type {any} */ (window).changed) - before);
  }
  end.abort();
  const n = await load;
  say(`${n} changes of twins meanwhile`);
  figures.push(times('a row in sight, from the call that changes its twin', changed, 250));
  await page.context().close();
  return figures;
}
