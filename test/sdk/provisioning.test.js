'use strict';
// The provisioning rows of the checklist (checklist.js). Each case of a row runs over each of the
// row's transports. Enrollments are created on one node of the hub, and devices register on the
// other.
//
// A registration takes at least a second, most of it spent waiting for the first poll, so many
// cases run at once.
require('./addresses.js');
const assert = require('node:assert/strict');
const { readFileSync } = require('node:fs');
const { join } = require('node:path');
const { after, before, describe, it, test } = require('node:test');
const checklist = require('./checklist.js');
const { linked } = require('./hub.js');
const allocation = require('./provisioning/allocation.js');
const certificates = require('./provisioning/certificates.js');
const { rules } = require('./provisioning/existing.js');
const languages = require('./provisioning/languages.js');
const moves = require('./provisioning/moves.js');
const throttling = require('./provisioning/throttling.js');

const TIMEOUT = { timeout: 300e3 };
const NO_ADDRESS = 'a second hub needs an address of its own';

const quick = ['attestation', 'existing', 'refusals', 'service'].map(
  (name) => require(`./provisioning/${name}.js`).rows,
);

/**
 * Declares the tests of some rows.
 * @param {Record<string, Record<string, (transport: string) => Promise<void>>>} rows
 * @param {(transports: string[], index: number) => string[]} [choose] picks the transports for the
 *   case with an index in its row; by default a case runs over all transports of the row
 */
function declare(rows, choose = (transports) => transports) {
  for (const [row, cases] of Object.entries(rows)) {
    const marks = checklist.provisioning[row][1].split(' ');
    const transports = marks.flatMap((mark) => checklist.transports[mark]);
    Object.entries(cases).forEach(([title, run], index) => {
      for (const transport of choose(transports, index)) {
        it(`${row} ${transport}: ${title}`, TIMEOUT, () => run(transport));
      }
    });
  }
}

test('each row of the checklist has its tests, and no test is without a row', () => {
  const all = [...quick, certificates.rows, moves.rows, throttling.rows, allocation.rows];
  const tested = new Set(all.flatMap((rows) => Object.keys(rows)));
  assert.deepEqual([...tested].sort(), Object.keys(checklist.provisioning).sort());
});

test('docs/reference/sdk.md tells the state of each row', () => {
  const page = readFileSync(join(__dirname, '../../docs/reference/sdk.md'), 'utf8').split('\n');
  const rows = page.filter((line) => /^\| P(?!4 )\d+ /.test(line));
  assert.deepEqual(rows, checklist.lines().provisioning);
});

describe('provisioning', { concurrency: true }, () => {
  describe('expiry and revocation', { concurrency: true }, () => declare(certificates.rows));
  describe('custom allocation', { concurrency: 5 }, () => declare(allocation.rows));
  describe('one hub', { concurrency: 16 }, () => {
    declare(rules, (transports, index) => [transports[index % transports.length]]);
    for (const rows of quick) declare(rows);
  });

  for (const sdk of languages.sdks) {
    describe(sdk.name, { concurrency: sdk.transports.length, skip: sdk.skip }, () => {
      let program;
      before(() => (program = sdk.start()));
      after(() => program.stop());
      for (const [title, run] of Object.entries(languages.cases)) {
        for (const transport of sdk.transports) {
          it(`${transport}: ${title}`, TIMEOUT, () => run(program, transport, sdk));
        }
      }
    });
  }
});

// These cases come last, because a linked hub gets a share of all new devices.
describe('provisioning with other hubs', { concurrency: true, skip: !linked && NO_ADDRESS }, () => {
  describe('low rates', { concurrency: true }, () => declare(throttling.rows));
  describe('linked hub', { concurrency: 1 }, () => {
    before(moves.link);
    after(moves.unlink);
    describe('moves', { concurrency: true }, () => declare(moves.rows));
    it('devices wait for a hub that is down, and others do not', TIMEOUT, moves.outage);
  });
});
