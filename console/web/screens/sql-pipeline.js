// Turns a query over the past into the draft of a pipeline.

import { call, get, path } from '../base/api.js';
import { sentence } from '../base/editor.js';

/** Comments, strings and quoted names. */
const LITERAL = /--[^\n]*|\/\*[^]*?\*\/|'(?:[^']|'')*'|"[^"]*"|\[(?:[^\]]|\]\])*\]/g;
/** @type {Record<string, string>} */
const UNITS = { second: 's', minute: 'm', hour: 'h', day: 'd' };

/**
 * Replaces the literals and everything inside parentheses with filler of the same length, so that a
 * search finds only the clauses of the outermost SELECT, at their positions in the text.
 * @param {string} text
 */
function outermost(text) {
  let depth = 0;
  return text
    .replace(LITERAL, (literal) => (/^[-/]/.test(literal) ? ' ' : '#').repeat(literal.length))
    .replace(/[^]/g, (c) => {
      if (c === '(') return depth++ ? ' ' : c;
      if (c === ')') return --depth ? ' ' : c;
      return depth ? ' ' : c;
    });
}

/** Returns a name such as avg-temperature-1m that is not taken. @param {string} text @param {string[]} taken */
function nameFor(text, taken) {
  const code = text.replace(LITERAL, (literal) => (literal[0] === '[' ? literal : ' '));
  const [, aggregate, field] =
    /\b(avg|min|max|sum|count|stdev|var)\s*\(\s*(?:distinct\s+)?\[?([\w.]*)/i.exec(code) ?? [];
  const [, unit = '', size] =
    /\b(?:tumbling|hopping|sliding|session)(?:window)?\s*\(\s*(\w+)\s*,\s*(\d+)/i.exec(code) ?? [];
  const into = /\binto\s+\[?([\w.-]+)/i.exec(code)?.[1];
  const words = [
    aggregate ?? 'selected',
    field,
    size && size + (UNITS[unit.toLowerCase()] ?? unit),
  ];
  const base = (into ?? words.filter(Boolean).join('-').replaceAll('.', '-')).slice(0, 60);
  let name = base.toLowerCase();
  for (let n = 2; taken.includes(name); n++) name = `${base.toLowerCase()}-${n}`;
  return name;
}

/** Adds INTO before FROM, unless the query has an INTO. @param {string} text @param {string} topic */
function withInto(text, topic) {
  const clauses = outermost(text),
    at = clauses.search(/(?<![\w.$])from\b/i);
  if (at < 0 || /(?<![\w.$])into\b/i.test(clauses)) return text;
  const before = text.slice(0, at),
    separator = /\n[ \t]*$/.exec(before)?.[0] ?? ' ';
  return `${before}${/\s$/.test(before) ? '' : ' '}INTO [${topic}]${separator}${text.slice(at)}`;
}

/** Explains the clauses that only a query over the past can have. @param {string} text */
function obstacles(text) {
  const clauses = outermost(text);
  const grouped = /\bgroup\s+by\b/i.test(clauses);
  const totals = /\b(avg|min|max|sum|count|stdevp?|varp?)\s*\( *\)(?!\s*over\b)/i.test(clauses);
  const windowed = /\b((tumbling|hopping|sliding|session)(window)?|windows)\s*\(/i.test(clauses);
  return [
    /\bselect\s+top\b/i.test(clauses) && 'Remove TOP, because a pipeline’s rows never end.',
    /\border\s+by\b/i.test(clauses) &&
      'Remove ORDER BY, because a pipeline writes each row as soon as the row is ready.',
    (grouped || totals) &&
      !windowed &&
      `Add a window such as ${grouped ? 'TumblingWindow(minute, 1) to GROUP BY' : 'GROUP BY TumblingWindow(minute, 1)'}, because a pipeline cannot compute totals over all time.`,
  ].flatMap((reason) => reason || []);
}

/**
 * Returns the name and the query of a new pipeline, and the reasons why the node would refuse it.
 * Nothing is created.
 * @param {string} text
 * @param {AbortSignal} signal
 */
export async function pipelineFor(text, signal) {
  /** @type {[{ pipelines: import('../api').Pipeline[] }, { topics: import('../api').Topic[] }]} */
  const [{ pipelines }, { topics }] = await Promise.all([
    get('pipelines', { signal }),
    get('topics', { signal }),
  ]);
  const name = nameFor(text, [...pipelines.map((p) => p.name), ...topics.map((t) => t.topic)]);
  const query = withInto(text, name);
  /** @type {import('../api').PipelineCheck} */
  const { errors } = await call('POST', path`pipelines/${name}/check`, {
    body: { query },
    reads: true,
    signal,
  });
  // The node decides. Its parser stops at the first error, so the known obstacles say more.
  const known = errors.length ? obstacles(text) : [];
  return { name, query, reasons: known.length ? known : errors.map((e) => sentence(e.message)) };
}
