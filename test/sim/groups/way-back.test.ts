import t from 'tap';
import { TooLarge } from '../../../src/keyspace/rdb/writer.ts';
import { MovedKeys } from '../../../src/keyspace/transfer/moved-keys.ts';
import { Simulation } from '../machine/sim-world.ts';
import { pipeline } from '../scene.ts';
import { ShardedCluster, sharded } from './sharded-cluster.ts';

const SLOTS = '0-4000';
const stateOf = (s, node) => s.view(node).state;

/** Starts a move, and runs `commands` at the source between the first piece and the release. */
function moveWhile(s, ...commands) {
  const a = s.leader(0);
  const client = s.client(a);
  pipeline(s.groups[0], client, ['PING']);
  const move = { text: null };
  s.client(a).send(['RAFT.SLOTS', 'MOVE', s.id(1), SLOTS], ({ reply }) => {
    move.text = reply?.text ?? reply;
  });
  const { calls } = a.server.services.sharding;
  const { toGroup } = calls;
  let held = null;
  calls.toGroup = (group, words, done) => {
    const isPiece = words[1] === 'PIECE' && JSON.parse(words[3]).asks === undefined;
    toGroup.call(calls, group, words, (reply) => {
      if (isPiece && held === null) held = () => done(reply);
      else done(reply);
    });
  };
  s.groups[0].until('the first piece is stored', () => held !== null);
  pipeline(s.groups[0], client, ...commands);
  a.machine.call(held);
  return move;
}

function outcome(s, move) {
  s.groups[0].until('the move has ended', () => move.text !== null);
  return move.text;
}

/** From now on, the key `b` is encoded by `encode`. */
function spoil(t, encode) {
  const { value } = MovedKeys.prototype;
  const repair = () => Object.assign(MovedKeys.prototype, { value });
  t.teardown(repair);
  MovedKeys.prototype.value = function (db, key, content) {
    if (key === 'b') encode(this);
    else value.call(this, db, key, content);
  };
  return repair;
}

const malformed = (keys) => keys.patch(0, 'b', Buffer.from([99]));

for (const level of ['2', '3']) {
  t.test(`at level ${level} a stream moves whose last id is below a deleted one`, async (t) => {
    const s = sharded(1, [1, 1], ['--raft.max-feature-level', level]);
    const commands = [
      'XADD {b}s 1 f 1',
      'XADD {b}s 5 f 1',
      'XDEL {b}s 5',
      'XSETID {b}s 5 MAXDELETEDID 1',
      'XSETID {b}s 2',
    ];
    t.equal(outcome(s, moveWhile(s, ...commands.map((line) => line.split(' ')))), 'OK');
    t.same(s.call(s.leader(1), 'XRANGE', '{b}s', '-', '+'), [['1-0', ['f', '1']]]);
    t.equal(s.call(s.leader(1), 'XADD', '{b}s', 3, 'f', 1), '3-0');
  });
}

const CAUSES = {
  'malformed keys': malformed,
  'about 512 MB': () => {
    throw new TooLarge('the value is too large');
  },
};

for (const [cause, encode] of Object.entries(CAUSES)) {
  t.test(`slots return after their release for ${cause}, and move later`, async (t) => {
    const s = sharded(2, [1, 1]);
    const [a, b] = [s.leader(0), s.leader(1)];
    s.must(a, 'SET', '{b}early', 'kept');
    const repair = spoil(t, encode);
    const move = moveWhile(s, ['SET', 'b', 'kept']);
    s.groups[0].until('released', () => stateOf(s, a).departure !== null);
    t.equal(s.call(a, 'GET', 'b'), 'kept', 'a client only waits');
    t.match(outcome(s, move), new RegExp(`^ERR cannot move slots to group \\w+: .*${cause}`));
    s.settle();
    t.same([b.server.node.replica.keyspace.size, stateOf(s, b).declined], [0, undefined]);
    repair();
    t.equal(s.move(0, 1, SLOTS), 'OK');
    t.same(s.call(b, 'MGET', 'b', '{b}early'), ['kept', 'kept']);
  });
}

t.test("they return if an element exceeds the target's proto-max-bulk-len", async (t) => {
  const s = sharded(3, [1, 1]);
  s.must(s.leader(1), 'CONFIG', 'SET', 'proto-max-bulk-len', '1mb');
  const move = moveWhile(s, ['RPUSH', 'b', 'x'.repeat(1_100_000)]);
  t.match(outcome(s, move), /^ERR cannot move slots/);
  t.equal(s.call(s.leader(0), 'LLEN', 'b'), 1);
});

t.test(
  'a source of level 2 gets them back, though its leader dies after the promise',
  async (t) => {
    const s = new ShardedCluster(new Simulation({ seed: 4 }));
    s.start(3, ['--raft.max-feature-level', '2']);
    s.form([3, 1]);
    const [a, b] = [s.leader(0), s.leader(1)];
    const repair = spoil(t, malformed);
    moveWhile(s, ['SET', 'b', 'kept']);
    s.groups[0].until('declined', () => stateOf(s, b).declined !== undefined);
    a.crash('power');
    repair();
    s.pass(3000);
    s.settle();
    t.equal(s.call(s.leader(0), 'GET', 'b'), 'kept');
  },
);

t.test(
  'for a target of level 2 they wait until the cause is gone, and SEIZE is not advised',
  async (t) => {
    const s = sharded(5, [1, 1], ['--raft.max-feature-level', '2']);
    const repair = spoil(t, malformed);
    const text = outcome(s, moveWhile(s, ['SET', 'b', 'kept']));
    t.match(text, /are not served until .* malformed keys .* They move on when that is corrected/);
    repair();
    s.settle();
    t.equal(s.call(s.leader(1), 'GET', 'b'), 'kept');
  },
);
