// The console in Chromium, signed in to the node that run.sh started.
//
//   import { test, visit } from './console.js';
//   test('a device is found by its id', async () => {
//     const page = await visit('#/overview');
//     await page.keyboard.press('/');
//     …
//   });
//
// Each test ends by closing its pages, and fails if the content policy was broken or a script
// failed in one of them. Environment: CONSOLE_DATA is the data directory of the node.
import { equal } from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { after, test as nodeTest } from 'node:test';
import { fileURLToPath } from 'node:url';

/** @typedef {import('playwright-core').Page} Page */

const require = createRequire(import.meta.url);
const web = fileURLToPath(new URL('../../console/web', import.meta.url));
const data = process.env.CONSOLE_DATA;
export const node = data ? JSON.parse(readFileSync(join(data, 'run.json'), 'utf8')) : { admin: '' };
/** The address of the node's pages. @type {string} */
export const home = node.admin;
/** The admin token. */
export const token = data ? readFileSync(join(data, 'admin.token'), 'utf8').trim() : '';

/** Calls the node as an administrator does, without the browser. @param {string} method @param {string} path below /api/v1 @param {unknown} [body]
 * @param {{ home: string, token: string }} [at] another node @returns {Promise<any>} */
export async function call(method, path, body, at = { home, token }) {
  const r = await fetch(`${at.home}/api/v1/${path}`, {
    method, headers: { authorization: `Bearer ${at.token}`, 'content-type': 'application/json' }, body: body === undefined ? undefined : JSON.stringify(body),
  });
  const text = await r.text();
  if (!r.ok) throw new Error(`${method} ${path}: ${r.status} ${text}`);
  return text && JSON.parse(text);
}

/** The text of a command as the console shows it for a node: with the binary's path and --data.
 * @param {string} words without “gemello”, quoted for a shell @param {{ home: string, token: string }} [at] another node */
export async function cli(words, at) {
  const { program, data: directory } = await call('GET', 'status', undefined, at);
  return `${program} ${words} --data ${directory}`;
}

/** Chromium's own calls home are turned off: on a closed network they only fail, many at a time. */
const quiet = ['--disable-gpu', '--disable-quic', '--no-first-run', '--disable-background-networking', '--disable-component-update', '--disable-sync'];
/** @type {Promise<import('playwright-core').Browser> | undefined} */
let started;
// An import of Playwright takes twice as long, because Node then scans its megabytes for exported names.
export const browser = () => (started ??= require('playwright-core').chromium.launch({
  executablePath: execFileSync('sh', ['-c', 'command -v "${CHROMIUM:-chromium}"'], { encoding: 'utf8' }).trim(),
  chromiumSandbox: process.getuid?.() !== 0, // Chromium doesn't start as root with it
  args: quiet,
}));
after(async () => { if (started) await (await started).close(); });

/** What no page may do. @type {string[]} */
let faults = [];
/** Texts of faults that the test at hand provokes. @type {RegExp[]} */
let expected = [];
/** @type {import('playwright-core').BrowserContext[]} */
let open = [];

/** @param {RegExp} fault */
export const expect = (fault) => expected.push(fault);

/** A page of a browser without a past, at an address below `from`. It is not signed in.
 * @param {string} [at] @param {{ from?: string, width?: number, height?: number, theme?: 'light' | 'dark', still?: boolean, zone?: string }} [o] */
export async function stranger(at = '', { from = home, width = 1440, height = 900, theme = 'light', still = false, zone = 'UTC' } = {}) {
  const context = await (await browser()).newContext({ viewport: { width, height }, timezoneId: zone, colorScheme: theme, reducedMotion: still ? 'reduce' : 'no-preference', permissions: ['clipboard-read', 'clipboard-write'] });
  open.push(context);
  context.setDefaultTimeout(30_000);
  await context.exposeBinding('policyReport', (_, text) => { faults.push(`content policy: ${text}`); });
  await context.addInitScript(() => addEventListener('securitypolicyviolation', (e) => /** @type {any} */ (window).policyReport(`${e.effectiveDirective} ${e.blockedURI} ${e.sourceFile}:${e.lineNumber}`)));
  const page = await context.newPage();
  page.on('pageerror', (e) => faults.push(`script: ${e.stack ?? e}`));
  page.on('console', (m) => { if (m.type() === 'error' && /Content Security Policy|Trusted/.test(m.text())) faults.push(m.text()); });
  await page.goto(`${from}/${at}`);
  return page;
}

/** A page with the console's headers and styles and nothing in it, for the modules of base.
 * @param {Parameters<typeof stranger>[1]} [o] */
