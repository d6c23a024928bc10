// The list of enrollment groups or of individual enrollments.
//
// Address: `do=create` opens the form.

import { amend } from '../base/address.js';
import { keys } from '../base/keys.js';
import { h } from '../base/nodes.js';
import { command, empty, time } from '../base/parts.js';
import { ATTESTATION } from './device-origin.js';
import { enrollment } from './provisioning-enrollment.js';
import { enrollmentForm } from './provisioning-form.js';
import { ALLOCATION, enrollmentStatus } from './provisioning-kinds.js';
import { code, itemLink, pagedList, table } from './provisioning-parts.js';

/** @typedef {import('./provisioning-kinds.js').Enrollment} Enrollment */

/**
 * @param {import('./provisioning.js').Context} ctx
 * @param {import('./provisioning-kinds.js').Kind} kind
 */
export function enrollments(ctx, kind) {
  if (ctx.id) return enrollment(ctx, kind);
  const { noun } = kind;
  const title = kind.group ? 'Enrollment groups' : 'Individual enrollments';
  const idOf = (/** @type {Enrollment} */ e) => e[kind.idMember] ?? '';
  const list = pagedList(ctx, { route: kind.route, member: kind.listMember, noun, idOf });
  /** @type {ReturnType<typeof enrollmentForm> | null} */
  let form = null;

  function create() {
    form ??= enrollmentForm(ctx, kind, cancel);
    amend({ do: 'create' });
    focusSoon('form.enrollment input');
  }

  function cancel() {
    form = null; // Keys that were typed leave the page.
    amend({ do: null });
    focusSoon('button.new');
  }

  /** @param {string} selector */
  function focusSoon(selector) {
    queueMicrotask(() => {
      ctx.redraw();
      requestAnimationFrame(() =>
        /** @type {HTMLElement | null} */ (document.querySelector(selector))?.focus(),
      );
    });
  }

  if (kind.mayPut()) {
    keys(ctx.signal, { n: [`Create an ${noun}`, create] });
    if (ctx.place.query.get('do') === 'create') create();
  }

  /** @param {Enrollment[]} items */
  const rows = (items) =>
    table(items, idOf, {
      [kind.idLabel]: (e) => itemLink(kind.section, idOf(e)),
      Status: enrollmentStatus,
      Attestation: (e) => ATTESTATION[e.attestation.type],
      ...(!kind.group && { 'Device ID': (e) => code(e.deviceId || idOf(e)) }),
      Allocation: (e) => ALLOCATION[e.allocationPolicy ?? 'hashed'],
      Updated: (e) => time(e.lastUpdatedDateTimeUtc),
    });

  const nextStep = kind.mayPut()
    ? `Create an ${noun} to get a program that registers a device.`
    : 'Ask an admin to create one.';
  return () => [
    form?.(),
    h(
      'section',
      { class: 'sheet', 'aria-label': title },
      h(
        'div',
        { class: 'bar' },
        h('h2', {}, title),
        list.search(),
        kind.mayPut() &&
          h(
            'button',
            { type: 'button', class: 'new', click: create },
            `New ${noun} `,
            h('kbd', { 'aria-hidden': 'true' }, 'n'),
          ),
      ),
      list.draw(
        rows,
        empty(
          `There are no ${noun}s yet. ${kind.purpose} ${nextStep}`,
          kind.command,
          'create',
          kind.group ? 'sensors' : 'sensor-1',
        ),
      ),
      command(kind.command, 'list'),
    ),
  ];
}
