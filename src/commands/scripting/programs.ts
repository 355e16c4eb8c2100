import { sha1 } from '../../base/sha1.ts';
import type { Database, Keyspace } from '../../keyspace/keyspace.ts';
import { RawString } from '../../keyspace/string/raw-string.ts';
import { LARGE_STRING_BYTES, textOf } from '../../keyspace/string/value.ts';
import { isString } from '../../keyspace/value.ts';
import { ProgramMemo } from '../program-memo.ts';
import { USE_ORDER, UseOrder } from './use-order.ts';

/** Scripts that clients have only run, not loaded, kept for EVALSHA. */
export const MAX_RUN_SCRIPTS = 500;
/** What keys of `keyspace.programs` begin with. */
export const LOADED = 'loaded:';
export const RUN = 'run:';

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

/** A script that this process has seen lately, whether or not the cluster knows it yet. */
export function recentScript(hash: string): string | undefined {
  return sources.get(hash);
}

export function findScript(keyspace: Keyspace, hash: string): string | undefined {
  return foundScripts.get(keyspace, hash);
}

const foundScripts: ProgramMemo<string | undefined> = new ProgramMemo(readScript);

function readScript(keyspace: Keyspace, hash: string): string | undefined {
  const known = sources.get(hash);
  if (known !== undefined) return hasScript(keyspace, hash) ? known : undefined;
  const { programs } = keyspace;
  const value = programs.peek(LOADED + hash) ?? programs.peek(RUN + hash);
  if (value === undefined || !isString(value)) return undefined;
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
  if (programs.has(USE_ORDER + hash)) new UseOrder(programs, RUN).remove(hash);
  programs.delete(RUN + hash, 0);
  programs.set(LOADED + hash, kept(source), 0);
}

/** EVAL: adds a new script, which stays until it is the least recently used of too many. */
export function keepScript({ programs }: Keyspace, hash: string, source: string): void {
  const order = new UseOrder(programs, RUN);
  if (order.size >= MAX_RUN_SCRIPTS) {
    const { oldest } = order;
    order.remove(oldest);
    programs.delete(RUN + oldest, 0);
  }
  order.add(hash);
  programs.set(RUN + hash, kept(source), 0);
}

/** Whether the script is cached, but was never loaded. */
export function isEvictable({ programs }: Keyspace, hash: string): boolean {
  return programs.has(RUN + hash);
}

export function noteUse(keyspace: Keyspace, hash: string): void {
  notedUses.get(keyspace, hash);
}

/** A use that has changed nothing would change nothing again. One that has, empties the memo. */
const notedUses: ProgramMemo<true> = new ProgramMemo((keyspace, hash) => {
  if (isEvictable(keyspace, hash)) new UseOrder(keyspace.programs, RUN).touch(hash);
  return true;
});

/** The scripts of EVAL_RO that this leader is caching, by entries that are not applied yet. */
export interface ScriptsInLog {
  /** Returns the source, once the script has been {@link compiled}. */
  inLog(hash: string): string | undefined;
  compiled(hash: string): void;
}

/** What clients have run on this node while it followed, oldest first. No entry may look at it. */
const followerScripts: WeakMap<Database, Map<string, string>> = new WeakMap();

export function findOnFollower({ programs }: Keyspace, hash: string): string | undefined {
  return followerScripts.get(programs)?.get(hash);
}

export function keepOnFollower({ programs }: Keyspace, hash: string, source: string): void {
  const scripts = followerScripts.get(programs) ?? new Map<string, string>();
  followerScripts.set(programs, scripts);
  scripts.delete(hash);
  scripts.set(hash, source);
  const [oldest] = scripts.keys();
  if (scripts.size > MAX_RUN_SCRIPTS && oldest !== undefined) scripts.delete(oldest);
}

export function isScriptKey(name: string): boolean {
  return name.startsWith(RUN) || name.startsWith(LOADED);
}

/** `stays`: asked with the key of each script. */
export function forgetScripts({ programs }: Keyspace, stays?: (key: string) => boolean): void {
  followerScripts.delete(programs);
  const names: string[] = [];
  programs.forEachName((name) => {
    if (isScriptKey(name) || name.startsWith(USE_ORDER)) names.push(name);
  });
  for (const name of names) if (stays?.(name) !== true) programs.delete(name, 0);
}

export function kept(source: string): string | RawString {
  return source.length > LARGE_STRING_BYTES ? RawString.ofText(source) : source;
}
