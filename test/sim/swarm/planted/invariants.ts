/** Bugs that the invariants must catch at once, without the rare faults that would show them to a client. */

import { Caller } from '../../../../src/features/sharding/cross-group/caller.ts';
import { ReadableDatabase } from '../../../../src/keyspace/readable-database.ts';
import { Configurations } from '../../../../src/raft/configurations.ts';
import { Raft } from '../../../../src/raft/raft.ts';
import { RaftState } from '../../../../src/raft/state.ts';
import { LogStore } from '../../../../src/replica/log-store.ts';
import { Outcomes } from '../../../../src/replica/outcomes/outcomes.ts';
import { ReadIndexes } from '../../../../src/replica/reads/read-indexes.ts';
import { Reads } from '../../../../src/server/dispatch/reads.ts';
import { Router } from '../../../../src/server/dispatch/router.ts';
import { ClientQueue } from '../../../../src/server/proxy/client-queue.ts';
import { Fates } from '../../../../src/server/proxy/fates.ts';
import { InDoubt } from '../../../../src/server/proxy/in-doubt.ts';
import { ProxyLinks } from '../../../../src/server/proxy/links.ts';
import { ProxiedClient } from '../../../../src/server/proxy/proxied-client.ts';
import { Ledger } from '../../../../src/slots/commit/ledger.ts';
import { LockTable } from '../../../../src/slots/commit/lock-table.ts';
import type { Outline } from '../outline.ts';
import { type Bug, type Bugs, inScenario } from './bug.ts';

const BANK = {
  clients: ['cross-bank', 'journals'],
  groups: [1, 1, 1],
  settings: { 'raft.standalone-port': '6400' },
};
const AIMED = { ...BANK, seed: 2, steps: ['aim-at-transaction', 'aim-at-transaction'] };
const LINKS = { clients: ['journals'], steps: ['link-storm', 'link-storm'] };

function caught(outline: Outline, text: string): Bug['caught'] {
  return [inScenario(outline, { hasProbes: true }), new RegExp(`^invariant: .*${text}`)];
}

