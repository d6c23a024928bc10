// The reference data of a pipeline, with the version that is in force.

import { href } from '../base/address.js';
import { get, path } from '../base/api.js';
import { sentence } from '../base/editor.js';
import { clock, counted, iso, ms } from '../base/format.js';
import { h } from '../base/nodes.js';

/** How old the list may be, in milliseconds, when the page is drawn again. */
const FRESH = 3000;

/**
 * Returns the function that draws the references of a pipeline, and loads their versions when needed.
 * @param {{name: string, signal: AbortSignal, changed: () => void}} options
 */
export function references({ name, signal, changed }) {
  /** @type {import('../api').Reference[]} */
  let list = [];
  let asked = -Infinity;

  async function load() {
    asked = Infinity;
    try {
      const answer = (await get(path`pipelines/${name}/references`, { signal })).references;
      const differs = JSON.stringify(answer) !== JSON.stringify(list);
      list = answer;
      if (differs) changed();
    } catch {
      /* the page reports a pipeline that cannot be read */
    }
    asked = performance.now();
  }

  /** @param {import('../api').Reference} r */
  function version(r) {
    const updated = ms(r.updated);
    return h(
      'dd',
      {},
      r.version
        ? [
            `version ${r.version}, ${counted(r.rowCount, 'row')}, since `,
            h('time', { title: iso(updated), datetime: iso(updated) }, clock(updated)),
          ]
        : 'no data yet',
      r.topic
        ? [', from the topic ', h('a', { href: href('topics', r.topic) }, r.topic)]
        : r.file && `, from ${r.file}`,
      r.problem && h('p', { class: 'bad' }, sentence(r.problem)),
    );
  }

  return (/** @type {import('../api').Pipeline} */ p) => {
    if (!p.references) return null;
    if (performance.now() - asked > FRESH) load();
    return h(
      'section',
      { key: 'references' },
      h('h2', {}, 'Reference data'),
      h(
        'dl',
        {},
        list.map((r) => [h('dt', { class: 'm' }, r.name), version(r)]),
      ),
    );
  };
}
