import t from 'tap';
import { Intake } from '../../../src/features/sharding/moves/intake.ts';
import { Simulation } from '../machine/sim-world.ts';
import { ShardedCluster } from './sharded-cluster.ts';

const TTL = 30_000;

function skewed(ahead) {
  const s = new ShardedCluster(new Simulation({ seed: 1 }));
  s.start(1);
  s.start(1).node(0).machine.stepWallClock(ahead);
  return s.form([1, 1]);
}

function fill(s, a) {
  const script = `for i = 1, 3000 do
    redis.call('HSET', '{b}large-hash', i, string.rep('x', 100))
    redis.call('XADD', '{b}large-stream', i, 'f', string.rep('x', 100))
  end`;
  s.must(a, 'EVAL', script, 1, 'b');
  s.must(a, 'HSET', '{b}hash', 1, 'v', 2, 'v');
  s.must(a, 'XADD', '{b}stream', 1, 'f', 'v');
  s.must(a, 'SET', '{b}lock', 'me', 'PX', TTL);
  s.must(a, 'SET', '{b}large', 'x'.repeat(400_000), 'PX', TTL);
  for (const size of ['', 'large-']) {
    s.must(a, 'HPEXPIRE', `{b}${size}hash`, TTL, 'FIELDS', 1, 1);
    s.must(a, 'XGROUP', 'CREATE', `{b}${size}stream`, 'g', 0);
    s.must(a, 'XREADGROUP', 'GROUP', 'g', 'c', 'COUNT', 1, 'STREAMS', `{b}${size}stream`, '>');
  }
}

/** When each was set, in the simulation's time, going by what the node says of it. */
function origins(s, node) {
  const since = (ms) => s.simulation.now - ms;
  const found = {};
  for (const key of ['lock', 'large']) found[key] = since(TTL - s.must(node, 'PTTL', `{b}${key}`));
  for (const size of ['', 'large-']) {
    const [hash, stream] = [`{b}${size}hash`, `{b}${size}stream`];
    found[hash] = since(TTL - s.must(node, 'HPTTL', hash, 'FIELDS', 1, 1)[0]);
    found[`${stream} pending`] = since(s.must(node, 'XPENDING', stream, 'g', '-', '+', 1)[0][2]);
    const [consumer] = s.must(node, 'XINFO', 'CONSUMERS', stream, 'g');
    found[`${stream} idle`] = since(consumer[5]);
    found[`${stream} inactive`] = since(consumer[7]);
  }
  return found;
}

function checkMove(t, s) {
  const [a, b] = [s.leader(0), s.leader(1)];
  fill(s, a);
  s.must(b, 'SET', 'foo', 1, 'PX', TTL);
  const own = () => s.must(b, 'PTTL', 'foo') + s.simulation.now;
  const [before, ownBefore] = [origins(s, a), own()];
  t.equal(s.move(0, 1, 3300), 'OK');
  const off = Object.entries(origins(s, b)).filter(
    ([name, at]) => Math.abs(at - before[name]) > 10,
  );
  t.same(off, [], 'nothing is off by more than 10 ms');
  t.ok(Math.abs(own() - ownBefore) <= 10, "nor are the target's own keys");
  t.equal(s.call(b, 'SET', '{b}lock', 'other', 'NX'), null);
}

for (const ahead of [45_000, 3_600_000, 500, -500, -45_000]) {
  t.test(
    `times to live and idle times survive a move to a clock that is ${ahead} ms ahead`,
    async (t) => {
      checkMove(t, skewed(ahead));
    },
  );
}

t.test(
  'also if the target, like 0.2, knows no field of a message but the piece and its needs',
  async (t) => {
    const { piece } = Intake.prototype;
    t.teardown(() => Object.assign(Intake.prototype, { piece }));
    Intake.prototype.piece = function (message, ...rest) {
      piece.call(this, { piece: message.piece, needs: message.needs }, ...rest);
    };
    checkMove(t, skewed(45_000));
  },
);

t.test('the last possible deadlines move', async (t) => {
  const s = skewed(45_000);
  const [a, b] = [s.leader(0), s.leader(1)];
  s.must(a, 'SET', 'b', 1, 'PXAT', '9223372036854775807');
  s.must(a, 'HSET', '{b}h', 'f', 1);
  s.must(a, 'HPEXPIREAT', '{b}h', 2 ** 46 - 1, 'FIELDS', 1, 'f');
  const deadline = s.must(a, 'PEXPIRETIME', 'b');
  t.equal(s.move(0, 1, 3300), 'OK');
  t.same([s.call(b, 'PEXPIRETIME', 'b'), s.call(b, 'HGET', '{b}h', 'f')], [deadline, '1']);
});

t.test('a source that, like 0.2, shifts nothing is told that the clocks differ', async (t) => {
  const { piece } = Intake.prototype;
  t.teardown(() => Object.assign(Intake.prototype, { piece }));
  Intake.prototype.piece = function ({ shift = 0, ...message }, ...rest) {
    const unshifted = { ...message.piece, clock: message.piece.clock - shift };
    piece.call(this, { ...message, piece: unshifted }, ...rest);
  };
  const s = skewed(5000);
  const start = s.simulation.now;
  t.match(s.move(0, 1, 3300), /its clock is \d+ ms ahead of the source's/);
  t.ok(s.simulation.now - start < 20_000, 'long before the move would time out');
});
