// The list of fields below a query editor.

import { count, counted } from '../base/format.js';
import { h } from '../base/nodes.js';
import { twinSections } from './pipeline-fields.js';
import { typeOf } from './pipeline-recent.js';

/** How many fields the list shows. Completion knows all of them. */
const LISTED = 30;

/**
 * Returns the fields of each source, as buttons.
 * @param {ReturnType<typeof import('./pipeline-fields.js').fields>} known
 * @param {(text: string) => void} insert
 */
export const fieldList = ({ sources, recent, format }, insert) =>
  sources.map((name) => {
    const source = recent.of(name);
    if (!source) return null;
    const more = source.fields.length - LISTED;
    const buttons = (/** @type {import('./pipeline-recent.js').Field[]} */ all) =>
      h(
        'ul',
        {},
        all.slice(0, LISTED).map((f) =>
          h(
            'li',
            { key: f.name },
            h(
              'button',
              {
                type: 'button',
                title: 'Insert this field at the cursor',
                click: () => insert(f.name),
              },
              h('span', { class: 'm' }, f.name),
              ' ',
              h('small', {}, typeOf(f)),
            ),
          ),
        ),
      );
    return h(
      'div',
      { key: name, class: 'fields', role: 'group', 'aria-label': `Fields of ${name}` },
      h(
        'small',
        {},
        format().dialect
          ? `Columns of ${name}`
          : source.records
            ? `Fields in ${counted(source.records, 'recent record')} of ${name}`
            : `There are no recent records in ${name}, so its fields are unknown.`,
      ),
      buttons(source.fields),
      more > 0 &&
        h(
          'small',
          {},
          `${source.truncated ? 'At least ' : ''}${count(more)} more ${more === 1 ? 'field is' : 'fields are'} not listed. Start typing a name to get suggestions.`,
        ),
      source.builtins.length > 0 &&
        h('details', {}, h('summary', {}, 'Built-in fields'), buttons(source.builtins)),
      name === 'devices' &&
        !format().dialect &&
        h(
          'details',
          {},
          h('summary', {}, 'Tags and twin fields'),
          h(
            'ul',
            {},
            twinSections.map((text) =>
              h(
                'li',
                { key: text },
                h(
                  'button',
                  {
                    type: 'button',
                    class: 'm',
                    title: 'Insert this prefix, then type the name of the field',
                    click: () => insert(text),
                  },
                  text,
                ),
              ),
            ),
          ),
        ),
    );
  });
