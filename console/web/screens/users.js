// The hub's users. A user's secret is shown once, after it was generated.

import { call, get, path } from '../base/api.js';
import { h } from '../base/nodes.js';
import { command, confirm, empty, operand, problem, said, time, waiting } from '../base/parts.js';
import { user as me } from '../base/rights.js';
import { view } from '../base/state.js';
import { tagPicker } from './form-tags.js';
import { formField } from './shared-field.js';
import { repeat } from './shared-repeat.js';
import { showSecret } from './users-secret.js';
import { sessionsSheet } from './users-sessions.js';
import { tiesSheet } from './users-ties.js';

/** @typedef {import('../api').User} User */

/** @typedef {{ name: string, role: string, topics: string, groupTopics: string, devices: string, tags: string, edits: boolean }} Draft */

/** @type {Record<string, string>} */
const roles = { viewer: 'Viewer', operator: 'Operator', admin: 'Admin' };
/** @type {Record<string, string>} */
const hints = {
  viewer: 'A viewer reads, changes nothing, and never sees a key.',
  operator: 'An operator also changes devices, jobs and pipelines.',
  limited:
    'An operator with a group also changes twins, calls methods and runs jobs in that group.',
  admin: 'An admin also manages users, sinks, routes and keys.',
};

/**
 * @param {HTMLElement} page
 * @param {import('../base/address.js').Place} _place
 * @param {AbortSignal} signal
 */
