import { deepEqual, equal, ok } from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { inPage, test } from '../console.js';

test('a shell reads a command as it was meant, whatever a device has sent', async () => {
  const bodies = [
    'a\x15echo hit\n',
    "\x1b[2J it's \\ !! $HOME `id`",
    '\u202e\u200bé\u{e0041}\t\x7f\u009b',
    '',
  ];
  const lines = await inPage(async (load, texts) => {
    const { commandLine } = await load('base/parts.js');
    return texts.map((/** @type {string} */ body) =>
      commandLine(['route', 'test', '--body', body]),
    );
  }, bodies);
  equal(lines[0], "gemello route test --body $'a\\x15echo hit\\x0a'");
  for (const [i, body] of bodies.entries()) {
    ok(!/\p{C}/u.test(lines[i]), lines[i]);
    const words = execFileSync('bash', ['-c', `gemello() { printf '%s\\0' "$@"; }; ${lines[i]}`], {
      encoding: 'utf8',
    });
    deepEqual(words.split('\0'), ['route', 'test', '--body', body, '']);
  }
});

test('an id that begins with a hyphen cannot pass for a flag', async () => {
  const lines = await inPage(async (load) => {
    const { commandLine, operand } = await load('base/parts.js');
    return ['d1', '--admin=x'].map((id) =>
      commandLine(['method', 'invoke', operand(id), operand('m'), '--payload', -1]),
    );
  });
  deepEqual(lines, [
    'gemello method invoke d1 m --payload -1',
    'gemello method invoke --payload -1 -- --admin=x m',
  ]);
});
