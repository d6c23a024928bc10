// Saves every screen, tab and main dialog as DIR/NAME-WIDTH-THEME.png.
//
//   test/console/run.sh --screenshots DIR [NAME ...]
//   CONSOLE_DATA=./data node test/console/screenshots.js DIR [NAME ...]
//
// The first form starts its own demo node. In the second, CONSOLE_DATA is the data directory of a
// running `gemello serve --demo`. The script adds devices, pipelines and jobs to the node, some of
// them faulty, so that each screen has something to show.
//
// SEED=0 leaves the demo unchanged. WIDTHS (default 1440,390) and THEMES (default light,dark) select variants.
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { browser, call, stranger, visit } from './console.js';
import { screens, seed, settled } from './states.js';

const [dir = 'shots', ...only] = process.argv.slice(2), { SEED, WIDTHS = '1440,390', THEMES = 'light,dark' } = process.env;
mkdirSync(dir, { recursive: true });
if (SEED !== '0' && !await call('GET', 'pipelines/plant').catch(() => null)) await seed();

/** Views that need a click, each with its place and the name of the button. */
const clicked = {
  'create-device': ['devices', 'Create device'], 'connection-string': ['devices/demo-0007', 'Connection string'], 'delete-device': ['devices/demo-0007', 'Delete'],
};
const all = { ...screens, connect: 'overview?connect=demo-0001', 'device-query': 'devices?query=SELECT deviceId, tags.site FROM devices', configuration: 'jobs?configuration=pace', ...clicked };
const wanted = (/** @type {string} */ name) => !only.length || only.includes(name);

for (const width of WIDTHS.split(',').map(Number)) {
  for (const theme of /** @type {('light' | 'dark')[]} */ (THEMES.split(','))) {
    const size = { width, height: width > 1000 ? 900 : 844, theme };
    /** @param {import('playwright-core').Page} page @param {string} name */
    const save = (page, name, fullPage = true) => page.screenshot({ path: join(dir, `${name}-${width}-${theme}.png`), fullPage });
    const page = await visit('#/nowhere', size);
    for (const [name, target] of Object.entries(all).filter(([name]) => wanted(name))) {
      const [place, button] = [target].flat();
      await page.evaluate((to) => { location.hash = to; }, `#/${place}`);
      await settled(page);
      if (button) await page.getByRole('button', { name: button, exact: true }).click();
      await page.waitForTimeout(1500); // live rows and charts fill
      await save(page, name, !await page.locator('dialog').count());
      if (button) await page.keyboard.press('Escape');
    }
    if (wanted('docs')) await page.goto(new URL('docs/guides/use-the-console.md', page.url()).href).then(() => save(page, 'docs', false));
    await page.context().close();
    if (!wanted('sign-in')) continue;
    const outside = await stranger('', size);
    await outside.getByRole('dialog').waitFor();
    await save(outside, 'sign-in', false);
    await outside.context().close();
  }
}
await (await browser()).close();
