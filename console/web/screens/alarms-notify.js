// The part of the rule form that says who is notified, reminded, and told if nobody responds.

import { get } from '../base/api.js';
import { h, keep } from '../base/nodes.js';
import { said } from '../base/parts.js';
import { may } from '../base/rights.js';
import { formField } from './shared-field.js';

/**
 * @param {import('./alarms-parts.js').Context} ctx
 * @param {Record<string, string>} values the form's texts. `escalate` is only the duration here.
 * @param {ReturnType<typeof import('./alarms-fields.js').ruleFields>} fields
 * @param {string[]} stored the sinks that the stored rule notifies
 * @param {(error: unknown) => void} failed
 */
export function notifyPart({ signal, redraw }, values, fields, stored, failed) {
  const notify = new Set(stored);
  const [after, firstTarget = ''] = values.escalate.split('=');
  Object.assign(values, { escalate: after || '30m', escalateTo: firstTarget });
  /** The sinks that were created here, which the list of rules names only at its next reading. @type {string[]} */
  const created = [];
  const dialogs = keep(() => h('div', { class: 'dialogs' }));
  const notifies = () => notify.size > 0 || Boolean(values.escalateTo);

  /** Opens the sink form above the rule, and chooses the new sink. */
  async function addSink() {
    const { formOfSink } = await import('./sinks.js');
    /** @type {{ sinks: import('../api').Sink[] }} */
    const { sinks } = await get('sinks', { signal });
    const closed = new AbortController();
    const form = formOfSink({
      sink: null,
      topic: '',
      kind: 'email',
      forRule: { name: sinks.some((s) => s.name === 'email') ? '' : 'email' },
      signal: AbortSignal.any([signal, closed.signal]),
      done(notes, name) {
        box.close();
        if (!name) return;
        said.set([`Saved sink ${name}.`, ...notes].join(' '));
        created.push(name);
        notify.add(name);
        fields.changed('notify');
      },
    });
    function close() {
      closed.abort();
      box.remove();
    }
    const box = keep(() => h('dialog', { class: 'new-sink', 'aria-label': 'New sink', close }));
    box.append(form);
    // Inside the page, the form has the page's styles, and leaves with the page.
    dialogs.append(box);
    box.showModal();
    requestAnimationFrame(() =>
      [...box.querySelectorAll('input')].find((input) => !input.value)?.focus(),
    );
  }

  /** @param {string} name @param {boolean} exists */
  const checkbox = (name, exists) =>
    h(
      'label',
      { key: name, class: 'check' },
      h('input', {
        type: 'checkbox',
        name: 'notify',
        checked: notify.has(name),
        change() {
          if (!notify.delete(name)) notify.add(name);
          fields.changed('notify');
        },
      }),
      ` ${name}`,
      !exists && ' (no such sink)',
    );

  /** @param {string[]} sinks */
  function followUp(sinks) {
    const others = [...sinks.filter((name) => !notify.has(name)), values.escalateTo];
    const options = Object.fromEntries(others.filter(Boolean).map((name) => [name, name]));
    const target = formField(values, 'escalateTo', {
      label: 'If nobody acknowledges, also notify',
      options: { '': 'Nobody', ...options },
      changed: () => fields.changed('escalate'),
    });
    const delay = values.escalateTo && fields.field('escalate', 'From the start of the alarm.');
    return [
      fields.field('remind', 'For example 1h. Reminders stop when somebody acknowledges.'),
      others.some(Boolean) && h('div', { class: 'pair' }, target, delay),
    ];
  }

  return {
    /** Holds the sink form, which must be outside the rule's form. */
    dialogs,
    /** The members of the rule that this part sets. */
    members: () => ({
      ...(notify.size > 0 && { notify: [...notify] }),
      ...(notifies() && values.remind.trim() && { remind: values.remind.trim() }),
      ...(values.escalateTo && { escalate: `${values.escalate.trim()}=${values.escalateTo}` }),
    }),
    /** @param {string[]} listed the names of the alarm sinks */
    draw(listed) {
      const sinks = [...new Set([...listed, ...created])];
      const all = [...new Set([...sinks, ...stored])];
      const add = () => addSink().catch(failed).finally(redraw);
      return [
        h(
          'div',
          { class: 'recipients' },
          h(
            'fieldset',
            {},
            h('legend', {}, 'Notify'),
            all.map((name) => checkbox(name, sinks.includes(name))),
          ),
          may('put_sink') && h('button', { type: 'button', click: add }, 'Add e-mail or webhook'),
          !all.length &&
            h(
              'small',
              {},
              'Nobody is notified yet.',
              !may('put_sink') && ' An admin can create an alarm sink, such as an e-mail.',
            ),
          fields.notesOf('notify'),
        ),
        notifies() && followUp(sinks),
      ];
    },
  };
}
