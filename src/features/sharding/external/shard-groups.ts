import { splitAddress } from '../../../base/address.ts';
import { FIRST_LEVEL } from '../../../base/feature-level.ts';
import { wrongArity } from '../../../commands/errors.ts';
import {
  parseShardGroups,
  type ShardGroup,
  ShardGroupReader,
} from '../../../commands/external/arguments.ts';
import {
  changedMap,
  SET_SHARD_GROUPS,
  type ShardGroupChange,
} from '../../../commands/external/entries.ts';
import type { LocalShardGroups } from '../../../commands/external/local-shard-groups.ts';
import { ownRange } from '../../../commands/external/open-slots.ts';
import { clashOfAdded, INVALID_GROUP, typedRanges } from '../../../commands/external/shard-map.ts';
import { exclusion } from '../../../commands/load/exclusions.ts';
import type { LocalSession } from '../../../commands/local.ts';
import type { MigrateOptions } from '../../../commands/migrate/local-migrations.ts';
import { matchSubcommand } from '../../../commands/raft/subcommand.ts';
import type { Replica } from '../../../replica/replica.ts';
import type { Args } from '../../../resp/args.ts';
import { ErrorReply, isError, type Reply } from '../../../resp/reply.ts';
import { listIn, textIn } from '../../../resp/reply-parts.ts';
import { JOINING, LOADING, NO_CLUSTER, NO_LEADER } from '../../../server/errors.ts';
import { redirect } from '../../../server/node/redirect.ts';
import type { Session } from '../../../server/session/session.ts';
import type { SlotView } from '../../../slots/slot-view.ts';
import { groupOf, type SlotState } from '../../../slots/state.ts';
import { wholeState } from '../../../slots/unsharding.ts';
import type { Calls } from '../calls/calls.ts';
import type { Founding } from '../founding.ts';
import type { Done, GroupsHost } from '../host.ts';
import { ownNodes } from '../own-record.ts';
import type { SlotStore } from '../slot-store.ts';
import type { Waits } from '../waits.ts';
import { KeyExport } from './key-export.ts';

const NOT_ENABLED = new ErrorReply('ERR RedisRaft sharding not enabled');
const UNKNOWN = new ErrorReply('RAFT.SHARDGROUP supports GET/ADD/REPLACE/LINK only');
const WRONG_ARITY = wrongArity('raft.shardgroup');
const NOT_LINKED = new ErrorReply('ERR failed to connect to cluster for link, please check log');
const OLD_LEVEL = new ErrorReply(
  'ERR this command needs feature level 2, and the cluster is at level 1. ' +
    'Upgrade all nodes, and check raft.max-feature-level',
);

interface Parts {
  readonly store: SlotStore;
  readonly calls: Calls;
  readonly founding: Founding;
  readonly waits: Waits;
}

/** RedisRaft's sharding interface: RAFT.SHARDGROUP, and ASKING and MIGRATE for an orchestrator's map. */
export class ShardGroups implements LocalShardGroups {
  readonly #host: GroupsHost;
  readonly #parts: Parts;
  readonly #export: KeyExport;
  /** How many commands a client had sent with its last ASKING. */
  readonly #askedAt: WeakMap<LocalSession, number> = new WeakMap();

  constructor(host: GroupsHost, parts: Parts) {
    this.#host = host;
    this.#parts = parts;
    this.#export = new KeyExport(host);
  }

  get isExternal(): boolean {
    return this.#parts.store.isExternal;
  }

  get scanSize(): number {
    return this.#host.settings.raftScanSize;
  }

  get unavailable(): ErrorReply | null {
    const { replica, state, level, isLevelBehind } = this.#host.node;
    if (level === FIRST_LEVEL) return isLevelBehind ? LOADING : OLD_LEVEL;
    if (replica !== null) return null;
    return state === 'uninitialized' ? NO_CLUSTER : state === 'joining' ? JOINING : LOADING;
  }

  asks(session: LocalSession): void {
    this.#askedAt.set(session, (session as Session).commands);
  }

  /** Whether this group imports the slot, and ASKING came just before the command or its MULTI. */
  admits(view: SlotView, session: Session, slot: number, isAsking: boolean): boolean {
    if (ownRange(view.state, 'importing', slot) === undefined) return false;
    const between = session.transaction === null ? 0 : session.transaction.commands.length + 1;
    return isAsking || this.#askedAt.get(session) === session.commands - between - 1;
  }

