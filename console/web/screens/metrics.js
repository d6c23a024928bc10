// Metrics of the last two days, from the node itself: no Prometheus is needed to see since when something is as it is.

import { amend } from '../base/address.js';
import { get, now } from '../base/api.js';
import { chart } from '../base/chart.js';
import { count, iso, ms, span } from '../base/format.js';
import { h } from '../base/nodes.js';
import { command, problem, waiting } from '../base/parts.js';
import { view } from '../base/state.js';
import { repeat } from './shared-repeat.js';

/** @typedef {import('../api').MetricsOverTime} Metrics */
/** @typedef {{ name: string, title: string, unit: string, per?: number, decimals?: number, tone?: 'amber' | 'red', high?: number, sum?: boolean }} Panel
 *  per: a unit in what the node tells; sum: the figure above is that of all pipelines, not the largest; high: the axis reaches at least so far */

const MIB = 2 ** 20;
/** @type {Panel[]} */
const panels = [
  { name: 'messages', title: 'Messages received', unit: 'per second', decimals: 1 },
  { name: 'connections', title: 'MQTT connections', unit: '' },
  { name: 'rows', title: 'Result rows', unit: 'per second', decimals: 1, sum: true },
  { name: 'late', title: 'Late records', unit: 'per second', decimals: 2, tone: 'amber', sum: true },
  { name: 'dead_letters', title: 'Dead letters', unit: 'per second', decimals: 2, tone: 'red', sum: true },
  { name: 'lag', title: 'Watermark delay of all query stages', unit: 's', decimals: 1 },
  { name: 'cpu', title: 'CPU', unit: 'cores', decimals: 2, high: 0.1 },
  { name: 'memory', title: 'Memory', unit: 'MiB', per: MIB },
  { name: 'disk', title: 'Disk', unit: 'MiB', per: MIB, decimals: 1 },
];
const spans = { '15m': '15 minutes', '2h': '2 hours', '12h': '12 hours', '48h': '2 days' };

