import { assert, fail } from '../../../base/assert.ts';
import { SECOND_LEVEL } from '../../../base/feature-level.ts';
import type { Command, DataCommand } from '../../../commands/command.ts';
import type { CommandTable } from '../../../commands/command-table.ts';
import type { KeyName } from '../../../commands/cross-group/format.ts';
import { slotOfCommand } from '../../../commands/slots/slot-of.ts';
import type { Args } from '../../../resp/args.ts';
import { isError, OK, type Reply } from '../../../resp/reply.ts';
import { indexesOf } from '../../../search/contents/indexes.ts';
import { isFullText } from '../../../search/text/text-index.ts';
import type {
  ClientQueue,
  Destination,
  ProxiedCommand,
} from '../../../server/proxy/client-queue.ts';
import type { UnblockWhy } from '../../../server/proxy/protocol.ts';
import type { Session } from '../../../server/session/session.ts';
import { SEVERAL_SLOTS } from '../../../slots/key-slot.ts';
import type { SlotView } from '../../../slots/slot-view.ts';
import type { Done, GroupsHost } from '../host.ts';
import type { GroupSessions } from '../keyspace/group-session.ts';
import { Batches } from '../pipelines/batches.ts';
import type { Routes } from '../slot-store.ts';
import { BlockedJob } from './blocked-job.ts';
import { Caller } from './caller.ts';
import type { Contacts } from './contacts.ts';
import { type Counters, Job, type JobParts, persist } from './job.ts';
import { Pipeline } from './pipeline.ts';
import { isPlain, Reach } from './reach.ts';
import { Resolver } from './resolver.ts';
import type { Result } from './result.ts';
import { Signals } from './signals.ts';
import { type Cluster, Transaction } from './transaction.ts';
import { operation, type Steps, type Word } from './work.ts';

export interface CoordinatorParts {
  readonly store: Routes;
  readonly hints: { refresh(): void };
  readonly suggestions: { note(keys: readonly KeyName[], isScript: boolean): void };
}

/** Runs the commands of the standalone port that are not confined to one slot: see slots/commit/SPEC.md. */
export class Coordinator implements Cluster, Destination {
  readonly #host: GroupsHost;
  readonly #others: CoordinatorParts;
  readonly #parts: JobParts;
  readonly #reach: Reach;
  readonly #signals: Signals;
  readonly #pipelines: WeakMap<Session, Pipeline> = new WeakMap();
  readonly #blocked: Map<Session, BlockedJob> = new Map();
  #attempts = 0;
  /** A node has no map while it loads a snapshot. */
  #lastView: SlotView | null = null;
  #sample = { at: 0, count: 0 };
  /** Commands across groups in the last second. */
  perSecond = 0;
  readonly table: CommandTable;
  readonly caller: Caller;
  readonly batches: Batches;
  readonly resolver: Resolver;
  readonly counters: Counters = { oneGroup: 0, reads: 0, writes: 0, retries: 0, failures: 0 };

