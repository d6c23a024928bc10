// How a device registered with the provisioning service.

import { href } from '../base/address.js';
import { h } from '../base/nodes.js';
import { may } from '../base/rights.js';

/** The names of the kinds of attestation. @type {Record<string, string>} */
export const ATTESTATION = { symmetricKey: 'Symmetric key', x509: 'X.509 certificate', tpm: 'TPM' };

/**
 * Returns the registration ID of a refused attempt to register, or undefined for any other refusal.
 * @param {{ device: string }} refusal
 */
export const registrationIdOf = (refusal) => /^registrations\/(.*)/s.exec(refusal.device)?.[1];

/** @param {string} section @param {string} id @param {string} text */
const link = (section, id, text) =>
  may('get_provisioning') ? h('a', { href: href('provisioning', [section, id]) }, text) : text;

/** A link to the enrollment that a device registered with. @param {{ registrationId: string, enrollmentGroupId?: string }} origin */
export const enrollmentLink = ({ registrationId, enrollmentGroupId: group }) =>
  group
    ? link('groups', group, `Group ${group}`)
    : link('enrollments', registrationId, 'Individual enrollment');

/** The facts for a device's page. @param {NonNullable<import('../api').Device['provisioning']>} origin */
export const originFacts = (origin) =>
  Object.entries({
    'Registered as': link('registrations', origin.registrationId, origin.registrationId),
    Enrollment: enrollmentLink(origin),
    Attestation: ATTESTATION[origin.attestationType] ?? origin.attestationType,
  }).map(([title, value]) => [h('dt', {}, title), h('dd', {}, value)]);
