// The tags of a device at the top of its page. The twin's table edits them.

import { json } from '../base/format.js';
import { h } from '../base/nodes.js';
import { may } from '../base/rights.js';
import { label, leaves } from './devices-fields.js';

const SHOWN = 12;

/** @param {import('./device.js').Context} ctx @param {() => void} edit */
export function tagsSheet(ctx, edit) {
  // The page's title has the label.
  const tags = leaves(ctx.twin, ['tags']).filter(({ path }) => label(path) !== 'tags.label');
  const facts = tags
    .slice(0, SHOWN)
    .map(({ path, value }) => [
      h('dt', {}, label(path.slice(1))),
      h('dd', {}, typeof value === 'string' ? value.slice(0, 200) : json(value, { longest: 200 })),
    ]);

  const mayEdit = may('patch_twin') && !ctx.past && ctx.gone === null;
  const button = h('button', { type: 'button', click: edit }, 'Change tags');
  return h(
    'section',
    { class: 'sheet tags', 'aria-label': 'Tags' },
    h('h2', {}, 'Tags', mayEdit && h('span', { class: 'end' }, button)),
    tags.length ? h('dl', { class: 'facts' }, facts) : h('p', { class: 'empty' }, 'No tags.'),
    tags.length > SHOWN && h('p', { class: 'hint' }, 'The twin below has more tags.'),
  );
}
