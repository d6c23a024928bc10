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
const { setTimeout: delay } = require('node:timers/promises');
const checklist = require('./checklist.js');
const { linked } = require('./hub.js');
const allocation = require('./provisioning/allocation.js');
const certificates = require('./provisioning/certificates.js');
const { provision } = require('./provisioning/device.js');
const { sharedCAGroup, sharedKeyGroup } = require('./provisioning/enrollments.js');
const { rules } = require('./provisioning/existing.js');
const languages = require('./provisioning/languages.js');
const moves = require('./provisioning/moves.js');
const throttling = require('./provisioning/throttling.js');

const TIMEOUT = { timeout: 300e3 };

const quick = ['attestation', 'existing', 'refusals', 'service'].map(
  (name) => require(`./provisioning/${name}.js`).rows,
);

let lastStart = Promise.resolve();

/**
 * Declares a test that starts a moment after the test before it. If dozens began their TLS
 * handshakes together, a slow machine would not finish them within the hub's time limit.
 * @param {string} name
 * @param {() => Promise<unknown>} run
 */
function paced(name, run) {
  it(name, TIMEOUT, async () => {
    await (lastStart = lastStart.then(() => delay(40)));
    await run();
  });
}

/** Prepares what many cases share, so that they do not all wait for it and then start together. */
async function warmUp() {
  await sharedCAGroup();
  await provision(await (await sharedKeyGroup()).member(), 'HTTPS');
}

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
        paced(`${row} ${transport}: ${title}`, () => run(transport));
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

function withOneHub() {
  describe('expiry and revocation', { concurrency: 8 }, () => declare(certificates.rows));
  describe('custom allocation', { concurrency: 5 }, () => declare(allocation.rows));
  describe('registrations and the service SDK', { concurrency: 16 }, () => {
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
          paced(`${transport}: ${title}`, () => run(program, transport, sdk));
        }
      }
    });
  }
}

function withLinkedHub() {
  before(moves.link);
  after(moves.unlink);
  describe('moves', { concurrency: 15 }, () => declare(moves.rows));
  it('devices wait for a hub that is down, and others do not', TIMEOUT, moves.outage);
}

describe('provisioning', { concurrency: true }, () => {
  before(warmUp);
  const skip = !linked && 'a second hub needs an address of its own';
  describe('main hub', { concurrency: 1 }, () => {
    describe('alone', { concurrency: true }, withOneHub);
    // These cases come last, because a linked hub gets a share of all new devices.
    describe('with a linked hub', { concurrency: 1, skip }, withLinkedHub);
  });
  describe('hub with low rates', { concurrency: true, skip }, () => declare(throttling.rows));
});
