import t from 'tap';
import { slotScan } from '../../../../src/commands/slots/slot-scan.ts';
import { lockWaitTime } from '../../../../src/features/sharding/cross-group/lock-queue.ts';
import { lockOf, slotRefusal } from '../../../../src/features/sharding/routing/read-slots.ts';
import { Args } from '../../../../src/resp/args.ts';
import { encodeCommand } from '../../../../src/resp/command-encoder.ts';
import { parseCommand } from '../../../../src/resp/command-parser.ts';
import { firstKeySlot, routeOf, slotOf } from '../../../../src/server/dispatch/redirect-slot.ts';
import { ALL_HERE, ReadsRig, SPLIT } from '../../../server/dispatch/reads-rig.ts';
import { TABLE } from '../../../server/proxy/commands.ts';
import { held } from '../../../slots/fixture.ts';

const MOVED = 'MOVED 15495 a:1';
const STANDALONE = { mode: { isStandalone: true, seesAllGroups: true } };
/** A rule that keeps all keys of database 0 in the slot of `a`. */
const RULES = { placement: { version: 1, rules: [{ db: 0, slot: 15495 }] } };
const SCRIPT = 'eval_ro return 1 b';

t.test('a redirect names the slot of the first key, wherever that stands', async (t) => {
  const slotFor = (line, slot = -1) => {
    const args = Args.of(line.split(' '));
    const command = TABLE.resolveInternal(args);
    return slotOf({ slot, route: routeOf(command, args, command.parse(args)) });
  };
  for (const line of ['get b', 'hgetall b', 'hget b f', 'mget b a', SCRIPT, 'xread streams b 0'])
    t.equal(slotFor(line), 3300, line);
  t.same([slotFor('dbsize'), slotFor('keys b'), slotFor('get b', 0)], [0, 0, 0]);
  for (const [line, request] of [
    ['get b', {}],
    ['hget b f', 'f'],
  ]) {
    const args = Args.of(line.split(' '));
    t.equal(
      routeOf(TABLE.resolveInternal(args), args, request),
      3300,
      'the request is not the key',
    );
  }
  const get = Args.of(['get', 'b']);
  t.equal(
    routeOf(TABLE.resolveInternal(get), get, 'b'),
    'b',
    'a plain key is hashed only if needed',
  );
});

t.test('a command without keys does not get the slot of the one parsed before it', async (t) => {
  const args = new Args();
  for (const bytes of [encodeCommand(['get', 'b']), encodeCommand(['randomkey'])])
    parseCommand(bytes, 0, bytes.length, args);
  t.equal(firstKeySlot(TABLE.resolveInternal(args), args), 0);
});

/** What a read gets if the slot map changes while it waits. Without `isKept`, its arguments are gone. */
function across(before, after, line, { isKept = true, ...client } = {}): string {
  const rig = new ReadsRig();
  if (before !== null) rig.shard(before);
  const pending = rig.read(line, 'yes', rig.newSession(client));
  if (!isKept) pending.sent = null;
  return rig.shard(after).confirm().join();
}

t.test('a read does not run on keys that have left while it waited', async (t) => {
  for (const before of [null, ALL_HERE]) {
    const lines = ['get a', 'get b', 'mget b b', 'mget b a', 'dbsize'];
    const replies = lines.map((line) => across(before, SPLIT, line));
    t.same(replies, [MOVED, 'B', 'B,B', 'CROSSSLOT', '2']);
  }
  const external = { importing: [], migrating: [held('b', 3300, 3300)] };
  t.equal(across(ALL_HERE, { ...ALL_HERE, external }, 'get b'), 'TRYAGAIN', 'nor if they may have');
});

t.test('without its arguments, only a read of one key is known to be here', async (t) => {
  const lost = (line, after = SPLIT) => across(null, after, line, { isKept: false });
  t.same(
    ['get a', 'get b', 'hget a f', 'getrange b 0 1', 'dbsize'].map((line) => lost(line)),
    [MOVED, 'B', MOVED, 'B', '2'],
  );
  t.same(
    [lost('mget b b'), lost('eval_ro return 0'), lost('mget b b', ALL_HERE)],
    ['TRYAGAIN', 'TRYAGAIN', 'B,B'],
  );
  const ruled = { ...SPLIT, ...RULES };
  t.same([lost('get b', ruled), lost('getrange b 0 1', ruled)], [MOVED, 'TRYAGAIN']);
});

t.test('new placement rules give a waiting read its new slot', async (t) => {
  t.equal(across(SPLIT, { ...SPLIT, ...RULES }, 'get b'), MOVED);
  t.equal(across(SPLIT, { ...SPLIT, ...RULES }, 'sort_ro b by w*', STANDALONE), MOVED);
  t.equal(across(SPLIT, SPLIT, 'mget b b', { isKept: false }), 'B,B', 'the same rules do not');
});

