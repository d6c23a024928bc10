// Small parts that every screen needs.

import { Failure } from './api.js';
import { h, keep, visible } from './nodes.js';
import { clock, iso, when } from './format.js';
import { user } from './rights.js';
import { Shared, redrawAll } from './state.js';

/** What the frame says for a few seconds, also to those who can't see it. @type {Shared<string>} */
export const said = new Shared('');

/** A state as a word with a colour. @param {'good' | 'warn' | 'fail' | 'off'} tone @param {string} word */
export const badge = (tone, word) => h('span', { class: `status ${tone}` }, word);

/** Whether a device or module is online, offline or disabled. @param {{ connectionState?: string, status?: string }} device */
export const presence = ({ connectionState, status }) => (status === 'disabled' ? badge('fail', 'Disabled') : connectionState === 'Connected' ? badge('good', 'Online') : badge('off', 'Offline'));

/** A link to the manual that the node serves. It opens in a new tab. @param {string} page a path below docs/ @param {import('./nodes.js').Child} text */
export const manual = (page, text) => h('a', { href: `docs/${page}`, target: '_blank', rel: 'noopener' }, text);

/** A time whose exact instant shows on hover. @param {import('./format.js').Instant} t @param {{ day?: boolean, digits?: number }} [o] day: with the day, unless it is today */
export const time = (t, { day = true, digits = 0 } = {}) => h('time', { datetime: iso(t), title: iso(t) }, day ? when(t) : clock(t, digits));

/** Copies a text and says so. Works without the secure context that http:// to another host lacks.
 * @param {string} text @param {string} [what] */
export async function copy(text, what = 'Copied') {
  try {
    await navigator.clipboard.writeText(text);
  } catch {
    const area = keep(() => h('textarea', { class: 'unseen', value: text, 'aria-hidden': 'true' }));
    (document.querySelector('dialog[open]') ?? document.body).append(area);
    area.select();
    const done = document.execCommand('copy');
    area.remove();
    if (!done) what = 'The browser blocked access to the clipboard. Select the text and copy it manually.';
  }
  said.set('');
  said.set(what);
}

/** @typedef {string | number | { operand: string }} Word of a command; see operand */

/** Marks a word of a command as a positional argument. Every id or name that a user or a device chose must be marked,
 * or follow a flag: an id such as `--admin=…` would otherwise be read as a flag. @param {string} text @returns {Word} */
export const operand = (text) => ({ operand: text });

/** The binary and the data directory that commands name. They are known once the node has sent its status. */
const target = { program: 'gemello', data: '' };

/** The file in which the commands of viewers and operators expect the user's secret. */
export const SECRET_FILE = 'secret.txt';

/** The flags with which a command finds the node. The data directory has the admin token, so other users connect over the network. */
function nodeFlags() {
  if (user.person) return ['--admin', location.origin]; // after gemello login
  if (user.actor && !user.admin) return ['--admin', location.origin, '--token-file', SECRET_FILE];
  return target.data ? ['--data', target.data] : [];
}

/** Makes all commands on the page address a node. @param {{ program?: string, data?: string }} node */
export function address({ program = target.program, data = '' }) {
  if (program === target.program && data === target.data) return;
  Object.assign(target, { program, data });
  redrawAll();
}

/** The text of a gemello command for this node, quoted for a shell. If an operand begins with a hyphen, all operands go last, after `--`.
 * @param {Word[]} words without “gemello” */
export function commandLine(words) {
  const operands = words.flatMap((w) => (typeof w === 'object' ? [w.operand] : [])), data = nodeFlags();
  const all = operands.some((text) => text.startsWith('-'))
    ? [...words.flatMap((w) => (typeof w === 'object' ? [] : [w])), ...data, '--', ...operands]
    : [...words.map((w) => (typeof w === 'object' ? w.operand : w)), ...data];
  return [target.program, ...all].map(quote).join(' ');
}

/** The gemello command that does the same as the action beside it. It is hidden until the user presses the CLI button.
 * @param {...Word} words without “gemello” */
export const command = (...words) => commandRow('command optional', words);

/** A command that is always shown, for a step that the console cannot do. @param {...Word} words without “gemello” */
export const requiredCommand = (...words) => commandRow('command', words);

