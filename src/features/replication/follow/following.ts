import { FOURTH_LEVEL } from '../../../base/feature-level.ts';
import type { Done } from '../../../client/connection.ts';
import type { Coverage } from '../../../commands/feed/local-replicas.ts';
import type {
  LocalFollowing,
  NewSource,
  OwnNode,
} from '../../../commands/follow/local-following.ts';
import { type FollowState, followState, sourceName } from '../../../commands/follow/state.ts';
import type { Replica } from '../../../replica/replica.ts';
import { ErrorReply, isError, OK, SimpleString } from '../../../resp/reply.ts';
import { LEADER_CHANGED } from '../../../server/node/own-proposal.ts';
import type { Address } from '../../../world/world.ts';
import type { ReplicationHost } from '../host.ts';
import { cutOverAll, followAll, promoteAll } from './all-groups/roles.ts';
import { spoolPaths } from './backlog.ts';
import { ConfiguredSource } from './configured-source.ts';
import { CutOver, proposePromotion } from './cut-over.ts';
import { sampleReply } from './overlap.ts';
import { memberAt } from './own-nodes.ts';
import { warningOfSkipped } from './skip-warning.ts';
import { SourceLink } from './source-link.ts';
import { addressesOf } from './stand-ins.ts';

const RETRY_MS = 1000;
/** Each full synchronization makes the source fork, so the pause after a failed one doubles up to this. */
const MAX_RETRY_MS = 300_000;
/** The first such pause if disk space was missing. It ends as soon as the space is there. */
const NO_ROOM_RETRY_MS = 60_000;
/** A group without a link counts as connected for so long after the head has committed a batch. */
const BATCH_LIFETIME_MS = 5000;
const MAX_TOLD = 100;

const BUSY = new ErrorReply('TRYAGAIN another REPLICAOF NO ONE is waiting');
const SEVERAL_GROUPS = new ErrorReply(
  'ERR the source would become the replica of only one group. Stop its writers, and send REPLICAOF NO ONE',
);
const NOT_THERE = new ErrorReply(
  "ERR PSYNC FAILOVER needs a leader that is at the source's id and offset",
);

/** While the cluster follows a Redis, its leader is that one's replica. */
export class Following implements LocalFollowing {
  /** Why the last link of this leader has ended; empty once another works. */
  problem = '';
  readonly configured: ConfiguredSource;
  /** When this leader's link was last up; null: it never was. */
  upAt: number | null = null;
  /** Called when the link has reached another state. */
  onLinkChange: (replica: Replica) => void = () => {};
  /** Called before a halted copy is promoted by force. */
  onKeepCopy: (replica: Replica) => void = () => {};
  #reportedState: LocalFollowing['linkState'] = 'connect';
  /** How the source has answered this process. */
  readonly #syncs = { full: 0, partial: 0 };
  readonly #host: ReplicationHost;
  #link: SourceLink | null = null;
  #cutOver: CutOver | null = null;
  #retry = { attempt: 0, at: 0, pause: RETRY_MS };
  /** While the pause is for disk space: whether that has come. */
  #hasRoom: (() => boolean) | null = null;
  /** Links that have failed since the last REPLICAOF: each makes the next go to another address. */
  #failures = 0;
  #failuresWhenUp = 0;
  #halt: string | null = null;
  /** The problems that were logged since a link last worked. */
  readonly #told: Set<string> = new Set();
  #hasCleaned = false;
  /** What the last link was offered, since the state has no place for it below level 4. */
  #coverage: Coverage | undefined;
  /** In a group whose head has the link: the last batch, and when this node has seen it. */
  #batch: { readonly id: string | undefined; readonly at: number } | null = null;