export async function blank(o) {
  const page = await stranger('mark.svg', o), from = o?.from ?? home;
  const headers = Object.fromEntries([...(await fetch(`${from}/`)).headers].filter(([name]) => !/^(content-(length|encoding)|etag|transfer-encoding)$/.test(name)));
  await page.route(`${from}/blank`, (route) => route.fulfill({ headers, body: '<!doctype html><html lang="en"><head><title>blank</title><link rel="stylesheet" href="/console.css"></head><body><main></main></body></html>' }));
  // A node may serve the modules joined into one script, so they come from this checkout.
  await page.route(/\/(base|frame|screens)\/[\w-]+\.js$/, (route) => route.fulfill({ path: join(web, new URL(route.request().url()).pathname) }));
  await page.goto(`${from}/blank`);
  return page;
}

/** @type {Promise<Page> | undefined} */
let bench;
/** Runs a function in a blank page, which all tests of a file share. It gets a loader of modules, as in `load('base/nodes.js')`.
 * @template T @template [A=undefined] @param {(load: (module: string) => Promise<any>, argument: A) => T | Promise<T>} f @param {A} [argument] @param {Page} [page] @returns {Promise<T>} */
export async function inPage(f, argument, page) {
  const text = `(argument) => (${f})((module) => import('/' + module), argument)`;
  if (!page) {
    if (bench) await (await bench).reload();
    page = await (bench ??= blank().then((p) => { open = open.filter((c) => c !== p.context()); return p; }));
  }
  return page.evaluate(/** @type {any} */ (new Function(`return ${text}`)()), argument);
}

/** A page that signed in by a link, at a place such as `#/devices`.
 * @param {string} [place] @param {Parameters<typeof stranger>[1]} [o] @param {{ home: string, token: string }} [at] another node */
export async function visit(place = '#/overview', o, at = { home, token }) {
  const { code } = await call('POST', 'sign-in-codes', undefined, at);
  const page = await stranger(`#${code}`, { from: at.home, ...o });
  await page.waitForSelector('header.frame');
  await go(page, place);
  return page;
}

/** Changes the address, and waits until the previous screen has left the page.
 * @param {Page} page @param {string} place such as `#/devices` */
export const go = (page, place) => page.evaluate(async (to) => {
  const before = location.href;
  location.hash = to;
  if (location.href !== before) await new Promise((resolve) => addEventListener('hashchange', resolve, { once: true }));
}, place);

/** Presses the button that shows or hides the shell commands. @param {Page} page */
export const toggleCommands = (page) => page.getByRole('button', { name: 'CLI', exact: true }).click();

/** Opens the menu with the time zone, the theme and the sign-out. @param {Page} page */
export const openAccount = (page) => page.getByRole('button', { name: /^Account/ }).click();

/** Waits until an element has the focus, which screens give in a later frame.
 * @param {import('playwright-core').Locator} element */
export const focused = (element) => element.and(element.page().locator(':focus')).waitFor();

/** @param {string} name @param {(t: import('node:test').Test) => unknown} f @param {number} [timeout] in ms */
export const test = (name, f, timeout = 120_000) => nodeTest(name, { timeout }, async (t) => {
  [faults, expected] = [[], []];
  try {
    await f(t);
  } finally {
    await Promise.all(open.map((c) => c.close()));
    open = [];
  }
  equal(faults.filter((text) => !expected.some((e) => e.test(text))).join('\n'), '');
});

const axe = readFileSync(require.resolve('axe-core/axe.min.js'), 'utf8');
/** Fails if a page breaks a rule of WCAG 2.2 A or AA that axe-core can check. @param {Page} page @param {string[]} [only] rules */
export async function accessible(page, only) {
  // Over the debugger, which the content policy doesn't bind.
  if (!await page.evaluate('"axe" in window')) await page.evaluate(axe);
  const found = await page.evaluate(async (rules) => {
    const runOnly = rules ? { type: 'rule', values: rules } : ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa'];
    // Text that fades in is judged by its final color. Waiting would not do, because new rows can arrive during the check.
    const finished = new CSSStyleSheet();
    finished.replaceSync('* { animation-duration: 0s !important; }');
    document.adoptedStyleSheets.push(finished);
    // By default axe also parses the style sheets each time, for an experimental rule that it then leaves out.
    const preload = { assets: ['media'] };
    const r = await /** @type {any} */ (window).axe.run(document, { runOnly, preload, resultTypes: ['violations'] });
    document.adoptedStyleSheets = document.adoptedStyleSheets.filter((sheet) => sheet !== finished);
    return r.violations.map((/** @type {any} */ v) => `${v.id}: ${v.help}\n${v.nodes.slice(0, 5).map((/** @type {any} */ n) => `    ${n.html.slice(0, 200)}\n      ${n.failureSummary.replace(/\s+/g, ' ').slice(0, 300)}`).join('\n')}`);
  }, only);
  equal(found.join('\n'), '', `${page.url()} isn’t accessible to all`);
}
