// The graph of a pipeline's stages, as a table with one row for each stage. Rows flow from top to
// bottom. A stage's first input is in its own lane, and each further input joins from the right.

import { get, path } from '../base/api.js';
import { bytes, count, counted } from '../base/format.js';
import { h } from '../base/nodes.js';
import { command, operand, waiting } from '../base/parts.js';
import { pause, seen } from '../base/state.js';

/** @typedef {import('../api').PipelineStage} Stage */
/** @typedef {{ stage: Stage, lane: number, joins: boolean }} Placed joins: it ends a side branch */

/** Milliseconds between two requests. The rates are averages over a minute. */
const EVERY = 3000;
/** The most stages that are drawn. The command shows all of them. */
const SHOWN = 200;

/** Gives each stage its lane. @param {Stage[]} stages each after its inputs @returns {Placed[]} */
function place(stages) {
  const placed = stages.map((stage) => ({ stage, lane: 0, joins: false }));
  for (const { stage, lane } of [...placed].reverse()) {
    stage.inputs?.forEach((id, i) => {
      Object.assign(placed[id - 1], { lane: lane + Math.min(i, 1), joins: i > 0 });
    });
  }
  return placed;
}

/** The lines that pass a stage or touch it, and its dot. @param {Placed} placed */
function lines({ stage, lane, joins }) {
  const mark = (/** @type {string} */ kind, at = lane) =>
    h('i', { class: kind, style: { '--at': at } });
  return h(
    'span',
    { class: 'lanes', 'aria-hidden': 'true' },
    Array.from({ length: lane }, (_, at) => mark('passes', at)),
    stage.inputs && mark('enters'),
    stage.kind !== 'output' && mark(joins ? 'joins' : 'leaves'),
    mark(stage.figures?.state ? 'dot full' : 'dot'),
  );
}

/** @param {number | undefined} perSecond */
const rate = (perSecond) =>
  count(perSecond, (perSecond ?? 0) < 1 ? 2 : (perSecond ?? 0) < 100 ? 1 : 0);

/** @param {Placed} placed */
function row(placed) {
  const { id, title, inputs = [], details = [], figures } = placed.stage;
  const state = figures?.state;
  const facts =
    inputs.length > 1
      ? [{ name: 'inputs', text: `stages ${inputs.join(', ')}` }, ...details]
      : details;
  /** @param {string} label @param {number | undefined} perSecond @param {number | undefined} total */
  const flow = (label, perSecond, total) =>
    h(
      'td',
      { class: 'n', 'data-label': label, title: figures && `${count(total)} in total` },
      rate(perSecond),
    );
  return h(
    'tr',
    { key: id, style: { '--lane': placed.lane } },
    h(
      'td',
      {},
      lines(placed),
      h('small', {}, `${id} `),
      h('b', {}, title[0].toUpperCase() + title.slice(1)),
      facts.length > 0 &&
        h(
          'dl',
          {},
          facts.map((d) => [h('dt', {}, d.name), h('dd', { class: 'm' }, d.text)]),
        ),
    ),
    flow('In/s', figures?.rowsInPerSecond, figures?.rowsIn),
    flow('Out/s', figures?.rowsOutPerSecond, figures?.rowsOut),
    h(
      'td',
      { class: 'n', 'data-label': state && 'State' },
      state && [
        bytes(state.memoryBytes),
        state.spilledBytes > 0 && h('small', {}, `${bytes(state.spilledBytes)} on disk`),
        Boolean(state.keys) && h('small', {}, counted(state.keys, 'key')),
      ],
    ),
  );
}

/**
 * Returns the function that draws the graph of a pipeline. The first drawing starts to load it.
 * @param {{ name: string, signal: AbortSignal, changed: () => void }} options
 */
export function stages({ name, signal, changed }) {
  /** @type {import('../api').PipelineGraph | undefined} */
  let graph;
  let failed = '';
  /** @type {Promise<void> | undefined} */
  let loading;

  async function load() {
    for (;;) {
      if (document.hidden) await seen(signal);
      try {
        ({ graph } = await get(path`pipelines/${name}/explain`, { signal }));
        failed = '';
      } catch (e) {
        failed = `Cannot load the stages: ${e instanceof Error ? e.message : e}`;
      }
      signal.throwIfAborted();
      changed();
      await pause(EVERY, signal);
    }
  }

  /** @param {import('../api').PipelineGraph} all */
  const table = ({ stages: list, missingPartitions }) => [
    h(
      'table',
      { 'aria-label': 'Stages, each below its inputs' },
      h(
        'thead',
        {},
        h(
          'tr',
          {},
          h('th', {}, 'Stage'),
          ['Rows in/s', 'Rows out/s', 'State size'].map((text) => h('th', { class: 'n' }, text)),
        ),
      ),
      h('tbody', {}, place(list).slice(0, SHOWN).map(row)),
    ),
    list.length > SHOWN &&
      h(
        'p',
        { class: 'empty' },
        `Only the first ${SHOWN} of ${count(list.length)} stages are shown.`,
      ),
    Boolean(missingPartitions) &&
      h(
        'p',
        { class: 'empty late' },
        `The figures are incomplete, because ${counted(missingPartitions, 'partition')} did not report.`,
      ),
  ];

  return () => {
    loading ??= load().catch(() => {}); // It ends only when the user leaves the page.
    return h(
      'section',
      { class: 'sheet graph' },
      h(
        'h2',
        {},
        'Stages',
        h(
          'small',
          {},
          'Rates are averages over the last minute. A filled dot marks a stage that keeps state.',
        ),
      ),
      failed
        ? h('p', { class: 'empty bad' }, failed)
        : graph
          ? table(graph)
          : waiting('Loading the stages'),
      command('pipeline', 'explain', operand(name)),
    );
  };
}
