// The section with the live tree of topics, the selected topic, and the form to publish.

import { amend } from '../base/address.js';
import { count, counted } from '../base/format.js';
import { h } from '../base/nodes.js';
import { command, empty, operand, problem, waiting } from '../base/parts.js';
import { may } from '../base/rights.js';
import { feed } from './mqtt-feed.js';
import { messagePanel } from './mqtt-message.js';
import { TopicTree } from './mqtt-model.js';
import { publishForm } from './mqtt-publish.js';
import { treeView } from './mqtt-tree.js';

/** @param {import('./mqtt.js').Context} ctx */
export function topicsSection(ctx) {
  const state = {
    tree: new TopicTree(),
    filter: ctx.query.get('filter') ?? '',
    topic: ctx.query.get('topic'),
    loaded: false,
    error: /** @type {unknown} */ (null),
  };
  let feeding = new AbortController();
  const chosen = () => (state.topic === null ? undefined : state.tree.find(state.topic));
  const list = treeView({
    signal: ctx.signal,
    tree: () => state.tree,
    chosen,
    choose({ topic }) {
      state.topic = topic;
      amend({ topic });
      ctx.redraw();
    },
  });
  const form = publishForm(ctx);
  const panel = messagePanel(ctx, form.address);

  function start() {
    feeding.abort();
    feeding = new AbortController();
    const signal = AbortSignal.any([ctx.signal, feeding.signal]);
    Object.assign(state, { tree: new TopicTree(), loaded: false, error: null });
    feed(state.tree, state.filter, signal, changed).catch((e) => {
      if (!signal.aborted) state.error = e;
      ctx.redraw();
    });
    ctx.redraw();
  }

  function changed() {
    const first = !state.loaded && chosen();
    if (first) {
      state.tree.reveal(first);
      list.showChosen();
    }
    state.loaded = true;
    list.redraw();
    ctx.redraw();
  }

  /** @param {any} e */
  function applyFilter(e) {
    e.preventDefault();
    state.filter = e.currentTarget.elements.filter.value;
    amend({ filter: state.filter });
    start();
  }

  /** @param {string} text @param {boolean} open */
  const foldAll = (text, open) =>
    h(
      'button',
      {
        type: 'button',
        click() {
          state.tree.setAllOpen(open);
          list.redraw();
        },
      },
      text,
    );

  const bar = () =>
    h(
      'form',
      { class: 'finder', submit: applyFilter },
      h('input', {
        name: 'filter',
        value: state.filter,
        'aria-label': 'Filter by topic',
        placeholder: 'Topic filter, such as tele/+/STATE',
        autocomplete: 'off',
        spellcheck: 'false',
      }),
      h('button', { type: 'submit' }, 'Filter'),
      state.tree.size > 0 && [
        foldAll('Expand all', true),
        foldAll('Collapse all', false),
        h('small', {}, counted(state.tree.size, 'topic')),
      ],
    );

  function nothing() {
    if (state.filter) {
      return empty(
        `No retained or recent message matches ${state.filter}. To include the topics below a level, end the filter with /#.`,
      );
    }
    return empty(
      may('list_mqtt_clients')
        ? 'There are no retained or recent messages. A topic appears here as soon as a client publishes to it.'
        : 'There are no retained or recent messages that you may read. An admin can give you topics with a rule.',
    );
  }

  start();
  return () =>
    h(
      'div',
      { class: 'split' },
      h(
        'section',
        { class: 'sheet', 'aria-label': 'Topics' },
        bar(),
        state.error ? problem(state.error, start) : !state.loaded && waiting('Loading topics'),
        state.tree.full &&
          h(
            'p',
            { class: 'empty late' },
            `The tree shows only ${count(state.tree.size)} topics. Use a filter to see the others.`,
          ),
        state.loaded && (state.tree.size ? list.node : nothing()),
        command('mqtt', 'topics', ...(state.filter ? [operand(state.filter)] : []), '--follow'),
      ),
      h(
        'div',
        { class: 'stack' },
        state.tree.size > 0 && panel(chosen()),
        may('publish_mqtt') && form.draw(),
      ),
    );
}
