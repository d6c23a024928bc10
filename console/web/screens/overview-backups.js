// What the overview says about backups. A failing or overdue backup is in the node's health report.

import { duration } from '../base/format.js';

/** @param {import('../api').BackupStatus | null} status @returns {import('./overview-health.js').Finding[]} */
export function ofBackups(status) {
  if (status?.rehearsal) {
    const more = 'Its sinks, webhooks, bridges and backups are off.';
    return [{ tone: 'yet', fact: 'This hub rehearses a restore.', more }];
  }
  if (!status || status.off) return [];

  const { ageSeconds, every, keep, failure, overdue } = status;
  const more = every
    ? `The node makes a backup every ${every}, and keeps backups for ${keep}.`
    : 'To make backups on a schedule, set backup.location.';
  if (ageSeconds === undefined) return [{ tone: 'yet', fact: 'The hub has no backup yet.', more }];

  const isCurrent = every && !failure && !overdue;
  const fact = `The last good backup is ${duration(ageSeconds * 1000)} old.`;
  return [{ tone: isCurrent ? 'well' : 'yet', fact, more }];
}
