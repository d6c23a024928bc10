// Draws a TopicTree as an ARIA tree. Only the rows in sight are nodes, and the tree itself keeps the
// focus. The arrow keys, Home and End move the selection, and Enter opens or closes a branch.

import { clock, counted } from '../base/format.js';
import { draw, h, keep } from '../base/nodes.js';
import { onceAFrame } from '../base/state.js';
import { preview } from './mqtt-payload.js';

/** @typedef {import('./mqtt-model.js').Branch} Branch */

/** The height of a row in pixels, as in mqtt.css. */
const ROW = 28;

/**
 * @param {object} o
 * @param {AbortSignal} o.signal
 * @param {() => import('./mqtt-model.js').TopicTree} o.tree
 * @param {() => Branch | undefined} o.chosen
 * @param {(branch: Branch) => void} o.choose
 */
export function treeView({ signal, tree, chosen, choose }) {
  const [body, node] = keep(() => {
    const rows = h('div', { role: 'none' });
    const attributes = { class: 'tree', role: 'tree', 'aria-label': 'MQTT topics', tabindex: 0 };
    return [rows, h('div', { ...attributes, keydown: press, scroll: () => redraw() }, rows)];
  });
  /** Whether the next drawing scrolls to the selection. */
  let seek = false;

  function paint() {
    const rows = tree().rows();
    const selected = chosen();
    const at = selected ? rows.indexOf(selected) : -1;
    body.style.height = `${rows.length * ROW}px`;
    if (seek && at >= 0 && node.clientHeight) {
      const lowest = (at + 1) * ROW - node.clientHeight;
      node.scrollTop = Math.min(at * ROW, Math.max(node.scrollTop, lowest));
      seek = false;
    }
    const first = Math.max(0, Math.floor(node.scrollTop / ROW) - 6);
    const end = Math.min(rows.length, Math.ceil((node.scrollTop + node.clientHeight) / ROW) + 6);
    const shown = Array.from({ length: Math.max(0, end - first) }, (_, i) => first + i);
    // A screen reader needs the selected row even if it is out of sight.
    if (at >= end) shown.push(at);
    else if (at >= 0 && at < first) shown.unshift(at);
    draw(body, () => shown.map((i) => row(rows[i], i, i === at)));
    if (selected && at >= 0) node.setAttribute('aria-activedescendant', `branch-${selected.id}`);
    else node.removeAttribute('aria-activedescendant');
  }
  const redraw = onceAFrame(signal, paint);

  /** @param {Branch} branch @param {number} index @param {boolean} selected */
  function row(branch, index, selected) {
    const { message, children } = branch;
    /** @param {MouseEvent} e */
    const click = (e) => {
      // A click on a topic shows its message. Only the arrow folds the topics below such a topic.
      if (!message || /** @type {Element} */ (e.target).matches('.fold')) toggle(branch);
      select(branch);
    };
    return h(
      'div',
      {
        key: branch.id,
        id: `branch-${branch.id}`,
        role: 'treeitem',
        'aria-level': branch.level,
        'aria-posinset': branch.position,
        'aria-setsize': branch.parent?.children.length,
        'aria-expanded': children.length ? tree().isOpen(branch) : null,
        'aria-selected': selected,
        style: { top: `${index * ROW}px`, '--level': Math.min(branch.level, 10) },
        click,
      },
      h('span', { class: 'fold', 'aria-hidden': 'true' }),
      h('span', { class: 'name' }, branch.name || h('i', {}, '(empty level)')),
      children.length > 0 && h('small', {}, counted(branch.below, 'topic')),
      h('span', { class: 'value' }, message && preview(message)),
      branch.retained && h('small', {}, 'retained'),
      message && h('small', { class: 'at' }, clock(message.time)),
    );
  }

  /** @param {Branch} branch */
  function toggle(branch) {
    if (branch.children.length) tree().setOpen(branch, !tree().isOpen(branch));
    redraw();
  }

  /** @param {Branch | null | undefined} branch */
  function select(branch) {
    if (!branch?.level) return;
    choose(branch);
    showChosen();
  }

  function showChosen() {
    seek = true;
    redraw();
  }

  /** @param {KeyboardEvent} e */
  function press(e) {
    if (e.altKey || e.ctrlKey || e.metaKey) return;
    const rows = tree().rows();
    const branch = chosen();
    const at = branch ? rows.indexOf(branch) : -1;
    const page = Math.max(1, Math.floor(node.clientHeight / ROW) - 1);
    /** @type {Record<string, number | undefined>} */
    const steps = {
      ArrowDown: 1,
      ArrowUp: -1,
      PageDown: page,
      PageUp: -page,
      Home: -Infinity,
      End: Infinity,
    };
    const step = steps[e.key];
    if (step) select(rows[Math.max(0, Math.min(at + step, rows.length - 1))]);
    else if (!branch) return;
    else if (e.key === 'Enter' || e.key === ' ') toggle(branch);
    else if (e.key === 'ArrowRight' && tree().isOpen(branch)) select(rows[at + 1]);
    else if (e.key === 'ArrowLeft' && !tree().isOpen(branch)) select(branch.parent);
    else if (e.key === 'ArrowRight' || e.key === 'ArrowLeft') toggle(branch);
    else return;
    e.preventDefault();
  }

  const size = new ResizeObserver(redraw);
  size.observe(node);
  signal.addEventListener('abort', () => size.disconnect(), { once: true });
  return { node, redraw, showChosen };
}
