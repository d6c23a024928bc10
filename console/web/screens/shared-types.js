// What device types mean for other screens: the labels and units of fields, and the readings of a message.

import { get } from '../base/api.js';
import { may } from '../base/rights.js';

/** @typedef {{ label?: string, unit?: string }} Description */
/** @typedef {{ time: number, values: Record<string, unknown> }} Reading time is 0 for the message's arrival */

/**
 * Returns all types, or none if the user or the hub has no access to types. A screen then shows plain names.
 * @param {AbortSignal} [signal] @returns {Promise<import('../api').TypeSummary[]>}
 */
export const loadTypes = async (signal) =>
  (may('list_types') && (await get('types', { signal }).catch(() => null))?.types) || [];

/**
 * Returns the label and the unit of a message's field, each only if all types with that field agree on it.
 * @param {import('../api').TypeSummary[]} types @param {string[]} path @returns {Description}
 */
export function describe(types, path) {
  const name = path.length === 1 && path[0].toLowerCase();
  const all = types.flatMap((t) => t.fields).filter((f) => f.name.toLowerCase() === name);
  const agreed = (/** @type {keyof Description} */ key) =>
    all.every((f) => f[key] === all[0][key]) ? all[0]?.[key] : undefined;
  return { label: agreed('label'), unit: agreed('unit') };
}

/** Fields that are about the device itself, and not about what it measures. */
const DIAGNOSTIC = /^(batt|link_?quality$|lqi$|rssi$|snr$|signal|uptime|last_?seen$|firmware)/i;
/** Higher than the place of any field in its type. */
const UNDECLARED = 1000;

/**
 * Returns a number that is lowest for the main fields, which are the first fields of each type.
 * @param {import('../api').TypeSummary[]} types @param {string[]} path
 */
export function fieldRank(types, path) {
  const name = path.join('.').toLowerCase();
  if (DIAGNOSTIC.test(name)) return UNDECLARED + 1;

  const places = types.map((t) =>
    t.fields
      .filter((f) => !DIAGNOSTIC.test(f.name))
      .findIndex((f) => f.name.toLowerCase() === name),
  );
  return Math.min(UNDECLARED, ...places.filter((place) => place >= 0));
}

/** Returns a text such as "Room temperature (°C)". @param {Description} field @param {string} name */
export const caption = ({ label, unit }, name) => (label || name) + (unit ? ` (${unit})` : '');

/**
 * Returns what a type's driver has made of a record, without the errors. It returns undefined if the
 * sender had no type. device/readings.go describes the header.
 * @param {import('../api').Record} record @returns {Reading[] | undefined}
 */
export const readingsOf = ({ topic, headers }) =>
  topic.endsWith('.device-log')
    ? headers?.readings?.split('\n').flatMap((line) => {
        try {
          const [time, values] = JSON.parse(line);
          return typeof time === 'number' && values ? { time, values } : [];
        } catch {
          return []; // the empty text after the last line
        }
      })
    : undefined;
