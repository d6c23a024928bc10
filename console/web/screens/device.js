// The screen of one device or module: its latest values, telemetry, twin, direct methods and
// cloud-to-device messages. The twin is live. If the device is deleted, the screen says so and keeps
// unsaved input.
//
// URL: `#/devices/ID` or `#/devices/ID/modules/MODULE`. `at` shows the twin at a past time, `range` or
// `from` and `to` select the telemetry, and `do` starts an action that was typed in the search box.

import { amend, href } from '../base/address.js';
import { Failure, get, now, path } from '../base/api.js';
import { clock, counted, ms, when } from '../base/format.js';
import { keys, typing } from '../base/keys.js';
import { asLabel, deviceName, noteLabel } from '../base/labels.js';
import { h } from '../base/nodes.js';
import { badge, presence, problem, waiting } from '../base/parts.js';
import { may, user } from '../base/rights.js';
import { view } from '../base/state.js';
import { mayDo } from '../frame/field.js';
import { hub } from '../frame/hub.js';
import { calls } from './device-calls.js';
import { identity } from './device-identity.js';
import { rename } from './device-label.js';
import { latestSection } from './device-latest.js';
import { log } from './device-log.js';
import { past } from './device-past.js';
import { tagsSheet } from './device-tags.js';
import { telemetry } from './device-telemetry.js';
import { table } from './device-twin.js';
import { followRows } from './devices-answer.js';
import { create } from './devices-create.js';
import { OFFER, apart, literal } from './devices-fields.js';
import { alarmSection } from './shared-alarms.js';
import { repeat } from './shared-repeat.js';
import { seconds } from './telemetry-time.js';

/**
 * What the parts of the screen share.
 * @typedef {object} Context
 * @property {string} id
 * @property {string} module '' for the device itself
 * @property {HTMLElement} page
 * @property {AbortSignal} signal
 * @property {() => void} redraw
 * @property {import('../api').Twin | null} twin as it is; the last one when the device is gone
 * @property {import('../api').TypeSummary[]} types the device's type, if it has one
 * @property {import('../api').DeviceClock} [clock]
 * @property {import('../api').DeviceSensors} roles whether the device is a sensor or a gateway of sensors
 * @property {number | null} gone when it was seen to be deleted
 * @property {{ at: string, twin: import('../api').Twin | null, differs: Map<string, { from?: any, to?: any }> } | null} past what is looked at in place of the present
 * @property {(twin: import('../api').Twin, live?: boolean) => void} take a twin that an answer or the stream has
 * @property {() => Promise<void>} read reads the twin
 * @property {() => void} lost the device is gone
 * @property {(kind: string, headers: Record<string, string>, offset: number) => void} happened a record of the log came
 * @property {() => number} lastActivity in ms since 1970, NaN if the device was never active
 * @property {() => number} lastMessage when the newest known message arrived, or 0
 * @property {(of: 'devices' | 'twins', below?: string) => string} path of a call
 */

