/**
 * Runs under a limit of the address space (`ulimit -v`). By default V8 reserves about 10 GB of addresses for
 * each WebAssembly memory, to save bounds checks. Only an option at the start of the process turns that off.
 */
import { readFileSync } from 'node:fs';

const OPTION = '--disable-wasm-trap-handler';
const MEGABYTE = 1024 * 1024;
/** Addresses that a server reserves besides its data: for compiled code, both kinds of Lua, and threads. */
const RESERVED_BYTES: number = 1536 * MEGABYTE;
const LEAST_DATA_BYTES: number = 256 * MEGABYTE;

export const ADDRESS_SPACE_REMEDY =
  'Raise or remove the limit (ulimit -v, or LimitAS in a systemd unit)';

function numberIn(file: string, pattern: RegExp): number | null {
  try {
    return Number(pattern.exec(readFileSync(file, 'latin1'))?.[1]) || null;
  } catch {
    return null;
  }
}

/** In bytes; null if there is none. */
export function addressSpaceLimit(): number | null {
  return numberIn('/proc/self/limits', /^Max address space +(\d+)/m);
}

/** The bytes that the limit leaves for data, in a process that has just started. */
export function addressSpaceForData(): number {
  const limit = addressSpaceLimit();
  if (limit === null) return Number.POSITIVE_INFINITY;
  return limit - (numberIn('/proc/self/status', /^VmSize:\s+(\d+)/m) ?? 0) * 1024 - RESERVED_BYTES;
}

/** Why no server can run in this process; null if one can. */
export function addressSpaceProblem(): string | null {
  const missing = LEAST_DATA_BYTES - addressSpaceForData();
  if (missing <= 0) return null;
  const limit = addressSpaceLimit() ?? 0;
  const [has, needs] = [limit, limit + missing].map((bytes) => Math.ceil(bytes / MEGABYTE));
  return `the address space is limited to ${has} MB, and a node needs ${needs} MB. ${ADDRESS_SPACE_REMEDY}`;
}

/** The options of Node.js that a process of balsa needs under this process's limit. */
export function addressSpaceOptions(): string[] {
  return addressSpaceLimit() !== null && process.allowedNodeEnvironmentFlags.has(OPTION)
    ? [OPTION]
    : [];
}
