// The form that creates an enrollment group or an individual enrollment.

import { go } from '../base/address.js';
import { call, path } from '../base/api.js';
import { h } from '../base/nodes.js';
import { command, operand, said } from '../base/parts.js';
import { ATTESTATION } from './device-origin.js';
import { formField } from './shared-field.js';
import { ALLOCATION, REPROVISION, maySeeKeys, parseExactly } from './provisioning-kinds.js';
import { actions, button } from './provisioning-parts.js';

/** @typedef {import('../base/nodes.js').Attributes} Attributes */

const LARGEST_CERTIFICATE_FILE = 2 ** 20;

/**
 * Returns the view of an empty form. After the enrollment is created, the console opens its page.
 * @param {import('./provisioning.js').Context} ctx
 * @param {import('./provisioning-kinds.js').Kind} kind
 * @param {() => void} cancel
 */
export function enrollmentForm(ctx, kind, cancel) {
  const form = {
    id: '',
    deviceId: '',
    attestation: 'symmetricKey',
    primaryKey: '',
    secondaryKey: '',
    endorsementKey: '',
    tags: '',
    desired: '',
    reprovision: 'migrate',
    allocation: 'hashed',
    hubs: '',
    webhook: '',
    valid: '90d',
  };
  const flags = {
    edge: false,
    'adopt-existing': false,
    'issue-certificates': false,
    disabled: false,
  };
  /** @type {{ primary?: File, secondary?: File }} */
  const files = {};
  const act = actions(ctx);
  const admin = maySeeKeys();
  const hubs = () => form.hubs.split(/[\s,]+/).filter(Boolean);

  /** @param {keyof typeof form} name @param {string} label @param {string} hint @param {Attributes} [attributes] */
  const field = (name, label, hint, attributes) =>
    formField(form, name, { label, hint, changed: ctx.redraw }, attributes);

  /** @param {keyof typeof form} name @param {string} label @param {Record<string, string>} options */
  const select = (name, label, options) =>
    formField(form, name, { label, options, changed: ctx.redraw });

  /** @param {keyof typeof flags} name @param {string} label */
  function checkbox(name, label) {
    /** @param {any} e */
    const change = (e) => {
      flags[name] = e.currentTarget.checked;
      ctx.redraw();
    };
    return h('label', { class: 'check' }, h('input', { type: 'checkbox', change }), ` ${label}`);
  }

  /** @param {keyof typeof files} slot @param {string} label @param {string} hint */
  function fileField(slot, label, hint) {
    /** @param {any} e */
    const change = (e) => {
      files[slot] = e.currentTarget.files[0];
      ctx.redraw();
    };
    const id = `${slot}-file-hint`;
    // The input stays in the form while it is hidden, so that it always shows the file that is sent.
    const used = form.attestation === 'x509';
    return h(
      'div',
      { hidden: !used },
      h(
        'label',
        {},
        label,
        h('input', {
          type: 'file',
          required: used && slot === 'primary',
          'aria-describedby': id,
          change,
        }),
      ),
      h('small', { id }, hint),
    );
  }

  function credentials() {
    const secret = { type: 'password', autocomplete: 'new-password' };
    const keyHint = 'Optional, in base64. Without it, the hub generates a key.';
    const { tpm, ...ofGroups } = ATTESTATION;
    return [
      select('attestation', 'Attestation', kind.group ? ofGroups : { ...ofGroups, tpm }),
      form.attestation === 'symmetricKey' && [
        field('primaryKey', 'Primary key', keyHint, secret),
        field('secondaryKey', 'Secondary key', keyHint, secret),
      ],
      fileField(
        'primary',
        'Primary certificate',
        `${kind.group ? 'The certificate of the CA that signs the devices’ certificates' : 'The device’s certificate, whose common name is the registration ID'}, as a PEM or DER file.`,
      ),
      fileField(
        'secondary',
        'Secondary certificate',
        'Optional. The hub accepts both certificates, for example during a renewal.',
      ),
      form.attestation === 'tpm' &&
        field(
          'endorsementKey',
          'Endorsement key',
          'The public endorsement key of the device’s TPM, in base64.',
          { required: true },
        ),
    ];
  }

  async function attestation() {
    const type = form.attestation;
    if (type === 'tpm') return { type, tpm: { endorsementKey: form.endorsementKey.trim() } };
    if (type === 'x509') {
      const [primary, secondary] = await Promise.all(
        [files.primary, files.secondary].map((file) => file && readCertificate(file)),
      );
      return { type, x509: { [kind.certificates]: { primary, secondary } } };
    }
    return {
      type,
      symmetricKey: {
        primaryKey: form.primaryKey.trim() || undefined,
        secondaryKey: form.secondaryKey.trim() || undefined,
      },
    };
  }

  async function create() {
    const id = form.id.trim();
    const body = {
      [kind.idMember]: id,
      ...(kind.group
        ? { adoptExisting: flags['adopt-existing'] }
        : { deviceId: form.deviceId.trim() || undefined }),
      attestation: await attestation(),
      provisioningStatus: flags.disabled ? 'disabled' : 'enabled',
      capabilities: { iotEdge: flags.edge },
      initialTwin: {
        tags: parseObject(form.tags, 'tags'),
        properties: { desired: parseObject(form.desired, 'desired properties') },
      },
      reprovisionPolicy: {
        updateHubAssignment: form.reprovision !== 'never',
        migrateDeviceData: form.reprovision === 'migrate',
      },
      ...(flags['issue-certificates'] && {
        issueCertificates: true,
        certificateValidity: form.valid.trim(),
      }),
      allocationPolicy: form.allocation,
      iotHubs: hubs(),
      ...(form.allocation === 'custom' && {
        customAllocationDefinition: { webhookUrl: form.webhook.trim(), apiVersion: '2021-10-01' },
      }),
    };
    await call('PUT', path`${kind.route}/${id}`, { body, signal: ctx.signal });
    said.set(`Created ${kind.noun} ${id}`);
    go('provisioning', [kind.section, id]);
  }

  /** The flags of the equivalent command. Placeholders stand for the values that are secret. */
  function commandFlags() {
    const { attestation: type, allocation } = form;
    const values = {
      'device-id': form.deviceId.trim(),
      'primary-key': type === 'symmetricKey' && form.primaryKey && 'KEY',
      'secondary-key': type === 'symmetricKey' && form.secondaryKey && 'KEY',
      certificate: type === 'x509' && (files.primary?.name ?? 'FILE'),
      'secondary-certificate': type === 'x509' && files.secondary?.name,
      'endorsement-key': type === 'tpm' && (form.endorsementKey.trim() || 'KEY'),
      tags: form.tags.trim(),
      desired: form.desired.trim(),
      reprovision: form.reprovision !== 'migrate' && form.reprovision,
      allocation: allocation !== 'hashed' && allocation,
      hubs: hubs().join(','),
      webhook: allocation === 'custom' && 'URL',
      ...flags,
      valid: flags['issue-certificates'] && form.valid.trim(),
    };
    return Object.entries(values).flatMap(([name, value]) =>
      value === true ? [`--${name}`] : value ? [`--${name}`, value] : [],
    );
  }

  /** @param {Event} e */
  function submit(e) {
    e.preventDefault();
    act.run(create);
  }

  return () =>
    h(
      'section',
      { class: 'sheet', 'aria-label': `New ${kind.noun}` },
      h('h2', {}, `New ${kind.noun}`),
      h(
        'form',
        { class: 'call enrollment', submit },
        h(
          'div',
          { class: 'three' },
          field(
            'id',
            kind.idLabel,
            'Letters, digits and the characters - . _ : (case is ignored).',
            {
              required: true,
              maxlength: 128,
            },
          ),
          admin &&
            !kind.group &&
            field('deviceId', 'Device ID', 'Optional. The default is the registration ID.', {
              maxlength: 128,
            }),
        ),
        admin
          ? h('div', { class: 'three' }, credentials())
          : h(
              'p',
              {},
              'The hub generates the keys. Only an admin can see them, or choose other credentials and hubs.',
            ),
        h(
          'div',
          { class: 'three' },
          field('tags', 'Initial tags', 'Optional. A JSON object for the twin of a new device.', {
            rows: 3,
            placeholder: '{"site": "turin"}',
          }),
          field('desired', 'Initial desired properties', 'Optional. A JSON object.', {
            rows: 3,
            placeholder: '{"interval": 60}',
          }),
          select('reprovision', 'When a device registers again', REPROVISION),
        ),
        admin &&
          h(
            'div',
            { class: 'three' },
            select('allocation', 'Allocation', ALLOCATION),
            form.allocation === 'static'
              ? field('hubs', 'Hub', 'The host name of a linked hub.', {
                  required: true,
                  placeholder: ctx.service?.hostName,
                })
              : field(
                  'hubs',
                  'Hubs to choose from',
                  'Optional. Comma-separated host names of linked hubs.',
                ),
            form.allocation === 'custom' &&
              field('webhook', 'Webhook URL', 'The hub asks this URL at each registration.', {
                required: true,
                placeholder: 'https://example.com/allocate',
              }),
          ),
        checkbox('edge', 'Create IoT Edge devices'),
        admin &&
          kind.group &&
          checkbox(
            'adopt-existing',
            'Adopt existing devices: give the group’s credentials to devices that the group did not create',
          ),
        admin && checkbox('issue-certificates', 'Issue certificates to devices that ask for one'),
        flags['issue-certificates'] &&
          h(
            'div',
            { class: 'three' },
            field('valid', 'Valid for', 'A duration such as 90d or 12h.', { required: true }),
          ),
        checkbox('disabled', 'Start disabled'),
        h(
          'div',
          { class: 'end' },
          button('Cancel', cancel),
          h('button', { class: 'go', type: 'submit' }, 'Create'),
        ),
      ),
      act.problem(),
      command(kind.command, 'create', operand(form.id.trim() || 'ID'), ...commandFlags()),
    );
}

