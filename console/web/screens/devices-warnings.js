// The node's warnings about a condition that names a field which no twin has.

import { call } from '../base/api.js';
import { sentence } from '../base/editor.js';
import { h } from '../base/nodes.js';
import { may } from '../base/rights.js';
import { pause } from '../base/state.js';

/** @typedef {{ condition: string, matches: boolean, warnings: string[] }} Check */

/**
 * Returns a function that draws the warnings about a valid condition. That function asks the node
 * again when the condition changes, and when the condition begins or ceases to match devices.
 * @param {AbortSignal} signal
 * @param {() => void} redraw
 * @param {'target' | 'query'} [kind]
 */
export function conditionWarnings(signal, redraw, kind = 'target') {
  /** @type {Check} */
  let current = { condition: '', matches: false, warnings: [] };

  /** @param {Check} check */
  async function load(check) {
    await pause(300, signal);
    if (check !== current) return;
    const body = { kind, condition: check.condition };
    /** @type {{ warnings: string[] }} */
    const { warnings } = await call('POST', 'conditions/check', { body, reads: true, signal });
    // Each page shows the number of matching devices itself.
    check.warnings = warnings.filter((w) => !saysNoMatch(w));
    redraw();
  }

  return (/** @type {string} */ condition, /** @type {boolean} */ matches) => {
    if (condition !== current.condition || matches !== current.matches) {
      current = { condition, matches, warnings: [] };
      if (condition && may('check_condition')) load(current).catch(() => {}); // The page works without the warnings.
    }
    return current.warnings.map((w) => h('p', { key: w, class: 'body late' }, sentence(w)));
  };
}

/**
 * Decodes a warning of api/conditions, whose warnings have no codes.
 * @param {string} warning
 */
function saysNoMatch(warning) {
  return warning.startsWith('the condition matches no');
}
