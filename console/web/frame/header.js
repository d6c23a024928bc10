// The top bar of every screen: the search box, the clock, the switch for shell commands and the
// account menu. Notices about the connection to the node appear below the bar.

import { href } from '../base/address.js';
import { now, signOut, skew, tagWarnings, trouble } from '../base/api.js';
import { clock, duration, localZone, utc } from '../base/format.js';
import { allKeys, keysAct, letKeysAct } from '../base/keys.js';
import { connection } from '../base/live.js';
import { draw, h, keep } from '../base/nodes.js';
import { SECRET_FILE, said } from '../base/parts.js';
import { may, user } from '../base/rights.js';
import { onceAFrame, redrawAll } from '../base/state.js';
import { field } from './field.js';
import { behind, delayed, silent } from './hub.js';
import { icon } from './icons.js';

const THEME = 'gemello.theme',
  ZONE = 'gemello.zone',
  COMMANDS = 'gemello.commands';

/** @param {HTMLElement} menu the button that opens the drawer @param {AbortSignal} signal */
export function header(menu, signal) {
  const ask = field(signal);
  const time = h('span', { class: 'node', title: 'The current time on the node' }),
    delay = h('span', { class: 'delay' });
  const node = h(
    'header',
    { class: 'frame' },
    menu,
    may('query') && ask.node,
    user.devices &&
      h(
        'span',
        { class: 'group m', title: `You see only the devices that match: ${user.devices}` },
        h('span', { class: 'unseen' }, 'Your device group: '),
        user.devices,
      ),
    h('div', { class: 'clocks' }, delay, time),
    may('status') && commandSwitch(),
    account(),
  );
  const notice = h('div', { role: 'status' }),
    words = h('div', { class: 'said', role: 'status' });

  let waitsSince = NaN,
    quiet = 0;
  const redraw = onceAFrame(signal, () => {
    time.textContent = clock(now());
    const [slow] = delayed();
    draw(
      delay,
      () =>
        slow &&
        h(
          'a',
          { class: 'late', href: href('pipelines', slow.name) },
          `Pipeline ${slow.name} is ${duration(behind(slow))} behind`,
        ),
    );
    const t = trouble.value,
      late = Date.now() - waitsSince > 1500,
      off = skew.value;
    draw(notice, () => [
      (t || late) &&
        h(
          'div',
          { class: 'notice', key: 'trouble' },
          t
            ? `${t.words} ${t.until > Date.now() ? `Retrying in ${duration(Math.ceil((t.until - Date.now()) / 1000) * 1000)}.` : 'Retrying …'}`
            : 'Live updates are interrupted. Reconnecting …',
        ),
      silent.value &&
        !t &&
        !late &&
        h(
          'div',
          { class: 'notice', key: 'silent' },
          `The node’s status is unavailable: ${silent.value}`,
        ),
      tagWarnings.value.length > 0 &&
        h(
          'div',
          { class: 'notice', key: 'tags' },
          tagWarnings.value.map((w) => `Warning: ${w}.`).join(' '),
          h('button', { type: 'button', click: () => tagWarnings.set([]) }, 'Dismiss'),
        ),
      off !== 0 &&
        h(
          'div',
          { class: 'notice', key: 'clock' },
          `This computer’s clock is ${duration(Math.abs(off))} ${off > 0 ? 'behind' : 'ahead of'} the node’s clock. The console shows times by the node’s clock.`,
        ),
    ]);
  });
  connection.watch((c) => {
    waitsSince = c === 'connecting' ? (isFinite(waitsSince) ? waitsSince : Date.now()) : NaN;
    redraw();
  }, signal);
  trouble.watch(redraw, signal);
  tagWarnings.watch(redraw, signal);
  skew.watch(redraw, signal);
  silent.watch(redraw, signal);
  said.watch((text) => {
    draw(words, () => text);
    clearTimeout(quiet);
    if (text) quiet = window.setTimeout(() => said.set(''), 5000);
  }, signal);
  const tick = setInterval(redraw, 1000);
  signal.addEventListener('abort', () => clearInterval(tick), { once: true });
  return { node, notice, words, ask, help };
}

