// The list of alarms, one page at a time. The node filters and sorts, so the list costs the same
// however many alarms there are.
//
// Address: `all` includes cleared alarms, `unacknowledged` leaves out acknowledged ones, `find` is a
// part of the key or else of a device's label, and `severity`, `rule` and `device` are exact.

import { amend, href } from '../base/address.js';
import { get } from '../base/api.js';
import { count, counted } from '../base/format.js';
import { h } from '../base/nodes.js';
import { command, problem, time, waiting } from '../base/parts.js';
import { may } from '../base/rights.js';
import { alarmSummary, watchActiveAlarms } from '../frame/alarms.js';
import { alarmActions } from './alarms-actions.js';
import { deviceFilter, followRules, polled, ruleSelect, table } from './alarms-parts.js';
import { keyLink, lasted, stateOf } from './alarms-parts.js';
import { SEVERITIES, absence, alarmHref, firstAndLatest, severity } from './shared-alarms.js';
import { blindWarning } from './shared-coverage.js';
import { findByLabel } from './shared-labels.js';

const PAGE = 50;
/** The most devices that one request can name. */
const DEVICES = 100;
/** How long typing must pause until the list is read, in ms. */
const TYPING = 200;
const FILTERS = ['severity', 'rule', 'device', 'find', 'unacknowledged'];

