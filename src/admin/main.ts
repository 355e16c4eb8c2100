import { rmdirSync, statSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { readOnlyNodeFiles } from '../../raftlog/index.ts';
import { openLevelMirror } from '../world/level-mirror.ts';
import { openRealWorld } from '../world/real.ts';
import { stackOf, withSourceLines } from '../world/service/source-lines.ts';
import { runAdmin } from './cli.ts';

async function ask(question: string): Promise<string> {
  const lines = createInterface({ input: process.stdin, output: process.stderr });
  try {
    return await new Promise((resolve) => {
      lines.on('close', () => resolve(''));
      lines.question(question, resolve);
    });
  } finally {
    lines.close();
  }
}

function otherOwner(path: string): string | null {
  const { uid, gid } = statSync(path);
  return uid === 0 || uid === process.geteuid?.() ? null : `${uid}:${gid}`;
}

/** Runs the tool on this machine. */
async function main(): Promise<void> {
  const { stdout, stderr } = process;
  stdout.on('error', (error: NodeJS.ErrnoException) => {
    // The reader may have seen enough (verify | head).
    process.exit(error.code === 'EPIPE' ? 0 : 1);
  });
  process.on('uncaughtException', (error) => {
    stderr.write(`balsa-admin: ${stackOf(error)}\n`);
    process.exit(1);
  });
  let shown = '';
  const progress = (text: string): void => {
    if (stderr.isTTY !== true || text === shown) return;
    shown = text;
    stderr.write(`\r\u001b[K${text}`);
  };
  const world = openRealWorld();
  process.exitCode = await runAdmin(process.argv.slice(2), {
    world,
    look: readOnlyNodeFiles,
    view: openLevelMirror,
    removeDirectory: rmdirSync,
    otherOwner,
    out: (text) => stdout.write(`${text}\n`),
    whenWritten: (done) => stdout.write('', (error) => error ?? done()),
    error: (text) => stderr.write(`${withSourceLines(text)}\n`),
    progress,
    ask,
    environment: (name) => process.env[name],
  });
}

// Only the owner may read a backup.
process.umask(0o077);
main();
