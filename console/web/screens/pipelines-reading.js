// The input and output rates of pipelines. The list and a pipeline's own screen both use them, so
// the two agree.

import { get, now } from '../base/api.js';
import { iso } from '../base/format.js';
import { follow } from '../base/live.js';

/** A rate is the mean over this time, in ms. */
const SPAN = 20_000;
/** Over a shorter time, the commit interval distorts a rate too much. */
const SHORTEST = 4000;
/** The node reports result rows every 5 s. Windows emit in bursts, so a minute is averaged. */
const ROW_SAMPLES = 12;

/** Turns growing counters into rates per second. */
export function counterRates() {
  /** @type {Map<string, { at: number, value: number }[]>} */
  const all = new Map();
  return {
    /** @param {string} name @param {number} value the counter's current value */
    note(name, value) {
      const at = performance.now(), samples = all.get(name) ?? [];
      if (value < (samples.at(-1)?.value ?? 0)) samples.length = 0; // The counter was reset.
      samples.push({ at, value });
      while (samples.length > 2 && at - samples[1].at > SPAN) samples.shift();
      all.set(name, samples);
    },
    /** NaN until it is known. @param {string} name */
    rate(name) {
      const samples = all.get(name) ?? [], first = samples[0], last = samples.at(-1);
      return last && last.at - first.at >= SHORTEST ? ((last.value - first.value) * 1000) / (last.at - first.at) : NaN;
    },
  };
}

/** Input is measured by offsets, because a script's own counts include each record once per query.
 * @param {AbortSignal} signal @param {() => void} changed is called when there are new output rates */
export function pipelineRates(signal, changed) {
  const input = counterRates();
  /** The state in which each pipeline was first seen. @type {Map<string, import('../api').Pipeline>} */
  const initial = new Map();
  /** @type {Map<string, number[]>} */
  const output = new Map();
  /** @param {string} name @param {(number | null)[]} values the newest last */
  const take = (name, values) => output.set(name, [...output.get(name) ?? [], ...values.flatMap((v) => v ?? [])].slice(-ROW_SAMPLES));
  follow('rates', { metrics: ['rows'], scope: 'cluster' }, (e) => {
    for (const s of e.series ?? []) take(s.labels.pipeline, [s.value]);
    changed();
  }, signal);
  get('metrics', { query: { name: 'rows', scope: 'cluster', since: iso(now() - 60_000) }, signal }).then((/** @type {import('../api').MetricsOverTime} */ m) => {
    for (const s of m.series) take(s.labels.pipeline, s.values.slice(0, -1)); // The last step is incomplete.
    changed();
  }, () => {}); // The stream brings new values every 5 s.

  return {
    /** @param {import('../api').Pipeline} p in its current state */
    note(p) {
      if (p.state === 'suspended') output.set(p.name, [0]); // The last minute's mean would mislead.
      const offset = (p.partitions ?? []).reduce((n, q) => n + (q.source?.endsWith('.shuffle') ? 0 : q.offset), 0);
      // The first state was cached for an unknown time. Measuring from it would overstate the rate.
      if (!initial.has(p.name)) initial.set(p.name, p);
      if (p !== initial.get(p.name)) input.note(p.name, offset);
    },
    /** Records read per second; NaN until it is known. @param {string} name */
    input: (name) => input.rate(name),
    /** Rows written per second; NaN until it is known. @param {string} name */
    output(name) {
      const values = output.get(name) ?? [];
      return values.reduce((a, b) => a + b, 0) / values.length;
    },
  };
}
