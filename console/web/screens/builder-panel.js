// The panel editor: a form or a query on one side, and a live preview on the other.

import { amend } from '../base/address.js';
import { editor } from '../base/editor.js';
import { h } from '../base/nodes.js';
import { confirm, problem, said } from '../base/parts.js';
import { actionMistake, completeAction, controlFields } from './builder-control.js';
import { complete, dataFields, switchKind } from './builder-data.js';
import { displayFields } from './builder-display.js';
import { isPostgres, panelOf, readsMessages, readsPast, shelf } from './builder-draft.js';
import { choice, entry, group } from './builder-inputs.js';
import { completePeriod, periodFields, spanOf, usesCalendar } from './builder-periods.js';
import { formDialog } from './dashboard-dialog.js';
import { TWIN, describeFields, kinds, queryOf, titleOf, unitOf } from './dashboard-query.js';
import { isOverTime, ranges } from './dashboard-values.js';
import { parse, same } from './devices-fields.js';
import { SEVERITIES } from './shared-alarms.js';

/** @typedef {import('../api').DashboardPanel} Panel */
/** @typedef {import('./builder.js').Editing} Editing */
/** @typedef {import('./builder-draft.js').Draft} Draft */
/** @typedef {import('./builder-inputs.js').Option} Option */

/**
 * @param {Editing} editing
 * @param {typeof import('./builder-map.js').mapEditor} mapEditor which has a script of its own
 * @param {Draft} draft
 * @param {boolean} dirty the draft has changes
 */
