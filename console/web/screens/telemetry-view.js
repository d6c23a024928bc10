// The records of a topic, as Telemetry and Topics show them: a condition, bars by event time, the
// records, any field as a chart, and one record with its way.
//
// Address: `where`, `key`, `last`, `at` and `until` (a stretch of the past; without them what comes
// now), `time` (the field that holds the time of an event), `field` (of the chart), `record`.

import { now } from '../base/api.js';
import { amend, href } from '../base/address.js';
import { PAST_TIMES, clock, count, counted, duration, fullZoneName, iso, ms, pastTime, wall, when } from '../base/format.js';
import { editor } from '../base/editor.js';
import { keys } from '../base/keys.js';
import { deviceText } from '../base/labels.js';
import { h } from '../base/nodes.js';
import { command, empty, operand, problem, waiting } from '../base/parts.js';
import { seesHub } from '../base/rights.js';
import { moving, view } from '../base/state.js';
import { hub } from '../frame/hub.js';
import { save } from './shared-download.js';
import { topicTabs } from './shared-tabs.js';
import { caption, describe, loadTypes } from './shared-types.js';
import { matchingFields, recentFields } from './pipeline-recent.js';
import { aside } from './telemetry-aside.js';
import { bars } from './telemetry-bars.js';
import { fieldChart } from './telemetry-field.js';
import { opened } from './telemetry-record.js';
import { recordRows } from './telemetry-rows.js';
import { PAGE, tail } from './telemetry-tail.js';
import { LATE, MEASURED, bound, eventTime, guessField, times } from './telemetry-time.js';

/** Records that one begins with. */
const LAST = 1000;
const ARRIVAL = 'arrival';

/** @typedef {import('./telemetry-tail.js').Entry} Entry */

/**
 * @param {HTMLElement} page @param {import('../base/address.js').Place} place @param {AbortSignal} signal
 * @param {{ topic: string, partitions: () => number, messages: boolean, title: () => import('../base/nodes.js').Child }} o
 *   partitions: 0 while it isn't known; messages: it is all that devices send
 */
