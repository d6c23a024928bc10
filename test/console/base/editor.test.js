import { deepEqual, equal } from 'node:assert/strict';
import { accessible, blank, inPage, test } from '../console.js';

test('completion, errors and undo work at their place', async () => {
  const page = await blank();
  await inPage(async (load) => {
    const { editor } = await load('base/editor.js');
    const w = /** @type {any} */ (window);
    w.log = [];
    w.editor = editor({
      label: 'Query', value: 'SELECT *\nFROM devices', signal: new AbortController().signal, enter: (/** @type {string} */ t) => w.log.push(t),
      complete: (/** @type {string} */ word) => ['temperature', 'tempo', 'humidity'].filter((f) => f.startsWith(word)).map((text) => ({ text, detail: 'number' })),
    });
    document.querySelector('main')?.append(w.editor.node);
  }, undefined, page);
  const value = () => page.evaluate('editor.value');
  await page.focus('textarea');
  await page.keyboard.press('Control+End');
  await page.keyboard.type(' WHERE tem');
  equal(await page.locator('.choices li').count(), 2);
  await accessible(page);
  await page.keyboard.press('ArrowDown');
  await page.keyboard.press('Enter');
  equal(await value(), 'SELECT *\nFROM devices WHERE temperature');
  await page.keyboard.press('Control+z');
  equal(await value(), 'SELECT *\nFROM devices WHERE tem');
  await page.evaluate('editor.mark([{ line: 2, column: 6, message: "no such source", expected: "a topic" }])');
  equal(await page.textContent('.text .wrong'), 'devices');
  equal(await page.innerText('.marks li'), 'Line 2, column 6 No such source. Expected a topic.');
  await accessible(page);
  await page.click('.marks button');
  await page.keyboard.type('my');
  equal(await value(), 'SELECT *\nFROM mydevices WHERE tem');
  await page.keyboard.press('Control+Enter');
  deepEqual(await page.evaluate('log'), ['SELECT *\nFROM mydevices WHERE tem']);
  // The copy lies under the text: both have the same size.
  const sizes = await page.evaluate('[...document.querySelectorAll(".text > pre, textarea")].map((e) => [e.clientWidth, e.clientHeight, e.scrollHeight])');
  deepEqual(sizes[0], sizes[1]);
});

test('a text of 1 MiB can be edited', async () => {
  const page = await blank();
  await inPage(async (load) => {
    const { editor } = await load('base/editor.js');
    const w = /** @type {any} */ (window);
    w.editor = editor({ label: 'Query', value: 'x '.repeat(1 << 19), signal: new AbortController().signal });
    document.querySelector('main')?.append(w.editor.node);
  }, undefined, page);
  await page.focus('textarea');
  await page.keyboard.type('y');
  equal(await page.evaluate('editor.value.length'), (1 << 20) + 1);
});

test('a suggestion replaces exactly the marked characters, also after an emoji', async () => {
  const page = await blank();
  await inPage(async (load) => {
    const { editor } = await load('base/editor.js');
    const w = /** @type {any} */ (window);
    w.editor = editor({ label: 'Query', value: "SELECT\n'😀', gps.lta FROM devices", signal: new AbortController().signal, complete: () => [{ text: 'one' }, { text: 'two' }] });
    document.querySelector('main')?.append(w.editor.node);
    w.editor.mark([{ line: 2, column: 6, length: 7, message: 'no such field', warning: true, suggestion: 'gps.lat' }]);
  }, undefined, page);
  equal((await page.locator('.doubtful').allTextContents()).join(''), 'gps.lta');
  equal(await page.getAttribute('textarea', 'aria-invalid'), 'false');
  await page.getByRole('button', { name: 'Use gps.lat' }).press('Enter');
  equal(await page.inputValue('textarea'), "SELECT\n'😀', gps.lat FROM devices");
  await page.keyboard.type(' ');
  await page.keyboard.press('Control+Space');
  await page.getByText('2 suggestions.').waitFor({ state: 'attached' });
  await accessible(page);
});
