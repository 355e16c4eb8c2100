/** These pin the feed's format: after a release, a change here must raise FEED_FORMAT. */
import t from 'tap';
import { FedDataset, replayed } from './fed-dataset.ts';

t.test('strings and deadlines are sent without conditions or relative times', async (t) => {
  const script = `
    set k 1 => set k 1
    SET k 2 NX =>
    SET k 2 IFEQ 1 EX 5 => SET k 2 PXAT 1005000
    INCRBYFLOAT k 0.5 => SET k 2.5 PXAT 1005000
    GETEX k PERSIST => PERSIST k
    EXPIRE k 7 NX => PEXPIREAT k 1007000
    EXPIRE k -1 => DEL k
    MSETEX 2 a 1 b 2 PX 9 => SET a 1 PXAT 1000009; SET b 2 PXAT 1000009
    BITOP OR c a b => BITOP OR c a b
    BITOP ONE c a none => SET c 1
    DELEX c IFEQ 1 => DEL c
    SET c 1 PXAT 5 =>
    SET a 1 PXAT 5 => DEL a`;
  t.equal(replayed(script), script);
});

t.test('blocking and random commands are sent as what they did', async (t) => {
  const script = `
    RPUSH l a b c d e => RPUSH l a b c d e
    BRPOP none l 0 => RPOP l
    BRPOPLPUSH l m 0 => LMOVE l m RIGHT LEFT
    raft.unmove m l LEFT RIGHT d => LMOVE m l LEFT RIGHT
    BLMPOP 0 2 none l LEFT COUNT 9223372036854775807 => LPOP l 4294967296
    ZADD z 1 a 2 b => ZADD z 1 a 2 b
    BZPOPMIN z 0 => ZPOPMIN z
    BZMPOP 0 1 z MAX => ZPOPMAX z 1
    SADD s a b c => SADD s a b c
    SPOP s => SREM s c
    SPOP s 0 =>
    SPOP s 5 => DEL s`;
  t.equal(replayed(script), script);
});

t.test('a stored result is sent in the form of Redis 7.0', async (t) => {
  const [effect = ''] = new FedDataset('RPUSH l 2 1').apply('SORT l STORE sorted');
  t.match(effect, /^RESTORE sorted 0 .* REPLACE ABSTTL$/s);
  t.equal(effect.slice(-25, -23), '\x0a\x00');
});
