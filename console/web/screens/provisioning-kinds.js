// What differs between enrollment groups and individual enrollments, and the words for their options.

import { badge } from '../base/parts.js';
import { may } from '../base/rights.js';

/** An enrollment of either kind. @typedef {Partial<import('../api').Enrollment> & Partial<import('../api').EnrollmentGroup> & { attestation: import('../api').Attestation }} Enrollment */
/**
 * @typedef {object} Kind
 * @property {boolean} group
 * @property {string} noun
 * @property {string} section in the address
 * @property {string} command
 * @property {string} route of the admin API
 * @property {string} listMember holds the items in a list's response
 * @property {'enrollmentGroupId' | 'registrationId'} idMember
 * @property {string} idLabel
 * @property {'signingCertificates' | 'clientCertificates'} certificates
 * @property {string} purpose
 * @property {() => boolean} mayPut
 * @property {() => boolean} mayDelete
 */

/** @type {Kind} */
export const GROUP = {
  group: true,
  noun: 'enrollment group',
  section: 'groups',
  command: 'enrollment-group',
  route: 'enrollment-groups',
  listMember: 'enrollmentGroups',
  idMember: 'enrollmentGroupId',
  idLabel: 'Group ID',
  certificates: 'signingCertificates',
  purpose:
    'A group lets many devices register, each with a key derived from the group’s key or with a certificate from the group’s CA.',
  mayPut: () => may('put_enrollment_group'),
  mayDelete: () => may('delete_enrollment_group'),
};

/** @type {Kind} */
export const INDIVIDUAL = {
  group: false,
  noun: 'individual enrollment',
  section: 'enrollments',
  command: 'enrollment',
  route: 'enrollments',
  listMember: 'enrollments',
  idMember: 'registrationId',
  idLabel: 'Registration ID',
  certificates: 'clientCertificates',
  purpose:
    'An individual enrollment lets one device register with its own key, certificate or TPM.',
  mayPut: () => may('put_enrollment'),
  mayDelete: () => may('delete_enrollment'),
};

/**
 * Reports whether the user may see keys. The same right lets a user choose an enrollment's
 * credentials, device ID and hubs, with which the user could take over a device.
 */
export const maySeeKeys = () => may('get_enrollment_group_key');

/** @type {Record<string, string>} */
export const REPROVISION = {
  migrate: 'Choose the hub again, keep the twin',
  reset: 'Choose the hub again, reset the twin',
  never: 'Keep the hub and the twin',
};

/** @type {Record<string, string>} */
export const ALLOCATION = {
  hashed: 'Hashed, by the hubs’ weights',
  static: 'Static, always the same hub',
  geoLatency: 'By the device’s network',
  custom: 'Custom, by a webhook',
};

/** @param {Enrollment} e */
export const isDisabled = (e) => e.provisioningStatus === 'disabled';

/** @param {Enrollment} e */
export const enrollmentStatus = (e) =>
  isDisabled(e) ? badge('fail', 'Disabled') : badge('good', 'Enabled');

/**
 * Parses JSON that goes back to the node. Numbers keep their digits in browsers that can do so,
 * because a twin may hold integers that JavaScript would round.
 * @param {string} text
 */
export function parseExactly(text) {
  const { rawJSON } = /** @type {any} */ (JSON);
  /** @type {(key: string, value: unknown, context?: any) => unknown} */
  const keepDigits = (_, value, context) =>
    rawJSON && typeof value === 'number' ? rawJSON(context.source) : value;
  return JSON.parse(text, keepDigits);
}
