// The full-screen mode for a wall display. The parameter `wall=1` hides the console's frame, so a
// bookmark opens the mode without a click. Only a click can also hide the browser's own frame.

import { amend } from '../base/address.js';

/**
 * @param {HTMLElement} page
 * @param {URLSearchParams} query
 * @param {AbortSignal} signal
 * @param {() => void} redraw
 */
export function wallMode(page, query, signal, redraw) {
  const isOn = () => query.get('wall') === '1';
  /** @type {Promise<WakeLockSentinel | void> | undefined} */
  let awake;

  // Browsers may refuse the full screen and the wake lock. The mode works without them.
  function apply() {
    const on = isOn() && !signal.aborted;
    page.classList.toggle('wall', on);
    awake?.then((lock) => lock?.release());
    awake = on ? navigator.wakeLock?.request('screen').catch(() => {}) : undefined;
  }

  /** @param {boolean} on */
  function set(on) {
    if (on === isOn()) return;
    amend({ wall: on ? 1 : null, do: null });
    apply();
    if (on) document.documentElement.requestFullscreen?.().catch(() => {});
    else leaveFullScreen();
    redraw();
  }

  const leaveFullScreen = () =>
    document.fullscreenElement && document.exitFullscreen().catch(() => {});

  document.addEventListener('fullscreenchange', () => document.fullscreenElement || set(false), {
    signal,
  });
  // A hidden page loses its wake lock.
  document.addEventListener('visibilitychange', apply, { signal });
  signal.addEventListener('abort', () => {
    apply();
    leaveFullScreen();
  });
  apply();
  return { isOn, set };
}
