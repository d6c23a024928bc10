// Whether a latest value can be trusted, and how it looks if it cannot.
//
//   presentValue('−20 °C', field)     the value, with “Unfit, 3 min old” if that applies
//
// A value is unfit if the newest reading did not fit the field's type, and stale if it is older than
// the field's `stale_after`. No message announces that a value has turned stale, so a screen that
// shows values must redraw as time passes.

import { now } from '../base/api.js';
import { count, ms, when } from '../base/format.js';
import { h } from '../base/nodes.js';
import { read } from './devices-fields.js';
import { seconds } from './telemetry-time.js';

/**
 * @typedef {object} Present the state of a field, as the hub reports it
 * @property {string | null} [time] of the last good value
 * @property {string} [state]
 * @property {string} [unfitSince]
 * @property {number} [staleAfter] in seconds
 * @property {number} [unfit] for an aggregate, the number of devices with an unfit value
 * @property {number} [stale] likewise
 */

/** Returns why a value cannot be trusted, or ''. @param {Present | undefined} field @returns {'unfit' | 'stale' | ''} */
export function doubtOf(field) {
  const { time, state, staleAfter, unfit, stale } = field ?? {};
  if (state === 'unfit' || unfit) return 'unfit';
  const expired = staleAfter && now() - ms(time) > 1000 * staleAfter;
  return state === 'stale' || stale || expired ? 'stale' : '';
}

/** Returns the first unfit field, or else the first stale field, with its name. @param {Record<string, Present> | undefined} fields */
export function worstOf(fields) {
  const all = Object.entries(fields ?? {}).map(([name, field]) => ({ ...field, name }));
  return all.find((f) => doubtOf(f) === 'unfit') ?? all.find(doubtOf);
}

/** Returns the state of a column in a row of a device query. @param {unknown} row @param {string} column @returns {Present | undefined} */
export function presentIn(row, column) {
  const found = read(row, ['$present', column]);
  // The column `latest` has a state for each field.
  const own = found?.time === null || typeof found?.time === 'string' ? found : worstOf(found);

  // If the condition has selected the row by a stale value, the whole row is in doubt.
  return doubtOf(own) ? own : (worstOf(read(row, ['$present', '$where'])) ?? own);
}

/**
 * Returns the state of all values in a result of SQL, whose rows have no states of their own.
 * @param {{ code: string }[] | undefined} warnings
 * @returns {Present | undefined}
 */
export function presentOfResult(warnings) {
  const has = (/** @type {string} */ code) => warnings?.some((w) => w.code === code);
  if (has('unfitValues')) return { state: 'unfit' };
  return has('staleValues') ? { state: 'stale' } : undefined;
}

/** Returns the time that has passed, such as “3 min 20 s”. @param {string | null | undefined} time */
export const ageOf = (time) => seconds(now() - ms(time));

/** Returns a text such as “Stale, 3 min old”, or '' for a good value. @param {Present | undefined} field */
export function doubtText(field) {
  const doubt = doubtOf(field);
  const devices = field?.unfit || field?.stale;
  const word = devices ? `${count(devices)} ${doubt}` : doubt.replace(/^./, (c) => c.toUpperCase());
  if (!word || isNaN(ms(field?.time))) return word;
  // Only the larger unit fits into a table's cell.
  return `${word}, ${ageOf(field?.time).split(' ', 2).join(' ')} old`;
}

/** Explains the text of `doubtText` in full sentences. @param {Present} field */
export function doubtDetail(field) {
  const { time, unfitSince, staleAfter = 0, unfit = 0, stale = 0 } = field;
  if (unfit || stale)
    return `This number depends on ${count(unfit)} unfit and ${count(stale)} stale values.`;
  if (time === undefined) return `This number depends on ${doubtOf(field)} values.`;
  const cause =
    doubtOf(field) === 'unfit'
      ? `The readings since ${when(unfitSince)} did not fit the field’s type.`
      : `No new value has arrived within ${seconds(1000 * staleAfter)}.`;
  return isNaN(ms(time)) ? cause : `${cause} The last good value is from ${when(time)}.`;
}

/**
 * Draws a value. A value that cannot be trusted gets a remark, so that colour is never the only sign.
 * @param {import('../base/nodes.js').Child} value the last good value
 * @param {Present | undefined} field
 */
export function presentValue(value, field) {
  if (!field || !doubtOf(field)) return value;
  return h(
    'span',
    { class: field.state === 'unfit' ? 'doubt unfit' : 'doubt', title: doubtDetail(field) },
    h('span', {}, field.state && field.time === null ? '–' : value),
    ' ',
    h('small', {}, doubtText(field)),
  );
}
