// Attempts to register that the hub refused, or that failed. A device learns little about a refusal,
// so this list is where the reason is found.

import { get } from '../base/api.js';
import { count } from '../base/format.js';
import { h } from '../base/nodes.js';
import { command, empty, operand, time } from '../base/parts.js';
import { registrationIdOf } from './device-origin.js';
import { itemLink, polled, table } from './provisioning-parts.js';

/** @typedef {import('../api').RefusedSignIn} Refusal */

const LIMIT = 100;

/**
 * @param {import('./provisioning.js').Context} ctx
 * @param {string} [id] shows only the attempts of this registration ID, and nothing if there are none
 */
export function refused(ctx, id = '') {
  const client = id ? `registrations/${id}` : 'registrations';
  const data = polled(ctx, async () => {
    /** @type {{ refusals: Refusal[], missingNodes?: string[] }} */
    const { refusals, missingNodes } = await get('refusals', {
      query: { device: client, limit: LIMIT, scope: 'cluster' },
      signal: ctx.signal,
    });
    return { attempts: refusals.filter((r) => registrationIdOf(r) !== undefined), missingNodes };
  });

  /** @param {Refusal[]} attempts */
  const rows = (attempts) =>
    table(attempts, (r) => `${r.device} ${r.reason}`, {
      'Registration ID': (r) => itemLink('registrations', registrationIdOf(r) ?? ''),
      Reason: (r) => (r.resolved ? `Resolved: ${r.reason}` : h('span', { class: 'bad' }, r.reason)),
      'Last attempt': (r) => time(r.time),
      Attempts: (r) => count(r.count),
      From: (r) => h('span', { class: 'm whole' }, `${r.address} (${r.listener})`),
    });

  return () =>
    !id || data.error || data.value?.attempts.length
      ? h(
          'section',
          { class: 'sheet', 'aria-label': 'Refused attempts' },
          h(
            'h2',
            {},
            'Refused attempts',
            h('small', {}, `The newest ${LIMIT}. A node forgets its attempts when it restarts.`),
          ),
          data.draw('refused attempts', ({ attempts, missingNodes }) => [
            missingNodes &&
              h(
                'p',
                { class: 'body late' },
                `The attempts on these nodes are missing, because the nodes did not respond: ${missingNodes.join(', ')}`,
              ),
            attempts.length
              ? rows(attempts)
              : empty(
                  'No attempt to register was refused. If a device has an unknown ID, a wrong key or another ID scope, the reason appears here. If a device does not appear at all, check that it has the host name above and trusts the hub’s certificate.',
                ),
          ]),
          command('refusals', operand(client)),
        )
      : null;
}
