/**
 * Releases up to 0.4 let programs import every inner module. package.json now leads those paths to
 * dist/released, where each has a facade with exactly the names in modules.txt. So newer modules and
 * names stay private, and the sources are free to move: moved.txt says where a name is today.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { posix } from 'node:path';

/** The words of each line that is not empty or a comment. */
export function readTable(name: 'modules' | 'moved'): string[][] {
  const lines = readFileSync(`tools/released/${name}.txt`, 'utf8').split('\n');
  return lines.filter((line) => /^\w/.test(line)).map((line) => line.split(' '));
}

export function isIn(module: string, folder = ''): boolean {
  return folder.endsWith('/') && module.startsWith(folder);
}

/** The modules that have a released module's names today, each with those names. */
function sourcesOf(module: string, names: string[], moved: string[][]): Map<string, string[]> {
  const rows = moved.filter(([from]) => from === module);
  const [folder = '', renamed = ''] = moved.find(([from]) => isIn(module, from)) ?? [];
  const main = rows.find((row) => row.length === 2)?.[1] ?? module.replace(folder, renamed);
  const sources = new Map<string, string[]>(names.length === 0 ? [[main, []]] : []);
  for (const name of names) {
    const source = rows.find((row) => row.includes(name, 2))?.[1] ?? main;
    sources.set(source, [...(sources.get(source) ?? []), name]);
  }
  return sources;
}

export function writeFacades(): void {
  const moved = readTable('moved');
  for (const [module = '', ...names] of readTable('modules')) {
    const facade = `dist/released/${module}`;
    let [values, types] = ['', ''];
    for (const [source, some] of sourcesOf(module, names, moved)) {
      const from = `'${posix.relative(posix.dirname(facade), `dist/${source}`)}.js'`;
      values += `export { ${some.join(', ')} } from ${from};\n`;
      types += `export type * from ${from};\n`;
    }
    mkdirSync(posix.dirname(facade), { recursive: true });
    writeFileSync(`${facade}.js`, values);
    writeFileSync(`${facade}.d.ts`, values + types);
  }
}
