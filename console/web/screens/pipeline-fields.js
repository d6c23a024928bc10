// What the query editor offers: SQL keywords and functions, topics, and the fields of recent records.

import { get } from '../base/api.js';
import { matchingFields, recentFields } from './pipeline-recent.js';

/** @typedef {import('../base/editor.js').Suggestion} Suggestion */

/** The sections of the sender's twin, which a query over device messages can read. */
export const twinSections = ['$tags.', '$twin.tags.', '$twin.properties.desired.', '$twin.properties.reported.'];

/** @type {Suggestion[]} */
const words = [
  ...['SELECT', 'FROM', 'INTO', 'WHERE', 'GROUP BY', 'HAVING', 'WITH', 'UNION', 'AND', 'OR', 'NOT', 'IN', 'LIKE', 'IS NULL', 'IS NOT NULL', 'BETWEEN', 'CASE', 'CROSS APPLY', 'JOIN', 'LEFT JOIN', 'PARTITION BY'].map((text) => ({ text })),
  { text: 'TIMESTAMP BY', detail: 'use event time' },
  { text: 'DEDUPLICATE BY', detail: 'drop messages that were sent twice' }, { text: 'WITHIN Duration(minute, 10)', detail: 'how far DEDUPLICATE BY looks back' },
  { text: 'TumblingWindow(second, 10)', detail: 'consecutive 10 s windows' }, { text: "TumblingWindow(month, 1, 'UTC')", detail: 'calendar months in a time zone' }, { text: 'HoppingWindow(second, 60, 5)', detail: 'a 60 s window every 5 s' }, { text: 'System.Timestamp()', detail: 'window end time' },
  { text: 'SlidingWindow(second, 60)', detail: 'the last 60 s, at each change' }, { text: 'SessionWindow(minute, 5, 60)', detail: 'ends after 5 min of silence' }, { text: 'Windows(', detail: 'several windows' },
  { text: 'LIMIT DURATION(minute, 5)', detail: 'how far OVER looks back' }, ...['LAG', 'LAST', 'ISFIRST', 'AnomalyDetection_SpikeAndDip', 'AnomalyDetection_ChangePoint'].map((f) => ({ text: `${f}(`, detail: 'analytic function' })),
  { text: 'HOLD Duration(hour, 1)', detail: 'how long a reading stays valid' }, ...['TIME_AVG', 'TIME_WHEN', 'INCREASE', 'INTEGRAL'].map((f) => ({ text: `${f}(`, detail: 'aggregate with HOLD' })),
  ...twinSections.map((text) => ({ text, detail: text === '$tags.' ? 'tag at the event time' : 'device twin' })), { text: '$time', detail: 'time of measurement' },
  { text: 'COUNT(*)', detail: 'number of records' }, { text: 'COUNT(DISTINCT ', detail: 'number of distinct values' }, { text: 'PERCENTILE_CONT(0.95) OVER (ORDER BY ', detail: 'aggregate' },
  { text: 'TopOne() OVER (ORDER BY ', detail: 'first record in the given order' }, { text: 'COLLECT()', detail: 'all records as an array' }, ...['AVG', 'SUM', 'MIN', 'MAX', 'STDEV', 'VAR'].map((f) => ({ text: `${f}(`, detail: 'aggregate' })),
  ...['CAST', 'TRY_CAST', 'COALESCE', 'IIF', 'NULLIF', 'ROUND', 'ABS', 'FLOOR', 'CEILING', 'UPPER', 'LOWER', 'LEN', 'SUBSTRING', 'REPLACE', 'CONCAT', 'DATEADD', 'DATEDIFF', 'DATEPART', 'GetArrayElement', 'GetArrayLength', 'GetType', 'ISNULL', 'CreatePoint', 'CreatePolygon', 'ST_DISTANCE', 'ST_WITHIN', 'ST_INTERSECTS'].map((f) => ({ text: `${f}(` })),
];
const pastWords = ['TOP', 'ORDER BY', 'DESC'].map((text) => ({ text }));
const stateColumn = { text: '$state', detail: 'final, pending, outdated or incomplete' };
const periodColumns = [{ text: '$start', detail: 'start of the row’s period' }, { text: '$end', detail: 'end of the row’s period' }];

/** The names of the steps that WITH defines. @param {string} text */
const stepsOf = (text) => [...text.matchAll(/\b([\w$]+)\s+AS\s*\(/gi)].map(([, name]) => name);
/** Reports whether a text ends inside a comment or a string. @param {string} text */
const inLiteral = (text) => /--|'/.test(text.replace(/--[^\n]*\n|'[^']*'|\[[^\]\n]*\]/g, ''));

/** @param {{ signal: AbortSignal, inputs: () => Record<string, string>, format: () => import('./pipeline-recent.js').FormatQuery, changed: () => void, past?: boolean }} o
 * inputs: maps names in the query to topics; past: the query is not a pipeline, so it can sort its rows */
export function fields({ signal, inputs, format, changed, past }) {
  const recent = recentFields(signal, changed, format);
  /** The topics that the query reads. @type {string[]} */
  let sources = [];
  /** @type {Suggestion[]} */
  let topics = [];
  get('topics', { signal }).then((/** @type {{ topics: import('../api').Topic[] }} */ all) => {
    topics = all.topics.map(({ topic }) => ({ text: /^[A-Za-z_]\w*$/.test(topic) ? topic : `[${topic}]`, detail: 'topic' }));
  }, () => {}); // Completion works without topic names.

  return {
    recent, format,
    get sources() { return sources; },

    /** Loads the fields of the topics that a query reads. @param {string} text */
    read(text) {
      const steps = stepsOf(text).map((name) => name.toLowerCase()), mapped = new Map(Object.entries(inputs()));
      const names = [...text.replace(/--[^\n]*/g, '').matchAll(/\b(?:from|join)\s+(?:actor\.\w+\s*\(\s*)*["[]?([\w.-]+)/gi)].map(([, name]) => name).filter((name) => !steps.includes(name.toLowerCase()));
      // Until FROM is typed, the fields of device messages are the best guess.
      sources = [...new Set((names.length ? names : ['devices']).map((name) => mapped.get(name) ?? (/^devices$/i.test(name) ? 'devices' : name)))].slice(0, 8);
      sources.forEach(recent.load);
    },

    /** What may follow, fields first. @param {string} word @param {string} before @param {string} text @returns {Suggestion[]} */
    complete(word, before, text) {
      const starts = (/** @type {Suggestion} */ s) => s.text.replace(/^\[/, '').toLowerCase().startsWith(word.toLowerCase());
      if (inLiteral(before)) return [];
      if (/\b(from|join)\s+\[?$/i.test(before)) return [{ text: 'devices', detail: 'device messages' }, ...stepsOf(text).map((name) => ({ text: name, detail: 'step' })), ...topics].filter(starts).map((s) => (format().dialect ? { ...s, text: s.text.replace(/[[\]]/g, '"') } : s));
      if (/\binto\s+\[?$/i.test(before)) return topics.filter(starts);
      const hasLabel = past && sources.some((s) => s !== 'devices' && s !== 'twins');
      // PostgreSQL's dialect lists the bounds of the period among the table's columns.
      const ofLabel = format().dialect ? [stateColumn].filter(starts).map((s) => ({ ...s, text: `"${s.text}"` })) : [stateColumn, ...periodColumns].filter(starts);
      const all = [...sources.flatMap((s) => matchingFields(recent.of(s), word)), ...[...words, ...(past ? pastWords : [])].filter(starts), ...(hasLabel ? ofLabel : [])];
      return [...new Map(all.map((s) => [s.text, s])).values()];
    },
  };
}
