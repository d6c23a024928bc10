// All devices, or those that meet a condition. A text that is a whole SELECT has rows of its own
// and is answered by devices-select.js.
//
// Address: `where`, `query`, `lag` (only those that are not as desired), `columns`, `by` and `sort` as paths of the query language,
// `order=desc` for a descending sort, `row` the device that was chosen, to which Back returns.

import { amend, go, href } from '../base/address.js';
import { Failure, now } from '../base/api.js';
import { editor } from '../base/editor.js';
import { count, json, ms } from '../base/format.js';
import { keys } from '../base/keys.js';
import { asLabel, deviceName } from '../base/labels.js';
import { h } from '../base/nodes.js';
import { badge, command, empty, problem, time, waiting } from '../base/parts.js';
import { may, user } from '../base/rights.js';
import { rows } from '../base/rows.js';
import { moving, view } from '../base/state.js';
import { hub } from '../frame/hub.js';
import { alarmMarks } from './devices-alarms.js';
import { Answer, select } from './devices-answer.js';
import { defaultColumns, headings, splitColumns, withSort } from './devices-columns.js';
import { counts } from './devices-counts.js';
import { create } from './devices-create.js';
import { MOST, apart, complete, fields, isLatest, lagging, literal, parse, read, write } from './devices-fields.js';
import { latestValues } from './devices-latest.js';
import { MOST_SORTED, orderBy, ordering } from './devices-order.js';
import { selection } from './devices-select.js';
import { sensorPresence } from './devices-sensors.js';
import { conditionWarnings } from './devices-warnings.js';
import { ask } from './jobs-make.js';
import { findByLabel, labelCondition, mayBeLabel } from './shared-labels.js';
import { doubtDetail, doubtOf, presentValue, worstOf } from './shared-present.js';
import { loadTypes } from './shared-types.js';

/** The hub updates lastActivityTime once per minute, so a time this recent (in ms) may stand for a message of this very second. */
const ACTIVE = 65_000;

/** A sorted list keeps its order for this long (in ms) after the pointer has moved over its rows. */
const AIMING = 1500;

/** The condition that a typed ID becomes. */
const BY_ID = /^STARTSWITH\(deviceId, '([^'\\]+)'\)$/;

/** A conversion between units gives numbers such as 168.88888888888889. @param {unknown} v */
const rounded = (v) => (typeof v === 'number' && !Number.isInteger(v) ? Number(v.toPrecision(8)) : v);

