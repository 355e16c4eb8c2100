/** The rules of src/slots/commit/SPEC.md, checked over the logs of all groups as they are applied. */
import type { PartRequest } from '../../../../src/commands/cross-group/format.ts';
import { keptChanges } from '../../../../src/commands/cross-group/records.ts';
import type { Keyspace } from '../../../../src/keyspace/keyspace.ts';
import type { KeyChange } from '../../../../src/keyspace/observer.ts';
import type { Decision, Ledger, Lock } from '../../../../src/slots/commit/ledger.ts';
import type { Group } from '../fleet.ts';
import type { Run } from '../run.ts';

export interface Change {
  readonly db: number;
  readonly key: string;
  readonly how: KeyChange;
}

/** One applied entry. */
export interface Applied {
  readonly index: number;
  /** Its bytes, in which the id of a transaction and the name of a call can be found. */
  readonly text: () => string;
  readonly changes: readonly Change[];
}

/** A group's ledger after the last entry that any of its members has applied. */
interface View {
  readonly index: number;
  readonly locks: ReadonlyMap<string, Lock>;
  readonly decisions: ReadonlySet<string>;
}

interface Decided extends Decision {
  readonly home: Group;
  /** For each writer, what the transaction has made of the keys that it has lent. */
  readonly changes: ReadonlyMap<string, string>;
  readonly at: number;
}

/** From this feature level on, locks hold back expiry, and shared ones hold back eviction too. */
const PINNING_LEVEL = 4;

/** The id in the head of a part. */
const PART = /\r\n\[\d+,"([^"]+)"/;
const COMMIT = /\r\n(?:commit|recover)\r\n\$\d+\r\n(\S+)\r\n(.*)$/s;
const INQUIRY = /\r\ninquire\r\n\$\d+\r\n(\S+)\r\n$/;

/** Whether the clock or a lack of memory makes this change, and not a command. */
export const isBackground = (how: KeyChange): boolean => /expired|gone|evicted/.test(how);

const covers = ({ slots }: Lock, slot: number): boolean => slots === 'all' || slots.includes(slot);

function overlap(a: Lock, b: Lock): boolean {
  if (a.slots !== 'all') return a.slots.some((slot) => covers(b, slot));
  return b.slots === 'all' || b.slots.length > 0;
}

export class Transactions {
  readonly #run: Run;
  readonly #views: Map<Group, View> = new Map();
  /** For each group, how many locks and decisions it had after each entry. */
  readonly #sizes: Map<Group, Map<number, string>> = new Map();
  /** For each group, the last entry whose command has changed a key. */
  readonly #changedAt: Map<Group, Map<string, number>> = new Map();
  /** The transactions that their homes have committed. */
  readonly #decided: Map<string, Decided> = new Map();
  readonly #mustAbort: Set<string> = new Set();
  /** For each home, the transactions that it has said have not committed, with the entry that said so. */
  readonly #denied: Map<Group, Map<string, number>> = new Map();
  /** A member gets a new ledger with each snapshot that it loads. These have been checked. */
  readonly #ledgers: WeakSet<Ledger> = new WeakSet();
  /** The transactions with a shared lock that has ended, or that a timeout would end, and its group. */
  readonly #unprotected: Map<string, Group> = new Map();

  constructor(run: Run) {
    this.#run = run;
  }

  /** A transaction that was committed before `time`, and whose write to the slot this dataset still lacks. */
  unapplied({ crossGroup, slots }: Keyspace, slot: number, time: number): string | undefined {
    return [...crossGroup.ledger.locks.values()].find((lock) => {
      const decided = this.#decided.get(lock.id);
      const isWriter = !lock.isShared && decided?.writers.includes(slots?.state.self);
      return isWriter && decided.at < time && covers(lock, slot);
    })?.id;
  }

  /** Parts of a read without locks fit together only if no key has changed since the read began. */
  checkUnchanged(group: Group, { index }: Keyspace, { head, keys }: PartRequest): void {
    for (const { db, key } of head.id === '' ? keys : []) {
      const at = this.#changedAt.get(group)?.get(`${db} ${key}`);
      if (at > head.since && at <= index)
        this.#fail(group, `reads ${key} as of entry ${head.since}, but entry ${at} has changed it`);
    }
  }

  forget(group: Group): void {
    this.#changedAt.delete(group);
    this.#views.delete(group);
    this.#sizes.delete(group);
    this.#denied.delete(group);
  }

