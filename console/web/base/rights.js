// Who is signed in, and what that user may do.
//
//   may('delete_device') && h('button', { click: remove }, 'Delete')
//   keys(signal, { ...(may('create_job') && { n: ['Create a job', create] }) });
//
// The node lists the operations of the admin API that the session may call, so the console knows
// no roles. A control whose operation is not listed is left out, not disabled. The node checks
// every request regardless of what the console shows.

import { get } from './api.js';
import { pause } from './state.js';

/** The session. The frame reads it before it opens a screen. Only an `admin` sees the server's paths. `person` is the readable name after single sign-on.
 * `devices` is the condition of a user who is limited to a group of devices. */
export const user = {
  actor: '',
  person: '',
  role: '',
  devices: '',
  admin: false,
  operations: /** @type {string[]} */ ([]),
};

/** Reports whether the user may call an operation of the admin API. @param {string} operation */
export const may = (operation) => user.operations.includes(operation);

/** Reports whether the user may see the whole hub, and not only some topics or devices. */
export const seesHub = () => may('status') && !user.devices;

/** Reads the session, and asks the user to sign in if there is none. */
export async function identify() {
  const { actor, person = '', role, devices = '', rights, operations } = await get('session');
  const admin = rights.includes('administer');
  Object.assign(user, { actor, person, role, devices, admin, operations });
}

/** Reads the session every few seconds while the page is visible, so that the page notices its end or other rights. */
export async function pollSession() {
  for (;;) {
    await pause(3000);
    await reloadIfChanged().catch(() => {}); // the screen's own requests report other failures
  }
}

/** Reloads the page if a new session belongs to another user or has other rights. */
export async function reloadIfChanged() {
  const before = JSON.stringify(user);
  await identify();
  if (JSON.stringify(user) !== before) location.reload();
}
