// Generates console/web/api.d.ts from the schemas in api/openapi.
//
//   node api-types.mjs           fails if the file is stale
//   node api-types.mjs --write   rewrites the file
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import openapiTS, { astToString } from 'openapi-typescript';
import ts from 'typescript';

const source = new URL('../../api/openapi/', import.meta.url);
const target = new URL('../../console/web/api.d.ts', import.meta.url);

/** @type {Record<string, import('openapi-typescript').SchemaObject>} */
const schemas = {};
for (const name of readdirSync(source).sort()) {
  if (!name.endsWith('.json')) continue;
  const part = JSON.parse(readFileSync(new URL(name, source), 'utf8'));
  Object.assign(schemas, part.components?.schemas);
}

/**
 * An object without a schema, such as a twin's tags, holds whatever the user put into it.
 * @param {import('openapi-typescript').SchemaObject} schema
 * @returns {ts.TypeNode | undefined}
 */
function freeFormObject(schema) {
  const free = schema.type === 'object' && !schema.properties && !schema.additionalProperties;
  return free ? ts.factory.createTypeReferenceNode('JSONObject') : undefined;
}

const ast = await openapiTS(
  { openapi: '3.1.0', info: { title: 'gemello', version: '1' }, components: { schemas } },
  { transform: freeFormObject },
);
const components = ast.filter((n) => ts.isInterfaceDeclaration(n) && n.name.text === 'components');
const text = [
  '// Code generated from api/openapi by `make docs`. DO NOT EDIT.\n',
  'export type JSONObject = { [name: string]: any };',
  ...Object.keys(schemas).map((name) => `export type ${name} = components["schemas"]["${name}"];`),
  '',
  astToString(components),
].join('\n');

if (process.argv.includes('--write')) {
  writeFileSync(target, text);
} else if (readFileSync(target, 'utf8') !== text) {
  console.error('console/web/api.d.ts does not match api/openapi; run make docs');
  process.exit(1);
}
