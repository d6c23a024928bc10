// A device's identity: its keys, status and modules, and its rejected connections.

import { go, href } from '../base/address.js';
import { Failure, call, get } from '../base/api.js';
import { count, counted } from '../base/format.js';
import { h } from '../base/nodes.js';
import { command, confirm, operand, presence, problem, said, time } from '../base/parts.js';
import { may } from '../base/rights.js';
import { pause } from '../base/state.js';
import { literal } from './devices-fields.js';
import { connecting } from './device-code.js';
import { originFacts } from './device-origin.js';
import { ask } from './jobs-make.js';

/** @param {import('./device.js').Context} ctx */
export function identity(ctx) {
  const way = connecting({ id: ctx.id, module: ctx.module, signal: ctx.signal, redraw: ctx.redraw });
  let open = false, busy = false;
  /** @type {(import('../api').RefusedSignIn & { count?: number })[]} */
  let refusals = [];
  /** @type {{ moduleId: string, connectionState: string }[]} */
  let modules = [];
  /** @type {unknown} */
  let error = null;
  /** @type {unknown} */
  let unknown = null; // why there are no refusals to tell

  /** The identity as it is, without keys: those that are left out stay. */
  function now() {
    const t = ctx.twin;
    const authentication = { type: t?.authenticationType, ...(t?.authenticationType === 'selfSigned' && { x509Thumbprint: t.x509Thumbprint }) };
    if (ctx.module) return { authentication };
    return { status: t?.status, statusReason: t?.statusReason || null, capabilities: t?.capabilities, deviceScope: t?.deviceScope, parentScopes: t?.parentScopes, authentication };
  }

  /** @param {any} change @param {string} done */
  async function put(change, done) {
    if (busy || !ctx.twin) return;
    [busy, error] = [true, null];
    ctx.redraw();
    try {
      await call('PUT', ctx.path('devices'), { body: { ...now(), ...change }, headers: { 'if-match': `"${ctx.twin.deviceEtag}"` }, signal: ctx.signal });
      said.set(done);
    } catch (failure) {
      if (ctx.signal.aborted) return;
      error = failure instanceof Failure && failure.status === 412 ? new Error('Your change was not applied, because someone else changed the device first. Review the current values and try again.') : failure;
    }
    busy = false;
    await ctx.read();
  }

  /** @param {'primary' | 'secondary'} which */
  async function replace(which) {
    if (!await confirm({ title: `Regenerate the ${which} key of ${ctx.id}?`, words: `The hub will reject new connections that use the old ${which} key. The other key stays valid.`, type: ctx.id, action: 'Regenerate key' })) return;
    const key = btoa(String.fromCharCode(...crypto.getRandomValues(new Uint8Array(32))));
    const { authentication } = now();
    way.forget();
    await put({ authentication: { ...authentication, symmetricKey: { [`${which}Key`]: key } } }, `The ${which} key was regenerated. Copy the new connection string to the device.`);
  }

  /** @param {boolean} enabled */
  async function enable(enabled) {
    const sure = enabled || await confirm({ title: `Disable ${ctx.id}?`, words: 'The hub disconnects the device and rejects its connections until you enable it again. The device twin and stored messages are kept.', action: 'Disable' });
    if (sure) await put({ status: enabled ? 'enabled' : 'disabled' }, enabled ? 'Device enabled' : 'Device disabled');
  }

  async function remove() {
    const words = ['device', 'delete', operand(ctx.id), ...(ctx.module ? ['--module', ctx.module] : [])];
    if (!await confirm({ title: `Delete ${ctx.module || ctx.id}?`, words: ctx.module ? 'This deletes the module with its twin and keys.' : 'This deletes the device with its twin, keys, modules and queued cloud-to-device messages. Telemetry that the device has already sent is kept.', type: ctx.module || ctx.id, action: 'Delete', command: words })) return;
    try {
      await call('DELETE', ctx.path('devices'), { signal: ctx.signal });
      said.set(`Deleted ${ctx.module || ctx.id}`);
      if (ctx.module) go('devices', ctx.id);
      else go('devices');
    } catch (failure) {
      if (ctx.signal.aborted) return;
      error = failure;
      ctx.redraw();
    }
  }

  async function refused() {
    try {
      refusals = (await get('refusals', { query: { device: ctx.id, limit: 20, scope: 'cluster' }, signal: ctx.signal })).refusals;
      unknown = null;
    } catch (failure) {
      if (ctx.signal.aborted) return;
      unknown = failure;
    }
    ctx.redraw();
  }
  // Refusals are in no stream: while the device is away, they are what one waits for.
  (async () => {
    for (;;) {
      if (ctx.twin?.connectionState !== 'Connected' || refusals.some((r) => !r.resolved)) await refused();
      await pause(5000, ctx.signal);
    }
  })().catch(() => {});

  async function parts() {
    if (ctx.module) return;
    // A query has no keys in its answer, as the list of modules has.
    modules = (await ask(`SELECT moduleId, connectionState FROM devices.modules WHERE deviceId = ${literal(ctx.id)}`, { signal: ctx.signal }).catch(() => ({ rows: [] }))).rows;
    ctx.redraw();
  }
  parts();

  // The twin does not say how the device registered. A registration gives the identity a new etag.
  /** @type {import('../api').Device['provisioning']} */
  let origin;
  let originOf = '';
  async function readOrigin() {
    const etag = ctx.twin?.deviceEtag ?? '';
    if (ctx.module || etag === originOf) return;
    originOf = etag;
    const device = await get(ctx.path('devices'), { query: { keys: false }, signal: ctx.signal }).catch(() => null); // the twin's request reports failures
    if (etag !== originOf) return;
    if (device) origin = device.provisioning;
    else originOf = ''; // the twin's next update tries again
    ctx.redraw();
  }

  const ways = /** @type {Record<string, string>} */ ({ sas: 'Symmetric key', selfSigned: 'X.509 self-signed', certificateAuthority: 'X.509 CA-signed', none: 'None' });
  return {
    enable, remove, refused, readOrigin,
    show() { open = !open; ctx.redraw(); },
    get newest() { return refusals.find((r) => !r.denied); },
    actions: () => [
      ctx.twin?.authenticationType === 'sas' && may('connection_string') && h('button', { type: 'button', 'aria-expanded': open, click: () => { open = !open; ctx.redraw(); } }, 'Connection string'),
      !ctx.module && may('put_device') && h('button', { type: 'button', disabled: busy, click: () => enable(ctx.twin?.status === 'disabled') }, ctx.twin?.status === 'disabled' ? 'Enable' : 'Disable'),
      may('delete_device') && h('button', { type: 'button', click: remove }, 'Delete'),
    ],
    /** What opens below the title. */
    way: () => [
      error ? problem(error) : null,
      open && h('section', { class: 'sheet way' }, h('h2', {}, 'Connection string and sample code', h('span', { class: 'end' },
        h('button', { type: 'button', disabled: busy, click: () => replace('primary') }, 'Regenerate primary key'), ' ', h('button', { type: 'button', disabled: busy, click: () => replace('secondary') }, 'Regenerate secondary key'), ' ',
        h('button', { type: 'button', click: () => { open = false; way.forget(); ctx.redraw(); } }, 'Close'))), way.draw()),
    ],
    facts() {
      const t = ctx.twin;
      /** @type {(title: string, value: import('../base/nodes.js').Child) => import('../base/nodes.js').Child} */
      const fact = (title, value) => (value ? [h('dt', {}, title), h('dd', {}, value)] : null);
      return h('section', { class: 'sheet' }, h('h2', {}, 'Identity'), h('dl', { class: 'facts' },
        fact('Authentication', ways[t?.authenticationType ?? ''] ?? t?.authenticationType),
        origin && originFacts(origin),
        fact('Identity status', t?.status === 'disabled' ? h('span', { class: 'bad' }, 'Disabled', t.statusReason && `: ${t.statusReason}`) : t?.status && 'Enabled'),
        fact('Last activity', t && time(ctx.lastActivity())),
        fact('Model ID', t?.modelId && h('span', { class: 'm' }, t.modelId)),
        fact('Queued', counted(t?.cloudToDeviceMessageCount ?? 0, 'cloud-to-device message')),
        fact(ctx.module ? 'Device' : 'Parent scope', ctx.module ? h('a', { href: href('devices', ctx.id) }, ctx.id) : t?.deviceScope && t.capabilities?.iotEdge !== true && h('span', { class: 'm' }, t.deviceScope)),
        ctx.module ? null : fact('Modules', modules.length ? h('ul', {}, modules.map((m) => h('li', { key: m.moduleId }, h('a', { class: 'm', href: href('devices', [ctx.id, 'modules', m.moduleId]) }, m.moduleId), ' ', presence(m)))) : 'None')),
      command('device', 'show', operand(ctx.id), ...(ctx.module ? ['--module', ctx.module] : [])));
    },
    refusals: () => (refusals.length || unknown ? h('section', { class: 'sheet' }, h('h2', {}, refusals.some((r) => r.denied) ? 'Rejected connections and topics' : 'Rejected connections'),
      unknown ? problem(unknown, refused) : h('ul', { class: 'life' }, refusals.slice(0, 8).map((r) => h('li', { key: `${r.time} ${r.address} ${r.reason}` }, time(r.time), h('span', {}, h('span', { class: r.resolved ? '' : 'bad' }, r.resolved && 'Resolved: ', r.reason), h('small', {}, `over ${r.listener.toUpperCase()} from ${r.address}${(r.count ?? 1) > 1 ? `, ${count(r.count)} times` : ''}`)))))) : null),
  };
}
