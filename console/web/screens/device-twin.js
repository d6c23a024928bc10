// Desired against reported in one table: at the seam equal values touch, others stand apart. What is
// typed is shown as the patch that would be sent, and goes with the etag of the twin that one sees.

import { Failure, call } from '../base/api.js';
import { json } from '../base/format.js';
import { h, s } from '../base/nodes.js';
import { command, operand, problem, said, time } from '../base/parts.js';
import { may } from '../base/rights.js';
import { conflicts, edit, nameOf, patchOf, short, textOf, valueOf } from './device-edits.js';
import { MOST, OFFER, leaves, parse, read, reported, same, write } from './devices-fields.js';

/** @typedef {import('./devices-fields.js').Path} Path */

const seam = (/** @type {boolean} */ touch) => s('svg', { width: 40, height: 14, role: 'img', 'aria-label': touch ? 'in sync' : 'out of sync' }, touch
  ? s('rect', { x: 0, y: 6, width: 40, height: 2 })
  : [s('rect', { x: 0, y: 3, width: 13, height: 3 }), s('rect', { x: 27, y: 9, width: 13, height: 3 })]);
const shown = (/** @type {any} */ value) => (value === undefined ? 'not set' : json(value, { longest: 300 }));

/** @param {import('./device.js').Context} ctx @param {ReturnType<typeof import('./device-past.js').past>} past */
export function table(ctx, past) {
  /** @type {import('./device-edits.js').Edits} */
  const edits = new Map();
  let typing = '', text = '', adding = false, asJSON = false, busy = false;
  /** The twin when the first of the edits began. @type {import('../api').Twin | null} */
  let began = null;
  const fresh = { path: '', section: 'properties.desired', value: '' };
  /** @type {unknown} */
  let error = null;
  const focus = (/** @type {string} */ what) => requestAnimationFrame(() => requestAnimationFrame(() => { /** @type {HTMLElement | null} */ (ctx.page.querySelector(what))?.focus(); }));

  /** @param {Path} path @param {string} text */
  function put(path, text) {
    if (!edits.size) began = ctx.twin;
    edit(edits, path, text, ctx.twin);
  }
  /** @param {Path} path */
  function begin(path) {
    if (ctx.past) return;
    typing = nameOf(path);
    text = edits.get(typing)?.text ?? textOf(read(ctx.twin, path));
    ctx.redraw();
    focus('.twin input.value');
  }
  /** @param {Path} path @param {boolean} keep */
  function end(path, keep) {
    if (typing !== nameOf(path)) return;
    if (keep) put(path, text);
    typing = '';
    ctx.redraw();
  }

  /** @param {Path} path from the root @param {boolean} answered whether devices report such a value */
  function row(path, answered) {
    const name = nameOf(path), below = path.slice(2), now = ctx.past?.twin ?? ctx.twin;
    const value = read(now, path), there = answered ? reported(now, below) : undefined, changed = ctx.past ? undefined : edits.get(name), mine = changed && valueOf(changed.text);
    const compared = answered && value !== undefined && below[0] !== OFFER;
    const late = compared && !same(value, there), clash = changed && !same(read(ctx.twin, path), changed.base);
    const noted = answered && read(now, ['properties', value === undefined ? 'reported' : 'desired', '$metadata', ...below])?.$lastUpdated;
    const other = ctx.past?.differs.get(name);
    return h('tr', { key: name, class: changed ? 'edit' : late ? 'drift' : '' },
      h('th', { scope: 'row', class: 'path m' }, short(path)),
      h('td', { class: 'desired m' }, typing === name
        ? h('input', { class: 'value', 'aria-label': `${answered ? 'Desired' : 'Tag'} ${short(path)}`, autocomplete: 'off', spellcheck: 'false', value: text, input: (e) => { text = e.currentTarget.value; }, blur: () => end(path, true),
          keydown: (e) => { if (e.key === 'Enter' || e.key === 'Escape') { e.preventDefault(); e.stopPropagation(); end(path, e.key === 'Enter'); focus('.twin .save .go'); } } })
        : ctx.past || !may('patch_twin') || (value === undefined && !changed) ? (value === undefined ? '' : shown(value))
          : h('button', { type: 'button', title: 'Click to edit', click: () => begin(path) }, h('span', { class: 'unseen' }, `Edit ${short(path)}, `),
            changed ? [changed.base !== undefined && h('del', {}, shown(changed.base)), ' ', h('ins', {}, mine === null ? 'removed' : shown(mine))] : shown(value))),
      h('td', { class: 'seam' }, compared ? seam(!late) : ''),
      h('td', { class: 'reported m' }, there !== undefined ? shown(there) : late && h('small', {}, 'not reported')),
      h('td', { class: 'changed' }, h('small', {}, clash ? h('span', { class: 'late' }, `Someone else changed this to ${shown(read(ctx.twin, path))}`)
        : other ? h('span', { class: 'time' }, `Current value: ${shown(other.to)}`)
          : changed ? 'Not saved' : [noted && time(noted), late && h('b', {}, ' Out of sync')])));
  }

  function body() {
    const now = ctx.past?.twin ?? ctx.twin;
    const typed = ctx.past ? [] : [...edits.values()].map((e) => e.path);
    const of = (/** @type {string[]} */ ...below) => leaves(now, below).map((l) => l.path);
    const unique = (/** @type {Path[]} */ paths) => [...new Map(paths.map((p) => [nameOf(p), p])).values()];
    const wanted = unique([...of('properties', 'desired'), ...typed.filter((p) => p[0] === 'properties')]);
    const names = new Set(wanted.map((p) => write(p.slice(2))));
    const told = of('properties', 'reported').map((p) => ['properties', 'desired', ...p.slice(2)]).filter((p) => !names.has(write(p.slice(2))) && !(['value', 'ac', 'av', 'ad'].includes(p[p.length - 1]) && names.has(write(p.slice(2, -1)))));
    const tags = unique([...of('tags'), ...typed.filter((p) => p[0] === 'tags')]);
    const head = (/** @type {string} */ title) => h('tr', { key: `# ${title}`, class: 'section' }, h('th', { colspan: 5, scope: 'colgroup' }, title));
    return h('div', { class: 'scroll', tabindex: 0, role: 'region', 'aria-label': 'Twin' }, h('table', { class: ctx.past ? 'then' : '' },
      h('thead', {}, h('tr', {}, h('th', { class: 'path' }, 'Property'), h('th', { class: 'desired' }, 'Desired'), h('th', { class: 'seam' }, h('span', { class: 'unseen' }, 'Sync state')), h('th', { class: 'reported' }, 'Reported'), h('th', {}, 'Last updated'))),
      h('tbody', {}, wanted.map((p) => row(p, true)), told.map((p) => row(p, true)), tags.length > 0 && head('Tags'), tags.map((p) => row(p, false)))),
    wanted.length + told.length + tags.length === 0 && h('p', { class: 'empty' }, ctx.past ? 'The twin had no tags or properties at that time.' : 'This twin has no tags or properties yet.'),
    told.length + wanted.length >= MOST && h('p', { class: 'empty' }, `Only the first ${MOST} desired properties, reported properties and tags are shown.`));
  }

  const adder = () => h('form', { class: 'add', submit: (e) => {
    e.preventDefault();
    const path = [...fresh.section.split('.'), ...parse(fresh.path.trim())];
    if (!fresh.path.trim() || !fresh.value.trim()) return;
    put(path, fresh.value);
    [fresh.path, fresh.value] = ['', ''];
    ctx.redraw();
    focus('.twin .add input');
  } }, h('select', { 'aria-label': 'Kind', value: fresh.section, change: (e) => { fresh.section = e.currentTarget.value; ctx.redraw(); } }, h('option', { value: 'properties.desired' }, 'Desired property'), h('option', { value: 'tags' }, 'Tag')),
  h('input', { 'aria-label': 'Name', placeholder: `Name, such as ${fresh.section === 'tags' ? 'site' : 'net.rate'}`, required: true, autocomplete: 'off', spellcheck: 'false', value: fresh.path, input: (e) => { fresh.path = e.currentTarget.value; ctx.redraw(); } }),
  h('input', { 'aria-label': 'Value', placeholder: 'Value (JSON or text)', required: true, autocomplete: 'off', spellcheck: 'false', value: fresh.value, input: (e) => { fresh.value = e.currentTarget.value; ctx.redraw(); } }),
  h('button', { type: 'submit' }, 'Add'));

  /** What somebody else has changed since, beside what is edited here. */
  function elsewhere() {
    if (!began || began.etag === ctx.twin?.etag) return [];
    const all = [began, ctx.twin].flatMap((t) => [...leaves(t, ['properties', 'desired']), ...leaves(t, ['tags'])]).map((l) => l.path);
    return [...new Set(all.filter((p) => !edits.has(nameOf(p)) && !same(read(began, p), read(ctx.twin, p))).map((p) => `${short(p)} = ${shown(read(ctx.twin, p))}`))];
  }

  function save() {
    const against = conflicts(edits, ctx.twin), others = elsewhere(), patch = patchOf(edits), n = edits.size, etag = ctx.twin?.etag ?? '';
    return h('div', { class: 'save', key: 'save' },
      against.length > 0 && h('div', { class: 'clash', role: 'alert' }, h('p', { class: 'late' }, `Someone else changed the twin while you were editing; it is now at version ${ctx.twin?.version}. Choose which value to keep:`),
        against.map((e) => h('p', { key: nameOf(e.path) }, h('span', { class: 'm' }, `${short(e.path)}: your value ${e.text.trim() ? shown(valueOf(e.text)) : 'removed'}, current value ${shown(read(ctx.twin, e.path))} `),
          h('button', { type: 'button', click: () => { e.base = read(ctx.twin, e.path); if (same(valueOf(e.text) ?? undefined, e.base)) edits.delete(nameOf(e.path)); ctx.redraw(); } }, 'Keep my value'), ' ',
          h('button', { type: 'button', click: () => { edits.delete(nameOf(e.path)); ctx.redraw(); } }, 'Keep current value')))),
      error ? problem(error) : null,
      others.length > 0 && h('p', { class: 'late', role: 'status' }, `Someone else changed other values: ${others.slice(0, 5).join(', ')}${others.length > 5 ? ` and ${others.length - 5} more` : ''}. Saving your changes does not overwrite those values.`),
      h('div', { class: 'row' }, h('span', {}, `${n} unsaved ${n === 1 ? 'change' : 'changes'}`),
        h('button', { type: 'button', click: discard }, 'Discard ', h('kbd', {}, 'esc')), h('button', { type: 'button', class: 'go', disabled: busy || against.length > 0 || ctx.gone !== null, click: send }, 'Save changes')),
      h('pre', { 'aria-label': 'Twin patch' }, json(patch, { indent: n > 1 ? 2 : 0 })),
      h('p', {}, h('small', {}, 'This patch is applied only if the twin is still at version ', h('span', {}, ctx.twin?.version), ' (ETag ', h('span', { class: 'm' }, etag), ').')),
      command('twin', 'patch', operand(ctx.id), ...(ctx.module ? ['--module', ctx.module] : []), operand(JSON.stringify(patch)), '--if-match', etag));
  }

  async function send() {
    if (busy || !edits.size || !ctx.twin) return;
    [busy, error] = [true, null];
    ctx.redraw();
    const sent = new Map(edits);
    try {
      ctx.take(await call('PATCH', ctx.path('twins'), { body: patchOf(sent), headers: { 'if-match': `"${ctx.twin.etag}"` }, signal: ctx.signal }));
      // What was typed meanwhile stays.
      for (const [name, e] of sent) if (edits.get(name) === e) edits.delete(name);
      began = ctx.twin;
      said.set('Twin saved');
    } catch (e) {
      if (ctx.signal.aborted) return;
      if (e instanceof Failure && e.status === 412) await ctx.read(); // what has changed is said above the button
      else if (e instanceof Failure && e.status === 404) ctx.lost();
      else error = e;
    }
    busy = false;
    ctx.redraw();
  }
  function discard() {
    edits.clear();
    [error, typing] = [null, ''];
    ctx.redraw();
  }

  return {
    discard, get edited() { return edits.size; },
    editTags() { [adding, asJSON, fresh.section] = [true, false, 'tags']; ctx.redraw(); focus('.twin .add input'); },
    edit() { const first = leaves(ctx.twin, ['properties', 'desired'])[0]; if (first) begin(first.path); else { adding = true; ctx.redraw(); focus('.twin .add input'); } },
    draw: () => h('section', { class: 'sheet twin' },
      h('h2', {}, ctx.module ? 'Module twin ' : 'Device twin ', h('small', {}, ctx.past ? `earlier version ${ctx.past.twin?.version ?? '–'}` : `version ${ctx.twin?.version ?? '–'}`),
        h('span', { class: 'end' },
          !ctx.past && !asJSON && may('patch_twin') && h('button', { type: 'button', 'aria-expanded': adding, click: () => { adding = !adding; ctx.redraw(); if (adding) focus('.twin .add input'); } }, 'Add property or tag'), ' ',
          h('button', { type: 'button', 'aria-pressed': !asJSON, click: () => { asJSON = false; ctx.redraw(); } }, 'Table'), ' ',
          h('button', { type: 'button', 'aria-pressed': asJSON, click: () => { asJSON = true; ctx.redraw(); } }, 'JSON'))),
      asJSON ? h('pre', {}, json(ctx.past?.twin ?? ctx.twin, { indent: 2, longest: 100_000 })) : body(), adding && !asJSON && !ctx.past && adder(),
      edits.size > 0 && !ctx.past && save(), past.draw(),
      (!edits.size || ctx.past) && command('twin', ctx.past || asJSON || ctx.module ? 'get' : 'log', operand(ctx.id), ...(ctx.module ? ['--module', ctx.module] : []), ...(ctx.past ? ['--at', ctx.past.at] : []))),
  };
}
