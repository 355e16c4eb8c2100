/** While no snapshot fits on the disk, the log cannot be compacted. Deleting must stay possible. */
import t from 'tap';
import { diskBudget } from '../../../../src/replica/space/budget.ts';
import { ONLY_DELETIONS, ONLY_LARGE_DELETIONS } from '../../../../src/replica/space/deletions.ts';
import { pass } from '../../scene.ts';
import { ask, onVolumes, recovers, SMALL } from './volumes.ts';

/** Its reserve is large beside the space that a log preallocates. */
const CAPACITY = 3 * SMALL;
const FIELD = 'f'.repeat(2000);
const LONG_NAME = 'n'.repeat(20_000);

/** One hash that fills the volumes, and has lost a field of every record. */
function stuck(size) {
  const cluster = onVolumes(Array(size).fill(CAPACITY));
  ask(cluster, 'MSET', 'a', '1', LONG_NAME, '1');
  let count = 0;
  for (let refusals = 0; refusals < 3; ) {
    const pairs = Array.from({ length: 40 }, (_, i) => [`${count + i}`, FIELD]);
    const isAdded = ask(cluster, 'HSET', 'hash', ...pairs.flat()) === '40';
    refusals = isAdded ? 0 : refusals + 1;
    if (isAdded) count += 40;
    else pass(cluster, 1000);
  }
  ask(cluster, 'HDEL', 'hash', ...Array.from({ length: count / 4 }, (_, i) => `${4 * i}`));
  pass(cluster, 3000);
  return cluster;
}

/** Each command must change something, or it would take no space. */
function firstRefusal(cluster, wordsOf) {
  for (let i = 0; i < CAPACITY / LONG_NAME.length; i++) {
    const reply = ask(cluster, ...wordsOf(i));
    if (reply !== '1') return reply;
    pass(cluster, 20);
  }
  return 'none';
}

for (const [size, freeing, reply] of [
  [1, ['DEL', 'hash'], '1'],
  [1, ['FLUSHDB'], 'OK'],
  [3, ['UNLINK', 'hash'], '1'],
]) {
  t.test(`${size} nodes: other writes leave room for ${freeing[0]}`, async (t) => {
    const cluster = stuck(size);
    t.match(ask(cluster, 'INFO', 'persistence'), /rdb_last_bgsave_status:err/);
    const expire = (i) => ['EXPIRE', LONG_NAME, `${10_000 + i}`];
    t.equal(firstRefusal(cluster, expire), ONLY_DELETIONS.text);
    t.equal(ask(cluster, 'EVAL', "return redis.call('del', 'a')", '0'), ONLY_DELETIONS.text);
    t.equal(ask(cluster, 'HDEL', 'hash', '1'), '1');
    const deleteField = (i) => ['HDEL', 'hash', `${4 * i + 3}`, LONG_NAME];
    t.equal(firstRefusal(cluster, deleteField), ONLY_LARGE_DELETIONS.text);
    t.equal(ask(cluster, 'DEL', 'a'), ONLY_LARGE_DELETIONS.text);
    t.equal(ask(cluster, 'DEL', 'absent'), '0');
    t.equal(ask(cluster, 'HGET', 'hash', '2'), FIELD);
    t.equal(ask(cluster, ...freeing), reply);
    t.ok(recovers(cluster));
  });
}

t.test('with no byte left, deleting most of the data is still accepted', async (t) => {
  const use = { total: 1e8, available: 0, log: 3e7, written: 0, unsaved: 4e7, saved: 6e7 };
  const { leastGain } = diskBudget(use, 64e6, 'low');
  t.ok(leastGain > 1 && leastGain < 100, `${leastGain}`);
});
