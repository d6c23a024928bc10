// Where a pipeline stands in event time, also between the answers of the node, which come up to
// four times a second.
//
//   const line = timeline();
//   line.push(answer);            // as GET /pipelines/N/time has it
//   const { now, mark } = line.at();   // at this moment, a little behind the newest answer
//
// What is shown lies between two answers, by the node's clock: the distance to the newest one
// follows how often they come. Nothing is foretold, so nothing has to be taken back.

import { ms, span } from '../base/format.js';

/**
 * @typedef {{ partition: number, source: string, merges: boolean, mark: number, newest: number, arrival: number, lag: number }} Clocks of a partition; NaN for none yet
 * @typedef {{ end: number, start: number, closed: boolean, partial?: boolean, records: number, keys: number | undefined, rows: number | undefined }} Window_
 * @typedef {{ name: string, size: number, hop: number, windows: Map<number, Window_>, first: number, last: number, late?: number, months?: number, ends?: number[] }} Step times in ms; windows by their end
 * @typedef {{ event: number, arrival: number, key: string, partition: number, ruling: string, reason: string, id: string, seen: number }} Dot
 * @typedef {{ when: number, now: number, partitions: Clocks[], steps: Step[], policies: { late: number, outOfOrder: number, early: number }, mark: number, last: Clocks | null,
 *   waits: Clocks | null, written: number, in: number, out: number, adjusted: number, dropped: number }} Moment
 *   written: some partition has written the rows of the windows that end up to this time;
 *   mark: the least watermark; last: whose it is; waits: a partition with records of which none was read
 */

/** Records of groups that lie in several partitions come together here, after all clocks. */
const merging = (/** @type {string} */ source) => source.endsWith('.shuffle') || source === 'groups over several partitions';

/** @param {import('../api').PipelineTime} t @param {number} when @returns {Moment} */
export function moment(t, when) {
  const partitions = t.partitions.map((p) => {
    const source = p.source ?? '';
    return { partition: p.partition, source, merges: merging(source), mark: ms(p.watermark), newest: ms(p.newest), arrival: ms(p.arrival), lag: p.lag };
  });
  /** @type {Clocks | null} */
  let last = null;
  /** @type {Clocks | null} */
  let waits = null;
  for (const p of partitions) {
    if (p.merges) continue;
    if (isFinite(p.mark)) last = !last || p.mark < last.mark ? p : last;
    else if (p.lag > 0) waits ??= p;
  }
  // Each partition writes its rows when its own watermark passes, without waiting for the others.
  const writers = partitions.some((p) => p.merges) ? partitions.filter((p) => p.merges) : partitions;
  const written = writers.reduce((most, p) => (p.mark > most ? p.mark : most), -Infinity);
  const sum = (/** @type {'in' | 'out' | 'adjusted' | 'dropped'} */ what) => t.partitions.reduce((n, p) => n + p[what], 0);
  const steps = (t.steps?.length ? t.steps : t.size ? [{ name: '', size: t.size, hop: t.hop, months: t.months, ends: t.ends, windows: t.windows }] : []).map((s) => {
    const list = s.windows.map((w) => ({ end: ms(w.end), start: ms(w.start), closed: w.closed, partial: w.partial, records: w.records, keys: w.keys, rows: w.rows }));
    return { name: s.name ?? '', size: span(s.size), hop: span(s.hop ?? s.size), months: s.months, ends: s.ends?.map((end) => ms(end)), windows: new Map(list.map((w) => [w.end, w])), late: span(t.policies.late ?? '0'), first: list[0]?.end ?? NaN, last: list.at(-1)?.end ?? NaN };
  });
  return {
    when, now: ms(t.now), partitions, steps, last, waits, written, mark: last?.mark ?? NaN,
    policies: { late: span(t.policies.late ?? '0'), outOfOrder: span(t.policies.outOfOrder ?? '0'), early: span(t.policies.early ?? '0') },
    in: sum('in'), out: sum('out'), adjusted: sum('adjusted'), dropped: sum('dropped'),
  };
}

/** @param {number} a @param {number} b @param {number} share */
const between = (a, b, share) => (isFinite(a) && isFinite(b) ? a + (b - a) * share : b);

