// The dialog of "Add to dashboard".

import { go } from '../base/address.js';
import { get } from '../base/api.js';
import { h } from '../base/nodes.js';
import { said } from '../base/parts.js';
import { formDialog } from './dashboard-dialog.js';
import { offers } from './dashboard-offers.js';
import { changeDashboard, createDashboard } from './dashboard-store.js';
import { formField } from './shared-field.js';

/** Stands for a new dashboard. No dashboard can have this name. */
const NEW = '+';
/** The dashboard that got the last panel is likely to get the next one too. */
let last = '';

/** @param {(offer: typeof offers) => import('./dashboard-offers.js').Offer[]} panels */
export async function askWhereToAdd(panels) {
  const offered = panels(offers);
  /** @type {import('../api').DashboardList} */
  const { dashboards } = await get('dashboards');
  const first = dashboards.find((d) => d.name === last) ?? dashboards[0];
  const values = { offer: '0', title: '', dashboard: first?.name ?? NEW, newTitle: '' };
  let stay = false;
  const chosen = () => offered[Number(values.offer)].panel;

  formDialog({
    title: 'Add to dashboard',
    action: 'Add',
    fields: (changed) => [
      formField(values, 'offer', {
        label: 'Panel',
        options: Object.fromEntries(offered.map((o, i) => [i, o.text])),
        changed,
      }),
      formField(
        values,
        'title',
        { label: 'Title of the panel', changed },
        { placeholder: chosen().title, required: !chosen().title },
      ),
      formField(values, 'dashboard', {
        label: 'Dashboard',
        options: {
          ...Object.fromEntries(dashboards.map((d) => [d.name, d.title])),
          [NEW]: 'New dashboard …',
        },
        changed,
      }),
      values.dashboard === NEW &&
        formField(
          values,
          'newTitle',
          { label: 'Title of the new dashboard', changed },
          { required: true },
        ),
    ],
    aside: () =>
      h(
        'label',
        { class: 'check' },
        h('input', { type: 'checkbox', change: (e) => (stay = e.currentTarget.checked) }),
        ' Stay on this page',
      ),
    async save() {
      const panel = { ...chosen(), title: values.title.trim() || chosen().title };
      if (values.dashboard === NEW) last = await createDashboard(values.newTitle.trim(), [panel]);
      else await changeDashboard((last = values.dashboard), (d) => d.panels.push(panel));
      said.set(`Added the panel ${panel.title}`);
      if (!stay) go('dashboards', last);
    },
  });
}
