import { assert } from '../../../../base/assert.ts';
import { sharedLevel } from '../../../../commands/definitions/older-groups.ts';
import { BATCH_FAILS } from '../../../../commands/follow/group-part.ts';
import type { Skips } from '../../../../commands/follow/skipped.ts';
import { readSourceItems } from '../../../../commands/follow/source-stream.ts';
import { type FollowState, followState } from '../../../../commands/follow/state.ts';
import type { Routing } from '../../../../redis-files/pieces.ts';
import { Scratch } from '../../../../redis-files/scratch.ts';
import type { Replica } from '../../../../replica/replica.ts';
import { isError, type Reply } from '../../../../resp/reply.ts';
import { SLOTS } from '../../../../slots/key-slot.ts';
import type { SlotView } from '../../../../slots/slot-view.ts';
import type { Timer } from '../../../../world/world.ts';
import { holdersOf } from '../../../sharding/cross-group/plan.ts';
import { AGAIN, NOTHING, type Result } from '../../../sharding/cross-group/result.ts';
import type { Transaction } from '../../../sharding/cross-group/transaction.ts';
import type { Steps } from '../../../sharding/cross-group/work.ts';
import type { ReplicationHost } from '../../host.ts';
import type { Proposed } from '../full-sync.ts';
import type { StepSink } from '../step-sink.ts';
import { Division, type Results } from './division.ts';
import { type Checked, type Divide, exchange, refusal, type Share } from './exchange.ts';
import { type Standing, standingOf } from './standing.ts';

/** In ms: before a batch is tried again, and the most that the slots are left to readers between two. */
const RETRY_DELAY = 500;
const MAX_REST = 20;
const MAX_SLOWNESS = 8;
/** Steps are added to a batch until it has so much. */
const BATCH_BYTES: number = 2 * 1024 * 1024;

const TOO_LARGE: string =
  'one of its commands uses keys of several groups here, which are too large to copy. Promote this ' +
  'cluster, keep their prefix in one group with balsa-admin cluster keep, and repeat REPLICAOF';

const MAP_CHANGED: Standing = {
  kind: 'outdated',
  why: "this cluster's slot map has changed since the full synchronization began",
};

interface Batch {
  readonly id: string;
  /** Either one stretch of the stream, or other steps. */
  readonly steps: readonly Proposed[];
  /** How many of the queue it stands for. */
  readonly count: number;
  /** The keys that earlier attempts have found its SORTs to read. */
  readonly named: Set<string>;
  /** Why a group has refused its commands. All groups halt instead. */
  readonly failure?: string;
}

/** Hears why nothing more can be committed. */
type Ended = (standing: Standing & { readonly why: string }) => void;

/** For the head of a standby of several groups: each batch of steps is a transaction in all their logs. */
export class AllLogs implements StepSink {
  obstacle = '';
  readonly #host: ReplicationHost;
  readonly #replica: Replica;
  readonly #ended: Ended;
  #known: Pick<FollowState, 'attempt' | 'batch'>;
  #queue: Proposed[] = [];
  /** Null: none is under way, and the rest after the last is over. */
  #batch: Batch | null = null;
  #timer: Timer | null = null;
  #end: Parameters<Ended>[0] | null = null;
  /** The slot map by which the source's file is divided, until that is loaded. */
  #fileMap: string | null = null;
  #isClosed = false;

  constructor(host: ReplicationHost, replica: Replica, state: FollowState, ended: Ended) {
    this.#host = host;
    this.#replica = replica;
    this.#known = state;
    this.#ended = ended;
  }

  get pending(): number {
    return this.#queue.length;
  }

  routeFile(): Routing {
    const { view } = this.#host.groups.crossGroup;
    this.#fileMap = mapText(view);
    const groups = holdersOf(view);
    const holders = new Int16Array(SLOTS).fill(-1);
    for (const { first, last, group } of view.state.ranges)
      holders.fill(groups.indexOf(group), first, last + 1);
    return {
      groups: groups.length,
      holders,
      rules: view.rules,
      definer: groups.indexOf(view.state.self),
    };
  }

