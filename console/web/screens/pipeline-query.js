// The text of a query and its policies, and what a page has to know of them.

import { duration, span } from '../base/format.js';
import { h } from '../base/nodes.js';
import { describeFormat } from './pipeline-format.js';

const TOKEN = /(--[^\n]*|\/\*[^]*?\*\/)|('(?:[^']|'')*'?|"[^"]*"?|\[[^\]\n]*\]?)|((?:Tumbling|Hopping|Sliding|Session)Window\s*\([^()]*(?:\([^()]*\)[^()]*)*\)|System\.Timestamp\s*(?:\(\s*\))?)|([A-Za-z_$][\w$]*)/gi;
const KEYWORDS = new Set('select from where and or not in is null like between as into group by having timestamp over partition with case when then else end union cross outer apply grace hold deduplicate within create table join inner left on limit duration'.split(' '));

/** The text without comments and names in quotes. @param {string} text */
const bare = (text) => text.replace(TOKEN, (all, comment, quoted) => (comment || quoted ? ' ' : all));

/** Whether records have times of their own; otherwise their time is that of their arrival. @param {string} text */
export const timed = (text) => /\btimestamp\s+by\b/i.test(bare(text));

/** Whether a query holds rows back without windows that the page can draw: it has HOLD, a stream join, an analytic function,
 * a sliding window or a session window. @param {string} text */
export const holdsRows = (text) => /\b(sliding|session)(window)?\s*\(|\bisfirst\s*\(|\b(limit|hold)\s+duration\b|\bjoin\b[^]*\bdatediff\s*\(/i.test(bare(text));

/** Whether a query has tumbling or hopping windows. @param {string} text */
export const hasFixedWindows = (text) => /\b(tumbling|hopping)(window)?\s*\(/i.test(bare(text));

/** The names of a query's actors, in lower case. @param {string} text */
export const actorsOf = (text) => [...text.replace(TOKEN, (all, comment) => (comment || all[0] === "'" ? ' ' : all)).matchAll(/\bactor\s*\.\s*["[]?([\w-]+)["\]]?\s*\(/gi)].map((m) => m[1].toLowerCase());

/** The expression of a record's own time, '' if there is none or it is long. @param {string} text */
export const timeOf = (text) => /\btimestamp\s+by\s+([A-Za-z_][\w.]*(?:\s*\([^()]*(?:\([^()]*\)[^()]*)*\))?)/i.exec(text)?.[1] ?? '';

/** The column that holds the end of a row's window, '' if there is none. @param {string} text */
export const endColumn = (text) => /\bSystem\.Timestamp\s*(?:\(\s*\))?\s+AS\s+([\w$]+)/i.exec(bare(text))?.[1] ?? '';

/** A query to read: words of the language faint, what makes windows underlined. @param {string} text */
export function query(text) {
  /** @type {import('../base/nodes.js').Leaf[]} */
  const parts = [];
  let at = 0;
  if (text.length <= 10_000) {
    for (const m of text.matchAll(TOKEN)) {
      const node = m[1] ? h('i', {}, m[0]) : m[3] ? (/window/i.test(m[3]) ? h('u', {}, m[0]) : null) : m[4] && KEYWORDS.has(m[4].toLowerCase()) ? h('i', {}, m[0]) : null;
      if (!node) continue;
      parts.push(text.slice(at, m.index), node);
      at = m.index + m[0].length;
    }
  }
  return h('pre', { class: 'sql' }, parts, text.slice(at));
}

/** @param {import('../api').Pipeline} p */
export function policies(p) {
  const fact = (/** @type {string} */ name, /** @type {string | undefined} */ by, /** @type {string | undefined} */ action) => [h('dt', {}, name), h('dd', {}, `${span(by) ? duration(span(by)).replace('.0 s', ' s') : '0 s'}${action ? `, then ${action}` : ''}`)];
  const shuffled = (p.partitions ?? []).filter((q) => q.source?.endsWith('.shuffle')).length;
  const tolerances = p.late === p.outOfOrder && p.onLate === p.onOutOfOrder ? [fact('Delay', p.late, p.repair ? 'repair' : p.onLate)]
    : [fact('Late tolerance', p.late, p.onLate), fact('Out-of-order tolerance', p.outOfOrder, p.onOutOfOrder)];
  return h('section', {}, h('dl', {},
    timed(p.query) ? [...tolerances, fact('Early tolerance', p.early, p.onEarly)]
      : [h('dt', {}, 'Records are timed by'), h('dd', {}, 'arrival time')],
    p.repair && [h('dt', {}, 'Repair period'), h('dd', {}, inDays(p.repair))],
    p.soFar && [h('dt', {}, 'Open windows'), h('dd', {}, 'shown so far')],
    p.format && [h('dt', {}, 'Payload format'), h('dd', {}, describeFormat(p))],
    p.grace && [h('dt', {}, 'Grace period'), h('dd', {}, p.grace)],
    p.stateTtl && [h('dt', {}, 'State TTL'), h('dd', {}, brief(p.stateTtl))],
    p.key && p.key !== 'deviceId' && [h('dt', {}, 'Partition key'), h('dd', { class: 'm' }, p.key)],
    shuffled ? [h('dt', {}, 'Shuffle partitions'), h('dd', {}, String(shuffled))] : null,
    p.functions && [h('dt', {}, 'Functions'), h('dd', { class: 'm' }, Object.keys(p.functions).join(', '))],
    Object.entries({ ...p.inputs, ...p.outputs }).map(([name, topic]) => [h('dt', { class: 'm' }, name), h('dd', { class: 'm' }, topic)])));
}

/** A pipeline's state as a word with a colour. @param {import('../api').Pipeline} p */
export const pipelineState = (p) => h('span', { class: `status ${p.state === 'running' ? 'good' : p.state === 'suspended' ? 'fail' : 'warn'}` }, p.state);

/** 5m for 5m0s. @param {string | undefined} text */
const brief = (text) => text?.replace(/(?<=m)0s$/, '').replace(/(?<=h)0m$/, '');

/** 14d for 336h0m0s. @param {string | undefined} text */
function inDays(text) {
  const days = span(text) / span('1d');
  return Number.isInteger(days) ? `${days}d` : brief(text);
}

/** What PUT takes of a pipeline. @param {import('../api').Pipeline} p @returns {import('../api').PipelineInput} */
export function definition({ query: text, late, outOfOrder, early, onLate, onOutOfOrder, onEarly, grace, repair, soFar, stateTtl, key, arrival, inputs, outputs, functions, references, format, delimiter, header, columns, proto, message, precision, decoder, schema, registry }) {
  return { query: text, late: brief(late), outOfOrder: brief(outOfOrder), early: brief(early), onLate, onOutOfOrder, onEarly, grace: brief(grace), repair: inDays(repair), soFar, stateTtl: brief(stateTtl), key, arrival, inputs, outputs, functions, references, format, delimiter, header, columns, proto, message, precision, decoder, schema, registry };
}

/** Decodes whether a remark needs no attention. The API says so only by a prefix, `remark.Note` in Go. */
export const isNote = (/** @type {string} */ remark) => remark.startsWith('note: ');

/** Returns the problems of a pipeline that its state and cause do not show already. */
export const problemsBesideState = (/** @type {import('../api').Pipeline} */ p) => (p.problems ?? []).filter((problem) => !['pipelineSuspended', 'pipelineWaiting'].includes(problem.code));
