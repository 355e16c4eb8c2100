/** Each group of a sharded cluster follows one master of a Redis Cluster. */
import t from 'tap';
import { Dataset, LIBRARY } from '../../redis-files/fixture.ts';
import { sharded } from '../groups/sharded-cluster.ts';
import { FakeSource } from './fake-source.ts';

/** The slot of `b`, which the first of two groups has. The second has that of `foo`. */
const SLOT = 3300;

function following(keys: readonly string[]) {
  const s = sharded(1, [3, 1]);
  const sources = keys.map((key, i) => {
    const source = new FakeSource(s.simulation, `source${i}`);
    source.file = new Dataset([
      ['SET', key, '1'],
      ...(i === 0 ? [['FUNCTION', 'LOAD', LIBRARY]] : []),
    ]).rdb();
    s.must(s.leader(i), 'REPLICAOF', source.host, 6379);
    s.pass(3000);
    return source;
  });
  return { s, sources, call: (i: number, ...words: string[]) => s.call(s.leader(i), ...words) };
}

t.test('groups follow through a failover, share functions, and cut over one by one', async (t) => {
  const { s, sources, call } = following(['b', 'foo']);
  t.same(
    [call(0, 'FCALL_RO', 'none', '0'), call(0, 'GET', 'b'), call(1, 'GET', 'foo')],
    ['-ERR Function not found', '1', '1'],
  );
  t.match(call(1, 'FUNCTION', 'LIST'), [['library_name', 'lib']]);
  const [old, newer] = [1, 2].map(
    (n) => `#!lua name=two\nredis.register_function('two', function() return ${n} end)`,
  );
  for (const [i, source] of sources.entries()) {
    source.write(
      ['INCR', i === 0 ? 'b' : 'foo'],
      ['FUNCTION', 'LOAD', old],
      ['FUNCTION', 'LOAD', 'REPLACE', newer],
    );
    const victim = s.leader(0);
    victim.crash('kill');
    victim.restart();
    s.pass(8000);
  }
  t.match(s.move(0, 1, SLOT), /^-.*slots cannot move while a group follows a source/);
  t.equal(call(0, 'REPLICAOF', 'NO', 'ONE'), 'OK');
  t.match(s.move(0, 1, SLOT), /^-.*slots cannot move while a group follows a source/);
  t.same(
    [call(0, 'INCR', 'b'), call(1, 'INCR', 'foo')],
    [3, "-READONLY You can't write against a read only replica."],
  );
  t.equal(call(1, 'REPLICAOF', 'NO', 'ONE'), 'OK');
  t.equal(s.move(0, 1, SLOT), 'OK');
  t.same([call(1, 'GET', 'b'), call(1, 'GET', 'foo'), call(1, 'FCALL', 'two', '0')], ['3', '2', 2]);
  t.same(
    sources.map(({ syncs }) => syncs.full),
    [1, 1],
  );
});

t.test(
  'a key of another group refuses a file, and halts a stream before its transaction',
  async (t) => {
    const { s, sources, call } = following(['b', 'b']);
    t.match(
      call(1, 'INFO', 'replication'),
      /state:connecting.*problem:.*key "b": its slot, 3300, is not served/s,
    );
    sources[0].write(['INCR', 'b'], ['MULTI'], ['INCR', 'b'], ['SET', 'foo', '1'], ['EXEC']);
    s.pass(1000);
    t.match(
      call(0, 'INFO', 'replication'),
      /state:halted.*"SET" on "foo" is for a slot that this group does not/s,
    );
    t.equal(call(0, 'GET', 'b'), '2');
  },
);

t.test('a group does not follow another group of its cluster', async (t) => {
  const s = sharded(1, [1, 2]);
  s.must(s.leader(0), 'SET', 'b', '1');
  for (const { address } of s.groups[1].nodes)
    t.match(s.call(s.leader(0), 'REPLICAOF', address.host, address.port), /^-ERR .*another group/);
  s.pass(3000);
  t.equal(s.call(s.leader(0), 'INCR', 'b'), 2);
});
