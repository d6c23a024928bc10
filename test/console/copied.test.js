// The commands that the console shows must run in a shell as they are, from any directory.
import { equal, match, ok } from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { tmpdir } from 'node:os';
import { go, test, visit } from './console.js';
import { until } from './mock.js';
import { own } from './own.js';
import { screens, settled } from './states.js';

/** @param {string} line */
const shell = (line) => execFileSync('bash', ['-c', line], { cwd: tmpdir(), encoding: 'utf8' });

test('copied commands reach their node, although its directory needs quoting', async (t) => {
  const n = await own(t, { directory: "it's $HOME" });
  const page = await visit('#/overview', {}, n);
  const run = async (/** @type {string} */ words) => {
    const command = page.locator('.command', { hasText: words }).filter({ hasText: '--data' });
    await page.evaluate('navigator.clipboard.writeText("")');
    await command.getByRole('button').first().click();
    return shell(
      await until(() => page.evaluate('navigator.clipboard.readText()'), 'the copied command'),
    );
  };
  await run('device create mine');
  equal((await n.call('GET', 'devices/mine')).deviceId, 'mine');
  await go(page, '#/devices/mine');
  match(await run('device show mine'), /mine/);
});

test('the CLI accepts the flags of every command on every screen', async () => {
  const page = await visit();
  await page.locator('.command', { hasText: '--data' }).first().waitFor();
  const lines = new Set();
  for (const place of Object.values(screens)) {
    await go(page, `#/${place}`);
    await settled(page);
    for (const line of await page.locator('main .command code').allTextContents()) lines.add(line);
  }
  const commands = [...lines].filter((line) => /^\S*gemello\S* /.test(line) || /--data/.test(line));
  ok(commands.length > 15, `found only ${commands.length} commands`);
  for (const line of commands) {
    match(line, / --data /);
    match(shell(line.replace(' --data ', ' --help --data ')), /Usage:/, line);
  }
}, 300_000);
