// Files that devices have uploaded, one page at a time.
//
// Devices choose the names and the contents. A name is only ever shown as text, and the contents
// are only ever saved to disk, never displayed.
//
// Address: `prefix` (what the names start with) and `after` (where the page starts).

import { amend, href } from '../base/address.js';
import { call, get, path } from '../base/api.js';
import { bytes, counted } from '../base/format.js';
import { h } from '../base/nodes.js';
import {
  command,
  confirm,
  copy,
  empty,
  operand,
  problem,
  requiredCommand,
  said,
  time,
  waiting,
} from '../base/parts.js';
import { may } from '../base/rights.js';
import { pause, view } from '../base/state.js';
import { download } from './shared-download.js';

/** @typedef {import('../api').File} UploadedFile */

const PAGE = 100;
/** The browser holds a whole file in memory before it saves it, so the size is limited. */
const LARGEST_DOWNLOAD = 512 * 2 ** 20;
const LEASE_LABELS = {
  leased: 'leased',
  expired: 'lease expired',
  breaking: 'lease is being broken',
  broken: 'lease broken',
};

/**
 * @param {HTMLElement} page
 * @param {import('../base/address.js').Place} place
 * @param {AbortSignal} signal
 */
export function open(page, place, signal) {
  const state = {
    prefix: place.query.get('prefix') ?? '',
    after: place.query.get('after') ?? '',
    list: /** @type {{ files: UploadedFile[], next?: string } | null} */ (null),
    loadError: /** @type {unknown} */ (null),
    actionError: /** @type {unknown} */ (null),
    tooLarge: /** @type {UploadedFile | null} */ (null),
    /** @type {Set<string>} */
    downloading: new Set(),
  };
  let loading = new AbortController();

  const redraw = view(page, signal, () => [
    h(
      'section',
      { class: 'sheet', 'aria-label': 'Uploaded files' },
      h('div', { class: 'bar' }, h('h2', {}, 'Uploaded files'), search()),
      state.actionError ? problem(state.actionError) : null,
      state.tooLarge && tooLarge(state.tooLarge),
      state.loadError ? problem(state.loadError, () => load()) : listing(),
      command('file', 'list', ...(state.prefix ? [operand(state.prefix)] : [])),
    ),
    may('rotate_files_key') &&
      h(
        'section',
        { class: 'sheet', 'aria-label': 'Storage account key' },
        h(
          'h2',
          {},
          'Storage account key',
          h('span', { class: 'end' }, h('button', { type: 'button', click: rotate }, 'Rotate key')),
        ),
        h(
          'p',
          { class: 'body' },
          'This key signs all upload and download links. It is also part of the storage connection string. Rotate the key if a link or the connection string has leaked.',
        ),
        command('file', 'rotate-key'),
      ),
  ]);

  function search() {
    return h(
      'label',
      { class: 'prefix' },
      'Name starts with ',
      h('input', {
        type: 'search',
        value: state.prefix,
        placeholder: 'device-id/folder/',
        autocomplete: 'off',
        spellcheck: 'false',
        input: (e) => {
          state.prefix = e.currentTarget.value;
          state.after = '';
          amend({ prefix: state.prefix, after: null });
          load(200);
        },
      }),
    );
  }

  function listing() {
    const { list, prefix, after } = state;
    if (!list) return waiting('Loading files');
    if (!list.files.length && !list.next && !after) {
      return empty(
        prefix
          ? `No file name starts with “${prefix}”.`
          : 'No device has uploaded a file yet. Devices upload files with the file upload function of their SDK.',
      );
    }
    return [
      h(
        'table',
        { class: 'whole files' },
        h(
          'thead',
          {},
          h(
            'tr',
            {},
            h('th', {}, 'Name'),
            h('th', { class: 'n' }, 'Size'),
            h('th', {}, 'Modified'),
            h('th', {}, h('span', { class: 'unseen' }, 'Actions')),
          ),
        ),
        h('tbody', {}, list.files.map(row)),
      ),
      h(
        'p',
        { class: 'pages' },
        h(
          'small',
          { role: 'status' },
          counted(list.files.length, 'file'),
          (after || list.next) && ' on this page',
        ),
        after && h('a', { href: href('files', '', { prefix }) }, 'First page'),
        list.next && h('a', { href: href('files', '', { prefix, after: list.next }) }, 'Next page'),
      ),
    ];
  }

  /** @param {UploadedFile} file */
  function row(file) {
    const busy = state.downloading.has(file.name);
    /** @param {string} text @param {(file: UploadedFile) => void} action */
    const button = (text, action, disabled = false) =>
      h(
        'button',
        {
          type: 'button',
          class: 'small',
          'aria-label': `${text}: ${file.name}`,
          disabled,
          click: () => action(file),
        },
        text,
      );
    return h(
      'tr',
      { key: file.name },
      h(
        'td',
        { class: 'm name' },
        linkedName(file.name),
        file.leaseState && h('small', {}, ` (${LEASE_LABELS[file.leaseState]})`),
      ),
      h('td', { class: 'n' }, bytes(file.size)),
      h('td', {}, time(file.modified)),
      h(
        'td',
        { class: 'n actions' },
        may('get_file') && button(busy ? 'Downloading …' : 'Download', fetchFile, busy),
        may('file_url') && button('Copy link', copyLink),
        may('delete_file') && button('Delete', remove),
      ),
    );
  }

  /** Runs an action and shows its error above the list. @param {() => Promise<void>} action */
  async function act(action) {
    state.actionError = state.tooLarge = null;
    redraw();
    try {
      await action();
    } catch (e) {
      if (signal.aborted) return;
      state.actionError = e;
    }
    redraw();
    if (state.actionError || state.tooLarge) page.scrollIntoView();
  }

  /** @param {UploadedFile} file */
  function fetchFile(file) {
    return act(async () => {
      if (file.size > LARGEST_DOWNLOAD) {
        state.tooLarge = file;
        return;
      }
      state.downloading.add(file.name);
      try {
        await download(
          path`files/${file.name}`,
          file.name.slice(file.name.lastIndexOf('/') + 1),
          signal,
        );
      } finally {
        state.downloading.delete(file.name);
      }
    });
  }

  /** @param {UploadedFile} file */
  function copyLink(file) {
    return act(async () => {
      const { url } = await get(path`files/${file.name}/url`, { query: { seconds: 3600 }, signal });
      await copy(url, 'Link copied. Anyone with the link can download the file for 1 hour.');
    });
  }

  /** @param {UploadedFile} file */
  async function remove(file) {
    const force = file.leaseState === 'leased' || file.leaseState === 'breaking';
    const confirmed = await confirm({
      title: 'Delete this file?',
      words: [
        h('code', { class: 'secret' }, file.name),
        ' is deleted permanently.',
        force ? ' A storage client holds a lease on this file and will lose the lease.' : '',
      ],
      action: 'Delete',
      command: ['file', 'delete', ...(force ? ['--force'] : []), operand(file.name)],
    });
    if (!confirmed) return;
    await act(async () => {
      await call('DELETE', path`files/${file.name}`, { query: force ? { force: 'true' } : {} });
      said.set('File deleted');
    });
    load();
  }

  async function rotate() {
    const confirmed = await confirm({
      title: 'Rotate the storage account key?',
      words:
        'All existing file links and storage connection strings stop working. Uploads, imports and exports that are in progress fail. The stored files are kept.',
      type: 'rotate',
      action: 'Rotate key',
      command: ['file', 'rotate-key'],
    });
    if (!confirmed) return;
    await act(async () => {
      await call('POST', 'files-key/regenerate');
      said.set('The storage account has a new key');
    });
  }

  /** @param {number} [wait] in ms, for the user to finish typing */
  async function load(wait = 0) {
    loading.abort();
    loading = new AbortController();
    const current = AbortSignal.any([loading.signal, signal]);
    try {
      await pause(wait, current);
      const query = { prefix: state.prefix, after: state.after, limit: PAGE };
      state.list = await get('files', { query, signal: current });
      state.loadError = null;
    } catch (e) {
      if (current.aborted) return;
      state.loadError = e;
    }
    redraw();
  }
  load();
}

/** A file name in which each folder links to the files in that folder. @param {string} name */
function linkedName(name) {
  const parts = name.split('/');
  return parts.map((part, i) => {
    if (i === parts.length - 1) return part;
    const prefix = `${parts.slice(0, i + 1).join('/')}/`;
    return h(
      'a',
      { href: href('files', '', { prefix }), title: `Show only the files in ${prefix}` },
      `${part}/`,
    );
  });
}

/** @param {UploadedFile} file */
const tooLarge = (file) =>
  h(
    'div',
    { class: 'problem yet', role: 'alert' },
    h(
      'p',
      {},
      `This file has ${bytes(file.size)}, and the console downloads at most ${bytes(LARGEST_DOWNLOAD)}. Use “Copy link” or run this command:`,
    ),
    requiredCommand('file', 'get', operand(file.name)),
  );
