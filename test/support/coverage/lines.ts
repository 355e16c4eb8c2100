/** Which lines of the compiled sources the runner's processes have run, not counting real servers. */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { type Profiler, Session } from 'node:inspector';
import path from 'node:path';
import { fileURLToPath } from 'node:url';

const SOURCE = /^file:.*\/dist\/((?:src|raftlog)\/.*\.js)$/;

/** If `COVERAGE` names a folder, starts counting. The result saves what has run since its last call. */
export function recordCoverage(): () => void {
  const folder = process.env['COVERAGE'] ?? '';
  if (folder === '') return () => {};
  const session = new Session();
  session.connect();
  session.post('Profiler.enable');
  session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });
  mkdirSync(folder, { recursive: true });
  let saved = 0;
  return () =>
    session.post('Profiler.takePreciseCoverage', (error, taken) => {
      if (error !== null) throw error;
      const files = taken.result.flatMap((script) => {
        const name = SOURCE.exec(script.url)?.[1];
        return name === undefined ? [] : [[name, linesRun(script)]];
      });
      writeFileSync(
        path.join(folder, `${process.pid}-${Date.now()}-${saved++}.json`),
        JSON.stringify(files),
      );
    });
}

/** The lines, from 0, whose first character has run. */
function linesRun({ url, functions }: Profiler.ScriptCoverage): number[] {
  const text = readFileSync(fileURLToPath(url), 'utf8');
  const hasRun = new Uint8Array(text.length);
  // Outer ranges come before those within them.
  for (const { ranges } of functions) {
    for (const { startOffset, endOffset, count } of ranges)
      hasRun.fill(count > 0 ? 1 : 0, startOffset, endOffset);
  }
  const run: number[] = [];
  let offset = 0;
  for (const [i, line] of text.split('\n').entries()) {
    if (hasRun[offset + Math.max(0, line.search(/\S/))] === 1) run.push(i);
    offset += line.length + 1;
  }
  return run;
}

/** The lines that any process has run, by path below dist/. */
export function readCoverage(folder: string): Map<string, Set<number>> {
  const all = new Map<string, Set<number>>();
  for (const file of readdirSync(folder)) {
    for (const [name, lines] of JSON.parse(readFileSync(path.join(folder, file), 'utf8'))) {
      const known = all.get(name) ?? new Set<number>();
      for (const line of lines) known.add(line);
      all.set(name, known);
    }
  }
  return all;
}