/** The button that shows or hides every `command` of base/parts.js. The browser remembers the choice. */
function commandSwitch() {
  const { classList } = document.documentElement;
  /** @param {any} e */
  function click(e) {
    const shown = classList.toggle('with-commands');
    localStorage.setItem(COMMANDS, shown ? 'shown' : '');
    e.currentTarget.ariaPressed = String(shown);
    const hint = user.person
      ? 'To run a command, first run gemello login.'
      : user.admin
        ? 'Run the commands on the node’s machine.'
        : `To run a command, first save your secret in the file ${SECRET_FILE}.`;
    said.set(shown ? `Sections end with the equivalent shell command. ${hint}` : '');
  }
  const shown = classList.toggle('with-commands', localStorage.getItem(COMMANDS) === 'shown');
  return h(
    'button',
    {
      class: 'tool',
      type: 'button',
      title: 'Show or hide the equivalent shell commands',
      'aria-pressed': shown,
      click,
    },
    icon('terminal'),
    'CLI',
  );
}

/** The button with the user's name, and the menu that it opens. */
function account() {
  const name = user.person || user.actor;
  const theme = h(
    'select',
    {
      'aria-label': 'Theme',
      value: localStorage.getItem(THEME) ?? '',
      change: (e) => {
        localStorage.setItem(THEME, e.currentTarget.value);
        document.documentElement.dataset.theme = e.currentTarget.value;
      },
    },
    [
      ['', 'System'],
      ['light', 'Light'],
      ['dark', 'Dark'],
    ].map(([value, name]) => h('option', { value }, name)),
  );
  utc.set(localStorage.getItem(ZONE) === 'utc');
  const zone = h(
    'select',
    {
      'aria-label': 'Time zone',
      title: 'The time zone of all times in the console',
      value: utc.value ? 'utc' : '',
      change: (e) => {
        localStorage.setItem(ZONE, e.currentTarget.value);
        utc.set(e.currentTarget.value === 'utc');
        redrawAll();
      },
    },
    h('option', { value: '' }, `Local (${localZone()})`),
    h('option', { value: 'utc' }, 'UTC'),
  );
  const menu = h(
    'div',
    { id: 'account', class: 'account', popover: 'auto' },
    h(
      'p',
      {},
      'Signed in as ',
      h('b', { title: user.actor }, name),
      h('br'),
      h('small', {}, `Role: ${user.role}`),
      user.devices && [h('br'), h('small', {}, `Devices: ${user.devices}`)],
    ),
    h('label', {}, 'Time zone', zone),
    h('label', {}, 'Theme', theme),
    h(
      'button',
      {
        class: 'shortcuts',
        type: 'button',
        click: () => {
          menu.togglePopover(false);
          help();
        },
      },
      'Keyboard shortcuts',
      h('kbd', { 'aria-hidden': 'true' }, '?'),
    ),
    h(
      'button',
      {
        type: 'button',
        click: async () => {
          await signOut();
          location.reload();
        },
      },
      'Sign out',
    ),
  );
  const role = user.role === user.actor ? '' : ` ${user.role}`;
  return [
    h(
      'button',
      {
        class: 'tool user',
        type: 'button',
        popovertarget: 'account',
        'aria-label': `Account: ${name}${role}`,
      },
      icon('account'),
      h('span', {}, name, h('small', {}, role)),
    ),
    menu,
  ];
}

/** Shows the keyboard shortcuts of the current screen. */
export function help() {
  keep(() => {
    const act = h('input', {
      type: 'checkbox',
      checked: keysAct(),
      change: (e) => letKeysAct(e.currentTarget.checked),
    });
    const box = h(
      'dialog',
      { 'aria-label': 'Keyboard shortcuts', close: () => box.remove() },
      h(
        'form',
        {
          submit: (e) => {
            e.preventDefault();
            box.close();
          },
        },
        h('h2', {}, 'Keyboard shortcuts'),
        h(
          'dl',
          { class: 'facts' },
          allKeys().map(({ key, what }) => [
            h(
              'dt',
              {},
              key.split(' ').map((k) => [h('kbd', {}, k), ' ']),
            ),
            h('dd', {}, what),
          ]),
        ),
        h(
          'div',
          {},
          h(
            'label',
            { class: 'check' },
            act,
            ' Enable single-key shortcuts (they are ignored while you type in a field)',
          ),
        ),
        h('div', { class: 'end' }, h('button', { class: 'go', type: 'submit' }, 'Close')),
      ),
    );
    document.body.append(box);
    box.showModal();
  });
}
