// The order of a sorted device list.
//
// The node sorts all matching devices, and returns as many as the user has scrolled to. A live query
// cannot sort, so the query is repeated. Its rows include the sort value, which keeps the sorted
// column consistent with the order between two queries.

import { select } from './devices-answer.js';
import { ask } from './jobs-make.js';
import { repeat } from './shared-repeat.js';

/** The largest number of devices that a sorted list reaches. */
export const MOST_SORTED = 10_000;
const PAGE = 200;

/** @typedef {{ field: string, descending: boolean }} Sort */

/** @param {Sort} sort */
export const orderBy = ({ field, descending }) => `ORDER BY ${field}${descending ? ' DESC' : ''}`;

/**
 * @param {Sort} sort
 * @param {string[]} conditions
 * @param {{ signal: AbortSignal, changed: () => void, held: () => boolean }} o
 *   held reports that the user is aiming at a row, so the rows must not move
 */
export function ordering(sort, conditions, { signal, changed, held }) {
  let top = PAGE;
  const order = {
    /** The sort values by device ID, in order. Null until the first answer. @type {Map<string, any> | null} */
    values: null,
    /** @type {unknown} */
    error: null,
    /** Loads more devices if the row at an index is near the end. @param {number} index */
    reach(index) {
      const needed = Math.min(Math.ceil((index + PAGE / 2) / PAGE) * PAGE, MOST_SORTED);
      const more = needed > top;
      top = needed;
      if (more) again();
    },
  };

  async function load() {
    const columns = `TOP ${top} deviceId AS id, ${sort.field} AS sortValue`;
    const query = `${select(columns, ...conditions)}\n${orderBy(sort)}`;
    /** @type {Map<string, any>} */
    const values = new Map();
    let after = '';
    do {
      const page = await ask(query, { after, signal });
      for (const row of page.rows) values.set(row.id, row.sortValue);
      after = page.next;
    } while (after);
    return values;
  }

  const again = repeat(signal, load, ({ value = null, error }) => {
    if (!error && !order.error && value?.size === order.values?.size && held()) return;
    Object.assign(order, { values: value, error });
    changed();
  });
  return order;
}
