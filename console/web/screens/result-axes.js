// Chooses round values for the axes of the result chart.

import { dayOf, fromWall, iso, wall, when, zoneOffset } from '../base/format.js';

const MINUTE = 60_000,
  HOUR = 60 * MINUTE,
  DAY = 24 * HOUR;
const TIME_STEPS = [
  ...[1, 10, 100, 500, 1000, 2000, 5000, 10_000, 15_000, 30_000],
  ...[1, 2, 5, 10, 15, 30].map((n) => n * MINUTE),
  ...[1, 2, 3, 6, 12].map((n) => n * HOUR),
  ...[1, 2, 7, 14].map((n) => n * DAY),
];

/**
 * Returns the ends and the ticks of an axis for some values.
 * @param {number[]} values
 * @param {{ min?: number, max?: number }} ends the ends that do not follow from the values
 * @param {number} steps about how many intervals fit
 */
export function valueAxis(values, { min, max }, steps) {
  if (!values.length) return { low: 0, high: 1, ticks: [] };
  const least = min ?? values.reduce((a, b) => Math.min(a, b), max ?? Infinity);
  const most = max ?? values.reduce((a, b) => Math.max(a, b), least);
  const round = valueTicks(least, most, steps);
  const low = min ?? round[0],
    high = max ?? round[round.length - 1];
  return { low, high, ticks: round.filter((v) => v >= low && v <= high) };
}

/** Returns round values, of which the first and the last enclose a range. @param {number} low @param {number} high @param {number} steps */
function valueTicks(low, high, steps) {
  const size = Math.max(Math.abs(low), Math.abs(high));
  if (size > 1e300) return [-Number.MAX_VALUE, 0, Number.MAX_VALUE];
  // A constant value is drawn in the middle.
  const margin = high - low > size * 1e-9 + 1e-300 ? 0 : size > 1e-290 ? size * 0.1 : 1;
  const rough = (high - low + 2 * margin) / steps,
    power = 10 ** Math.floor(Math.log10(rough));
  const step = power * ([1, 2, 5].find((n) => n * power >= rough) ?? 10);
  const first = Math.floor((low - margin) / step),
    last = Math.ceil((high + margin) / step);
  return Array.from({ length: last - first + 1 }, (_, i) => (first + i) * step);
}

/**
 * Returns round times in the chosen time zone, with their labels.
 * @param {number} from
 * @param {number} to
 * @param {number} most the number of labels that fit
 */
export function timeTicks(from, to, most) {
  const rough = (to - from) / most;
  const step = TIME_STEPS.find((s) => s >= rough);
  if (!step) return monthTicks(from, to, rough / (30.5 * DAY));
  const ticks = [];
  for (
    let local = Math.ceil((from + zoneOffset(from)) / step) * step;
    ticks.length <= most;
    local += step
  ) {
    const at = local - zoneOffset(local - zoneOffset(local)); // the offset changes with summer time
    if (at > to) break;
    ticks.push({ at, label: label(at, step) });
  }
  return ticks;
}

/** Returns the starts of months or years. @param {number} from @param {number} to @param {number} least months between two ticks */
function monthTicks(from, to, least) {
  const step = [1, 2, 3, 6].find((months) => months >= least) ?? 12 * Math.ceil(least / 12);
  const year = Number(wall(from).slice(0, 4));
  const ticks = [];
  for (let month = 0; ; month += step) {
    const at = fromWall(iso(Date.UTC(year, month)).slice(0, 10));
    if (!(at <= to)) return ticks;
    // The format includes the year only if it differs from the present one, so pass the year 1.
    const words = dayOf(at, -6e13).split(' ');
    if (at >= from) ticks.push({ at, label: words.slice(step < 12 ? 1 : 2).join(' ') });
  }
}

/** @param {number} at @param {number} step */
function label(at, step) {
  const time = wall(at).split('T')[1] ?? '';
  // Seen from another day, `when` begins with the day and the month.
  if (step >= DAY || time === '00:00:00.000')
    return when(at, at - DAY)
      .split(' ', 2)
      .join(' ');
  return time.slice(0, step >= MINUTE ? 5 : step >= 1000 ? 8 : 12);
}
