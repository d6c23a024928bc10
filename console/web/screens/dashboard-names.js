// Names the columns and the devices of a panel for people.

import { deviceText, labelOf } from '../base/labels.js';
import { visible } from '../base/nodes.js';
import { headingOf } from './result-names.js';
import { describe } from './shared-types.js';

/** @typedef {import('../api').DashboardPanel} Panel */

/**
 * Reports whether a column has a field of devices in the field's own unit. A column that the query
 * computes in another way may only share the field's name.
 * @param {Panel} panel @param {string} column
 */
function showsField({ sql = '', devices = sql }, column) {
  if (!/^\w+$/.test(column) || !/\bFROM\s+devices\b/i.test(devices)) return false;
  const text = devices.replace(/[[\]"]/g, '');
  const field = `(latest\\.)?${column}`;
  const copied = `(SELECT|,)\\s*((AVG|MIN|MAX|SUM|LASTVALUE|INCREASE)\\(${field}\\)|${field})`;
  const count = (/** @type {string} */ before) =>
    text.match(new RegExp(`${before}\\s+AS\\s+${column}\\b`, 'gi'))?.length;
  return count('') === count(copied);
}

/** @param {import('../api').TypeSummary[]} types @param {Panel} panel @param {string} column @param {boolean} [withUnit] */
export function columnHeading(types, panel, column, withUnit) {
  const { label, unit } = showsField(panel, column) ? describe(types, [column]) : {};
  return headingOf(column, { label, unit: withUnit ? unit : undefined });
}

/** Returns a function that names a device by its label, and adds its ID only if another has the same label. @param {string[]} ids */
export function shortNames(ids) {
  /** @type {Map<string, number>} */
  const uses = new Map();
  for (const label of [...new Set(ids)].map(labelOf)) uses.set(label, (uses.get(label) ?? 0) + 1);

  return (/** @type {string} */ id) => {
    const label = labelOf(id);
    return label && uses.get(label) === 1 ? visible(label) : deviceText(id);
  };
}
