// The payload format of a pipeline: its controls in the editor, its flags and its description.

import { h } from '../base/nodes.js';

/** @typedef {Pick<import('../api').PipelineInput, 'format' | 'delimiter' | 'header' | 'columns'>} Format */

/** @type {Record<string, string>} */
const DELIMITERS = { ',': 'comma', ';': 'semicolon', '\t': 'tab', '|': 'pipe', ' ': 'space' };

/**
 * Writes column names as the flag --columns takes them.
 * @param {string[]} [names]
 */
function columnsText(names = []) {
  const ambiguous = names.some((name) => /[,"]/.test(name) || name !== name.trim());
  return ambiguous ? JSON.stringify(names) : names.join(',');
}

/**
 * Reads what columnsText writes.
 * @param {string} text
 * @returns {string[] | undefined}
 */
function parseColumns(text) {
  if (!text.trim()) return undefined;
  try {
    if (text.startsWith('["')) return JSON.parse(text).map(String);
  } catch {
    // An array that is still being typed is treated as a list of names.
  }
  return text.split(',').map((name) => name.trim());
}

/**
 * The settings as URL parameters for the fields of a topic.
 * @param {Format} settings
 */
export const formatQuery = ({ format, delimiter, header, columns }) => ({
  format,
  delimiter,
  header,
  columns: columnsText(columns),
});

/**
 * The flags of gemello pipeline apply for the settings that differ from their defaults.
 * @param {Format} settings
 */
export function formatFlags({ format = 'json', delimiter = ',', header, columns }) {
  const flags = format === 'json' ? [] : ['--format', format];
  if (delimiter !== ',') flags.push('--delimiter', DELIMITERS[delimiter] ?? delimiter);
  if (columns) flags.push('--columns', columnsText(columns), ...(header ? ['--header'] : []));
  return flags;
}

/** @param {Format} settings */
export function describeFormat({ format = 'json', delimiter = ',', header, columns }) {
  if (format !== 'csv') return format.toUpperCase();
  const parts = [`CSV, separated by ${DELIMITERS[delimiter] ?? delimiter}`];
  if (header) parts.push('with a header');
  if (columns) parts.push(`columns ${columnsText(columns)}`);
  return parts.join(', ');
}

/**
 * Returns a function that draws the controls of the settings.
 * @param {(change: Format) => void} put changes the draft
 */
export function formatControls(put) {
  // Spaces that the user has typed stay in the field, although the names are trimmed.
  let typed = '';

  /** @param {Format} settings */
  function csvControls({ delimiter = ',', header, columns }) {
    if (columnsText(parseColumns(typed)) !== columnsText(columns)) typed = columnsText(columns);
    const options = Object.entries({ [delimiter]: delimiter, ...DELIMITERS }).sort();
    /** @param {string} text */
    const setColumns = (text) => {
      typed = text;
      const names = parseColumns(text);
      put({ columns: names, header: names ? Boolean(columns && header) : true });
    };
    return [
      h(
        'label',
        {},
        'Delimiter',
        h(
          'select',
          { value: delimiter, change: (e) => put({ delimiter: e.currentTarget.value }) },
          options.map(([value, name]) => h('option', { value }, name)),
        ),
      ),
      h(
        'label',
        {},
        'Columns',
        h('input', {
          value: typed,
          placeholder: 'from the header of each message',
          spellcheck: 'false',
          autocomplete: 'off',
          input: (e) => setColumns(e.currentTarget.value),
        }),
      ),
      columns &&
        h(
          'label',
          {},
          'First line of each message',
          h(
            'select',
            {
              value: header ? 'header' : 'data',
              change: (e) => put({ header: e.currentTarget.value === 'header' }),
            },
            h('option', { value: 'data' }, 'data'),
            h('option', { value: 'header' }, 'a header, which is skipped'),
          ),
        ),
    ];
  }

  /** @param {string} name */
  function setFormat(name) {
    const csv = name === 'csv';
    put({
      format: csv || name === 'cbor' ? name : undefined,
      delimiter: csv ? ',' : undefined,
      header: csv || undefined,
      columns: undefined,
    });
  }

  return (/** @type {Format} */ settings) => [
    h(
      'label',
      {},
      'Payload format',
      h(
        'select',
        { value: settings.format ?? 'json', change: (e) => setFormat(e.currentTarget.value) },
        ['json', 'csv', 'cbor'].map((value) => h('option', { value }, value.toUpperCase())),
      ),
    ),
    settings.format === 'csv' && csvControls(settings),
  ];
}
