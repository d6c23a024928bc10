// The Latest values section of a device: the newest value of each field, and its age.
//
// A live query reports neither the times nor a message that repeats a value. So the section reads the
// values again when the device log shows a new message.
//
// An import sets no latest values. A device without any shows its newest reading in the history instead.

import { href } from '../base/address.js';
import { get, now, path } from '../base/api.js';
import { iso, json, ms, when } from '../base/format.js';
import { h } from '../base/nodes.js';
import { command, manual, operand, problem, waiting } from '../base/parts.js';
import { may } from '../base/rights.js';
import { moving, view } from '../base/state.js';
import { textOf } from './device-edits.js';
import { label, literal } from './devices-fields.js';
import { addToDashboard } from './shared-dashboard.js';
import { ageOf, presentValue } from './shared-present.js';
import { repeat } from './shared-repeat.js';
import { describe, fieldRank } from './shared-types.js';
import { seconds } from './telemetry-time.js';

/** The time between two reads, in ms: while the device sends, and while it is silent. */
const BUSY = 1000;
const IDLE = 10_000;

/** The characters that fit into one line of a tile. */
const LONG = 12;

/** Fields that only label a message. The page already shows the device and the age of each value. */
const ENVELOPE = /^(device_?id|seq|sequence|time|timestamp|ts)$/i;

/** @typedef {import('../api').LatestValues} Latest */
/** @typedef {{ time: string, fields: Latest['fields'] }} Stored */

/**
 * Returns the time and the numbers of a device's newest reading in the history, if it has one.
 * @param {import('./device.js').Context} ctx @returns {Promise<Stored | undefined>}
 */
async function newestStored({ id, module, signal }) {
  /** @param {number} from @param {number} to @returns {Promise<import('../api').DeviceChart>} */
  function chartOf(from, to) {
    const query = { from: iso(from), to: iso(to), module, by: 'measured' };
    return get(path`devices/${id}/history/chart`, { query, signal });
  }

  const time = (await chartOf(0, Math.ceil(now()))).newest[0]?.measured;
  if (!time) return undefined;

  // A long chart is thinned out, so only a chart of that moment is sure to have the reading.
  const { fields } = await chartOf(ms(time), ms(time) + 1);
  const values = fields.map(({ names, points }) => ({ names, value: points.at(-1)?.[1] }));
  return { time, fields: values.map((f) => ({ ...f, path: label(f.names), time })) };
}

