/**
 * tap starts this with each file to run (see .taprc). Tests need what the build generates: Lua's
 * binaries, the schema validators and the programs. So a source test runs as its compiled file.
 */
import { spawn } from 'node:child_process';
import path from 'node:path';

const [file, ...args] = process.argv.slice(2);
const compiled = path.relative('.', file).replace(/^(test\/.*)\.ts$/, 'dist/$1.js');
// The `before` script of .taprc comes through here too, when nothing is built yet.
const options = compiled.startsWith('dist/')
  ? ['--enable-source-maps', '--import', './dist/test/support/runner/strict-same.js']
  : [];
// tap adds its loaders to the NODE_OPTIONS of every child, where they would slow each server's start.
const command = ['-u', 'NODE_OPTIONS', process.execPath, ...options, compiled, ...args];
const child = spawn('env', command, { stdio: 'inherit' });
// tap sends SIGALRM when a file's time is over.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGALRM']) process.on(signal, () => child.kill(signal));
child.on('exit', (code) => process.exit(code ?? 1));
