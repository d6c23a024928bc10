// Windows that drift through the watermark: an open one fills as the watermark reaches into it,
// and turns to ink when its end passes.

import { count, duration } from '../base/format.js';
import { still } from '../base/state.js';
import { LETTER, write } from './pipeline-canvas.js';
import { endAt, numberAt } from './pipeline-edges.js';

/** @typedef {import('./pipeline-canvas.js').Stage} Stage */
/** @typedef {import('./pipeline-axis.js').Axis} Axis */
/** @typedef {import('./pipeline-time.js').Step} Step */

export const ROW = 21;
const BAR = ROW - 5, MOST = 12, TURNS = 300;
/** Windows of one instant: GROUP BY System.Timestamp(). */
export const instants = (/** @type {Step} */ s) => s.hop < 1;
/** The mean distance of their ends. @param {Step} s */
const gap = (s) => (s.windows.size > 1 ? (s.last - s.first) / (s.windows.size - 1) : 1000);
/** Whether the windows of a step are told apart on the axis; instants that follow each other closely are a flow. @param {Step | undefined} s */
export const apart = (s) => s !== undefined && !(instants(s) && gap(s) < 300);

/** How much of the windows shows: rows of open and closed ones, and the reach of the axis around the watermark.
 * @param {Step} step @param {boolean} [small] @returns {{ rows: number, closed: number, past: number, future: number }} */
export function reach(step, small = false) {
  if (instants(step)) {
    const past = Math.max(10_000, 2 ** Math.ceil(Math.log2(gap(step) * 5)));
    return { rows: 4, closed: 0, past, future: past / 4 };
  }
  const most = small ? 3 : MOST, open = Math.min(most, Math.max(1, Math.ceil(step.size / step.hop))), closed = small ? 5 - open : open > 5 ? 3 : 5;
  const deep = Math.min(step.size, most * step.hop);
  // An idle partition keeps the watermark behind the clock by the late tolerance, and the newest windows lie in between.
  const ahead = small && (step.late ?? 0) > 2 * deep ? Math.min(MOST, Math.ceil((step.late ?? 0) / step.hop) + open) : 0;
  if (ahead) return { rows: ahead + 2, closed: 1, past: deep + 0.8 * step.hop, future: ahead * step.hop * 1.03 };
  return { rows: open + closed + 1, closed, past: deep + (closed - 0.2) * step.hop, future: deep * 1.03 };
}

/** Ends of the windows around the watermark; those without records among them.
 * @param {Step} step @param {number} mark @param {number} from @param {number} to in windows from the watermark */
export function ends(step, mark, from, to) {
  if (!isFinite(step.last) || !isFinite(mark)) return [];
  const first = Math.ceil(numberAt(step, mark) + from);
  return Array.from({ length: Math.max(0, Math.floor(to - from)) }, (_, i) => endAt(step, first + i));
}

/** @typedef {{ turned: Map<number, number>, shown: number, small: boolean }} Memory turned: when a window was seen to close; shown: the one that is looked at */

/** @param {Stage} s @param {Axis} a @param {import('./pipeline-time.js').Shown} shown @param {Step} step @param {number} top @param {Memory} memory */
export function windows(s, a, shown, step, top, memory) {
  const { g, ink, sharp } = s, { mark, now } = shown, r = reach(step, memory.small), t = performance.now();
  for (const end of ends(step, mark, -r.closed - 1, r.rows - r.closed + 1)) {
    const place = numberAt(step, end) - numberAt(step, mark) + r.closed, seen = Math.min(1, place + 1, r.rows - place), w = step.windows.get(end);
    const passed = end <= mark, closed = passed && (w ? w.closed : true);
    let turn = 0;
    if (seen <= 0 || (!w && end < step.first)) continue;
    const y = sharp(top + place * ROW), start = a.x(w?.start ?? (step.size === step.hop ? endAt(step, numberAt(step, end) - 1) : end - step.size)), from = sharp(Math.max(a.left, start)), to = sharp(Math.min(a.right, a.x(end)));
    const fill = Math.max(0, Math.min(to, sharp(a.at)) - from);
    g.globalAlpha = seen;
    if (w) {
      if (closed && !memory.turned.has(end)) memory.turned.set(end, end > mark - step.hop / 2 ? t : 0);
      turn = closed ? (still() ? 1 : Math.min(1, (t - (memory.turned.get(end) ?? 0)) / TURNS)) : 0;
      if (turn < 1) {
        g.fillStyle = ink['water-soft'];
        g.fillRect(from, y, fill, BAR);
      }
      if (turn > 0) {
        g.globalAlpha = seen * turn;
        g.fillStyle = ink.dry;
        g.fillRect(from, y, fill, BAR);
        g.globalAlpha = seen;
      }
    }
    const chosen = end === memory.shown;
    g.strokeStyle = chosen ? ink.water : closed && w ? ink.dry : ink['ink-3'];
    g.lineWidth = chosen ? 2 : 1;
    g.setLineDash(w || !passed ? [] : [3, 3]);
    g.beginPath();
    // One that begins before the picture has no left edge.
    if (start >= a.left) {
      g.moveTo(from + 0.5, y + 0.5);
      g.lineTo(from + 0.5, y + BAR - 0.5);
    }
    g.moveTo(from, y + 0.5);
    g.lineTo(to - 0.5, y + 0.5);
    g.lineTo(to - 0.5, y + BAR - 0.5);
    g.lineTo(from, y + BAR - 0.5);
    g.stroke();
    g.setLineDash([]);
    label(s, a, { y: y + 12, from, to, fill, after: Math.max(a.x(now), a.at) + 8, ink: turn > 0.5 ? ink.paper : ink['ink-2'], closed, passed: passed || end <= shown.written, wait: end - mark, w });
  }
  g.globalAlpha = 1;
  for (const end of memory.turned.keys()) if (end < mark - 100 * step.hop) memory.turned.delete(end);
}

