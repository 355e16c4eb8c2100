import { type LogIndex, NO_INDEX, NO_TERM, nextIndex, type Term } from '../../base/ids.ts';
import { KEEP_SCRIPT, SCRIPTS_USED } from '../../commands/scripting/cache-commands.ts';
import { hasScript, isEvictable, MAX_RUN_SCRIPTS } from '../../commands/scripting/programs.ts';
import type { Replica } from '../../replica/replica.ts';
import { Args } from '../../resp/args.ts';

interface Kept {
  readonly index: LogIndex;
  readonly source: string;
  /** Its EVAL_RO has run, so later reads must find it. */
  isCompiled: boolean;
}

/** Appends what read-only scripts, which have no entries, do to the replicated script cache. */
export class CacheWatch {
  /** Hashes that reads have used since a script was last added, oldest first. */
  readonly #used: Set<string> = new Set();
  /** The scripts that entries of this term cache, by hash, in the order of those entries. */
  readonly #kept: Map<string, Kept> = new Map();
  #flushedAt: LogIndex = NO_INDEX;
  #term: Term = NO_TERM;

  /** The next entry is a SCRIPT FLUSH. */
  flushes(replica: Replica): void {
    this.#follow(replica);
    this.#flushedAt = nextIndex(replica.raft.last);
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

  /** Has the script of an EVAL_RO cached. That read does not wait for the entry: it brings its own source. */
  keep(replica: Replica, hash: string, source: string): void {
    this.#follow(replica);
    if ((this.#kept.get(hash)?.index ?? NO_INDEX) > this.#flushedAt) return;
    if (replica.applied >= this.#flushedAt && hasScript(replica.keyspace, hash)) {
      this.used(replica, hash);
      return;
    }
    // Without a majority, nothing is applied. The client then gets NOSCRIPT, and sends the source again.
    if (this.#kept.size >= MAX_RUN_SCRIPTS) return;
    this.adds(replica, hash);
    const index = replica.appender.own(Args.of([KEEP_SCRIPT, source]));
    replica.turns.request();
    this.#kept.delete(hash);
    this.#kept.set(hash, { index, source, isCompiled: false });
  }

  compiled(hash: string): void {
    const kept = this.#kept.get(hash);
    if (kept !== undefined) kept.isCompiled = true;
  }

  /** Returns the source of a script whose entry is not applied yet, so that reads find it meanwhile. */
  inLog(replica: Replica, hash: string): string | undefined {
    this.#follow(replica);
    const kept = this.#kept.get(hash);
    return kept?.isCompiled === true ? kept.source : undefined;
  }

  /** Forgets the entries that are applied. Those of an earlier term are applied or lost. */
  #follow({ raft, applied }: Replica): void {
    for (const [hash, { index }] of this.#kept) {
      if (index > applied) break;
      this.#kept.delete(hash);
    }
    if (raft.term === this.#term) return;
    this.#term = raft.term;
    this.#flushedAt = NO_INDEX;
    this.#kept.clear();
  }
}
