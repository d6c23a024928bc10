// The Telemetry section of a device: the charts, the newest messages and the download of a time range.
// The corrections of the device's readings follow it.

import { amend, current, go, href } from '../base/address.js';
import { now } from '../base/api.js';
import { sentence } from '../base/editor.js';
import { count, counted, iso, ms, when } from '../base/format.js';
import { keys } from '../base/keys.js';
import { h } from '../base/nodes.js';
import { command, operand, problem, time, waiting } from '../base/parts.js';
import { may } from '../base/rights.js';
import { moving } from '../base/state.js';
import { withoutPaths } from '../frame/hub.js';
import { fieldPlots } from './device-plots.js';
import { ALL, FIXED, rangeOf, rangeSelect, spanOf } from './device-range.js';
import { LiveReadings, PastReadings, storedSpan } from './device-readings.js';
import { parse } from './devices-fields.js';
import { fixed } from './result-choice.js';
import { rangeForm } from './result-controls.js';
import { addToDashboard } from './shared-dashboard.js';

/** @typedef {import('./device-readings.js').Span} Span */

const HOUR = 3_600_000;

/** Widens a span to the times that the fields of a form can show. @param {Span} span @returns {Span} */
const wholeSeconds = ({ from, to }) => ({
  from: Math.floor(from / 1000) * 1000,
  to: Math.ceil(to / 1000) * 1000,
});

