// Who is signed in to the console or on the command line. An admin can sign a user out.

import { call, get, path } from '../base/api.js';
import { h } from '../base/nodes.js';
import { command, confirm, operand, problem, said, time, waiting } from '../base/parts.js';
import { user as me } from '../base/rights.js';
import { view } from '../base/state.js';
import { repeat } from './shared-repeat.js';

/** @typedef {import('../api').UserSession} Session */

const titles = ['User', 'Role', 'Kind', 'Address', 'Signed in', 'Last used'];

/**
 * Returns a section that lists the sessions, and keeps the list current.
 * @param {AbortSignal} signal
 */
export function sessionsSheet(signal) {
  const sheet = document.createElement('section');
  sheet.className = 'sheet';
  sheet.setAttribute('aria-label', 'Sessions');
  const state = {
    list: /** @type {import('./shared-repeat.js').Reading<{ sessions: Session[] }>} */ ({}),
    error: /** @type {unknown} */ (null),
  };
  const redraw = view(sheet, signal, () => {
    const { value, error } = state.list;
    return [
      h('h2', {}, 'Sessions', h('small', {}, 'Who is signed in, on all nodes.')),
      state.error || error ? problem(state.error || error) : null,
      value ? table(value.sessions) : !error && waiting('Loading sessions'),
      command('user', 'sessions'),
    ];
  });

  /** @param {Session[]} sessions */
  function table(sessions) {
    const head = h(
      'tr',
      {},
      titles.map((title) => h('th', {}, title)),
      h('th', { class: 'stay' }, h('span', { class: 'unseen' }, 'Actions')),
    );
    return h(
      'div',
      { class: 'scroll' },
      h('table', {}, h('thead', {}, head), h('tbody', {}, sessions.map(row))),
    );
  }

  /** @param {Session} s */
  function row(s) {
    const button = {
      type: 'button',
      class: 'small',
      'aria-label': `End sessions: ${s.user}`,
      click: () => signOut(s.user),
    };
    return h(
      'tr',
      {},
      h('td', { class: 'm' }, s.user),
      h('td', {}, s.role[0].toUpperCase() + s.role.slice(1)),
      h('td', {}, s.kind === 'login' ? 'Command line' : 'Console'),
      h('td', { class: 'm' }, s.address),
      h('td', {}, s.began && time(s.began)),
      h('td', {}, time(s.used)),
      h('td', { class: 'n actions stay' }, h('button', button, 'End sessions')),
    );
  }

  /** @param {string} name */
  async function signOut(name) {
    const confirmed = await confirm({
      title: `Sign ${name} out?`,
      words: `All sessions, logins and sign-in links of this user end${name === me.actor ? ', including this session' : ''}.`,
      action: 'End sessions',
      command: ['user', 'sign-out', operand(name)],
    });
    if (!confirmed) return;
    try {
      const { next } = await call('DELETE', path`users/${name}/sessions`);
      state.error = null;
      said.set(`Signed ${name} out, but ${next}`);
    } catch (error) {
      state.error = error;
    }
    redraw();
    reload();
  }

  const reload = repeat(
    signal,
    () => get('sessions', { signal }),
    (reading) => {
      state.list = reading;
      redraw();
    },
    5000,
  );
  return sheet;
}