t.test('a read without keys belongs to no slot, unless it may use any key', async (t) => {
  const rig = new ReadsRig();
  const { slots } = new ReadsRig().shard({ ranges: [held('b', 1, 9999)], ...RULES }).keyspace;
  const isRefused = (line, fields, client = {}) => {
    const pending = Object.assign(rig.read(line, 'yes', rig.newSession(client)), fields);
    return slotRefusal(TABLE, slots, pending) !== null;
  };
  t.notOk(isRefused('dbsize', { sent: null }));
  t.notOk(isRefused('eval_ro return 0', {}));
  t.notOk(isRefused('eval_ro return 0', { predatesSlots: false }, STANDALONE), 'it was checked');
  t.ok(isRefused('dbsize', { sent: null, command: { kind: 'read', runsOthers: true } }));
  const ofOneSlot = { slot: 5, predatesSlots: false, rulesVersion: 1 };
  t.notOk(isRefused('keys *', ofOneSlot, STANDALONE), 'a pattern may be known to have one slot');
});

t.test('a standalone client is not shown one group in place of all', async (t) => {
  for (const line of ['dbsize', 'mget b a', 'ft.search i *', 'sort_ro b by w*'])
    t.equal(across(null, SPLIT, line, STANDALONE), 'TRYAGAIN', line);
  for (const line of ['ft.search i *', 'sort_ro b by w*'])
    t.not(across(null, SPLIT, line), 'TRYAGAIN', line);
  for (const line of ['get b', 'ft._list'])
    t.not(across(null, SPLIT, line, STANDALONE), 'TRYAGAIN', line);
  t.equal(across(null, ALL_HERE, 'dbsize', STANDALONE), '3');
});

t.test(
  'the reads of a client that cannot follow MOVED are routed again, all together',
  async (t) => {
    const after = (client, lines, how = 'yes', change = (_reads) => {}) => {
      const rig = new ReadsRig().shard(ALL_HERE);
      const session = rig.newSession(client);
      change(lines.map((line) => rig.read(line, how, session)));
      return rig.shard(SPLIT).turn();
    };
    const [plain, both] = [{ name: 'plain', lastWrite: 10 }, ['get b', 'get a']];
    t.same(after(plain, both), ['forwarded', 'forwarded']);
    t.same(after({}, both, 'follower'), ['forwarded', 'forwarded']);
    t.same([after(plain, ['get b']), after({}, both)], [[], []]);
    t.same(after({ ...plain, lastWrite: 11 }, both), [], 'not ahead of its own write');
    const forget = ([first]) => Object.assign(first, { sent: null });
    t.same(after(plain, both, 'yes', forget), []);
    t.same(after({ ...plain, transport: { kind: 'proxy' } }, both, 'yes', forget), [
      'not run',
      'not run',
    ]);
  },
);

t.test('so are those that have waited through an election', async (t) => {
  const after = (client) => {
    const rig = new ReadsRig().shard(ALL_HERE);
    rig.read('get a', 'yes', rig.newSession(client));
    rig.follow(0);
    rig.shard(SPLIT).follow(1);
    return [...rig.turn(), ...rig.confirm()].join();
  };
  t.same([{ name: 'plain' }, { transport: { kind: 'proxy' } }, {}].map(after), [
    'forwarded',
    'not run',
    MOVED,
  ]);
});

t.test(
  'before slots are released, their reads run, and confirmed reads of all slots',
  async (t) => {
    const rig = new ReadsRig();
    const read = (line) => rig.read(line, 'yes', rig.newSession());
    const release = () => {
      rig.release((slot) => slot === 3300);
      return rig.taken();
    };
    for (const line of ['get a', 'get b', 'mget a b']) read(line);
    t.same(release(), [], 'without a map no slot is known');
    rig.shard(ALL_HERE);
    t.same(release(), ['B']);
    rig.raft.commit = 11;
    read('mget a c');
    rig.raft.readConfirmed = 1;
    t.same(release(), ['A,B']);
    rig.replica.applied = 11;
    rig.shard(SPLIT);
    t.same(release(), []);
  },
);

t.test('a read that has run with an earlier one does not run again', async (t) => {
  const rig = new ReadsRig().shard(ALL_HERE);
  rig.read('get b');
  rig.read('get b');
  rig.raft.readConfirmed = 1;
  rig.release(() => true);
  t.same(rig.taken(), ['B', 'B']);
});

const sharded = () => new ReadsRig().shard(SPLIT);
const unlock = ({ keyspace }, id = 't') => keyspace.crossGroup.ledger.unlock(id);

t.test(
  'a read waits for the locks that it finds at its turn, and not for later ones',
  async (t) => {
    const rig = sharded();
    rig.read('get b');
    rig.read('get c', 'yes', rig.newSession());
    rig.replica.applied = 11;
    t.same(rig.lock({ index: 11 }).confirm(), ['C']);
    unlock(rig);
    t.same(rig.lock({ id: 'u', index: 12 }).turn({ applied: 12 }), ['B']);
  },
);

