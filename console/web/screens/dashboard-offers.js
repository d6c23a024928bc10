// The panels that "Add to dashboard" offers for what a screen shows.

import { DEVICE, fieldName, kinds, newForm, titleOf, withForm } from './dashboard-query.js';
import { isBookkeeping } from './devices-fields.js';
import { NONE, isNumber } from './result-choice.js';

/** @typedef {import('../api').DashboardPanel} Panel */
/** @typedef {import('./dashboard-query.js').Form} Form */
/** @typedef {import('./dashboard-query.js').Filter} Filter */
/** @typedef {{ text: string, panel: Panel }} Offer */

const MOST_COLUMNS = 12;

/** @param {string} text @param {Panel['kind']} kind @param {Partial<Form>} choices @param {string} [title] @returns {Offer} */
function offer(text, kind, choices, title) {
  const form = newForm(choices);
  return { text, panel: withForm({ kind, title: title ?? titleOf(kind, form) }, form) };
}

/** @param {string} id @returns {Filter[]} */
const onlyDevice = (id) => [{ field: DEVICE, type: 'text', test: '=', value: id }];

export const offers = {
  /**
   * The chart of a topic.
   * @param {string} topic empty for the messages of devices
   * @param {import('./result-choice.js').Choice} choice
   * @param {import('./result-choice.js').Column[]} columns
   */
  result(topic, { value, statistic, by, groups }, columns) {
    const type = columns.some((c) => c.name === by && isNumber(c)) ? 'number' : 'text';
    const single = groups.length === 1;
    // The form separates the values of a list by commas.
    const filtered = single || (groups.length > 1 && !groups.join('').includes(','));
    /** @type {Partial<Form>} */
    const form = {
      source: topic ? 'topic' : 'messages',
      topic,
      aggregate: value === NONE ? 'count' : statistic,
      field: value === NONE ? [] : [value],
      by: by === NONE ? [] : [by],
      byType: type,
      filters: filtered
        ? [{ field: [by], type, test: single ? '=' : 'IN', value: groups.join(', ') }]
        : [],
    };
    const rows = columns.slice(0, MOST_COLUMNS).map((c) => [c.name]);
    return [
      offer(kinds.timeseries, 'timeseries', form),
      offer(kinds.bar, 'bar', form),
      offer(kinds.number, 'number', form),
      offer(kinds.table, 'table', { ...form, aggregate: 'none', columns: rows }),
    ];
  },

  /** The charts of a device. @param {string} id @param {string[][]} fields */
  telemetry: (id, fields) =>
    fields.map((field) => {
      const name = fieldName(field);
      return offer(
        `Time series of ${name}`,
        'timeseries',
        { field, filters: onlyDevice(id) },
        `${name} of ${id}`,
      );
    }),

  /** The latest values of a device. @param {string} id @param {import('../api').LatestValues['fields']} fields */
  latest(id, fields) {
    /** @type {Partial<Form>} */
    const form = { source: 'latest', filters: onlyDevice(id) };
    const dull = (/** @type {string[]} */ path) => Number(isBookkeeping(fieldName(path)));
    const numbers = fields.filter((f) => typeof f.value === 'number').map((f) => f.names);
    const columns = fields.slice(0, MOST_COLUMNS).map((f) => f.names);
    return [
      ...numbers
        .sort((a, b) => dull(a) - dull(b))
        .map((field) =>
          offer(
            `Latest ${fieldName(field)}`,
            'number',
            { ...form, field },
            `${fieldName(field)} of ${id}`,
          ),
        ),
      offer(
        'Table of the latest values',
        'table',
        { ...form, aggregate: 'none', columns },
        `Latest values of ${id}`,
      ),
    ];
  },

  /** A query of the SQL editor. @param {string} sql @param {string} likely the kind to offer first @returns {Offer[]} */
  query: (sql, likely) =>
    /** @type {const} */ (['timeseries', 'bar', 'number', 'table'])
      .toSorted((a, b) => Number(b === likely) - Number(a === likely))
      .map((kind) => ({ text: kinds[kind], panel: { kind, sql: sql.trim() } })),
};
