import { fail } from '../../base/assert.ts';
import type { FeatureLevel } from '../../base/feature-level.ts';
import { Journal } from '../../keyspace/undo/journal.ts';
import type { Script, Scripts } from '../../lua/scripts.ts';
import { ErrorReply, type Reply } from '../../resp/reply.ts';
import type { CommandLookup, RunContext } from '../command.ts';
import { LockedOut, scopeOf } from '../cross-group/scope.ts';
import { OOM } from '../errors.ts';
import { spendOnScript } from './costs.ts';
import { CommandHost, NeedsLeader } from './host.ts';
import type { ScriptFlags } from './shebang.ts';

export const MAY_WRITE: ErrorReply = new ErrorReply(
  'ERR Can not execute a script with write flag using *_ro command.',
);
/** Tells a follower to send the script to the leader instead. */
export const WRITES_ON_FOLLOWER: ErrorReply = new ErrorReply(
  "READONLY You can't write against a read only replica.",
);

/** Lua, and the commands that scripts can call. */
export class ScriptEngine {
  readonly scripts: (level: FeatureLevel) => Scripts;
  #table: CommandLookup | null = null;

  /** `scripts` is asked when the first script runs. */
  constructor(scripts: (level: FeatureLevel) => Scripts) {
    this.scripts = scripts;
  }

  /** The table holds the commands that use this engine, so it comes later. */
  attach(table: CommandLookup): void {
    this.#table = table;
  }

  get table(): CommandLookup {
    return this.#table ?? fail('scripts run once the table of commands is complete');
  }

  /** Null, or why the source does not compile. */
  check({ keyspace, budget }: RunContext, source: string): ErrorReply | null {
    return this.scripts(keyspace.level).check(source, (steps) => spendOnScript(budget, steps));
  }

  /** `mustRead`: it was called by one of the `_RO` commands. */
  run(context: RunContext, script: Script, flags: ScriptFlags, mustRead: boolean): Reply {
    if (flags.isDeclared && !flags.isReadOnly) {
      if (mustRead) return MAY_WRITE;
      if (context.scriptNode?.mode === 'follower-read') return WRITES_ON_FOLLOWER;
      if (context.isShort === true && !flags.allowsOom) return OOM;
    }
    const host = new CommandHost(
      this.table,
      context,
      mustRead || flags.isReadOnly,
      flags.allowsOom,
    );
    const [key] = script.keys;
    if (mustRead && key !== undefined && context.keyspace.crossGroup.ledger.hasLocks)
      host.declaredSlot = context.db.slotOf(key);
    const journal = mustRead ? undefined : journalAmidLocks(context);
    const { size } = context.db;
    try {
      const reply = this.scripts(context.keyspace.level).run(script, host);
      host.finish(reply);
      if (context.db.size !== size) countKeys(context, key, context.db.size - size);
      journal?.commit();
      return reply;
    } catch (error) {
      if (error instanceof LockedOut) journal?.rollBack();
      else journal?.commit();
      if (error instanceof NeedsLeader) return WRITES_ON_FOLLOWER;
      throw error;
    }
  }
}

/** Automatic placement keeps a rule only while its keys come from scripts. */
function countKeys(
  { keyspace, db }: RunContext,
  declared: string | undefined,
  added: number,
): void {
  const rules = keyspace.slots?.rules ?? null;
  if (rules === null) return;
  const key = declared ?? scopeOf(keyspace)?.firstKey ?? '';
  const slot = rules.slotOf(db.index, key);
  const { scriptKeys } = keyspace.crossGroup;
  if (rules.isAutomatic(slot)) scriptKeys.set(slot, (scriptKeys.get(slot) ?? 0) + added);
}

/** While the group has locks, a script may meet one, and must then have had no effect. */
function journalAmidLocks({ keyspace, db, scriptNode }: RunContext): Journal | undefined {
  if (!keyspace.crossGroup.ledger.hasLocks || db.journal !== undefined) return undefined;
  return (scriptNode?.mode ?? 'entry') === 'entry' ? new Journal(keyspace) : undefined;
}
