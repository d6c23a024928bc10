// Charts over time, on canvas. Lines break at gaps. Several lines get different colours and a
// legend. Each chart has a hidden table for screen readers.
//
//   const plot = chart({ label: 'temperature', unit: '°C', signal });
//   page.append(plot.node);
//   plot.show({ from, to, gap: 30_000, series: [{ name: 'demo-0031', points: [[t, 26.1], …], chosen: true }] });
//
// With `bars` a point is a bar from its time on for `step` ms, and series stand on each other.

import { draw, h, keep } from './nodes.js';
import { clock, count, dayOf, when } from './format.js';
import { onceAFrame, still } from './state.js';

/** @typedef {{ name: string, points: [time: number, value: number | null][], chosen?: boolean, tone?: 'ink' | 'water' | 'amber' | 'red' }} Series
 *  points by time; null and longer waits than `gap` break the line. At most five are drawn as lines, the chosen ones first. */
/** @typedef {{ from: number, to: number, series: Series[], gap?: number, step?: number, low?: number, high?: number, band?: [from: number, to: number] }} Picture band: a time to shade */

/** One colour per line. Amber and red are left out, because they mean late and failed. */
const PALETTE = ['light-dark(#2456c9, #8ab0ff)', 'light-dark(#2d7d1f, #86d46f)', 'light-dark(#b0267f, #f78fd0)', 'light-dark(#7a6a00, #d9cb5a)', 'light-dark(#16201f, #e7edeb)'];

/** CSS colours as canvas takes them, in the current theme. @type {Map<string, string>} */
const colours = new Map();
/** @param {HTMLElement} node @param {string} css */
function colour(node, css) {
  const key = `${document.documentElement.dataset.theme} ${matchMedia('(prefers-color-scheme: dark)').matches} ${css}`;
  if (!colours.has(key)) {
    node.style.color = css;
    colours.set(key, getComputedStyle(node).color);
    node.style.color = ''; // the table behind has text, too
  }
  return /** @type {string} */ (colours.get(key));
}

/** Round values within a stretch, two to five of them. @param {number} low @param {number} high @param {number} decimals */
function round(low, high, decimals) {
  const power = 10 ** Math.floor(Math.log10(high - low));
  /** @type {number[]} */
  let marks = [];
  for (const n of [5, 2, 1, 0.5, 0.2]) {
    const step = Math.max(n * power, 10 ** -decimals), first = Math.ceil(low / step - 1e-9);
    marks = Array.from({ length: Math.floor(high / step + 1e-9) - first + 1 }, (_, i) => (first + i) * step || 0); // no −0
    if (marks.length > 1) break;
  }
  return marks;
}

