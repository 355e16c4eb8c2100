import type { DataCommand } from '../../../commands/command.ts';
import type { CommandTable } from '../../../commands/command-table.ts';
import { hasUndeclaredKeys, isConfined } from '../../../commands/cross-group/confined.ts';
import { patternOf } from '../../../commands/cross-group/scope.ts';
import { findScript, isEvictable } from '../../../commands/scripting/programs.ts';
import { isExec } from '../../../commands/transactions/exec.ts';
import type { Keyspace } from '../../../keyspace/keyspace.ts';
import { Args } from '../../../resp/args.ts';

/** Scripts whose sources are remembered; and the longest source that is examined. */
const MAX_SOURCES = 1000;
const MAX_SOURCE_CHARS = 8192;

/** Tells which commands may use keys beyond the one slot that their arguments name. */
export class Reach {
  readonly #table: CommandTable;
  readonly #confined: Map<string, boolean> = new Map();
  readonly #step = new Args();

  constructor(table: CommandTable) {
    this.#table = table;
  }

  exceeds(keyspace: Keyspace, command: DataCommand, args: Args, slot: number): boolean {
    if (!isExec(command.name)) return this.#exceeds(keyspace, command, args, slot);
    const step = this.#step;
    // Three arguments for each watched key; then for each step its database, length and arguments.
    for (let at = 2 + 3 * Number(args.string(1)), count = 0; at < args.count; at += 2 + count) {
      count = Number(args.string(at + 1));
      const inner = this.#table.lookup(args, at + 2);
      if ((inner?.kind !== 'read' && inner?.kind !== 'write') || isPlain(inner)) continue;
      args.part(at + 2, count, step);
      if (patternOf(inner, step, 0) !== null || this.#exceeds(keyspace, inner, step, slot))
        return true;
    }
    return false;
  }

  #exceeds(keyspace: Keyspace, command: DataCommand, args: Args, slot: number): boolean {
    const { name } = command;
    if (command.emptiesDatabases === true || name === 'swapdb') return true;
    if (command.usesIndex === 'contents') return true;
    if (!name.startsWith('eval')) return hasUndeclaredKeys(command, args);
    if (args.size(1) > MAX_SOURCE_CHARS) return true;
    const script = args.string(1);
    if (!name.startsWith('evalsha')) return !this.#isConfined(script);
    const source = findScript(keyspace, script);
    if (source === undefined || !this.#isConfined(source)) return true;
    // Only SCRIPT LOAD puts a script into all groups.
    return slot >= 0 && keyspace.slots?.serves(slot) !== true && isEvictable(keyspace, script);
  }

  #isConfined(source: string): boolean {
    if (source.length > MAX_SOURCE_CHARS) return false;
    let verdict = this.#confined.get(source);
    if (verdict !== undefined) return verdict;
    if (this.#confined.size >= MAX_SOURCES) this.#confined.clear();
    verdict = isConfined(this.#table, source);
    this.#confined.set(source, verdict);
    return verdict;
  }
}

/** It has one key, and uses no other. */
export function isPlain({ keys, hasSeveralKeys }: DataCommand): boolean {
  return keys !== undefined && hasSeveralKeys === false;
}