  constructor(host: ReplicationHost) {
    this.#host = host;
    this.configured = new ConfiguredSource(host);
    const look = (replica: Replica): void => {
      if (replica.keyspace.isFollowing || this.#link !== null || this.#cutOver !== null)
        this.#look(replica);
    };
    host.events.turnEnded.add(look);
    host.events.memberTick.add((replica) => {
      if (replica.keyspace.isFollowing) replica.idleness.stayAwake();
      if (!this.#hasCleaned && this.#link === null) this.#clean(replica);
      look(replica);
    });
    host.groups.requests.add('PROMOTE', 'group', 1, (_args, done) => this.promote(false, done));
    host.groups.requests.add('SAMPLE', 'group', 1, (_args, done) => done(sampleReply(host)));
    host.events.closing.add(() => this.#close());
  }

  get link(): Pick<SourceLink, 'state' | 'sourceKind' | 'isIdle'> | null {
    return this.#link;
  }

  get linkState(): LocalFollowing['linkState'] {
    if (this.#batch === null) return this.#link?.state ?? 'connect';
    if (this.#host.now() - this.#batch.at > BATCH_LIFETIME_MS) return 'connect';
    const keyspace = this.#host.node.replica?.keyspace;
    return keyspace !== undefined && followState(keyspace)?.position ? 'connected' : 'sync';
  }

  get shortage(): string {
    return this.#link?.obstacle ?? '';
  }

  /** When the source was last heard of; null without a link. */
  get heardAt(): number | null {
    return this.linkState === 'connect' ? null : (this.#link?.heardAt ?? this.#batch?.at ?? null);
  }

  memberAt(address: Address): OwnNode | null {
    return memberAt(this.#host, address);
  }

  count(kind: 'full' | 'partial'): number {
    return this.#syncs[kind] + Number(this.#link?.kind === kind);
  }

  promote(isForced: boolean, done: Done): void {
    const { replica } = this.#host.node;
    const state = replica === null ? null : followState(replica.keyspace);
    if (replica?.servesReads !== true) done(LEADER_CHANGED);
    else if (state === null) done(OK);
    else if (isForced) {
      this.#host.logger.warning(
        `Forced to stop following ${sourceName(state)}: its writes may be missing`,
      );
      if (state.halt !== null) this.onKeepCopy(replica);
      const how = { attempt: state.attempt, isForced };
      proposePromotion(this.#host, replica, how, warningOfSkipped(this.#host, done));
    } else if (!isHead(replica, state)) cutOverAll(this.#host, done);
    else if (this.#cutOver?.isOver === false) done(BUSY);
    else {
      const asked = this.linkState === 'connected' ? this.#link?.address : undefined;
      this.#cutOver = new CutOver(this.#host, replica, { state, address: asked ?? state }, done);
    }
  }

  changeAll(source: NewSource, isForced: boolean, done: Done): void {
    if (source !== null) followAll(this.#host, source, done);
    else if (isForced) promoteAll(this.#host, { isForced }, warningOfSkipped(this.#host, done));
    else cutOverAll(this.#host, done);
  }

  takeOver({ id, offset }: { readonly id: string; readonly offset: number }, done: Done): void {
    const { node, logger } = this.#host;
    const { replica } = node;
    const state = replica === null ? null : followState(replica.keyspace);
    if (state?.head !== undefined) {
      done(SEVERAL_GROUPS);
      return;
    }
    if (replica === null || state?.position?.id !== id || state.position.offset !== offset) {
      done(NOT_THERE);
      return;
    }
    // The source reads this reply, so only the log has the warning.
    const answer = warningOfSkipped(this.#host, (reply) => {
      if (!isError(reply))
        logger.notice(`${sourceName(state)} has handed over, with all its writes`);
      done(isError(reply) ? reply : new SimpleString(`CONTINUE ${id}`));
    });
    proposePromotion(this.#host, replica, { attempt: state.attempt, isForced: false }, answer);
  }

  #look(replica: Replica): void {
    const state = followState(replica.keyspace);
    const isWanted = state?.halt === null && replica.servesReads && isHead(replica, state);
    this.#noteBatch(replica, state);
    const link = this.#link;
    if (!isWanted || link?.attempt !== state.attempt || link.term !== replica.raft.term)
      this.#close();
    if (isWanted) this.#follow(replica, state);
    if (this.#reportedState !== this.linkState) this.onLinkChange(replica);
    this.#reportedState = this.linkState;
    if (state !== null && state.halt !== null && state.halt !== this.#halt && replica.servesReads) {
      this.#host.logger.warning(`Following ${sourceName(state)} has halted: ${state.halt}`);
    }
    this.#halt = state?.halt ?? null;
    this.#cutOver?.look(this.#link);
    if (this.#cutOver?.isOver === true) this.#cutOver = null;
  }

  #noteBatch(replica: Replica, state: FollowState | null): void {
    if (state?.halt !== null || isHead(replica, state)) this.#batch = null;
    else if (state.batch !== this.#batch?.id) {
      this.#batch = { id: state.batch, at: this.#host.now() };
      this.problem = '';
      this.upAt = this.#batch.at;
    }
  }

  #follow(replica: Replica, state: FollowState): void {
    const now = this.#host.now();
    const link = this.#link;
    if (this.#retry.attempt !== state.attempt) {
      this.#retry = { attempt: state.attempt, at: now, pause: RETRY_MS };
      this.problem = '';
      this.#failures = 0;
      this.#failuresWhenUp = 0;
      this.#coverage = undefined;
    }
    if (link === null) {
      if (now < this.#retry.at && this.#hasRoom?.() !== true) return;
      const addresses = addressesOf(state);
      const { host, port } = addresses[this.#failures % addresses.length] ?? state;
      this.#hasRoom = null;
      this.#link = new SourceLink(
        this.#host,
        replica,
        { coverage: this.#coverage, ...state },
        { host, port },
      );
      this.#link.isLastResort = this.#failures - this.#failuresWhenUp >= addresses.length;
      return;
    }
    link.look(state);
    if (link.state === 'connected') {
      if (this.problem !== '' || this.upAt === null)
        this.#host.logger.notice(`The link to the source ${sourceName(link.address)} is up`);
      this.problem = '';
      this.upAt = now;
      this.#failuresWhenUp = this.#failures;
      if (replica.keyspace.level < FOURTH_LEVEL) this.#coverage = link.coverage;
    }
    if (link.failure === null || !link.isIdle) return;
    const isRepeated = this.problem !== '' && !link.hasWastedFile && this.#told.has(link.failure);
    if (this.problem === '' || this.#told.size >= MAX_TOLD) this.#told.clear();
    this.#told.add(link.failure);
    this.#failures++;
    if (!isRepeated) {
      this.#host.logger.warning(
        `The link to the source ${sourceName(link.address)} is down: ${link.failure}`,
      );
    }
    this.problem = link.failure;
    if (link.isLoop && state.position === null && !replica.keyspace.isImporting)
      this.#leaveLoop(replica, state);
    this.#pauseAfter(link, now);
    this.#close();
  }

  #pauseAfter({ attempt, hasWastedFile, noRoom, space }: SourceLink, now: number): void {
    const doubled = Math.max(2 * this.#retry.pause, noRoom === null ? 0 : NO_ROOM_RETRY_MS);
    const pause = hasWastedFile ? Math.min(doubled, MAX_RETRY_MS) : RETRY_MS;
    this.#retry = { attempt, at: now + pause, pause };
    this.#hasRoom = noRoom === null ? null : () => space.hasGained(noRoom);
  }

  /** REPLICAOF has named a node of this cluster by an address that could not be recognized. */
  #leaveLoop(replica: Replica, state: FollowState): void {
    proposePromotion(this.#host, replica, { attempt: state.attempt, isForced: false }, (reply) => {
      if (isError(reply)) return;
      this.#host.logger.warning(
        `Stopped following ${sourceName(state)}, which is a node of this cluster: taking writes`,
      );
    });
  }

  #close(): void {
    const link = this.#link;
    if (link === null) return;
    this.#link = null;
    if (link.kind !== 'none') this.#syncs[link.kind]++;
    link.close();
  }

  /** A crash leaves the files of a link behind. */
  #clean(replica: Replica): void {
    const { files } = this.#host.world;
    this.#hasCleaned = true;
    for (const path of Object.values(spoolPaths(this.#host, replica))) {
      if (files.exists(path)) files.remove(path);
    }
  }
}

/** Whether this group has the link, and not another that it follows together with. */
function isHead({ keyspace }: Replica, { head }: FollowState): boolean {
  return head === undefined || head === keyspace.slots?.state.self;
}