export function openEditor({ page, sources, save }, mapEditor, draft, dirty) {
  const life = new AbortController(),
    signal = AbortSignal.any([page.signal, life.signal]);
  const kept = shelf(page.name);
  const known = sources(signal, update);
  const preview = page.preview(signal, (result) => {
    const error = result?.error;
    text.mark(error?.line ? [error] : []);
    dialog.redraw();
  });
  const text = editor({ label: 'Query', value: draft.text, signal, change: set('text') });
  const map = mapEditor(page.name, draft, known, changed);
  let unit = unitOf(draft.form);
  const variables = () => page.dashboard.variables ?? [];

  const zone = () => page.dashboard.timeZone ?? Intl.DateTimeFormat().resolvedOptions().timeZone;

  /** Returns the settings of the dashboard that the panel needs. */
  function settings() {
    const range = spanOf(draft, page.range());
    return {
      ...(range && range !== page.range() && { range }),
      ...(usesCalendar(draft) && !page.dashboard.timeZone && { timeZone: zone() }),
    };
  }

  /** @param {'title' | 'text' | 'mode' | 'dialect' | 'range' | 'by' | 'rule' | 'severity' | 'device'} name */
  function set(name) {
    return (/** @type {string} */ value) => {
      Object.assign(draft, { [name]: value });
      changed();
    };
  }

  function changed() {
    dirty = true;
    update();
    kept.put(draft);
  }

  /** Completes the form, and runs the preview again if the query has changed. */
  function update() {
    const { kind, mode, form, display } = draft;
    if (kind === 'control') completeAction(draft.action, known);
    else if (mode === 'form') {
      if (kind === 'map') map.complete();
      const types = known.types();
      complete(kind, form, known.fields(form));
      completePeriod(draft);
      if (form.aggregate === 'increase') draft.by = 'measured';
      form.measured = (readsMessages(draft) && draft.by === 'measured') || undefined;
      if (types) describeFields(form, types);
      // The unit follows the field, unless the user has typed another one.
      if (display.unit === unit) display.unit = unitOf(form);
      unit = unitOf(form);
    }
    dialog.redraw();
    preview.run(panelOf(draft), settings());
  }

  /** @param {Panel['kind']} kind */
  function chooseKind(kind) {
    if (kind === draft.kind) return;
    draft.kind = kind;
    if (draft.mode === 'devices' && isOverTime(kind)) draft.mode = 'sql';
    if (kind === 'alarms') draft.mode = 'form';
    switchKind(kind, draft.form, known.fields(draft.form));
    if ((kind === 'map' || kind === 'alarms') && !draft.form.filters.length)
      draft.form.filters = tagFilters();
    changed();
  }

  /** Returns a filter for each variable that lists the values of a tag, such as the site. @returns {Draft['form']['filters']} */
  const tagFilters = () =>
    variables().flatMap(({ name, devices = '' }) => {
      const tag = /^SELECT (tags\.\S+) FROM devices GROUP BY \1$/.exec(devices)?.[1];
      return tag
        ? [{ field: [TWIN, ...parse(tag)], type: 'text', test: `@${name}`, value: '' }]
        : [];
    });

  const formQuery = () => Object.entries(queryOf(draft.kind, draft.form) ?? { sql: '' })[0];

  function toText() {
    const [mode, query] = formQuery();
    Object.assign(draft, {
      mode,
      text: query,
      dialect: '',
      secondAxis: panelOf(draft).secondAxis,
      title: draft.title || titleOf(draft.kind, draft.form),
    });
    text.value = query;
    changed();
    requestAnimationFrame(() => text.area.focus());
  }

  async function toForm() {
    const sure =
      draft.text === formQuery()[1] ||
      (await confirm({
        title: 'Replace your query?',
        words: 'The form writes its own query, and cannot keep yours.',
        action: 'Use the form',
      }));
    if (sure) set('mode')('form');
  }

  const isIncrease = () => draft.mode === 'form' && draft.form.aggregate === 'increase';
  const period = () => [
    periodFields(draft, page.range(), zone(), changed),
    readsMessages(draft) &&
      !isIncrease() &&
      !isPostgres(draft) &&
      choice(
        'Time',
        draft.by,
        [
          ['measured', 'Time of measurement'],
          ['', 'Arrival or window'],
          ['arrival', 'Arrival time'],
        ],
        set('by'),
      ),
    part(),
  ];

  function part() {
    if (!readsPast(draft) || ((isOverTime(draft.kind) || isIncrease()) && !draft.range))
      return null;
    const lengths = Object.entries({
      ...(draft.range && { [draft.range]: draft.range }),
      '1m': '1 min',
      ...ranges,
    });
    /** @type {Option[]} */
    const options = lengths.map(([value, words]) => [value, `Its last ${words}`]);
    return choice(
      'Part of the time range',
      draft.range,
      [['', 'All of it'], ...options],
      set('range'),
    );
  }

  function queryFields() {
    const names = variables().map((v) => `@${v.name}`);
    const bucket = isPostgres(draft)
      ? "time_bucket(@bucket * interval '1 second', time)"
      : 'TumblingWindow(second, @bucket)';
    const hints = [
      isOverTime(draft.kind) &&
        `Select a time and ${draft.kind === 'states' ? 'last the state' : 'numbers'}, and group by ${bucket}.`,
      draft.kind === 'map' && 'Select deviceId and a position.',
      draft.kind === 'alarms' && 'Select the deviceId of the devices whose alarms the panel shows.',
      names.length > 0 && `Variables: ${names.join(', ')}.`,
    ];
    return group(
      'Query',
      !isOverTime(draft.kind) &&
        draft.kind !== 'alarms' &&
        choice(
          'Language',
          draft.mode,
          [
            ['sql', 'SQL over the time range'],
            ['devices', 'Device query'],
          ],
          set('mode'),
        ),
      draft.mode === 'sql' &&
        choice(
          'Dialect',
          draft.dialect,
          [
            ['', 'gemello SQL'],
            ['postgres', 'PostgreSQL'],
          ],
          set('dialect'),
        ),
      period(),
      (draft.kind === 'timeseries' || draft.kind === 'columns') &&
        entry(
          'Column on the second axis',
          draft.secondAxis?.column,
          (column) => {
            draft.secondAxis = { ...draft.secondAxis, column };
            changed();
          },
          { placeholder: 'None' },
        ),
      h('div', { class: 'whole' }, text.node, h('small', {}, hints.filter(Boolean).join(' '))),
    );
  }

  function alarmFields() {
    /** @param {string[]} names @param {string} chosen @returns {Option[]} */
    const options = (names, chosen) =>
      [...new Set(['', ...names, chosen])].map((name) => [name, name || 'All']);
    return group(
      'Data',
      choice('Rule', draft.rule, options(known.rules() ?? [], draft.rule), set('rule')),
      choice('Severity', draft.severity, options(SEVERITIES, draft.severity), set('severity')),
      choice(
        'Device',
        draft.device,
        options(
          variables().map((v) => `@${v.name}`),
          draft.device,
        ),
        set('device'),
      ),
    );
  }

  function kindFields() {
    const { kind, mode, form } = draft;
    if (kind === 'control') return controlFields(draft.action, known, variables(), changed);
    return [
      kind === 'alarms' && alarmFields(),
      kind === 'map' && map.fields(),
      !(kind === 'alarms' && draft.device) &&
        (mode === 'form'
          ? dataFields({ kind, form, known, variables: variables(), changed, period: period() })
          : queryFields()),
    ];
  }

  /** Reports whether the kind of panel is nothing without a query. */
  const needsQuery = () => draft.kind !== 'alarms' && draft.kind !== 'control';

  function fields() {
    const { kind, mode, form } = draft,
      panel = panelOf(draft);
    const automatic = panelOf({ ...draft, title: '' }).title;
    const ready =
      kind === 'control'
        ? !actionMistake(draft.action)
        : !needsQuery() ||
          panel.sql ||
          panel.devices ||
          (mode === 'form' && kind !== 'map' && !known.fields(form));
    const kindButton = (/** @type {any} */ [name, words]) =>
      h(
        'button',
        { type: 'button', 'aria-pressed': name === kind, click: () => chooseKind(name) },
        words,
      );
    return h(
      'div',
      { class: 'sides' },
      h(
        'div',
        { class: 'settings' },
        h(
          'div',
          { class: 'picks kinds', role: 'group', 'aria-label': 'Kind of panel' },
          Object.entries(kinds).map(kindButton),
        ),
        entry('Title', draft.title, set('title'), { placeholder: automatic, required: !automatic }),
        known.error ? problem(known.error) : null,
        kindFields(),
        displayFields(kind, draft.display, changed),
      ),
      h(
        'div',
        { class: 'preview', place: map.place },
        preview.draw(panel, !ready),
        needsQuery() &&
          mode === 'form' &&
          h(
            'details',
            { class: 'written' },
            h('summary', {}, 'Query'),
            h('pre', {}, formQuery()[1]),
          ),
      ),
    );
  }

  /** Puts the panel into the newest version of the dashboard. @type {import('./dashboard-store.js').Edit} */
  function store(dashboard) {
    const { panels } = dashboard;
    const panel = panelOf(draft);
    if (panel.kind === 'control' && actionMistake(draft.action))
      throw new Error(actionMistake(draft.action));
    if (needsQuery() && !panel.sql && !panel.devices)
      throw new Error('Choose the data that the panel shows.');
    const index = panels.findIndex((p) => p.id === panel.id);
    if (index >= 0 && !same(panels[index], draft.original)) {
      draft.original = panels[index];
      throw new Error(
        'Somebody else has changed this panel while you were editing it. Save again to replace their version, or cancel to keep it.',
      );
    }
    panels[index < 0 ? panels.length : index] = panel;
    Object.assign(dashboard, settings());
  }

  const dialog = formDialog({
    title: draft.original ? 'Edit panel' : 'Add panel',
    action: 'Save panel',
    class: 'dashboard panel-editor',
    fields,
    aside: () =>
      (needsQuery() || (draft.kind === 'alarms' && draft.mode !== 'form')) &&
      h(
        'button',
        { type: 'button', click: draft.mode === 'form' ? toText : toForm },
        draft.mode === 'form' ? 'Edit as SQL' : 'Use the form',
      ),
    async save() {
      // The defaults come from lists that may still be loading, and that depend on each other.
      for (let round = 0; round < 3; round++) await known.loaded();
      const { range } = settings();
      await save(store);
      if (range) {
        amend({ last: null, from: null, to: null });
        page.take(page.dashboard);
      }
      if (dirty) kept.clear();
      said.set('Saved the panel');
    },
    async mayCancel() {
      if (!dirty) return true;
      const sure = await confirm({
        title: 'Discard your changes to this panel?',
        action: 'Discard',
      });
      if (sure) kept.clear();
      return sure;
    },
  });
  dialog.signal.addEventListener('abort', () => {
    life.abort();
    page.redraw();
  });
  update();
  page.redraw();
}
