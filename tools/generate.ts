/** The steps of the build that follow the compiler. */
import { readFileSync, writeFileSync } from 'node:fs';
import { declarations } from '../src/library/declarations.ts';
import { writeBundles } from './bundle.ts';
import { writeLuaFiles } from './lua.ts';
import { writeFacades } from './released/facades.ts';
import { writeValidators } from './schemas.ts';
import { writeTracedFiles } from './trace.ts';

function writeLibraryTypes(): void {
  const read = (name: string): string => readFileSync(`dist/src/library/${name}.d.ts`, 'utf8');
  writeFileSync('dist/bundle/library/start.d.ts', "export * from './start.cjs';\n");
  writeFileSync('dist/bundle/library/start.d.cts', declarations(read('api'), read('start')));
}

writeFileSync('dist/commonjs/package.json', '{ "type": "commonjs" }\n');
writeLuaFiles();
writeValidators();
writeFacades();
await writeBundles();
writeTracedFiles();
// The Makefile takes the last file of this step as the sign of a finished build.
writeLibraryTypes();
