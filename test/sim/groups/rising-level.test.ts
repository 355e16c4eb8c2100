import t from 'tap';
import { NEWEST_LEVEL } from '../../../src/base/feature-level.ts';
import { threeGroups } from '../cross-group/three-groups.ts';
import { Pending } from '../scene.ts';
import { sharded } from './sharded-cluster.ts';

for (const rising of [0, 1]) {
  t.test(`a slot moves while the feature level of group ${rising} rises`, async (t) => {
    const s = sharded(1, [3, 3], ['--raft.max-feature-level', '2']);
    const group = s.groups[rising];
    const { replica } = s.leader(rising).server.node;
    s.must(s.leader(0), 'SET', 'b', 'kept');
    const [client, target] = [s.client(s.leader(0)), s.id(1)];
    const { network } = s.simulation;
    const latency = { ...network.options.latency, minimum: 200 };
    for (const { machine } of group.nodes.filter(({ leads }) => !leads))
      network.setLatency(s.leader(rising).machine.name, machine.name, latency);
    for (const node of group.nodes) s.must(node, 'CONFIG', 'SET', 'raft.max-feature-level', 0);
    group.until('the level is rising', () => replica.levels.isRising(replica.applied));
    const move = new Pending(client, 'RAFT.SLOTS', 'MOVE', target, '3300');
    s.pass(5000);
    t.equal(move.reply, 'OK');
    t.equal(replica.keyspace.level, NEWEST_LEVEL);
    t.equal(s.call(s.leader(1), 'GET', 'b'), 'kept');
    t.equal(new Set(group.converge()).size, 1);
  });
}

t.test('what an older group could not read waits until all groups have risen', async (t) => {
  const options = ['--raft.max-feature-level', '4', '--search-default-dialect', '2'];
  const { s, connect } = threeGroups(1, [1, 1, 1], options);
  const client = connect(s.leader(0));
  const say = (line) => client.call(...line.split(' '));
  const rise = (i) => {
    s.must(s.leader(i), 'CONFIG', 'SET', 'raft.max-feature-level', 0);
    s.groups[i].until('it has risen', () => s.leader(i).server.node.level === NEWEST_LEVEL);
  };
  const newer = [
    'XADD b IDMP p 1 * f v',
    'XCFGSET b IDMP-MAXSIZE 5',
    'FT.CREATE t PREFIX 1 t: TEMPORARY 1000 SCHEMA g TAG',
    'EVAL return(redis.call(unpack(ARGV))) 1 b XADD b IDMPAUTO p * f v',
  ];
  const ambiguous = () => client.call('FT.SEARCH', 'i', '-@g:{x} @n:[1 5]', 'NOCONTENT');
  for (const line of ['FT.CREATE i SCHEMA g TAG n NUMERIC', 'HSET a g y n 9', 'XADD b * f v'])
    say(line);
  for (const group of [0, 1]) {
    rise(group);
    for (const line of newer)
      t.match(JSON.stringify(say(line)), /needs feature level 5 in all/, line);
    t.same(ambiguous(), [1, 'a']);
    s.pass(15_000);
  }
  t.same(
    [say('COPY b {a}copy'), say('FT.CREATE j SCHEMA g TAG'), say('FT.DROPINDEX j')],
    [1, 'OK', 'OK'],
  );
  rise(2);
  s.pass(15_000);
  for (const line of newer) t.match(say(line), /^(OK|\d+-\d+)$/, line);
  t.same([ambiguous(), say('RENAME b {a}moved')], [[0], 'OK']);
});
