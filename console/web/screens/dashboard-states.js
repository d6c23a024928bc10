// A timeline of states: one strip for each series. A state lasts until the next reading.

import { duration, when } from '../base/format.js';
import { h } from '../base/nodes.js';
import { seriesName } from './dashboard-series.js';
import { stateWord, stretches, windowNote } from './dashboard-stretches.js';
import { timeTicks } from './result-axes.js';
import { MOST_LINES } from './result-choice.js';
import { doubtLegend, doubtMarks } from './result-doubts.js';

/** @type {import('./dashboard-panel.js').Body} */
export function stateTimeline(panel, result, axis) {
  const { series = [], states = [] } = result;
  const atRest = (/** @type {string} */ state) => /^(false|off|closed|0)$/i.test(state);
  // The node numbers the states as they occur, so their places change as the range moves.
  const sorted = states.toSorted(),
    active = sorted.filter((state) => !atRest(state));
  const colour = (/** @type {string | undefined} */ state) =>
    state === undefined
      ? 'var(--ink)'
      : atRest(state)
        ? 'var(--rest)'
        : `var(--series-${(active.indexOf(state) % MOST_LINES) + 1})`;
  const word = (/** @type {number | null} */ state) =>
    state === null ? 'Unknown' : stateWord(states[state]);
  const percent = (/** @type {number} */ length) => `${(100 * length) / (axis.to - axis.from)}%`;
  const strips = series.map(({ name, values, unknown }) => ({
    name,
    all: stretches(result, values, axis, unknown),
  }));

  /** @param {import('./dashboard-stretches.js').Stretch} stretch */
  const tell = ({ state, from, to }) =>
    from === axis.from
      ? `${word(state)} until ${when(to)}`
      : `${word(state)} from ${when(from)}, for ${duration(to - from)}`;

  /** @param {(typeof strips)[0]} line */
  function strip({ name, all }) {
    const text = seriesName(
      panel,
      name,
      series.map((s) => s.name),
    );
    return h(
      'li',
      { key: name },
      h('span', { title: text }, text),
      h(
        'div',
        { class: 'strip', role: 'img', 'aria-label': all.slice(-5).map(tell).join('; ') },
        all.map((one) =>
          h('i', {
            title: tell(one),
            class: one.state === null ? 'unknown-state' : null,
            style: {
              left: percent(one.from - axis.from),
              width: percent(one.to - one.from),
              '--colour': one.state === null ? 'none' : colour(states[one.state]),
            },
          }),
        ),
        doubtMarks(result.doubts, axis),
      ),
      h('b', {}, word(all[all.length - 1].state)),
    );
  }

  return h(
    'div',
    {
      class: 'states scrolling',
      tabindex: 0,
      role: 'group',
      'aria-label': `Content of ${panel.title ?? 'the panel'}`,
    },
    h(
      'ul',
      { class: 'strips' },
      strips.map(strip),
      h(
        'li',
        { class: 'times', 'aria-hidden': 'true' },
        h(
          'div',
          {},
          timeTicks(axis.from, axis.to, 3).map(({ at, label }) =>
            h('small', { style: { left: percent(at - axis.from) } }, label),
          ),
        ),
      ),
    ),
    h(
      'ul',
      { class: 'swatches', 'aria-label': 'Legend' },
      sorted.map((state) => h('li', { style: { '--colour': colour(state) } }, stateWord(state))),
      strips.some(({ all }) => all.some((one) => one.state === null)) &&
        h('li', { class: 'unknown-state' }, 'Unknown'),
      doubtLegend(result.doubts, axis),
      windowNote(result) && h('li', { class: 'rounded' }, windowNote(result)),
    ),
  );
}
