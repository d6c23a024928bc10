// The list of groups beside the chart, in which the user chooses the groups that get a line.
//
// Address: `find` filters the list, and `sort` orders it.

import { count, counted } from '../base/format.js';
import { deviceText } from '../base/labels.js';
import { h } from '../base/nodes.js';
import { MOST_LINES, NONE } from './result-choice.js';
import { inWords } from './result-names.js';
import { formatFor } from './result-numbers.js';

const orders = { name: 'By name', highest: 'Highest first', lowest: 'Lowest first' };

/** @param {string} group */
export const groupName = (group) => group || '(no value)';

/** Returns a function that assigns colours to the groups of a chart. A group keeps its colour while it is shown. */
export function palette() {
  /** @type {(string | undefined)[]} */
  let owners = [];
  return (/** @type {string[]} */ groups) => {
    owners = Array.from({ length: MOST_LINES }, (_, i) => groups.find((g) => g === owners[i]));
    for (const g of groups) if (!owners.includes(g)) owners[owners.indexOf(undefined)] = g;
    return new Map(groups.map((g) => [g, `var(--series-${owners.indexOf(g) + 1})`]));
  };
}

/**
 * @param {object} o
 * @param {import('../api').TopicSeries} o.series
 * @param {import('./result-choice.js').Choice} o.choice
 * @param {URLSearchParams} o.query
 * @param {Map<string, string>} o.colours of the groups that have a line
 * @param {(query: import('../base/address.js').Query) => void} o.change
 */
export function groupList({ series, choice, query, colours, change }) {
  const chosen = choice.groups.length ? choice.groups : [...colours.keys()];
  const choose = (/** @type {string[]} */ groups) =>
    change({ groups: groups.length ? JSON.stringify(groups) : null });
  const find = query.get('find') ?? '',
    counts = choice.value === NONE;
  const format = formatFor(
    series.groups.flatMap((g) => [g.min, g.max]),
    1,
  );

  /** @param {import('../api').TopicSeries['groups'][0]} g */
  function row(g) {
    const on = chosen.includes(g.group),
      name = groupName(choice.by === 'deviceId' ? deviceText(g.group) : g.group);
    // When all lines are taken, the group replaces the group that was chosen first.
    const toggle = () =>
      choose(
        on ? chosen.filter((other) => other !== g.group) : [...chosen, g.group].slice(-MOST_LINES),
      );
    return h(
      'tr',
      { key: `group ${g.group}` },
      h(
        'td',
        { class: 'name' },
        h(
          'div',
          {},
          h(
            'label',
            { title: name },
            h('input', {
              type: 'checkbox',
              checked: on,
              disabled: on && chosen.length === 1,
              change: toggle,
              style: { '--colour': colours.get(g.group) ?? 'var(--ink)' },
            }),
            name,
          ),
          h(
            'button',
            { type: 'button', 'aria-label': `Show only ${name}`, click: () => choose([g.group]) },
            'Only',
          ),
        ),
      ),
      (counts ? [count(g.count)] : [g.min, g.max].map(format)).map((text) =>
        h('td', { class: 'n' }, text),
      ),
    );
  }

  return h(
    'aside',
    { class: 'groups', 'aria-label': 'Groups' },
    h(
      'div',
      { class: 'bar' },
      h('input', {
        type: 'search',
        placeholder: 'Find a group',
        'aria-label': 'Find a group',
        value: find,
        input: (e) => change({ find: e.currentTarget.value }),
      }),
      h(
        'select',
        {
          'aria-label': 'Order of the groups',
          value: query.get('sort') ?? 'name',
          change: (e) => change({ sort: e.currentTarget.value }),
        },
        Object.entries(orders).map(([value, text]) => h('option', { value }, text)),
      ),
    ),
    h(
      'div',
      { class: 'list', tabindex: 0, role: 'region', 'aria-label': 'List of groups' },
      series.groups.length
        ? h(
            'table',
            {},
            h(
              'thead',
              {},
              h(
                'tr',
                {},
                h('th', { class: 'name' }, inWords(choice.by)),
                (counts ? ['Rows'] : ['Min', 'Max']).map((title) => h('th', { class: 'n' }, title)),
              ),
            ),
            h('tbody', {}, series.groups.map(row)),
          )
        : h(
            'p',
            { class: 'empty' },
            find ? `No group in this range contains “${find}”.` : 'This range has no groups.',
          ),
    ),
    h(
      'div',
      { class: 'bar' },
      h(
        'small',
        {},
        series.groups.length < series.groupCount && `${count(series.groups.length)} of `,
        series.moreGroups && 'the first ',
        counted(series.groupCount, 'group'),
      ),
      series.groups.length > 0 &&
        (find || query.has('sort')) &&
        h(
          'button',
          {
            type: 'button',
            click: () => choose(series.groups.slice(0, MOST_LINES).map((g) => g.group)),
          },
          `Chart top ${Math.min(series.groups.length, MOST_LINES)}`,
        ),
      choice.groups.length > 0 &&
        h(
          'button',
          { type: 'button', 'aria-label': 'Reset the chosen groups', click: () => choose([]) },
          'Reset',
        ),
    ),
  );
}
