// One control: a switch, a setpoint or a button. Dashboards and the device's page both draw it.
//
// A control acts only in the listener of a click or a key, and sends the value that it has drawn. Its
// texts come from the device and the device's type, and never from the author of a dashboard.

import { call, get, path } from '../base/api.js';
import { json } from '../base/format.js';
import { deviceText } from '../base/labels.js';
import { h } from '../base/nodes.js';
import { badge, confirm, problem } from '../base/parts.js';
import { may } from '../base/rights.js';
import { asType, confirms, desiredPath, stateOf, valueText } from './device-controls-state.js';

/** @typedef {import('../api').TypeField} Field */
/**
 * @typedef {object} Target
 * @property {string} id
 * @property {string} [module]
 * @property {boolean} [confirm] ask before each action
 * @property {boolean} [inert] the control is a preview
 * @property {AbortSignal} signal
 * @property {() => Promise<unknown>} refresh reads the twin again
 * @property {() => void} redraw
 */

/** Sends one request at a time, and keeps its error. @param {Target} target @param {string} operation */
function sender(target, operation) {
  const self = {
    busy: false,
    error: /** @type {unknown} */ (null),
    disabled: Boolean(target.inert) || !may(operation),
    /** @param {string} question @param {string} action @param {() => Promise<unknown>} request */
    async send(question, action, request) {
      if (self.busy || self.disabled) return;
      const words = `Device: ${deviceText(target.id)}`;
      if (target.confirm && !(await confirm({ title: question, words, action }))) return;
      if (target.signal.aborted) return; // the page behind the dialog now shows something else
      Object.assign(self, { busy: true, error: null });
      target.redraw();
      await request().catch((e) => (self.error = e));
      self.busy = false;
      target.redraw();
    },
    notes: () => [
      !may(operation) && h('small', {}, 'Your role can only view this control.'),
      self.error ? problem(self.error) : null,
    ],
  };
  return self;
}

/** A button that invokes a direct method. @param {Target} target */
export function methodControl(target) {
  const requests = sender(target, 'invoke_method');
  /** @type {{ status: number, payload?: unknown } | null} */
  let answer = null;

  /** @param {string} methodName @param {unknown} payload */
  return (methodName, payload) => {
    const withPayload = payload === undefined ? '' : ` with ${json(payload)}`;
    const click = () =>
      requests.send(`Run ${methodName}${withPayload}?`, 'Run', async () => {
        answer = null;
        answer = await call('POST', path`twins/${target.id}/methods`, {
          body: { methodName, payload },
        });
      });
    const outcome = () =>
      answer && [
        answer.status < 300
          ? badge('good', 'Done')
          : badge('fail', `Failed with status ${answer.status}`),
        answer.payload !== null &&
          answer.payload !== undefined &&
          h('code', {}, json(answer.payload, { longest: 200 })),
      ];
    return h(
      'div',
      { class: 'control' },
      h(
        'button',
        { type: 'button', class: 'go act', disabled: requests.disabled, click },
        `Run ${methodName}${withPayload}`,
      ),
      h(
        'p',
        { role: 'status' },
        requests.busy ? badge('warn', 'Waiting for the device') : outcome(),
      ),
      requests.notes(),
    );
  };
}

