import { equal, match, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { bytes, clock, count, counted, duration, fromWall, iso, json, ms, pastTime, span, utc, wall, when } from '../../../console/web/base/format.js';

process.env.TZ = 'America/New_York';

test('times are local by default, on both sides of a daylight saving change', () => {
  equal(clock('2026-11-24T09:28:05Z'), '04:28:05');
  equal(clock('2026-07-01T09:28:05Z'), '05:28:05');
  equal(when('2026-11-24T03:00:00Z', Date.UTC(2026, 10, 24, 12)), '23 Nov 22:00:00');
  equal(wall('2026-11-24T03:00:00Z'), '2026-11-23T22:00:00.000');
  equal(fromWall('2026-11-23 22:00'), Date.UTC(2026, 10, 24, 3));
  equal(fromWall('2026-11-23T22:00:00Z'), Date.UTC(2026, 10, 23, 22));
  equal(iso('2026-11-24T03:00:00Z'), '2026-11-24T03:00:00Z');
  ok(isNaN(fromWall('soon 1')));
  for (const [text, want] of Object.entries({ start: 0, now: 1e9, '1h': 1e9 - 36e5, '-1d': 1e9 - 864e5, '2026-11-23': Date.UTC(2026, 10, 23, 5), noon: NaN })) equal(pastTime(text, 1e9), want, text);
  equal(clock(1e300), '–');
});

test('times are in UTC after the switch, and the year 1 is never', () => {
  utc.set(true);
  equal(fromWall('2026-11-23 22:00'), Date.UTC(2026, 10, 23, 22));
  equal(ms('2026-11-24T09:28:05'), Date.UTC(2026, 10, 24, 9, 28, 5));
  equal(clock('2026-11-24T09:28:05.1234567Z', 3), '09:28:05.123');
  equal(clock('0001-01-01T00:00:00'), '–');
  equal(when('0001-01-01T00:00:00Z'), 'never');
  equal(iso('2026-11-24T10:28:05+01:00'), '2026-11-24T09:28:05Z');
  const now = Date.UTC(2026, 10, 24, 12);
  equal(when('2026-11-24T09:28:05Z', now), '09:28:05');
  equal(when('2026-11-21T09:28:05Z', now), '21 Nov 09:28:05');
  equal(when('2025-11-21T09:28:05Z', now), '21 Nov 2025 09:28:05');
});

test('numbers and spans have the units that matter', () => {
  equal(count(-1234.56, 1), '−1,234.6');
  equal(count(undefined), '–');
  equal(counted(1, 'copy', 'copies'), '1 copy');
  equal(counted(1200, 'row'), '1,200 rows');
  equal(bytes(1536), '1.5 KiB');
  equal(bytes(0), '0 B');
  for (const [t, text] of /** @type {[number, string][]} */ ([[38, '38 ms'], [2100, '2.1 s'], [59_990, '1 min'], [8_040_000, '2 h 14 min'], [90_000_000, '1 d 1 h'], [-1500, '−1.5 s']])) equal(duration(t), text);
  for (const [text, t] of /** @type {[string, number][]} */ ([['5s', 5000], ['1m30s', 90_000], ['250ms', 250], ['0', 0], ['1h0m0s', 3_600_000]])) equal(span(text), t);
  ok(isNaN(span('soon')));
});

test('a value of any depth or length becomes a short text', () => {
  const value = { a: [1, 'x', null], b: { c: true }, __proto__: null };
  equal(json(value), JSON.stringify(value));
  equal(json(value, { indent: 2 }), JSON.stringify(value, null, 2));
  equal(json(JSON.parse('{"__proto__":1}')), '{"__proto__":1}');
  /** @type {any} */
  let deep = 1;
  for (let i = 0; i < 10_000; i++) deep = [deep];
  match(json(deep), /^\[{51}…\]{51}$/);
  match(json('x'.repeat(1 << 20)), /1,048,576 characters/);
  ok(json(Array.from({ length: 1e6 }, () => 1)).length < 21_000);
});
