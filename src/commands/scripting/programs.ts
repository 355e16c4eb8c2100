import { sha1 } from '../../base/sha1.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { RawString } from '../../keyspace/string/raw-string.ts';
import { LARGE_STRING_BYTES, textOf } from '../../keyspace/string/value.ts';
import { isString } from '../../keyspace/value.ts';

/** Scripts that clients have only run, not loaded, kept for EVALSHA; then the oldest one goes. */
const MAX_RUN_SCRIPTS = 500;
/** What keys of `keyspace.programs` begin with. */
const LOADED = 'loaded:';
const RUN = 'run:';

/** Hashes of the last sources, because many clients send a script again and again. */
const hashes: Map<string, string> = new Map();
const MAX_HASHES = 500;
const MAX_REMEMBERED_CHARS = 65_536;

/** The same the other way round: one string for each source, whose own hash V8 then computes once. */
const sources: Map<string, string> = new Map();

function remember(hash: string, source: string): void {
  if (source.length > MAX_REMEMBERED_CHARS) return;
  if (hashes.size >= MAX_HASHES) {
    hashes.clear();
    sources.clear();
  }
  hashes.set(source, hash);
  sources.set(hash, source);
}

/** The name that clients call a script by. */
export function hashOf(source: string): string {
  const known = hashes.get(source);
  if (known !== undefined) return known;
  const hash = sha1(source);
  remember(hash, source);
  return hash;
}

export function findScript({ programs }: Keyspace, hash: string): string | undefined {
  const value = programs.peek(LOADED + hash) ?? programs.peek(RUN + hash);
  if (value === undefined || !isString(value)) return undefined;
  const known = sources.get(hash);
  if (known !== undefined) return known;
  const source = textOf(value);
  remember(hash, source);
  return source;
}

export function hasScript({ programs }: Keyspace, hash: string): boolean {
  return programs.has(LOADED + hash) || programs.has(RUN + hash);
}

/** SCRIPT LOAD: stays until SCRIPT FLUSH. */
export function loadScript({ programs }: Keyspace, hash: string, source: string): void {
  if (programs.has(LOADED + hash)) return;
  programs.delete(RUN + hash, 0);
  programs.set(LOADED + hash, kept(source), 0);
}

/** EVAL: stays for a while. */
export function keepScript(keyspace: Keyspace, hash: string, source: string): void {
  if (hasScript(keyspace, hash)) return;
  const { programs } = keyspace;
  let count = 0;
  let oldest = '';
  let version = Number.POSITIVE_INFINITY;
  programs.forEachName((name) => {
    if (!name.startsWith(RUN)) return;
    count++;
    const since = programs.version(name);
    if (since >= version) return;
    oldest = name;
    version = since;
  });
  if (count >= MAX_RUN_SCRIPTS) programs.delete(oldest, 0);
  programs.set(RUN + hash, kept(source), 0);
}

export function forgetScripts({ programs }: Keyspace): void {
  const names: string[] = [];
  programs.forEachName((name) => {
    if (name.startsWith(RUN) || name.startsWith(LOADED)) names.push(name);
  });
  for (const name of names) programs.delete(name, 0);
}

function kept(source: string): string | RawString {
  return source.length > LARGE_STRING_BYTES ? RawString.ofText(source) : source;
}