/** @param {{ label: string, signal: AbortSignal, unit?: string, bars?: boolean, height?: number, decimals?: number, pick?: (time: number) => void, zoom?: (from: number, to: number) => void }} o pick: a press on the chart; zoom: a drag across it with the mouse */
export function chart(o) {
  const { unit = '', height = 150, decimals = 1 } = o;
  /** @type {Picture} */
  let picture = { from: 0, to: 1, series: [] };
  let pointer = NaN, anchor = NaN, tableAt = -Infinity, paintedAt = -Infinity, later = 0;
  let width = 0, font = ''; // asked for in a picture, they would have the browser lay the page out
  const [canvas, table, legend, node] = keep(() => {
    /** @type {HTMLCanvasElement} */
    const c = h('canvas', {
      'aria-hidden': 'true', style: { height: `${height}px` },
      pointermove: (e) => { pointer = e.offsetX; redraw(); }, pointerleave: () => { pointer = NaN; redraw(); },
      pointerdown: press, pointerup: release, pointercancel: () => { anchor = NaN; },
    });
    const t = h('table', {}), l = h('ul', { class: 'legend', 'aria-label': 'Legend', hidden: true });
    return [c, t, l, h('figure', { class: 'chart', 'aria-label': o.label }, c, l, h('div', { class: 'unseen' }, t))];
  });
  /** The name of the line that has each colour of the palette. A line keeps its colour while it is shown. @type {(string | undefined)[]} */
  let owners = [];
  const several = () => !o.bars && picture.series.length > 1;
  /** @param {Series} s */
  const colourOf = (s) => (s.chosen ? 'var(--water)' : several() ? PALETTE[owners.indexOf(s.name)] : `var(--${s.tone && s.tone !== 'ink' ? s.tone : 'ink-2'})`);
  /** Gives each line a colour, and shows the legend. @param {Series[]} series */
  function assign(series) {
    owners = PALETTE.map((_, i) => series.find((s) => s.name === owners[i])?.name);
    for (const s of series) if (!owners.includes(s.name)) owners[owners.indexOf(undefined)] = s.name;
    const more = picture.series.length - series.length;
    legend.hidden = !several();
    draw(legend, () => several() && [series.map((s) => h('li', { key: s.name, style: { '--colour': colourOf(s) } }, s.name.slice(0, 128))), more > 0 && h('li', {}, `${count(more)} more not shown`)]);
  }
  let left = 0; // of the picture; what stands before it are values
  /** @param {number} x @returns {number} */
  const timeAt = (x) => picture.from + ((x - left) / (width - left)) * (picture.to - picture.from);
  /** @param {PointerEvent} e */
  function press(e) {
    o.pick?.(timeAt(e.offsetX));
    if (!o.zoom || e.pointerType !== 'mouse' || e.button !== 0) return; // a finger scrolls the page
    anchor = e.offsetX;
    canvas.setPointerCapture(e.pointerId);
  }
  /** A drag of a few pixels is a click. @param {PointerEvent} e */
  function release(e) {
    const [from, to] = [anchor, e.offsetX].sort((a, b) => a - b).map((x) => Math.min(Math.max(x, left), width));
    anchor = NaN;
    if (to - from >= 8) o.zoom?.(timeAt(from), timeAt(to));
  }

  function paint() {
    const g = canvas.getContext('2d');
    if (!g || !width) return;
    paintedAt = performance.now();
    const dense = devicePixelRatio || 1;
    if (canvas.width !== Math.round(width * dense)) canvas.width = Math.round(width * dense);
    if (canvas.height !== Math.round(height * dense)) canvas.height = Math.round(height * dense);
    g.setTransform(dense, 0, 0, dense, 0, 0);
    g.clearRect(0, 0, width, height);
    g.font = `11px ${font ||= getComputedStyle(node).fontFamily}`;
    const { from, to, gap = Infinity } = picture, right = width, top = 14, bottom = height - 18;
    const series = [...picture.series].sort((a, b) => Number(b.chosen ?? false) - Number(a.chosen ?? false)).slice(0, o.bars ? 8 : PALETTE.length);
    if (!o.bars) assign(series);
    /** @type {Map<number, number>} */
    const sums = new Map();
    let [low, high] = [picture.low ?? (o.bars ? 0 : Infinity), picture.high ?? -Infinity];
    for (const { points } of series) {
      for (const [t, v] of points) {
        if (v === null || t > to || t + (picture.step ?? 0) < from) continue;
        if (o.bars) sums.set(t, (sums.get(t) ?? 0) + v);
        const y = o.bars ? sums.get(t) ?? 0 : v;
        if (y < low) low = y;
        if (y > high) high = y;
      }
    }
    if (!(high > low)) [low, high] = isFinite(high) ? (o.bars ? [0, high || 1] : [high - 1, high + 1]) : [0, 1];
    const marks = o.bars ? [high] : round(low, high, decimals), words = marks.map((v) => `${count(v, decimals)} ${unit}`.trim());
    // In steps, so that the picture keeps still when a figure gets longer.
    left = o.bars ? 0 : Math.ceil((Math.max(0, ...words.map((w) => g.measureText(w).width)) + 8) / 8) * 8;
    const x = (/** @type {number} */ t) => left + ((t - from) / (to - from)) * (right - left);
    const y = (/** @type {number} */ v) => bottom - ((v - low) / (high - low)) * (bottom - top);
    const ink = (/** @type {string} */ name) => colour(node, `var(--${name})`);

    g.textBaseline = 'alphabetic';
    g.fillStyle = ink('line');
    for (const v of o.bars ? [0, high] : marks) g.fillRect(0, Math.round(y(v)), right, 1);
    g.fillStyle = ink('ink-2');
    const long = to - from > 43_200_000, name = (/** @type {number} */ t, digits = 0) => (long ? `${dayOf(t)} ${clock(t).slice(0, 5)}` : clock(t, digits));
    const steps = Math.max(1, Math.min(6, Math.floor((right - left) / 110)));
    for (let i = 0; i <= steps; i++) {
      g.textAlign = i === 0 ? 'left' : i === steps ? 'right' : 'center';
      g.fillText((to - from > 864e6 ? dayOf : name)(from + ((to - from) * i) / steps), left + ((right - left) * i) / steps, height - 4);
    }
    g.textAlign = 'left';
    g.save();
    g.beginPath();
    g.rect(left, 0, right - left, height);
    g.clip();
    sums.clear();
    if (picture.band) {
      g.fillStyle = colour(node, 'color-mix(in srgb, var(--red) 16%, transparent)');
      g.fillRect(x(picture.band[0]), top, Math.max(2, x(picture.band[1]) - x(picture.band[0])), bottom - top);
    }
    g.fillStyle = colour(node, 'color-mix(in srgb, var(--water) 16%, transparent)');
    if (isFinite(anchor)) g.fillRect(anchor, top, pointer - anchor, bottom - top);
    for (const one of series.reverse()) {
      g.fillStyle = g.strokeStyle = colour(node, colourOf(one));
      g.lineWidth = one.chosen ? 2 : 1.25;
      g.beginPath();
      let before = -Infinity;
      // A reading without neighbours has no line, so it gets a dot, as do all readings of a sparse line.
      const dots = new Path2D(), sparse = one.points.length * 24 < right - left;
      for (const [i, [t, v]] of one.points.entries()) {
        if (v === null) { before = -Infinity; continue; }
        if (o.bars) {
          const base = sums.get(t) ?? 0, step = picture.step ?? 1000;
          sums.set(t, base + v);
          g.fillRect(x(t), y(base + v), Math.max(1, x(t + step) - x(t) - 1), y(base) - y(base + v));
          continue;
        }
        if (t - before > gap || !isFinite(before)) g.moveTo(x(t), y(v));
        else g.lineTo(x(t), y(v));
        const next = one.points[i + 1], alone = !(t - before <= gap && isFinite(before)) && (!next || next[1] === null || next[0] - t > gap);
        if (sparse || alone) {
          dots.moveTo(x(t) + 2.5, y(v));
          dots.arc(x(t), y(v), 2.5, 0, 2 * Math.PI);
        }
        before = t;
      }
      g.stroke();
      g.fill(dots);
    }
    if (isFinite(pointer) && pointer <= right) {
      g.fillStyle = ink('ink');
      g.fillRect(pointer, top, 1, bottom - top);
      const t = o.bars && picture.step ? Math.floor(timeAt(pointer) / picture.step) * picture.step : timeAt(pointer); // a bar is named by its start
      const side = pointer > (left + right) / 2 ? -1 : 1;
      let at = pointer + 4 * side;
      /** @param {string} text @param {string} paint */
      const append = (text, paint) => {
        g.fillStyle = paint;
        g.fillText(text, at, top - 4);
        at += side * (g.measureText(text).width + 10);
      };
      g.textAlign = side < 0 ? 'right' : 'left';
      append(name(t, 1), ink('ink'));
      for (const s of series.toReversed()) {
        const near = s.points.reduce((/** @type {[number, number | null] | null} */ a, p) => (!a || Math.abs(p[0] - t) < Math.abs(a[0] - t) ? p : a), null);
        if (near) append(count(near[1], decimals), colour(node, colourOf(s)));
      }
      g.textAlign = 'left';
    }
    g.restore();
    g.fillStyle = ink('ink-2');
    for (const [i, v] of marks.entries()) g.fillText(words[i], 0, y(v) - 3);
    if (performance.now() - tableAt > 2000) tell();
  }

  /** The table behind: at most 20 moments of each series. */
  function tell() {
    tableAt = performance.now();
    const { series } = picture, all = series[0]?.points ?? [], every = Math.max(1, Math.ceil(all.length / 20));
    draw(table, () => [
      h('caption', {}, `${o.label}${unit && `, ${unit}`}`),
      h('thead', {}, h('tr', {}, h('th', {}, 'Time'), series.slice(0, 8).map((s) => h('th', {}, s.name)))),
      h('tbody', {}, all.filter((_, i) => i % every === 0).map(([t], i) => h('tr', {}, h('td', {}, when(t)), series.slice(0, 8).map((s) => h('td', {}, count(s.points[i * every]?.[1], decimals)))))),
    ]);
  }

  const redraw = onceAFrame(o.signal, paint);
  const size = new ResizeObserver(() => { width = canvas.clientWidth; redraw(); }), theme = new MutationObserver(redraw), dark = matchMedia('(prefers-color-scheme: dark)');
  size.observe(canvas);
  theme.observe(document.documentElement, { attributes: true, attributeFilter: ['data-theme'] });
  dark.addEventListener('change', redraw, { signal: o.signal });
  o.signal.addEventListener('abort', () => { size.disconnect(); theme.disconnect(); }, { once: true });
  return {
    node,
    /** @param {Picture} next */
    show(next) {
      picture = next;
      // With reduced motion a step a second.
      const wait = still() ? paintedAt + 1000 - performance.now() : 0;
      if (wait <= 0) redraw();
      else later ||= window.setTimeout(() => { later = 0; redraw(); }, wait);
    },
  };
}
