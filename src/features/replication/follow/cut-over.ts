import { Connection, type Done, NO_TIMEOUT } from '../../../client/connection.ts';
import { ConnectionError } from '../../../client/errors.ts';
import {
  FOLLOW_ENTRY,
  type FollowOperation,
  followArgs,
} from '../../../commands/follow/follow-entry.ts';
import { type FollowState, followState, sourceName } from '../../../commands/follow/state.ts';
import { printable } from '../../../redis-files/problem.ts';
import type { Replica } from '../../../replica/replica.ts';
import { ErrorReply, isError, OK, type Reply, SimpleString } from '../../../resp/reply.ts';
import { NOT_COMMITTED } from '../../../server/errors.ts';
import { LEADER_CHANGED, OwnProposal } from '../../../server/node/own-proposal.ts';
import type { Address } from '../../../world/world.ts';
import type { ReplicationHost } from '../host.ts';
import { FORCE_HINT, promoteAll } from './all-groups/roles.ts';
import { warningOfSkipped } from './skip-warning.ts';
import type { SourceLink } from './source-link.ts';
import { addressesOf, leaderNamedIn } from './stand-ins.ts';

/** How long the cluster may take to catch up, and of that how long the source may take to answer. */
const CATCH_UP_MS = 5000;
const ANSWER_MS = 2000;
const GET_END = ['REPLCONF', 'GETEND', '*'];

/** Where the source's stream is; `unreachable`: nobody knows. A replica may lack its master's last writes. */
type Goal =
  | { readonly id: string; readonly offset: number; readonly isReplica: boolean }
  | 'unreachable';

/** Appends the entry after which the cluster takes writes. `done` gets OK, or why not. */
export function proposePromotion(
  host: ReplicationHost,
  replica: Replica,
  how: { readonly attempt: number; readonly isForced: boolean },
  done: Done,
): void {
  if (followState(replica.keyspace)?.head !== undefined) promoteAll(host, how, done);
  else proposeFollowEntry(host, replica, { kind: 'promote', ...how }, done);
}

/** Why this node cannot append an entry of its own now; null: it can. */
export function appendRefusal({ servesReads, raft, space }: Replica): ErrorReply | null {
  return servesReads && raft.acceptsProposals ? space.refusal : LEADER_CHANGED;
}

export function proposeFollowEntry(
  host: ReplicationHost,
  replica: Replica,
  operation: FollowOperation,
  done: Done,
): void {
  const refusal = appendRefusal(replica);
  if (refusal !== null) {
    done(refusal);
    return;
  }
  const command = host.table.internal(FOLLOW_ENTRY);
  const args = followArgs(operation);
  // The entry may outlive this leader, so the reply must not say that nothing has changed.
  const answer: Done = (reply) => done(reply === LEADER_CHANGED ? NOT_COMMITTED : reply);
  replica.propose(new OwnProposal(command, command.parse(args), answer), args);
}

/** REPLICAOF NO ONE: takes writes once all that the source has written so far is applied. */
export class CutOver {
  isOver = false;
  readonly #host: ReplicationHost;
  readonly #replica: Replica;
  readonly #state: FollowState;
  readonly #done: Done;
  readonly #startedAt: number;
  readonly #connections: Connection[] = [];
  /** The nodes of the source that may still tell where its stream ends. */
  #asked = 0;
  #goal: Goal | null = null;
  /** With the feed of a whole cluster: the link that has asked for a cut, and whether that is applied. */
  #cut: { readonly link: SourceLink; isApplied(): boolean } | null = null;

  constructor(
    host: ReplicationHost,
    replica: Replica,
    { state, address }: { readonly state: FollowState; readonly address: Address },
    done: Done,
  ) {
    this.#host = host;
    this.#replica = replica;
    this.#state = state;
    this.#done = done;
    this.#startedAt = host.now();
    if (state.halt !== null) this.#refuse(`following has halted: ${state.halt}`);
    else if (replica.keyspace.isImporting) this.#refuse('the dataset is only partly loaded');
    else {
      this.#ask(address, true);
      // That node may be down or cut off, while the rest of its cluster takes writes.
      for (const other of addressesOf(state))
        if (sourceName(other) !== sourceName(address)) this.#askStandIn(other);
    }
  }

