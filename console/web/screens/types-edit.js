// The editor of a type's YAML, beside a preview. The tab keeps unsaved text, with the version that the
// text started from, so a reload loses nothing and still notices a change by somebody else.

import { go } from '../base/address.js';
import { Failure, call, get, path } from '../base/api.js';
import { editor } from '../base/editor.js';
import { h } from '../base/nodes.js';
import { command, confirm, manual, problem, said } from '../base/parts.js';
import { view } from '../base/state.js';
import { saveChecked } from './resource-edit.js';
import { askForType } from './types-form.js';
import { justSaved, remarks, sheet } from './types-parts.js';
import { previewOf, typePreview } from './types-preview.js';

const TEMPLATE = `name: thermostat
devices: "tags.model = 'th-200'"
fields:
  temperature: {type: number, unit: °C, label: Room temperature}
# Without drivers, each field comes from the JSON member of its name.
# drivers:
#   - when: "$twin.properties.reported.firmware = '1.0'"
#     select: {temperature: "(tempF - 32) / 1.8"}
#   - time: measuredAt
`;

/**
 * Returns the mark for an error in the YAML, or null for any other error. The node writes
 * "NAME.yaml:3: …", or "NAME.yaml: line 3: …" for a syntax error.
 * @param {unknown} error @param {string} yaml @returns {import('../base/editor.js').Mark | null}
 */
function markOf(error, yaml) {
  const place = /^[^\n]*?\.yaml:(?: line )?(?:(\d+):)? (.*)/s;
  const found = error instanceof Failure && error.status === 400 && place.exec(error.message);
  if (!found) return null;
  const line = Number(found[1]) || undefined;
  const text = yaml.split('\n')[(line ?? 0) - 1] ?? '';
  const column = text.length - text.trimStart().length + 1;
  return { line, column, length: [...text.trim()].length, message: found[2] };
}

