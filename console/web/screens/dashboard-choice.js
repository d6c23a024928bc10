// The time range and the variables that the user has chosen, and their controls. The address holds
// the whole choice, so that a link shares the view:
//
//   last       a range that moves with the clock, such as 15m, today, this-month or last-year
//   from, to   a fixed range
//   var-NAME   the value of a variable, or * for All
//
// A missing parameter has the dashboard's default.

import { now } from '../base/api.js';
import { sentence } from '../base/editor.js';
import { ms } from '../base/format.js';
import { deviceText } from '../base/labels.js';
import { h } from '../base/nodes.js';
import { ranges } from './dashboard-values.js';
import { calendarRanges, rangeChoice, rangeRequest } from './result-choice.js';
import { rangeControls } from './result-controls.js';

/** @typedef {import('../api').Dashboard} Dashboard */
/** @typedef {import('../api').DashboardData} Data */
/** @typedef {import('./result-controls.js').Change} Change */

const ALL = '*';
/** A variable with more choices than this is a text field with suggestions. */
const MOST_OPTIONS = 200;

/** @param {URLSearchParams} query @param {Dashboard} dashboard */
export const chosenRange = (query, dashboard) => rangeChoice(query, dashboard.range ?? '1h');

/** Returns the choice as the node takes it. @param {URLSearchParams} query @param {Dashboard} dashboard */
export function dataRequest(query, dashboard) {
  const choice = chosenRange(query, dashboard);
  // Without a zone, a day begins in the viewer's zone, which only the page knows.
  const isNamed = dashboard.timeZone && Object.hasOwn(calendarRanges, choice.last);
  const values = (dashboard.variables ?? []).flatMap(({ name, required }) => {
    const text = query.get(`var-${name}`);
    return text === null || (text === ALL && required) ? [] : [[name, text === ALL ? null : text]];
  });
  return {
    ...(isNamed ? { from: choice.last } : rangeRequest(choice, now())),
    variables: Object.fromEntries(values),
  };
}

/**
 * Returns the time axis that all charts share. Until the user chooses a range, the axis starts at
 * the first point, so that the data of a young hub fills the charts.
 * @param {URLSearchParams} query
 * @param {Data | null} data
 * @param {Dashboard} dashboard
 * @returns {import('./dashboard-series.js').Span}
 */
export function timeAxis(query, data, dashboard) {
  const [from, to] = [ms(data?.from), ms(data?.to)];
  if (!data || query.has('from') || (query.get('last') ?? 'all') !== 'all') return { from, to };
  if (!query.has('last') && /^last-|year$/.test(dashboard.range ?? '')) return { from, to };
  const first = Math.min(...data.panels.map((p) => p.result?.times?.[0] ?? Infinity), to - 60_000);
  return { from: Math.max(from, first), to, start: from };
}

/** @param {URLSearchParams} query @param {Dashboard} dashboard @param {{ from: number, to: number }} shown @param {Change} change */
export function rangeButtons(query, dashboard, shown, change) {
  const choice = chosenRange(query, dashboard);
  const usual = { ...ranges, ...calendarRanges };
  const unusual = [dashboard.range, choice.last].filter(
    (last) => last && !Object.hasOwn(usual, last),
  );
  const offered = { ...usual, ...Object.fromEntries(unusual.map((last) => [last, last])) };
  return rangeControls(choice, shown, change, offered);
}

/**
 * Returns the value of a variable as text, and '' for All.
 * @param {string} name @param {URLSearchParams} query @param {Data | null} data
 */
export function valueOf(name, query, data) {
  const text = query.get(`var-${name}`) ?? data?.variables.find((v) => v.name === name)?.value;
  return text === ALL ? '' : String(text ?? '');
}

/**
 * Returns a panel in which a variable that stands for the device is replaced by its value.
 * @param {import('../api').DashboardPanel} panel @param {URLSearchParams} query @param {Data | null} data
 */
export const withDevice = (panel, query, data) =>
  panel.device?.startsWith('@')
    ? { ...panel, device: valueOf(panel.device.slice(1), query, data) }
    : panel;

/**
 * @param {import('../api').DashboardVariable} variable
 * @param {URLSearchParams} query
 * @param {Data | null} data
 * @param {Change} change
 */
export function variableControl(variable, query, data, change) {
  const { name, label, values, required } = variable;
  const result = data?.variables.find((v) => v.name === name)?.result;
  const loading = !result && (variable.sql || variable.devices);
  const choices = (loading ? [] : (values ?? result?.choices))?.map(String).filter(Boolean);
  const value = valueOf(name, query, data);
  const attributes = {
    name: `var-${name}`,
    value,
    change: (/** @type {any} */ e) =>
      change({ [`var-${name}`]: e.currentTarget.value || (required ? null : ALL) }),
  };
  const listsDevices = /^\s*SELECT\s+(DISTINCT\s+|TOP\s+\d+\s+)?\[?deviceId\b/i.test(
    variable.devices ?? variable.sql ?? '',
  );
  const option = (/** @type {string} */ text) =>
    h(
      'option',
      { key: text, value: text, selected: text === value },
      listsDevices ? deviceText(text) : text,
    );
  const list = `choices-${name}`;
  const control =
    choices && choices.length <= MOST_OPTIONS
      ? h(
          'select',
          attributes,
          !required && h('option', { value: '' }, 'All'),
          // A link may have a value that is not among the choices.
          [...new Set([...choices, value])].filter(Boolean).map(option),
        )
      : [
          h('input', {
            ...attributes,
            list,
            autocomplete: 'off',
            placeholder: required ? '' : 'All',
          }),
          h('datalist', { id: list }, choices?.map(option)),
        ];
  return [
    h('label', {}, h('span', {}, label || name), control),
    result?.error &&
      h('small', { class: 'late' }, `The choices are missing. ${sentence(result.error.message)}`),
  ];
}