  constructor(host: GroupsHost, others: CoordinatorParts, sessions: GroupSessions) {
    const { store } = others;
    const caller = new Caller(host, store, sessions);
    const timeout = (): number => host.settings.raftProxyResponseTimeout;
    this.#host = host;
    this.#others = others;
    this.table = host.table;
    this.caller = caller;
    this.resolver = new Resolver(host, store, caller);
    this.#parts = {
      host,
      cluster: this,
      caller,
      sessions,
      counters: this.counters,
      refreshRoutes: () => others.hints.refresh(),
      timeout,
    };
    this.batches = new Batches(this.#parts, store);
    this.#reach = new Reach(host.table);
    this.#signals = new Signals(this.#parts);
    host.events.tick.add(() => this.#measure());
  }

  #measure(): void {
    const seconds = (this.#host.now() - this.#sample.at) / 1000;
    if (seconds < 1) return;
    const count = this.counters.reads + this.counters.writes;
    this.perSecond = Math.round((count - this.#sample.count) / seconds);
    this.#sample = { at: this.#host.now(), count };
  }

  get view(): SlotView {
    this.#lastView = this.#others.store.routes ?? this.#lastView;
    return this.#lastView ?? fail('a transaction has a slot map');
  }

  get electionTimeout(): number {
    return this.#host.settings.raftElectionTimeout;
  }

  applied(group: string): number {
    return this.#parts.sessions.applied(group);
  }

  lacksWords(index: string): boolean {
    const { replica } = this.#host.node;
    if (replica === null || replica.snapshots.isLoading) return false;
    const schema = indexesOf(replica.keyspace).find(index)?.schema;
    return schema !== undefined && ![...schema.fields.values()].some(isFullText);
  }

  get contacts(): Contacts {
    return this.caller.contacts;
  }

  now(): number {
    return this.#host.now();
  }

  newId(): string {
    return `${this.#host.runId.slice(0, 12)}${(++this.#attempts).toString(36)}`;
  }

  /** Whether the session's commands may cross slots. A follower's client counts as it does there. */
  serves(session: Session, command?: Command): boolean {
    const { kind } = session.transport;
    // Cluster clients expect any node to search all groups.
    const isSearch =
      kind === 'socket' && command?.kind === 'read' && command.usesIndex === 'contents';
    if (!session.mode.seesAllGroups && kind !== 'own' && !isSearch) return false;
    const { store } = this.#others;
    return (this.#host.node.level > SECOND_LEVEL || store.isAwaited) && !store.isApart;
  }

  /** Whether a cluster client's keys hash to one slot, so that an automatic rule may have parted them. */
  rejoins({ transport }: Session, command: Command, args: Args): boolean {
    const { view, isApart } = this.#others.store;
    if (transport.kind !== 'socket' || view?.rules?.hasAutomatic !== true || isApart) return false;
    return slotOfCommand(this.#host.table, command, args, null, 0) >= 0;
  }

  /** `slot`, or {@link SEVERAL_SLOTS} if the command is for the coordinator although it names only one. */
  slotFor(session: Session, command: DataCommand, args: Args, slot: number): number {
    if (isPlain(command) || slot === SEVERAL_SLOTS || !this.serves(session, command)) return slot;
    if (command.usesIndex === 'contents') return SEVERAL_SLOTS;
    const { keyspace } = this.#host.node;
    if (keyspace === null || session.transport.kind === 'own') return slot;
    return this.#reach.exceeds(keyspace, command, args, slot) ? SEVERAL_SLOTS : slot;
  }

  accepts({ pending, queue }: ProxiedCommand): boolean {
    return !pending.isPatient || queue.sent === 0;
  }

  send(command: ProxiedCommand): void {
    const { pending, body } = command;
    const { session } = pending;
    const job: Job = new Job(this.#parts, pending, body, (reply) => {
      this.#count(job, command, reply);
      this.#host.proxy.finish(command, reply);
    });
    let pipeline = this.#pipelines.get(session);
    if (pipeline === undefined) {
      pipeline = new Pipeline(this.#parts, this.#runAlone);
      this.#pipelines.set(session, pipeline);
    }
    pipeline.add(job);
  }

  readonly #runAlone = (job: Job, done: Done): void => {
    const { session, isPatient } = job.pending;
    if (!isPatient) {
      job.run(done);
      return;
    }
    assert(!this.#blocked.has(session), 'a client blocks in one command at a time');
    const blocked = new BlockedJob(this.#parts, this.#signals, job, (reply) => {
      this.#blocked.delete(session);
      done(reply);
    });
    this.#blocked.set(session, blocked);
    blocked.start();
  };

  unblock({ session }: ClientQueue, why: UnblockWhy): void {
    this.#blocked.get(session)?.unblock(why);
  }

  #count(
    { plan, pending, transaction, work }: Job,
    { sentAt, body }: ProxiedCommand,
    reply: Reply,
  ): void {
    const host = this.#host;
    const found = [...transaction.needs.keys.values()];
    const isSpread = plan.parts.size > 1 || found.some((key) => plan.ownerOf(key) !== plan.home);
    if (!isSpread) this.counters.oneGroup++;
    else {
      this.counters[pending.command.kind === 'read' ? 'reads' : 'writes']++;
      const isScript = work.operations.some(({ command }) => command.runsOthers === true);
      const keys = plan.keys.concat(found);
      // A script without declared keys runs in this node's group, even if all its keys are in one other.
      this.#others.suggestions.note(keys, isScript && new Set(keys.map(plan.ownerOf)).size > 1);
    }
    host.pubsub.tracking.hasReadElsewhere(pending, host.table, body);
    // This node counts the steps that it runs itself.
    const { replica } = host.node;
    const runsHere = replica !== null && (!plan.isRead || replica.isLeader);
    if (runsHere && plan.parts.get(this.view.state.self)?.steps.length) return;
    host.statistics.observer.ranElsewhere(pending.command, host.now() - sentAt, isError(reply));
  }

  /** Locks all slots, and runs `write` in each group that has any, unless `check` fails in one. */
  inAllGroups(check: readonly Word[], write: readonly Word[], done: Done): void {
    const operations = [
      { ...operation(this.table, 0, check), isForAll: true, isCheck: true },
      { ...operation(this.table, 0, write), isForAll: true },
    ];
    this.transact((transaction) => transaction.run({ operations }), done);
  }

  /** Repeats an attempt of this node's own until it ends. `done` gets OK or an error. */
  transact(attempt: (transaction: Transaction) => Steps<Result>, done: Done): void {
    const transaction = new Transaction(this, 0);
    transaction.isOrdered = true;
    persist(
      this.#parts,
      'node',
      () => attempt(transaction),
      (result) => {
        if ('error' in result) done(result.error);
        else done(('replies' in result && result.replies.find(isError)) || OK);
      },
      { transaction },
    );
  }
}
