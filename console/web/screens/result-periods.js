// Names periods by their starts, such as “December 2026”.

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

/** Returns the day of a time as 21 Nov 2026. Passing 1970 as the present makes the format include the year. @param {number} at */
export const dayName = (at) => dayOf(at, 0);

/** @param {Date} day a date in UTC */
function dateName(day) {
  const noon = Number(day) + DAY / 2;
  return dayName(noon - zoneOffset(noon));
}

const monthFormat = new Intl.DateTimeFormat('en-US', {
  month: 'long',
  year: 'numeric',
  timeZone: 'UTC',
});

/** Returns the number of calendar months in a period, or 0 if it has other edges. @param {Period} period */
function monthsIn(period) {
  const [first, next] = period.map(nearestDay);
  if (first.getUTCDate() !== 1 || next.getUTCDate() !== 1) return 0;
  const years = next.getUTCFullYear() - first.getUTCFullYear();
  return 12 * years + next.getUTCMonth() - first.getUTCMonth();
}

/** Reports whether a period has whole days, one of which may have 23 or 25 hours. @param {Period} period */
export function hasWholeDays([start, end]) {
  const days = Math.round((end - start) / DAY);
  return days > 0 && Math.abs(end - start - days * DAY) <= HOUR;
}

/** @param {Period} period */
export function periodName(period) {
  if (!hasWholeDays(period)) {
    const exact = period.some((t) => t % 60_000);
    const [start, end] = period.map((t) => wall(t).slice(11, exact ? 19 : 16));
    const endsLater = period[1] - period[0] > DAY;
    return `${dayName(period[0])} ${start} – ${endsLater ? `${dayName(period[1])} ` : ''}${end}`;
  }

  const [first, next] = period.map(nearestDay),
    months = monthsIn(period);
  const hasYears = months > 0 && months % 12 === 0 && first.getUTCMonth() === 0;
  const names = [first, new Date(Number(next) - DAY)].map((day) => {
    if (hasYears) return day.getUTCFullYear();
    return months > 0 ? monthFormat.format(day) : dateName(day);
  });
  return [...new Set(names)].join(' – ');
}

/**
 * Returns a function that labels a time axis in the middle of days, months or years, or undefined for other periods.
 * @param {Period[]} periods
 * @param {{ from: number, to: number }} axis
 */
export function periodTicks(periods, { from, to }) {
  const size = periods.reduce((sum, [start, end]) => sum + end - start, 0) / periods.length;
  const ofDays = size < 2 * DAY && to - from < 40 * DAY;
  if (!periods.every((p) => hasWholeDays(p) && (ofDays || [1, 12].includes(monthsIn(p)))))
    return undefined;

  /** A month has its year only where that changes. @param {Period} period @param {number} i @param {Period[]} all */
  function tick(period, i, all) {
    const [day, month, year] = dateName(nearestDay(period[0])).split(' ');
    const isNewYear = i === 0 || String(nearestDay(all[i - 1][0]).getUTCFullYear()) !== year;
    const ofMonth = isNewYear ? `${month} ${year}` : month;
    const label = ofDays ? `${day} ${month}` : monthsIn(period) === 1 ? ofMonth : year;
    return { at: (period[0] + period[1]) / 2, label };
  }

  // These labels are shorter than the times for which `most` is meant.
  return (/** @type {number} */ most) => {
    const stride = Math.ceil((to - from) / size / (2.1 * most) - 0.01);
    return periods
      .filter(([start]) => Math.round((start - periods[0][0]) / size) % stride === 0)
      .map(tick)
      .filter(({ at }) => at >= from && at <= to);
  };
}