/** @param {string} text @param {string} what */
function parseObject(text, what) {
  if (!text.trim()) return undefined;
  try {
    if (text.trim().startsWith('{')) return parseExactly(text);
  } catch (e) {
    throw new Error(`The initial ${what} are not valid JSON: ${/** @type {Error} */ (e).message}`, {
      cause: e,
    });
  }
  throw new Error(`The initial ${what} must be a JSON object, such as {"name": "value"}.`);
}

/**
 * Reads the first certificate of a PEM or DER file. Nothing else in a PEM file is sent to the node,
 * because such a file often contains the private key too.
 * @param {File} file
 */
async function readCertificate(file) {
  const bytes = new Uint8Array(await file.slice(0, LARGEST_CERTIFICATE_FILE).arrayBuffer());
  const text = Array.from(bytes, (byte) => String.fromCharCode(byte)).join('');
  const pem = /-----BEGIN CERTIFICATE-----([^-]+)-----END CERTIFICATE-----/.exec(text)?.[1];
  if (pem) return { certificate: pem.replace(/\s/g, '') };
  // A certificate in DER is a sequence that starts with a sequence. A private key starts with a number.
  const SEQUENCE = 0x30;
  if (bytes[0] === SEQUENCE && bytes[2 + (bytes[1] & 0x7f)] === SEQUENCE)
    return { certificate: btoa(text) };
  throw new Error(
    `The file ${file.name} contains no certificate. Choose a certificate in PEM or DER format.`,
  );
}
