// The CAs for devices, and the form that creates or rotates one.

import { call, get } from '../base/api.js';
import { count } from '../base/format.js';
import { h } from '../base/nodes.js';
import { badge, command, confirm, empty, manual, said, time } from '../base/parts.js';
import { may } from '../base/rights.js';
import { actions, button, code, facts, polled, table } from './provisioning-parts.js';
import { save } from './shared-download.js';
import { formField } from './shared-field.js';

/** @typedef {import('../api').DeviceCAs} DeviceCAs */

/** @param {import('./provisioning-parts.js').Screen} screen */
export function authorities(screen) {
  /** @type {() => Promise<DeviceCAs>} */
  const read = () => get('device-ca', { signal: screen.signal });
  const data = polled(screen, read);
  const acts = actions(screen);
  /** @type {{ source: string, certificate: string, key: string } | null} */
  let draft = null;

  function toggle() {
    const source = data.value?.cas[0]?.imported ? 'company' : 'hub';
    draft = draft ? null : { source, certificate: '', key: '' };
    screen.redraw();
  }

  /** @param {NonNullable<typeof draft>} values @param {boolean} rotate */
  async function start({ source, certificate, key }, rotate) {
    const question = {
      title: 'Rotate the CA for devices?',
      words:
        'Devices move to the new CA as they renew, and their current certificates keep working. Other systems that verify devices need the new CA’s certificate.',
      action: 'Rotate CA',
      command: ['ca', 'rotate'],
    };
    if (rotate && !(await confirm(question))) return;
    await acts.run(async () => {
      const body = source === 'company' ? { certificate, key } : {};
      await call('POST', rotate ? 'device-ca/rotate' : 'device-ca', { body });
      draft = null;
      said.set(rotate ? 'Rotated the CA' : 'Created the CA');
      data.reload();
    });
  }

  /** @param {NonNullable<typeof draft>} values @param {boolean} rotate */
  function form(values, rotate) {
    const changed = screen.redraw;
    /** @param {string} name @param {string} label @param {string} hint */
    const pem = (name, label, hint) =>
      formField(values, name, { label, hint, changed }, { rows: 5, required: true });
    /** @param {Event} e */
    const submit = (e) => {
      e.preventDefault();
      start(values, rotate);
    };
    const options = { hub: 'A new, self-signed CA', company: 'An intermediate CA of your PKI' };
    return h(
      'form',
      { class: 'call made', submit },
      formField(values, 'source', { label: 'Kind of CA', options, changed }),
      values.source === 'company' && [
        pem('certificate', 'Certificate', 'The CA’s certificate and its issuers, as PEM.'),
        pem('key', 'Private key', 'PEM without a password. The hub never shows the key again.'),
      ],
      h(
        'div',
        { class: 'end' },
        button('Cancel', toggle),
        h(
          'button',
          { class: 'go', type: 'submit', disabled: acts.busy() },
          rotate ? 'Rotate' : 'Create',
        ),
      ),
    );
  }

  function controls() {
    const cas = data.value?.cas;
    if (!cas) return null;
    const download = () => save(new Blob(cas.map((ca) => ca.certificate)), 'device-ca.pem');
    return h(
      'span',
      { class: 'end' },
      cas.length > 0 && button('Download device-ca.pem', download),
      ' ',
      may('create_device_ca') &&
        button(cas.length ? 'Rotate CA' : 'Create CA', toggle, { 'aria-expanded': draft !== null }),
    );
  }

  return {
    reload: data.reload,
    draw: () =>
      h(
        'section',
        { class: 'sheet', 'aria-label': 'CA for devices' },
        h('h2', {}, 'CA for devices', controls()),
        draft && form(draft, Boolean(data.value?.cas.length)),
        acts.problem(),
        data.draw('the CA', describe),
      ),
  };
}

/** @param {DeviceCAs} all @returns {import('../base/nodes.js').Child} */
function describe({ cas, crl, counts, warnings = [] }) {
  if (!cas.length) {
    return empty(
      'The hub has no CA for devices. With a CA, devices get their certificates from the hub, and renew them by themselves.',
      'ca',
      'create',
    );
  }
  return [
    warnings.map((text) => h('p', { class: 'body late' }, text[0].toUpperCase(), text.slice(1))),
    h(
      'div',
      { class: 'scroll' },
      table(cas, (ca) => ca.id, {
        CA: (ca) => code(ca.id),
        State: (ca) =>
          ca.state === 'issuing'
            ? badge('good', 'Issuing')
            : [badge('off', 'Retired'), ca.until && h('div', {}, 'until ', time(ca.until))],
        Subject: (ca) => h('div', { class: 'wide' }, ca.subject),
        Expires: (ca) => time(ca.notAfter),
        Devices: (ca) => (ca.devices === undefined ? 'Unknown' : count(ca.devices)),
      }),
    ),
    facts({
      Certificates:
        counts &&
        `${count(counts.devices)} in use, ${count(counts.expiring)} expiring within 30 days, ${count(counts.expired)} expired, ${count(counts.revoked)} revoked`,
      'Revocation list': crl && [
        code(crl),
        ' for ',
        manual('reference/certificates.md#other-systems', 'other systems'),
      ],
    }),
    command('ca', 'show'),
  ];
}