/** @param {import('./device.js').Context} ctx @param {() => void} arrived is called for each new message, and after the history has changed */
export function telemetry(ctx, arrived) {
  const hasHistory = may('device_history_chart');
  const live = new LiveReadings();
  /** @type {LiveReadings | PastReadings} */
  let readings = live;
  let range = rangeOf(new URLSearchParams());
  let reading = new AbortController();
  let timer = 0;
  let corrected = false;
  /** @type {ReturnType<typeof import('./device-download.js').historyDownload> | undefined} */
  let download;
  /** @type {(() => import('../base/nodes.js').Child) | undefined} */
  let eraser;
  /** @type {ReturnType<typeof import('./device-corrections.js').corrections> | undefined} */
  let corrections;
  const plots = fieldPlots(ctx, {
    zoom(at) {
      const margin = Math.max(5 * readings.step, 5000);
      change(fixed(at - margin, at + margin));
    },
    select(name, from, to) {
      const span = readings === live ? live.measuredSpan(name, { from, to }) : { from, to };
      if (span) fix(span);
    },
    // A fixed range is always drawn by the time of measurement, which is what a void goes by.
    below: (name) => range.name === FIXED && corrections?.button(name, wholeSeconds(range)),
  });

  /** @param {Span} span */
  function fix(span) {
    const { from, to } = wholeSeconds(span);
    change(fixed(from, to));
  }

  function historyChanged() {
    corrected = false;
    load();
    arrived();
  }

  /** Loads the actions that the user may take, which the first page does without. */
  async function loadActions() {
    const [downloading, correcting, erasing] = await Promise.all([
      hasHistory ? import('./device-download.js') : undefined,
      may('correct_readings') ? import('./device-corrections.js') : undefined,
      may('delete_device_history') ? import('./device-erase.js') : undefined,
    ]);

    download = downloading?.historyDownload(ctx);
    corrections = correcting?.corrections(ctx, historyChanged);
    eraser = erasing?.historyEraser(ctx, historyChanged);
  }

  /** Reads the range that the URL names. */
  function load() {
    reading.abort();
    reading = new AbortController();
    const signal = AbortSignal.any([reading.signal, ctx.signal]);
    const wanted = hasHistory ? rangeOf(current.value.query) : range;
    range = wanted;
    readings = range.name ? new PastReadings(ctx, () => spanOf(wanted), signal) : live;
  }

  /** @param {import('../base/address.js').Query} query */
  function change(query) {
    amend({ range: null, from: null, to: null, ...query });
    download?.reset();
    load();
    ctx.redraw();
  }

  /** Shows the range from the first to the last reading, which may have been imported. */
  async function showAll() {
    const asked = readings;
    // If the search fails, so does the chart, which then says why.
    const all = await storedSpan(ctx).catch(() => null);
    if (!ctx.signal.aborted && readings === asked) fix(all ?? spanOf({ ...range, name: '1h' }));
  }

  /** @param {string} name of a range */
  function choose(name) {
    if (name === ALL) return showAll();
    if (name !== FIXED) return change({ range: name });
    fix(readings.messages || range.name ? readings.span : spanOf({ ...range, name: '1h' }));
  }

  /** Corrects the live charts as soon as the messages are known, and again after a void or an undo. */
  async function correctLive() {
    if (corrected || !hasHistory || !live.loaded || !live.messages) return;
    corrected = true;
    await import('./device-reread.js')
      .then((m) => m.correct(live, ctx))
      .catch((e) => {
        live.error = new Error(
          `The charts may show readings from before a reread or a correction: ${e.message}`,
        );
      });
    ctx.redraw();
  }

  function heading() {
    const { timeField, measured, fields } = readings;
    const own = timeField && ['the ', h('code', {}, timeField), ' field'];
    const by = measured ? 'time of measurement' : own || 'arrival time';
    return h(
      'h2',
      {},
      'Telemetry ',
      fields.size > 0 && h('small', {}, 'plotted by ', by),
      h(
        'span',
        { class: 'end' },
        hasHistory && rangeSelect(range, choose),
        fields.size > 0 &&
          !ctx.module &&
          addToDashboard((offer) =>
            offer.telemetry(ctx.id, plots.names(readings).map(parse), ctx.types),
          ),
        h('a', { href: href('telemetry', '', { key: ctx.id }) }, 'View messages'),
      ),
    );
  }

  /** If the charts have named damaged files, a download skips them too, and names them again. */
  const skippedFiles = () => readings.warnings.some((w) => w.code === 'skippedFile');

  /** Says why there is no chart, and leads to the device's last messages. */
  function nothing() {
    if (readings.messages) return 'These messages have no numeric fields to chart.';
    const last = ctx.lastMessage();
    const words = range.name
      ? `No telemetry in this time range${skippedFiles() ? ' could be read' : ''}.`
      : 'This device has sent no telemetry recently.';
    if (!last && hasHistory && !range.name)
      return [`${words} `, h('button', { type: 'button', click: showAll }, 'Show older readings')];
    if (!last) return words;
    const click = () => change(fixed(last - 24 * HOUR, Math.min(last + HOUR, now() + 1000)));
    return [
      `${words} The last message arrived at ${when(last)}. `,
      hasHistory && h('button', { type: 'button', click }, 'Show the last messages'),
    ];
  }

  function notes() {
    const { warnings, truncated } = readings;
    const texts = [
      ...warnings,
      ...(download?.warnings ?? []).filter(
        (w) => w.code === 'skippedFile' || !warnings.some((other) => other.code === w.code),
      ),
    ].map((w) => sentence(withoutPaths(w.message)));
    if (truncated)
      texts.push(
        `Some fields cannot be charted, because the messages have too many fields or the names are too long.`,
      );
    return [...new Set(texts)].map((text) => h('p', { key: text, class: 'note' }, text));
  }

  function messages() {
    const { newest, messages: all, span } = readings;
    const item = (/** @type {import('./device-readings.js').Message} */ m) =>
      h(
        'li',
        {},
        time(m.measured ?? m.time),
        h(
          'code',
          {},
          m.corrected && h('small', {}, 'Voided or corrected. Sent as: '),
          m.encoding && h('small', {}, 'Binary, as Base64: '),
          m.text || '(empty)',
        ),
      );
    const list = h(
      'ul',
      { class: 'messages', tabindex: 0, 'aria-label': 'Newest messages' },
      newest.map(item),
    );
    /** @returns {import('./device-download.js').Selection} */
    const wanted = () => (range.name ? { ...spanOf(range), by: 'measured' } : span);
    return [
      h(
        'div',
        { class: 'bar newest' },
        h(
          'h3',
          {},
          newest.length < all
            ? `Newest ${newest.length} of ${count(all)} messages`
            : counted(all, 'message'),
        ),
        download?.controls(wanted, skippedFiles()),
      ),
      download?.problem(),
      // Without a chart, the messages are all that there is to see.
      readings.fields.size
        ? h(
            'details',
            { class: 'raw' },
            h('summary', {}, 'Show the messages as they were sent'),
            list,
          )
        : list,
    ];
  }

  function commandWords() {
    const from =
      range.name === FIXED ? [iso(range.from), '--to', iso(range.to)] : [range.name || '1h'];
    return [
      'history',
      operand(ctx.id),
      ...(ctx.module ? ['--module', ctx.module] : []),
      '--from',
      ...from,
      ...(range.name ? ['--by', 'measured'] : []),
    ];
  }

  load();
  loadActions().then(ctx.redraw, reportError);
  moving(ctx.signal, () => {
    plots.paint(readings);
    return 1000;
  });
  keys(ctx.signal, {
    t: ['View the device’s messages', () => go('telemetry', '', { key: ctx.id })],
  });
  return {
    /** When the newest message in the log arrived, or 0. */
    get lastArrival() {
      return ms(live.newest[0]?.time) || 0;
    },
    /** Takes an event of the device's latest records. @param {any} e */
    take(e) {
      live.error = e.error ? new Error(e.error.message) : null;
      if (e.end) live.loaded = true;
      const { module = '', kind } = e.headers ?? {};
      if (
        e.offset !== undefined &&
        module === ctx.module &&
        (kind || 'telemetry') === 'telemetry'
      ) {
        live.add(e);
        arrived();
      }
      if (e.end || e.error) ctx.redraw();
      timer ||= window.setTimeout(() => {
        timer = 0;
        ctx.redraw();
      }, 500);
    },
    corrections: () => corrections?.list(),
    draw() {
      if (readings === live) correctLive();
      const { error, loaded, fields } = readings;
      const charts = plots.draw(readings);
      plots.paint(readings);
      return h(
        'section',
        { class: 'sheet telemetry', 'aria-label': 'Telemetry' },
        heading(),
        range.name === FIXED && rangeForm(/** @type {any} */ (range), change),
        error
          ? problem(error, readings instanceof PastReadings ? readings.again : undefined)
          : null,
        notes(),
        !error && !loaded && waiting('Loading telemetry'),
        loaded && !fields.size && h('p', { class: 'empty' }, nothing()),
        charts,
        corrections &&
          fields.size > 0 &&
          range.name !== FIXED &&
          h(
            'p',
            { class: 'hint' },
            'To void readings, drag across a chart or choose a custom range.',
          ),
        readings.messages > 0 && messages(),
        range.name && eraser?.(),
        hasHistory && command(...commandWords()),
      );
    },
  };
}