/** @param {import('./device.js').Context} ctx */
export function latestSection(ctx) {
  /** @type {import('./shared-repeat.js').Reading<Latest>} */
  let reading = {};
  let heard = -Infinity;
  /** @type {Stored | undefined} */
  let stored;
  let hasSearched = false;
  // The hub applies a message shortly after the log has it, so reading goes on for a moment.
  const busy = () => performance.now() - heard < 3 * BUSY;

  const again = repeat(
    ctx.signal,
    () =>
      get(path`devices/${ctx.id}/latest`, { query: { module: ctx.module }, signal: ctx.signal }),
    (next) => {
      reading = next;
      if (next.value?.enabled && !next.value.fields.length) searchHistory();
      redraw();
    },
    () => (busy() ? BUSY : IDLE),
  );

  /** A search reads the device's whole history, so it is not repeated with each read. */
  async function searchHistory() {
    if (hasSearched || !may('device_history_chart')) return;
    hasSearched = true;
    stored = await newestStored(ctx).catch(() => undefined); // the charts report a failure
    redraw();
  }

  /** @param {Latest['fields'][0]} present */
  function row(present) {
    const { names, value, time } = present;
    const words = now() - ms(time) < 2000 ? 'just now' : `${ageOf(time)} ago`;
    const field = describe(ctx.types, names);
    // A conversion between units gives numbers such as 168.88888888888889.
    const long = field.unit && typeof value === 'number' && !Number.isInteger(value);
    const shown = long ? Number(value.toPrecision(8)) : value;
    const text =
      typeof shown === 'string' ? textOf(shown).slice(0, 200) : json(shown, { longest: 200 });
    return h(
      'tr',
      { key: JSON.stringify(names) },
      h('th', { scope: 'row', title: field.label && label(names) }, field.label || label(names)),
      h(
        'td',
        {
          class: text.length > LONG ? 'value long' : 'value',
          title: shown !== value && String(value),
        },
        presentValue([text, field.unit && ` ${field.unit}`], present),
      ),
      h('td', { class: 'n' }, time && h('time', { datetime: iso(time), title: iso(time) }, words)),
    );
  }

  /** @param {Latest['fields'][0]} a @param {Latest['fields'][0]} b */
  const byImportance = (a, b) =>
    ctx.types.length && fieldRank(ctx.types, a.names) - fieldRank(ctx.types, b.names);

  /** Leaves out the labels of messages, unless the type declares them or the device sends nothing else. @param {Latest['fields']} fields */
  function withoutEnvelope(fields) {
    const declared = ctx.types.flatMap((t) => t.fields.map((f) => f.name.toLowerCase()));
    const values = fields.filter(
      ({ names }) => !ENVELOPE.test(label(names)) || declared.includes(label(names).toLowerCase()),
    );
    return values.length ? values : fields;
  }

  /** @param {Latest} latest */
  function content({ enabled, truncated, fields: sent, tooOld }) {
    if (!enabled) {
      const setting = h('code', {}, 'latest_values: on');
      return h(
        'p',
        { class: 'empty' },
        'Latest values are turned off for this hub. To turn them on, set ',
        setting,
        ' in the hub’s configuration.',
      );
    }
    const titles = ['Field', 'Value', 'Received'].map((title) => h('th', { scope: 'col' }, title));
    const advice = 'Unless the device uploads late, check its clock and the driver’s zone.';
    const old = tooOld && `${tooOld.count}, the last ${ageOf(tooOld.last)} ago`;
    const past = sent.length ? undefined : stored;
    const fields = withoutEnvelope(past?.fields ?? sent);
    const source = past && `The newest reading in the history is from ${when(past.time, now())}.`;
    return [
      past && h('p', { class: 'source' }, source),
      old && h('p', { class: 'note' }, `Readings too old for the latest values: ${old}. ${advice}`),
      truncated &&
        h(
          'p',
          { class: 'note' },
          'The hub has dropped some fields or values, because this device sent too many fields or values that are too large. ',
          manual('reference/limits.md', 'View the limits'),
        ),
      fields.length
        ? h(
            'div',
            { class: 'scroll', tabindex: 0, role: 'group', 'aria-label': 'Fields' },
            h(
              'table',
              {},
              h('thead', { class: 'unseen' }, h('tr', {}, titles)),
              h('tbody', {}, fields.toSorted(byImportance).map(row)),
            ),
          )
        : !truncated &&
          !past &&
          h('p', { class: 'empty' }, 'The fields of the next JSON message will appear here.'),
    ];
  }

  const newRule = href('alarms', 'rules', {
    do: 'create',
    devices: `deviceId = ${literal(ctx.id)}`,
  });
  const node = h('section', { class: 'sheet latest', 'aria-label': 'Latest values' });
  const redraw = view(node, ctx.signal, () => {
    const { value, error } = reading;
    const lead = ctx.clock?.offsetMs ?? 0;
    const isOff = Math.abs(lead) >= 1000;
    const offset = `${seconds(Math.abs(lead))} ${lead > 0 ? 'ahead' : 'behind'}`;
    return [
      h(
        'h2',
        {},
        'Latest values',
        value &&
          value.fields.length > 0 &&
          !ctx.module &&
          h(
            'span',
            { class: 'end' },
            addToDashboard((offer) => offer.latest(ctx.id, value.fields, ctx.types)),
          ),
      ),
      // The page itself says that the device was deleted.
      error && ctx.gone === null ? problem(error, again) : null,
      value ? content(value) : !error && waiting('Loading the latest values'),
      isOff && h('p', { class: 'next' }, `Clock offset in the last message: ${offset}`),
      may('put_alarm_rule') &&
        h('p', { class: 'next' }, h('a', { href: newRule }, 'Create alarm rule')),
      command('device', 'show', operand(ctx.id), ...(ctx.module ? ['--module', ctx.module] : [])),
    ];
  });
  moving(ctx.signal, () => {
    redraw();
    return 1000;
  });

  return {
    node,
    /** Reads the values again, for example because a message has arrived. */
    refresh() {
      // Without messages, the cause is a correction or a deletion in the history.
      if (!ctx.lastMessage()) hasSearched = false;
      if (!busy()) again();
      heard = performance.now();
    },
    /** When the newest value arrived, or 0. */
    get lastArrival() {
      const times = (reading.value?.fields ?? []).map((f) => ms(f.time) || 0);
      return Math.max(0, ...times);
    },
  };
}
