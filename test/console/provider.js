// A real OpenID Connect provider (npm's oidc-provider), and a node that uses it.
//
//   const n = await withProvider(t, { ana: ['milan'] }, [{ values: ['milan'], role: 'viewer' }]);
//   await signOn(await stranger('', { from: n.home }), 'ana');
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import Provider from 'oidc-provider';
import { own } from './own.js';

const SECRET = 'the-client-secret';

/** Starts a provider and a node, which both end with the test.
 * @param {{ after(f: () => unknown): void }} t @param {Record<string, string[]>} people the roles of each person at the provider @param {object[]} roles oidc.roles */
export async function withProvider(t, people, roles) {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const dir = mkdtempSync(join(tmpdir(), 'provider-'));
  t.after(() => {
    server.close().closeAllConnections();
    rmSync(dir, { recursive: true });
  });
  writeFileSync(join(dir, 'secret'), SECRET);
  // For the browser, localhost is another site than the node's 127.0.0.1, as a real provider is.
  const issuer = `http://localhost:${/** @type {any} */ (server.address()).port}`;

  // The redirect URL needs the node's port, which the node keeps when it starts again.
  /** @type {string[]} */
  const args = [];
  const n = await own(t, { args });
  const callback = `${n.home}/sso/callback`;
  await n.end();

  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const provider = new Provider(issuer, {
    clients: [{ client_id: 'gemello', client_secret: SECRET, redirect_uris: [callback] }],
    jwks: { keys: [privateKey.export({ format: 'jwk' })] },
    cookies: { keys: [SECRET] },
    pkce: { required: () => true },
    claims: { email: ['email'], profile: ['roles'] },
    features: { devInteractions: { enabled: false } },
    ttl: { AccessToken: 600, Grant: 600, IdToken: 600, Interaction: 600, Session: 600 },
    findAccount: (_, id) => ({
      accountId: id,
      claims: () => ({ sub: id, email: `${id}@example.com`, roles: people[id] }),
    }),
  });
  const serve = provider.callback();
  server.on('request', (request, response) =>
    request.url?.startsWith('/interaction/')
      ? interact(provider, request, response)
      : serve(request, response),
  );

  const oidc = {
    issuer,
    client_id: 'gemello',
    client_secret_file: join(dir, 'secret'),
    redirect_url: callback,
    roles: JSON.stringify(roles),
  };
  args.push(...Object.entries(oidc).map(([key, value]) => `--oidc.${key}=${value}`));
  await n.start();
  return n;
}

/** The provider's sign-in page. The library's own page for development loads a font from the internet.
 * @param {any} provider @param {import('node:http').IncomingMessage} request @param {import('node:http').ServerResponse} response */
async function interact(provider, request, response) {
  const { params } = await provider.interactionDetails(request, response);
  if (request.method === 'GET') {
    response.setHeader('content-type', 'text/html');
    response.end('<form method="post"><input name="login"></form>');
    return;
  }
  const accountId = new URLSearchParams(await text(request)).get('login');
  const grant = new provider.Grant({ accountId, clientId: params.client_id });
  grant.addOIDCScope(params.scope);
  const result = { login: { accountId }, consent: { grantId: await grant.save() } };
  await provider.interactionFinished(request, response, result);
}

/** Goes from the console's sign-in dialog through the provider's sign-in page.
 * @param {import('playwright-core').Page} page @param {string} name */
export async function signOn(page, name) {
  await page.getByRole('button', { name: 'Sign in with single sign-on' }).click();
  await page.fill('input[name=login]', name);
  await page.keyboard.press('Enter');
}