  add(proposed: Proposed): void {
    if (this.#isClosed) return;
    this.#queue.push(proposed);
    if (this.#batch === null) this.#next();
  }

  close(): void {
    this.#isClosed = true;
    this.#queue = [];
    this.#timer?.cancel();
  }

  #next(): void {
    this.#batch =
      this.#queue.length === 0 ? null : batchOf(this.#queue, this.#host.groups.crossGroup.newId());
    if (this.#batch !== null) this.#commit(this.#batch);
  }

  /** `slowness` doubles with each failure, so that a large batch also gets through on a slow link or disk. */
  #commit(batch: Batch, slowness = 1): void {
    const { groups, world } = this.#host;
    const startedAt = this.#host.now();
    const finished = (reply: Reply): void => {
      if (this.#isClosed) return;
      this.obstacle = isError(reply)
        ? `the groups of this cluster cannot commit: ${reply.text}`
        : '';
      this.#replica.touch();
      this.#replica.turns.request();
      if (this.#end !== null) this.#ended(this.#end);
      else if (isError(reply) && reply.text.startsWith(BATCH_FAILS))
        this.#commit({ ...batch, failure: reply.text.slice(BATCH_FAILS.length + 1) }, slowness);
      else if (followState(this.#replica.keyspace)?.batch !== batch.id)
        this.#timer = world.timers.after(RETRY_DELAY, () =>
          this.#commit(batch, Math.min(2 * slowness, MAX_SLOWNESS)),
        );
      else {
        this.#known = { ...this.#known, batch: batch.id };
        this.#queue.splice(0, batch.count);
        if (batch.steps[0]?.step.kind === 'loaded') this.#fileMap = null;
        const rest = this.#replica.keyspace.isImporting ? 0 : this.#host.now() - startedAt;
        this.#timer = world.timers.after(Math.min(rest, MAX_REST), () => this.#next());
      }
    };
    groups.crossGroup.transact(
      (transaction) => this.#attempt(transaction, batch, slowness),
      finished,
    );
  }

  *#attempt(transaction: Transaction, batch: Batch, slowness: number): Steps<Result> {
    if (this.#isClosed) return NOTHING;
    const { table, groups } = this.#host;
    const [{ step, bytes }] = batch.steps as [Proposed];
    const items =
      step.kind === 'stream' && bytes !== undefined ? readSourceItems(table, bytes) : [];
    assert(!isError(items), 'the commands of a batch were parsed before');
    const db = followState(this.#replica.keyspace)?.position?.db ?? 0;
    const division = new Division(groups.crossGroup.view, items, db, batch.named);
    const divide: Divide = (found) => this.#divide(batch, division, found);
    const size = batch.steps.reduce((sum, one) => sum + (one.bytes?.length ?? 0), 0);
    return yield* exchange(this.#host, transaction, division.jointKeys, divide, slowness * size);
  }

  #divide(
    batch: Batch,
    division: Division,
    found: ReadonlyMap<string, Checked>,
  ): ReturnType<Divide> {
    const { view } = this.#host.groups.crossGroup;
    const head = view.state.self;
    if (this.#isClosed || found.get(head)?.state?.batch === batch.id) return NOTHING;
    // Slots can move, or be seized, until the first batch has made all groups follow.
    const isMisrouted = this.#fileMap !== null && this.#fileMap !== mapText(view);
    const standing = isMisrouted ? MAP_CHANGED : standingOf(head, this.#known, found);
    if (standing.kind === 'parted' || standing.kind === 'outdated') {
      this.#end = standing;
      return NOTHING;
    }
    const [short] = [...found].find(([, { isShort }]) => isShort) ?? [];
    if (short !== undefined && (batch.steps[0]?.bytes?.length ?? 0) > 0)
      return refusal(`group ${short} is out of memory or disk space`);
    const why = standing.kind === 'halt' ? standing.why : (batch.failure ?? division.obstacle);
    const results: Results =
      why === null ? this.#results(division, found) : { kind: 'failed', why };
    if (results.kind === 'missing') {
      for (const key of results.keys) batch.named.add(key);
      return AGAIN;
    }
    const groups = [...division.shares.keys()];
    return (group): Share => {
      // Only the head's log has the entry of REPLICAOF.
      const attempt = group === head ? standing.state.attempt : 0;
      const state = { ...standing.state, attempt, head, batch: batch.id };
      if (results.kind === 'failed')
        return { state, steps: [{ step: { kind: 'halt', why: results.why, forgets: true } }] };
      const steps = batch.steps.map((one): Proposed => {
        const { step } = one;
        if (step.kind === 'stream')
          return { step, bytes: Buffer.concat(division.shares.get(group) ?? []) };
        return groups[one.group ?? -1] === group ? one : { step };
      });
      return { state, steps, keys: results.keys.get(group) };
    };
  }

  #results(division: Division, found: ReadonlyMap<string, Checked>): Results {
    if (division.jointKeys.length === 0) return { kind: 'done', keys: new Map() };
    const values = [...found.values()].flatMap((group) => group.values ?? []);
    if (values.length < found.size) return { kind: 'failed', why: TOO_LARGE };
    const { count, clock } = this.#replica.keyspace;
    const scratch = new Scratch(count, this.#host.world.scripts);
    scratch.keyspace.level = sharedLevel(this.#replica.keyspace);
    return division.results(scratch, values, clock);
  }
}

/** Differs for two maps that could give a key to different groups. */
function mapText({ state, rulesVersion }: SlotView): string {
  return [rulesVersion, ...state.ranges.map(({ first, group }) => `${first} ${group}`)].join();
}

/** Takes the first steps of one kind. Those of the stream become one. */
function batchOf(queue: readonly Proposed[], id: string): Batch {
  const steps: Proposed[] = [];
  let size = 0;
  for (const one of queue) {
    if (one.step.kind !== queue[0]?.step.kind || size >= BATCH_BYTES) break;
    steps.push(one);
    size += one.bytes?.length ?? 0;
  }
  const [first, last, count] = [steps[0]?.step, steps.at(-1)?.step, steps.length];
  const named = new Set<string>();
  if (first?.kind !== 'stream' || last?.kind !== 'stream') return { id, steps, count, named };
  const bytes = Buffer.concat(steps.flatMap((one) => one.bytes ?? []));
  const step = { ...last, from: first.from, skips: joinedSkips(steps) };
  return { id, steps: [{ step, bytes }], count, named };
}

function joinedSkips(steps: readonly Proposed[]): Skips | undefined {
  const all = steps.flatMap(({ step }) => (step.kind === 'stream' ? (step.skips ?? []) : []));
  if (all.length === 0) return undefined;
  return {
    writes: all.reduce((sum, { writes }) => sum + writes, 0),
    changes: all.flatMap(({ changes }) => changes),
  };
}