/** @param {HTMLElement} page @param {import('../base/address.js').Place} place @param {AbortSignal} signal */
export function open(page, place, signal) {
  const state = { span: Object.hasOwn(spans, place.query.get('span') ?? '') ? String(place.query.get('span')) : '15m', pipeline: place.query.get('pipeline') ?? '', error: /** @type {unknown} */ (null), step: 0 };
  /** Points of each series by the panel and the pipeline. @type {Map<string, Map<string, [number, number | null][]>>} */
  let all = new Map();
  const plots = panels.map((p) => chart({ label: p.unit ? `${p.title}, ${p.unit}` : p.title, decimals: p.decimals ?? 0, height: 132, signal }));
  /** The figure that is looked at alone, with its chart. @type {{ panel: Panel, chart: ReturnType<typeof chart>, end: AbortController } | null} */
  let large = null;
  let reading = new AbortController();

  const redraw = view(page, signal, () => {
    const pipelines = [...all.get('rows')?.keys() ?? []];
    return h('section', { class: 'sheet', 'aria-label': 'Metrics' },
      h('div', { class: 'bar' },
        h('span', { role: 'group', 'aria-label': 'Time range' }, Object.entries(spans).map(([s, words]) => h('button', { key: s, type: 'button', class: 'pick', 'aria-pressed': s === state.span, click: () => { state.span = s; amend({ span: s }); read(); } }, words))),
        pipelines.length > 1 && h('select', { 'aria-label': 'Pipeline', value: state.pipeline, change: (e) => { state.pipeline = e.currentTarget.value; amend({ pipeline: state.pipeline }); show(); } },
          h('option', { value: '' }, 'All pipelines'), pipelines.map((p) => h('option', { value: p }, p))),
        state.step > 0 && h('small', {}, 'Metrics of this node', state.step < 60_000 ? ', one value every 5 seconds' : ', one value per minute')),
      state.error ? problem(state.error) : null,
      large && h('div', { key: large.panel.name, class: 'large' }, large.chart.node),
      !all.size ? !state.error && waiting('Loading metrics') : h('div', { class: 'panels' }, panels.map((p, i) => {
        const last = latest(p);
        return h('div', { key: p.name, class: 'panel' },
          h('div', { class: 'caption' }, h('button', { type: 'button', class: 'link', title: 'Show or hide a larger chart', 'aria-pressed': large?.panel === p, click: () => choose(large?.panel === p ? null : p) }, p.title), h('span', { class: p.tone && last ? (p.tone === 'red' ? 'bad' : 'late') : '' }, count(last, p.decimals ?? 0), p.unit && h('small', {}, ` ${p.unit}`))), plots[i].node);
      })),
      command('metrics', large?.panel.name ?? 'messages', '--since', state.span));
  });

  /** The newest value, of all pipelines together or of the chosen one. @param {Panel} p */
  function latest(p) {
    const values = [...all.get(p.name) ?? []].filter(([name]) => !state.pipeline || !name || name === state.pipeline).flatMap(([, points]) => points.findLast(([, v]) => v !== null)?.[1] ?? []);
    return values.length ? values.reduce((a, b) => (p.sum ? a + b : Math.max(a, b))) : null;
  }

  /** @param {Panel | null} panel */
  function choose(panel) {
    large?.end.abort();
    const end = new AbortController();
    large = panel && { panel, end, chart: chart({ label: panel.title, unit: panel.unit, decimals: panel.decimals ?? 0, height: 280, signal: AbortSignal.any([signal, end.signal]) }) };
    amend({ figure: panel?.name });
    show();
  }

  function show() {
    const to = now(), from = to - span(state.span);
    panels.forEach((p, i) => {
      // Nothing is coloured while all is well.
      const series = [...all.get(p.name) ?? []].map(([name, points]) => ({ name, points, chosen: name !== '' && name === state.pipeline, tone: points.some(([, v]) => v) ? p.tone : undefined }));
      // Of many pipelines those that do most are drawn.
      const most = (/** @type {[number, number | null][]} */ points) => points.reduce((n, [, v]) => n + (v ?? 0), 0);
      if (series.length > 5) series.sort((a, b) => most(b.points) - most(a.points));
      const picture = { from, to, gap: 2.5 * state.step, low: 0, high: p.high ?? 1, series };
      plots[i].show(picture);
      if (large?.panel === p) large.chart.show(picture);
    });
    redraw();
  }

  /** Puts newer values behind those that there are. @param {Metrics} m */
  function take(m) {
    const from = ms(m.from), step = state.step = span(m.step), oldest = now() - span(state.span) - step;
    for (const { name, labels, values } of m.series) {
      const per = panels.find((p) => p.name === name)?.per ?? 1, of = all.get(name) ?? new Map();
      all.set(name, of);
      const one = labels.pipeline ?? '', before = (of.get(one) ?? []).filter((/** @type {[number, number | null]} */ [t]) => t < from && t > oldest);
      of.set(one, [...before, ...values.map((v, i) => [from + i * step, v === null ? null : v / per])]);
    }
  }

  function read() {
    reading.abort();
    reading = new AbortController();
    const mine = AbortSignal.any([reading.signal, signal]);
    all = new Map();
    state.step = 0;
    let since = now() - span(state.span);
    redraw();
    repeat(mine, async () => {
      const began = now(), query = new URLSearchParams(panels.map((p) => ['name', p.name]));
      query.set('since', iso(since));
      if (state.step) query.set('step', `${state.step / 1000}s`);
      take(await get(`metrics?${query}`, { signal: mine }));
      since = began - 2 * state.step; // the last ones may not have been whole
    }, ({ error }) => {
      state.error = error;
      show();
    }, 5000);
  }
  choose(panels.find((p) => p.name === place.query.get('figure')) ?? null);
  read();
}
