// Why a window is open, or what came of it: the clocks that hold it, in numbers that add up to
// the watermark.

import { clock, count, counted, duration, iso, ms, span } from '../base/format.js';
import { h } from '../base/nodes.js';
import { href } from '../base/address.js';
import { operand } from '../base/parts.js';

/** @typedef {{ partition: number, closed: boolean, watermark?: string, newestEvent?: string, arrival?: string, late: string, outOfOrder: string, lag: number, suspended?: string, text: string,
 *   row?: { topic: string, partition: number, offset: number, records?: number } }} Detail what `why` answers beside its text */
/** @typedef {{ partition: number, source: string, newest: number, arrival: number, mark: number, late: number, outOfOrder: number, lag: number }} Held the clocks that hold a watermark */

/** @param {import('./pipeline-time.js').Moment} m @returns {Held | null} */
export const heldBy = (m) => (m.last ? { ...m.last, late: m.policies.late, outOfOrder: m.policies.outOfOrder } : null);

/** @param {Detail} d @returns {Held} */
export const heldAs = (d) => ({ partition: d.partition, source: '', newest: ms(d.newestEvent), arrival: ms(d.arrival), mark: ms(d.watermark), late: span(d.late), outOfOrder: span(d.outOfOrder), lag: d.lag });

/** Terms that add up to the watermark: the newest event less what may be out of order, or the arrival clock
 * less what may be late, whichever is later. @param {Held} held @param {boolean} timed
 * @returns {[name: string, value: string, tone?: string][]} */
export function sum(held, timed) {
  const { newest, arrival, mark } = held, last = /** @type {[string, string, string]} */ (['watermark', clock(mark, 3), 'time']);
  const less = (/** @type {number} */ by) => `−${(by / 1000).toFixed(3)}`;
  if (!timed) return [['last arrival there', clock(arrival, 3)], last];
  if (Math.abs(newest - held.outOfOrder - mark) <= 1) return [['newest event there', clock(newest, 3)], ...(held.outOfOrder ? [/** @type {[string, string]} */ (['less out of order', less(held.outOfOrder)])] : []), last];
  if (Math.abs(arrival - held.late - mark) <= 1) return [['arrival clock there', clock(arrival, 3)], ['less late', less(held.late)], last];
  return [['newest event there', clock(newest, 3)], [`less ${duration(newest - mark)}`, 'it never goes back'], last];
}

/** @param {{ end: number, now: number, mark: number, window?: import('./pipeline-time.js').Window_, held: Held | null, timed: boolean, key: string, detail: Detail | null, waits: import('./pipeline-time.js').Clocks | null }} o */
export function why(o) {
  const { end, mark, window: w, held, detail, key } = o, closed = detail && key ? detail.closed : w ? w.closed : end <= mark;
  const row = detail?.row, rows = w?.rows ?? 0;
  if (detail?.suspended) return h('p', { class: 'bad' }, `The pipeline is suspended: ${detail.suspended}`);
  if (closed) {
    return [
      h('p', {}, key ? (row ? ['Closed. The row of ', h('code', {}, key), ` counts ${counted(row.records, 'record')}.`] : ['Closed. It has no row for ', h('code', {}, key), ': none of its records fell into the window.'])
        : w ? `Closed. Its ${count(rows)} ${rows === 1 ? 'row is' : 'rows are'} in the topic; nothing changes them any more.` : 'Closed. No record fell into it, or it was before this node took over.'),
      row && h('p', {}, h('a', { href: href('topics', row.topic, { key, record: `${row.partition}:${row.offset}` }) }, `${row.topic}, partition ${row.partition}, offset ${count(row.offset)}`)),
      w && h('dl', {}, fact('records', count(w.records)), w.keys !== undefined && fact('groups', count(w.keys)), fact('rows', count(w.rows))),
    ];
  }
  if (o.waits) return h('p', { class: 'late' }, `Open. Partition ${o.waits.partition} has ${count(o.waits.lag)} records that were not read yet; before that no window closes.`);
  if (!held) return h('p', {}, 'No record was read yet.');
  const wait = end - held.mark, idle = end + (o.timed ? held.late : 0);
  return [
    h('p', {}, wait > 0 ? ['Open. It closes when the watermark passes ', h('span', { class: 'm' }, clock(end, 3)), `, in about ${duration(Math.ceil(wait / 1000) * 1000).replace('.0 s', ' s')}.`] : 'Its end has passed. It closes as soon as all partitions have handed on their part.'),
    h('dl', {},
      fact('held by', `partition ${held.partition}`),
      sum(held, o.timed).map(([name, value, tone]) => fact(name, value, tone)),
      held.lag > 0 ? fact('still to read', `${counted(held.lag, 'record')}`, 'late') : wait > 0 && fact('if nothing more comes', `closes ${clock(idle)}`),
      w && fact('holds', `${counted(w.records, 'record')}`)),
  ];
}

/** @param {string} name @param {string} value @param {string} [tone] */
const fact = (name, value, tone) => [h('dt', {}, name), h('dd', { class: tone ? `m ${tone}` : 'm' }, value)];

/** The command that asks the same. @param {string} name @param {string} key @param {number} end */
export const asks = (name, key, end) => ['pipeline', 'why', operand(name), ...(key ? ['--key', key] : []), '--end', iso(end) || 'TIME'];
