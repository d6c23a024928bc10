// Sampled records on the axis of event time, by how late they came: those beyond the bound fall
// aside, with their reason. And the flow of a pipeline without windows.

import { count, duration } from '../base/format.js';
import { still } from '../base/state.js';
import { LETTER, write } from './pipeline-canvas.js';

/** @typedef {import('./pipeline-canvas.js').Stage} Stage */
/** @typedef {import('./pipeline-axis.js').Axis} Axis */
/** @typedef {import('./pipeline-time.js').Dot} Dot */

const FALLS = 500;
/** @param {string | undefined} reason @param {number} by in ms */
export const lateBy = (reason, by) => (reason === 'early' ? `${duration(-by)} early` : reason === 'out_of_order' ? 'out of order' : `${duration(by)} late`);

/** @typedef {{ timed: boolean, onLate?: string }} Times timed: records have times of their own */

/** @param {boolean} timed */
export const dotsHeight = (timed) => (timed ? 96 : 16);

/** @param {Stage} s @param {Axis} a @param {import('./pipeline-time.js').Shown} shown @param {Map<string, Dot>} all @param {number} top @param {Times} o @param {number} [t] the moment of the animation */
export function dots(s, a, shown, all, top, o, t = performance.now()) {
  const { g, ink } = s, high = dotsHeight(o.timed), { late } = shown.moment.policies, now = a.x(shown.now);
  const edge = Math.min(now, a.right), room = a.right - edge > 190;
  /** @param {string} text @param {number} y @param {string} colour */
  const say = (text, y, colour) => (room ? write(s, text, edge + 8, y, colour) : write(s, text, a.left + 4, y, colour));
  if (!o.timed) {
    g.fillStyle = ink['ink-2'];
    g.globalAlpha = 0.55;
    for (const d of all.values()) {
      const x = a.x(d.arrival);
      if (x >= a.left && x <= edge) g.fillRect(x - 1, top + 3 + (d.partition % 4) * 2, 2.5, 2.5);
    }
    g.globalAlpha = 1;
    if (room) say('records by arrival time', top + 9, ink['ink-2']);
    return;
  }
  // The bound lies where it leaves room for what is beyond, unless it is far from anything that came.
  let most = 1000;
  for (const d of all.values()) if (d.arrival - d.event > most) most = d.arrival - d.event;
  const scale = late > 0 && late < most * 20 ? late * 1.8 : 10 ** Math.ceil(Math.log10(most)), bound = top + Math.min(1, late / scale) * high;
  if (bound < top + high) {
    g.fillStyle = ink['amber-soft'];
    g.fillRect(a.left, bound, edge - a.left, top + high - bound);
    g.fillStyle = ink.amber;
    for (let x = a.left; x < edge; x += 7) g.fillRect(x, s.sharp(bound), 4, 1);
  }
  /** @type {Dot | null} */
  let newest = null;
  /** @type {Dot[]} */
  const aside = [];
  g.fillStyle = ink['ink-2'];
  g.globalAlpha = 0.55;
  for (const d of all.values()) {
    const x = a.x(d.event);
    if (x < a.left) continue;
    if (d.ruling !== 'in_time') aside.push(d);
    else if (x <= edge) g.fillRect(x - 1.2, top + depth(d) - 1.2, 2.5, 2.5);
  }
  g.globalAlpha = 1;
  for (const d of aside) {
    const falls = still() ? 1 : Math.min(1, (t - d.seen) / FALLS), x = Math.min(a.x(d.event), a.right), y = top + depth(d) * falls * falls;
    g.beginPath();
    g.arc(x, y, 3, 0, 7);
    g.fillStyle = d.ruling === 'adjusted' || d.ruling === 'accepted' ? ink.amber : ink.sheet;
    g.strokeStyle = ink.amber;
    g.lineWidth = 1.5;
    g.fill();
    g.stroke();
    if (t - d.seen < 6000 && (!newest || d.seen >= newest.seen)) newest = d;
  }
  /** @param {Dot} d */
  function depth(d) { return Math.min(1, Math.max(0, (d.arrival - d.event) / scale)) * (high - 4) + 2; }
  if (newest) {
    const text = `${newest.key.slice(0, 24)}, ${lateBy(newest.reason, newest.arrival - newest.event)}: ${newest.ruling}`, x = Math.min(a.x(newest.event), a.right), y = top + Math.max(10, depth(newest) + 4);
    const wide = text.length * LETTER, from = x + wide + 8 < edge ? x + 8 : x - 8 - wide;
    if (from > a.left) {
      g.fillStyle = y > bound ? ink['amber-soft'] : ink.sheet;
      g.fillRect(from - 3, y - 10, wide + 6, 14);
      write(s, text, from, y, ink.amber);
    }
  }
  if (room) say('records (lower = more delay)', top + 8, ink['ink-2']);
  if (room && bound < top + high) say(`over ${duration(late).replace('.0 s', ' s')} late: ${o.onLate ?? 'adjust'}`, Math.max(top + 24, bound + 4), ink.amber);
}

export const FLOW = 168;

/** Records that came and rows that they gave, a second, on both sides of a line.
 * @param {Stage} s @param {Axis} a @param {import('./pipeline-time.js').Timeline['counts']} counts @param {number} top @param {number} now */
export function flow(s, a, counts, top, now) {
  const { g, ink, sharp } = s, middle = sharp(top + FLOW / 2), high = FLOW / 2 - 12;
  let most = 1;
  const bars = counts.slice(1).map((c, i) => {
    const from = counts[i], over = (c.now - from.now) / 1000, bar = { from: a.x(from.now), to: a.x(c.now), in: (c.in - from.in) / over, out: (c.out - from.out) / over };
    if (bar.to > a.left) most = Math.max(most, bar.in, bar.out);
    return bar;
  });
  const scale = high / most;
  for (const b of bars) {
    const from = sharp(Math.max(a.left, b.from)), wide = Math.max(1, sharp(Math.min(a.right, b.to)) - from - 1);
    if (b.to < a.left) continue;
    g.fillStyle = ink['ink-3'];
    g.fillRect(from, middle - b.in * scale - 1, wide, b.in * scale);
    g.fillStyle = ink.dry;
    g.fillRect(from, middle + 2, wide, b.out * scale);
  }
  g.fillStyle = ink['ink-3'];
  g.fillRect(a.left, middle, a.right - a.left, 1);
  const last = bars.at(-1), x = Math.min(a.right, now) + 8, room = a.right - x > 130;
  const say = (/** @type {string} */ text, /** @type {number} */ y) => write(s, text, room ? x : a.left, y, ink['ink-2']);
  if (room || !bars.length) {
    say(last ? `${count(last.in, 1)} records per second` : 'input records (above the line)', middle - 8);
    say(last ? `${count(last.out, 1)} rows per second` : 'result rows (below the line)', middle + 18);
  }
}