/** A text of the query bar as a condition: an id, or how one begins, finds devices. @param {string} text */
function conditionOf(text) {
  const t = text.trim().replace(/^where\s+/i, '');
  return /^[^\s<>=()'"]+$/.test(t) && !/^((tags|properties|capabilities|true|false)\b|latest\.)/i.test(t) ? `STARTSWITH(deviceId, ${literal(t)})` : t;
}

/** @param {HTMLElement} page @param {import('../base/address.js').Place} place @param {AbortSignal} signal */
export function open(page, place, signal) {
  const q = place.query, text = (q.get('query') ?? '').trim();
  const plain = /^select\s+\*\s+from\s+devices(?:\s+where\s+([^]+))?$/i.exec(text);
  const state = {
    where: plain ? plain[1] ?? '' : q.get('where') ?? '', query: plain ? '' : text,
    lag: q.has('lag'), columns: /** @type {string[]} */ (splitColumns(q.get('columns') ?? '')), automatic: !q.has('columns'), by: q.get('by') ?? '',
    sort: q.get('sort') ? { field: write(parse(q.get('sort') ?? '')), descending: q.get('order') === 'desc' } : null,
    picking: false, find: '', selected: /** @type {Set<string>} */ (new Set()), error: /** @type {unknown} */ (null), unread: false,
  };
  /** What the rows hold. */
  let known = fields([]), knownAt = -Infinity, unlearned = false, top = '', row = q.get('row') ?? '';
  /** @type {Answer | null} */
  let answer = null;
  /** @type {ReturnType<typeof ordering> | null} */
  let order = null;
  let asked = new AbortController(), sorting = new AbortController(), typed = 0, later = 0, learning = 0, aimed = -Infinity, lagText = '';
  const conditions = () => [state.where, state.lag ? lagText : ''].filter(Boolean);

  const bar = editor({
    label: 'Condition or query', line: true, signal, value: state.query || state.where, placeholder: 'A device ID or label, a condition such as latest.temperature > 30, or SELECT …',
    complete: (word, before) => complete(known, word, before), enter: submit,
    change: (t) => {
      clearTimeout(typed);
      bar.mark([]);
      // An id is looked for while it is typed.
      if (!state.query && (/^[\w:.@-]{2,}$/.test(t) || !t)) typed = window.setTimeout(seek, 50, t);
      else if (!state.query && mayBeLabel(t)) typed = window.setTimeout(seekLabel, 250, t);
    },
  });
  const alarms = alarmMarks(signal, () => list.redraw());
  const presence = sensorPresence(signal, () => list.redraw());
  const list = rows({
    label: 'Devices', signal, key: (/** @type {string} */ id) => id, columns: [], cells,
    mark: (id) => (state.selected.has(id) ? 'picked' : ''), open: (id) => go('devices', id), choose: (id) => { row = id; amend({ row }); },
    seen: (first, last) => {
      top = answer?.ids[Math.floor(list.node.scrollTop / 28)] ?? '';
      answer?.see(first, last);
      order?.reach(last);
      latest?.see(answer?.sight ?? []);
      alarms.see(answer?.sight ?? []);
    },
  });
  list.node.addEventListener('pointermove', (/** @type {any} */ e) => { if (e.target.closest('.body')) aimed = performance.now(); });
  const latest = may('get_latest') && !state.query ? latestValues(signal, rowsChanged) : null, titles = headings(sortBy);
  /** @type {import('../api').TypeSummary[]} */
  let types = [], hasTypes = false;
  if (latest) loadTypes(signal).then((all) => { [types, hasTypes] = [all, true]; if (all.length) layout(); redraw(); });
  const tally = counts({ signal, redraw: () => redraw(), pick: (c) => filter(state.where ? `(${state.where}) AND ${c}` : c), choose: (by) => { state.by = by; amend({ by }); redraw(); } });
  const warnings = conditionWarnings(signal, () => redraw(), state.query ? 'query' : 'target');
  const chosen = state.query ? selection(state.query, signal, () => redraw(), (e) => mark(e, 0)) : null;

  /** @param {string} id */
  function cells(id) {
    const d = answer?.rows.get(id), states = latest?.of(id)?.$present?.latest;
    const box = may('create_job') && h('input', { type: 'checkbox', tabindex: -1, 'aria-label': `Select ${id}`, checked: state.selected.has(id), change: () => pick(id) });
    const name = h('a', { class: 'm', href: href('devices', id), tabindex: -1 }, deviceName(id, asLabel(d?.tags?.label)));
    // As many cells of the same kind: a row keeps its nodes when its twin comes.
    const values = state.columns.map((c) => {
      const v = c === state.sort?.field && order?.values ? order.values.get(id) : read(isLatest(c) ? latest?.of(id) : d, parse(c));
      return presentValue(v == null ? d && h('span', { class: 'none' }, '–') : typeof v === 'string' ? v : json(rounded(v), { longest: 200 }), isLatest(c) ? read(states, parse(c).slice(1, 2)) : undefined);
    });
    if (!d) return [[box, name], '…', '', ...values, ''];
    const late = apart(d), text = late.slice(0, 5).map(write).join(', '), worst = worstOf(states);
    return [
      // The field in doubt may have no column.
      [box, name, alarms.mark(id)], worst ? h('span', { class: 'doubt', title: `${worst.name}: ${doubtDetail(worst)}` }, presence(d), ' ', h('small', {}, `${doubtOf(worst)} value`)) : presence(d),
      late.length ? h('span', { title: `The reported value differs from the desired value: ${text}` }, badge('warn', 'Out of sync'), ` ${text}`, late.length > 5 && ` and ${count(late.length - 5)} more`) : h('small', {}, 'In sync'),
      ...values,
      now() - ms(d.lastActivityTime) < ACTIVE ? h('small', {}, 'In the last minute') : time(d.lastActivityTime),
    ];
  }

  function layout() {
    list.columns(titles(state.columns, state.sort, types));
    list.node.style.setProperty('--chosen', String(state.columns.length));
  }

  /** Only so often: a fleet has many rows with many fields each. */
  function learn() {
    // Without the latest values and the types, the default columns would change a moment later.
    if (!answer?.rows.size || (latest && !(latest.surveyed && hasTypes))) return;
    clearTimeout(learning);
    if (performance.now() - knownAt < 1000) {
      if (unlearned) learning = window.setTimeout(() => redraw(), 1000);
      return;
    }
    unlearned = false;
    knownAt = performance.now();
    const fresh = fields([...answer.examples, ...(latest?.examples ?? [])]);
    known = new Map([...fresh, ...[...known].filter(([name]) => !fresh.has(name))].slice(0, MOST));
    list.node.style.setProperty('--label', known.has('tags.label') ? '80px' : '0px');
    const tags = [...known].filter(([name, f]) => f.values.size > 0 && name.startsWith('tags.') && name !== 'tags.label').map(([name]) => name);
    const columns = withSort(state.automatic ? defaultColumns(known, state.columns, types) : state.columns, state.sort);
    if (columns.join() !== state.columns.join()) {
      state.columns = columns;
      queueMicrotask(layout); // the headings must be made outside of a drawing
    }
    // A tag with a value for each device, such as a position, makes no groups.
    const texts = tags.filter((t) => typeof [...known.get(t)?.values ?? []][0] === 'string');
    state.by ||= texts.find((t) => (known.get(t)?.values.size ?? 0) < Math.min(20, known.get(t)?.devices ?? 0)) ?? texts[0] ?? tags[0] ?? 'connectionState';
  }

  const redraw = view(page, signal, () => {
    learn();
    const all = hub.value.statistics, n = answer?.length ?? 0;
    if (answer && !answer.error) tally.update(state.by, answer);
    return [
      h('div', { class: 'title' }, h('h1', {}, 'Devices'), all && h('span', {}, `${count(all.connected)} of ${count(all.devices)} online`),
        may('put_device') && h('span', { class: 'end' }, may('read_device_sheet') && h('a', { class: 'button', href: href('imports') }, 'Import'), h('button', { type: 'button', click: () => make('') }, 'Create device'))),
      h('div', { class: 'query' }, h('span', {}, state.query ? 'Query' : 'Filter'), bar.node,
        !state.query && h('button', { type: 'button', 'aria-pressed': state.lag, title: 'Show only devices whose reported properties differ from their desired properties', click: lag }, 'Only out-of-sync devices')),
      warnings(state.query || (state.unread || BY_ID.test(state.where) ? '' : state.where), n > 0),
      chosen ? chosen.draw() : h('div', { class: 'split' },
        h('section', { class: 'sheet' },
          h('div', { class: 'bar' },
            h('span', { role: 'status' }, !answer || !(answer.whole || answer.length) ? '' : state.selected.size ? `${count(state.selected.size)} of ${count(n)} selected` : `${answer.whole || n > answer.ids.length ? '' : 'More than '}${count(n)} ${n === 1 ? 'device' : 'devices'}`),
            state.selected.size > 0 && h('button', { type: 'button', key: 'none', click: () => { state.selected.clear(); list.redraw(); redraw(); } }, 'Clear selection'),
            h('span', { class: 'end' },
              may('create_job') && h('button', { type: 'button', disabled: !n, click: () => act('twin') }, state.selected.size ? 'Update selected twins' : 'Update twins'),
              may('create_job') && h('button', { type: 'button', disabled: !n, click: () => act('method') }, 'Invoke method'),
              h('button', { type: 'button', 'aria-expanded': state.picking, click: () => { state.picking = !state.picking; redraw(); } }, 'Choose columns'))),
          state.picking && picker(),
          state.error ? problem(state.error, ask1) : answer ? null : state.unread ? h('p', { class: 'empty' }, 'The filter has an error. See the message above.') : waiting('Loading devices'),
          answer?.error || order?.error || latest?.error ? problem(answer?.error || order?.error || latest?.error) : null,
          state.sort && n > MOST_SORTED && h('p', { class: 'empty' }, `A sorted list shows the first ${count(MOST_SORTED)} devices. To see others, reverse the order or add a filter.`),
          answer && !state.error && (n ? null : nothing()),
          h('div', { class: n ? '' : 'unseen' }, list.node),
          hasInactive() && h('p', { class: 'imported' }, 'Values and activity come from messages. Imported readings are on each device’s page.'),
          command('query', ...commandWords())),
        n > 0 && tally.draw([...new Set([state.by, 'connectionState', 'status', ...known.keys()])].slice(0, 200))),
    ];
  });

  /** A device that has never been active looks dead, although it may have imported readings. */
  function hasInactive() {
    const twins = [...(answer?.rows.values() ?? [])];
    return may('device_history_chart') && twins.some((d) => isNaN(ms(d.lastActivityTime)));
  }

  function commandWords() {
    const values = state.columns.filter(isLatest), columns = values.length ? ['deviceId', ...values].join(', ') : '*';
    const query = state.sort ? `${select(`TOP 100 ${columns}`, ...conditions())} ${orderBy(state.sort)}` : select(columns, ...conditions());
    return [query.replace(/\s+/g, ' '), ...(state.sort ? [] : ['--live'])];
  }

  function nothing() {
    const id = BY_ID.exec(state.where)?.[1];
    if (id) return h('div', { class: 'empty' }, h('p', {}, `No device ID starts with ${id}. If a device with this ID cannot connect, `, h('a', { href: href('devices', id) }, 'view its rejected connections'), '.'));
    if (state.where || state.lag) return h('div', { class: 'empty' }, h('p', {}, state.lag && !state.where ? 'No device is out of sync.' : 'No device matches this filter. The list updates automatically.'));
    if (user.devices) return empty(`No device matches your group, ${user.devices}.`);
    if (!may('put_device')) return empty('This hub has no devices yet.');
    return empty('This hub has no devices yet. Click Create device to add the first device, or Import for a list of devices.', 'device', 'create', 'sensor-1');
  }

  function picker() {
    const low = state.find.toLowerCase(), all = [...new Set([...[...state.columns, ...known.keys()].sort(), 'status', 'authenticationType', 'modelId', 'version'])];
    const shown = all.filter((f) => f.toLowerCase().includes(low));
    return h('fieldset', { class: 'columns' }, h('legend', { class: 'unseen' }, 'Columns'),
      all.length > 20 && h('input', { key: 'find', 'aria-label': 'Find a field', placeholder: 'Find a field', value: state.find, input: (e) => { state.find = e.currentTarget.value; redraw(); } }),
      shown.slice(0, 100).map((f) => h('label', { key: f, class: 'm' }, h('input', { type: 'checkbox', checked: state.columns.includes(f), change: (e) => column(f, e.currentTarget.checked) }), f)),
      shown.length > 100 && h('small', {}, `and ${count(shown.length - 100)} more`));
  }

  /** @param {string} field @param {boolean} on */
  function column(field, on) {
    state.columns = [...state.columns.filter((c) => c !== field), ...(on ? [field] : [])];
    state.automatic = false;
    amend({ columns: state.columns.join(',') || ',' });
    if (!on && field === state.sort?.field) setSort(null);
    layout();
    redraw();
  }

  /** Goes from one direction to the other, and then back to the order by ID. The highest reading usually matters most, so it comes first.
   * @param {string} field */
  function sortBy(field) {
    const first = isLatest(field) || field === 'lastActivityTime', { sort } = state;
    setSort(sort?.field !== field ? { field, descending: first } : sort.descending === first ? { field, descending: !first } : null);
  }

  /** @param {import('./devices-order.js').Sort | null} sort */
  function setSort(sort) {
    state.sort = sort;
    amend({ sort: sort?.field, order: sort?.descending ? 'desc' : null });
    list.node.scrollTop = 0;
    top = '';
    layout();
    startSort();
    if (!sort) showRows();
  }

  /** Sorts the current answer. Its rows keep their order until the new order arrives. */
  function startSort() {
    sorting.abort();
    sorting = new AbortController();
    order = answer && state.sort && ordering(state.sort, answer.conditions, {
      signal: AbortSignal.any([sorting.signal, signal]), held: () => performance.now() - aimed < AIMING,
      changed: () => {
        if (answer) answer.sorted = order?.values ? [...order.values.keys()] : null;
        showRows();
      },
    });
    if (answer && !order) answer.sorted = null;
  }

  /** Gives the list its rows, after devices were added, removed or sorted. */
  function showRows() {
    if (!answer) return;
    // What one reads stays in its place when others come before it.
    const was = top && !order && list.node.scrollTop > 0 ? Math.floor(list.node.scrollTop / 28) : -1, is = was < 0 ? -1 : answer.ids.indexOf(top);
    const { shown } = answer, length = answer.sorted ? Math.max(shown.length, Math.min(answer.length, MOST_SORTED)) : answer.length;
    list.show(shown.length === length ? shown : Object.assign(shown.slice(), { length }), is < 0 ? 0 : is - was);
    // Back, or a link: to the row that was chosen.
    if (answer.whole && (!order || order.values) && row && !list.chosen) {
      const at = shown.indexOf(row);
      if (at >= 0) list.choose(at);
      row = '';
    }
    redraw();
  }

  function rowsChanged() {
    unlearned = true;
    list.redraw();
    later ||= window.setTimeout(() => { later = 0; redraw(); }, 500); // counts and fields follow the rows
  }

  /** Asks anew; the rows of before stay until the first new ones are there. */
  async function ask1() {
    asked.abort();
    asked = new AbortController();
    const mine = AbortSignal.any([asked.signal, signal]);
    try {
      if (state.lag) {
        // By what devices desire: those at hand, or else some of the hub.
        const some = answer?.rows.size ? answer.examples : (await ask(select('*', state.where), { size: 200, signal: mine })).rows;
        lagText = lagging(some) || lagText || 'false = true';
      }
      const next = new Answer(conditions(), mine, (moved) => {
        if (answer !== next) {
          answer = next;
          knownAt = -Infinity;
          list.node.scrollTop = 0;
          top = '';
          startSort();
          // Rows in the order of their IDs would contradict the heading.
          if (order) next.sorted = [];
        }
        if (moved) showRows();
        else rowsChanged();
      });
      latest?.survey(next.conditions, mine).then(redraw);
      await next.open();
      state.error = null;
      state.unread = false;
      bar.mark([]);
    } catch (e) {
      if (mine.aborted) return;
      state.unread = e instanceof Failure && e.status === 400;
      if (e instanceof Failure && state.unread) mark(e, state.where ? 1 : 0);
      else state.error = e;
    }
    redraw();
  }

  /** Shows what is wrong at its place. @param {Failure} e @param {number} above lines before the text that was typed */
  function mark(e, above) {
    const at = /line (\d+), column (\d+): ([^]*)/.exec(e.message), line = e.line ?? Number(at?.[1]), column = e.column ?? Number(at?.[2]);
    bar.mark([{ line: line ? Math.max(1, line - above) : undefined, column: column || undefined, message: at?.[3] ?? e.message, expected: e.message.includes(e.expected ?? '') ? undefined : e.expected }]);
  }

  /** @param {string} where */
  async function filter(where) {
    if (where === state.where && !state.error) return;
    state.where = where;
    state.selected.clear();
    row = '';
    amend({ where, query: null, row: null });
    if (document.activeElement !== bar.area) bar.value = where;
    await ask1();
  }

  /** Shows the devices whose id begins so, if there are any: it may be the first word of a condition. @param {string} t */
  async function seek(t) {
    const where = conditionOf(t), found = !t || (await ask(select('deviceId', where), { size: 1, signal }).catch(() => ({ rows: [] }))).rows.length > 0;
    if (found && !signal.aborted && bar.value === t) filter(where);
    else if (!found && bar.value === t) typed = window.setTimeout(seekLabel, 200, t);
  }

  /** Shows the devices whose label contains a text, and reports whether there are any. @param {string} t */
  async function seekLabel(t) {
    const found = (await findByLabel(t.trim(), 1, signal).catch(() => [])).length > 0;
    if (found && !signal.aborted && bar.value === t) await filter(labelCondition(t.trim()));
    return found;
  }

  /** @param {string} t */
  async function submit(t) {
    clearTimeout(typed);
    if (/^\s*select\b/i.test(t)) return go('devices', '', { query: t.trim() });
    if (state.query) return go('devices', '', { where: conditionOf(t) });
    const where = conditionOf(t);
    await (where === state.where ? ask1() : filter(where));
    if ((state.unread || !answer?.ids.length) && await seekLabel(t)) return;
    // An id that is there, or is the only one that begins so, is opened.
    const [first, second] = answer?.ids ?? [];
    if (!signal.aborted && bar.value === t && where !== t && first && (first === t.trim() || !second)) go('devices', first);
  }

  function lag() {
    state.lag = !state.lag;
    amend({ lag: state.lag ? 1 : null });
    ask1();
  }

  /** @param {string} id */
  function pick(id) {
    if (!state.selected.delete(id)) state.selected.add(id);
    list.redraw();
    redraw();
  }

  /** A job of what is selected, or of all: its page shows first what it would touch. @param {'twin' | 'method'} type */
  function act(type) {
    const all = conditions();
    const where = state.selected.size ? `deviceId IN [${[...state.selected].map(literal).join(', ')}]` : all.length > 1 ? all.map((c) => `(${c})`).join(' AND ') : all[0] ?? '*';
    go('jobs', '', { do: 'create', type, where });
  }
  /** @param {string} id */
  const make = (id) => create(id, signal);

  keys(signal, {
    e: ['Edit the filter', () => bar.area.focus()],
    ...(may('put_device') && { c: ['Create a device', () => make('')] }),
    ...(may('create_job') && { x: ['Select or deselect the device', () => { if (list.chosen) pick(list.chosen); }] }),
    l: ['Show only out-of-sync devices', lag],
  });
  hub.watch(redraw, signal);
  moving(signal, () => { list.redraw(); return 5000; }); // “In the last minute” expires, and values turn stale
  if (q.get('do') === 'create' && may('put_device')) make(q.get('id') ?? '');
  state.columns = withSort(state.columns, state.sort);
  layout();
  return chosen ? chosen.read() : ask1();
}
