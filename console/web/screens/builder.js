// The controls that edit a dashboard. The page asks for each of them at its place.

import { amend } from '../base/address.js';
import { get } from '../base/api.js';
import { sentence } from '../base/editor.js';
import { keys } from '../base/keys.js';
import { h } from '../base/nodes.js';
import { problem, said } from '../base/parts.js';
import { arranging } from './builder-arrange.js';
import { draftOf, shelf } from './builder-draft.js';
import { sources } from './builder-sources.js';
import { changeDashboard } from './dashboard-store.js';

/** @typedef {import('../api').DashboardPanel} Panel */
/** @typedef {import('./dashboard-store.js').Edit} Edit */
/**
 * What the dialogs need. They get `sources` from here, because the script of each would have its own copy.
 * @typedef {{ page: import('./dashboard.js').Context, sources: typeof sources, save: (edit: Edit) => Promise<void> }} Editing
 */

/** @param {import('./dashboard.js').Context} page */
export function builder(page) {
  const state = {
    /** Why the last edit outside a dialog was not saved. */
    error: /** @type {unknown} */ (null),
    removed: /** @type {{ panel: Panel, index: number } | null} */ (null),
  };
  /** Edits are saved one after the other. @type {Promise<unknown>} */
  let queue = Promise.resolve();
  /** @type {Editing} */
  const editing = {
    page,
    sources,
    save(edit) {
      const saved = queue.then(async () => page.take(await changeDashboard(page.name, edit)));
      queue = saved.catch(() => {});
      return saved;
    },
  };

  /** Saves an edit, and says that it is done. @param {string} done @param {Edit} edit */
  async function apply(done, edit) {
    try {
      await editing.save(edit);
      state.error = null;
      said.set(done);
    } catch (e) {
      state.error = e;
    }
    page.redraw();
    return !state.error;
  }

  /** @param {Panel} panel */
  async function remove(panel) {
    const index = page.dashboard.panels.indexOf(panel);
    const done = await apply(`Removed ${panel.title ?? 'the panel'}`, (d) => {
      d.panels = d.panels.filter((p) => p.id !== panel.id);
    });
    if (!done) return;
    state.removed = { panel, index };
    requestAnimationFrame(() => document.getElementById('undo-removal')?.focus());
  }

  /** @param {NonNullable<typeof state.removed>} removed */
  async function restore({ panel, index }) {
    const done = await apply('Restored the panel', (d) => {
      if (!d.panels.some((p) => p.id === panel.id)) d.panels.splice(index, 0, panel);
    });
    if (done) state.removed = null;
  }

  const isOn = () => page.query.get('do') === 'edit';
  function toggle() {
    amend({ do: isOn() ? null : 'edit' });
    state.removed = null;
    page.redraw();
  }

  /** Opens a dialog, whose script is loaded first. @param {() => Promise<void>} open */
  async function opening(open) {
    try {
      await open();
    } catch (e) {
      state.error = e;
      page.redraw();
    }
  }
  const isFree = () => !page.signal.aborted && !document.querySelector('dialog.dashboard-form');

  /** @param {import('./builder-draft.js').Draft} draft @param {boolean} dirty the draft has changes */
  const edit = (draft, dirty) =>
    opening(async () => {
      const [{ openEditor }, { mapEditor }] = await Promise.all([
        import('./builder-panel.js'),
        import('./builder-map.js'),
      ]);
      if (!page.signal.aborted && !isEditorOpen()) openEditor(editing, mapEditor, draft, dirty);
    });
  const settings = () =>
    opening(async () => {
      const { editSettings } = await import('./builder-settings.js');
      const { groups = [] } = await get('dashboards', { signal: page.signal });
      if (isFree()) editSettings(editing, groups);
    });
  /** @param {import('../api').DashboardVariable | null} variable */
  const openVariable = (variable) =>
    opening(async () => {
      const { editVariable } = await import('./builder-variable.js');
      if (isFree()) editVariable(editing, variable);
    });
  const isEditorOpen = () => document.querySelector('dialog.panel-editor');
  const kept = shelf(page.name);
  function discard() {
    kept.clear();
    page.redraw();
  }
  const add = () => edit(draftOf(null), false);
  const arrange = arranging({ apply, remove, edit: (panel) => edit(draftOf(panel), false) });
  /** @param {string} text @param {() => unknown} click @param {import('../base/nodes.js').Attributes} [attributes] */
  const button = (text, click, attributes) =>
    h('button', { type: 'button', click, ...attributes }, text);

  function notices() {
    const { error, removed } = state;
    const unsaved = !isEditorOpen() && kept.get();
    return [
      error ? problem(error) : null,
      page.dashboard.warnings &&
        h(
          'p',
          { class: 'notice' },
          h('span', {}, page.dashboard.warnings.map((text) => sentence(text)).join(' ')),
          button('Choose the audience', settings),
        ),
      unsaved &&
        h(
          'p',
          { class: 'notice' },
          h('span', {}, 'You have a panel that is not saved.'),
          button('Continue editing', () => edit(unsaved, true)),
          button('Discard', discard),
        ),
      isOn() &&
        (removed || page.dashboard.panels.length > 0) &&
        h(
          'p',
          { class: 'guidance' },
          removed
            ? [
                h('span', {}, `You removed ${removed.panel.title ?? 'a panel'}.`),
                button('Undo', () => restore(removed), { id: 'undo-removal' }),
              ]
            : h(
                'span',
                {},
                'Each change is saved at once. ',
                h(
                  'span',
                  { class: 'mouse' },
                  'Drag a panel to move it, or its corner to resize it.',
                ),
              ),
        ),
    ];
  }

  keys(page.signal, { e: ['Edit the dashboard', toggle], n: ['Add a panel', add] });
  return {
    notices,
    buttons: () => [
      isOn() && button('Settings', settings),
      button('Add panel', add),
      button(isOn() ? 'Done' : 'Edit', toggle, { class: isOn() ? 'go' : null }),
    ],
    invitation: () => [
      h(
        'p',
        {},
        'Choose what to show, and see a preview as you click. You can also press “Add to dashboard” on a device, a result or a SQL query.',
      ),
      button('Add the first panel', add, { class: 'go' }),
    ],
    /** @param {import('../api').DashboardVariable} variable */
    variableButton: (variable) =>
      isOn() &&
      button('Edit', () => openVariable(variable), {
        'aria-label': `Edit variable ${variable.label || variable.name}`,
      }),
    addVariableButton: () => isOn() && button('Add variable', () => openVariable(null)),
    tileAttributes: (/** @type {Panel} */ panel) => (isOn() ? arrange.attributes(panel) : {}),
    tileControls: (/** @type {Panel} */ panel) => isOn() && arrange.controls(panel),
  };
}
