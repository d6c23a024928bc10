// Formats times, numbers and values. Times for people are in the browser's time zone, or in UTC
// if the user has switched to it. Times for URLs, commands and the API are always in UTC: see iso.

import { Shared } from './state.js';

/** @typedef {string | number | Date | null | undefined} Instant ISO 8601, or milliseconds since 1970 */

/** Milliseconds since 1970; NaN for none. Times of devices come without a zone and are in UTC; the year 1 means never.
 * @param {Instant} t */
export function ms(t) {
  if (t == null || t === '') return NaN;
  if (typeof t !== 'string') return Number(t);
  const at = Date.parse(/(Z|[+-]\d\d:?\d\d)$/i.test(t) || !t.includes('T') ? t : `${t}Z`);
  return at < Date.UTC(1900) ? NaN : at;
}

/** Whether times are shown in UTC instead of the browser's time zone. @type {Shared<boolean>} */
export const utc = new Shared(/** @type {boolean} */ (false));

/** @typedef {{ name: string, offset: (at: number) => number, instant: (local: number) => number }} Zone */
/** The zone that replaces the user's choice while a dashboard with a time zone is open. @type {{ value: Zone | null }} */
export const pageZone = { value: null };

/** The milliseconds by which the chosen time zone is ahead of UTC at an instant. @param {Instant} t */
export const zoneOffset = (t) => pageZone.value?.offset(ms(t)) ?? (utc.value ? 0 : -new Date(ms(t)).getTimezoneOffset() * 60_000);

/** The short name of the browser's time zone, such as EST or GMT+2. */
export const localZone = () => new Intl.DateTimeFormat('en-US', { timeZoneName: 'short' }).formatToParts().find((p) => p.type === 'timeZoneName')?.value ?? 'local time';

/** The short name of the chosen time zone. */
export const zoneName = () => pageZone.value?.name ?? (utc.value ? 'UTC' : localZone());

/** The name of the chosen time zone for a field that takes any date. A short name is right only for half of the year. */
export const fullZoneName = () => pageZone.value?.name ?? (utc.value ? 'UTC' : Intl.DateTimeFormat().resolvedOptions().timeZone);

/** The date and time in the chosen time zone, such as 2026-11-24T09:27:48.300; '' if t is not a time. @param {Instant} t */
export function wall(t) {
  const at = ms(t), shifted = new Date(at + zoneOffset(at));
  return isFinite(Number(shifted)) ? shifted.toISOString().slice(0, -1) : '';
}

/** Parses a date and time that the user typed, in the chosen time zone unless the text names one. Returns
 * milliseconds since 1970, or NaN. @param {string} text such as 2026-11-24T09:27 or 2026-11-24 09:27:48 */
export function fromWall(text) {
  const [, date, time = '00:00', zone] = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?)(Z|[+-]\d\d:\d\d)?)?$/i.exec(text.trim()) ?? [];
  if (date && !zone && pageZone.value) return pageZone.value.instant(Date.parse(`${date}T${time}Z`));
  return date ? Date.parse(`${date}T${time}${zone ?? (utc.value ? 'Z' : '')}`) : NaN;
}

/** What `pastTime` accepts, as a hint for a field. */
export const PAST_TIMES = 'Enter start, now, a time ago such as 1h or -1d, a date, or a time such as 2026-01-02 15:04.';

/** Parses a past time in the forms that the command line accepts, but in the chosen time zone. Returns
 * milliseconds since 1970, or NaN. @param {string} text @param {number} now */
export function pastTime(text, now) {
  const word = text.trim(), ago = word === 'start' ? now : word === 'now' || word === 'end' ? 0 : Math.abs(span(word));
  return isNaN(ago) ? fromWall(word) : Math.max(0, now - ago);
}

/** The time of day, as 09:27:48 or 09:27:48.300. @param {Instant} t @param {number} [digits] of the second */
export function clock(t, digits = 0) {
  return wall(t).split('T')[1]?.slice(0, digits ? 9 + digits : 8) ?? '–';
}

/** The exact instant in UTC, for URLs, commands and tooltips. @param {Instant} t */
export const iso = (t) => (isFinite(ms(t)) ? new Date(ms(t)).toISOString().replace('.000Z', 'Z') : '');

const MONTHS = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec'];

/** The day before the time unless it is today, as 21 Nov 09:27:48. @param {Instant} t @param {number} [now] */
export function when(t, now = Date.now()) {
  const at = ms(t);
  if (!isFinite(at)) return 'never';
  const day = dayOf(at, now);
  return day === dayOf(now, now) ? clock(at) : `${day} ${clock(at)}`;
}

