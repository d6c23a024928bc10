// The state of the panel editor. The browser keeps it until the panel is saved or discarded, so that
// a reload or a closed tab loses nothing.

import { actionMembers, actionOf } from './builder-control.js';
import { displayMembers, displayOf } from './builder-display.js';
import { formOf, newForm, secondColumn, titleOf, unitOf, withForm } from './dashboard-query.js';

/** @typedef {import('../api').DashboardPanel} Panel */
/**
 * @typedef {object} Draft
 * @property {Panel | null} original the stored panel that the draft replaces
 * @property {Panel['kind']} kind
 * @property {string} title empty for the title that follows from the form
 * @property {'form' | 'sql' | 'devices'} mode whether the form or the text gives the query
 * @property {import('./dashboard-query.js').Form} form
 * @property {string} text
 * @property {string} dialect of the text: 'postgres', or empty for the default
 * @property {string} range
 * @property {string} by 'measured', 'arrival', or empty for the default
 * @property {NonNullable<Panel['compare']> | ''} compare
 * @property {string} span the range that the user has chosen for the dashboard, or empty
 * @property {string} rule
 * @property {string} severity
 * @property {string} device a device ID, or a variable such as `@device`
 * @property {import('./builder-control.js').Action} action
 * @property {string} picture
 * @property {string} bounds as typed
 * @property {Panel['secondAxis']} secondAxis
 * @property {import('./builder-display.js').Display} display
 */

/** @param {Panel | null} original @returns {Draft} */
export function draftOf(original) {
  /** @type {Panel} */
  const panel = original ?? { kind: 'timeseries' };
  const { kind, title = '', range = '', rule = '', severity = '', device = '' } = panel;
  const form = panel.dialect ? null : formOf(panel),
    text = panel.sql ?? panel.devices ?? '';
  return {
    original,
    kind,
    range,
    by: original ? (original.by ?? '') : 'measured',
    compare: panel.compare ?? '',
    span: '',
    rule,
    severity,
    device,
    text,
    dialect: panel.dialect ?? '',
    action: actionOf(panel),
    picture: panel.picture ?? '',
    bounds: panel.bounds?.join(', ') ?? '',
    secondAxis: panel.secondAxis,
    title: form && title === titleOf(kind, form) ? '' : title,
    mode: form || !text ? 'form' : panel.sql ? 'sql' : 'devices',
    form: form ?? newForm({ datedTags: true }),
    display: displayOf(panel),
  };
}

/** Reports whether a draft's query reads a time range. @param {Draft} draft */
export const readsPast = ({ mode, form }) =>
  mode === 'sql' || (mode === 'form' && form.source !== 'latest');

/** Reports whether a draft's query can read messages, which have a time of measurement. @param {Draft} draft */
export const readsMessages = ({ mode, form }) =>
  mode === 'sql' || (mode === 'form' && form.source === 'messages');

/** Reports whether the form can calculate a value for each period. @param {Draft} draft */
export const hasPeriods = ({ kind, mode, form }) =>
  mode === 'form' && form.source !== 'latest' && form.aggregate !== 'none' && kind !== 'states';

/** @param {Draft} draft */
export const canCompare = (draft) =>
  ['timeseries', 'columns', 'bar', 'table', 'number'].includes(draft.kind) &&
  (draft.mode === 'sql' || hasPeriods(draft));

/** @param {Draft} draft */
export const isPostgres = ({ mode, dialect }) => mode === 'sql' && dialect === 'postgres';

/** With the form, the axis follows the chosen field, and keeps the ends that a file has given it. @param {Draft} draft */
function secondAxisOf({ kind, mode, form, secondAxis }) {
  if (kind !== 'timeseries' && kind !== 'columns') return undefined;
  if (mode !== 'form') return secondAxis?.column ? secondAxis : undefined;
  const column = secondColumn(kind, form);
  if (!column) return undefined;
  return column === secondAxis?.column
    ? secondAxis
    : { column, unit: unitOf({ ...form, aggregate: 'avg' }, form.second) || undefined };
}

/** @param {Draft} draft @returns {Panel} */
export function panelOf(draft) {
  const { kind, mode, form } = draft;
  const automatic = mode === 'form' || kind === 'alarms' ? titleOf(kind, form) : undefined;
  const panel = {
    id: draft.original?.id,
    kind,
    title: draft.title.trim() || automatic,
    ...displayMembers(kind, draft.display),
    secondAxis: secondAxisOf(draft),
    compare: (canCompare(draft) && draft.compare) || undefined,
    ...(kind === 'map' &&
      draft.picture && {
        picture: draft.picture,
        bounds: draft.bounds.trim() ? draft.bounds.split(',').map(Number) : undefined,
      }),
    ...(kind === 'alarms' && {
      rule: draft.rule || undefined,
      severity: draft.severity || undefined,
    }),
  };
  if (kind === 'control')
    return {
      ...panel,
      ...actionMembers(draft.action),
      title: draft.title.trim() || draft.action.title || 'Control',
    };
  if (kind === 'alarms' && draft.device) return { ...panel, device: draft.device };
  const range = (readsPast(draft) && draft.range) || undefined;
  if (isPostgres(draft)) return { ...panel, range, dialect: 'postgres', sql: draft.text };
  const by =
    readsMessages(draft) && (draft.by === 'measured' || draft.by === 'arrival')
      ? draft.by
      : undefined;
  return mode === 'form'
    ? { ...withForm({ ...panel, range }, form), ...(by === 'arrival' && { by }) }
    : { ...panel, range, by, [mode]: draft.text };
}

/** Keeps the draft of one dashboard. @param {string} name */
export function shelf(name) {
  const key = `gemello.panel.${name}`;
  return {
    /** @returns {Draft | null} */
    get() {
      const kept = JSON.parse(localStorage.getItem(key) ?? 'null');
      return kept && { ...draftOf(null), ...kept }; // an earlier release kept fewer members
    },
    put: (/** @type {Draft} */ draft) => localStorage.setItem(key, JSON.stringify(draft)),
    clear: () => localStorage.removeItem(key),
  };
}