  /** Called when any member has applied an entry. One that has loaded a snapshot must not lack a record. */
  compareLedgers(group: Group, { crossGroup: { ledger } }: Keyspace, index: number): void {
    if (!this.#sizes.has(group)) this.#sizes.set(group, new Map());
    const sizes = this.#sizes.get(group);
    const own = `${ledger.locks.size} locks and ${ledger.decisions.size} decisions`;
    if (!sizes.has(index)) sizes.set(index, own);
    if (sizes.get(index) !== own)
      this.#fail(group, `has ${own} on a member at entry ${index}, and had ${sizes.get(index)}`);
    if (this.#ledgers.has(ledger)) return;
    this.#ledgers.add(ledger);
    for (const [id, at] of this.#denied.get(group) ?? [])
      if (at <= index) this.#checkDenied(group, ledger, id, at);
  }

  /** Called when the first member of the group has applied an entry. */
  applied(group: Group, keyspace: Keyspace, entry: Applied): void {
    const before = this.#views.get(group);
    const { locks, decisions } = keyspace.crossGroup.ledger;
    const view = {
      index: entry.index,
      locks: new Map(locks),
      decisions: new Set(decisions.keys()),
    };
    this.#views.set(group, view);
    this.#noteChanges(group, entry, decisions.size > (before?.decisions.size ?? 0));
    if (before?.index !== entry.index - 1) return;
    for (const lock of before.locks.values()) this.#checkHeld(group, keyspace, lock, entry);
    for (const lock of locks.values())
      if (lock.index === entry.index) this.#checkExclusive(group, lock, view);
    // With a group's data, its decisions or its promises are lost, and the operator has accepted that.
    if (this.#run.fleet.hasLostData) return;
    for (const decision of decisions.values())
      if (!before.decisions.has(decision.id) && !decision.writers.includes(group.id))
        this.#decide(group, keyspace, decision, entry);
    if (entry.changes.some(({ how }) => !isBackground(how))) this.#checkProtected(group, entry);
    for (const { id, home, isShared, isRead } of [...before.locks.values(), ...locks.values()])
      if (isShared && home !== group.id && (isRead || !locks.has(id)))
        this.#unprotected.set(id, group);
    for (const lock of before.locks.values())
      if (!locks.has(lock.id)) this.#checkOutcome(group, lock, entry);
    this.#checkCommit(group, entry);
    this.#checkInquiry(group, keyspace, entry);
    for (const id of before.decisions) if (!decisions.has(id)) this.#checkForgotten(group, id);
  }

  /** The probes cannot tell that an entry with loans was rolled back, so it counts only with a decision. */
  #noteChanges(group: Group, { index, text, changes }: Applied, hasDecided: boolean): void {
    if (changes.length === 0 || (!hasDecided && text().includes('"loans":'))) return;
    if (!this.#changedAt.has(group)) this.#changedAt.set(group, new Map());
    for (const { db, key, how } of changes)
      if (!isBackground(how)) this.#changedAt.get(group).set(`${db} ${key}`, index);
  }

  /** A locked slot neither changes nor moves, except by its transaction. */
  #checkHeld(group: Group, keyspace: Keyspace, lock: Lock, { text, changes }: Applied): void {
    const { slots, level, crossGroup } = keyspace;
    const isPinned = level >= PINNING_LEVEL;
    const counts = (how: KeyChange): boolean => {
      if (how === 'evicted') return isPinned || !lock.isShared;
      // A shared lock holds back only the deadlines of the keys that it has read.
      return isBackground(how) ? isPinned && !lock.isShared : true;
    };
    const change = changes.find(({ db, key, how }) => {
      const slot = slots?.slotOf(db, key);
      return slots?.serves(slot) && covers(lock, slot) && counts(how);
    });
    if (change !== undefined && !text().includes(lock.id)) {
      // A standby locks a group to ask whom it follows. One that follows another server goes on meanwhile.
      if (keyspace.isFollowing) this.#mustAbort.add(lock.id);
      else this.#fail(group, `has ${change.how} ${change.key} under the lock of ${lock.id}`);
    }
    if (lock.slots === 'all' || !crossGroup.ledger.locks.has(lock.id)) return;
    const gone = lock.slots.find((slot) => slots?.serves(slot) === false);
    if (gone !== undefined)
      this.#fail(group, `has given up slot ${gone}, which ${lock.id} has locked`);
  }

  #checkExclusive(group: Group, lock: Lock, { locks }: View): void {
    const other = [...locks.values()].find(
      (one) => one !== lock && !(one.isShared && lock.isShared) && overlap(one, lock),
    );
    if (other !== undefined) this.#fail(group, `locks a slot for both ${other.id} and ${lock.id}`);
  }

  /** A writer without its lock has aborted, or was never asked. */
  #decide(home: Group, keyspace: Keyspace, decision: Decision, { text }: Applied): void {
    const { id, writers } = decision;
    const changes = keptChanges(keyspace, decision);
    this.#decided.set(id, { ...decision, home, changes, at: this.#run.now });
    // `REPLICAOF` makes the groups give up their keys, whatever those have become (docs/standby.md).
    if (this.#mustAbort.has(id) && !text().includes('{"kind":"enlist"'))
      this.#fail(home, `commits ${id}, whose locked keys have changed`);
    const absent = writers.find((writer) => !this.#holds(writer, id));
    if (absent !== undefined)
      this.#fail(home, `commits ${id}, which group ${absent} has not locked`);
  }

  /** What a write has read in another group must stay as it is until the write has committed. */
  #checkProtected(home: Group, { text }: Applied): void {
    const [, id] = this.#unprotected.size > 0 ? (PART.exec(text()) ?? []) : [];
    const reader = this.#unprotected.get(id);
    if (reader !== undefined)
      this.#fail(
        home,
        `commits ${id}, although group ${reader.name} need not keep what it has read`,
      );
  }

  #checkOutcome(group: Group, { id, home, isShared }: Lock, { text }: Applied): void {
    if (home === group.id || isShared) return;
    const commits = /\r\n(commit|recover)\r\n/.test(text().slice(0, text().indexOf(id)));
    const isWriter = this.#decided.get(id)?.writers.includes(group.id) === true;
    if (commits && !isWriter) this.#fail(group, `commits ${id}, which its home has not`);
    if (!commits && isWriter) this.#fail(group, `aborts ${id}, which its home has committed`);
  }