t.test(
  'it is refused in the end, and never sees what a transaction may have changed',
  async (t) => {
    for (const outageHold of [0, 5000]) {
      const rig = sharded().lock();
      rig.read(
        'get b',
        'yes',
        Object.defineProperty(rig.newSession(), 'outageHold', { value: outageHold }),
      );
      rig.confirm();
      rig.now += Math.max(lockWaitTime(rig.settings), outageHold) - 1;
      t.same(rig.after('memberTick'), []);
      rig.now++;
      t.same(rig.after('memberTick'), ['TRYAGAIN']);
    }
  },
);

t.test("only a leader's read of one slot goes ahead of a later lock on all", async (t) => {
  const after = (line, how, changes = {}, slot = undefined) => {
    const rig = sharded();
    const pending = rig.read(line, how);
    pending.slot = slot ?? pending.slot;
    rig.lock({ slots: 'all', index: 11 }).replica.readIndexes.allowed = 1;
    Object.assign(rig.replica, { applied: 11 }, changes);
    return rig.confirm().join();
  };
  t.same([after('get b', 'yes'), after('get b', 'yes', {}, 0)], ['B', 'B']);
  t.same(
    [
      after('get b', 'follower'),
      after('get b', 'yes', { isLeader: false }),
      after('dbsize', 'yes'),
    ],
    ['', '', ''],
  );
});

t.test('a read that must run now passes a later lock, unless it is on a follower', async (t) => {
  const forced = (how, hasWaited = false) => {
    const rig = sharded();
    const pending = Object.assign(rig.read('get b', how), { index: 10, hasWaited });
    rig.lock({ index: 11 }).release(() => pending.slot > 0);
    return rig.taken().join();
  };
  t.same([forced('yes'), forced('follower'), forced('follower', true)], ['B', 'TRYAGAIN', 'B']);
});

t.test('a count of one group waits for a lock only until that is stuck', async (t) => {
  const rig = sharded().lock();
  rig.read('dbsize');
  rig.read('dbsize', 'yes', rig.newSession({ remote: { isOfAnyGroup: true } }));
  rig.data.now += lockWaitTime(rig.settings) - 1;
  t.same(rig.confirm(), []);
  rig.data.now++;
  t.same(rig.turn(), ['2'], 'as a part of a total it goes on waiting');
});

t.test('locks concern reads of their slots and of all keys, but no stale read', async (t) => {
  const { keyspace } = sharded().lock();
  const isLocked = (name, slot, readOnly = false, barrier = 1) => {
    const command = name === slotScan.name ? slotScan : TABLE.resolveInternal(Args.of([name]));
    return lockOf(keyspace, { command, slot, barrier, session: { readOnly } }) !== undefined;
  };
  t.same(
    [isLocked('get', 3300), isLocked('dbsize', -1), isLocked(slotScan.name, -1)],
    [true, true, true],
  );
  t.same(
    [isLocked('get', 0), isLocked('publish', -1), isLocked('get', 3300, true, 0)],
    [false, false, false],
  );
  t.same([isLocked('get', 3300, true), isLocked('get', 3300, false, 0)], [true, true]);
});

t.test('a key that a transaction has found does not expire for a read ahead of it', async (t) => {
  const after = (time, line = 'pttl b', slot = undefined) => {
    const rig = sharded();
    rig.data.call('PEXPIRE', 'b', '50');
    const until = rig.data.now + 50;
    const pending = rig.read(line);
    pending.slot = slot ?? pending.slot;
    rig.lock({ index: 11, until, ...(slot !== undefined && { slots: 'all' }) });
    rig.data.now += time;
    rig.keyspace.advance(rig.data.now, 11);
    pending.time = rig.data.now;
    return rig.reads.run(pending);
  };
  t.same(
    [40, 50, 1049, 1050].map((time) => after(time)),
    [10, 1, 1, -2],
  );
  t.same([after(60, 'pttl b', 0), after(60, 'pttl b', -1)], [1, -2]);
});

t.test(
  'a proxied read runs here only while its keys have not left, and are not locked',
  async (t) => {
    const isOutOfReach = (rig, line) =>
      rig.host.services.slotReads.isOutOfReach(rig.keyspace, rig.read(line));
    const split = () => new ReadsRig().shard(SPLIT);
    t.same(
      ['get a', 'get b', 'get c'].map((line) => isOutOfReach(split(), line)),
      [true, false, false],
    );
    t.same(
      ['get b', 'get c'].map((line) => isOutOfReach(split().lock(), line)),
      [true, false],
    );
    t.notOk(isOutOfReach(new ReadsRig(), 'get a'), 'an unsharded group has all keys');
  },
);

t.test('a lock keeps a read out even in a group without a slot map', async (t) => {
  const rig = new ReadsRig().lock();
  rig.read('get b').slot = 3300;
  t.same(rig.confirm(), []);
  rig.now += lockWaitTime(rig.settings);
  t.same(rig.after('memberTick'), ['TRYAGAIN']);
});
