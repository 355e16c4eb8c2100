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

/** Starts this program anew if it lacks one of the settings, and returns if it need not or cannot. */
export function execWithMallocSettings(): void {
  const { execve, execPath, execArgv, argv, env }: NodeJS.Process & { execve?: Execve } = process;
  if (execve === undefined || process.platform !== 'linux' || 'bun' in process.versions) return;
  if (Object.keys(MALLOC_SETTINGS).every((name) => name in env)) return;
  // The call closes all descriptors but the standard three: a parent's channel, or a file like /dev/fd/63.
  if (process.send !== undefined || argv.some((word) => /\/fd\/\d/.test(word))) return;
  execve(execPath, [process.argv0, ...execArgv, ...argv.slice(1)], { ...MALLOC_SETTINGS, ...env });
}
