// The writers of a topic.

import { href } from '../base/address.js';
import { h } from '../base/nodes.js';
import { seesHub } from '../base/rights.js';

/** @typedef {import('../api').Topic} Topic */

/** Reports whether a pipeline writes to a topic. @param {{ writers: string[] }} t */
export const holdsResults = (t) => t.writers.some((w) => w.startsWith('pipeline '));

/** Who writes a topic, as the node names them: devices, hub, pipeline NAME, route NAME. @param {Topic} t */
export const writers = (t) =>
  t.writers.map((w, i) => [
    i > 0 && ', ',
    !seesHub()
      ? w
      : w.startsWith('pipeline ')
        ? h('a', { href: href('pipelines', w.slice(9)) }, w)
        : w.startsWith('route ')
          ? h('a', { href: href('routes') }, w)
          : w,
  ]);
