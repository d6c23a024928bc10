// What the console promises, measured: headless Chromium beside real nodes. Run by
//
//   make console-bench                        all parts
//   make console-bench ONLY=tail,list         some of them
//
// RUNS     of each time that is taken (20)
// DEVICES  of the large fleet (100000)
// SHARE    of the hour in fast motion and of the records that watching is measured with (1)
import { clean } from './bench/node.js';
import { closeBrowser } from './bench/browser.js';
import { table } from './bench/figures.js';
import { DEVICES, makeFleet } from './bench/fleet.js';

/** @typedef {{ runs: number, devices: number, share: number, say: (text: string) => void, fleet: () => Promise<import('./bench/node.js').Node> }} Setting */

/** Parts, and how many minutes each may take. @type {Record<string, number>} */
const parts = { size: 2, tail: 10, hour: 40, watch: 30, tabs: 10, screen: 20, list: 20 };

const number = (/** @type {string} */ name, /** @type {number} */ otherwise) => {
  const v = Number(process.env[name] || otherwise);
  if (!(v > 0)) throw new Error(`${name} has to be a number above 0`);
  return v;
};
const only = process.argv.slice(2).flatMap((/** @type {string} */ a) => a.split(',')).filter(Boolean);
const unknown = only.find((/** @type {string} */ name) => !Object.hasOwn(parts, name));
if (unknown) {
  console.error(`There is no part ${unknown}. Those there are: ${Object.keys(parts).join(', ')}`);
  process.exit(2);
}

const say = (/** @type {string} */ text) => console.error(`  ${text}`);
const devices = number('DEVICES', DEVICES);
/** @type {Promise<import('./bench/node.js').Node> | undefined} */
let fleet;
/** @type {Setting} */
const setting = { runs: number('RUNS', 20), devices, share: number('SHARE', 1), say, fleet: () => (fleet ??= makeFleet(say, devices)) };

for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, async () => { await clean(); process.exit(130); });
process.once('uncaughtException', async (/** @type {any} */ e) => { console.error(e); await clean(); process.exit(1); });
const figures = [];
let failed = 0;
for (const [name, minutes] of Object.entries(parts)) {
  if (only.length && !only.includes(name)) continue;
  console.error(`${new Date().toISOString().slice(11, 19)} ${name}`);
  let timer;
  try {
    const late = new Promise((_, reject) => { timer = setTimeout(() => reject(new Error(`not done within ${minutes} minutes`)), minutes * 60_000); });
    const measured = await Promise.race([late, import(`./bench/${name}.js`).then((part) => part.run(setting))]);
    for (const figure of measured) figures.push({ ...figure, part: name });
  } catch (e) {
    failed++;
    console.error(`${name} failed: ${e instanceof Error ? e.stack : e}`);
  }
  clearTimeout(timer);
}
console.log(table(figures));
await Promise.all([closeBrowser(), clean()]);
process.exit(failed ? 1 : 0);
