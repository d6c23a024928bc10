// The page of one device type: its fields, the use of its drivers, and the values that did not fit.

import { go, href } from '../base/address.js';
import { Failure, call, get, path } from '../base/api.js';
import { count, counted } from '../base/format.js';
import { h } from '../base/nodes.js';
import { command, empty, operand, problem, said, time, waiting } from '../base/parts.js';
import { may, seesHub } from '../base/rights.js';
import { view } from '../base/state.js';
import { confirmDeletion } from './resource-edit.js';
import { linksSheet } from './resource-links.js';
import { repeat } from './shared-repeat.js';
import { justSaved, problemNames, remarks, sheet, table } from './types-parts.js';
import { rereads } from './types-reread.js';

/** @typedef {import('../api').TypeDetails} Details */

/** @param {HTMLElement} page @param {string} name @param {AbortSignal} signal */
export function showType(page, name, signal) {
  /** @type {import('./shared-repeat.js').Reading<Details>} */
  let reading = {};
  /** @type {unknown} */
  let actionError = null;
  const saved = justSaved.get(name);
  let advice = saved?.warnings ?? [];
  justSaved.delete(name);
  /** @type {HTMLElement | null} */
  let links = null;

  async function remove() {
    const sure = await confirmDeletion(path`types/${name}`, {
      title: `Delete the type ${name}?`,
      words: 'New messages of its devices will lack the type’s fields. Stored readings remain.',
      type: name,
      action: 'Delete',
      command: ['type', 'delete', operand(name)],
    });
    if (!sure) return;
    try {
      await call('DELETE', path`types/${name}`);
      said.set(`Deleted the type ${name}`);
      go('types');
    } catch (e) {
      actionError = e;
      redraw();
    }
  }

  /** @param {string} method @param {object} [body] */
  async function reread(method, body) {
    actionError = null;
    advice = [];
    await call(method, path`types/${name}/reread`, { body }).catch((e) => (actionError = e));
    again();
  }

  const redraw = view(page, signal, () => {
    const { error } = reading;
    const missing = error instanceof Failure && error.status === 404;
    const type = missing ? undefined : reading.value;
    return [
      h(
        'div',
        { class: 'title' },
        h('h1', { class: 'm' }, name),
        h('span', {}, type?.description),
        type &&
          h(
            'span',
            { class: 'end' },
            may('put_type') &&
              h('a', { class: 'button', href: href('types', name, { do: 'edit' }) }, 'Edit type'),
            may('delete_type') && h('button', { type: 'button', click: remove }, 'Delete type'),
          ),
      ),
      actionError ? problem(actionError) : null,
      missing ? empty(`This hub has no type named ${name}.`) : error ? problem(error, again) : null,
      type?.error && problem(`This node cannot use the type: ${type.error}`),
      remarks('Warnings', [...new Set([...advice, ...(type?.warnings ?? [])])]),
      type
        ? [facts(type), fields(type), drivers(type), problems(type)]
        : !error && waiting('Loading the type'),
      type && (links ??= linksSheet('type', name)),
      type && seesHub() && rereads(type, reread),
    ];
  });
  const again = repeat(
    signal,
    () => get(path`types/${name}`, { signal }),
    (next) => {
      reading = next;
      redraw();
    },
    5000,
  );
}

/** @param {Details} type */
function facts({ name, devices, priority, updated, yaml }) {
  const link = h('a', { class: 'm', href: href('devices', '', { where: devices }) }, devices);
  return h(
    'section',
    { class: 'sheet', 'aria-label': 'Type' },
    h(
      'dl',
      { class: 'facts' },
      devices && [h('dt', {}, 'Devices'), h('dd', {}, link)],
      [h('dt', {}, 'Priority'), h('dd', {}, count(priority))],
      [h('dt', {}, 'Changed'), h('dd', {}, time(updated))],
    ),
    yaml && h('details', {}, h('summary', {}, 'Definition'), h('pre', {}, yaml)),
    command('type', 'show', operand(name)),
  );
}

/** @param {import('../api').TypeField} field */
function limits({ min, max }) {
  if (min === undefined) return max === undefined ? '' : `At most ${count(max, 6)}`;
  return max === undefined ? `At least ${count(min, 6)}` : `${count(min, 6)} to ${count(max, 6)}`;
}

/** @param {Details} type */
const fields = (type) =>
  sheet(
    'Fields',
    table(
      'List of fields',
      ['Name', 'Label', 'Type', 'Unit', 'Limits', 'Set by'],
      type.fields.map((f) => [
        h('code', {}, f.name),
        f.label,
        f.type,
        f.unit,
        [limits(f), f.staleAfter && `Stale after ${f.staleAfter}`].filter(Boolean).join('. '),
        f.write && h('code', {}, f.write),
      ]),
    ),
  );

/** @param {Details} type */
function drivers({ usage: { drivers, unmatched, missingNodes = [] } }) {
  const rows = drivers.map((d, i) => [
    `Driver ${i + 1}`,
    count(d.devices),
    d.format,
    seesHub() && (d.when ? h('code', {}, d.when) : 'Any message'),
  ]);
  const none = [h('span', { class: 'late' }, 'No driver'), count(unmatched), '', seesHub() && ''];
  return sheet(
    'Drivers',
    table(
      'List of drivers',
      ['Driver', 'Devices', 'Format', seesHub() && 'Condition'],
      unmatched ? [...rows, none] : rows,
    ),
    h(
      'p',
      { class: 'note' },
      'A device counts for the driver of its last message within a day. All counts start again when the type changes or a node restarts.',
    ),
    missingNodes.length > 0 &&
      h(
        'p',
        { class: 'note late' },
        `The counts are incomplete, because ${counted(missingNodes.length, 'node')} did not answer: ${missingNodes.join(', ')}.`,
      ),
  );
}

/** @param {import('../api').TypeUsage['problems'][0]['examples'][0]} one */
function example({ device, value, time: at }) {
  const [id, module] = device?.split('/') ?? [];
  const to = href('devices', module ? [id, 'modules', module] : id);
  return h(
    'p',
    {},
    h('code', {}, value),
    h('small', {}, device && [' from ', h('a', { href: to }, device)], ' at ', time(at)),
  );
}

/** @param {Details} type */
const problems = ({ usage }) =>
  sheet(
    'Values that did not fit',
    usage.problems.length
      ? table(
          'List of problems',
          ['Problem', 'Count', 'Examples'],
          usage.problems.map((p) => [
            [problemNames[p.kind], p.field && [' in ', h('code', {}, p.field)]],
            count(p.count),
            p.examples.map(example),
          ]),
        )
      : empty('None so far.'),
  );