/** A control for a writable field. @param {Target} target */
export function fieldControl(target) {
  const requests = sender(target, 'set_device_fields');
  /** The hub does not remember a value that went out as a method or a message, so the page does. @type {unknown} */
  let sent;
  /** The text in the setpoint's field, or null while the field follows the device. @type {string | null} */
  let typed = null;
  let waits = false;
  /** A sensor gets its messages through a gateway, so the lack of a connection does not matter. */
  let isSensor = false;
  /** @type {Promise<void> | undefined} */
  let lookup;

  async function lookUpSensor() {
    const { id, signal } = target;
    const roles = await get(path`devices/${id}/sensors`, { signal }).catch(() => null);
    isSensor = Boolean(roles?.sensor);
    target.redraw();
  }

  /** @param {Field} field @param {unknown} value */
  const set = (field, value) =>
    requests.send(
      `Set ${field.label ?? field.name} to ${valueText(field, value)}?`,
      'Set',
      async () => {
        const options = { body: { [field.name]: value }, query: { module: target.module } };
        await call('POST', path`devices/${target.id}/fields`, options);
        sent = desiredPath(field) ? undefined : value;
        waits = true;
        await target.refresh();
        typed = null;
      },
    );

  /** @param {Field} field @param {unknown} value @param {string} text */
  const button = (field, value, text) =>
    h(
      'button',
      {
        type: 'button',
        class: 'go act',
        disabled: requests.disabled,
        click: () => set(field, value),
      },
      text,
    );

  /** @param {Field} field @param {unknown} on */
  function toggle(field, on) {
    if (typeof on !== 'boolean')
      return h(
        'div',
        { class: 'inputs', key: 'both' },
        button(field, true, 'Turn on'),
        button(field, false, 'Turn off'),
      );
    const name = field.label ?? field.name;
    return h(
      'button',
      {
        type: 'button',
        class: 'switch',
        role: 'switch',
        'aria-checked': on,
        'aria-label': name,
        title: `Turn ${name} ${on ? 'off' : 'on'}`,
        disabled: requests.disabled,
        click: () => set(field, !on),
      },
      h('i', {}),
      h('span', { 'aria-hidden': 'true' }, valueText(field, on)),
    );
  }

  /** @param {Field} field @param {unknown} current */
  function setpoint(field, current) {
    const { type, min, max, unit } = field;
    const numeric = type === 'number' || type === 'integer';
    /** @param {any} e */
    function submit(e) {
      e.preventDefault();
      set(field, asType(field, e.currentTarget.elements.wanted.value));
    }
    return h(
      'form',
      { class: 'inputs', submit },
      h('input', {
        name: 'wanted',
        'aria-label': field.label ?? field.name,
        ...(numeric && { type: 'number', step: type === 'integer' ? 1 : 'any', min, max }),
        required: type !== 'text',
        autocomplete: 'off',
        disabled: requests.disabled,
        value: typed ?? (typeof current === 'object' ? json(current) : String(current ?? '')),
        input: (e) => {
          typed = e.currentTarget.value;
          target.redraw();
        },
      }),
      unit && h('span', {}, unit),
      h(
        'button',
        {
          type: 'submit',
          class: 'go',
          disabled: requests.disabled,
          'aria-label': `Set ${field.label ?? field.name}`,
        },
        'Set',
      ),
    );
  }

  /** @param {Field} field @param {{ wanted: unknown, status: number }} state @param {boolean} online */
  function progress(field, { wanted, status }, online) {
    if (requests.busy) return badge('warn', 'Sending');
    if (wanted === undefined) return !online && badge('off', 'Offline');
    if (status >= 300) return badge('fail', `Refused with status ${status}`);
    if (!waits) return [badge('good', 'Confirmed'), !online && badge('off', 'Offline')];
    if (field.write?.startsWith('method.')) return badge('warn', 'Accepted, but not reported yet');
    return [badge('warn', 'Not confirmed yet'), !online && badge('off', 'Offline')];
  }

  return {
    /** Whether an answer of the device is outstanding. */
    waits: () => waits,
    /**
     * @param {Field} field
     * @param {import('../api').Twin} twin
     * @param {import('./device-controls-state.js').Latest} latest
     * @param {unknown} [fixed] makes the control a button that sets this value
     */
    draw(field, twin, latest, fixed) {
      /** @type {{ wanted: unknown, reported: unknown, status: number }} */
      const state = stateOf(field, twin, latest);
      // After the device has confirmed, a different report is a new value, not a missing confirmation.
      const remembered = sent !== undefined && (waits || confirms(sent, state.reported));
      if (remembered) state.wanted = sent;
      else sent = undefined;
      const { wanted, reported, status } = state;
      waits =
        wanted !== undefined && status < 300 && (status === 202 || !confirms(wanted, reported));
      const name = field.label ?? field.name;
      const online = twin.connectionState === 'Connected' || isSensor;
      if (!online && !target.module && field.write?.startsWith('topic.')) lookup ??= lookUpSensor();
      const input =
        fixed === undefined
          ? (field.type === 'boolean' ? toggle : setpoint)(field, wanted ?? reported)
          : button(field, asType(field, fixed), `Set to ${valueText(field, asType(field, fixed))}`);
      const fact = (/** @type {string} */ term, /** @type {unknown} */ value) =>
        h('div', {}, h('dt', {}, term), h('dd', {}, valueText(field, value)));
      return h(
        'div',
        {
          class: 'control',
          key: field.name,
          role: 'group',
          'aria-label': `${name} of ${deviceText(target.id)}`,
        },
        h('b', { title: field.name }, name),
        input,
        h('dl', {}, wanted !== undefined && fact('Wanted', wanted), fact('Reported', reported)),
        h('p', { role: 'status' }, progress(field, state, online)),
        requests.notes(),
      );
    },
  };
}
