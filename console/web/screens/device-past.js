// The past of a twin on a line of time: every change with who asked for it. Marks above the line are
// of services, those below of the device. The moment that is looked at is in the address.

import { amend } from '../base/address.js';
import { get, lines, now } from '../base/api.js';
import { count, counted, duration, iso, ms, when } from '../base/format.js';
import { keys } from '../base/keys.js';
import { h, s } from '../base/nodes.js';
import { problem, waiting } from '../base/parts.js';
import { pause } from '../base/state.js';
import { hub } from '../frame/hub.js';
import { write } from './devices-fields.js';
import { what, who } from './device-words.js';

/** @typedef {import('../api').TwinChange} Change */
/** Changes that are kept, the newest ones. */
const KEPT = 5000;
/** Records of a partition up to which the past is read unasked: it is computed from the log. */
const CHEAP = 300_000;

/** @param {import('./device.js').Context} ctx @param {string} at moment in the address */
export function past(ctx, at) {
  /** @type {Change[]} */
  let steps = [];
  /** The offsets of refused requests, which are no changes. @type {Set<number>} */
  const refused = new Set();
  let state = /** @type {'' | 'reading' | 'read'} */ (''), left = 0, chosen = NaN, looking = new AbortController();
  /** @type {unknown} */
  let error = null;

  const records = () => {
    const t = hub.value.status?.topics?.find((t) => t.topic === `${hub.value.status?.hub}.device-log`);
    return t ? t.records / Math.max(1, t.partitions) : 0;
  };

  /** @type {Promise<void> | null} */
  let loading = null;
  const load = () => (loading ??= readAll().finally(() => { loading = null; }));
  async function readAll() {
    [state, error, left] = ['reading', null, 0];
    ctx.redraw();
    /** @type {Change[]} */
    const all = [];
    try {
      for await (const step of lines(ctx.path('twins', 'history'), { signal: ctx.signal })) {
        if (step.refused) refused.add(step.offset);
        else all.push(step);
        if (all.length > 2 * KEPT) left += all.splice(0, KEPT).length;
      }
    } catch (e) {
      if (ctx.signal.aborted) return;
      error = e;
    }
    if (all.length > KEPT) left += all.splice(0, all.length - KEPT).length;
    [steps, state] = [all, 'read'];
    if (at) chosen = steps.findLastIndex((x) => ms(x.time) <= ms(at));
    ctx.redraw();
  }

  /** Shows the twin as it was at a moment; none is now. @param {string} moment @param {number} index */
  async function look(moment, index) {
    chosen = moment ? index : NaN;
    at = moment;
    amend({ at: moment || null });
    looking.abort();
    looking = new AbortController();
    const signal = AbortSignal.any([looking.signal, ctx.signal]);
    if (!moment) ctx.past = null;
    ctx.redraw();
    if (!moment) return;
    try {
      await pause(ctx.past ? 120 : 0, signal); // one drags
      const to = ctx.path('twins');
      const [twin, diff] = await Promise.all([get(to, { query: { at: moment }, signal }).catch((e) => { if (e.status === 404) return null; throw e; }), get(`${to}/diff`, { query: { from: moment }, signal }).catch(() => ({ changes: [] }))]);
      const differs = new Map(diff.changes.map((/** @type {any} */ c) => [write(c.path.slice(1).split('/').map((/** @type {string} */ n) => n.replaceAll('~1', '/').replaceAll('~0', '~'))), c]));
      ctx.past = { at: moment, twin, differs };
      error = null;
    } catch (e) {
      if (signal.aborted) return;
      error = e;
    }
    ctx.redraw();
  }

  /** @param {number} index */
  function choose(index) {
    if (index >= steps.length) look('', NaN);
    else if (steps.length) look(iso(steps[Math.max(0, index)].time), Math.max(0, index));
  }
  const step = (/** @type {number} */ by) => {
    if (state !== 'read') return load().then(() => { if (steps.length) choose(isFinite(chosen) ? chosen + by : steps.length - 1 + (by > 0 ? 1 : 0)); });
    choose((isFinite(chosen) ? chosen : steps.length) + by);
  };

  /** Where each change is on the line, up to 1000, and the marks; anew for new changes, or when a thousandth has passed. */
  let drawn = { of: 0, until: 0, at: /** @type {number[]} */ ([]), services: '', own: '' };
  function places() {
    const from = ms(steps[0].time), to = Math.max(now(), from + 1000);
    if (drawn.of === steps.length && to < drawn.until) return drawn;
    const at = steps.map((c) => ((ms(c.time) - from) / (to - from)) * 1000);
    const marks = (/** @type {boolean} */ own) => at.flatMap((x, i) => ((steps[i].kind === 'reported') === own ? [`M${x.toFixed(1)} ${own ? 27 : 12}v13`] : [])).join('');
    drawn = { of: steps.length, until: to + Math.max(1000, (to - from) / 1000), at, services: marks(false), own: marks(true) };
    return drawn;
  }

  function line() {
    const { at: x, services, own } = places(), one = steps[chosen];
    const press = (/** @type {PointerEvent} */ e) => {
      if (!(e.buttons & 1) || !(e.currentTarget instanceof Element)) return;
      const box = e.currentTarget.getBoundingClientRect(), where = ((e.clientX - box.left) / box.width) * 1000;
      if (where > 995) return choose(steps.length);
      let best = 0;
      for (const i of x.keys()) if (Math.abs(x[i] - where) <= Math.abs(x[best] - where)) best = i;
      if (best !== chosen) choose(best);
    };
    return h('div', {
      class: 'line', role: 'slider', tabindex: 0, 'aria-label': 'Twin history', 'aria-valuemin': 0, 'aria-valuemax': steps.length, 'aria-valuenow': isFinite(chosen) ? chosen : steps.length, 'aria-valuetext': one ? `${when(one.time)}, ${what(one.kind, one.change, one.since)}` : 'now',
      pointerdown: (e) => { e.currentTarget.setPointerCapture(e.pointerId); press(e); }, pointermove: press,
      keydown: (e) => {
        const by = /** @type {Record<string, number>} */ ({ ArrowLeft: -1, ArrowDown: -1, ArrowRight: 1, ArrowUp: 1, PageUp: 10, PageDown: -10, Home: -Infinity, End: Infinity })[e.key];
        if (by === undefined) return;
        e.preventDefault();
        choose(Math.min(steps.length, Math.max(0, (isFinite(chosen) ? chosen : steps.length) + by)));
      },
    }, s('svg', { viewBox: '0 0 1000 44', preserveAspectRatio: 'none', 'aria-hidden': 'true' },
      s('path', { class: 'axis', d: 'M0 26h1000' }), s('path', { d: services }), s('path', { class: 'own', d: own }),
      s('rect', { class: 'moment', x: Math.min(996, one ? x[chosen] - 2 : 996), y: 4, width: 4, height: 40 })));
  }

  const back = () => h('button', { type: 'button', click: () => look('', NaN) }, 'Back to now ', h('kbd', {}, '.'));
  const words = () => {
    const one = steps[chosen];
    if (one) return [h('span', { class: 'time' }, when(one.time)), ` ${what(one.kind, one.change, one.since)}`, h('small', {}, ` ${who(one)}, ${duration(now() - ms(one.time))} ago `), back()];
    if (at) return ['Showing the twin as it was at ', h('span', { class: 'time' }, when(at)), '. ', back()];
    return steps.length ? `History: ${counted(steps.length + left, 'change')} since ${when(steps[0].time)}${refused.size ? `, and ${counted(refused.size, 'refused request')}` : ''}. Click the timeline to see an earlier version of the twin.` : 'History: the log has no changes of this twin.';
  };

  keys(ctx.signal, { '[': ['Show the previous twin version', () => step(-1)], ']': ['Show the next twin version', () => step(1)], '.': ['Show the current twin', () => look('', NaN)] });
  if (at) queueMicrotask(() => look(at, NaN)); // once the screen can be drawn
  return {
    load,
    /** Reads the past if that costs little. */
    offer() { if (!state && !ctx.module && hub.value.status && (records() <= CHEAP || at)) load(); },
    /** A change that has just come is one of its past. @param {Change} change */
    add(change) {
      if (state !== 'read' || change.offset <= (steps.at(-1)?.offset ?? -1)) return;
      if (change.refused) refused.add(change.offset);
      else steps.push(change);
      ctx.redraw();
    },
    draw: () => (ctx.module ? null : h('div', { class: 'past', key: 'past' },
      state === 'reading' && !steps.length ? waiting('Loading the twin history') : !state && !steps.length ? h('p', {}, `Loading the twin history requires reading about ${count(records())} records of the device log. `, h('button', { type: 'button', click: load }, 'Load history'))
        : error && !steps.length ? problem(error, load) : [h('p', { role: 'status' }, words()), steps.length > 0 && line(), error ? problem(error) : null])),
  };
}
