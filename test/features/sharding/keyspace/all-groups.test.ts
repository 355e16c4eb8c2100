import t from 'tap';
import { dbsize } from '../../../../src/commands/keys/flush.ts';
import { runInAllGroups } from '../../../../src/features/sharding/keyspace/all-groups.ts';
import { encodeCommand } from '../../../../src/resp/command-encoder.ts';

/** Replies to RAFT.SERVED before and after slot 100 has moved, with two of the ten keys. */
const SOURCE = { old: [7, [0, 100, 1]], new: [5, [0, 99, 1]] };
const TARGET = { old: [3, [101, 16383, 1]], new: [5, [100, 100, 2], [101, 16383, 1]] };

/** DBSIZE, if the groups give these replies at the first attempt. */
function sizeAfter(source, target) {
  const replies = {
    source: [source, [SOURCE.new, 5, SOURCE.new]],
    target: [target, [TARGET.new, 5, TARGET.new]],
  };
  const ranges = [
    { first: 0, last: 100, group: 'source' },
    { first: 101, last: 16383, group: 'target' },
  ];
  const world = { timers: { after: (_delay, run) => run() }, random: { uint32: () => 0 } };
  const parts = {
    host: { world, now: () => 0, touch() {}, lifecycle: { isStopping: false } },
    store: { routes: { state: { ranges } } },
    sessions: { runAll: (_client, { group }, done) => setImmediate(done, replies[group].shift()) },
    timeout: 1000,
  };
  const pending = { command: dbsize, session: { outageHold: 0 } };
  const forward = { pending, body: encodeCommand(['DBSIZE']) };
  return new Promise((resolve) => runInAllGroups(parts, forward, resolve));
}

t.test('DBSIZE counts a slot once if it moves while a group answers', async (t) => {
  t.equal(await sizeAfter([SOURCE.old, 7, SOURCE.old], [TARGET.old, 5, TARGET.new]), 10, 'arrives');
  t.equal(await sizeAfter([SOURCE.old, 7, SOURCE.new], [TARGET.new, 5, TARGET.new]), 10, 'leaves');
});
