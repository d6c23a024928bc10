// Saves and deletes resources. Each change is first made as a dry run, and the user confirms what
// the node says it would break, lose, or have undone by a folder or a restart.

import { Failure, call, get, path } from '../base/api.js';
import { sentence } from '../base/editor.js';
import { h } from '../base/nodes.js';
import { confirm, problem } from '../base/parts.js';
import { may } from '../base/rights.js';

/** @typedef {Parameters<typeof confirm>[0]} Question */
/**
 * A `question` is asked even if the node has no warnings. `accepted` collects the warnings that the user
 * has confirmed, which then need no second confirmation.
 * @typedef {import('../base/api.js').Options & { question?: Question | false, accepted?: Set<string> }} Options
 */

/** Returns the warnings of a dry run. @param {string} method @param {string} to @param {Options} [o] */
async function warningsOf(method, to, o) {
  if (!may('get_resource')) return []; // such a node might ignore dryRun, and make the change
  /** @type {{ effects?: import('../api').Effects }} */
  const answer = await call(method, to, { ...o, query: { ...o?.query, dryRun: true } });
  return (
    answer.effects?.flatMap((e) => [e.breaks, e.losses, e.warnings].flatMap((l) => l ?? [])) ?? []
  );
}

/** @param {Question} question @param {string[]} warnings @param {unknown} [refusal] */
async function ask(question, warnings, refusal) {
  if (document.querySelector('dialog.confirm[open]')) return false; // a second click during the dry run
  const words = h('div', { class: 'effects' }, question.words, [
    warnings.map((text) => h('p', { class: 'problem yet' }, sentence(text))),
    refusal ? problem(refusal) : null,
  ]);
  return confirm({ ...question, words });
}

/**
 * Resolves to the options for the DELETE request, or to null if the user declines.
 * @param {string} to @param {Question} question @param {boolean} [forcible] `force` overrides a refusal
 * @returns {Promise<Options | null>}
 */
export async function confirmDeletion(to, question, forcible, options = {}) {
  const found = await warningsOf('DELETE', to, options).catch((e) => e);
  if (forcible && found.status === 409) {
    const forced = {
      ...question,
      action: 'Delete anyway',
      command: question.command?.concat('--force'),
    };
    return confirmDeletion(to, forced, false, { query: { force: true } });
  }
  const asking = Array.isArray(found) ? ask(question, found) : ask(question, [], found);
  return (await asking) ? options : null;
}

/** Makes a call that edits a resource, and throws if the user declines. @param {string} method @param {string} to @param {Options} o */
export async function saveChecked(method, to, o) {
  const warnings = o.headers?.['if-none-match'] ? [] : await warningsOf(method, to, o);
  if (o.question || warnings.some((text) => !o.accepted?.has(text))) {
    const question = o.question || { title: 'Save this change?', action: 'Save the change' };
    if (!(await ask(question, warnings))) throw new Error('The change was not saved.');
    for (const text of warnings) o.accepted?.add(text);
  }
  return call(method, to, o);
}

/**
 * Notes a resource's ETag when its form opens, and returns a `saveChecked` that replaces only that
 * version. After a conflict, the next save replaces the newer version.
 *
 * A form is filled from a list that may be seconds older than the ETag. So the ETag counts only if
 * `read` afterwards still returns the settings that the form has `shown`.
 * @param {import('../api').ResourceKind} kind @param {string | undefined} name none for a new resource
 * @param {unknown} shown @param {() => Promise<unknown>} read @returns {typeof saveChecked}
 */
export function saverOf(kind, name, shown, read) {
  /** @returns {Promise<Record<string, string>>} */
  async function newest() {
    if (name && !may('get_resource')) return {};
    const from = kind === 'topic' ? 'topics' : `resources/${kind}`; // not every topic is a resource
    const etag = name && (await get(from + path`/${name}`, { also: 404 })).etag;
    return etag ? { 'if-match': `"${etag}"` } : { 'if-none-match': '*' };
  }
  async function loaded() {
    const headers = await newest();
    const same = !headers['if-match'] || JSON.stringify(await read()) === JSON.stringify(shown);
    return same ? headers : { 'if-match': '"outdated"' };
  }
  let condition = loaded().catch(() => null); // saving tries again, and reports the error
  return async (method, to, o) => {
    try {
      return await saveChecked(method, to, {
        ...o,
        headers: (await condition) ?? (await loaded()),
      });
    } catch (e) {
      if (!name || !(e instanceof Failure) || e.status !== 412) throw e;
      condition = newest().catch(() => null);
      throw new Error(
        `Somebody else has changed or deleted ${name} while you were editing it. Save again to store your version, or cancel to keep their change.`,
        { cause: e },
      );
    }
  };
}
