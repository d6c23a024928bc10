// The panels that "Add to dashboard" offers for what a screen shows.

import {
  DEVICE,
  describeFields,
  fieldName,
  kinds,
  newForm,
  titleOf,
  unitOf,
  withForm,
} from './dashboard-query.js';
import { chartNumber, isBookkeeping } from './devices-fields.js';
import { NONE, isNumber } from './result-choice.js';
import { describe } from './shared-types.js';

/** @typedef {import('../api').DashboardPanel} Panel */
/** @typedef {import('./dashboard-query.js').Form} Form */
/** @typedef {import('./dashboard-query.js').Filter} Filter */
/** @typedef {import('../api').TypeSummary} Type */
/** @typedef {{ text: string, panel: Panel }} Offer */

const MOST_COLUMNS = 12;

/** @param {string} text @param {Panel['kind']} kind @param {Partial<Form>} choices @param {string} [title] @param {Type[]} [types] @returns {Offer} */
function offer(text, kind, choices, title, types = []) {
  const form = newForm(choices);
  form.measured = form.source === 'messages' || undefined;
  form.datedTags = true;
  describeFields(form, types);
  const unit = unitOf(form) || undefined;
  return { text, panel: withForm({ kind, title: title ?? titleOf(kind, form), unit }, form) };
}

/** @param {Type[]} types @param {string[]} field */
const nameOf = (types, field) => describe(types, field).label ?? fieldName(field);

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

  /** The charts of a device. @param {string} id @param {string[][]} fields @param {Type[]} types */
  telemetry: (id, fields, types) =>
    fields.map((field) => {
      const name = nameOf(types, field);
      return offer(
        `Time series of ${name}`,
        'timeseries',
        { field, filters: onlyDevice(id) },
        `${name} of ${id}`,
        types,
      );
    }),

  /** The latest values of a device. @param {string} id @param {import('../api').LatestValues['fields']} fields @param {Type[]} types */
  latest(id, fields, types) {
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
            `Latest ${nameOf(types, field)}`,
            'number',
            { ...form, field },
            `${nameOf(types, field)} of ${id}`,
            types,
          ),
        ),
      // A device query cannot convert a text, so these panels read the messages.
      ...fields
        .filter((f) => ['string', 'boolean'].includes(typeof f.value) && !dull(f.names))
        .map(({ names, value }) => {
          const name = nameOf(types, names),
            title = `${name} of ${id}`,
            filters = onlyDevice(id);
          return isNaN(chartNumber(value))
            ? offer(`Timeline of ${name}`, 'states', { state: names, filters }, title, types)
            : offer(
                `Time series of ${name}`,
                'timeseries',
                { field: names, cast: [names], filters },
                title,
                types,
              );
        }),
      offer(
        'Table of the latest values',
        'table',
        { ...form, aggregate: 'none', columns },
        `Latest values of ${id}`,
        types,
      ),
    ];
  },

  /** A query of the SQL editor. @param {string} sql @param {string} likely the kind to offer first @param {Pick<import('../api').DashboardPanel, 'by' | 'dialect'>} settings @returns {Offer[]} */
  query: (sql, likely, settings) =>
    /** @type {const} */ (['timeseries', 'bar', 'number', 'table'])
      .toSorted((a, b) => Number(b === likely) - Number(a === likely))
      .map((kind) => ({ text: kinds[kind], panel: { kind, sql: sql.trim(), ...settings } })),
};
