// A form for a simple type, whose fields are members of JSON messages. It writes the YAML for the editor.

import { draw, h, keep } from '../base/nodes.js';
import { onceAFrame } from '../base/state.js';
import { tagPicker } from './form-tags.js';
import { formField } from './shared-field.js';

/** @typedef {{ name: string, type: string, unit: string, label: string }} Field */

const KINDS = { number: 'Number', integer: 'Whole number', boolean: 'On or off', text: 'Text' };

/** @returns {Field} */
const newField = () => ({ name: '', type: 'number', unit: '', label: '' });

/** JSON's strings are valid in YAML. @param {string} text */
const quoted = (text) => JSON.stringify(text.trim());

/** @param {Field} field */
function lineOf({ name, type, unit, label }) {
  const texts = Object.entries({ unit, label }).filter(([, text]) => text.trim());
  const settings = [`type: ${type}`, ...texts.map(([key, text]) => `${key}: ${quoted(text)}`)];
  return `  ${quoted(name)}: {${settings.join(', ')}}\n`;
}

/** Opens the form. @param {AbortSignal} page @param {(yaml: string) => void} done */
export function askForType(page, done) {
  const closed = new AbortController();
  const signal = AbortSignal.any([closed.signal, page]);
  const draft = { name: '', devices: '' };
  const fields = [newField()];

  const title = 'Describe a type';
  const box = keep(() => h('dialog', { class: 'type-form', 'aria-label': title, close }));
  const changed = onceAFrame(signal, () => draw(box, form));
  const byTag = tagPicker(signal, changed);

  function close() {
    closed.abort();
    box.remove();
  }

  /** @param {Event} e */
  function submit(e) {
    e.preventDefault();
    box.close();

    const lines = fields.filter((f) => f.name.trim()).map(lineOf);
    const head = `name: ${quoted(draft.name)}\ndevices: ${quoted(draft.devices)}\n`;
    done(`${head}fields:\n${lines.join('')}`);
  }

  /** @param {string} condition */
  function pick(condition) {
    draft.devices = condition;
    changed();
  }

  function addField() {
    fields.push(newField());
    changed();
  }

  /** @param {Field} field @param {number} i */
  function row(field, i) {
    const name = { required: i === 0, placeholder: 'energy' };
    return h(
      'div',
      { class: 'columns', role: 'group', 'aria-label': `Field ${i + 1}` },
      formField(field, 'name', { label: 'Field or column', changed }, name),
      formField(field, 'type', { label: 'Kind', options: KINDS, changed }),
      formField(field, 'unit', { label: 'Unit', changed }, { placeholder: 'kWh' }),
      formField(field, 'label', { label: 'Label', changed }, { placeholder: 'Energy' }),
    );
  }

  const condition = { required: true, class: 'm', placeholder: "tags.kind = 'meter'" };
  const form = () =>
    h(
      'form',
      { submit },
      h('h2', {}, title),
      formField(draft, 'name', { label: 'Name', changed }, { required: true }),
      h(
        'div',
        { class: 'columns' },
        byTag(draft.devices, pick),
        formField(draft, 'devices', { label: 'Devices', changed }, condition),
      ),
      fields.map(row),
      h('small', {}, 'Put the main field first. A meter’s counter is a number.'),
      h('div', {}, h('button', { type: 'button', click: addField }, 'Add a field')),
      h(
        'div',
        { class: 'end' },
        h('button', { type: 'button', click: () => box.close() }, 'Cancel'),
        h('button', { type: 'submit', class: 'go' }, 'Write the definition'),
      ),
    );

  draw(box, form);
  document.body.append(box);
  box.showModal();
  page.addEventListener('abort', () => box.close(), { once: true });
}
