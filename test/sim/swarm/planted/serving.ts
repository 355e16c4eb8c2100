/** Bugs in reads, waits, moves, transactions and witnesses. */

import { asMonotonicMs } from '../../../../src/base/ids.ts';
import { GroupFeed } from '../../../../src/features/replication/cluster/group-feed.ts';
import { OutgoingKeys } from '../../../../src/features/sharding/moves/outgoing-keys.ts';
import { ReadIndexes } from '../../../../src/replica/reads/read-indexes.ts';
import { WitnessCompaction } from '../../../../src/replica/witness/compaction.ts';
import { Trials } from '../../../../src/server/dispatch/trials.ts';
import { Ledger } from '../../../../src/slots/commit/ledger.ts';
import { SlotView } from '../../../../src/slots/slot-view.ts';
import type { Listener, ListenerEvents, Network, World } from '../../../../src/world/world.ts';
import type { SimNode } from '../../sim-cluster.ts';
import { type Bug, type Bugs, inScenario, withWorld } from './bug.ts';

const times = (count: number, ...names: string[]): string[] => new Array(count).fill(names).flat();

const BANK = {
  clients: ['cross-bank'],
  groups: [1, 1, 1],
  settings: { 'raft.standalone-port': '6400' },
};

/** Each group's feed is cut where it ends, without regard to transactions. */
function unevenCut(reader: string, seed: number): Bug {
  function push(original, ...args): void {
    original(...args);
    for (const block of this.blocks.toArray())
      if (block.tie?.kind === 'decide' || block.tie?.kind === 'commit') block.tie = undefined;
  }
  const outline = { ...BANK, seed, clients: [reader], steps: times(6, 'lag', 'move') };
  return {
    method: [GroupFeed, 'push', push],
    caught: [inScenario(outline), new RegExp(`^history: the ${reader} `)],
  };
}

/** Deadlines are measured by a clock that runs at half speed. */
function slowClock(world: World): World {
  const { clock } = world;
  const from = clock.monotonic();
  return {
    ...world,
    clock: {
      monotonic: () => asMonotonicMs(from + (clock.monotonic() - from) / 2),
      wall: () => clock.wall(),
      microseconds: () => clock.microseconds(),
    },
  };
}

/** A network that changes the events of accepted connections. */
function withListener(world: World, change: (events: ListenerEvents) => ListenerEvents): World {
  const { network } = world;
  const changed: Network = {
    listen: (at, events): Listener => network.listen(at, change(events)),
    connect: (to, events) => network.connect(to, events),
    useTls: (settings, tell) => network.useTls(settings, tell),
    localAddresses: () => network.localAddresses(),
  };
  return { ...world, network: changed };
}

/** The server is told of a client only when it is gone, which a half-closed connection never reports. */
function deafToEnds(world: World): World {
  return withListener(world, (events) => ({
    ready: (error) => events.ready(error),
    accepted: (socket) => {
      const heard = events.accepted(socket);
      return {
        data: (chunk) => heard.data(chunk),
        ended: () => {},
        drained: () => heard.drained?.(),
        closed: (error) => heard.closed(error),
      };
    },
  }));
}

let witness: SimNode | undefined;

function compactWithoutSnapshot(): void {
  const member = witness?.server?.node.member;
  const checkpoints = member?.snapshots.checkpoints;
  checkpoints?.mendStore();
  if (member?.applied > 20 && checkpoints.isBusy === false)
    checkpoints.cut(member.applied, () => {});
}

export const SERVING_BUGS: Bugs = {
  /** A move does not send the changes that are made during its copy. */
  'move-misses-changes': {
    method: [OutgoingKeys, 'changed', () => {}],
    caught: [
      inScenario({ clients: times(6, 'pipelines'), steps: times(3, 'move'), groups: [1, 1] }),
      /^history: /,
    ],
  },
  'released-slots-served': {
    method: [
      SlotView,
      'serves',
      function (_, slot) {
        return this.holder(slot) === this.state.self;
      },
    ],
    caught: [
      inScenario({
        clients: times(6, 'pipelines', 'readers'),
        steps: ['slow-links', ...times(4, 'move')],
        groups: [1, 1],
      }),
      /^history: /,
    ],
  },
  'no-read-index': {
    method: [ReadIndexes, 'request', () => 0],
    caught: [
      inScenario({
        clients: times(3, 'pipelines', 'readers'),
        steps: ['partition'],
        settings: { 'raft.follower-reads': 'yes' },
      }),
      /^history: stale/,
    ],
  },
  /** A write finds nothing to do in a dataset that still lacks the earlier writes of its pipeline. */
  'trial-passes-own-write': {
    method: [
      Trials,
      'attempt',
      (attempt, replica, session, ...rest) => {
        const { lastWrite } = session;
        session.lastWrite = 0;
        Object.defineProperty(session, 'pending', { value: 0, configurable: true });
        const result = attempt(replica, session, ...rest);
        Reflect.deleteProperty(session, 'pending');
        session.lastWrite = lastWrite;
        return result;
      },
    ],
    caught: [
      inScenario({ clients: times(3, 'conditional-writes'), steps: times(4, 'status') }),
      /^history: out of order/,
    ],
  },
  /** A write finds nothing to do under a lock whose transaction has been answered. */
  'trial-passes-lock': {
    method: [
      Trials,
      'attempt',
      (attempt, replica, ...rest) => {
        const { ledger } = replica.keyspace.crossGroup;
        const { hasLocks } = ledger;
        ledger.hasLocks = false;
        const result = attempt(replica, ...rest);
        ledger.hasLocks = hasLocks;
        return result;
      },
    ],
    caught: [
      inScenario({ ...BANK, clients: ['cross-follow-ups'], steps: times(4, 'status') }),
      /reads without the committed transaction|^history: FollowUps/,
    ],
  },
  /** The deciding group denies a commit when it is asked. */
  'commit-denied': {
    method: [Ledger, 'inquire', () => false],
    caught: [inScenario({ ...BANK, steps: times(8, 'crash') }), /^history: Bank/],
  },
  'uneven-cut-in-standby': unevenCut('standby', 7),
  'uneven-cut-in-archive': unevenCut('archive', 1),
  'locks-keep-nothing-out': {
    method: [Ledger, 'conflict', () => undefined],
    caught: [inScenario({ ...BANK, steps: times(8, 'status') }), /^history: Bank/],
  },
  'half-speed-clock': {
    node: withWorld(slowClock),
    caught: [
      inScenario({ clients: ['locks'], steps: times(8, 'status') }),
      /^ttl: .* is still there/,
    ],
  },
  'end-of-input-ignored': {
    node: withWorld(deafToEnds),
    caught: [
      inScenario({ seed: 2, clients: ['queues', 'sorted-queues'], steps: times(4, 'status') }),
      /^history: job .* is lost/,
    ],
  },
  /** A witness compacts what is committed, without a snapshot. */
  'witness-compacts-early': {
    method: [WitnessCompaction, 'turn', compactWithoutSnapshot],
    node(node) {
      if (node.isWitness) witness = node;
    },
    caught: [
      inScenario({
        clients: times(3, 'pipelines'),
        steps: ['status', 'status', 'power-cut'],
        groups: [2],
        witness: true,
        settings: { 'raft.log-max-file-size': '1500' },
      }),
      /^files: .*Log (refers to|starts behind)/,
    ],
  },
};
