// How much the console's first page loads.
import { readdirSync } from 'node:fs';
import { get } from 'node:http';
import { fileURLToPath } from 'node:url';
import { start } from './node.js';

/** @param {string} url @param {string} coding @returns {Promise<{ status: number, size: number }>} */
const size = (url, coding) => new Promise((resolve, reject) => {
  get(url, { headers: { 'accept-encoding': coding } }, (/** @type {any} */ r) => {
    let n = 0;
    r.on('data', (/** @type {any} */ d) => { n += d.length; }).on('end', () => resolve({ status: r.statusCode, size: n }));
  }).on('error', reject);
});

export async function run() {
  const node = await start(), web = fileURLToPath(new URL('../../../console/web/', import.meta.url));
  let plain = 0, compressed = 0;
  for (const file of readdirSync(web, { recursive: true })) {
    if (file.startsWith('screens')) continue; // joined into console.js, or loaded on demand
    const one = await size(`${node.home}/${file}`, 'identity');
    if (one.status !== 200) continue; // a folder, or for those who write it
    plain += one.size;
    compressed += (await size(`${node.home}/${file}`, 'gzip')).size;
  }
  await node.stop();
  const kb = (/** @type {number} */ n) => `${(n / 1000).toFixed(1)} KB`;
  return [
    { what: 'size of what the first page loads', value: kb(plain), goal: '≤ 520 KB', met: plain <= 520_000 },
    { what: 'compressed', value: kb(compressed), goal: '≤ 160 KB', met: compressed <= 160_000 },
  ];
}
