// The part of a type's page that starts, shows and cancels a reread.

import { h } from '../base/nodes.js';
import { command, operand, problem } from '../base/parts.js';
import { may } from '../base/rights.js';
import { sheet } from './types-parts.js';

/** @param {import('../api').TypeDetails} type @param {(method: string, body?: object) => void} send */
export function rereads({ name, reread }, send) {
  /** @param {string} text @param {string} method @param {object} [body] */
  const button = (text, method, body) =>
    h('button', { type: 'button', click: () => send(method, body) }, text);
  const buttons =
    reread?.state === 'running'
      ? button('Cancel reread', 'DELETE')
      : [button('Dry run', 'POST', { dryRun: true }), ' ', button('Replace readings', 'POST', {})];
  return sheet(
    'Reread stored messages',
    reread?.notes.map((text) => h('p', {}, text)),
    reread?.error && problem(reread.error),
    may('start_reread') && [h('p', {}, buttons), command('type', 'reread', operand(name))],
  );
}
