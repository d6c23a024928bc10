// When things are drawn: a screen keeps its state in one object and says after each change
// that it wants to be drawn; that happens at most once a frame.
//
//   const state = { rows: [] };
//   const redraw = view(page, signal, () => h('p', {}, `${state.rows.length} rows`));
//   state.rows = await get('devices'); redraw();

import { draw } from './nodes.js';

/** Draws f into a node at once, and again in the frame after each call of what it returns.
 * @param {Element} parent @param {AbortSignal} signal @param {() => import('./nodes.js').Child} f @returns {() => void} */
export function view(parent, signal, f) {
  draw(parent, f);
  return onceAFrame(signal, () => draw(parent, f));
}

/** Whether what moves is being drawn: then the frame is not over, and what follows fits in. */
let inFrame = false;

/** The drawing functions of all parts of the page that are shown. @type {Set<() => void>} */
const drawings = new Set();
/** Redraws the whole page after a change that affects all of it, such as a new time zone. */
export const redrawAll = () => drawings.forEach((redraw) => redraw());

/** Returns a function that schedules f for the next frame. Several calls before that frame run f once. redrawAll schedules f too.
 * @param {AbortSignal} signal @param {() => void} f */
export function onceAFrame(signal, f) {
  let asked = false;
  const redraw = () => {
    if (asked || signal.aborted) return;
    asked = true;
    const run = () => {
      if (!asked) return;
      asked = false;
      if (!signal.aborted) f();
    };
    if (inFrame) queueMicrotask(run);
    else requestAnimationFrame(run);
  };
  if (!signal.aborted) drawings.add(redraw);
  signal.addEventListener('abort', () => drawings.delete(redraw), { once: true });
  return redraw;
}

/** @type {MediaQueryList | undefined} */
let less;
/** Whether the user wants nothing to drift. */
export const still = () => (less ??= matchMedia('(prefers-reduced-motion: reduce)')).matches;

/** Calls f 15 times a second, once a second if the user wants less motion, and never while the
 * page is hidden. For what moves with time. f may return how many milliseconds it has nothing
 * new to show. @param {AbortSignal} signal @param {(now: number) => number | void} f */
export function moving(signal, f) {
  const step = (/** @type {number} */ now) => {
    if (signal.aborted) return;
    inFrame = true;
    let wait;
    try {
      wait = f(now) ?? 55;
    } finally {
      inFrame = false;
    }
    // Not asked for before it is due: the browser makes a frame for each call, drawn or not.
    setTimeout(() => requestAnimationFrame(step), still() ? 1000 : wait);
  };
  requestAnimationFrame(step);
}

/** A value that several parts of the page watch. @template T */
export class Shared {
  /** @type {Set<(value: T) => void>} */
  #watchers = new Set();
  /** @param {T} value */
  constructor(value) {
    this.value = value;
  }
  /** @param {T} value */
  set(value) {
    if (value === this.value) return;
    this.value = value;
    for (const f of [...this.#watchers]) f(value);
  }
  /** Calls f with the value at once and after each change, until the signal ends it.
   * @param {(value: T) => void} f @param {AbortSignal} [signal] */
  watch(f, signal) {
    if (signal?.aborted) return;
    this.#watchers.add(f);
    signal?.addEventListener('abort', () => this.#watchers.delete(f), { once: true });
    f(this.value);
  }
}

/** Waits, or throws as soon as the signal ends it. @param {number} ms @param {AbortSignal} [signal] */
export function pause(ms, signal) {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const stop = () => { clearTimeout(timer); reject(signal?.reason); };
    const timer = setTimeout(() => { signal?.removeEventListener('abort', stop); resolve(undefined); }, ms);
    signal?.addEventListener('abort', stop, { once: true });
  });
}

/** Waits until the page is looked at, or throws as soon as the signal ends it. @param {AbortSignal} [signal] */
export const seen = (signal) => new Promise((resolve, reject) => {
  signal?.throwIfAborted();
  const end = new AbortController();
  document.addEventListener('visibilitychange', () => { if (!document.hidden) { end.abort(); resolve(undefined); } }, { signal: end.signal });
  signal?.addEventListener('abort', () => { end.abort(); reject(signal.reason); }, { signal: end.signal });
});
