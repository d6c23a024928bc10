// The large chart of results and dashboards: lines over a band, with axes, a legend and a tooltip.
// Dragging across the chart selects a time range, and the arrow keys move the tooltip.
//
// base/chart.js paints small charts many times per second. This chart changes every few seconds
// and needs text that the user can read in detail, so it is SVG.

import { counted, when } from '../base/format.js';
import { draw, h, keep, s } from '../base/nodes.js';
import { view } from '../base/state.js';
import { timeTicks, valueAxis } from './result-axes.js';
import { doubtLegend, doubtMarks, doubtText } from './result-doubts.js';
import { formatFor } from './result-numbers.js';

/** @typedef {import('../api').SeriesPoint} Point */
/** @typedef {{ name: string, colour: string, points: Point[], dashes?: string, right?: boolean, earlier?: boolean }} Line
 *   With `earlier`, the line has the compared values of the line with the same name. */
/**
 * @typedef {object} Picture
 * @property {string} label what the values are
 * @property {number} from
 * @property {number} to
 * @property {number} step the length of the interval that one point stands for
 * @property {(p: Point) => number} valueOf
 * @property {boolean} zero the value axis includes zero
 * @property {Line[]} lines
 * @property {Point[]} all the points of all rows, which the tooltip moves along
 * @property {string} band the name of the band from their minimum to their maximum; '' for no band
 * @property {number} [min] the lower end of the value axis
 * @property {number} [max] the upper end of the value axis
 * @property {{ value: number, colour: string, text: string }[]} [limits] horizontal lines
 * @property {(value: number) => string} [format] writes a value in the tooltip
 * @property {boolean} [columns] the lines of the left axis are drawn as columns
 * @property {{ min?: number, max?: number, format: (value: number) => string }} [right] the axis of the lines with `right`
 * @property {string[]} [names] of the periods of `all`, for the tooltip
 * @property {(most: number) => { at: number, label: string }[]} [ticks] replaces the labels of the time axis
 * @property {() => HTMLElement[]} [legend] replaces the legend's items
 * @property {import('../api').DoubtfulPeriod[]} [doubts] the periods to mark
 * @property {string} [compared] the name of the period that the lines with `earlier` have
 * @property {number} [openAfter] the points that end after this time are those of open windows
 */

const TOP = 10,
  BOTTOM = 26,
  RIGHT = 12;
/** A shorter drag, in pixels, is a click. */
const DRAG = 8;

const timeOf = (/** @type {Point} */ p) => (p.first + p.last) / 2;

/** @param {Picture} picture @param {Point} point */
const isOpen = ({ openAfter = Infinity }, point) => point.last > openAfter;

/**
 * Splits points into runs. A line breaks where a pause is much longer than the usual pause.
 * @param {Point[]} points
 * @param {number} step
 */
function runs(points, step) {
  const pauses = points.slice(1).map((p, i) => p.first - points[i].last);
  const usual = pauses.toSorted((a, b) => a - b)[(pauses.length - 1) >> 1] ?? 0;
  /** @type {Point[][]} */
  const all = [];
  for (const [i, p] of points.entries()) {
    if (i === 0 || pauses[i - 1] > 2.5 * Math.max(usual, step)) all.push([]);
    all[all.length - 1].push(p);
  }
  return all;
}