  /** Whoever sends a writer its commit, the coordinator or a recovery, sends what the home has decided. */
  #checkCommit(group: Group, { text }: Applied): void {
    const [, id, rest] = this.#decided.size > 0 ? (COMMIT.exec(text()) ?? []) : [];
    const { writers, changes, times } = this.#decided.get(id) ?? {};
    if (writers?.includes(group.id) !== true) return;
    const words = [changes.get(group.id), times?.[group.id] ?? []].flat().map(String);
    if (rest !== words.map((word) => `$${word.length}\r\n${word}\r\n`).join(''))
      this.#fail(group, `commits ${id} with other values, or at another time, than its home`);
  }

  /** A home that has no decision tells the group that asks to abort, so a late `decide` must fail. */
  #checkInquiry(home: Group, { crossGroup: { ledger } }: Keyspace, { index, text }: Applied): void {
    const [, id] = this.#hasLocks ? (INQUIRY.exec(text()) ?? []) : [];
    if (id === undefined || ledger.decisions.has(id)) return;
    if (!this.#denied.has(home)) this.#denied.set(home, new Map());
    this.#denied.get(home).set(id, index);
    this.#checkDenied(home, ledger, id, index);
  }

  #checkDenied(home: Group, ledger: Ledger, id: string, index: number): void {
    if (ledger.mayDecide(id, { slots: [], isShared: true }, index - 1) !== 'fenced')
      this.#fail(home, `may still commit ${id}, after it has said that it has not`);
  }

  /** Afterwards the home would tell a writer that asks to abort. A writer's own record is only a receipt. */
  #checkForgotten(home: Group, id: string): void {
    if (this.#decided.get(id)?.home !== home) return;
    const waiting = this.#decided.get(id)?.writers.find((writer) => this.#holds(writer, id));
    if (waiting !== undefined)
      this.#fail(home, `forgets the commit of ${id}, which group ${waiting} has yet to apply`);
  }

  get #hasLocks(): boolean {
    return [...this.#views.values()].some(({ locks }) => locks.size > 0);
  }

  #holds(writer: string, id: string): boolean {
    const group = this.#run.fleet.groups.find((one) => one.id === writer);
    return this.#views.get(group)?.locks.has(id) === true;
  }

  #fail(group: Group, text: string): void {
    this.#run.fail('invariant', `group ${group.name} ${text}`);
  }
}
