// Users of the node, and pages on which they have signed in with their secrets.
import { call, stranger } from './console.js';

/** Creates a user, and returns its secret. */
export async function createUser(name, role, topics) {
  return (await call('POST', 'users', { name, role, topics })).secret;
}

/** Enters a secret into the sign-in dialog. */
export async function signIn(page, secret) {
  await page.fill('dialog.signin input', secret);
  await page.keyboard.press('Enter');
  await page.waitForSelector('dialog.signin', { state: 'detached' });
}

/** Opens an address, and signs in. `page.refused` lists the requests that got status 403. */
export async function visitAs(secret, place, options) {
  const page = await stranger(place, options);
  page.refused = [];
  page.on('response', (r) => r.status() === 403 && page.refused.push(r.url()));
  await signIn(page, secret);
  await page.waitForSelector('header.frame');
  return page;
}
