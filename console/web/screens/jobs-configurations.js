// Configurations: what stays in force on all devices that match, beside the jobs, which end.

import { amend } from '../base/address.js';
import { call, get, path } from '../base/api.js';
import { count, counted, json } from '../base/format.js';
import { h, keep } from '../base/nodes.js';
import { command, confirm, empty, operand, problem, said, time, waiting } from '../base/parts.js';
import { may } from '../base/rights.js';
import { view } from '../base/state.js';
import { repeat } from './shared-repeat.js';

/** @typedef {import('../api').Configuration} Configuration */

const MOST = 200;

/** Reached and meant. @param {Configuration} c */
const counts = (c) => [c.systemMetrics.results.appliedCount ?? 0, c.systemMetrics.results.targetedCount ?? 0];

/** @param {import('../base/address.js').Place} place @param {AbortSignal} signal */
export function configurations(place, signal) {
  const node = keep(() => h('div', { class: 'stack' }));
  const state = {
    all: /** @type {Configuration[] | null} */ (null), error: /** @type {unknown} */ (null),
    chosen: place.query.get('configuration') ?? '', one: /** @type {Configuration | null} */ (null), oneError: /** @type {unknown} */ (null),
  };
  const redraw = view(node, signal, () => {
    const { all, error, chosen } = state;
    return [
      h('section', { class: 'sheet', 'aria-label': 'Configurations' },
        h('h2', {}, 'Configurations ', h('small', {}, 'Counts show how many targeted devices have each configuration.')),
        error ? problem(error) : null,
        !all ? !error && waiting('Loading configurations') : !all.length
          ? !may('put_configuration') ? empty('There are no configurations yet.') : empty('There are no configurations yet. A configuration sets desired properties on every device that matches a condition, including devices that match later. Click CLI for a command that creates a configuration.', 'configuration', 'create', 'net-a', '--target', "tags.site = 'a'", '--desired', '{"rate":5}')
          : h('table', {}, h('tbody', {}, all.slice(0, MOST).map((c) => {
            const [applied, targeted] = counts(c);
            return h('tr', { key: c.id }, h('td', { class: 'm cut' }, h('button', { type: 'button', class: 'pick', 'aria-pressed': c.id === chosen, click: () => choose(c.id === chosen ? '' : c.id) }, c.id)),
              h('td', { class: applied < targeted ? 'n late' : 'n', title: applied < targeted ? 'Some targeted devices do not have this configuration, because it would exceed a limit or a higher-priority configuration overrides it' : '' }, `${count(applied)} of ${count(targeted)}`));
          }))),
        all && all.length > MOST && h('p', { class: 'empty' }, `and ${count(all.length - MOST)} more`),
        command('configuration', 'list')),
      chosen && detail(),
    ];
  });

  function detail() {
    const { one, oneError, chosen } = state;
    return h('section', { class: 'sheet', key: 'one' },
      h('h2', { class: 'm' }, chosen, h('span', { class: 'end' }, one && may('delete_configuration') && h('button', { type: 'button', click: remove }, 'Delete'))),
      oneError ? problem(oneError) : !one ? waiting('Loading the configuration') : [
        h('dl', { class: 'facts' },
          h('dt', {}, 'Target condition'), h('dd', { class: 'm' }, one.targetCondition || 'none'),
          h('dt', {}, 'Priority'), h('dd', {}, one.priority),
          h('dt', {}, 'Last updated'), h('dd', {}, time(one.lastUpdatedTimeUtc)),
          Object.entries(one.metrics.queries).map(([name, query]) => [h('dt', { title: query }, name), h('dd', {}, count(one.metrics.results[name]))])),
        h('pre', {}, json(one.content, { indent: 2 }))],
      command('configuration', 'show', operand(chosen)));
  }

  /** @param {string} id */
  async function choose(id) {
    Object.assign(state, { chosen: id, one: null, oneError: null });
    amend({ configuration: id });
    redraw();
    if (!id) return;
    try {
      const one = await get(path`configurations/${id}`, { signal });
      if (state.chosen === id) state.one = one;
    } catch (e) {
      if (state.chosen === id) state.oneError = e;
    }
    redraw();
  }

  async function remove() {
    const id = state.chosen, one = state.one;
    if (!one || !await confirm({ title: `Delete configuration ${id}?`, words: `The desired properties that this configuration has set are removed from ${counted(counts(one)[0], 'twin')}.`, type: id, action: 'Delete', command: ['configuration', 'delete', operand(id)] })) return;
    try {
      await call('DELETE', path`configurations/${id}`, { headers: { 'if-match': `"${one.etag}"` } });
      said.set(`Deleted ${id}`);
      choose('');
      again();
    } catch (e) {
      state.oneError = e;
      redraw();
    }
  }

  const again = repeat(signal, () => get('configurations', { signal }), ({ value, error }) => {
    state.all = value ?? null;
    state.error = error;
    redraw();
  }, 5000);
  if (state.chosen) choose(state.chosen);
  return node;
}
