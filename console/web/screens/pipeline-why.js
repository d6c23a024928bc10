// Why a window is open, or what came of it: the clocks that hold it, in numbers that add up to
// the watermark.

import { clock, count, counted, duration, iso, ms, span } from '../base/format.js';
import { h } from '../base/nodes.js';
import { href } from '../base/address.js';
import { operand } from '../base/parts.js';

/** @typedef {{ partition: number, closed: boolean, watermark?: string, newestEvent?: string, arrival?: string, late: string, outOfOrder: string, lag: number, suspended?: string, partial?: boolean, text: string,
 *   row?: { topic: string, partition: number, offset: number, records?: number } }} Detail what `why` answers beside its text */
/** @typedef {{ partition: number, source: string, named?: boolean, newest: number, arrival: number, mark: number, late: number, outOfOrder: number, lag: number }} Held the clocks that hold a watermark; named: there are several sources */

/** @param {import('./pipeline-time.js').Moment} m @returns {Held | null} */
export const heldBy = (m) => (m.last ? { ...m.last, named: m.partitions.some((p) => !p.merges && p.source !== m.last?.source), late: m.policies.late, outOfOrder: m.policies.outOfOrder } : null);

/** @param {Detail} d @returns {Held} */
export const heldAs = (d) => ({ partition: d.partition, source: '', newest: ms(d.newestEvent), arrival: ms(d.arrival), mark: ms(d.watermark), late: span(d.late), outOfOrder: span(d.outOfOrder), lag: d.lag });

/** Terms that add up to the watermark: the newest event less what may be out of order, or the arrival clock
 * less what may be late, whichever is later. @param {Held} held @param {boolean} timed
 * @returns {[name: string, value: string, tone?: string][]} */
export function sum(held, timed) {
  const { newest, arrival, mark } = held, last = /** @type {[string, string, string]} */ (['Watermark', clock(mark, 3), 'time']);
  const less = (/** @type {number} */ by) => `−${(by / 1000).toFixed(3)} s`;
  if (!timed) return [['Latest arrival time', clock(arrival, 3)], last];
  if (Math.abs(newest - held.outOfOrder - mark) <= 1) return [['Newest event time', clock(newest, 3)], ...(held.outOfOrder ? [/** @type {[string, string]} */ (['Out-of-order tolerance', less(held.outOfOrder)])] : []), last];
  if (Math.abs(arrival - held.late - mark) <= 1) return [['Latest arrival time', clock(arrival, 3)], ['Late tolerance', less(held.late)], last];
  return [[newest - held.outOfOrder > mark && newest > arrival ? 'Newest event time (ahead of its arrival)' : 'Newest event time', clock(newest, 3)], last];
}

/** @param {{ end: number, now: number, mark: number, written: number, window?: import('./pipeline-time.js').Window_, held: Held | null, timed: boolean, key: string, detail: Detail | null, waits: import('./pipeline-time.js').Clocks | null }} o */
export function why(o) {
  const { end, mark, window: w, held, detail, key } = o, closed = detail && key ? detail.closed : w ? w.closed : end <= mark;
  const row = detail?.row, rows = w?.rows ?? 0;
  if (detail?.suspended) return h('p', { class: 'bad' }, `The pipeline is suspended: ${detail.suspended}`);
  const partial = (w?.partial || detail?.partial) && h('p', { class: 'late' }, 'Partial. This window began before the pipeline did, so it lacks the earlier records.');
  if (closed) {
    return [
      partial,
      h('p', {}, key ? (row ? ['Closed. The row for ', h('code', {}, key), ` is based on ${counted(row.records, 'record')}.`] : ['Closed. This window produced no row for ', h('code', {}, key), '.'])
        : w ? `Closed. This window produced ${counted(rows, 'row')}.` : 'Closed. Either this window had no records, or the node no longer keeps statistics for a window this old.'),
      row && h('p', {}, h('a', { href: href('results', [row.topic, 'records'], { key, record: `${row.partition}:${row.offset}` }) }, `Show the row in topic ${row.topic}`)),
      w && h('dl', {}, fact('Records', count(w.records)), w.keys !== undefined && fact('Groups', count(w.keys)), fact('Rows', count(w.rows))),
    ];
  }
  const closing = !(key && detail) && end <= o.written;
  if (o.waits) return h('p', { class: 'late' }, `${closing ? 'Closing' : 'Open'}. This window cannot close until the pipeline has read ${counted(o.waits.lag, 'pending record')} in partition ${o.waits.partition}.`);
  if (!held) return h('p', {}, 'The pipeline has not read any records yet.');
  const wait = end - held.mark, idle = end + (o.timed ? held.late : 0);
  return [
    partial,
    h('p', {}, wait > 0 ? [closing ? 'Closing. Some partitions have already written their rows for this window. The other rows follow when the slowest watermark passes ' : 'Open. This window closes when the watermark passes ', h('span', {}, clock(end, 3)), `, in about ${duration(Math.ceil(wait / 1000) * 1000).replace('.0 s', ' s')}.`] : 'Closing. The watermark has passed the end of this window, and the pipeline is collecting the results from all partitions.'),
    h('dl', {},
      fact(key && detail ? 'Partition of this key' : 'Slowest partition', held.named ? `${held.partition} of ${held.source}` : String(held.partition)),
      sum(held, o.timed).map(([name, value, tone]) => fact(name, value, tone)),
      held.lag > 0 ? fact('Lag', counted(held.lag, 'record'), 'late') : wait > 0 && fact('Closing time if no data arrives', clock(idle)),
      w && fact('Records so far', count(w.records))),
  ];
}

/** @param {string} name @param {string} value @param {string} [tone] */
const fact = (name, value, tone) => [h('dt', {}, name), h('dd', { class: tone }, value)];

/** The command that asks the same. @param {string} name @param {string} key @param {number} end */
export const asks = (name, key, end) => ['pipeline', 'why', operand(name), ...(key ? ['--key', key] : []), '--end', iso(end) || 'TIME'];
