/** At `maxmemory` a script is refused before its first write, or finishes. Replies are Redis's. */
import t from 'tap';
import { Pending, pass, pipeline, type Scene, scene } from '../scene.ts';
import { agree, firstFollower, script, send } from './support.ts';

const MOVE = "return redis.call('RPUSH', 'b', redis.call('LPOP', 'a'))";
const SET = "return redis.call('SET', 'k', 'v')";
const LENGTH = "return redis.call('LLEN', 'a')";
const LIBRARY = `#!lua name=jobs
redis.register_function('move', function() ${MOVE} end)
redis.register_function{function_name='set', callback=function() ${SET} end, flags={'allow-oom'}}
redis.register_function{function_name='length', callback=function() ${LENGTH} end, flags={'no-writes'}}`;

function prepared(): Scene {
  const s = scene(1);
  send(s, ['RPUSH', 'a', '1', '2', '3'], ['FUNCTION', 'LOAD', LIBRARY]);
  send(s, ['ACL', 'SETUSER', 'worker', 'on', '>secret', '~*', '&*', '+@all', '-flushall']);
  return s;
}

function fill({ cluster }: Scene): void {
  for (const { address } of cluster.nodes) {
    cluster.ask(cluster.client([address]), ['CONFIG', 'SET', 'maxmemory', '1']);
  }
  pass(cluster, 200);
}

for (const isRestricted of [false, true]) {
  t.test(
    `flags decide what runs, for ${isRestricted ? 'a restricted' : 'the default'} user`,
    async (t) => {
      const s = prepared();
      const ask = (...words: Parameters<typeof pipeline>[2]): unknown =>
        pipeline(s.cluster, s.relayed, words)[0];
      if (isRestricted) t.equal(ask('AUTH', 'worker', 'secret'), 'OK');
      fill(s);
      t.equal(ask(...script(MOVE)), 1, 'a script that has written goes on');
      t.equal(ask(...script(SET)), 'OOM');
      t.equal(ask(...script(`redis.call('PUBLISH', 'c', 'x') ${SET}`)), 'OOM');
      t.equal(ask(...script(`#!lua\n${MOVE}`)), 'OOM');
      t.equal(ask('FCALL', 'move', '0'), 'OOM');
      t.equal(ask(...script(`#!lua flags=no-writes\n${LENGTH}`)), 2);
      t.equal(ask('FCALL', 'length', '0'), 2);
      t.equal(ask(...script(`#!lua flags=allow-oom\n${SET}`)), 'OK');
      t.equal(ask('FCALL', 'set', '0'), 'OK');
      t.strictSame(ask('LRANGE', 'b', '0', '-1'), ['1']);
      agree(t, s);
    },
  );
}

for (const [title, queued, reply, left] of [
  ['a SET', ['SET', 'k', 'v'], 'EXECABORT', 3],
  ['a function that writes', ['FCALL', 'move', '0'], 'EXECABORT', 3],
  ['a script without flags', script(MOVE), ['1', 1], 1],
] as const) {
  t.test(`memory fills before a restricted user's EXEC with ${title}`, async (t) => {
    const s = prepared();
    send(s, ['AUTH', 'worker', 'secret'], ['MULTI'], ['LPOP', 'a'], queued);
    fill(s);
    t.strictSame(send(s, ['EXEC'], ['LLEN', 'a']), [reply, left]);
  });
}

t.test('the rules hold for scripts that are under way when their node takes over', async (t) => {
  const s = prepared();
  fill(s);
  const sent: Pending[] = [];
  const follower = firstFollower(s);
  s.other.send(['RAFT.TRANSFER_LEADER', String(follower.server?.node.replica?.self)], () => {});
  for (let i = 0; i < 100; i++) {
    sent.push(new Pending(s.relayed, ...script(SET)));
    pass(s.cluster, 0.2);
  }
  s.cluster.until('all are answered', () => sent.every(({ outcome }) => outcome !== null));
  t.equal(s.cluster.leader(), follower);
  t.strictSame([...new Set(sent.map(({ reply }) => reply))], ['OOM']);
});
