// Names periods by their starts, such as “Dec 2026”.

import { dayOf, wall, zoneOffset } from '../base/format.js';

/** @typedef {number[]} Period its start and its end */

const HOUR = 3_600_000,
  DAY = 24 * HOUR;

/**
 * Returns the midnight that is nearest to a time, as a date in UTC. The page can have another time
 * zone than the periods, whose days keep their names all the same.
 * @param {number} at
 */
const nearestDay = (at) => new Date(Math.round((at + zoneOffset(at)) / DAY) * DAY);

/** Returns a date as 21 Nov 2026. @param {Date} day */
function dayName(day) {
  const noon = Number(day) + DAY / 2;
  return dayOf(noon - zoneOffset(noon), 0); // seen from 1970, a date has its year
}

/** Returns the number of calendar months in a period, or 0 if it has other edges. @param {Period} period */
function monthsIn(period) {
  const [first, next] = period.map(nearestDay);
  if (first.getUTCDate() !== 1 || next.getUTCDate() !== 1) return 0;
  const years = next.getUTCFullYear() - first.getUTCFullYear();
  return 12 * years + next.getUTCMonth() - first.getUTCMonth();
}

/** Reports whether a period has whole days, one of which may have 23 or 25 hours. @param {Period} period */
function hasWholeDays([start, end]) {
  const days = Math.round((end - start) / DAY);
  return days > 0 && Math.abs(end - start - days * DAY) <= HOUR;
}

/** @param {Period} period */
export function periodName(period) {
  if (!hasWholeDays(period)) {
    const exact = period.some((t) => t % 60_000);
    const [start, end] = period.map((t) => wall(t).slice(11, exact ? 19 : 16));
    const endsLater = period[1] - period[0] > DAY;
    return `${dayOf(period[0], 0)} ${start} – ${endsLater ? `${dayOf(period[1], 0)} ` : ''}${end}`;
  }

  const [first, next] = period.map(nearestDay),
    months = monthsIn(period);
  const hasYears = months > 0 && months % 12 === 0 && first.getUTCMonth() === 0;
  const omitted = hasYears ? 2 : months > 0 ? 1 : 0; // of the day, the month and the year
  const names = [first, new Date(Number(next) - DAY)].map((day) =>
    dayName(day).split(' ').slice(omitted).join(' '),
  );
  return [...new Set(names)].join(' – ');
}

/**
 * Returns a function that labels a time axis with the names of months or years, or undefined for other periods.
 * @param {Period[]} periods
 * @param {{ from: number, to: number }} axis
 */
export function periodTicks(periods, { from, to }) {
  if (!periods.every((p) => hasWholeDays(p) && [1, 12].includes(monthsIn(p)))) return undefined;
  const size = periods.reduce((sum, [start, end]) => sum + end - start, 0) / periods.length;
  return (/** @type {number} */ most) => {
    const stride = Math.ceil((to - from) / size / most);
    return periods
      .filter(([start]) => Math.round((start - periods[0][0]) / size) % stride === 0)
      .map((period) => ({ at: (period[0] + period[1]) / 2, label: periodName(period) }))
      .filter(({ at }) => at >= from && at <= to);
  };
}