/** @param {string} classes @param {Word[]} words */
const commandRow = (classes, words) => {
  // The binary's directory is shortened on screen, so that the subcommand stays visible in a narrow column.
  const text = commandLine(words), directory = quote(target.program).replace(/\/?[^/]*$/, '');
  return h('div', { class: classes }, h('code', { title: text }, directory && h('span', { class: 'directory' }, directory), text.slice(directory.length)),
    h('button', { type: 'button', 'aria-label': `Copy command gemello ${text.slice(quote(target.program).length + 1).slice(0, 60)}`, click: () => copy(text, 'Command copied') }, 'Copy'));
};

/** Makes a text one word of a shell. Control characters and invisible ones are spelled out, as in $'\x15': a terminal
 * would obey them when the command is pasted, and the clipboard must hold what the page shows. @param {string | number} word */
export function quote(word) {
  const text = String(word);
  if (/^[\w@%+=:,./-]+$/.test(text)) return text;
  const unsafe = (/** @type {string} */ part) => /[\t\n]/.test(part) || visible(part, Infinity) !== part;
  if (unsafe(text)) {
    const bytes = (/** @type {string} */ c) => [...new TextEncoder().encode(c)].map((b) => `\\x${b.toString(16).padStart(2, '0')}`).join('');
    return `$'${[...text].map((c) => (unsafe(c) || "'\\!".includes(c) ? bytes(c) : c)).join('')}'`;
  }
  return text.includes("'") && !/["$`\\!]/.test(text) ? `"${text}"` : `'${text.replaceAll("'", "'\\''")}'`;
}

/** What went wrong, why, and what to do, with its tracking ID if the log has that ID. @param {unknown} error @param {() => void} [retry] */
export const problem = (error, retry) => {
  const f = error instanceof Failure ? error : null, message = error instanceof Error ? error.message : String(error);
  return h('div', { class: f?.status === 501 ? 'problem yet' : 'problem', role: 'alert', 'data-status': f?.status },
    h('p', {}, f?.status === 501 ? 'This hub does not support this feature: ' : '', message, f?.expected && ` Expected: ${f.expected}.`),
    f?.logged && !message.includes(`ID ${f.trackingId}`) && h('p', {}, h('small', {}, 'For details, search the node’s log for the tracking ID ', h('code', {}, f.trackingId))),
    retry && h('button', { type: 'button', click: retry }, 'Try again'));
};

/** An empty place: what would be here, why it isn't, and the command that brings it. @param {string} words @param {...Word} brings */
export const empty = (words, ...brings) => h('div', { class: 'empty' }, h('p', {}, words), brings.length > 0 && command(...brings));

/** Says what takes long, after 300 ms. @param {string} words such as “Loading the twin” */
export const waiting = (words) => h('p', { class: 'waiting', role: 'status' }, `${words} …`);

/** Asks before something that can't be undone; with `type`, that text has to be typed. Resolves to whether to do it.
 * @param {{ title: string, words?: import('./nodes.js').Child, type?: string | number, action: string, decline?: string, command?: Word[] }} o @returns {Promise<boolean>} */
export const confirm = (o) => new Promise((resolve) => keep(() => {
  const wanted = o.type === undefined ? '' : visible(o.type, 100); // as it is shown
  const act = h('button', { class: 'go', type: 'submit', disabled: wanted !== '' }, o.action);
  const field = wanted && h('label', {}, h('span', {}, 'Type ', h('code', {}, wanted), ' to confirm'),
    h('input', { autocomplete: 'off', spellcheck: 'false', input: (e) => { act.disabled = e.currentTarget.value !== wanted; } }));
  const box = h('dialog', { class: 'confirm', 'aria-label': o.title, close: () => { box.remove(); resolve(box.returnValue === 'yes'); } },
    h('form', { submit: (e) => { e.preventDefault(); if (!act.disabled) box.close('yes'); } },
      h('h2', {}, o.title), o.words && h('div', {}, o.words), field,
      h('div', { class: 'end' }, h('button', { type: 'button', click: () => box.close() }, o.decline ?? 'Cancel'), act)),
    o.command && command(...o.command));
  document.body.append(box);
  box.showModal();
  if (field) field.querySelector('input')?.focus();
}));