/** @param {import('./alarms-parts.js').Context} ctx */
export function listSection(ctx) {
  const { query, signal, redraw } = ctx;
  const param = (/** @type {string} */ name) => query.get(name) ?? '';
  /** The position after each of the pages before this page. @type {string[]} */
  let cursors = [];
  let typing = 0;
  /** The devices whose label contains the text that was last looked for. */
  let labeled = { text: '', ids: /** @type {string[]} */ ([]) };

  const list = polled(ctx, async () => {
    const asked = {
      all: query.has('all') || null,
      acknowledged: query.has('unacknowledged') ? false : null,
      severity: param('severity'),
      rule: param('rule'),
      device: param('device'),
      key: param('find'),
      limit: PAGE,
      after: cursors.at(-1),
    };
    const skipped = cursors.length * PAGE;
    /** @type {import('./shared-alarms.js').Page} */
    let page = await get('alarms', { query: asked, signal });
    if (!page.total && asked.key && !asked.device && may('query')) {
      if (labeled.text !== asked.key)
        labeled = { text: asked.key, ids: await findByLabel(asked.key, DEVICES, signal) };
      const devices = new URLSearchParams(labeled.ids.map((id) => ['device', id]));
      const others = Object.entries({ ...asked, key: '' }).filter(([, v]) => v || v === false);
      for (const [name, value] of others) devices.append(name, String(value));
      if (labeled.ids.length) page = await get(`alarms?${devices}`, { signal });
    }
    // The alarms of a later page may all have been cleared.
    if (!page.alarms.length && asked.after && asked.after === cursors.at(-1))
      turn(cursors.slice(0, -1));
    return { ...page, skipped };
  });
  watchActiveAlarms(list.again, signal);
  const rules = followRules(ctx);
  const ruleNamed = (/** @type {string} */ name) => rules.value?.rules.find((r) => r.name === name);
  const actions = alarmActions(signal, () => {
    list.again();
    rules.again();
  });
  const acts = may('acknowledge_alarm') || may('mute_alarm');

  /** @param {string[]} next */
  function turn(next) {
    cursors = next;
    list.again();
    redraw();
  }

  /** @param {import('../base/address.js').Query} change */
  function filter(change) {
    amend(change);
    turn([]);
  }

  /** @param {string} name @param {string} value @param {import('./alarms-parts.js').Child} text */
  function toggle(name, value, text) {
    const on = param(name) === value;
    const click = () => filter({ [name]: on ? null : value });
    return h('button', { type: 'button', 'aria-pressed': on, click }, text);
  }

  function severities() {
    const counts = alarmSummary.value.value?.bySeverity;
    return h(
      'div',
      { class: 'severities', role: 'group', 'aria-label': 'Active alarms by severity' },
      SEVERITIES.map((name) =>
        toggle('severity', name, [
          severity(name),
          ' ',
          h(
            'span',
            { class: counts?.[name] ? 'tally' : 'tally off' },
            count(counts && (counts[name] ?? 0)),
          ),
        ]),
      ),
      ['rule', 'device', 'find'].some(param) &&
        h('small', {}, 'These numbers count the active alarms of the whole hub.'),
    );
  }

  function filters() {
    const rule = ruleNamed(param('rule'));
    return h(
      'div',
      { class: 'bar filters' },
      h('input', {
        type: 'search',
        'aria-label': 'Find a key or device',
        placeholder: 'Find a key or device',
        value: param('find'),
        input: (e) => {
          amend({ find: e.currentTarget.value });
          clearTimeout(typing);
          typing = window.setTimeout(turn, TYPING, []);
        },
      }),
      ruleSelect(param('rule'), rules.value?.rules, (name) => filter({ rule: name })),
      toggle('unacknowledged', '1', 'Only unacknowledged'),
      toggle('all', '1', 'Include cleared'),
      deviceFilter(param('device'), () => filter({ device: null })),
      rule && acts && h('span', { class: 'end' }, actions.forRule(rule, ' rule')),
    );
  }

  /** @param {import('./alarms-parts.js').Alarm} a */
  const row = (a) =>
    h(
      'tr',
      { key: alarmHref(a), class: a.state },
      h('td', { class: 'level' }, severity(a.severity)),
      h(
        'td',
        { class: 'm name' },
        h('a', { href: alarmHref(a), title: `View alarm ${a.rule} for ${a.key}` }, a.rule),
      ),
      h('td', { class: 'm key' }, keyLink(a)),
      h('td', { class: 'since' }, time(a.since), ' ', h('small', {}, `for ${lasted(a)}`)),
      h('td', { class: 'text' }, h('div', { class: 'values' }, firstAndLatest(a))),
      h('td', { class: 'state' }, stateOf(a)),
      acts && h('td', { class: 'buttons' }, actions.forAlarm(a, ruleNamed(a.rule))),
    );

  function nothing() {
    if (FILTERS.some(param)) {
      const reset = () => filter(Object.fromEntries(FILTERS.map((name) => [name, null])));
      return [
        absence('No alarm matches these filters.', 'No alarm matches.'),
        ' ',
        h('button', { type: 'button', class: 'link', click: reset }, 'Show all alarms'),
      ];
    }
    if (rules.value?.rules.length !== 0)
      return absence(
        'No alarm is active. The list updates automatically.',
        'Your devices have no active alarm.',
      );
    return [
      absence(
        'This hub has no alarm rules yet. A rule raises an alarm when a condition holds, or when a device is silent. ',
        'Your devices have no active alarm.',
      ),
      may('put_alarm_rule') &&
        h('a', { href: href('alarms', 'rules', { do: 'create' }) }, 'Create a rule'),
    ];
  }

  /** @param {NonNullable<typeof list.value>} page */
  function pages({ alarms, total, next, skipped }) {
    // Alarms come and go on earlier pages, so the position is approximate.
    const last = next ? Math.min(skipped + alarms.length, total) : total;
    const paged = total > alarms.length;
    /** @param {string} text @param {string[] | false} to */
    const button = (text, to) =>
      h(
        'button',
        {
          type: 'button',
          'aria-label': `Show ${text.toLowerCase()} page`,
          // A disabled button would lose the focus.
          'aria-disabled': !to,
          click: () => to && skipped === cursors.length * PAGE && turn(to),
        },
        text,
      );
    return h(
      'div',
      { class: 'pages' },
      h(
        'small',
        {},
        paged && `${count(last - alarms.length + 1)} to ${count(last)} of `,
        counted(total, 'alarm'),
      ),
      paged && [
        button('Previous', skipped > 0 && cursors.slice(0, -1)),
        button('Next', next ? [...cursors, next] : false),
      ],
    );
  }

  const titles = ['Severity', 'Rule', 'Key', 'Raised', 'Values', 'State', acts && 'Actions'];
  return () => {
    const { value, error, again } = list;
    return [
      severities(),
      h(
        'section',
        { class: 'sheet', 'aria-label': 'Alarms' },
        filters(),
        blindWarning(param('rule')),
        error ? problem(error, again) : !value && waiting('Loading the alarms'),
        value?.alarms.length
          ? [table('listed', titles, value.alarms.map(row)), pages(value)]
          : value && !error && h('p', { class: 'empty' }, nothing()),
        labeled.text === param('find') &&
          labeled.ids.length === DEVICES &&
          h(
            'p',
            { class: 'empty' },
            `This list covers only the first ${DEVICES} devices with such a label. Type more of the label.`,
          ),
        command(
          'alarm',
          'list',
          ...['all', 'unacknowledged'].filter((f) => query.has(f)).map((f) => `--${f}`),
          ...['rule', 'severity', 'device'].flatMap((f) => (param(f) ? [`--${f}`, param(f)] : [])),
        ),
      ),
    ];
  };
}