  look(link: SourceLink | null): void {
    if (this.isOver) return;
    const isIdle = link?.isIdle ?? true;
    const waited = this.#host.now() - this.#startedAt;
    // A source that is heard on the link is only slow, and its writes can be waited for.
    const isHeard = link?.state === 'connected' && this.#host.now() - link.heardAt < ANSWER_MS;
    if (this.#asked === 0 || (waited >= ANSWER_MS && !isHeard)) this.#goal ??= 'unreachable';
    const goal = this.#goal;
    const position = followState(this.#replica.keyspace)?.position;
    const place = position ? `at offset ${position.offset}` : 'before its data had arrived';
    const hasCuts = position?.cursor !== undefined;
    if (hasCuts && link?.state === 'connected' && this.#cut?.link !== link)
      this.#cut = { link, isApplied: link.requestCut() };
    const isSame = goal !== null && goal !== 'unreachable' && goal.id === position?.id;
    if (this.#cut?.isApplied() === true) this.#promote(null);
    else if (goal === 'unreachable' && isIdle && !isHeard)
      this.#promote(`${place}, and it cannot be asked for later writes`);
    else if (isSame && position.offset >= goal.offset)
      this.#promote(
        goal.isReplica
          ? `${place}, but it is a replica, and its master may have later writes`
          : null,
      );
    else if (waited < CATCH_UP_MS) return;
    else if (hasCuts)
      this.#refuse(
        'no cut with all its writes has arrived: this cluster lags, or a group of either side is down',
      );
    else if (goal === null || goal === 'unreachable')
      this.#refuse(`the source has not told its offset within ${CATCH_UP_MS / 1000} s`);
    else if (isSame) this.#refuse(`still behind: ${place}, and the source is at ${goal.offset}`);
    else this.#refuse("the source's present data has not been copied yet");
  }

  #connect(address: Address): Connection {
    const { world, settings } = this.#host;
    const { masteruser, masterauth, tlsReplication: tls } = settings;
    const login = masterauth === '' ? [] : [masteruser || 'default', masterauth];
    const connection = new Connection({ world, tls, login, timeout: NO_TIMEOUT }, address);
    this.#connections.push(connection);
    this.#asked++;
    return connection;
  }

  /** Only the word of its leader counts, so any other answer is as good as none. */
  #askStandIn(address: Address): void {
    this.#connect(address).send(GET_END, (reply) => {
      this.#asked--;
      if (typeof reply === 'string') this.#answered(reply);
    });
  }

  #ask(address: Address, mayBeFollower: boolean): void {
    const connection = this.#connect(address);
    // The offset in a balsa's INFO is that of one node, which may be cut off from its cluster.
    if (this.#state.coverage !== undefined && this.#state.position?.cursor === undefined)
      connection.send(GET_END, (reply) => {
        if (tellsEnd(reply)) this.#answered(reply);
      });
    connection.send(['INFO', 'replication'], (reply) => {
      this.#asked--;
      if (this.isOver || this.#goal !== null) return;
      // A follower may not have applied the last writes yet.
      const leader = mayBeFollower ? leaderNamedIn(reply, this.#state) : null;
      if (leader !== null) this.#ask(leader, false);
      else if (!(reply instanceof ConnectionError)) this.#answered(reply);
    });
  }

  #answered(reply: Reply): void {
    if (this.isOver || this.#goal !== null) return;
    const text = typeof reply === 'string' ? reply : '';
    const id = /^master_replid:(\w+)/m.exec(text)?.[1];
    const offset = /^master_repl_offset:(\d+)/m.exec(text)?.[1];
    const isReplica = /^role:slave/m.test(text);
    if (id !== undefined && offset !== undefined)
      this.#goal = { id, offset: Number(offset), isReplica };
    else
      this.#refuse(
        `the source does not tell its offset${isError(reply) ? ` (${printable(reply.text)})` : ''}`,
      );
    this.#replica.touch();
  }

  /** `doubt`: why writes of the source may be missing. */
  #promote(doubt: string | null): void {
    this.#end();
    const { logger } = this.#host;
    const name = sourceName(this.#state);
    const how = { attempt: this.#state.attempt, isForced: false };
    // This comes first, because the entry can take effect without its reply.
    if (doubt !== null) logger.warning(`Promoting the copy of ${name}, unverified: ${doubt}`);
    const done = warningOfSkipped(this.#host, this.#done);
    proposePromotion(this.#host, this.#replica, how, (reply) => {
      if (isError(reply)) return done(reply);
      const extent = doubt === null ? ', with all its writes' : '';
      logger.notice(`Stopped following ${name}${extent}: taking writes`);
      done(
        doubt === null ? OK : new SimpleString(`OK unverified: stopped following ${name} ${doubt}`),
      );
    });
  }

  #refuse(why: string): void {
    this.#end();
    this.#done(new ErrorReply(`ERR ${why}. ${FORCE_HINT}`));
  }

  #end(): void {
    this.isOver = true;
    for (const connection of this.#connections) connection.close();
  }
}

/** Whether the reply to REPLCONF GETEND decides. A lone server and release 0.4 leave that to INFO. */
function tellsEnd(reply: Reply): boolean {
  if (reply === null || reply instanceof ConnectionError) return false;
  return !isError(reply) || !reply.text.startsWith('ERR Unrecognized REPLCONF');
}