/** Dots that are kept: a minute and a half of 50 a second. */
const DOTS = 4500;
/** For how long the counts are kept, to tell rates. */
const REMEMBERED = 120_000;

/** @param {{ tried?: boolean }} [o] tried: the answers are of a trial, which runs through an hour in a second */
export function timeline({ tried = false } = {}) {
  /** @type {Moment[]} */
  let moments = [];
  /** @type {number[]} */
  let ahead = []; // of this computer's clock, with the way of the answer
  /** @type {Map<string, Dot>} */
  const dots = new Map();
  /** @type {{ now: number, in: number, out: number }[]} */
  let counts = [];
  let gap = 250, rowsUntil = -Infinity;
  // Not interpolated: rows reach the page at once, while the picture runs a little behind.
  const written = () => Math.max(moments.at(-1)?.written ?? -Infinity, moments.at(-1)?.steps.length === 1 ? rowsUntil : -Infinity);
  const clock = () => Date.now() - (tried ? 0 : Math.min(...ahead));

  return {
    /** @param {import('../api').PipelineTime} answer */
    push(answer) {
      const now = ms(answer.now), off = Date.now() - now;
      if (!tried) {
        if (ahead.length && Math.abs(off - Math.min(...ahead)) > 5000) ahead = []; // a clock was set
        ahead.push(off);
        if (ahead.length > 20) ahead.shift();
      }
      const next = moment(answer, tried ? Date.now() : now), before = moments.at(-1);
      if (before && next.when <= before.when) moments = [];
      else if (before) gap += (Math.min(next.when - before.when, 3000) - gap) / 8;
      moments.push(next);
      if (moments.length > 12) moments.shift();
      for (const s of answer.sample ?? []) {
        const id = `${s.partition}:${s.offset}`, one = `${id} ${s.event}`; // a record may hold several events
        if (!dots.has(one)) dots.set(one, { event: ms(s.event), arrival: ms(s.arrival), key: s.key, partition: s.partition, ruling: s.ruling, reason: s.reason ?? '', id, seen: performance.now() });
      }
      for (const id of dots.keys()) {
        if (dots.size <= DOTS) break;
        dots.delete(id);
      }
      const last = counts.at(-1);
      if (last && next.in < last.in) counts = []; // its owner changed
      if (!last || next.now - last.now >= 900) counts.push({ now: next.now, in: next.in, out: next.out });
      while (counts.length > 2 && next.now - counts[0].now > REMEMBERED) counts.shift();
    },
    get newest() { return moments.at(-1); },
    /** Windows that end up to this time have rows, even if a slower partition still has them open. */
    get written() { return written(); },
    /** Notes the end of the newest window whose rows the page shows. @param {number} end */
    sawRows(end) { rowsUntil = end; },
    dots, get counts() { return counts; },
    /** What to show at this moment. @param {number} [step] */
    at(step = 0) {
      const newest = moments.at(-1);
      if (!newest) return null;
      const when = clock() - Math.max(300, gap * 1.4);
      let i = moments.findIndex((m) => m.when > when);
      if (i < 0) i = moments.length - 1;
      const b = moments[i], a = moments[i - 1] ?? b, share = a === b ? 1 : Math.min(1, Math.max(0, (when - a.when) / (b.when - a.when)));
      const windows = /** @type {Step | undefined} */ (b.steps[Math.min(step, b.steps.length - 1)]);
      // Another source may be further behind than that of these windows: what has closed has been passed.
      let passed = -Infinity;
      for (const w of a.steps[Math.min(step, a.steps.length - 1)]?.windows.values() ?? []) if (w.closed && w.end > passed) passed = w.end;
      const mark = between(a.mark, b.mark, share), rest = tried ? 0 : Math.max(0, when - b.when);
      const pace = a === b ? 1 : (b.mark - a.mark) / (b.when - a.when); // of event time, NaN before there is a watermark
      return { pace, written: written(), now: between(a.now, b.now, share) + rest, mark: passed > mark ? passed : mark, moment: b, before: a, share, step: windows };
    },
  };
}
/** @typedef {ReturnType<typeof timeline>} Timeline */
/** @typedef {NonNullable<ReturnType<Timeline['at']>>} Shown */
