'use strict';
// A Python client that openapi-python-client generates from the document that the hub serves.
const assert = require('node:assert/strict');
const { execFile } = require('node:child_process');
const { mkdtempSync, readdirSync, rmSync, writeFileSync } = require('node:fs');
const { tmpdir } = require('node:os');
const { join } = require('node:path');
const { it } = require('node:test');
const { promisify } = require('node:util');
const { main, fresh } = require('./hub.js');

const python = process.env.GEMELLO_PYTHON_SDK;
const skip = !python && 'Python is not installed';

it('a generated client has every operation, and manages devices', { skip }, async (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'gemello-openapi-'));
  t.after(() => rmSync(dir, { recursive: true }));
  const options = { cwd: dir, env: { ...process.env, PYTHONPATH: dir } };
  const run = (/** @type {string[]} */ ...args) => promisify(execFile)(python, args, options);

  const document = await main.admin('GET', '/openapi.json');
  writeFileSync(join(dir, 'openapi.json'), JSON.stringify(document));
  // The default hooks only format the generated code.
  writeFileSync(join(dir, 'config.json'), JSON.stringify({ post_hooks: [] }));
  const flags = ['--path=openapi.json', '--config=config.json', '--meta=none'];
  const { stdout, stderr } = await run('-m', 'openapi_python_client', 'generate', ...flags);

  const operations = Object.values(document.paths)
    .flatMap((path) => Object.values(path))
    .filter((member) => member.operationId);
  const files = readdirSync(join(dir, 'gemello_admin_api_client', 'api'), { recursive: true });
  const modules = files.filter((file) => file.endsWith('.py') && !file.endsWith('__init__.py'));
  assert.equal(modules.length, operations.length, stdout + stderr);

  const { admin, tokenFile } = main.info();
  await run(join(__dirname, 'python_openapi.py'), admin, tokenFile, fresh('generated'));
});