/** The day, as 21 Nov, with its year unless that is the current year. @param {number} at @param {number} [now] */
export function dayOf(at, now = Date.now()) {
  const day = new Date(at + zoneOffset(at)), today = new Date(now + zoneOffset(now));
  const year = day.getUTCFullYear() === today.getUTCFullYear() ? '' : ` ${day.getUTCFullYear()}`;
  return `${day.getUTCDate()} ${MONTHS[day.getUTCMonth()]}${year}`;
}

/** By decimals: making a format takes longer than a hundred uses. @type {Intl.NumberFormat[]} */
const formats = [];
/** A number with separators and at most so many decimals, as 180,412 or −67. @param {number | null | undefined} n @param {number} [decimals] */
export const count = (n, decimals = 0) => (n == null || !isFinite(n) ? '–' : (formats[decimals] ??= new Intl.NumberFormat('en-US', { maximumFractionDigits: decimals })).format(n).replace('-', '−'));

/** A number of things, as 1 row or 1,200 rows. @param {number | null | undefined} n @param {string} one @param {string} [many] */
export const counted = (n, one, many = `${one}s`) => `${count(n)} ${n === 1 ? one : many}`;

/** @param {number | null | undefined} n */
export function bytes(n) {
  if (n == null || !isFinite(n)) return '–';
  const unit = Math.min(Math.floor(Math.log2(Math.max(n, 1)) / 10), 5);
  return `${count(n / 1024 ** unit, unit && n / 1024 ** unit < 10 ? 1 : 0)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'][unit]}`;
}

/** How long, in the two units that matter, as 38 ms, 2.1 s, 2 h 14 min. @param {number | null | undefined} span in ms */
export function duration(span) {
  if (span == null || !isFinite(span)) return '–';
  const sign = span < 0 ? '−' : '', t = Math.abs(span);
  if (t < 999.5) return `${sign}${Math.round(t)} ms`;
  if (t < 59_950) return `${sign}${(t / 1000).toFixed(1)} s`;
  const seconds = Math.round(t / 1000), [d, hours, m] = [Math.floor(seconds / 86400), Math.floor(seconds / 3600) % 24, Math.floor(seconds / 60) % 60];
  const parts = d ? [`${d} d`, hours && `${hours} h`] : hours ? [`${hours} h`, m && `${m} min`] : [`${m} min`, seconds % 60 && `${seconds % 60} s`];
  return sign + parts.filter(Boolean).join(' ');
}

/** Milliseconds of a duration as the node writes it, as 1m30s or 250ms; NaN for anything else. @param {string | undefined} text */
export function span(text = '') {
  /** @type {Record<string, number>} */
  const units = { ms: 1, s: 1e3, m: 6e4, h: 36e5, d: 864e5 };
  if (!/^-?(\d+(\.\d+)?(ms|[smhd]))+$/.test(text)) return text === '0' ? 0 : NaN;
  let all = 0;
  for (const [, n, unit] of text.matchAll(/([\d.]+)(ms|[smhd])/g)) all += Number(n) * units[unit];
  return text.startsWith('-') ? -all : all;
}

/** A value as JSON, on one line or indented. What is deeper than 50 levels or longer than the limit
 * is left out and said, so that no value freezes the page. @param {unknown} value @param {{ indent?: number, longest?: number }} [o] */
export function json(value, { indent = 0, longest = 10_000 } = {}) {
  let left = longest;
  const write = (/** @type {unknown} */ v, /** @type {number} */ depth) => {
    if (left <= 0) return '…';
    if (typeof v !== 'object' || v === null) {
      const text = typeof v === 'string' && v.length > left ? `${JSON.stringify(v.slice(0, left))}… (${count(v.length)} characters)` : typeof v === 'bigint' ? String(v) : JSON.stringify(v) ?? 'null';
      left -= text.length;
      return text;
    }
    const list = Array.isArray(v), [open, shut] = list ? '[]' : '{}';
    if (depth === 50) return `${open}…${shut}`;
    /** @type {string[]} */
    const parts = [];
    for (const k in v) {
      if (left <= 0) { parts.push('…'); break; }
      left -= list ? 1 : k.length + 3;
      parts.push((list ? '' : `${JSON.stringify(k)}:${indent ? ' ' : ''}`) + write(/** @type {any} */ (v)[k], depth + 1));
    }
    const pad = indent && parts.length ? `\n${' '.repeat(indent * (depth + 1))}` : '';
    return open + pad + parts.join(`,${pad}`) + (pad && pad.slice(0, -indent)) + shut;
  };
  return write(value, 0);
}

/** A text as queries of devices have it. @param {string} text */
export const quoted = (text) => `'${text.replaceAll('\\', '\\\\').replaceAll("'", "\\'")}'`;

/** A text as queries and conditions of records have it. @param {string} text */
export const sqlQuoted = (text) => `'${text.replaceAll("'", "''")}'`;
