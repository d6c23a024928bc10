// Describes the events of a device for people.

import { json } from '../base/format.js';
import { leaves, write } from './devices-fields.js';

/** Who asked for a change. @param {{ actor?: string, credential?: string, address?: string }} by */
export function who({ actor = '', credential = '', address = '' }) {
  const [kind, ...rest] = actor.split(':'), name = rest.join(':');
  const words = kind === 'policy' ? `a service with the policy ${name}` : kind === 'device' ? 'the device' : actor;
  return [words && `by ${words}`, credential === 'session' && 'in the console', address && `from ${address.replace(/:\d+$/, '')}`].filter(Boolean).join(' ');
}

/** The members of a patch. @param {any} patch @param {import('./devices-fields.js').Path} [below] */
function members(patch, below = []) {
  const all = leaves(patch, below).map(({ path, value }) => (value === null ? `${write(path.slice(below.length))} removed` : `${write(path.slice(below.length))} = ${json(value, { longest: 60 })}`));
  return all.slice(0, 3).join(', ') + (all.length > 3 ? ` and ${all.length - 3} more` : '');
}

/** Describes a change of a twin or an identity. @param {string} kind @param {any} change @param {string} [since] of a backdated patch */
export function what(kind, change, since) {
  const part = (/** @type {string} */ title, /** @type {string} */ list) => list && `${title}: ${list}`;
  if (kind === 'twin') return [part('Desired properties updated', members(change, ['properties', 'desired'])), part(since ? 'Tags backdated' : 'Tags updated', members(change, ['tags']))].filter(Boolean).join('. ') || 'Twin updated';
  if (kind === 'reported') return part('Reported properties updated', members(change)) || 'Reported properties updated';
  return { identity: 'Identity created or updated', delete: 'Deleted', restored: 'Restored from a backup' }[kind] ?? kind;
}

/** Describes a record of the device log other than telemetry; '' if it is not worth listing. @param {string} kind @param {any} value @param {Record<string, string>} headers */
export function event(kind, value, headers) {
  switch (kind) {
    case 'connected': return `Connected${headers.cred === 'primary' || headers.cred === 'secondary' ? ` with the ${headers.cred} key` : headers.cred ? ` (credential: ${headers.cred})` : ''}`;
    case 'disconnected': return 'Disconnected'; // the record does not say whether the device closed the connection or lost it
    case 'command': return `Cloud-to-device message queued${headers.mid ? `: ${headers.mid}` : ''}`;
    case 'settle': return `Cloud-to-device message ${/** @type {Record<string, string>} */ ({ complete: 'completed', reject: 'rejected', abandon: 'abandoned' })[headers.outcome] ?? 'settled'}`;
    case 'purge': return 'Cloud-to-device queue purged';
    case 'jobstep': return headers.action === 'apply' ? `Twin updated by job ${headers.job}` : headers.action === 'call' ? `Direct method invoked by job ${headers.job}` : headers.action === 'send' ? `Cloud-to-device message sent by job ${headers.job}` : '';
    case 'updateanswer': return `Update status reported: ${value?.status}`;
    case 'twin': case 'reported': case 'identity': case 'delete': case 'restored': return what(kind, value, headers.since);
    default: return '';
  }
}

/** @type {Record<string, string>} */
const requests = {
  twin: 'update the twin', reported: 'update the reported properties', identity: 'create or update the identity', delete: 'delete the identity',
  command: 'queue a cloud-to-device message', settle: 'settle a cloud-to-device message', purge: 'purge the cloud-to-device queue', jobstep: 'run a job step', updateanswer: 'record an update status',
};

/** Describes a request that the hub refused. @param {string} kind @param {string} reason */
export const refusedRequest = (kind, reason) => `Refused to ${requests[kind] ?? 'apply a request'}: ${reason}`;
