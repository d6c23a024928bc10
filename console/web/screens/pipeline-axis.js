// The axis of event time, on which the watermark stands still and everything else drifts, and
// the clocks of the partitions above it.

import { clock, counted, duration, wall, zoneOffset } from '../base/format.js';
import { LETTER, write } from './pipeline-canvas.js';

/** @typedef {import('./pipeline-canvas.js').Stage} Stage */
/** @typedef {{ past: number, future: number, left: number, right: number, at: number, x: (t: number) => number }} Axis at: where the watermark stands */

const STEPS = [1, 2, 5, 10, 30, 60, 120, 300, 600, 1800, 3600, 7200, 21600, 43200, 86400, 172800, 604800].map((s) => s * 1000);
const DAY = 864e5;
export const TOP = 26;

/** @param {number} width @param {number} mark @param {number} past @param {number} future in ms @returns {Axis} */
export function axis(width, mark, past, future) {
  const left = 12, right = width - 12, scale = (right - left) / (past + future);
  const x = (/** @type {number} */ t) => left + (t - mark + past) * scale;
  return { past, future, left, right, at: x(mark), x };
}

/** @param {Stage} s @param {Axis} a @param {number} mark @param {number} bottom */
export function grid(s, a, mark, bottom) {
  const { g, ink, sharp } = s, all = a.past + a.future, room = Math.max(2, Math.floor((a.right - a.left) / 72));
  const step = STEPS.find((n) => all / n <= room) ?? Math.ceil(all / room / DAY) * DAY;
  const zone = zoneOffset(mark); // Ticks fall on whole hours and days of the zone that is shown.
  for (let t = Math.ceil((mark - a.past + zone) / step) * step - zone; t < mark + a.future; t += step) {
    const x = sharp(a.x(t));
    g.fillStyle = ink.line;
    g.fillRect(x, TOP, 1, bottom - TOP);
    const text = step >= DAY || (t + zone) % DAY === 0 ? wall(t).slice(5, 10) : step < 60_000 ? clock(t) : clock(t).slice(0, 5);
    if (x + 3 + text.length * LETTER < a.right + 12) write(s, text, x + 3, 18, ink['ink-2']);
  }
}

/** Rows of clocks: of many partitions, several share one, which shows the last of them. */
const CLOCKS = 32;
/** Height of the clocks. @param {number} partitions */
export const clocksHeight = (partitions) => (partitions > 16 ? Math.min(partitions, CLOCKS) * 3 : partitions * 6);

/** The watermark of each partition, with the reach to its newest event.
 * @param {Stage} s @param {Axis} a @param {import('./pipeline-time.js').Shown} shown */
export function clocks(s, a, shown) {
  const { g, ink } = s, { moment, before, share } = shown, list = moment.partitions, steady = before.partitions.length === list.length;
  const n = list.reduce((all, p) => all + (p.merges ? 0 : 1), 0), rows = Math.min(n, n > 16 ? CLOCKS : 16), high = n > 16 ? 3 : 6, thick = n > 16 ? 1 : 2;
  const marks = new Array(rows).fill(Infinity), newest = new Array(rows).fill(-Infinity);
  let last = NaN;
  for (let i = 0, at = 0; i < list.length; i++) {
    const p = list[i], old = steady ? before.partitions[i] : p;
    if (p.merges) continue;
    const row = Math.floor((at++ * rows) / n);
    if (p === moment.last) last = TOP + 8 + row * high;
    if (!isFinite(p.mark)) continue;
    marks[row] = Math.min(marks[row], isFinite(old.mark) ? old.mark + (p.mark - old.mark) * share : p.mark);
    newest[row] = Math.max(newest[row], isFinite(old.newest) ? old.newest + (p.newest - old.newest) * share : p.newest);
  }
  let ahead = 0;
  g.fillStyle = ink.water;
  for (const soft of [true, false]) {
    g.globalAlpha = soft ? 0.45 : 1;
    for (let row = 0; row < rows; row++) {
      const from = a.x(marks[row]), to = Math.min(a.x(newest[row]), a.right), y = TOP + 8 + row * high;
      if (!(from <= a.right)) ahead += soft && isFinite(marks[row]) ? 1 : 0;
      else if (!soft) g.fillRect(Math.max(a.left, from - 1), y, 3, thick);
      else if (to > from) g.fillRect(from, y + thick / 4, to - from, thick / 2);
    }
  }
  const { waits } = moment;
  if (waits) write(s, `partition ${waits.partition} has ${counted(waits.lag, 'unread record')}`, a.at - 8, TOP + 14, ink.amber, 'right');
  else if (moment.last && n > 1) write(s, `partition ${moment.last.partition} is slowest`, a.at - 8, Math.max(TOP + 12, last + 4), ink['ink-2'], 'right');
  if (ahead && a.right - a.at > 190) write(s, 'more partitions ahead →', a.right, TOP + 14, ink['ink-2'], 'right');
}

/** The watermark, and how far the node's clock is ahead of it. @param {Stage} s @param {Axis} a @param {import('./pipeline-time.js').Shown} shown @param {number} bottom @param {string} name of the clock */
export function marks(s, a, shown, bottom, name) {
  const { g, ink, sharp } = s, now = a.x(shown.now), text = bottom + 14;
  if (now <= a.right) {
    g.fillStyle = ink['ink-3'];
    for (let y = TOP; y < bottom; y += 5) g.fillRect(sharp(now), y, 1, 2);
    write(s, name, now + 3, text, ink['ink-2']);
  } else {
    const ahead = `${duration(shown.now - shown.mark)} ahead →`, words = [`${name}, ${ahead}`, ahead].find((one) => one.length * LETTER < a.right - a.at);
    if (words) write(s, words, a.right, text, ink['ink-2'], 'right');
  }
  g.fillStyle = ink.water;
  g.fillRect(Math.round(a.at) - 1, TOP, 2, bottom - TOP);
  const font = g.font;
  g.font = `600 ${font}`;
  write(s, `watermark ${clock(shown.mark, 1)}`, a.at - 6, text, ink.water, 'right');
  g.font = font;
}
