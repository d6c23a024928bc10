// The JavaScript of a pipeline in the editor: the code of its actors and functions.

import { h } from '../base/nodes.js';
import { actorsOf } from './pipeline-query.js';

/** @typedef {import('../api').PipelineInput} PipelineInput */

const TEMPLATE = `function onMessage(self, row) {
  self.state.messages = (self.state.messages ?? 0) + 1;
  self.setTimer('silent', 60 * 1000);
}

function onTimer(self, name) {
  const rest = self.listeningSince + 60 * 1000 - self.now; // positive if the hub itself was down
  if (rest > 0) return self.setTimer('silent', rest);
  self.emit({ key: self.key, messages: self.state.messages });
  self.state = {};
}
`;

/** The first draft of a pipeline with an actor. */
export const ACTOR_EXAMPLE = {
  query: 'SELECT * INTO bursts\nFROM actor.counter(devices PARTITION BY deviceId)\n',
  functions: { counter: TEMPLATE },
};

/**
 * Draws a field for the code of each function, and offers a template for an actor without code.
 * @param {PipelineInput} body
 * @param {(change: Partial<PipelineInput>) => void} put changes the draft
 */
export function codeControls({ query, functions = {}, stateTtl }, put) {
  const [names, actors] = [Object.keys(functions), actorsOf(query)];
  /** @param {string} name @param {string} code */
  const set = (name, code) => put({ functions: { ...functions, [name]: code } });
  /** @param {string} name */
  function remove(name) {
    const { [name]: removed, ...rest } = functions;
    put({ functions: names.length > 1 ? rest : undefined });
  }
  /** @param {string} label @param {() => void} click */
  const button = (label, click) => h('p', {}, h('button', { type: 'button', click }, label));

  /** @param {string} name */
  function field(name) {
    const area = h('textarea', {
      value: functions[name],
      rows: 12,
      class: 'm',
      spellcheck: 'false',
      input: (e) => set(name, e.currentTarget.value),
    });
    return [
      h('label', { key: name }, `Code of ${name}`, area),
      !query.toLowerCase().includes(`.${name.toLowerCase()}`) &&
        button(`Remove the code of ${name}`, () => remove(name)),
    ];
  }

  const ttl = h('input', {
    value: stateTtl ?? '',
    placeholder: 'never, or a duration such as 30d',
    input: (e) => put({ stateTtl: e.currentTarget.value.trim() || undefined }),
  });
  return h(
    'div',
    { class: 'settings' },
    names.map(field),
    actors
      .filter((actor) => !names.some((name) => name.toLowerCase() === actor))
      .map((actor) => button(`Add code for the actor ${actor}`, () => set(actor, TEMPLATE))),
    (actors.length > 0 || stateTtl) &&
      h('label', { key: '.ttl' }, 'Forget a key without rows after (state TTL)', ttl),
  );
}

/**
 * Returns the question to ask if a change deletes the state of actors.
 * @param {import('../api').Pipeline} running
 * @param {boolean} restart
 */
export function stateLossQuestion(running, restart) {
  const lost = restart ? actorsOf(running.query) : [];
  if (!lost.length) return false;
  return {
    title: `Delete the actor state of ${running.name}?`,
    words: `A restart deletes the state and the timers of all keys of ${lost.join(' and ')}. This cannot be undone.`,
    type: running.name,
    action: 'Delete the state and apply',
  };
}
