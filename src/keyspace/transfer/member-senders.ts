import type { MemberListener } from './listeners.ts';
import { MAX_CHANGE_BYTES, MAX_CHANGES, type PatchWriter, type Sender } from './patch.ts';

/** A field with its value and deadline, a member with its score, or a member alone. */
export interface Member {
  readonly name: string;
  readonly text: string;
  readonly number: number;
}

/** A hash, set or sorted set as its senders see it. */
export interface Members {
  /** The byte for its present encoding. */
  encoding(): number;
  memory(): number;
  /** Its table; undefined in a small form. */
  table(): MemberStore | undefined;
  all(): Member[];
  /** These write an operation if it fits. */
  put(member: Member, patch: PatchWriter): boolean;
  remove(name: string, patch: PatchWriter): boolean;
}

/** Members numbered from 0. A new one comes last; the last takes the number of a removed one. */
export interface MemberStore {
  readonly owner: { listener: MemberListener | undefined };
  count(): number;
  /** -1 if it is missing. */
  find(name: string): number;
  name(at: number): string;
  at(at: number): Member;
}

/** Changed members wait for the first pass, as they may change again, unless they fill this share. */
const URGENT_SHARE: number = 1 / 8;
/** Estimated cost of a member of a small form besides its bytes. */
const MEMBER_COST = 64;

export function memberSender(members: Members): Sender {
  const store = members.table();
  return store === undefined ? new ComparingSender(members) : new TableSender(members, store);
}

/** Apart from the changed names, the target has exactly the members numbered below `#sent`. */
class TableSender implements Sender, MemberListener {
  readonly #members: Members;
  readonly #store: MemberStore;
  #sent = 0;
  readonly #changed: Set<string> = new Set();
  #changedBytes = 0;

  constructor(members: Members, store: MemberStore) {
    this.#members = members;
    this.#store = store;
    store.owner.listener = this;
  }

  get isValid(): boolean {
    return this.#members.table()?.owner.listener === this;
  }

  get backlog(): number {
    const count = this.#store.count();
    const left = count - this.#sent + this.#changed.size;
    return Math.ceil((left * this.#members.memory()) / Math.max(1, count));
  }

  beforeChange(at: number): void {
    if (at < this.#sent) this.#note(at);
  }

  beforeRemoval(at: number): void {
    if (at >= this.#sent) return;
    const last = this.#store.count() - 1;
    this.#note(at);
    if (last >= this.#sent) this.#note(last);
    else this.#sent = last;
  }

  write(patch: PatchWriter): void {
    patch.into.byte(this.#members.encoding());
    if (this.#isAbove(URGENT_SHARE)) this.#writeChanged(patch);
    const count = this.#store.count();
    while (this.#sent < count && this.#members.put(this.#store.at(this.#sent), patch)) this.#sent++;
    this.#writeChanged(patch);
  }

  close(): void {
    const { owner } = this.#store;
    if (owner.listener === this) owner.listener = undefined;
    this.#changed.clear();
  }

  #writeChanged(patch: PatchWriter): void {
    for (const name of this.#changed) {
      const at = this.#store.find(name);
      const isWritten =
        at !== -1 && at < this.#sent
          ? this.#members.put(this.#store.at(at), patch)
          : this.#members.remove(name, patch);
      if (!isWritten) return;
      this.#changed.delete(name);
      this.#changedBytes -= name.length;
    }
  }

  #note(at: number): void {
    const name = this.#store.name(at);
    if (this.#changed.has(name)) return;
    this.#changed.add(name);
    this.#changedBytes += name.length;
    if (this.#isAbove(1)) this.close();
  }

  #isAbove(share: number): boolean {
    return (
      this.#changed.size > MAX_CHANGES * share || this.#changedBytes > MAX_CHANGE_BYTES * share
    );
  }
}

/**
 * A small form has no listener, so its members are compared with those sent. They are few, though the
 * values of a hash may be long: an unchanged one is the same string, and compares at once.
 */
class ComparingSender implements Sender {
  readonly #members: Members;
  readonly #encoding: number;
  readonly #sent: Map<string, Member> = new Map();

  constructor(members: Members) {
    this.#members = members;
    this.#encoding = members.encoding();
  }

  get isValid(): boolean {
    return this.#members.table() === undefined && this.#members.encoding() === this.#encoding;
  }

  get backlog(): number {
    const { gone, changed } = this.#compare();
    let cost = gone.length * MEMBER_COST;
    for (const { name, text } of changed) cost += MEMBER_COST + name.length + text.length;
    return cost;
  }

  write(patch: PatchWriter): void {
    patch.into.byte(this.#encoding);
    const { gone, changed } = this.#compare();
    for (const name of gone) if (this.#members.remove(name, patch)) this.#sent.delete(name);
    for (const member of changed) {
      if (this.#members.put(member, patch)) this.#sent.set(member.name, member);
    }
  }

  close(): void {
    this.#sent.clear();
  }

  #compare(): { readonly gone: readonly string[]; readonly changed: readonly Member[] } {
    const gone = new Set(this.#sent.keys());
    const changed = this.#members.all().filter(({ name, text, number }) => {
      gone.delete(name);
      const sent = this.#sent.get(name);
      return sent === undefined || sent.text !== text || sent.number !== number;
    });
    return { gone: [...gone], changed };
  }
}
