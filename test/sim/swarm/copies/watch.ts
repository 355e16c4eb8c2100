import { SkippedList } from '../../../../src/commands/follow/skipped.ts';
import { type FollowState, followState, phaseOf } from '../../../../src/commands/follow/state.ts';
import type { Keyspace } from '../../../../src/keyspace/keyspace.ts';
import type { Group } from '../fleet.ts';
import type { Run } from '../run.ts';
import { type Contents, readContents } from './contents.ts';

/** A group's state after an entry. */
export interface View {
  readonly index: number;
  readonly contents: Contents;
  /** A transaction across groups has locks here. */
  readonly isLocked: boolean;
  readonly isLoading: boolean;
  readonly follows: FollowState | null;
  /** The names that following has skipped, sorted. */
  readonly skipped: string;
  /** As `source_state` in INFO. Null: it follows nothing. */
  readonly phase: string | null;
}

/** Sees every state that the groups of a site go through, at the first member that applies each entry. */
export class Watch {
  readonly #views: Map<Group, View> = new Map();
  /** The keyspaces that have applied an entry which no view has yet. They outlive their processes. */
  readonly #unread: Map<Group, { keyspace: Keyspace; index: number }> = new Map();
  readonly #changed: (groups: readonly Group[]) => void;
  readonly #db: number | undefined;

  /** It must exist before the site's servers. */
  constructor(site: Run, changed: (groups: readonly Group[]) => void, db?: number) {
    this.#changed = changed;
    this.#db = db;
    site.beforeStart.push((node) => {
      const { onReplica } = node;
      node.onReplica = (replica) => {
        onReplica(replica);
        if (!node.isForeign) this.#attach(node.group, replica.keyspace);
      };
    });
  }

  of(group: Group | undefined): View | undefined {
    return this.#views.get(group);
  }

  /** All members of the group have gone back to the time of this view. */
  rewind(group: Group, view: View): void {
    this.update();
    this.#views.set(group, view);
    this.#changed([group]);
  }

  /** Reads the results of the latest entries. */
  update(): void {
    if (this.#unread.size === 0) return;
    const read = [...this.#unread].filter(([, { keyspace, index }]) => keyspace.index === index);
    this.#unread.clear();
    for (const [group, { keyspace }] of read) this.#views.set(group, viewOf(keyspace, this.#db));
    this.#changed(read.map(([group]) => group));
  }

  #attach(group: Group, keyspace: Keyspace): void {
    const advance = keyspace.advance.bind(keyspace);
    keyspace.advance = (time, index) => {
      const latest = this.#unread.get(group) ?? this.#views.get(group);
      if (index <= (latest?.index ?? 0)) return advance(time, index);
      this.update();
      const gone = keyspace.expired + keyspace.expiredFields;
      advance(time, index);
      // What is due expires before the entry's command runs, and the feed may have a cut between the two.
      if (keyspace.expired + keyspace.expiredFields > gone) {
        this.#unread.set(group, { keyspace, index });
        this.update();
      }
      this.#unread.set(group, { keyspace, index });
    };
  }
}

function viewOf(keyspace: Keyspace, db?: number): View {
  const follows = followState(keyspace);
  return {
    index: keyspace.index,
    contents: readContents(keyspace, db),
    isLocked: keyspace.crossGroup.ledger.hasLocks,
    isLoading: keyspace.isImporting,
    follows,
    skipped: SkippedList.of(keyspace)
      .all()
      .map(({ name }) => name)
      .sort()
      .join(' '),
    phase: follows && phaseOf(keyspace, follows),
  };
}
