// Who the device is to the hub: connection, keys, modules, and why it was not let in.

import { go, href } from '../base/address.js';
import { Failure, call, get } from '../base/api.js';
import { count } from '../base/format.js';
import { h } from '../base/nodes.js';
import { command, confirm, operand, problem, said, time, twin } from '../base/parts.js';
import { pause } from '../base/state.js';
import { literal } from './devices-fields.js';
import { connecting } from './device-code.js';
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
      error = failure instanceof Failure && failure.status === 412 ? new Error('Somebody changed the device a moment ago, so nothing was done. It is shown as it is now: look, and try again.') : failure;
    }
    busy = false;
    await ctx.read();
  }

  /** @param {'primary' | 'secondary'} which */
  async function replace(which) {
    if (!await confirm({ title: `Replace the ${which} key of ${ctx.id}?`, words: `What signs in with the ${which} key is refused from its next connection on. The other key stays.`, type: ctx.id, action: 'Replace the key' })) return;
    const key = btoa(String.fromCharCode(...crypto.getRandomValues(new Uint8Array(32))));
    const { authentication } = now();
    way.forget();
    await put({ authentication: { ...authentication, symmetricKey: { [`${which}Key`]: key } } }, `The ${which} key is a new one. Copy the connection string for the device.`);
  }

  /** @param {boolean} enabled */
  async function enable(enabled) {
    const sure = enabled || await confirm({ title: `Disable ${ctx.id}?`, words: 'Its connection ends at once, and it is not let in until you enable it. Its twin and its messages stay.', action: 'Disable' });
    if (sure) await put({ status: enabled ? 'enabled' : 'disabled' }, enabled ? 'Enabled. It may connect.' : 'Disabled. It is not let in.');
  }

  async function remove() {
    const words = ['device', 'delete', operand(ctx.id), ...(ctx.module ? ['--module', ctx.module] : [])];
    if (!await confirm({ title: `Delete ${ctx.module || ctx.id}?`, words: ctx.module ? 'The module goes with its twin and keys.' : 'The device goes with its twin, its keys, its modules and the commands that wait for it. What it has sent stays.', type: ctx.module || ctx.id, action: 'Delete', command: words })) return;
    try {
      await call('DELETE', ctx.path('devices'), { signal: ctx.signal });
      said.set(`${ctx.module || ctx.id} is deleted.`);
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
      refusals = (await get('refusals', { query: { device: ctx.id, limit: 20 }, signal: ctx.signal })).refusals;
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
      if (ctx.twin?.connectionState !== 'Connected') await refused();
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

  const ways = /** @type {Record<string, string>} */ ({ sas: 'shared keys', selfSigned: 'certificate, by its thumbprint', certificateAuthority: 'certificate of a CA', none: 'no credential' });
  return {
    enable, remove, refused,
    show() { open = !open; ctx.redraw(); },
    get newest() { return refusals[0]; },
    actions: () => [
      ctx.twin?.authenticationType === 'sas' && h('button', { type: 'button', 'aria-expanded': open, click: () => { open = !open; ctx.redraw(); } }, 'Connection string'),
      !ctx.module && h('button', { type: 'button', disabled: busy, click: () => enable(ctx.twin?.status === 'disabled') }, ctx.twin?.status === 'disabled' ? 'Enable' : 'Disable'),
      h('button', { type: 'button', click: remove }, 'Delete'),
    ],
    /** What opens below the title. */
    way: () => [
      error ? problem(error) : null,
      open && h('section', { class: 'sheet way' }, h('h2', {}, 'How it connects', h('span', { class: 'end' },
        h('button', { type: 'button', disabled: busy, click: () => replace('primary') }, 'Replace primary key'), ' ', h('button', { type: 'button', disabled: busy, click: () => replace('secondary') }, 'Replace secondary key'), ' ',
        h('button', { type: 'button', click: () => { open = false; way.forget(); ctx.redraw(); } }, 'Close'))), way.draw()),
    ],
    facts() {
      const t = ctx.twin;
      /** @type {(title: string, value: import('../base/nodes.js').Child) => import('../base/nodes.js').Child} */
      const fact = (title, value) => (value ? [h('dt', {}, title), h('dd', {}, value)] : null);
      return h('section', { class: 'sheet' }, h('h2', {}, 'Identity'), h('dl', { class: 'facts' },
        fact('signs in with', ways[t?.authenticationType ?? ''] ?? t?.authenticationType),
        fact('status', t?.status === 'disabled' ? h('span', { class: 'bad' }, 'disabled', t.statusReason && `: ${t.statusReason}`) : t?.status),
        fact('last heard of', t && time(t.lastActivityTime)),
        fact('model', t?.modelId && h('span', { class: 'm' }, t.modelId)),
        fact('commands', t?.cloudToDeviceMessageCount ? `${count(t.cloudToDeviceMessageCount)} wait for the device` : 'none wait'),
        fact('part of', ctx.module ? h('a', { href: href('devices', ctx.id) }, ctx.id) : t?.deviceScope && t.capabilities?.iotEdge !== true && h('span', { class: 'm' }, t.deviceScope)),
        ctx.module ? null : fact('modules', modules.length ? h('ul', {}, modules.map((m) => h('li', { key: m.moduleId }, twin({ online: m.connectionState === 'Connected', size: 12 }), ' ', h('a', { class: 'm', href: href('devices', [ctx.id, 'modules', m.moduleId]) }, m.moduleId)))) : 'none')),
      command('device', 'show', operand(ctx.id), ...(ctx.module ? ['--module', ctx.module] : [])));
    },
    refusals: () => (refusals.length || unknown ? h('section', { class: 'sheet' }, h('h2', {}, 'Not let in'),
      unknown ? problem(unknown, refused) : h('ul', { class: 'life' }, refusals.slice(0, 8).map((r) => h('li', { key: `${r.time} ${r.address} ${r.reason}` }, time(r.time), h('span', {}, h('span', { class: 'bad' }, r.reason), h('small', {}, `${r.listener} from ${r.address}${(r.count ?? 1) > 1 ? `, ${count(r.count)} times` : ''}`)))))) : null),
  };
}
