// Names columns for people: “Device” instead of deviceId, and a field by its label and unit.

import { caption } from './shared-types.js';

/**
 * Returns a name such as avgTemperature or avg_temperature in words. Other names, such as kWh and CO2,
 * keep their spelling.
 * @param {string} name
 */
export function inWords(name) {
  if (name === 'deviceId') return 'Device';
  if (!/^[a-z]{2,}([A-Z_][a-z]+)*( .*)?$/.test(name)) return name;

  const [first, ...rest] = name.split(' ');
  const words = first.replace(/_|(?=[A-Z])/g, ' ').toLowerCase();
  return [words[0].toUpperCase() + words.slice(1), ...rest].join(' ');
}

/** Returns a name in words for the middle of a sentence. @param {string} name */
export function inSentence(name) {
  const words = inWords(name);
  return words === name ? name : words[0].toLowerCase() + words.slice(1);
}

/** Returns the heading of a column. @param {string} name @param {import('./shared-types.js').Description} [field] */
export const headingOf = (name, field = {}) => caption(field, inWords(name));
