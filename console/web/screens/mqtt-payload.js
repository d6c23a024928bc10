// Shows the payload of an MQTT message, which may be JSON, other text or any bytes.

import { bytes } from '../base/format.js';
import { h } from '../base/nodes.js';

/** @typedef {import('../api').MQTTMessage} Message */

/** h cuts a text after this many characters, so there is no need to format more. */
const LONGEST = 10_000;
const BYTES_PER_LINE = 8;

/** @param {string} binary one character for each byte */
const hex = (binary) =>
  [...binary].map((c) => c.charCodeAt(0).toString(16).padStart(2, '0')).join(' ');

/** The beginning of a payload, for one line. @param {Message} m */
export function preview(m) {
  if (!m.size) return h('i', {}, m.retain ? '(cleared)' : '(empty)');
  if (!m.bodyBase64) return m.body?.replace(/\s+/g, ' ');
  return [h('i', {}, '(binary) '), hex(atob(m.bodyBase64).slice(0, 24))];
}

/**
 * Indents a JSON text, or returns null if the text is not JSON. It works on the text, because
 * parsing would round large numbers and drop repeated names.
 * @param {string} text
 */
function indented(text) {
  try {
    JSON.parse(text);
  } catch {
    return null;
  }
  let out = '';
  let depth = 0;
  const newLine = () => `\n${'  '.repeat(Math.min(depth, 16))}`;
  for (const [token] of text.matchAll(
    /"(?:[^"\\]|\\.)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s{}[\],:]+/g,
  )) {
    if (out.length > LONGEST) break;
    if (token === '{' || token === '[') depth++;
    if (token === '}' || token === ']') {
      depth--;
      out += newLine();
    }
    out += token === ':' ? ': ' : token;
    if (token === '{' || token === '[' || token === ',') out += newLine();
  }
  return out;
}

/** Bytes in hexadecimal, with the printable ones beside them. @param {string} binary */
function dump(binary) {
  const lines = [];
  for (let at = 0; at < binary.length; at += BYTES_PER_LINE) {
    const line = binary.slice(at, at + BYTES_PER_LINE);
    const text = line.replace(/[^ -~]/g, '.');
    lines.push(`${at.toString(16).padStart(4, '0')}  ${hex(line).padEnd(24)} ${text}`);
  }
  return lines.join('\n');
}

/** Returns the kind of a payload, its text, and whether that text is only a part. @param {Message} m */
function format(m) {
  if (m.bodyBase64) {
    const shown = atob(m.bodyBase64).slice(0, 1024);
    return { kind: 'Binary', text: dump(shown), part: shown.length < m.size };
  }
  const json = m.truncated ? null : indented(m.body ?? '');
  const text = json ?? m.body ?? '';
  const part = Boolean(m.truncated) || text.length > LONGEST;
  return { kind: json ? 'JSON' : 'Text', text: text.slice(0, LONGEST), part };
}

/** The page is drawn much more often than the selected message changes. @type {WeakMap<Message, ReturnType<typeof format>>} */
const formatted = new WeakMap();

/** A payload with its kind and size. @param {Message} m @param {string} label */
export function payloadView(m, label) {
  if (!m.size) return h('p', { class: 'empty' }, 'The payload is empty.');
  const shown = formatted.get(m) ?? format(m);
  formatted.set(m, shown);
  return h(
    'div',
    { class: 'body' },
    h('pre', { class: 'payload', role: 'region', 'aria-label': label, tabindex: 0 }, shown.text),
    h(
      'small',
      {},
      `${shown.kind}, ${bytes(m.size)}`,
      shown.part && '. Only the beginning is shown.',
    ),
  );
}
