/** Compiles the server's JSON schemas into plain functions, so that no node has to load ajv. */
import assert from 'node:assert';
import { writeFileSync } from 'node:fs';
import { Ajv } from 'ajv';
import standalone from 'ajv/dist/standalone/index.js';
import { SCHEMAS } from '../dist/src/server/schemas/schemas.js';

const OUTPUT = 'dist/src/base/peer-json/validators.js';

/** The length of a string, as JSON Schema counts it. */
function codePoints(text) {
  let count = 0;
  for (const _ of text) count++;
  return count;
}

/** Every start reads this code. Errors keep their place and message, and then need no copy of the schemas. */
function withoutErrorDetails(code) {
  const short = code.replace(
    /,schemaPath:"[^"]*",keyword:"[^"]*",params:.*?\},message:/g,
    ',message:',
  );
  return short.replace(/^const (schema\d+) = .*\n/gm, (line, name) =>
    short.includes(`${name}.`) ? line : '',
  );
}

const ajv = new Ajv({
  schemas: SCHEMAS,
  inlineRefs: false,
  strictTuples: false,
  code: { source: true, esm: true, lines: true },
});
const names = Object.keys(SCHEMAS);
const exported = Object.fromEntries(names.map((name) => [`${name}Validator`, name]));
const code = withoutErrorDetails(standalone(ajv, exported)).replace(
  'require("ajv/dist/runtime/ucs2length").default',
  String(codePoints),
);
assert(!code.includes('require('), 'A schema needs a function of ajv. Give it a replacement here');
const table = names.map((name) => `${name}: ${name}Validator`).join(', ');
writeFileSync(OUTPUT, `${code}\nexport const validators = { ${table} };\n`);
writeFileSync(`${OUTPUT}.map`, JSON.stringify({ version: 3, sources: [], mappings: '' }));
