/**
 * npm builds its Windows launchers from a program's first line, so that of bin/balsa-server.js names Node.js.
 * On Linux the shell script takes its place, because glibc reads its settings only when a process starts.
 */
import { chmodSync, copyFileSync, existsSync, renameSync } from 'node:fs';

const isClone = existsSync('src/main.ts');
if (process.platform === 'linux' && !isClone) {
  // The old file may be a hard link into a package manager's store.
  copyFileSync('bin/balsa-server', 'bin/balsa-server.new');
  chmodSync('bin/balsa-server.new', 0o755);
  renameSync('bin/balsa-server.new', 'bin/balsa-server.js');
}
