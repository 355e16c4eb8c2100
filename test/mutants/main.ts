/** `make mutants`; see ../README.md. The argument is an area's name, or a part of a source's path. */
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { compiled, compiledUrl } from '../checkout.ts';
import { AREAS, type Area } from './areas.ts';
import { Hunt, type Verdicts } from './hunt.ts';
import { instrument, type Mutant } from './instrument.ts';
import { Player } from './player.ts';
import { compareSurvivors, parseSurvivors } from './survivors.ts';

const LIST = 'test/mutants/survivors.txt';
const CACHE = '.tap/mutants.json';
const MIN_PERCENT = 95;

const only = process.argv[2] ?? '';
const verdicts: Verdicts = existsSync(CACHE) ? JSON.parse(readFileSync(CACHE, 'utf8')) : {};
const entries = parseSurvivors(readFileSync(LIST, 'utf8'));

function sourcesOf({ sources }: Area): string[] {
  const below = (folder: string): string[] =>
    readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((file) => folder + file);
  return sources
    .flatMap((place) => (place.endsWith('/') ? below(place).sort() : place))
    .filter((file) => file.endsWith('.ts'));
}

async function survivorsOf(area: Area, files: readonly string[]) {
  const mutants: Mutant[] = [];
  const sources: Record<string, string> = {};
  for (const file of files) {
    const found = instrument(
      file,
      readFileSync(file, 'utf8'),
      mutants.length,
      area.keepsStatements,
    );
    mutants.push(...found.mutants);
    sources[compiledUrl(file)] = found.code;
  }
  const paths = area.tests.map((name) => compiled(`test/${name}.test.ts`));
  const player = new Player(sources);
  const hunt = new Hunt(player, verdicts);
  const living = (): Mutant[] => mutants.filter((mutant) => !hunt.isKilled(mutant, paths));
  for (const [i, path] of paths.entries()) {
    const before = living();
    const start = performance.now();
    await hunt.play(path, before);
    writeFileSync(CACHE, JSON.stringify(verdicts));
    const seconds = Math.round((performance.now() - start) / 1000);
    const killed = before.length - living().length;
    if (killed > 0 || seconds > 0)
      console.log(`${area.tests[i]} killed ${killed} of ${before.length} in ${seconds} seconds`);
  }
  player.end();
  return { mutants, survivors: living() };
}

function printRow(name: string, cells: readonly (string | number)[]): void {
  console.log(name.padEnd(10) + cells.map((cell) => String(cell).padStart(10)).join(''));
}

mkdirSync('.tap', { recursive: true });
const rows = new Map<string, number[]>();
const problems: string[] = [];
for (const [name, area] of Object.entries(AREAS)) {
  const files = sourcesOf(area).filter((file) =>
    Object.hasOwn(AREAS, only) ? name === only : file.includes(only),
  );
  if (files.length === 0) continue;
  const { mutants, survivors } = await survivorsOf(area, files);
  const own = entries.filter(({ file }) => files.includes(file));
  const { unlisted, stale } = compareSurvivors(survivors, own);
  problems.push(
    ...unlisted.map(({ file, line, name }) => `SURVIVED ${file}:${line}  ${name}`),
    ...stale.map(({ file, name }) => `STALE in ${LIST}: ${file}  ${name}`),
  );
  const killed = mutants.length - survivors.length;
  rows.set(name, [mutants.length, killed, survivors.length - unlisted.length, unlisted.length]);
}
if (rows.size === 0) {
  console.error(
    `No area or mutated source matches '${only}'. The areas are: ${Object.keys(AREAS).join(', ')}`,
  );
  process.exit(2);
}
const mutated = Object.values(AREAS).flatMap(sourcesOf);
for (const { file, name } of entries.filter(({ file }) => !mutated.includes(file)))
  problems.push(`STALE in ${LIST}: ${file}  ${name}`);

const total = [...rows.values()].reduce((sum, row) => sum.map((count, i) => count + row[i]));
const percentOf = ([mutants, killed]: number[]): number => (100 * killed) / mutants;
if (only === '' && percentOf(total) < MIN_PERCENT)
  problems.push(`Fewer than ${MIN_PERCENT} % of the mutants die`);
for (const problem of problems) console.log(problem);
printRow('', ['mutants', 'killed', 'listed', 'unlisted', '% killed']);
for (const [name, row] of [...rows, ['all', total]])
  printRow(name, [...row, percentOf(row).toFixed(1)]);
console.log(`${Math.round(performance.now() / 1000)} seconds`);
if (problems.length > 0) process.exitCode = 1;