export function open(page, _place, signal) {
  const state = {
    list: /** @type {import('./shared-repeat.js').Reading<{ users: User[] }>} */ ({}),
    draft: /** @type {Draft | null} */ (null),
    /** The node's warnings about the user who was saved last. */
    warnings: /** @type {string[]} */ ([]),
    error: /** @type {unknown} */ (null),
    busy: false,
  };
  const signedIn = sessionsSheet(signal);
  const byTag = tagPicker(signal, () => redraw());
  const ties = tiesSheet(signal, () => redraw());
  const hasGroupTopics = () =>
    Boolean(state.draft?.groupTopics || state.list.value?.users.some((u) => u.groupTopics));
  const redraw = view(page, signal, () => [usersSheet(), hasGroupTopics() && ties(), signedIn]);

  function usersSheet() {
    const { value, error } = state.list;
    return h(
      'section',
      { class: 'sheet', 'aria-label': 'Users' },
      h(
        'h2',
        {},
        'All users',
        h('small', {}, 'One secret works for the console, the admin API and Kafka clients.'),
        h(
          'span',
          { class: 'end' },
          h(
            'button',
            { type: 'button', 'aria-expanded': state.draft?.edits === false, click: toggle },
            'New user',
          ),
        ),
      ),
      state.draft && form(state.draft),
      h(
        'div',
        { role: 'status' },
        state.warnings.map((w) => h('p', { key: w, class: 'body late' }, w)),
      ),
      state.error || error ? problem(state.error || error) : null,
      !value
        ? !error && waiting('Loading users')
        : !value.users.length
          ? empty(
              'There are no users yet. Create a user for each person or program that should not have the admin token.',
            )
          : h(
              'div',
              { class: 'scroll' },
              h(
                'table',
                {},
                h(
                  'thead',
                  {},
                  h(
                    'tr',
                    {},
                    ['User', 'Role', 'Devices', 'Topics', 'Secret created'].map((title) =>
                      h('th', {}, title),
                    ),
                    h('th', { class: 'stay' }, h('span', { class: 'unseen' }, 'Actions')),
                  ),
                ),
                h('tbody', {}, value.users.map(row)),
              ),
            ),
      command('user', 'list'),
    );
  }

  /** @param {User} u */
  function row(u) {
    const button = (/** @type {string} */ text, /** @type {(u: User) => void} */ action) =>
      h(
        'button',
        {
          type: 'button',
          class: 'small',
          'aria-label': `${text}: ${u.name}`,
          click: () => action(u),
        },
        text,
      );
    return h(
      'tr',
      { key: u.name },
      h('td', { class: 'm' }, u.name),
      h(
        'td',
        {},
        roles[u.role] ?? u.role,
        u.devices && h('div', { class: 'narrow m' }, u.devices),
        u.topics && h('div', { class: 'narrow m' }, u.topics.join(', ')),
        u.groupTopics && h('div', { class: 'wide' }, `Group topics: ${u.groupTopics.join(', ')}`),
        u.writableTags &&
          h('div', { class: 'wide' }, `Writable tags: ${u.writableTags.join(', ')}`),
      ),
      h('td', { class: u.devices ? 'wide m' : '' }, u.devices ?? (u.topics ? 'None' : 'All')),
      h(
        'td',
        { class: u.topics ? 'wide m' : '' },
        u.topics?.join(', ') ?? (u.devices ? 'None' : 'All'),
      ),
      h('td', {}, time(u.rotated ?? u.created)),
      h(
        'td',
        { class: 'n actions stay' },
        button('Edit', edit),
        button('Rotate secret', rotate),
        button('Delete', remove),
      ),
    );
  }

  /** Returns the rights that a draft asks for, and which fields apply. @param {Draft} draft */
  function limitsOf(draft) {
    const devices = draft.role === 'admin' ? '' : draft.devices.trim();
    const hasTopics = draft.role === 'viewer' || devices !== '';
    const hasTags = draft.role === 'operator' && devices !== '';
    // Null removes a limit, which a new user does not have yet.
    const none = draft.edits ? null : undefined;
    /** @param {boolean} applies @param {string} text */
    const listOf = (applies, text) => {
      const items = text.split(/[\s,]+/).filter(Boolean);
      return applies && items.length ? items : none;
    };
    const rights = {
      role: draft.role,
      devices: devices || none,
      topics: listOf(hasTopics, draft.topics),
      groupTopics: listOf(devices !== '', draft.groupTopics),
      writableTags: listOf(hasTags, draft.tags),
    };
    return { devices, hasTopics, hasTags, rights };
  }

  /** @param {Draft} draft */
  function form(draft) {
    const { devices, hasTopics, hasTags } = limitsOf(draft);
    /** @param {Event} e */
    const submit = (e) => {
      e.preventDefault();
      // The draft may have changed since the form was drawn.
      const { rights } = limitsOf(draft);
      act(async () => {
        const name = draft.name.trim();
        const saved = draft.edits
          ? await call('PATCH', path`users/${name}`, { body: rights })
          : await call('POST', 'users', { body: { name, ...rights } });
        state.draft = null;
        state.warnings = (saved.warnings ?? []).map(
          (/** @type {string} */ w) => `Warning for ${name}: ${w}`,
        );
        if (draft.edits) said.set(`Changed user ${name}`);
        else reveal(`Created user ${name}`, saved);
      });
    };
    return h(
      'form',
      { class: 'call made', key: draft.edits ? draft.name : '(new)', submit },
      h(
        'div',
        { class: 'three' },
        formField(
          draft,
          'name',
          {
            label: 'Name',
            hint: draft.edits ? 'The user keeps the secret.' : 'The audit log shows this name.',
            changed: redraw,
          },
          { required: true, disabled: draft.edits },
        ),
        formField(draft, 'role', {
          label: 'Role',
          hint: hints[devices && draft.role === 'operator' ? 'limited' : draft.role],
          options: roles,
          changed: redraw,
        }),
        draft.role !== 'admin' &&
          byTag(draft.devices, (condition) => {
            draft.devices = condition;
            redraw();
          }),
        draft.role !== 'admin' &&
          formField(
            draft,
            'devices',
            {
              label: 'Devices',
              hint: 'Optional. The user then sees only the devices that match this condition on tags and deviceId.',
              changed: redraw,
            },
            { class: 'm', placeholder: "tags.site = 'milan'" },
          ),
        hasTopics &&
          formField(
            draft,
            'topics',
            {
              label: 'Topics',
              hint: devices
                ? 'Optional. The user can read these topics whole, with the rows of any device.'
                : 'Optional. The viewer then sees these topics and nothing else.',
              changed: redraw,
            },
            { placeholder: 'temperature, sales-*' },
          ),
        devices !== '' &&
          formField(
            draft,
            'groupTopics',
            {
              label: 'Group topics',
              hint: 'Optional. The user can query only the group’s rows of these topics, once they are tied below.',
              changed: redraw,
            },
            { placeholder: 'daily, monthly' },
          ),
        hasTags &&
          formField(
            draft,
            'tags',
            {
              label: 'Writable tags',
              hint: 'Recommended. The operator can then change only these tags.',
              changed: redraw,
            },
            { placeholder: 'note, place.room' },
          ),
      ),
      h(
        'div',
        { class: 'end' },
        h('button', { type: 'button', click: () => showForm(null) }, 'Cancel'),
        h(
          'button',
          { class: 'go', type: 'submit', disabled: state.busy },
          draft.edits ? 'Save' : 'Create',
        ),
      ),
    );
  }

  /** @param {Draft | null} draft */
  function showForm(draft) {
    Object.assign(state, { draft, error: null, warnings: [] });
    redraw();
    requestAnimationFrame(() =>
      /** @type {HTMLElement | null} */ (page.querySelector('form :enabled'))?.focus(),
    );
  }

  function toggle() {
    const isOpen = state.draft?.edits === false;
    const lists = { topics: '', groupTopics: '', tags: '' };
    showForm(isOpen ? null : { name: '', role: 'viewer', devices: '', ...lists, edits: false });
  }

  /** @param {User} u */
  function edit({ name, role, topics = [], groupTopics = [], devices = '', writableTags = [] }) {
    const lists = {
      topics: topics.join(', '),
      groupTopics: groupTopics.join(', '),
      tags: writableTags.join(', '),
    };
    showForm({ name, role, devices, ...lists, edits: true });
  }

  /** @param {string} title @param {{ name: string, secret: string }} u */
  const reveal = (title, u) =>
    showSecret(
      title,
      `${u.name} signs in to the console with this secret, and uses it as the token for the admin API and as the password for Kafka clients.`,
      u.secret,
    );
  /** @param {User} u */
  const sessions = (u) =>
    `The secret of ${u.name} stops working, and all sessions and connections of this user end${u.name === me.actor ? ', including this session' : ''}.`;

  /** @param {User} u */
  async function rotate(u) {
    if (
      await confirm({
        title: `Rotate the secret of ${u.name}?`,
        words: sessions(u),
        action: 'Rotate secret',
        command: ['user', 'rotate', operand(u.name)],
      })
    ) {
      act(async () =>
        reveal(`New secret of ${u.name}`, await call('POST', path`users/${u.name}/rotate`)),
      );
    }
  }

  /** @param {User} u */
  async function remove(u) {
    if (
      !(await confirm({
        title: `Delete user ${u.name}?`,
        words: sessions(u),
        type: u.name,
        action: 'Delete',
        command: ['user', 'delete', operand(u.name)],
      }))
    )
      return;
    act(async () => {
      await call('DELETE', path`users/${u.name}`);
      said.set(`Deleted user ${u.name}`);
    });
  }

  /** @param {() => Promise<void>} action */
  async function act(action) {
    Object.assign(state, { busy: true, error: null });
    redraw();
    await action().catch((e) => (state.error = e));
    state.busy = false;
    redraw();
    reload();
  }

  const reload = repeat(
    signal,
    () => get('users', { signal }),
    (reading) => {
      state.list = reading;
      redraw();
    },
    5000,
  );
}
