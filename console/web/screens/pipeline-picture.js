// The picture of a pipeline: event time sideways, the watermark standing, everything else drifting
// through it. Windows are chosen by a press or the arrow keys.
//
//   const time = picture({ line, signal, choose: (end) => … });
//   page.append(time.node); time.show({ timed: true });

import { clock, count, iso, when } from '../base/format.js';
import { draw, h, keep } from '../base/nodes.js';
import { TOP, axis, clocks, clocksHeight, grid, marks } from './pipeline-axis.js';
import { stage } from './pipeline-canvas.js';
import { FLOW, dots, dotsHeight, flow } from './pipeline-dots.js';
import { endAt, numberAt } from './pipeline-edges.js';
import { ROW, apart, ends, instants, reach, strokes, windows } from './pipeline-windows.js';

/** How much faster than the clock event time passes where a pipeline catches up. Hours lie between
 * two answers of the node then, and there is no motion to follow: the page is drawn once a second,
 * which leaves the processor to the node if both share one. */
const FAST = 60;

/** @typedef {import('./pipeline-time.js').Step} Step */
/** @typedef {{ timed: boolean, onLate?: string, step?: number, paused?: boolean, tried?: boolean }} Setting tried: of a trial, which has no samples and ends */

/** @param {{ line: import('./pipeline-time.js').Timeline, signal: AbortSignal, choose: (end: number) => void, small?: boolean, drawn?: (moved: boolean) => void }} o choose: NaN for the window that closes next; drawn: before each drawing, moved if another answer of the node is shown; small: some windows alone, to look at and press */
export function picture(o) {
  /** @type {Setting} */
  let setting = { timed: true };
  const small = o.small ?? false, memory = { turned: new Map(), chosen: NaN, shown: NaN, small };
  /** @type {import('./pipeline-time.js').Shown | null} */
  let shown = null;
  /** @type {import('./pipeline-axis.js').Axis | null} */
  let at = null;
  let toldAt = -Infinity;
  /** What the timeline had when the picture was paused, as it keeps receiving records. */
  let frozen = /** @type {{ dots: typeof o.line.dots, counts: typeof o.line.counts, at: number } | null} */ (null);

  const top = () => (small ? TOP + 6 : TOP + 8 + clocksHeight(shown?.moment.partitions.filter((p) => !p.merges).length ?? 1) + 20);
  const middle = () => (shown?.step ? reach(shown.step, small).rows * ROW : FLOW);
  const rest = () => (shown && !small && !setting.tried && (shown.step || setting.timed) ? 22 + dotsHeight(setting.timed) : 10);

  const { canvas, paint } = stage({
    signal: o.signal, height: () => Math.round(top() + middle() + rest() + 24),
    paint(s) {
      if (!setting.paused || !shown) {
        const before = shown?.moment;
        shown = o.line.at(setting.step);
        if (shown) o.drawn?.(shown.moment !== before);
        if (shown && !apart(shown.step)) shown.step = undefined;
      }
      if (!shown) return;
      frozen = setting.paused ? frozen ?? { dots: new Map(o.line.dots), counts: [...o.line.counts], at: performance.now() } : null;
      const { step } = shown, mark = isFinite(shown.mark) ? shown.mark : shown.now;
      const r = step ? reach(step, small) : { past: 60_000, future: s.width > 600 ? 16_000 : 2000 };
      at = axis(s.width, mark, r.past, r.future);
      memory.shown = small ? NaN : chosen();
      const y = top(), bottom = y + middle() + rest();
      grid(s, at, mark, bottom);
      if (!small) clocks(s, at, shown);
      if (!step) flow(s, at, (frozen ?? o.line).counts, y, at.x(shown.now));
      else if (instants(step)) strokes(s, at, shown, step, y, memory);
      else windows(s, at, shown, step, y, memory);
      if (rest() > 10) dots(s, at, shown, (frozen ?? o.line).dots, y + middle() + 22, setting, frozen?.at);
      marks(s, at, shown, bottom, setting.tried ? 'newest record' : 'now');
      if (performance.now() - toldAt > 1000) tell();
      return shown.pace > FAST ? 1000 : undefined;
    },
  });

  const [table, marksTable, slider, node] = keep(() => {
    const t = h('table', {}), m = h('table', {}), d = h('div', { class: 'tide', pointerdown: press, ...(!small && { tabindex: 0, keydown: turn }) }, canvas);
    return [t, m, d, h('div', { class: 'picture' }, d, h('div', { class: 'unseen' }, t, m))];
  });

  /** What is seen, for those who don't see it. */
  function tell() {
    toldAt = performance.now();
    if (!shown) return;
    const { step, mark, written } = shown, end = chosen(), open = (/** @type {number} */ at) => (at <= written ? 'closing' : 'open');
    const instant = (/** @type {number} */ t) => (isFinite(t) ? h('time', { datetime: iso(t) }, when(t)) : 'none yet');
    if (step && !small) {
      slider.setAttribute('role', 'slider');
      slider.setAttribute('aria-label', 'Window');
      slider.setAttribute('aria-orientation', 'vertical');
      slider.setAttribute('aria-valuenow', String(Math.round(end / 1000) || 0));
      slider.setAttribute('aria-valuetext', isFinite(end) ? `ending at ${clock(end)}, ${end <= mark ? 'closed' : open(end)}` : 'no window yet');
    } else {
      slider.setAttribute('role', 'img');
      slider.setAttribute('aria-label', step ? 'Windows in event time' : 'Input records and result rows per second');
      for (const name of ['aria-valuenow', 'aria-valuetext', 'aria-orientation']) slider.removeAttribute(name);
    }
    const list = [...step?.windows.values() ?? []].slice(-30), partitions = shown.moment.partitions.filter((p) => !p.merges);
    draw(marksTable, () => [
      h('caption', {}, 'Watermark of each partition, slowest first'),
      h('thead', {}, h('tr', {}, ['Partition', 'Watermark', 'Newest event time'].map((c) => h('th', {}, c)))),
      h('tbody', {}, partitions.sort((a, b) => a.mark - b.mark).slice(0, 16).map((p) => h('tr', {}, [p.partition, instant(p.mark), instant(p.newest)].map((c) => h('td', {}, c))))),
    ]);
    draw(table, () => [
      h('caption', {}, step ? 'Windows' : 'Total input records and result rows'),
      h('thead', {}, h('tr', {}, (step ? ['Window end', 'State', 'Records', 'Rows'] : ['Time', 'Records', 'Rows']).map((c) => h('th', {}, c)))),
      h('tbody', {}, step ? list.map((w) => h('tr', { key: w.end }, [instant(w.end), w.closed ? 'closed' : open(w.end), count(w.records), w.closed ? count(w.rows) : ''].map((c) => h('td', {}, c))))
        : o.line.counts.slice(-20).map((c) => h('tr', { key: c.now }, [instant(c.now), count(c.in), count(c.out)].map((one) => h('td', {}, one))))),
    ]);
  }

  /** The chosen window, or the one that closes next. */
  function chosen() {
    if (isFinite(memory.chosen) || !shown?.step) return memory.chosen;
    if (instants(shown.step)) return shown.step.last;
    return ends(shown.step, shown.mark, 0, 1.5)[0] ?? NaN;
  }

  /** Windows move on while one presses: what counts is the place where the pointer went down. @param {PointerEvent} e */
  function press(e) {
    if (!shown?.step || !at || e.button !== 0) return;
    const { step, mark } = shown, all = [...step.windows.keys()];
    if (instants(step)) {
      const a = at, near = all.reduce((n, end) => (Math.abs(a.x(end) - e.offsetX) < Math.abs(a.x(n) - e.offsetX) ? end : n), all[0]);
      if (near !== undefined) choose(near);
      return;
    }
    const r = reach(step, small), place = (e.offsetY - top()) / ROW;
    if (place < -1 || place > r.rows || !isFinite(step.last)) return;
    choose(endAt(step, Math.floor(numberAt(step, mark) + place - r.closed)));
  }

  /** @param {KeyboardEvent} e */
  function turn(e) {
    const by = { ArrowUp: -1, ArrowLeft: -1, ArrowDown: 1, ArrowRight: 1, PageUp: -5, PageDown: 5 }[e.key];
    if (e.key === 'Escape' || e.key === 'Home') choose(NaN);
    else if (by) step(by);
    else return;
    e.preventDefault();
  }

  /** Goes to the window before or after. @param {number} by */
  function step(by) {
    const s = shown?.step, from = chosen();
    if (!s || !isFinite(from)) return;
    if (instants(s)) {
      const all = [...s.windows.keys()];
      choose(all[Math.min(all.length - 1, Math.max(0, all.findIndex((end) => end >= from) + by))] ?? NaN);
    } else choose(isFinite(s.last) ? endAt(s, Math.round(numberAt(s, from)) + by) : from + by * s.hop);
  }

  /** @param {number} end */
  function choose(end) {
    memory.chosen = end;
    toldAt = -Infinity;
    paint();
    o.choose(end);
  }

  return {
    node, step, choose, get chosen() { return chosen(); }, get shown() { return shown; },
    /** Whether it is drawn again and again. */
    get moves() { return node.isConnected && shown !== null && !setting.paused; },
    /** @param {Partial<Setting>} next */
    show(next) {
      const before = /** @type {any} */ (setting);
      setting = { ...setting, ...next };
      if (Object.entries(next).some(([k, v]) => before[k] !== v)) paint();
    },
    /** Chooses without saying so. @param {number} end */
    mark(end) { memory.chosen = end; },
  };
}
