import { type LogIndex, NO_INDEX, NO_TERM, nextIndex, type Term } from '../../base/ids.ts';
import { KEEP_SCRIPT, SCRIPTS_USED } from '../../commands/scripting/cache-commands.ts';
import { hasScript, isEvictable, MAX_RUN_SCRIPTS } from '../../commands/scripting/programs.ts';
import type { Replica } from '../../replica/replica.ts';
import { Args } from '../../resp/args.ts';

/** Appends what read-only scripts, which have no entries, do to the replicated script cache. */
export class CacheWatch {
  /** Hashes that reads have used since a script was last added, oldest first. */
  readonly #used: Set<string> = new Set();
  /** The entry that last cached a script in this term, by hash. */
  readonly #kept: Map<string, LogIndex> = new Map();
  #flushedAt: LogIndex = NO_INDEX;
  #term: Term = NO_TERM;

  /** The next entry is a SCRIPT FLUSH. */
  flushes(replica: Replica): void {
    this.#follow(replica);
    this.#flushedAt = nextIndex(replica.raft.last);
    this.#kept.clear();
  }

  /** A read uses a script. That matters only once another one is added. */
  used({ keyspace }: Replica, hash: string): void {
    if (!isEvictable(keyspace, hash) && hasScript(keyspace, hash)) return;
    this.#used.delete(hash);
    if (this.#used.size < MAX_RUN_SCRIPTS) this.#used.add(hash);
  }

  /** An entry follows that caches this script, and evicts another, unless it is there already. */
  adds({ keyspace, appender }: Replica, hash: string): void {
    if (this.#used.size === 0 || hasScript(keyspace, hash)) return;
    appender.own(Args.of([SCRIPTS_USED, ...this.#used]));
    this.#used.clear();
  }

  /** Has the script of an EVAL_RO cached. Returns the entry that does it, if one is needed. */
  keep(replica: Replica, hash: string, source: string): LogIndex {
    this.#follow(replica);
    if (replica.applied >= this.#flushedAt && hasScript(replica.keyspace, hash)) {
      this.used(replica, hash);
      return NO_INDEX;
    }
    const earlier = this.#kept.get(hash) ?? NO_INDEX;
    if (earlier > replica.applied) return earlier;
    this.adds(replica, hash);
    const index = replica.appender.own(Args.of([KEEP_SCRIPT, source]));
    replica.turns.request();
    if (this.#kept.size >= MAX_RUN_SCRIPTS) this.#kept.clear();
    this.#kept.set(hash, index);
    return index;
  }

  /** Entries of an earlier term are applied or lost. */
  #follow({ raft }: Replica): void {
    if (raft.term === this.#term) return;
    this.#term = raft.term;
    this.#flushedAt = NO_INDEX;
    this.#kept.clear();
  }
}