/** @param {HTMLElement} page @param {import('../base/address.js').Place} place @param {AbortSignal} signal */
export async function open(page, place, signal) {
  const id = place.id, module = place.rest[0] === 'modules' ? place.rest[1] ?? '' : '';
  let missing = false, broker = false;
  /** @type {unknown} */
  let error = null;
  /** Draws the panels of an edge device, once they are loaded. @type {(() => import('../base/nodes.js').Child) | undefined} */
  let edge;
  /** @type {Promise<void> | undefined} */
  let loading;
  /** Draws the device's update offer, once that panel is loaded. @type {(() => import('../base/nodes.js').Child) | undefined} */
  let offer;
  /** @type {Promise<void> | undefined} */
  let loadingOffer;
  /** Draws the device's issued certificate, once that panel is loaded. @type {(() => import('../base/nodes.js').Child) | undefined} */
  let certificate;
  /** @type {Promise<void> | undefined} */
  let loadingCertificate;
  /** Draws the state of the device's actors, once that panel is loaded. @type {(() => import('../base/nodes.js').Child) | undefined} */
  let actors;
  /** @type {Promise<void> | undefined} */
  let loadingActors;
  /** Draws the controls of the device's type, once they are loaded. @type {(() => HTMLElement | null) | undefined} */
  let controls;
  /** @type {Promise<void> | undefined} */
  let loadingControls;
  /** Draws the periods of the tags, once that panel is loaded. @type {(() => import('../base/nodes.js').Child) | undefined} */
  let periods;
  /** @type {Promise<void> | undefined} */
  let loadingPeriods;
  /** @type {Context} */
  const ctx = {
    id, module, page, signal, twin: null, types: [], roles: {}, gone: null, past: null, redraw: () => redraw(),
    path: (of, below = '') => (module ? path`${of}/${id}/modules/${module}` : path`${of}/${id}`) + (below && `/${below}`),
    take(twin, live = false) {
      // An answer may come after a newer row. A row always counts: a device that was made anew begins with a low version.
      if (live || !ctx.twin || ctx.gone !== null || twin.version >= ctx.twin.version) ctx.twin = twin;
      if (!module) noteLabel(id, ctx.twin.tags?.label);
      if (ctx.gone !== null || missing) values?.refresh();
      ctx.gone = null;
      missing = false;
      error = null;
      who.readOrigin();
      if (twin.capabilities?.iotEdge) loading ??= import('./edge.js').then((m) => { edge = m.device(ctx); }, (e) => { edge = () => problem(e); }).then(ctx.redraw);
      if (!module && may('list_device_actors')) loadingActors ??= import('./actors.js').then((m) => { actors = m.devicePanel(ctx); }, (e) => { actors = () => problem(e); }).then(ctx.redraw);
      if (may('get_tag_periods')) loadingPeriods ??= import('./device-periods.js').then((m) => { periods = m.periodsPanel(ctx); }, (e) => { periods = () => problem(e); }).then(ctx.redraw);
      if (twin.certificate) loadingCertificate ??= import('./certificates-device.js').then((m) => { certificate = m.certificatePanel(ctx); }, (e) => { certificate = () => problem(e); }).then(ctx.redraw);
      if (!module && twin.properties?.desired?.[OFFER] && may('get_device_offer')) loadingOffer ??= import('./updates-offer.js').then((m) => { offer = m.offerPanel(ctx); }, (e) => { offer = () => problem(e); }).then(ctx.redraw);
      ctx.redraw();
    },
    async read() {
      try {
        ctx.take(await get(ctx.path('twins'), { signal }));
      } catch (e) {
        if (signal.aborted) return;
        if (e instanceof Failure && e.status === 404) ctx.lost();
        else error = e;
        ctx.redraw();
      }
    },
    lost() {
      if (ctx.twin) ctx.gone ??= now();
      else missing = true;
      ctx.redraw();
    },
    // The twin's lastActivityTime follows telemetry only once a minute, but the charts have every message.
    lastActivity: () => Math.max(ms(ctx.twin?.lastActivityTime), ctx.lastMessage()),
    lastMessage: () => Math.max(plots.lastArrival, values?.lastArrival ?? 0),
    happened(kind, headers, offset) {
      asks.happened(kind, headers, offset);
      if (kind === 'connected' && who.newest && !who.newest.resolved) who.refused();
    },
  };

  const q = place.query;
  const then = past(ctx, q.get('at') ?? ''), twin = table(ctx, then), who = identity(ctx);
  // A gateway keeps no latest values.
  const values = may('get_latest') && !hub.value.status?.edge ? latestSection(ctx) : null;
  const plots = telemetry(ctx, () => values?.refresh()), story = log(ctx, plots.take, (change) => then.add(change));
  const alarms = alarmSection({ device: id }, signal, ctx.redraw);
  const asks = calls(ctx, { method: q.get('method') ?? '', payload: q.get('payload') ?? '' }, story.tell);

  function state() {
    const t = ctx.twin;
    if (!t || ctx.gone !== null) return null;
    const outOfSync = apart(t).length, online = t.connectionState === 'Connected', active = ctx.lastActivity();
    const { sensor, rules } = ctx.roles;
    return [
      (!sensor || sensor.connects || t.status === 'disabled') && presence(t),
      sensor && h('span', {}, `Sensor “${sensor.name}” behind `, sensor.via && !sensor.via.startsWith('login/') ? h('a', { href: href('devices', sensor.via) }, sensor.via) : sensor.via || 'a gateway'),
      rules && h('span', {}, 'Sensor rules: ', may('list_sensor_rules') ? h('a', { href: href('mqtt', 'sensors') }, rules.join(', ')) : rules.join(', ')),
      h('span', {}, online ? story.connected && `for ${seconds(Math.max(1000, now() - ms(story.connected)))}` : isFinite(active) ? `Last activity ${when(active, now())}` : sensor ? 'No message yet' : 'Never connected'),
      outOfSync > 0 && badge('warn', `${counted(outOfSync, 'property', 'properties')} out of sync`),
      ctx.types.map(({ name }) => h('span', { class: 'type' }, 'Type ', h('a', { href: href('types', name) }, name))),
    ];
  }

  const redraw = view(page, signal, () => {
    const t = ctx.twin, refusal = who.newest, kept = twin.edited > 0;
    return [
      h('div', { class: 'title' }, h('h1', { class: 'm' }, module ? `${id}/${module}` : deviceName(id, asLabel(t?.tags?.label))), state(),
        t && ctx.gone === null && h('span', { class: 'end' }, broker && h('a', { class: 'button', href: href('mqtt', 'clients', { device: module ? `${id}/${module}` : id }) }, 'MQTT client'),
          !module && may('patch_twin') && h('button', { type: 'button', click: () => rename(ctx) }, 'Rename'), who.actions())),
      ctx.gone !== null && h('div', { class: 'problem gone', role: 'alert', key: 'gone' }, h('p', {}, `${module ? 'Module' : 'Device'} ${module || id} was deleted${user.devices ? ' or has left your group' : ''} (noticed at ${clock(ctx.gone)}). ${kept ? 'Your unsaved changes are still shown below; they were not sent.' : 'This page shows its last known state.'}`), !module && may('put_device') && h('button', { type: 'button', click: () => create(id, signal) }, 'Create device again')),
      error ? problem(error, ctx.read) : null,
      t && t.connectionState !== 'Connected' && refusal && !refusal.resolved && ms(refusal.time) > now() - 864e5 && h('div', { class: 'problem', key: 'refused' }, h('p', {}, `The hub rejected this device ${seconds(now() - ms(refusal.time))} ago: ${refusal.reason}`)),
      missing ? [
        h('div', { class: 'empty', key: 'missing' }, h('p', {}, module ? `Device ${id} has no module with the ID ${module}.` : `${user.devices ? 'Your group' : 'This hub'} has no device with the ID ${id}.`), !module && may('put_device') && h('p', {}, h('button', { type: 'button', class: 'go', click: () => create(id, signal) }, 'Create device'))),
        who.refusals(),
      ] : !t ? !error && waiting('Loading the device') : [
        ...who.way(),
        h('div', { class: 'split summary', key: 'summary' }, !hub.value.status?.edge && values?.node, tagsSheet(ctx, twin.editTags)),
        controls?.(),
        h('div', { class: 'split', key: 'split' },
          h('div', { class: 'stack' }, t.capabilities?.iotEdge && edge && h('div', { class: 'stack', key: 'edge' }, edge()), plots.draw(), plots.corrections(), twin.draw(), periods?.(), asks.commands()),
          h('div', { class: 'stack' }, alarms(), ctx.gone === null && actors?.(), offer?.(), may('invoke_method') && asks.methods(), who.refusals(), story.happenings(), who.facts(), certificate?.())),
      ],
    ];
  });

  // Without an answer, the page only lacks a link.
  if (may('mqtt_status')) get('mqtt', { signal }).then((status) => { broker = status.enabled; redraw(); }, () => {});

  if (!module && may('get_device_sensors')) repeat(signal, () => get(ctx.path('devices', 'sensors'), { signal }), ({ value }) => {
    ctx.roles = value ?? {};
    redraw();
  }, 10_000);

  // Without an answer, the page shows the names of fields in place of their labels.
  if (may('get_device_type')) repeat(signal, () => get(path`devices/${id}/type`, { query: { module, clock: 'true' }, signal }), ({ value }) => { ctx.clock = value?.clock; ctx.types = value?.type ? [value.type] : []; if (value?.type?.fields.some((/** @type {import('../api').TypeField} */ f) => f.write)) loadingControls ??= import('./device-controls.js').then((m) => { controls = m.controlsSection(ctx); }, (e) => { controls = () => problem(e); }).then(ctx.redraw); redraw(); }, 10_000);

  const where = `deviceId = ${literal(id)}`;
  followRows('twin', module ? `SELECT * FROM devices.modules WHERE ${where} AND moduleId = ${literal(module)}` : `SELECT * FROM devices WHERE ${where}`, (e) => {
    if (e.error) error = new Error(e.error.message);
    // A resumed query sends “removed” for every device that changed meanwhile and is not in its result, so the ID matters.
    else if (e.kind === 'removed' && e.deviceId === id && (e.moduleId ?? '') === module) ctx.lost();
    else if (e.kind === 'reset') ctx.read(); // a deletion during the interruption has no event
    else if (e.row) ctx.take(e.row, true);
    ctx.redraw();
  }, signal);
  hub.watch(() => then.offer(), signal);
  if (may('patch_twin')) keys(signal, { e: ['Edit the twin', () => twin.edit()], Escape: ['Discard the unsaved twin changes', (e) => { if (!(e.target instanceof Element) || !e.target.matches('input, textarea')) twin.discard(); }] });
  await ctx.read();
  if (ctx.twin) asks.look();

  const wanted = q.get('do');
  if (!wanted || !ctx.twin || !mayDo(wanted)) return;
  amend({ do: null });
  // Unless one types elsewhere already.
  const to = (/** @type {string} */ what) => { if (!typing(document.activeElement)) /** @type {HTMLElement | null} */ (page.querySelector(what))?.focus(); };
  /** @type {Record<string, () => void>} */
  const acts = {
    call: () => to('.methods input, .methods button.go'), send: () => to('.commands textarea'),
    edit: () => twin.edit(), enable: () => who.enable(true), disable: () => who.enable(false), delete: () => who.remove(),
  };
  requestAnimationFrame(() => requestAnimationFrame(() => { if (!signal.aborted) acts[wanted]?.(); }));
}