export const INVARIANT_BUGS: Bugs = {
  'acknowledged-before-sync': {
    method: [
      LogStore,
      'persist',
      (original, step, done) => {
        const isEarly = step.batch !== null;
        original(step, isEarly ? () => {} : done);
        if (isEarly) done(null);
      },
    ],
    caught: caught({}, 'before .*is durable'),
  },
  'vote-before-sync': {
    method: [
      RaftState,
      'sendWhenHardStateDurable',
      function (_, message) {
        this.send(message);
      },
    ],
    caught: caught({ steps: ['transfer'] }, 'before term \\d+ is durable'),
  },
  'leader-commits-alone': {
    method: [
      Raft,
      'step',
      function (original, message) {
        const isAcknowledgement = message.kind === 'append-response' && message.success;
        original(isAcknowledgement ? { ...message, match: this.durable } : message);
      },
    ],
    caught: caught({ steps: ['lag'] }, '(no majority has on disk|which it lacks)'),
  },
  'endless-lease': {
    method: [
      Raft,
      'holdsLease',
      function () {
        return this.role === 'leader';
      },
    ],
    caught: caught(
      { settings: { 'raft.quorum-reads': 'lease' } },
      'longer than any follower promises',
    ),
  },
  'no-promise': {
    method: [RaftState, 'promiseFor', () => {}],
    caught: caught(
      { settings: { 'raft.quorum-reads': 'lease' }, steps: ['election-storm'] },
      'during its promise',
    ),
  },
  'fence-too-early': {
    method: [InDoubt, 'fenced', (original, term) => original(term, 0)],
    caught: caught(LINKS, 'takes a command for not run'),
  },
  'outcomes-forgotten-unconfirmed': {
    method: [
      Outcomes,
      'begin',
      (original, header, time, applied) =>
        original({ ...header, acknowledged: applied }, time, applied),
    ],
    caught: caught({ ...BANK, ...LINKS }, 'has forgotten the outcome'),
  },
  'read-before-its-write': {
    method: [Fates, 'applying', (original, sequence, time) => original(sequence + 3, time)],
    caught: caught(LINKS, 'reads out of order'),
  },
  'reads-kept-across-snapshot': {
    method: [ClientQueue, 'forgetReadsBefore', () => {}],
    caught: caught(
      { ...LINKS, seed: 5, steps: ['aim-at-write', 'link-storm'] },
      'may still run a read',
    ),
  },
  'old-connection-stays-open': {
    method: [
      ProxyLinks,
      'open',
      function (original, socket, from) {
        this.forget(from);
        return original(socket, from);
      },
    ],
    caught: caught(LINKS, 'has two proxy connections'),
  },
  'proxied-commands-overtaken': {
    method: [
      Router,
      'route',
      (original, session, ...rest) => {
        // The dispatcher's assertion trusts the same getter, so only the simulator's check can notice.
        if (session.proxied !== null)
          Object.defineProperty(session.proxied, 'isIdle', { value: true });
        return original(session, ...rest);
      },
    ],
    caught: caught(BANK, "while its client's \\w+ is proxied"),
  },
  'no-deadline': {
    method: [
      ProxiedClient,
      'receive',
      (original, arrival, args) =>
        original(
          { ...arrival, head: { ...arrival.head, deadline: Number.MAX_SAFE_INTEGER } },
          args,
        ),
    ],
    caught: caught(
      {
        seed: 40,
        groups: [2, 2],
        clients: ['journals'],
        steps: ['aim-at-write'],
        settings: { ...BANK.settings, 'raft.proxy-response-timeout': '4000' },
      },
      'after its deadline',
    ),
  },
  'commit-without-values': {
    method: [
      Caller,
      'send',
      (original, call, ...rest) =>
        original(call.kind === 'commit' ? { ...call, changes: '' } : call, ...rest),
    ],
    caught: caught(BANK, 'with other values'),
  },
  'no-barrier': {
    method: [Raft, 'readIndex', () => 0],
    caught: caught({ clients: ['readers'], groups: [5] }, 'reads without a quorum'),
  },
  /** A leader says that a write has nothing to do, without asking whether it still leads. */
  'stale-nothing-to-do': {
    method: [Reads, 'prepareEarly', () => {}],
    caught: caught({ clients: ['conditional-writes'], groups: [5] }, 'reads without a quorum'),
  },
  'old-read-index': {
    method: [ReadIndexes, 'request', () => 0],
    caught: caught(
      { clients: ['readers'], settings: { 'raft.follower-reads': 'yes' } },
      'reads without a read index',
    ),
  },
  'locks-shared-by-writers': {
    method: [LockTable, 'conflict', () => undefined],
    caught: caught(
      BANK,
      '(locks a slot for both|under the lock|without the committed transaction)',
    ),
  },
  'changes-unnoticed': {
    method: [ReadableDatabase, 'lastChange', () => 0],
    caught: caught(BANK, 'as of entry \\d+, but entry \\d+ has changed it'),
  },
  'shared-locks-time-out': {
    method: [Ledger, 'lock', (original, lock) => original({ ...lock, isRead: lock.isShared })],
    caught: caught(
      { ...BANK, clients: ['cross-leases', 'cross-families'] },
      'need not keep what it has read',
    ),
  },
  'no-fence': {
    method: [Ledger, 'fence', () => {}],
    caught: caught(AIMED, 'may still commit'),
  },
  'truncation-keeps-members': {
    method: [Configurations, 'truncate', () => {}],
    caught: caught({ seed: 7, steps: ['aim-at-fork'] }, 'has the voters'),
  },
  'decision-denied': {
    method: [
      Ledger,
      'inquire',
      function (_, id, index) {
        this.fence(id, index);
        return false;
      },
    ],
    caught: caught(AIMED, 'which its home has committed'),
  },
};
