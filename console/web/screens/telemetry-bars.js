// How many records there were, by event time; late ones stand apart. Counted by the second, so that
// it costs the same however many come.

import { chart } from '../base/chart.js';

/** What is seen while records come, in ms: at first less, so that the picture isn't empty. */
const SPAN = 120_000, FIRST = 30_000;
/** Bars in the picture. */
const BARS = 120;

/** @param {{ label: string, signal: AbortSignal, pick: (time: number) => void }} o */
export function bars(o) {
  const plot = chart({ ...o, unit: 'records', bars: true, height: 88, decimals: 0 });
  /** Records by the second of their event: in time, late. @type {Map<number, [number, number]>} */
  let seconds = new Map();
  let from = NaN, to = NaN, long = SPAN, outside = 0;
  return {
    node: plot.node,
    /** Records that happened before what is seen. */
    get outside() { return outside; },
    /** Whether some came late. */
    get late() { return [...seconds.values()].some(([, late]) => late > 0); },
    clear() {
      [seconds, from, to, outside] = [new Map(), NaN, NaN, 0];
    },
    /** @param {number} event in ms @param {boolean} late */
    add(event, late) {
      if (event < from) { outside++; return; }
      const second = Math.floor(event / 1000), both = seconds.get(second) ?? [0, 0];
      both[late ? 1 : 0]++;
      seconds.set(second, both);
    },
    /** Where the picture begins. */
    get from() { return from; },
    /** Shows a stretch of time. One that moves grows to two minutes, or was longer when it began.
     * @param {number} first in ms @param {number} last @param {boolean} moves */
    show(first, last, moves) {
      if (!moves) [from, to] = [first, Math.max(last, first + 10_000)];
      else {
        long = isFinite(from) ? long : Math.max(SPAN, last - first);
        [from, to] = [Math.max(last - long, isFinite(from) ? from : Math.min(first, last - FIRST)), last];
      }
      const step = Math.max(1, Math.ceil((to - from) / 1000 / BARS));
      /** @type {Map<number, [number, number]>} */
      const sums = new Map();
      for (const [second, [on, late]] of seconds) {
        if (second < from / 1000 - step) { seconds.delete(second); continue; }
        const t = Math.floor(second / step) * step * 1000, sum = sums.get(t) ?? [0, 0];
        sums.set(t, [sum[0] + on, sum[1] + late]);
      }
      const times = [...sums.keys()].sort((a, b) => a - b);
      plot.show({ from, to, step: step * 1000, series: [
        { name: 'Late', tone: 'amber', points: times.map((t) => [t, sums.get(t)?.[1] ?? 0]) },
        { name: 'On time', tone: 'ink', points: times.map((t) => [t, sums.get(t)?.[0] ?? 0]) },
      ] });
    },
  };
}
