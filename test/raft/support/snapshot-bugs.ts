import {
  asLogIndex,
  asTerm,
  type LogIndex,
  NO_INDEX,
  NO_NODE,
  type NodeId,
  nextIndex,
  type Term,
} from '../../../src/base/ids.ts';
import { EMPTY_CONFIGURATION } from '../../../src/raft/configuration.ts';
import { Configurations } from '../../../src/raft/configurations.ts';
import { Raft } from '../../../src/raft/raft.ts';
import type { SnapshotPoint } from '../../../src/raft/snapshot.ts';
import { RaftState } from '../../../src/raft/state.ts';
import { batchOf } from './chained-log.ts';
import { Disk } from './disk.ts';
import type { PlantedBug } from './planted.ts';

const { beginAfter } = RaftState.prototype;
const { snapshotSent, offerSnapshot } = Raft.prototype;

/** Bugs in handling snapshots, and logs that begin after one. */
export const snapshotBugs: readonly PlantedBug[] = [
  {
    name: 'the configuration is lost in a snapshot',
    seed: 2,
    sabotage: {
      snapshotSent: (snapshot) => ({
        ...snapshot,
        configuration: { index: asLogIndex(snapshot.index), configuration: EMPTY_CONFIGURATION },
      }),
    },
  },
  {
    name: 'a snapshot resets the vote',
    seed: 2,
    sabotage: { snapshotHardState: ({ term }) => ({ term, vote: NO_NODE }) },
  },
  {
    name: 'a snapshot resets the term',
    seed: 2,
    sabotage: { snapshotHardState: ({ vote }) => ({ term: asTerm(0), vote }) },
  },
  {
    name: 'a snapshot moves commit back',
    seed: 2,
    patch: {
      prototype: RaftState.prototype,
      key: 'beginAfter',
      by: {
        value: function (this: RaftState, index: LogIndex, term: Term) {
          const { commit } = this;
          beginAfter.call(this, index, term);
          this.commit = commit;
        },
      },
    },
  },
  {
    name: 'entries beyond a snapshot stay in the log, though they conflict with it',
    seed: 64,
    sabotage: { keepsSuffix: true },
    patch: {
      prototype: RaftState.prototype,
      key: 'beginAfter',
      by: {
        value: function (this: RaftState, index: LogIndex, term: Term) {
          const kept: Term[] = [];
          for (let i = index + 1; i <= this.log.last; i++) {
            kept.push(this.log.term(asLogIndex(i)) ?? term);
          }
          beginAfter.call(this, index, term);
          for (const each of kept) this.log.append(nextIndex(this.log.last), each);
        },
      },
    },
  },
  {
    name: 'a snapshot is made of what is applied and not durable',
    seed: 11,
    sabotage: { snapshotsAboveDurable: true },
  },
  {
    name: 'a snapshot is durable before the term in which it was committed',
    seed: 105,
    sabotage: { snapshotsBeforeTerm: true },
  },
  {
    name: 'the term in which a snapshot is offered is not told',
    seed: 64,
    sabotage: { termsUntold: true },
  },
  {
    name: 'entries are taken in while a snapshot takes the place of the log',
    seed: 477,
    sabotage: { takesWhileInstalling: true },
  },
  {
    name: 'a leader whose log was cut sends what is left as if it began with entry 1',
    seed: 3,
    sabotage: {
      outgoing: (message, node) => {
        const rest = node.log.last - node.log.base.index;
        if (message.kind !== 'heartbeat' || message.commit > 0 || rest === 0) return message;
        if (node.log.base.index === 0) return message;
        const previous = { previousIndex: NO_INDEX, previousTerm: asTerm(0) };
        const entries = node.log.slice(node.log.base.index + 1, node.log.last);
        const { from, to, term, commit } = message;
        const batch = batchOf(1, entries);
        return {
          kind: 'append',
          from,
          to,
          term,
          commit,
          ...previous,
          first: batch.first,
          last: batch.last,
          entries: batch,
        };
      },
    },
  },
  {
    name: 'a leader believes that a snapshot has arrived',
    seed: 21,
    patch: {
      prototype: Raft.prototype,
      key: 'snapshotSent',
      by: {
        value: function (this: Raft, id: NodeId, index: LogIndex) {
          snapshotSent.call(this, id, index);
          for (const progress of this.progress()) {
            if (progress.id !== id || index <= progress.match) continue;
            progress.match = index;
            progress.becomeProbe(nextIndex(index));
          }
        },
      },
    },
  },
  {
    name: 'a node campaigns while it loads its state',
    seed: 6,
    patch: {
      prototype: RaftState.prototype,
      key: 'mayCampaign',
      by: {
        get(this: RaftState) {
          return this.configurations.isVoterSince(this.commit, this.self);
        },
      },
    },
  },
  {
    name: 'the configuration in force is dropped with its entry',
    patch: {
      prototype: Configurations.prototype,
      key: 'compact',
      by: {
        value: function (this: Configurations, base: LogIndex) {
          const later = this.between(base, asLogIndex(Number.MAX_SAFE_INTEGER));
          this.truncate(NO_INDEX);
          for (const each of later) this.append(each);
        },
      },
    },
  },
  {
    name: 'the log stays when a crash comes between a snapshot and its place',
    seed: 61,
    patch: {
      prototype: Disk.prototype,
      key: 'logIsBehindSnapshot',
      by: { get: () => false },
    },
  },
  {
    name: 'a node that has what a snapshot has does not say so',
    seed: 9,
    patch: {
      prototype: Raft.prototype,
      key: 'offerSnapshot',
      by: {
        value: function (this: Raft, snapshot: SnapshotPoint, term: Term) {
          const isHere =
            snapshot.index <= this.commit || this.termAt(snapshot.index) === snapshot.term;
          return isHere && this.role !== 'leader'
            ? 'stale'
            : offerSnapshot.call(this, snapshot, term);
        },
      },
    },
  },
];
