// Creates and changes stored dashboards.
//
// The console saves each edit at once. An edit is a function that changes a dashboard, so after a
// conflict it is simply applied again to the newer version, and nobody's work is lost.

import { Failure, get, path } from '../base/api.js';
import { slug } from './dashboard-slug.js';

/** @typedef {import('../api').Dashboard} Dashboard */
/** @typedef {import('../api').DashboardPanel} Panel */
/** @typedef {(dashboard: Dashboard) => void} Edit changes its argument, or throws to refuse */

/** Each drag of a panel is a save, so the user confirms a warning only once. @type {Set<string>} */
const accepted = new Set();

/** @param {unknown} e */
const isConflict = (e) => e instanceof Failure && e.status === 412;

/** @param {string} name @param {Partial<Dashboard>} body @param {Record<string, string>} headers @returns {Promise<Dashboard>} */
async function put(name, body, headers) {
  const { saveChecked } = await import('./resource-edit.js');
  return saveChecked('PUT', path`dashboards/${name}`, { body, headers, accepted });
}

/**
 * Applies an edit to the newest version of a dashboard, and returns the stored result. The request
 * has no signal, so leaving the screen does not cancel it.
 * @param {string} name
 * @param {Edit} edit
 * @returns {Promise<Dashboard>}
 */
export async function changeDashboard(name, edit) {
  for (let tries = 1; ; tries++) {
    const { etag, updated, warnings, ...body } = await get(path`dashboards/${name}`);
    edit(body);
    try {
      const headers = { 'if-match': `"${etag}"` };
      return await put(name, body, headers);
    } catch (e) {
      if (!isConflict(e) || tries === 5) throw e;
    }
  }
}

/**
 * Creates a dashboard under a free name that follows from its title, and returns that name.
 * @param {string} title
 * @param {Panel[]} panels
 * @param {import('./dashboard-audience.js').Settings} settings
 * @param {string} [range]
 */
export async function createDashboard(title, panels, settings, range) {
  const stem = slug(title, '-') || 'dashboard';
  for (let n = 1; ; n++) {
    const name = n === 1 ? stem : `${stem}-${n}`;
    try {
      const headers = { 'if-none-match': '*' };
      await put(name, { title, panels, range, ...settings }, headers);
      return name;
    } catch (e) {
      if (!isConflict(e) || n === 100) throw e;
    }
  }
}
