// Event time between the answers of the node, and the picture of it, whatever its size.
import { deepEqual, equal, ok } from 'node:assert/strict';
import { inPage, test } from '../console.js';

test('what is shown lies between two answers of the node', async () => {
  const got = await inPage(async (load) => {
    const { timeline } = await load('screens/pipeline-time.js');
    const line = timeline(), began = Date.now(), start = began + 3_600_000; // the node’s clock is an hour ahead
    const answer = (/** @type {number} */ t) => ({
      now: new Date(start + t).toISOString(), size: '60s', hop: '5s', policies: { outOfOrder: '2s' },
      partitions: [{ partition: 0, watermark: new Date(start + t - 2000).toISOString(), lag: 0, in: t, out: 0, adjusted: 0, dropped: 0 }, { partition: 1, lag: 0, in: 0, out: 0, adjusted: 0, dropped: 0 }],
      windows: [],
    });
    /** @type {number[]} */
    const marks = [];
    for (let t = 0; t < 1500; t += 25) {
      Date.now = () => began + t;
      if (t % 250 === 0) line.push(answer(t));
      marks.push(line.at().mark - start + 2000 - t);
    }
    return { marks, last: line.newest.last.partition };
  });
  // The first answers are too few. After them, the picture keeps a steady distance from the node.
  deepEqual([...new Set(got.marks.slice(30).map(Math.round))], [-350]);
  equal(got.last, 0);
});

test('the terms add up to the watermark, whichever clock holds it', async () => {
  deepEqual(await inPage(async (load) => {
    const { sum } = await load('screens/pipeline-why.js');
    const t = Date.UTC(2026, 10, 24, 9, 28), held = { partition: 6, source: '', newest: t, arrival: t + 1000, mark: t - 2000, late: 5000, outOfOrder: 2000, lag: 0 };
    return [sum(held, true), sum({ ...held, arrival: t + 60_000, mark: t + 55_000 }, true), sum({ ...held, mark: t + 1000 }, false)].map((terms) => terms.map((/** @type {string[]} */ [, value]) => value).join(' '));
  }), ['09:28:00.000 −2.000 s 09:27:58.000', '09:29:00.000 −5.000 s 09:28:55.000', '09:28:01.000 09:28:01.000']);
});

test('a thousand partitions and windows are drawn in a part of a frame', async () => {
  const took = await inPage(async (load) => {
    const { timeline } = await load('screens/pipeline-time.js'), { picture } = await load('screens/pipeline-picture.js');
    const line = timeline(), over = new AbortController(), time = picture({ line, signal: over.signal, choose: () => {} }), now = Date.now(), iso = (/** @type {number} */ t) => new Date(t).toISOString();
    document.querySelector('main')?.append(time.node);
    for (const t of [now - 1000, now - 500]) {
      line.push({
        now: iso(t), size: '1000s', hop: '1s', policies: { late: '5s' },
        partitions: Array.from({ length: 1000 }, (_, partition) => ({ partition, watermark: iso(t - partition), newest: iso(t), arrival: iso(t), lag: 0, in: 9, out: 9, adjusted: 0, dropped: 0 })),
        windows: Array.from({ length: 1000 }, (_, i) => ({ end: iso(Math.floor(t / 1000) * 1000 + i * 1000), start: iso(t), closed: false, records: i, keys: 1 })),
        sample: Array.from({ length: 50 }, (_, i) => ({ event: iso(t - i * 10), arrival: iso(t), key: `d${i}`, partition: 0, ruling: 'in_time' })),
      });
    }
    const times = [];
    for (let i = 0; i < 30; i++) {
      const began = performance.now();
      time.show({ timed: i % 2 === 0 });
      times.push(performance.now() - began);
    }
    over.abort();
    time.node.remove();
    return times.sort((a, b) => a - b)[0]; // other work of the machine makes the rest longer
  });
  ok(took < 16, `${took} ms for a frame`);
});

test('months are drawn at the ends that the node lists', async () => {
  deepEqual(await inPage(async (load) => {
    const { ends } = await load('screens/pipeline-windows.js');
    return [ends({ hop: 31, last: 90, ends: [31, 59, 90] }, 60, -2, 2), ends({ hop: 10, last: 90 }, 65, -1, 1)];
  }), [[31, 59, 90, 121], [60, 70]]);
});
