import t from 'tap';
import { LIMITS } from '../../../../src/base/limits.ts';
import { keepChanges } from '../../../../src/commands/cross-group/records.ts';
import { wholeTable } from '../../../../src/commands/whole-table.ts';
import { Resolver } from '../../../../src/features/sharding/cross-group/resolver.ts';
import { Harness } from '../../../commands/harness.ts';

/** In ms: the election timeout, a lock's own timeout, and `raft.proxy-response-timeout`. */
const [ELECTION, LOCK, RESPONSE] = [100, 300, 1000];

const shown = ({ kind, group, changes = '' }) => `${kind} ${group} ${changes}`.trim();

/** The leader of group b. Group c has left the cluster. */
class Leader {
  readonly keyspace = new Harness(wholeTable()).keyspace;
  readonly gone = new Set(['c']);
  readonly warnings: string[] = [];
  readonly store = {
    leader: {},
    lastView: {
      state: { self: 'b' },
      group: (id) => ({ status: this.gone.has(id) ? 'forgotten' : 'active' }),
    },
  };
  readonly resolver: Resolver;
  readonly #calls: string[] = [];
  readonly #running: (() => void)[] = [];
  #now = 0;
  #look;

  constructor() {
    const host = {
      settings: { raftElectionTimeout: ELECTION, raftProxyResponseTimeout: RESPONSE },
      events: { memberTick: { add: (listener) => (this.#look = listener) } },
      logger: { warning: (text) => this.warnings.push(text) },
      now: () => this.#now,
    };
    const run = (flow, _principal, done) => {
      this.#calls.push(...flow.next().value.map(shown));
      this.#running.push(done);
    };
    this.resolver = new Resolver(host, this.store, { run });
  }

  decided(writers: string[], id = 't'): this {
    this.keyspace.crossGroup.ledger.commit({ id, writers, time: 0 });
    return this;
  }

  locked(home: string, { isRead = false } = {}): this {
    const { ledger } = this.keyspace.crossGroup;
    const slot = ledger.locks.size;
    const lock = { id: `t${slot}`, home, slots: [slot], isShared: isRead, isRead };
    ledger.lock({ ...lock, index: 1, time: 0, timeout: LOCK });
    return this;
  }

  /** Returns the first calls of the recoveries that begin at this time. */
  callsAt(time: number): string[] {
    this.#now = time;
    this.#look({ keyspace: this.keyspace });
    return this.#calls.splice(0);
  }

  /** The oldest recovery ends without having changed anything. */
  endRecovery(): void {
    this.#running.shift()();
  }
}

function lower(t, limits): void {
  const before = { ...LIMITS };
  t.teardown(() => Object.assign(LIMITS, before));
  Object.assign(LIMITS, limits);
}

t.test('a decision that is left over goes to the writers that are still there', async (t) => {
  const leader = new Leader().decided(['a', 'c', 'd']);
  t.same([leader.callsAt(0), leader.callsAt(RESPONSE - 1)], [[], []]);
  t.same(leader.callsAt(RESPONSE), ['commit a', 'commit d']);
  t.same(leader.callsAt(5 * RESPONSE), [], 'one recovery at a time');
});

t.test('each writer gets the changes that the transaction has made to its lent keys', async (t) => {
  const leader = new Leader().decided(['a', 'd']);
  for (const group of ['a', 'd']) keepChanges(leader.keyspace, 't', group, `of-${group}`);
  t.same([leader.callsAt(0), leader.callsAt(RESPONSE)], [[], ['commit a of-a', 'commit d of-d']]);
});

t.test('it is forgotten at once only if no other writer is left', async (t) => {
  const leader = new Leader().decided(['b', 'c']);
  t.same([leader.callsAt(0), leader.callsAt(RESPONSE)], [[], ['forget b']]);
});

t.test('a full table of decisions is cleared after an election timeout', async (t) => {
  lower(t, { decisions: 1 });
  const leader = new Leader().decided(['a']);
  t.same([leader.callsAt(0), leader.callsAt(ELECTION)], [[], ['commit a']]);
});

t.test('the home of an old lock is asked, and again after a pause', async (t) => {
  const leader = new Leader().locked('a');
  t.same([leader.callsAt(0), leader.callsAt(LOCK - 1)], [[], []]);
  t.same([leader.callsAt(LOCK), leader.callsAt(LOCK + 1)], [['inquire a'], []]);
  leader.endRecovery();
  t.same(
    [leader.callsAt(LOCK + ELECTION), leader.callsAt(LOCK + 1 + ELECTION)],
    [[], ['inquire a']],
  );
  t.same([leader.resolver.inquiries, leader.warnings], [2, []]);
});

t.test('a write whose home has left is aborted once, with a warning', async (t) => {
  const leader = new Leader().locked('c');
  t.same(
    [0, LOCK, LOCK + 1].map((time) => leader.callsAt(time)),
    [[], ['abort b'], []],
  );
  t.match(leader.warnings, [/^Aborting transaction t0: group c, /]);
});

t.test('that does not wait for an inquiry which was sent before the home left', async (t) => {
  const leader = new Leader().locked('a');
  t.same([leader.callsAt(0), leader.callsAt(LOCK)], [[], ['inquire a']]);
  leader.gone.add('a');
  t.same([leader.callsAt(LOCK + 1), leader.callsAt(LOCK + 2)], [['abort b'], []]);
});

t.test('the lock of a read ends by its timeout, and loses nothing to warn of', async (t) => {
  const leader = new Leader().locked('c', { isRead: true });
  t.same([leader.callsAt(0), leader.callsAt(LOCK), leader.warnings], [[], ['abort b'], []]);
});

t.test('a silent home holds up only the locks that wait for it', async (t) => {
  lower(t, { recoveries: 1 });
  const leader = new Leader().locked('a').locked('a').locked('d');
  t.same([leader.callsAt(0), leader.callsAt(LOCK)], [[], ['inquire a', 'inquire d']]);
  leader.endRecovery();
  t.same(leader.callsAt(LOCK + 1), ['inquire a']);
});

t.test('nor does it hold up the lock of a read, or a write after it has left', async (t) => {
  lower(t, { recoveries: 1 });
  const leader = new Leader().locked('a').locked('a', { isRead: true });
  t.same([leader.callsAt(0), leader.callsAt(LOCK)], [[], ['inquire a', 'abort b']]);
  const left = new Leader().locked('a');
  t.same([left.callsAt(0), left.callsAt(LOCK)], [[], ['inquire a']]);
  left.gone.add('a');
  t.same(left.callsAt(LOCK + 1), ['abort b']);
});

t.test('only the leader of a sharded group resolves anything', async (t) => {
  for (const lack of [{ leader: null }, { lastView: null }]) {
    const leader = new Leader().locked('a');
    Object.assign(leader.store, lack);
    t.same([leader.callsAt(0), leader.callsAt(LOCK)], [[], []]);
  }
});
