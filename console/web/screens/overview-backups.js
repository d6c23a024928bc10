// What the overview says about backups. A failing or overdue backup is in the list of problems.

import { get } from '../base/api.js';
import { duration } from '../base/format.js';
import { h } from '../base/nodes.js';
import { may } from '../base/rights.js';
import { repeat } from './shared-repeat.js';

/** @param {import('../api').BackupStatus} status @returns {[fact: string, more: string] | null} */
function describe({ rehearsal, off, ageSeconds, every, keep }) {
  if (rehearsal)
    return ['This hub rehearses a restore.', 'Its sinks, webhooks, bridges and backups are off.'];
  if (off) return null;

  const more = every
    ? `The node makes a backup every ${every}, and keeps backups for ${keep}.`
    : 'To make backups on a schedule, set backup.location.';
  if (ageSeconds === undefined) return ['The hub has no backup yet.', more];
  return [`The last good backup is ${duration(ageSeconds * 1000)} old.`, more];
}

/** Returns the function that draws the section. @param {AbortSignal} signal @param {() => void} changed */
export function backups(signal, changed) {
  /** @type {ReturnType<typeof describe>} */
  let texts = null;
  if (may('show_backups')) {
    const tell = (/** @type {{ value?: import('../api').BackupStatus }} */ { value }) => {
      texts = value ? describe(value) : null;
      changed();
    };
    repeat(signal, () => get('backups', { signal }), tell, 30_000);
  }

  return () =>
    texts &&
    h(
      'section',
      { class: 'sheet backups', 'aria-label': 'Backups' },
      h('h2', {}, 'Backups'),
      h('div', { class: 'body' }, h('p', {}, texts[0]), h('small', {}, texts[1])),
    );
}
