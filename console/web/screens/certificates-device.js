// The panel “Certificate” on a device's page, and the parts that it shares with the list of
// certificates. The page loads this module on demand, when the twin has an issued certificate.

import { call, now, path } from '../base/api.js';
import { h } from '../base/nodes.js';
import { badge, confirm, operand, said, time } from '../base/parts.js';
import { may } from '../base/rights.js';
import { actions, button, code, facts } from './provisioning-parts.js';

/** @type {Record<string, Parameters<typeof badge>>} */
const states = {
  valid: ['good', 'Valid'],
  overdue: ['warn', 'Renewal overdue'],
  expired: ['fail', 'Expired'],
  disabled: ['off', 'Device disabled'],
  revoked: ['fail', 'Revoked'],
};

/** @param {string} state */
export const stateBadge = (state) => (states[state] ? badge(...states[state]) : state);

/**
 * Returns the button that revokes a device's certificates, or lifts the revocation.
 * @param {string} id
 * @param {boolean} revoked
 * @param {ReturnType<typeof actions>} acts
 * @param {() => unknown} changed
 */
export function revocationButton(id, revoked, acts, changed) {
  const question = revoked
    ? {
        title: `Lift the revocation of ${id}?`,
        words: 'The device can then get a new certificate. Its old certificates stay revoked.',
        action: 'Lift revocation',
        command: ['ca', 'unrevoke', operand(id)],
      }
    : {
        title: `Revoke the certificates of ${id}?`,
        words:
          'The hub disconnects the device. It cannot renew or register until an admin lifts the revocation.',
        type: id,
        action: 'Revoke',
        command: ['ca', 'revoke', operand(id)],
      };
  async function click() {
    if (!(await confirm(question))) return;
    await acts.run(async () => {
      await call(revoked ? 'DELETE' : 'PUT', path`devices/${id}/revocation`);
      said.set(revoked ? `Lifted the revocation of ${id}` : `Revoked the certificates of ${id}`);
      changed();
    });
  }
  return button(question.action, click, {
    class: 'small',
    'aria-label': `${question.action}: ${id}`,
  });
}

/** Returns the view of the panel. @param {import('./device.js').Context} ctx */
export function certificatePanel(ctx) {
  const acts = actions(ctx);
  return () => {
    const c = ctx.twin?.certificate;
    if (!c) return null;
    const revoked = c.state === 'revoked';
    const expired = Date.parse(c.notAfter ?? '') <= now();
    return h(
      'section',
      { class: 'sheet', 'aria-label': 'Certificate' },
      h(
        'h2',
        {},
        'Certificate',
        may('revoke_certificates') &&
          h('span', { class: 'end' }, revocationButton(ctx.id, revoked, acts, ctx.read)),
      ),
      acts.problem(),
      facts({
        State: [
          stateBadge(revoked ? 'revoked' : expired ? 'expired' : 'valid'),
          c.state === 'issued' && h('small', {}, ' not used yet'),
        ],
        Revoked: c.revokedTime && time(c.revokedTime),
        Expires: c.notAfter && time(c.notAfter),
        Renewal: c.pending?.notAfter && ['Not used yet; expires ', time(c.pending.notAfter)],
        CA: code(c.ca),
        'Serial number': code(c.serial),
        Thumbprint: code(c.thumbprint),
      }),
    );
  };
}
