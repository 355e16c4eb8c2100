/** `make coverage`: prints the share of lines run in each folder, and fails if a source is hardly run. */
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { readCoverage } from './lines.ts';

/** A source with at least so many lines of code must have so much of them run. */
const LEAST_LINES = 50;
const LEAST_SHARE = 0.5;
/** These run in servers and programs that the tests of test/system start, where nothing is counted. */
const IN_REAL_PROCESSES = /^(src\/(main|server-thread|admin\/main)\.js$|src\/world\/)/;
/** Blank lines, comments and closing brackets. */
const NO_CODE = /^\s*($|\/\/|\/\*|\*|[\])}]+[;,]?$)/;

const [folder = '.tap/coverage', only = ''] = process.argv.slice(2);
const run = readCoverage(folder);
const sources = ['src', 'raftlog']
  .flatMap((top) => readdirSync(`dist/${top}`, { recursive: true }).map((name) => `${top}/${name}`))
  .filter((name) => name.endsWith('.js') && name.includes(only))
  .sort()
  .map((name) => {
    const lines = readFileSync(`dist/${name}`, 'utf8').split('\n');
    const code = [...lines.keys()].filter((i) => !NO_CODE.test(lines[i]));
    return { name, lines: code.length, run: code.filter((i) => run.get(name)?.has(i)).length };
  });

type Source = (typeof sources)[number];

function row(name: string, some: readonly Source[]): string {
  const sum = (field: 'lines' | 'run'): number =>
    some.reduce((total, one) => total + one[field], 0);
  const percent = ((100 * sum('run')) / Math.max(1, sum('lines'))).toFixed(0);
  return `${percent.padStart(4)} % of ${String(sum('lines')).padStart(6)} lines  ${name}`;
}

for (const dir of new Set(sources.map(({ name }) => path.dirname(name)))) {
  console.log(
    row(
      dir,
      sources.filter(({ name }) => path.dirname(name) === dir),
    ),
  );
}
console.log(row('in all', sources));
const hardlyRun = sources.filter(
  ({ name, lines, run }) =>
    lines >= LEAST_LINES && run < lines * LEAST_SHARE && !IN_REAL_PROCESSES.test(name),
);
// After some of the tests, that is to be expected.
for (const source of hardlyRun) console.log(`HARDLY RUN ${row(source.name, [source])}`);
if (hardlyRun.length > 0 && only === '') process.exitCode = 1;