/** @param {HTMLElement} page @param {string} name '' for a new type @param {AbortSignal} signal */
export async function editType(page, name, signal) {
  /** @type {{ yaml?: string, etag: string }} */
  const stored = name ? await get(path`types/${name}`, { signal }) : { yaml: TEMPLATE, etag: '' };
  const key = `gemello.type.${name}`;
  /** @type {typeof stored} */
  const start = JSON.parse(sessionStorage.getItem(key) ?? 'null') ?? stored;
  const state = {
    /** The version that a save replaces; '' if the save creates the type. */
    etag: start.etag,
    busy: false,
    error: /** @type {unknown} */ (null),
    /** What the user should check in a suggested type. */
    notes: /** @type {string[]} */ ([]),
  };
  const dirty = () => text.value !== stored.yaml;
  const text = editor({
    label: 'Definition of the type',
    yaml: true,
    value: start.yaml,
    signal,
    enter: () => act(save),
    change(yaml) {
      if (dirty()) sessionStorage.setItem(key, JSON.stringify({ yaml, etag: state.etag }));
      else sessionStorage.removeItem(key);
      preview.run(yaml);
      redraw();
    },
  });
  const preview = typePreview(signal, mark, () => redraw());

  /** Shows an error at its line, and reports whether it is an error in the YAML. @param {unknown} error */
  function mark(error) {
    const found = markOf(error, text.value);
    text.mark(found ? [found] : []);
    return found !== null;
  }

  /** @param {() => Promise<void>} action */
  async function act(action) {
    if (state.busy) return;
    Object.assign(state, { busy: true, error: null });
    redraw();
    try {
      await action();
    } catch (e) {
      if (markOf(e, text.value) && mark(e)) text.area.focus();
      else state.error = e;
    }
    state.busy = false;
    redraw();
  }

  /** Compiles the text, to learn its name and its devices. */
  const compile = () => previewOf(text.value, [], signal);

  /** Compiles only the name and the devices of a text whose fields are missing or wrong. @param {unknown} error of the whole text */
  function compileHead(error) {
    const head = text.value.match(/^(name|devices) *:.*(\n[ \t].*)*/gm) ?? [];
    const yaml = [...head, 'fields: {value: {type: number}}'].join('\n');
    return previewOf(yaml, [], signal).catch(() => Promise.reject(error));
  }

  /** Unlike setting the value, inserting can be undone with Ctrl+Z. @param {string} yaml */
  function replaceText(yaml) {
    text.area.select();
    text.insert(yaml);
  }

  async function save() {
    const yaml = text.value;
    const target = name || (await compile()).name;
    // The node gives a nameless type this name.
    if (!name && target === 'type' && !/\bname["']?\s*:\s*["']?type\b/.test(yaml))
      throw new Error('The type has no name. Add a line such as “name: thermostat”.');
    /** @type {Record<string, string>} */
    const headers = state.etag ? { 'if-match': `"${state.etag}"` } : { 'if-none-match': '*' };
    try {
      justSaved.set(
        target,
        await saveChecked('PUT', path`types/${target}`, { body: { yaml }, headers }),
      );
    } catch (e) {
      throw e instanceof Failure && e.status === 412 ? await conflict(target) : e;
    }
    said.set(`Saved the type ${target}`);
    leave(target);
  }

  /** Explains a failed precondition. The next save of an existing type then replaces the newer version. @param {string} target */
  async function conflict(target) {
    if (!name) return new Error(`A type named ${target} already exists. Choose another name.`);
    const current = await call('GET', path`types/${name}`, { signal, also: 404 });
    state.etag = current.etag ?? '';
    return new Error(
      state.etag
        ? 'Somebody else has changed this type while you were editing it. Save again to replace their version, or cancel to keep it.'
        : 'Somebody else has deleted this type while you were editing it. Save again to create it.',
    );
  }

  async function suggest() {
    const before = text.value;
    const compiled = await compile().catch((error) => compileHead(error));
    const query = { devices: compiled.devices, name: name || compiled.name };
    const { yaml, notes } = await get('type-suggestion', { query, signal });
    if (text.value !== before) return; // the user has gone on typing
    state.notes = notes ?? [];
    replaceText(yaml);
    said.set('Replaced the text with a suggestion. Ctrl+Z restores your text.');
  }

  async function cancel() {
    const question = { title: 'Discard your changes to this type?', action: 'Discard' };
    if (!dirty() || (await confirm(question))) leave(name);
  }

  /** @param {string} to the name of a type, or '' for the list */
  function leave(to) {
    sessionStorage.removeItem(key);
    if (!signal.aborted) go('types', to);
  }

  /** @param {string} words @param {() => unknown} click @param {string} [kind] */
  const button = (words, click, kind) =>
    h('button', { type: 'button', class: kind, 'aria-busy': state.busy, click }, words);

  const redraw = view(page, signal, () => [
    h(
      'div',
      { class: 'title' },
      name ? h('h1', { class: 'm' }, name) : h('h1', {}, 'New device type'),
      dirty() && h('span', {}, 'Not saved yet'),
      h(
        'span',
        { class: 'end' },
        button('Cancel', cancel),
        button('Save type', () => act(save), 'go'),
      ),
    ),
    state.error ? problem(state.error) : null,
    h(
      'div',
      { class: 'split' },
      h(
        'div',
        { class: 'stack' },
        sheet(
          'Definition',
          h('div', { class: 'body' }, text.node),
          h(
            'p',
            { class: 'note' },
            !name && [button('Fill in a form', () => askForType(signal, replaceText)), ' '],
            button('Suggest from recent messages', () => act(suggest)),
            ' A suggestion reads the messages of the devices that your text selects. ',
            manual('reference/device-types.md', 'View all settings of a type'),
          ),
          command('type', 'apply', '-f', `${name || 'TYPE'}.yaml`),
        ),
        remarks('Notes on the suggestion', state.notes),
        preview.form(),
      ),
      preview.results(),
    ),
  ]);
  preview.run(text.value, 0);
}
