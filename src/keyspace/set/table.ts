import type { TableParts } from '../snapshot/table-parts.ts';
import type { KeyHash } from '../tables/key-hash.ts';
import { MemberTable } from '../tables/member-table.ts';
import type { MemberListener } from '../transfer/listeners.ts';

/** The members of a large set. */
export class SetTable extends MemberTable<null> {
  /** Set once a snapshot holds the table. */
  parts: TableParts | undefined = undefined;
  /** Set while the table is copied to another group. */
  listener: MemberListener | undefined = undefined;

  constructor(hash: KeyHash) {
    super(hash, null);
  }

  override add(member: string): number {
    this.parts?.beforeEntry(this.entries.count);
    return super.add(member, null);
  }

  override remove(id: number): number {
    this.parts?.beforeRemoval(id);
    this.listener?.beforeRemoval(id);
    return super.remove(id);
  }

  /** Whether `test` holds for every member; called in order until it fails. */
  every(test: (member: string) => boolean): boolean {
    const { entries } = this;
    for (let id = 0; id < entries.count; id++) if (!test(entries.key(id))) return false;
    return true;
  }

  /** An independent table in the same order that no snapshot holds. `hash` is that of this table. */
  copy(hash: KeyHash): SetTable {
    const copy = new SetTable(hash);
    this.every((member) => copy.add(member) >= 0);
    return copy;
  }
}
