// The page of one enrollment group or individual enrollment.

import { go } from '../base/address.js';
import { Failure, call, get, now, path, request } from '../base/api.js';
import { json, ms } from '../base/format.js';
import { h } from '../base/nodes.js';
import { command, confirm, empty, operand, said, time } from '../base/parts.js';
import { ATTESTATION } from './device-origin.js';
import { sampleCode } from './provisioning-code.js';
import { keysOf } from './provisioning-keys.js';
import {
  ALLOCATION,
  REPROVISION,
  enrollmentStatus,
  isDisabled,
  parseExactly,
} from './provisioning-kinds.js';
import { actions, button, code, facts, polled } from './provisioning-parts.js';
import { registrationList, registrationOf } from './provisioning-registrations.js';

/** @typedef {import('./provisioning-kinds.js').Enrollment} Enrollment */

/**
 * @param {import('./provisioning.js').Context} ctx
 * @param {import('./provisioning-kinds.js').Kind} kind
 */
export function enrollment(ctx, kind) {
  const { id, signal } = ctx;
  const route = () => path`${kind.route}/${id}`;
  const data = polled(ctx, async () => /** @type {Enrollment} */ (await get(route(), { signal })));
  const act = actions(ctx);
  const secrets = keysOf(ctx, kind);
  const sample = sampleCode(ctx);
  const registered = kind.group ? registrationList(ctx, id) : registrationOf(ctx);

  /** @param {boolean} enabled */
  async function setEnabled(enabled) {
    const confirmed =
      enabled ||
      (await confirm({
        title: `Disable ${kind.noun} ${id}?`,
        words: `${kind.group ? 'Devices of this group' : 'This device'} cannot register until you enable the ${kind.noun} again. A device that has already registered can still connect, unless you disable the device too.`,
        action: 'Disable',
        command: [kind.command, 'update', operand(id), '--disabled'],
      }));
    if (!confirmed) return;
    // The node keeps the keys, certificates and webhook URL that a response leaves out.
    const stored = parseExactly(await (await request('GET', route(), { signal })).text());
    const body = { ...stored, provisioningStatus: enabled ? 'enabled' : 'disabled' };
    await call('PUT', route(), { body, headers: { 'if-match': stored.etag }, signal }).catch(
      (e) => {
        if (!(e instanceof Failure && e.status === 412)) throw e;
        throw new Error(`Someone else changed the ${kind.noun} at the same time. Try again.`);
      },
    );
    said.set(`${enabled ? 'Enabled' : 'Disabled'} ${kind.noun} ${id}`);
    data.reload();
  }

  async function remove() {
    const confirmed = await confirm({
      title: `Delete ${kind.noun} ${id}?`,
      words: `Devices can no longer register with this ${kind.noun}. Devices that have already registered are kept, and can still connect.`,
      type: id,
      action: 'Delete',
      command: [kind.command, 'delete', operand(id)],
    });
    if (!confirmed) return;
    await call('DELETE', route(), { signal });
    said.set(`Deleted ${kind.noun} ${id}`);
    go('provisioning', kind.section);
  }

  /** @param {Enrollment} e */
  function settings(e) {
    const certificates = e.attestation.x509?.[kind.certificates];
    const { updateHubAssignment, migrateDeviceData } = e.reprovisionPolicy ?? {};
    return facts({
      Status: enrollmentStatus(e),
      Attestation: ATTESTATION[e.attestation.type],
      'Primary certificate': certificate(certificates?.primary?.info),
      'Secondary certificate': certificate(certificates?.secondary?.info),
      'Endorsement key': code(e.attestation.tpm?.endorsementKey),
      'Device ID': !kind.group && code(e.deviceId || e.registrationId),
      'IoT Edge': e.capabilities?.iotEdge && 'New devices are edge devices',
      'Existing devices':
        kind.group && (e.adoptExisting ? 'Adopted' : 'Refused, unless this group created them'),
      'Issued certificates': e.issueCertificates && `Valid for ${e.certificateValidity}`,
      'Initial tags': object(e.initialTwin?.tags),
      'Initial desired properties': object(e.initialTwin?.properties?.desired),
      Reprovisioning:
        REPROVISION[!updateHubAssignment ? 'never' : migrateDeviceData ? 'migrate' : 'reset'],
      Allocation: ALLOCATION[e.allocationPolicy ?? 'hashed'],
      Hubs: code(e.iotHubHostName || e.iotHubs?.join(', ')) || 'All linked hubs',
      Webhook: code(e.customAllocationDefinition?.webhookUrl),
      Created: time(e.createdDateTimeUtc),
      Updated: time(e.lastUpdatedDateTimeUtc),
    });
  }

  /** @param {Enrollment} e */
  function show(e) {
    const { type } = e.attestation;
    const withKeys = type === 'symmetricKey';
    const title = kind.group ? 'Enrollment group' : 'Individual enrollment';
    return [
      h(
        'div',
        { class: 'halves' },
        h(
          'div',
          { class: 'stack' },
          h(
            'section',
            { class: 'sheet', 'aria-label': title },
            h(
              'h2',
              {},
              title,
              code(e[kind.idMember]),
              h(
                'span',
                { class: 'end' },
                kind.mayPut() &&
                  button(isDisabled(e) ? 'Enable' : 'Disable', () =>
                    act.run(() => setEnabled(isDisabled(e))),
                  ),
                ' ',
                kind.mayDelete() && button('Delete', () => act.run(remove)),
              ),
            ),
            act.problem(),
            settings(e),
            command(kind.command, 'show', operand(id)),
          ),
          withKeys && secrets.sheet(),
        ),
        sample({
          attestation: type,
          registrationId: kind.group ? secrets.registrationId() : (e.registrationId ?? id),
          keys: withKeys ? secrets.ofDevice : undefined,
          field: kind.group && secrets.deviceField(withKeys),
        }),
      ),
      registered(),
    ];
  }

  return () =>
    data.missing
      ? empty(`There is no ${kind.noun} with the ID ${id}.`, kind.command, 'list')
      : data.draw(`the ${kind.noun}`, show);
}

/** @param {object | undefined} value */
const object = (value) => Object.keys(value ?? {}).length > 0 && code(json(value));

/** @param {import('../api').EnrolledCertificate['info']} info */
const certificate = (info) =>
  info && [
    info.subjectName && h('div', {}, code(info.subjectName)),
    h('div', {}, h('small', { class: 'm' }, info.sha256Thumbprint || info.sha1Thumbprint)),
    info.notAfterUtc &&
      (ms(info.notAfterUtc) < now()
        ? h('div', { class: 'bad' }, 'Expired ', time(info.notAfterUtc))
        : h('div', {}, 'Valid until ', time(info.notAfterUtc))),
  ];
