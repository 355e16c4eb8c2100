import * as fs from 'node:fs';
import { NodeFile, nodeFiles } from '../../raftlog/nodejs-files.ts';
import type { TurnMeter } from './long-turns/turn-meter.ts';
import { needsSync } from './service/temporary-data.ts';
import type { File, Files } from './world.ts';

/** The files of this machine. Failing calls throw Node's own error, which has a `code`. */
export const realFiles: Files = {
  ...nodeFiles,
  open: (path, options) => openFile(path, options, null),
  syncDirectory(path: string): void {
    if (needsSync(path)) nodeFiles.syncDirectory(path);
  },
  syncDirectoryCallback(path: string, done: (error: Error | null) => void): void {
    if (needsSync(path)) nodeFiles.syncDirectoryCallback?.(path, done);
    else setImmediate(done, null);
  },
};

/** The same files, which report how long they hold up this thread. */
export function meteredFiles(meter: TurnMeter): Files {
  return { ...realFiles, open: (path, options) => openFile(path, options, meter) };
}

function openFile(
  path: string,
  options: Parameters<Files['open']>[1],
  meter: TurnMeter | null,
): File {
  const access = options.readOnly === true ? fs.constants.O_RDONLY : fs.constants.O_RDWR;
  const flags = access | (options.create ? fs.constants.O_CREAT : 0);
  const descriptor = fs.openSync(path, flags, 0o644);
  if (options.like !== undefined) copyAccess(options.like, descriptor);
  return new RealFile(descriptor, path, meter);
}

/** An error if this writable folder is on a file system that cannot sync directories; otherwise null. */
export function unsyncableFolder(folder: string): Error | null {
  try {
    fs.accessSync(folder, fs.constants.W_OK);
    nodeFiles.syncDirectory(folder);
    return null;
  } catch (cause) {
    const { code = '' } = cause as NodeJS.ErrnoException;
    if (!['EINVAL', 'ENOTSUP', 'ENOSYS'].includes(code)) return null;
    const text =
      `the file system of ${folder} cannot sync directories (${code}), which the Raft log and LevelDB need. ` +
      'Set dir to a local disk or a Docker volume, not to a shared folder';
    return Object.assign(new Error(text, { cause }), { code });
  }
}

function copyAccess(from: string, to: number): void {
  const { uid, gid, mode } = fs.statSync(from);
  try {
    fs.fchownSync(to, uid, gid);
  } catch {
    // Only root can give files away.
  }
  fs.fchmodSync(to, mode & 0o777);
}

class RealFile extends NodeFile implements File {
  readonly #path: string;
  readonly #meter: TurnMeter | null;

  constructor(descriptor: number, path: string, meter: TurnMeter | null) {
    super(descriptor);
    this.#path = path;
    this.#meter = meter;
  }

  override write(pieces: readonly Uint8Array[], position: number): void {
    const mark = this.#meter?.begin();
    super.write(pieces, position);
    this.#meter?.end('disk', mark);
  }

  override sync(): void {
    const mark = this.#meter?.begin();
    if (needsSync(this.#path)) super.sync();
    this.#meter?.end('disk', mark);
  }

  override syncCallback(done: (error: Error | null) => void): void {
    if (needsSync(this.#path)) super.syncCallback(done);
    else setImmediate(done, null);
  }

  isAt(path: string): boolean {
    try {
      const there = fs.statSync(path);
      const { ino, dev } = fs.fstatSync(this.descriptor);
      return there.ino === ino && there.dev === dev;
    } catch {
      return false;
    }
  }
}
