// The dialog with a dashboard's title, description, default range, audience and time zone.
// It also deletes the dashboard.

import { go } from '../base/address.js';
import { call, path } from '../base/api.js';
import { h } from '../base/nodes.js';
import { operand, problem, said } from '../base/parts.js';
import { may } from '../base/rights.js';
import { shelf } from './builder-draft.js';
import { audienceForm } from './dashboard-audience.js';
import { formDialog } from './dashboard-dialog.js';
import { ranges } from './dashboard-values.js';
import { confirmDeletion } from './resource-edit.js';
import { calendarRanges } from './result-choice.js';
import { formField } from './shared-field.js';

/** @param {import('./builder.js').Editing} editing @param {string[]} groups the conditions of the hub's limited users */
export function editSettings({ page, save }, groups) {
  const { name } = page,
    { title = name, description = '', range = '1h' } = page.dashboard;
  const values = { title, description, range };
  const form = audienceForm(page.dashboard, groups, false);
  /** @type {Record<string, unknown>} */
  const before = { ...values, ...form.settings() };
  /** @type {Record<string, unknown>} */
  let seen = page.dashboard;
  /** @type {unknown} */
  let error = null;

  async function remove() {
    const sure = await confirmDeletion(path`dashboards/${name}`, {
      title: `Delete the dashboard ${title}?`,
      words: 'Its panels and variables are deleted permanently. The data that they show stays.',
      action: 'Delete',
      command: ['dashboard', 'delete', operand(name)],
    });
    if (!sure) return;
    try {
      await call('DELETE', path`dashboards/${name}`);
      shelf(name).clear();
      dialog.close();
      said.set(`Deleted the dashboard ${title}`);
      go('dashboards');
    } catch (e) {
      error = e;
      dialog.redraw();
    }
  }

  const dialog = formDialog({
    title: 'Dashboard settings',
    action: 'Save',
    fields: (changed) => [
      formField(values, 'title', { label: 'Title', changed }, { required: true }),
      formField(values, 'description', { label: 'Description', changed }),
      formField(values, 'range', {
        label: 'Default time range',
        options: {
          ...ranges,
          ...calendarRanges,
          [range]: ranges[range] ?? calendarRanges[range] ?? range,
        },
        changed,
      }),
      form.fields(changed),
      error ? problem(error) : null,
    ],
    aside: () =>
      may('delete_dashboard') && h('button', { type: 'button', click: remove }, 'Delete dashboard'),
    // Only the changed fields are written, so that another user's changes to the others stay.
    save() {
      const changes = Object.entries({ ...values, ...form.settings() }).filter(
        ([key, value]) => JSON.stringify(value) !== JSON.stringify(before[key]),
      );
      return save((/** @type {typeof seen} */ d) => {
        const conflict = changes.some(
          ([key]) => JSON.stringify(d[key]) !== JSON.stringify(seen[key]),
        );
        seen = { ...d };
        if (conflict)
          throw new Error('Somebody else has changed the same setting. Save again to replace it.');
        Object.assign(d, Object.fromEntries(changes));
      });
    },
  });
}
