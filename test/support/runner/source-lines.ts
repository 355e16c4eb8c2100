import { existsSync, readFileSync } from 'node:fs';
import { SourceMap } from 'node:module';

const COMPILED_LOCATION = /\bdist\/((?:src|test|raftlog|examples)\/[\w./-]+)\.js:(\d+):(\d+)/g;

/**
 * Replaces the locations in a failure's report with those in the sources. Node's own
 * `--enable-source-maps` would read and keep the map of every module, also when all tests pass.
 */
export function withSourceLines(report: string): string {
  return report.replace(COMPILED_LOCATION, (location, name, line, column) => {
    const file = `dist/${name}.js.map`;
    if (!existsSync(file)) return location;
    const map = new SourceMap(JSON.parse(readFileSync(file, 'utf8')));
    const entry = map.findEntry(Number(line) - 1, Number(column) - 1);
    return 'originalLine' in entry ? `${name}.ts:${entry.originalLine + 1}` : location;
  });
}
