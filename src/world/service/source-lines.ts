/**
 * Leads stack traces from the compiled files back to the sources. Node's own `--enable-source-maps` reads
 * every map at the start, decodes it for the first harmless error, and does not see the server's script.
 */
import { readFileSync } from 'node:fs';
import { createRequire, SourceMap } from 'node:module';
import path from 'node:path';

/** It begins at the last `dist` of a path, because the package may be installed below another. */
const COMPILED_LOCATION = /\bdist[\\/]((?:(?!dist[\\/])[\w-]+[\\/])+[\w.-]+\.c?js):(\d+):(\d+)/g;

/** By the compiled file's path below dist/; null: it has no map. */
const maps: Map<string, SourceMap | null> = new Map();

/** The stack trace of an error, with the files and lines of the sources. */
export function stackOf(error: Error): string {
  return withSourceLines(error.stack ?? error.message);
}

/** Turns each `dist/file.js:line:column` in a text into `file.ts:line`. */
export function withSourceLines(text: string): string {
  return text.replace(COMPILED_LOCATION, (location, file: string, line: string, column: string) => {
    if (!maps.has(file)) maps.set(file, readMap(file));
    const entry = maps.get(file)?.findEntry(Number(line) - 1, Number(column) - 1) ?? {};
    if (!('originalSource' in entry)) return location;
    const { originalSource, originalLine } = entry as {
      originalSource: string;
      originalLine: number;
    };
    return `${path.join('dist', path.dirname(file), originalSource)}:${originalLine + 1}`;
  });
}

function readMap(file: string): SourceMap | null {
  try {
    const manifest = createRequire(import.meta.url).resolve('balsa/package.json');
    const map = path.join(path.dirname(manifest), 'dist', `${file}.map`);
    return new SourceMap(JSON.parse(readFileSync(map, 'utf8')));
  } catch {
    return null;
  }
}
