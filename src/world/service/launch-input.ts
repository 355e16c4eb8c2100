import { readdirSync, readFileSync } from 'node:fs';
import type { Ownership } from '../../base/ownership.ts';

/** What a launch has read. A daemon gets it from its parent, because a pipe can be read only once. */
export interface LaunchInput {
  readonly args: readonly (string | Uint8Array)[];
  /** Byte strings by path. */
  readonly files: Map<string, string>;
  /** Present if a program has started this node with `start()`. */
  readonly owner?: Ownership;
}

/** The arguments of this process. Node.js replaces bytes that are not UTF-8; Linux still has them. */
export function ownLaunchInput(): LaunchInput {
  const args = process.argv.slice(2);
  const files = new Map<string, string>();
  if (!args.some((arg) => arg.includes('\ufffd'))) return { args, files };
  try {
    const words = readFileSync('/proc/self/cmdline', 'latin1').split('\0');
    const raw = words.slice(-args.length - 1, -1).map((word) => Buffer.from(word, 'latin1'));
    return { args: args.every((arg, i) => raw[i]?.toString() === arg) ? raw : args, files };
  } catch {
    return { args, files };
  }
}

/** Reads a file once; `-` is standard input. */
export function readConfigFile({ files }: LaunchInput, path: string): string {
  const bytes = files.get(path) ?? readFileSync(path === '-' ? 0 : path, 'latin1');
  files.set(path, bytes);
  return bytes;
}

/** The names in a directory; none if there is no such directory. */
export function listDirectory(path: string): readonly string[] {
  try {
    return readdirSync(path);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT' || code === 'ENOTDIR') return [];
    throw error;
  }
}