  /** Waits until a new leader has applied its log. */
  #onLeader({ isSecure }: LocalSession, done: Done, run: (leader: Replica) => void): void {
    const { store, founding, waits } = this.#parts;
    const { node, settings } = this.#host;
    const isSettled = (): boolean =>
      node.replica?.isLeader !== true || (store.leader !== null && !founding.isPending);
    waits.until(isSettled, settings.raftElectionTimeout, (isReady) => {
      const { replica } = node;
      const { unavailable } = this;
      if (replica === null || unavailable !== null) done(unavailable);
      else if (!replica.isLeader) done(redirect(replica, isSecure));
      else if (isReady) run(replica);
      else done(NO_LEADER);
    });
  }

  migrate(session: LocalSession, options: MigrateOptions, done: Done): void {
    this.#onLeader(session, done, (leader) => this.#export.run(leader, session.db, options, done));
  }

  request(session: LocalSession, args: Args, done: Done): void {
    if (!this.#host.settings.raftSharding) {
      done(NOT_ENABLED);
      return;
    }
    const name = matchSubcommand(args, 1, ['GET', 'ADD', 'REPLACE', 'LINK']);
    const words = args.strings().slice(2);
    this.#onLeader(session, done, (leader) => {
      if (name === undefined) done(UNKNOWN);
      else if (name === 'GET') done(describe(leader));
      else if (name === 'LINK' ? words.length !== 1 : words.length < 2) done(WRONG_ARITY);
      else if (name === 'LINK') this.#link(leader, words[0] ?? '', done);
      else if (name === 'ADD') this.#add(leader, new ShardGroupReader(words, 2).next(), done);
      else {
        const groups = parseShardGroups(words);
        if (isError(groups)) done(groups);
        else this.#change(leader, { replace: groups }, done);
      }
    });
  }

  #add(leader: Replica, group: ShardGroup | ErrorReply, done: Done): void {
    if (isError(group)) {
      done(group);
      return;
    }
    this.#change(leader, { add: group }, (reply) => {
      if (isError(reply) && reply.text === INVALID_GROUP.text)
        this.#host.logger.warning(
          `Cannot add group ${group.id}: ${clashOfAdded(stateOf(leader), group)}`,
        );
      done(reply);
    });
  }

  #change({ clusterId, keyspace }: Replica, change: ShardGroupChange['change'], done: Done): void {
    const entry: ShardGroupChange = { cluster: clusterId, isExternal: this.isExternal, change };
    const map = changedMap(keyspace, entry, exclusion);
    if (isError(map)) done(map);
    else this.#host.own.run([SET_SHARD_GROUPS, JSON.stringify(entry)], done);
  }

  #link(leader: Replica, text: string, done: Done): void {
    const { calls } = this.#parts;
    const address = splitAddress(text);
    if (address === undefined || address.host === '') {
      done(new ErrorReply('ERR invalid address/port specified'));
      return;
    }
    calls.once(
      () => [address],
      ['RAFT.SHARDGROUP', 'GET'],
      { timeout: calls.timeout / 2 },
      (described) =>
        this.#add(leader, isError(described) ? described : groupIn(described), (reply) => {
          if (isError(reply)) this.#host.logger.warning(`Cannot link with ${text}: ${reply.text}`);
          done(isError(reply) ? NOT_LINKED : reply);
        }),
    );
  }
}

function stateOf({ keyspace, clusterId }: Replica): SlotState {
  return keyspace.slots?.state ?? wholeState(clusterId, keyspace.formerSlots?.state);
}

/** The reply of GET. */
function describe(leader: Replica): Reply {
  const state = stateOf(leader);
  const { self } = state;
  return [
    self,
    typedRanges(state, self).map(({ first, last, type }) => [first, last, type]),
    ownNodes(leader, self, groupOf(state, self)).map((node) => [
      node.name,
      `${node.host}:${node.port}`,
    ]),
  ];
}

/** Reads another group's reply to GET. */
function groupIn(reply: Reply): ShardGroup | ErrorReply {
  const [id, ranges, nodes] = listIn(reply);
  const words = [
    textIn(id),
    String(listIn(ranges).length),
    String(listIn(nodes).length),
    ...listIn(ranges).flatMap((range) => [...listIn(range).map(String), '0']),
    ...listIn(nodes).flatMap((node) => listIn(node).map(textIn)),
  ];
  return new ShardGroupReader(words, 0).next();
}
