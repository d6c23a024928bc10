// A reporter for `node --test` that appends each skipped test or suite to the file named by
// SKIPS_FILE, and each failure to the file named by FAILURES_FILE, if that variable is set. It
// writes synchronously, because --test-force-exit does not wait for streams.
import { appendFileSync } from 'node:fs';
import { Transform } from 'node:stream';
import { stripVTControlCharacters } from 'node:util';

const { SKIPS_FILE, FAILURES_FILE } = process.env;

/** The start of an error's message, and the lines of test files that led to the error. */
function summary(error) {
  const message = String(error?.message ?? error).split('\n');
  const frames = String(error?.stack).split('\n');
  const places = frames.filter((line) => /^\s+at .*\.test\.js:/.test(line));
  const lines = [...message.slice(0, 10), ...places.slice(0, 2)];
  return lines.map((line) => `  ${stripVTControlCharacters(line).slice(0, 300)}\n`).join('');
}

export default new Transform({
  writableObjectMode: true,
  transform({ type, data }, _encoding, done) {
    const finished = type === 'test:pass' || type === 'test:fail';
    const reason = finished && (data.skip || data.todo);
    if (reason) appendFileSync(SKIPS_FILE, `  ${data.name}: ${reason}\n`);
    const error = type === 'test:fail' && data.details?.error;
    if (error && FAILURES_FILE && error.failureType !== 'subtestsFailed') {
      appendFileSync(FAILURES_FILE, `FAIL ${data.name}\n${summary(error.cause ?? error)}`);
    }
    done();
  },
});
