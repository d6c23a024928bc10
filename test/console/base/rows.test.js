import { deepEqual, equal, ok } from 'node:assert/strict';
import { accessible, blank, inPage, test } from '../console.js';

/** @param {Parameters<typeof blank>[0]} [o] */
async function table(o) {
  const page = await blank(o);
  await inPage(async (load) => {
    const { rows } = await load('base/rows.js'), { h } = await load('base/nodes.js');
    const w = /** @type {any} */ (window);
    w.log = [];
    w.items = Array.from({ length: 100_000 }, (_, i) => ({ id: `d${i}`, n: i }));
    w.table = rows({
      label: 'Devices', signal: new AbortController().signal, key: (/** @type {any} */ d) => d.id,
      columns: [{ title: 'device', width: '2fr' }, { title: 'n', width: '80px', class: 'n' }, { title: 'more', width: '80px' }],
      cells: (/** @type {any} */ d) => [h('a', { href: `#/devices/${d.id}` }, d.id), d.n, 'x'],
      choose: (/** @type {any} */ d) => w.log.push(`choose ${d.id}`), open: (/** @type {any} */ d) => w.log.push(`open ${d.id}`),
    });
    document.querySelector('main')?.append(w.table.node);
    w.table.show(w.items);
  }, undefined, page);
  await page.waitForSelector('.rows .body [role=row]');
  return page;
}

test('of 100,000 rows those in sight are nodes, and any place is reached', async () => {
  const page = await table();
  const got = await page.evaluate(async () => {
    const w = /** @type {any} */ (window), node = w.table.node;
    const frame = () => new Promise((resolve) => requestAnimationFrame(resolve));
    let most = 0, wrong = 0;
    for (let i = 0; i <= 40; i++) {
      node.scrollTop = (node.scrollHeight * i) / 40;
      await frame();
      w.table.redraw();
      await frame();
      most = Math.max(most, node.querySelectorAll('[role=row]').length);
      const first = Math.floor(node.scrollTop / 28), seen = [...node.querySelectorAll('.body a')].map((a) => a.textContent);
      if (!seen.includes(`d${Math.min(first + 2, 99_999)}`)) wrong++;
    }
    return { most, wrong };
  });
  equal(got.wrong, 0);
  ok(got.most < 60, `${got.most} rows are nodes`);
  await accessible(page);
});

test('rows that come into sight take the nodes of those that left it, but no press and no focus', async () => {
  const page = await table();
  /** Scrolls there, and says how many nodes of rows stayed, and whether that of the row at the top did. */
  const go = (/** @type {number} */ to) => page.evaluate(async (to) => {
    const { table: { node } } = /** @type {any} */ (window), of = () => [...node.querySelectorAll('.body > div')], before = of();
    node.scrollTop = to;
    await new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve)));
    const after = of(), texts = after.map((r) => Number(r.firstChild.textContent.slice(1)));
    return { kept: after.filter((r) => before.includes(r)).length / after.length, first: after.includes(before[0]), inOrder: texts.every((n, i) => !i || n === texts[i - 1] + 1) };
  }, to);
  await go(28_000);
  deepEqual(await go(56_000), { kept: 1, first: true, inOrder: true });
  deepEqual(await go(56_084), { kept: 1, first: true, inOrder: true });
  deepEqual(await go(56_000), { kept: 1, first: true, inOrder: true });
  await page.evaluate("document.querySelector('.rows .body a').focus({ preventScroll: true })");
  equal((await go(28_000)).first, false);
  equal(await page.evaluate("document.activeElement.closest('.body')"), null);
  const row = page.locator('.rows .body [role=row]').nth(10);
  await row.hover({ position: { x: 300, y: 10 } });
  await page.mouse.down();
  equal((await go(56_000)).kept, 0);
  await page.mouse.up();
  equal((await go(28_000)).kept, 1);
});

test('rows are chosen and opened by keys and by a press', async () => {
  const page = await table();
  for (const k of ['j', 'j', 'k', 'j', 'Enter']) await page.keyboard.press(k);
  await page.focus('.rows');
  for (const k of ['End', 'ArrowUp', 'Enter']) await page.keyboard.press(k);
  await page.keyboard.press('Home');
  await page.click('.rows .body [aria-rowindex="5"]', { position: { x: 300, y: 10 } });
  deepEqual(await page.evaluate('log'), ['choose d0', 'choose d1', 'choose d0', 'choose d1', 'open d1', 'choose d99999', 'choose d99998', 'open d99998', 'choose d0', 'choose d3']);
  // What comes on top moves the choice along, and not what one reads.
  await page.evaluate('table.node.scrollTop = 280; new Promise((resolve) => requestAnimationFrame(resolve))');
  await page.evaluate('items.unshift({ id: "new", n: -1 }); table.show(items, 1)');
  equal(await page.evaluate('table.node.scrollTop'), 308);
  equal(await page.evaluate('table.chosen.id'), 'd3');
});

test('a press on a link chooses its row only when it ends', async () => {
  const page = await table();
  await page.getByRole('link', { name: 'd3', exact: true }).hover();
  await page.mouse.down();
  deepEqual(await page.evaluate('log'), []);
  await page.mouse.up();
  deepEqual(await page.evaluate('[log, location.hash]'), [['choose d3'], '#/devices/d3']);
});

test('on a narrow screen two columns are left', async () => {
  const page = await table({ width: 390, height: 800 });
  equal(await page.locator('.rows .body [aria-rowindex="2"] > :visible').count(), 2);
  equal(await page.evaluate('document.documentElement.scrollWidth'), 390);
});
