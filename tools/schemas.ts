/** Compiles the server's JSON schemas with ajv's standalone mode, so that no node waits for that. */
import { readFileSync, writeFileSync } from 'node:fs';
import { Ajv } from 'ajv';
import standalone from 'ajv/dist/standalone/index.js';
import { SCHEMAS } from '../src/server/schemas/schemas.ts';

const MODULE = 'src/base/peer-json/validators';

export function writeValidators(): void {
  const ajv = new Ajv({
    schemas: SCHEMAS,
    inlineRefs: false,
    strictTuples: false,
    code: { source: true, esm: true, lines: true },
  });
  const names = Object.keys(SCHEMAS);
  const exported = Object.fromEntries(names.map((name) => [`${name}Validator`, name]));
  const code = [
    // Even as a module, ajv's code loads its helpers with `require`.
    "import { createRequire } from 'node:module';",
    'const require = createRequire(import.meta.url);',
    standalone.default(ajv, exported),
    'export const validators = {',
    ...names.map((name) => `  ${name}: ${name}Validator,`),
    '};\n',
  ];
  writeFileSync(`dist/${MODULE}.js`, code.join('\n'));
  const types = names.map((name) => `export const ${name}Validator: Validator;\n`);
  writeFileSync(`dist/${MODULE}.d.ts`, readFileSync(`${MODULE}.d.ts`, 'utf8') + types.join(''));
}
