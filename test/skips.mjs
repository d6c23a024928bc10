// A reporter for `node --test` that appends each skipped test or suite to the file named by
// SKIPS_FILE. It writes synchronously, because --test-force-exit does not wait for streams.
import { appendFileSync } from 'node:fs';
import { Transform } from 'node:stream';

export default new Transform({
  writableObjectMode: true,
  transform({ type, data }, _encoding, done) {
    const finished = type === 'test:pass' || type === 'test:fail';
    const reason = finished && (data.skip || data.todo);
    if (reason) appendFileSync(process.env.SKIPS_FILE, `  ${data.name}: ${reason}\n`);
    done();
  },
});