/** @param {Stage} s @param {Axis} a @param {{ y: number, from: number, to: number, fill: number, after: number, ink: string, closed: boolean, passed: boolean, wait: number, w: import('./pipeline-time.js').Window_ | undefined }} o */
function label(s, a, { y, from, to, fill, after, ink: own, closed, passed, wait, w }) {
  const { ink } = s, wide = (/** @type {string} */ text) => text.length * LETTER + 12;
  const held = `${count(w?.records ?? 0)} ${w?.records === 1 ? 'record' : 'records'}${w?.partial ? ' (partial)' : ''}`;
  if (closed) {
    const texts = !w ? ['no records', 'empty'] : [`${held} → ${count(w.rows)} ${w.rows === 1 ? 'row' : 'rows'}`, `${count(w.records)} → ${count(w.rows)}`, `→ ${count(w.rows)}`];
    if (to <= a.left) return;
    const fits = texts.find((text) => wide(text) < to - from);
    if (fits) write(s, fits, to - 6, y, own, 'right');
    else if (to + wide(texts[0]) < a.at) write(s, texts[0], to + 6, y, ink['ink-2']);
    return;
  }
  if (passed) { // Not all partitions have closed the window yet.
    write(s, wide(`${held}, closing`) < fill ? `${held}, closing` : 'closing', Math.min(to, a.at) - 6, y, ink['ink-2'], 'right');
    return;
  }
  const left = duration(Math.ceil(wait / 1000) * 1000).replace('.0 s', ' s');
  if (wide(held) < fill) {
    write(s, held, a.at - 8, y, ink['ink-2'], 'right');
    if (after + wide(left) < to) write(s, after + wide(`closes in ${left}`) < to ? `closes in ${left}` : left, after, y, ink['ink-2']);
  } else {
    const x = Math.max(after, from + 8), text = [`${held}, closes in ${left}`, `closes in ${left}`, left].find((one) => x + wide(one) < to + 6);
    if (text) write(s, text, x, y, ink['ink-2']);
  }
}

/** Windows of one instant each: strokes as high as what they hold. @param {Stage} s @param {Axis} a @param {import('./pipeline-time.js').Shown} shown @param {Step} step @param {number} top @param {Memory} memory */
export function strokes(s, a, shown, step, top, memory) {
  const { g, ink, sharp } = s, bottom = top + 4 * ROW - 8, all = [...step.windows.values()];
  const most = all.reduce((n, w) => Math.max(n, w.records), 1);
  let free = Infinity;
  for (const w of all.reverse()) {
    const x = sharp(a.x(w.end));
    if (x < a.left || x > a.right) continue;
    const high = 8 + (w.records / most) * 48, closed = w.closed && w.end <= shown.mark;
    g.fillStyle = w.end === memory.shown ? ink.water : closed ? ink.dry : ink['water-soft'];
    g.fillRect(x - 1, bottom - high, 3, high);
    const text = `${count(w.records)}${closed ? ` → ${count(w.rows)}` : ''}`;
    if (x + 6 + text.length * LETTER < free) {
      write(s, text, x + 4, bottom - high + 8, ink['ink-2']);
      free = x;
    }
  }
  g.fillStyle = ink['ink-3'];
  g.fillRect(a.left, bottom, a.right - a.left, 1);
}
