// Holds the types of console/web/api.d.ts against what a node answers.
import { equal } from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { call } from './console.js';

test('answers have the types that screens are written for', async () => {
  /** @type {[string, string, unknown][]} */
  const answers = [];
  const ask = async (/** @type {string} */ type, /** @type {string} */ path, method = 'GET', /** @type {unknown} */ body = undefined) => { answers.push([type, `${method} ${path}`, await call(method, path, body)]); };
  await ask('api.Status', 'status');
  await ask('{ devices: api.Device[]; next?: string }', 'devices?limit=2');
  await ask('api.Device', 'devices/demo-0007');
  await ask('api.Twin', 'twins/demo-0007');
  await ask('{ pipelines: api.Pipeline[] }', 'pipelines');
  await ask('api.Explanation', 'pipelines/temperature/explain');
  await ask('api.Routing', 'routing');
  await ask('api.Cluster', 'cluster');
  await ask('{ policies: api.Policy[] }', 'policies');
  await ask('api.IPFilter', 'ip-filter');
  await ask('api.Job[]', 'jobs');
  await ask('{ indexes: api.Index[] }', 'indexes');
  await ask('{ topics: api.Topic[] }', 'topics');
  await ask('api.PipelineTime', 'pipelines/temperature/time');
  await ask('api.Pipeline', 'pipelines/temperature');
  await ask('api.PipelineCheck', 'pipelines/temperature/check', 'POST', { query: 'SELECT deviceId FROM devices' });
  await ask('NonNullable<api.StatusEvent["statistics"]>', 'statistics');
  await ask('{ refusals: api.RefusedSignIn[] }', 'refusals');
  await ask('api.MetricsOverTime', 'metrics?name=messages');
  const file = fileURLToPath(new URL('answers.check.ts', import.meta.url));
  const text = answers.map(([type, what, value], i) => `// ${what}\nexport const a${i}: ${type} = ${JSON.stringify(value, null, 1)};`).join('\n');
  writeFileSync(file, `import type * as api from '../../console/web/api';\n${text}\n`);
  try {
    const tsc = fileURLToPath(new URL('node_modules/typescript/bin/tsc', import.meta.url));
    const r = spawnSync(process.execPath, [tsc, '--noEmit', '--strict', '--skipLibCheck', '--module', 'esnext', '--moduleResolution', 'bundler', file], { encoding: 'utf8' });
    equal(r.stdout.slice(0, 4000), '');
  } finally {
    rmSync(file);
  }
});