export function records(page, place, signal, o) {
  const q = place.query;
  const state = {
    where: q.get('where') ?? '', key: q.get('key') ?? undefined, last: Math.min(Number(q.get('last')) || LAST, 10_000), at: ms(q.get('at')), until: ms(q.get('until')),
    field: q.get('time') === ARRIVAL ? '' : q.get('time'), // null until records tell
    late: LATE, paused: false, shown: /** @type {Entry[]} */ ([]), waiting: 0, all: NaN,
  };
  const live = () => !isFinite(state.at), readers = () => (hub.value.pipelines ?? []).filter((p) => p.source === o.topic);
  const pick = (/** @type {number} */ t) => go(t);
  const spread = bars({ label: 'Records over time', signal, pick }), field = fieldChart({ nameOf: (key) => (o.messages ? deviceText(key) : key), label: 'Values of the selected field', signal, pick }), one = opened(signal);
  field.state.field = q.get('field') ?? '';
  const put = o.messages && seesHub() ? aside(signal, () => redraw()) : null;
  const source = tail({ signal, took: take, changed: show });
  /** @type {import('../api').TypeSummary[]} */
  let types = [];
  if (o.messages) loadTypes(signal).then((all) => { types = all; if (all.length && state.shown.length) again(); });
  const titleOf = (/** @type {string} */ name) => caption(describe(types, [name]), name);
  const table = recordRows({
    signal, timing: state, messages: o.messages, titleOf,
    choose: (r) => {
      amend({ record: r.id });
      one.choose(o.topic, r.id, r.heavy ? undefined : r);
      field.state.chosen = r.key ?? '';
    },
  });
  const known = recentFields(signal), sourceName = o.messages ? 'devices' : o.topic;
  const query = editor({
    label: 'Condition', line: true, signal, value: state.where, placeholder: o.messages ? 'For example temperature > 24 AND humidity < 40. Press Enter to filter.' : 'Type a SQL condition and press Enter to filter.',
    enter: (text) => { state.where = text.trim(); amend({ where: state.where }); look(); },
    complete: (word) => matchingFields(known.of(sourceName), word),
  });
  query.area.addEventListener('focus', () => known.load(sourceName));

  /** Only a pipeline that reads a topic by event time can find its records late. Device messages are also held to the default tolerance. */
  const lateAfter = () => bound(readers(), o.messages ? LATE : Infinity);

  /** Counts records that came. @param {Entry[]} fresh */
  function take(fresh) {
    state.field ??= guessField(fresh, readers());
    field.begin(fresh);
    table.note(fresh);
    for (let i = fresh.length - 1; i >= 0; i--) {
      const at = eventTime(fresh[i], state.field);
      spread.add(at, fresh[i].at - at > state.late);
      if (!fresh[i].readings) field.add(fresh[i], at, fresh[i].value);
      for (const reading of fresh[i].readings ?? []) field.add(fresh[i], eventTime(fresh[i], state.field, reading), reading.values);
    }
  }

  /** Reads anew. */
  function look() {
    state.late = lateAfter();
    spread.clear();
    field.clear();
    table.clear();
    Object.assign(state, { paused: false, shown: [], waiting: 0 });
    query.mark([]);
    source.look({ topic: o.topic, partitions: o.partitions(), where: state.where, key: state.key, last: state.last, at: state.at, until: state.until });
    redraw();
  }
  /** Goes to a moment, NaN for now. @param {number} at */
  function go(at) {
    [state.at, state.until] = [Math.min(at, now()), NaN];
    amend({ at: iso(state.at), until: null });
    look();
  }
  function pause() {
    if (!live()) { go(NaN); return; }
    state.paused = !state.paused;
    const times = state.shown.slice(0, PAGE).map((r) => r.at); // not sorted: a slow partition puts older records on top
    amend(state.paused && times.length ? { at: iso(Math.min(...times)), until: iso(Math.max(...times)) } : { at: null, until: null }); // who opens the link sees these records
    if (!state.paused) state.waiting = 0;
    show();
    redraw();
  }
  /** Back or forth by as much as is seen. @param {1 | -1} way */
  function step(way) {
    const list = state.shown, from = list[list.length - 1]?.at ?? now() - 60_000, to = list[0]?.at ?? now();
    if (way > 0) go(live() || !source.state.more ? NaN : to);
    else go(from - Math.max(to - from, 1000));
  }
  keys(signal, {
    space: ['pause or resume', pause], '.': ['show live records', () => go(NaN)], '[': ['show earlier records', () => step(-1)], ']': ['show later records', () => step(1)],
  });

  let told = '', toldAt = 0;
  /** After records came. */
  function show() {
    const s = source.state, added = s.added;
    s.added = 0;
    if (s.error?.line) query.mark([s.error]);
    if (state.paused) state.waiting += added;
    else {
      state.shown = s.records;
      table.show(state.shown, added);
      if (!live()) draw();
    }
    // Words change when something happens, figures four times a second.
    const what = `${s.ready} ${s.error?.message} ${state.shown.length > 0} ${field.names.size}`;
    if (what === told && performance.now() - toldAt < 250) return;
    [told, toldAt] = [what, performance.now()];
    redraw();
  }
  /** Both charts. */
  function draw() {
    if (state.paused || !source.state.ready) return; // the first picture says how long all are
    const list = state.shown, newest = list[0]?.at ?? now(), oldest = list[list.length - 1]?.at ?? newest, to = live() ? now() : newest;
    const from = live() ? oldest : Math.min(oldest, ...list.slice(0, 500).map((r) => eventTime(r, state.field ?? '')).filter((t) => t > oldest - 600_000));
    spread.show(from, to, live());
    field.show(spread.from, to);
  }
  let drawn = 0;
  moving(signal, (at) => {
    if (!live() || at - drawn < 190) return; // bars move by the second
    drawn = at;
    draw();
  });
  /** Counts what is here once more, by another field. */
  function again() {
    spread.clear();
    field.clear();
    table.clear();
    take(state.shown);
    table.show(state.shown, 0);
    draw();
    redraw();
  }

  const redraw = view(page, signal, () => {
    const s = source.state, left = performance.now() - s.skippedAt < 3000 ? s.skipped : 0;
    return [
      h('div', { class: 'title' }, o.title(), h('span', { class: 'end' },
        live() ? h('button', { type: 'button', 'aria-pressed': state.paused, click: pause }, state.paused ? 'Resume ' : 'Pause ', h('kbd', { 'aria-hidden': 'true' }, 'space'))
          : h('button', { type: 'button', click: () => go(NaN) }, 'Show live records ', h('kbd', { 'aria-hidden': 'true' }, '.')),
        h('button', { type: 'button', disabled: !state.shown.length, click: download }, 'Download as JSON Lines'))),
      topicTabs(place),
      h('div', { class: 'filter' }, h('span', { class: 'm word' }, 'WHERE'), query.node, ...moment(), h('small', { class: 'found', role: 'status' }, found())),
      state.key !== undefined && h('p', { class: 'only' }, 'Showing only records with the key ', h('code', {}, state.key), ' ',
        h('button', { type: 'button', click: () => { state.key = undefined; amend({ key: null }); look(); } }, 'Show all keys')),
      left > 0 && h('p', { class: 'left late', role: 'status' }, `Records are arriving too fast to display. This page skipped ${counted(left, 'record')} in the last second. Add a condition to narrow the results.`),
      h('div', { class: 'split' },
        h('section', { class: 'sheet', 'aria-label': 'Records' }, heading(), state.shown.length > 0 && spread.node, trouble(), list(),
          !live() && s.ready && h('p', { class: 'turn' }, h('button', { type: 'button', click: () => step(-1) }, 'Earlier ', h('kbd', {}, '[')), ' ',
            h('button', { type: 'button', click: () => step(1) }, s.more ? 'Later ' : 'Show live records ', h('kbd', {}, ']')), s.cut && h('small', {}, ' The search stopped after 10 seconds, so there may be more matching records.')),
          command('tail', operand(o.topic), ...(state.where ? ['--where', state.where] : []), ...(state.key === undefined ? [] : ['--key', state.key]), ...(live() ? ['--last', state.last] : ['--since', iso(state.at)]))),
        h('div', { class: 'stack side' }, field.state.field !== '' && numbers(), one.node, put?.())),
    ];
  });

  /** From when on. */
  function moment() {
    const change = (/** @type {any} */ e) => {
      const { value } = e.currentTarget;
      if (value === 'at') { go(now() - 300_000); return; }
      state.last = Number(value);
      amend({ last: state.last === LAST ? null : state.last });
      go(NaN);
    };
    const at = (/** @type {any} */ e) => {
      const t = pastTime(e.currentTarget.value, now());
      e.currentTarget.setCustomValidity(isFinite(t) ? '' : PAST_TIMES);
      if (e.currentTarget.reportValidity()) go(t);
    };
    return [
      h('select', { 'aria-label': 'Records to show', value: live() ? String(state.last) : 'at', change },
        [[String(LAST), 'Live, last 1,000'], ['2000', 'Live, last 2,000'], ['10000', 'Live, last 10,000'], ['at', 'From a start time']].map(([value, text]) => h('option', { value }, text))),
      !live() && h('input', { title: PAST_TIMES, autocomplete: 'off', 'aria-label': `Start time (${fullZoneName()})`, value: wall(state.at).slice(0, 19), change: at }),
    ];
  }
  function found() {
    const n = counted(state.shown.length, 'record'), rate = source.rate(), few = (/** @type {number} */ x) => count(x, x < 10 ? 1 : 0);
    if (state.paused) return `Paused, ${counted(state.waiting, 'new record')}`;
    if (!source.state.ready || source.state.error) return '';
    if (!live()) return `${n} since ${clock(state.at)}`;
    if (state.where && !(rate >= 1)) return `${n} found`;
    return isNaN(rate) ? '' : `${few(rate)}${state.where && state.all > rate ? ` of ${few(state.all)}` : ''} per second`;
  }
  function heading() {
    const change = (/** @type {any} */ e) => { state.field = e.currentTarget.value; amend({ time: state.field || ARRIVAL }); again(); };
    return h('div', { class: 'bar' }, h('h2', {}, 'Records'),
      state.shown.length > 0 && h('label', { class: 'by' }, 'Time field ', h('select', { value: state.field ?? '', change },
        [...new Set([state.field ?? '', ...times(state.shown[0].value), ...(types.length ? [MEASURED] : []), ''])].map((name) => h('option', { key: name, value: name }, name || '(arrival time)')))),
      state.field && spread.late && h('small', { class: 'late end' }, `Amber marks records that arrived more than ${duration(state.late).replace('.0', '')} late.`));
  }
  function trouble() {
    const { error } = source.state, had = state.shown.length > 0;
    if (!error || error.line) return null; // a mistake in the condition is marked there
    if (error.code !== 'NotFound') return problem(error instanceof Error ? error : new Error(error.message), look);
    return h('div', { class: had ? 'problem' : 'problem yet', role: 'alert' },
      h('p', {}, had ? `The topic ${o.topic} was deleted. The records below were loaded before the deletion.`
        : `The topic ${o.topic} does not exist. If a pipeline or route creates the topic, its records appear here automatically.`), h('p', {}, h('a', { href: href('topics') }, 'Show all topics')));
  }
  function list() {
    if (state.shown.length) return table.node;
    if (source.state.error) return null;
    if (!source.state.ready) return waiting(live() ? 'Loading the newest records' : `Loading records since ${when(state.at, now())}`);
    if (state.where || state.key !== undefined) return empty(live() ? 'No recent records match this filter. New matching records appear here automatically.' : 'No records after this time match this filter.');
    if (!live()) return empty('No records arrived after this time.');
    if (!seesHub()) return empty('No device of your group has sent a message recently.');
    return o.messages ? empty('No device has sent a message yet. Click CLI for a command that starts a simulated device.', 'simulate', '--devices', 1) : empty('This topic has no records yet.');
  }
  function numbers() {
    const change = (/** @type {any} */ e) => { field.state.field = e.currentTarget.value; amend({ field: field.state.field }); again(); };
    const n = field.devices;
    return h('section', { class: 'sheet', 'aria-label': 'Field chart' },
      h('h2', {}, h('select', { 'aria-label': 'Field to chart', value: field.state.field, change }, [...new Set([field.state.field, ...field.names])].map((name) => h('option', { key: name, value: name }, titleOf(name)))),
        h('small', {}, counted(n, o.messages ? 'device' : 'key'))), field.node,
      field.full && h('p', { class: 'more' }, h('small', {}, `The chart shows at most ${n} ${o.messages ? 'devices' : 'keys'}. Select a record to add its ${o.messages ? 'device' : 'key'}.`)));
  }
  function download() {
    const text = state.shown.map(({ id, at, heavy, readings, ...r }) => JSON.stringify(heavy ? { ...r, value: undefined, leftOut: 'value' } : r)).join('\n');
    save(new Blob([text, '\n']), `${o.topic}-${iso(state.shown[0].at).replaceAll(':', '')}.jsonl`);
  }

  const asked = q.get('record');
  if (asked && /^\d+:\d+$/.test(asked)) one.choose(o.topic, asked);
  look();
  // After a reload, the pipelines and their tolerances can arrive later than the first records.
  hub.watch(() => {
    if (state.late === lateAfter()) return;
    state.late = lateAfter();
    again();
  }, signal);
  return {
    redraw,
    /** Takes how many messages all devices send a second. @param {number} n */
    all(n) {
      state.all = n;
      redraw();
    },
  };
}
