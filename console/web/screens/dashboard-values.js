// How a dashboard writes its ranges and numbers, and what its thresholds say about them.

import { formatFor } from './result-numbers.js';

/** @typedef {import('../api').DashboardPanel} Panel */
/** @typedef {import('../api').DashboardThreshold} Threshold */

/** The preset time ranges. @type {Record<string, string>} */
export const ranges = {
  '5m': '5 min',
  '15m': '15 min',
  '1h': '1 h',
  '6h': '6 h',
  '24h': '24 h',
  '7d': '7 d',
  '30d': '30 d',
};

/** What a panel can be compared with. */
export const comparisons = {
  'previous-period': 'Previous period',
  'previous-month': 'Previous month',
  'previous-year': 'Previous year',
};

/** Reports whether a kind of panel has a time axis. @param {string} kind */
export const isOverTime = (kind) => ['timeseries', 'columns', 'states'].includes(kind);

/**
 * Each colour of a threshold also has a word and a shape, so that nothing relies on colour alone.
 * A colour that is dark enough for text may look brown in a bar, which then has its own `fill`.
 * @type {Record<Threshold['color'], { word: string, shape: string, colour: string, fill?: string }>}
 */
export const levels = {
  green: { word: 'Good', shape: '●', colour: 'var(--green)' },
  yellow: {
    word: 'Warning',
    shape: '▲',
    colour: 'var(--amber)',
    fill: 'light-dark(#d9a013, #f2c451)',
  },
  orange: { word: 'Serious', shape: '◆', colour: 'var(--orange)', fill: 'var(--series-4)' },
  red: { word: 'Critical', shape: '■', colour: 'var(--red)' },
  blue: { word: 'Notable', shape: '★', colour: 'var(--series-1)' },
  gray: { word: 'Neutral', shape: '○', colour: 'var(--ink-2)' },
};

/** Returns a function that writes numbers with the panel's decimals. @param {Panel} panel @param {number[]} numbers @returns {(n: number) => string} */
export function numberFormat({ decimals }, numbers) {
  if (decimals === undefined) return formatFor(numbers);
  const digits = { minimumFractionDigits: decimals, maximumFractionDigits: decimals };
  const format = new Intl.NumberFormat('en-US', digits);
  return (n) => (Math.abs(n) < 1e16 ? format.format(n) : n.toExponential(2)).replace(/^-/, '−');
}

/** @param {{ unit?: string }} panel @param {string} text */
export const withUnit = ({ unit }, text) => (unit ? `${text} ${unit}` : text);

/** @param {Threshold} threshold */
export const levelAt = ({ color, label }) => ({
  ...levels[color],
  word: label || levels[color].word,
});

/** Returns the level that a value has reached, if any. @param {Panel} panel @param {number} value */
export function levelOf({ thresholds = [] }, value) {
  const reached = thresholds.findLast((t) => value >= t.value);
  return reached && levelAt(reached);
}
