// The node words its remedies for the command line. A form shows them with the names of its own fields.

import { Failure } from '../base/api.js';
import { sentence } from '../base/editor.js';
import { problem } from '../base/parts.js';

/**
 * Returns a message as a sentence, with labels in place of flags.
 * @param {string} message @param {Record<string, string>} labels by flag, such as `--zone` or `--decimal point`
 */
export function withLabels(message, labels) {
  const replaced = message.replace(/(--[a-z][a-z-]*)( [a-z-]+)?/g, (all, flag, value = '') => {
    if (labels[all]) return `“${labels[all]}”`;
    return labels[flag] ? `“${labels[flag]}”${value}` : all;
  });
  return sentence(replaced);
}

/** Draws an error like `problem`. @param {unknown} error @param {Record<string, string>} labels */
export function formProblem(error, labels) {
  if (!error) return null;

  const isMistake = error instanceof Failure && error.status === 400;
  return problem(isMistake ? new Error(withLabels(error.message, labels)) : error);
}
