import { deepEqual, equal } from 'node:assert/strict';
import { accessible, blank, inPage, test } from '../console.js';

test('a command is quoted for a shell and copied', async () => {
  const page = await blank();
  await inPage(async (load) => {
    const { command, said } = await load('base/parts.js');
    document.documentElement.classList.add('with-commands');
    document.querySelector('main')?.append(command('twin', 'patch', "it's; rm -rf", "it's $HOME", '{"a":1}', 7));
    said.watch((/** @type {string} */ v) => { if (v) document.title = v; });
  }, undefined, page);
  const text = `gemello twin patch "it's; rm -rf" 'it'\\''s $HOME' '{"a":1}' 7`;
  equal(await page.textContent('.command code'), text);
  await page.click('.command button');
  await page.waitForFunction(() => document.title === 'Command copied');
  equal(await page.evaluate('navigator.clipboard.readText()'), text);
});

test('what can’t be undone is done once its id is typed', async () => {
  const page = await blank();
  const ask = () => inPage(async (load) => {
    const { confirm } = await load('base/parts.js');
    /** @type {any} */ (window).answer = 'none';
    confirm({ title: 'Delete the device', words: 'Its twin goes, too.', type: 'd\u202e1', action: 'Delete', command: ['device', 'delete', 'd1'] }).then((/** @type {boolean} */ v) => { /** @type {any} */ (window).answer = v; });
  }, undefined, page);
  await ask();
  await page.keyboard.type('d1');
  await page.keyboard.press('Enter');
  equal(await page.evaluate('answer'), 'none');
  await accessible(page);
  await page.fill('dialog input', 'd‹U+202E›1');
  await page.keyboard.press('Enter');
  await page.waitForFunction(() => /** @type {any} */ (window).answer === true);
  await ask();
  await page.keyboard.press('Escape');
  await page.waitForFunction(() => /** @type {any} */ (window).answer === false);
  equal(await page.locator('dialog').count(), 0);
});

test('a problem says what, why and how to go on', async () => {
  const got = await inPage(async (load) => {
    const { Failure } = await load('base/api.js'), { empty, presence, problem } = await load('base/parts.js');
    const text = (/** @type {Element} */ e) => e.textContent;
    return [
      text(problem(new Failure(501, { message: 'exports to files', trackingId: 'x1', logged: true }))), text(problem(new Failure(400, { message: 'No such word.', trackingId: 'x2', expected: 'FROM' }), () => {})),
      text(empty('No jobs yet.', 'job', 'create')), ...[{ connectionState: 'Connected' }, { connectionState: 'Disconnected' }, { status: 'disabled' }].map((d) => text(presence(d))),
    ];
  });
  deepEqual(got, ['This hub does not support this feature: exports to filesFor details, search the node’s log for the tracking ID x1', 'No such word. Expected: FROM.Try again', 'No jobs yet.gemello job createCopy', 'Online', 'Offline', 'Disabled']);
});
