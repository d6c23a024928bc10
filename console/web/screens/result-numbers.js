// Formats the numbers of a result, whose magnitude is not known in advance.

/** @type {Intl.NumberFormat[]} */
const formats = [];

/**
 * Returns a function that writes all of the numbers with the same decimals, so that they line up in
 * a column. The smallest number keeps about three significant digits.
 * @param {number[]} numbers
 * @param {number} [usual] the most decimals for numbers that are 1 or greater
 * @returns {(n: number) => string}
 */
export function formatFor(numbers, usual = 2) {
  const smallest = numbers.reduce((least, n) => (n ? Math.min(least, Math.abs(n)) : least), 1);
  const most = Math.min(Math.max(usual, 2 - Math.floor(Math.log10(smallest))), Math.max(usual, 6));
  // The differences of a counter's readings have rounding errors far behind the last decimal.
  const exact = (/** @type {number} */ n) => Number(Number(n.toPrecision(14)).toFixed(most + 4));
  const needsMore = (/** @type {number} */ decimals) =>
    numbers.some((n) => n % 1 && Number(n.toFixed(decimals)) !== exact(n));
  let decimals = 0;
  while (decimals < most && needsMore(decimals)) decimals++;
  const format = (formats[decimals] ??= new Intl.NumberFormat('en-US', {
    minimumFractionDigits: decimals,
    maximumFractionDigits: decimals,
  }));
  return (n) => {
    const extreme = Math.abs(n) >= 1e16 || (n !== 0 && Math.abs(n) < 10 ** -most);
    return (extreme ? n.toExponential(2) : format.format(n || 0)).replace(/^-/, '−');
  };
}
