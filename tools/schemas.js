/** Compiles the server's JSON schemas into plain functions, so that no node has to load ajv. */
import assert from 'node:assert';
import { writeFileSync } from 'node:fs';
import { Ajv } from 'ajv';
import standalone from 'ajv/dist/standalone/index.js';
import { SCHEMAS } from '../dist/src/server/schemas/schemas.js';

const OUTPUT = 'dist/src/server/schemas/validators.js';

/** The length of a string, as JSON Schema counts it. */
function codePoints(text) {
  let count = 0;
  for (const _ of text) count++;
  return count;
}

const ajv = new Ajv({ schemas: SCHEMAS, code: { source: true, esm: true, lines: true } });
const names = Object.keys(SCHEMAS);
const code = standalone(ajv, Object.fromEntries(names.map((name) => [name, name]))).replace(
  'require("ajv/dist/runtime/ucs2length").default',
  String(codePoints),
);
assert(!code.includes('require('), 'A schema needs a function of ajv. Give it a replacement here');
writeFileSync(OUTPUT, `${code}\nexport const validators = { ${names.join(', ')} };\n`);
writeFileSync(`${OUTPUT}.map`, JSON.stringify({ version: 3, sources: [], mappings: '' }));