/** @param {{ signal: AbortSignal, zoom: (from: number, to: number) => void }} o */
export function resultChart({ signal, zoom }) {
  const [plot, overlay, legend] = keep(() => [
    h('div', {}),
    h('div', { class: 'overlay' }),
    h('ul', { class: 'legend', 'aria-label': 'Legend' }),
  ]);
  const area = keep(() =>
    h(
      'div',
      {
        class: 'area',
        tabindex: 0,
        role: 'group',
        'aria-label': 'Chart. Use the arrow keys to read its values.',
        pointerdown,
        pointermove,
        pointerup,
        pointerleave: leave,
        pointercancel: leave,
        blur: leave,
        keydown,
      },
      plot,
      overlay,
    ),
  );
  const node = keep(() => h('figure', { class: 'chart' }, area, legend));

  /** @type {Picture | null} */
  let picture = null;
  let width = 0,
    height = 0,
    left = 0,
    right = RIGHT;
  /** The value axes on the left and on the right. */
  let axis = valueAxis([], {}, 0),
    second = axis;
  /** The time under the pointer, and the time at which a drag began. */
  let cursor = NaN,
    anchor = NaN;

  const x = (/** @type {number} */ t) =>
    picture
      ? left + ((t - picture.from) / (picture.to - picture.from)) * (width - left - right)
      : 0;
  /** @param {number} v @param {boolean} [onRight] */
  function y(v, onRight) {
    const { low, high } = onRight ? second : axis;
    // Halved, because the difference of two huge values can overflow.
    const share = (v / 2 - low / 2) / (high / 2 - low / 2);
    return height - BOTTOM - Math.min(Math.max(share, 0), 1) * (height - BOTTOM - TOP);
  }
  /** @param {Point} p @param {number} v @param {boolean} [onRight] */
  const xy = (p, v, onRight) => `${x(timeOf(p)).toFixed(1)} ${y(v, onRight).toFixed(1)}`;

  /** Returns the outline of a line's columns, which stand beside those of the other lines.
   * @param {Picture} p @param {Line} line @param {boolean} open selects the columns of open windows, or the others */
  function columnsOf(p, line, open) {
    const all = p.lines.filter((l) => !l.right);
    const step =
      p.step ||
      Math.min((p.to - p.from) / 20, ...p.all.slice(1).map((q, i) => q.first - p.all[i].first));
    const size = (0.8 * (x(p.from + step) - left)) / all.length;
    const start = (/** @type {Point} */ q) =>
      x(timeOf(q)) + (all.indexOf(line) - all.length / 2) * size;
    return line.points
      .filter((q) => (isOpen(p, q) && !line.earlier) === open)
      .map(
        (q) =>
          `M${start(q).toFixed(1)} ${y(0)}V${y(p.valueOf(q)).toFixed(1)}h${Math.max(size - 0.5, 1).toFixed(1)}V${y(0)}Z`,
      )
      .join('');
  }

  const redraw = view(plot, signal, () => picture && width > 0 && layers(picture));
  const redrawOverlay = view(overlay, signal, () => picture && width > 0 && pointed(picture));
  const redrawLegend = view(legend, signal, () => [
    picture?.legend?.() ??
      picture?.lines.map((l) =>
        h('li', { key: l.name, title: l.name, style: { '--colour': l.colour } }, l.name),
      ),
    picture?.band && h('li', { class: 'band' }, picture.band),
    picture && doubtLegend(picture.doubts, picture),
  ]);

  /** Returns the marks of doubtful periods, and the drawing above them. @param {Picture} p */
  function layers(p) {
    const svg = drawing(p); // sets the margins
    const inset = `${TOP}px ${right}px ${BOTTOM}px ${left}px`;
    return [h('div', { class: 'hatches', style: { inset } }, doubtMarks(p.doubts, p)), svg];
  }

  /** @param {Picture} p */
  function drawing(p) {
    const band = p.band ? p.all : [];
    const valuesOn = (/** @type {boolean} */ side) =>
      p.lines.flatMap((l) => (Boolean(l.right) === side ? l.points.map(p.valueOf) : []));
    const values = [...valuesOn(false), ...band.flatMap((b) => [b.min, b.max])];
    if (p.zero) values.push(0);
    const steps = height < 120 ? 2 : height < 220 ? 4 : 6;
    [axis, second] = [valueAxis(values, p, steps), valueAxis(valuesOn(true), p.right ?? {}, steps)];
    const { ticks, low, high } = axis;
    const labels = ticks.map(formatFor(ticks, 6));
    const secondLabels = second.ticks.map(formatFor(second.ticks, 6));
    right = RIGHT + 7 * Math.max(0, ...secondLabels.map((text) => text.length));
    left = 16 + 7 * Math.max(3, ...labels.map((text) => text.length));
    const floor = height - BOTTOM,
      most = Math.max(2, Math.floor((width - left) / 84));
    return s(
      'svg',
      {
        width,
        height,
        viewBox: `0 0 ${width} ${height}`,
        role: 'img',
        'aria-label': `${p.label}, from ${when(p.from)} to ${when(p.to)}`,
      },
      s(
        'g',
        { class: 'axis' },
        ticks.map((v, i) => [
          s('line', { x1: left, x2: width - right, y1: y(v), y2: y(v) }),
          s('text', { x: left - 8, y: y(v) + 4, 'text-anchor': 'end' }, labels[i]),
        ]),
        second.ticks.map((v, i) =>
          s('text', { x: width - right + 8, y: y(v, true) + 4 }, secondLabels[i]),
        ),
        (p.ticks?.(most) ?? timeTicks(p.from, p.to, most)).map(({ at, label }) => [
          s('line', { class: 'tick', x1: x(at), x2: x(at), y1: floor, y2: floor + 5 }),
          x(at) + 3.5 * label.length < width &&
            s('text', { x: x(at), y: floor + 19, 'text-anchor': 'middle' }, label),
        ]),
        s('line', { class: 'tick', x1: left, x2: width - right, y1: floor, y2: floor }),
      ),
      s('path', {
        class: 'band',
        d: runs(band, p.step)
          .map(
            (run) =>
              `M${[...run.map((b) => xy(b, b.max)), ...run.toReversed().map((b) => xy(b, b.min))].join('L')}Z`,
          )
          .join(''),
      }),
      p.limits
        ?.filter(({ value }) => value >= low && value <= high)
        .map(({ value, colour, text }) =>
          s(
            'g',
            { class: 'limit', style: { '--colour': colour } },
            s('line', { x1: left, x2: width - right, y1: y(value), y2: y(value) }),
            s('text', { x: left + 4, y: y(value) + (y(value) < 2 * TOP ? 13 : -4) }, text),
          ),
        ),
      p.lines.map((l) => p.columns && !l.right && columnsDrawing(p, l)),
      p.lines.map((l) => (!p.columns || l.right) && lineDrawing(p, l)),
    );
  }

  /** The column of an open window has a dashed outline. @param {Picture} p @param {Line} line */
  function columnsDrawing(p, line) {
    const open = columnsOf(p, line, true);
    // In a comparison, a hollow column would look like the pale one of the earlier period.
    /** @type {Record<string, string>} */
    const openStyle = p.compared
      ? { '--colour': 'var(--ink)', fill: line.colour }
      : { '--colour': line.colour };

    return [
      s('path', { class: 'column', style: { fill: line.colour }, d: columnsOf(p, line, false) }),
      open && s('path', { class: 'so-far', style: openStyle, d: open }),
    ];
  }

  /** The line to an open window is dashed, and ends in a ring. @param {Picture} p @param {Line} line */
  function lineDrawing(p, line) {
    const at = (/** @type {Point} */ point) => xy(point, p.valueOf(point), line.right);
    const closed = (/** @type {Point[]} */ points) => points.filter((point) => !isOpen(p, point));
    const through = (/** @type {Point[][]} */ parts) =>
      parts.map((run) => (run.length ? `M${run.map(at).join('L')}` : '')).join('');

    const parts = runs(line.points, p.step);
    const open = line.points.filter((point) => isOpen(p, point));
    const tails = parts.map((run) => run.slice(Math.max(closed(run).length - 1, 0)));

    // A point without neighbours has no line, so it gets a dot, as do all points of a short line.
    const isShort = line.points.length * 24 < width;
    const dots = closed(isShort ? line.points : parts.filter((run) => run.length === 1).flat());

    return s(
      'g',
      { key: `${line.earlier} ${line.name}`, class: 'line', style: { '--colour': line.colour } },
      s('path', { 'stroke-dasharray': line.dashes, d: through(parts.map(closed)) }),
      s('path', { class: 'dots', d: dots.map((point) => `M${at(point)}h0`).join('') }),
      open.length > 0 && s('path', { class: 'so-far', d: through(tails) }),
      open.map((point) =>
        s('circle', { cx: x(timeOf(point)), cy: y(p.valueOf(point), line.right), r: 3 }),
      ),
    );
  }

  /** Returns the index of the point of all rows that is nearest to the cursor. @param {Point[]} all */
  const nearest = (all) =>
    all.reduce(
      (best, p, i) =>
        Math.abs(timeOf(p) - cursor) < Math.abs(timeOf(all[best]) - cursor) ? i : best,
      0,
    );

  /** Draws the selection during a drag, and otherwise the tooltip. @param {Picture} p */
  function pointed(p) {
    if (Math.abs(x(cursor) - x(anchor)) >= DRAG) {
      return h('div', {
        class: 'selection',
        style: {
          left: `${x(Math.min(cursor, anchor))}px`,
          width: `${Math.abs(x(cursor) - x(anchor))}px`,
        },
      });
    }
    const place = nearest(p.all),
      all = p.all[place];
    if (!all || isNaN(cursor)) return null;
    const found = p.lines
      .flatMap((l) =>
        l.points
          .filter((q) => q.first >= all.first && q.last <= all.last)
          .map((q) => ({ l, q, v: p.valueOf(q) })),
      )
      .sort((a, b) => b.v - a.v);
    const format =
      p.format ?? formatFor([...found.map((f) => f.v), ...(p.band ? [all.min, all.max] : [])]);
    /** @param {Line} line @param {boolean} earlier */
    const valueText = ({ name, right }, earlier) => {
      const one = found.find(({ l }) => l.name === name && Boolean(l.earlier) === earlier);
      return one ? ((right && p.right?.format) || format)(one.v) : '–';
    };
    const listed = p.compared ? p.lines.filter((l) => !l.earlier) : found.map(({ l }) => l);
    const at = x(timeOf(all)),
      [start, end] = [when(all.first), when(all.last)];
    return [
      h('div', { class: 'rule', style: { left: `${at}px` } }),
      found.map(({ l, q, v }) =>
        h('div', {
          class: 'dot',
          style: { left: `${x(timeOf(q))}px`, top: `${y(v, l.right)}px`, '--colour': l.colour },
        }),
      ),
      h(
        'div',
        {
          key: 'tip',
          class: at > width / 2 ? 'tip before' : 'tip',
          role: 'status',
          style: { '--at': `${at}px` },
        },
        h(
          'p',
          {},
          h('b', {}, p.names?.[place] ?? (start === end ? start : `${start} – ${end}`)),
          isOpen(p, all) && h('span', {}, 'so far'),
          p.compared && h('span', {}, p.compared),
          all.count > 0 && h('span', {}, counted(all.count, 'row')),
        ),
        listed.map((l) =>
          h(
            'p',
            { style: { '--colour': l.colour } },
            h('span', { class: 'name' }, l.name),
            h('b', {}, valueText(l, false)),
            p.compared && h('span', { class: 'earlier' }, valueText(l, true)),
          ),
        ),
        p.band &&
          all.count > 1 &&
          h(
            'p',
            {},
            h('span', { class: 'name band' }, 'Range'),
            h('span', {}, `${format(all.min)} – ${format(all.max)}`),
          ),
        p.doubts
          ?.filter(({ from, to }) => from < cursor && cursor <= to)
          .map((period) => h('p', { class: 'doubtful' }, doubtText(period))),
      ),
    ];
  }

  /** @param {PointerEvent} e */
  function pointermove(e) {
    if (!picture) return;
    const part = (e.clientX - area.getBoundingClientRect().left - left) / (width - left - right);
    cursor = picture.from + Math.min(Math.max(part, 0), 1) * (picture.to - picture.from);
    redrawOverlay();
  }
  /** @param {PointerEvent} e */
  function pointerdown(e) {
    pointermove(e);
    // A finger reads values by sliding, so only a mouse selects a range.
    if (e.pointerType !== 'mouse' || e.button !== 0) return;
    anchor = cursor;
    area.setPointerCapture(e.pointerId);
  }
  function pointerup() {
    if (Math.abs(x(cursor) - x(anchor)) >= DRAG)
      zoom(Math.min(cursor, anchor), Math.max(cursor, anchor));
    anchor = NaN;
    redrawOverlay();
  }
  /** @param {Event} e */
  function leave(e) {
    if (e.type === 'pointerleave' && /** @type {PointerEvent} */ (e).pointerType === 'touch')
      return;
    cursor = anchor = NaN;
    redrawOverlay();
  }
  /** @param {KeyboardEvent} e */
  function keydown(e) {
    const all = picture?.all ?? [],
      now = isNaN(cursor) ? all.length : nearest(all);
    const next = { ArrowLeft: now - 1, ArrowRight: now + 1, Home: 0, End: all.length }[e.key];
    if (next === undefined || !all.length) return;
    e.preventDefault();
    cursor = timeOf(all[Math.min(Math.max(next, 0), all.length - 1)]);
    redrawOverlay();
  }

  const size = new ResizeObserver(() => {
    [width, height] = [area.clientWidth, area.clientHeight];
    redraw();
  });
  size.observe(area);
  // Paper has another width, and printing does not wait for the next frame.
  const fitPaper = () => {
    [width, height] = [area.clientWidth, area.clientHeight];
    draw(plot, () => picture && width > 0 && layers(picture));
  };
  matchMedia('print').addEventListener('change', fitPaper, { signal });
  signal.addEventListener('abort', () => size.disconnect(), { once: true });

  return {
    node,
    /** @param {Picture} next */
    show(next) {
      picture = next;
      redraw();
      redrawOverlay();
      redrawLegend();
    },
  };
}
