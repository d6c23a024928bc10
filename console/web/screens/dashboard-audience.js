// The fields for a dashboard's audience and time zone, for the dialogs that create and change it.

import { h } from '../base/nodes.js';
import { check } from './builder-inputs.js';
import { formField } from './shared-field.js';

/** @typedef {Pick<import('../api').Dashboard, 'audience' | 'timeZone'>} Settings */

/** The settings with which a new dashboard starts. @returns {Settings} */
export const newSettings = () => ({ timeZone: Intl.DateTimeFormat().resolvedOptions().timeZone });

/**
 * @param {Settings} before
 * @param {string[]} groups the conditions of the hub's limited users
 * @param {boolean} isNew a new dashboard needs an audience if the hub has groups
 */
export function audienceForm({ audience = [], timeZone = '' }, groups, isNew) {
  const hasGroups = audience.some((entry) => entry !== 'everyone' && entry !== 'unlimited');
  const required = isNew && groups.length > 0;
  const preset = audience[0] ?? (required ? '' : 'unlimited');
  const values = { audience: hasGroups ? 'groups' : preset, timeZone };
  const chosen = new Set(hasGroups ? audience : []);
  const offered = [...new Set([...chosen, ...groups])];
  const options = {
    ...(!preset && { '': 'Choose …' }),
    unlimited: 'Only users without limits',
    ...(offered.length > 0 && { groups: 'Users without limits, and some groups' }),
    everyone: 'Everyone, including all limited users',
  };
  const zones = Intl.supportedValuesOf('timeZone');

  /** @param {() => void} changed */
  const groupChoice = (changed) =>
    h(
      'div',
      { key: 'groups', class: 'audience', role: 'group', 'aria-label': 'Groups' },
      offered.map((group) =>
        check(group, chosen.has(group), (on) => {
          if (on) chosen.add(group);
          else chosen.delete(group);
          changed();
        }),
      ),
    );

  return {
    /** @param {() => void} changed */
    fields: (changed) => [
      formField(
        values,
        'audience',
        {
          label: 'Audience',
          hint: 'These users get the texts, queries and pictures. A limited user still sees only the data of that user’s devices.',
          options,
          changed,
        },
        { required },
      ),
      values.audience === 'groups' && groupChoice(changed),
      formField(
        values,
        'timeZone',
        {
          label: 'Time zone',
          hint: 'Days, weeks and months begin in this zone. Without a zone, the days of charts begin in UTC.',
          changed,
        },
        { list: 'time-zones', placeholder: 'Europe/Rome' },
      ),
      h(
        'datalist',
        { key: 'zones', id: 'time-zones' },
        zones.map((value) => h('option', { value })),
      ),
    ],
    /** Returns the chosen settings, or throws if they are incomplete. @returns {Settings} */
    settings() {
      const entries = values.audience === 'groups' ? [...chosen] : [values.audience];
      if (!entries.length) throw new Error('Choose at least one group for the audience.');
      return {
        audience: entries,
        timeZone: values.timeZone.trim() || undefined,
      };
    },
  };
}
