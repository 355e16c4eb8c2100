/** Which scripts EVALSHA finds, and where they run. */
import t from 'tap';
import { sha1 } from '../../../src/base/sha1.ts';
import { handOver, pipeline, scene } from '../scene.ts';
import type { Words } from '../sim-client.ts';
import { agree, firstFollower, restartFromSnapshot, script, send } from './support.ts';

function others(from: number, count: number): Words[] {
  return Array.from({ length: count }, (_, i) => script(`return ${from + i}`));
}

function exists(...sources: readonly string[]): Words {
  return ['SCRIPT', 'EXISTS', ...sources.map((source) => sha1(source))];
}

t.test('EVAL_RO caches its script on every node', async (t) => {
  const s = scene(1);
  const read = ['EVAL_RO', 'return 77', '0'];
  const byHash = ['EVALSHA_RO', sha1('return 77'), '0'];
  t.strictSame(send(s, read, byHash), [77, 77]);
  t.strictSame(send(s, ['SCRIPT', 'FLUSH'], byHash, read, byHash), ['OK', 'NOSCRIPT', 77, 77]);
  handOver(s.cluster, firstFollower(s));
  t.strictSame(send(s, ['EVALSHA', sha1('return 77'), '0']), [77]);
});

t.test('a script that does not compile is not cached', async (t) => {
  const commands = [script('return +'), ['EVAL_RO', 'return +', '0'], exists('return +')];
  t.strictSame(send(scene(2), ...commands), ['ERR', 'ERR', [0]]);
});

t.test('the least recently used script is evicted, also after a snapshot', async (t) => {
  const s = scene(3);
  send(s, ...others(0, 500));
  send(s, ['EVALSHA', sha1('return 0'), '0'], script('return 1'));
  send(s, ['EVALSHA_RO', sha1('return 2'), '0'], ['SCRIPT', 'LOAD', 'return 3']);
  restartFromSnapshot(s.cluster, firstFollower(s));
  send(s, ...others(500, 3));
  const first = Array.from({ length: 7 }, (_, i) => `return ${i}`);
  t.strictSame(send(s, exists(...first)), [[1, 1, 1, 1, 0, 0, 1]]);
  agree(t, s);
});

t.test('after READONLY a follower runs scripts that only read', async (t) => {
  const s = scene(4, ['--raft.follower-proxy', 'no']);
  const get = "return redis.call('GET', KEYS[1])";
  const library = `#!lua name=l
    redis.register_function{function_name='get', callback=function(KEYS) ${get} end, flags={'no-writes'}}`;
  send(s, ['SET', 'k', 'v'], ['FUNCTION', 'LOAD', library]);
  s.cluster.converge();
  const client = s.cluster.client([firstFollower(s).address], 0, false, [['READONLY']]);
  const ask = (name: string, what: string): unknown =>
    pipeline(s.cluster, client, [name, what, '1', 'k'])[0];
  t.equal(ask('EVAL', get), 'v');
  t.equal(ask('EVALSHA', sha1(get)), 'v');
  t.equal(ask('EVAL', `#!lua flags=no-writes\n${get}`), 'v');
  t.equal(ask('FCALL', 'get'), 'v');
  t.strictSame(send(s, exists(get)), [[0]], 'the leader was not asked');
  t.equal(ask('EVAL', "return redis.pcall('DEL', KEYS[1])"), 'MOVED');
  send(s, ['SCRIPT', 'FLUSH']);
  agree(t, s);
  t.equal(ask('EVALSHA_RO', sha1(get)), 'NOSCRIPT');
});
