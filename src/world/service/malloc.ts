import { existsSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';

/**
 * glibc reads these only when a process starts. Without them it keeps the memory of deleted large values, and
 * a reserve for each thread. bin/balsa-server, the systemd units and the image set them too.
 */
export const MALLOC_SETTINGS: Readonly<Record<string, string>> = {
  MALLOC_MMAP_THRESHOLD_: '131072',
  MALLOC_TRIM_THRESHOLD_: '8388608',
  MALLOC_ARENA_MAX: '2',
};

/** Node.js has this call from 22.15 on. It replaces the program, and keeps the process and its id. */
type Execve = (file: string, args: readonly string[], env: NodeJS.ProcessEnv) => never;

const O_CLOEXEC = 0o2000000;

/** Starts this program anew if it lacks one of the settings, and returns if it need not or cannot. */
export function execWithMallocSettings(): void {
  const { execve, execPath, execArgv, argv, env }: NodeJS.Process & { execve?: Execve } = process;
  if (execve === undefined || process.platform !== 'linux' || 'bun' in process.versions) return;
  if (Object.keys(MALLOC_SETTINGS).every((name) => name in env)) return;
  try {
    if (wouldCloseInheritedFile()) return;
    const words = [process.argv0, ...execArgv, ...argv.slice(1)];
    execve(execPath, words, { ...MALLOC_SETTINGS, ...env });
  } catch {
    // Node's permission model forbids the call, or /proc is missing. The server runs without the settings.
  }
}

/**
 * Node.js marks the first descriptors that it inherits to be closed by the call. They may be a lock, a
 * parent's channel or a file that the configuration names. Node's own belong to its event loops.
 */
function wouldCloseInheritedFile(): boolean {
  const targets = readdirSync('/proc/self/fd')
    .filter((fd) => Number(fd) > 2 && closesOnExec(fd))
    .map((fd) => readlinkSync(`/proc/self/fd/${fd}`));
  const isOwn = (target: string): boolean =>
    target.startsWith('pipe:')
      ? targets.indexOf(target) !== targets.lastIndexOf(target)
      : target.startsWith('anon_inode:') || target === '/dev/null';
  return !targets.every(isOwn);
}

function closesOnExec(fd: string): boolean {
  const info = `/proc/self/fdinfo/${fd}`;
  // The descriptor that has listed the others is gone by now.
  const flags = existsSync(info) ? /^flags:\s*(\d+)/m.exec(readFileSync(info, 'latin1')) : null;
  return (Number.parseInt(flags?.[1] ?? '0', 8) & O_CLOEXEC) !== 0;
}
