import { deepEqual, equal, ok } from 'node:assert/strict';
import { accessible, blank, inPage, test } from '../console.js';

test('lines have gaps, and a table behind them, in both themes', async () => {
  for (const theme of /** @type {const} */ (['light', 'dark'])) {
    const page = await blank({ theme });
    const got = await inPage(async (load) => {
      const { chart } = await load('base/chart.js');
      const frames = async () => { for (let i = 0; i < 4; i++) await new Promise((resolve) => requestAnimationFrame(resolve)); };
      const plot = chart({ label: 'temperature', unit: '°C', signal: new AbortController().signal });
      document.querySelector('main')?.append(plot.node);
      const to = Date.UTC(2026, 10, 24, 9, 30), from = to - 600_000;
      const line = (/** @type {number} */ v) => Array.from({ length: 60 }, (_, i) => [from + i * 10_000, v]).filter((_, i) => i < 20 || i > 40);
      plot.show({ from, to, gap: 30_000, low: 0, high: 10, series: [{ name: 'demo-0004', points: line(2) }, { name: 'demo-0031', points: line(8), chosen: true }] });
      await frames();
      const canvas = /** @type {HTMLCanvasElement} */ (plot.node.querySelector('canvas')), g = canvas.getContext('2d');
      const right = canvas.width, y = 132 - 0.8 * 118; // of the value 8
      const at = (/** @type {number} */ share) => [...(g?.getImageData(40 + share * (right - 40), y, 1, 1).data ?? [])];
      return { line: at(0.1), gap: at(0.5), rows: plot.node.querySelectorAll('tbody tr').length, caption: plot.node.querySelector('caption')?.textContent };
    }, undefined, page);
    ok(got.line[3] > 200, `the line is drawn: ${got.line}`);
    deepEqual(got.line.slice(0, 3).map((v) => Math.round(v / 30)), (theme === 'light' ? [0, 106, 122] : [98, 203, 217]).map((v) => Math.round(v / 30)));
    equal(got.gap[3], 0);
    equal(got.caption, 'temperature, °C');
    ok(got.rows > 10 && got.rows <= 21, `${got.rows} rows`);
    await accessible(page);
  }
});

test('each line keeps a colour of its own, named in a legend, and a lone reading is a dot', async () => {
  const got = await inPage(async (load) => {
    const { chart } = await load('base/chart.js');
    const frames = async () => { for (let i = 0; i < 4; i++) await new Promise((resolve) => requestAnimationFrame(resolve)); };
    const plot = chart({ label: 'temperature', signal: new AbortController().signal });
    document.querySelector('main')?.append(plot.node);
    const show = async (/** @type {string[]} */ names) => {
      plot.show({ from: 0, to: 1000, low: 0, high: 10, series: names.map((name, i) => ({ name, points: [[500, i + 1]] })) });
      await frames();
      return Object.fromEntries([...plot.node.querySelectorAll('.legend li')].map((li) => [li.textContent, getComputedStyle(li, '::before').backgroundColor]));
    };
    const first = await show(['a', 'b', 'c', 'd', 'e']), canvas = plot.node.querySelector('canvas');
    const { data } = canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height);
    /** @type {Record<string, number>} */
    const pixels = {};
    for (let i = 0; i < data.length; i += 4) {
      const colour = `rgb(${data[i]}, ${data[i + 1]}, ${data[i + 2]})`;
      if (data[i + 3] === 255) pixels[colour] = (pixels[colour] ?? 0) + 1;
    }
    return { first, dots: Object.values(first).map((colour) => pixels[colour] ?? 0), second: await show(['f', 'c', 'e']) };
  });
  deepEqual(Object.keys(got.first), ['a', 'b', 'c', 'd', 'e']);
  equal(new Set(Object.values(got.first)).size, 5);
  ok(got.dots.every((n) => n >= 8), `pixels in each colour of the legend: ${got.dots}`);
  deepEqual([got.second.c, got.second.e], [got.first.c, got.first.e]);
  equal(new Set(Object.values(got.second)).size, 3);
});
