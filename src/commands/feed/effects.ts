import type { Effect } from './call.ts';
import { fieldDeadlines, fieldUpdate, fieldValues } from './hash-effects.ts';
import {
  bitop,
  blockingMultiPop,
  blockingPop,
  deadline,
  move,
  results,
  set,
  spop,
  verbatim,
} from './key-effects.ts';
import { coordinates, lrem, scoreRange, scores, weights } from './number-effects.ts';
import { addOrTrim, deletion, groupPosition, groups } from './stream-effects.ts';

/** Raised by every release that changes a byte of what an entry sends at a released feature level. */
export const FEED_FORMAT = 1;

function all(effect: Effect | null, names: string): [string, Effect | null][] {
  return names.split(/\s+/).map((name) => [name, effect]);
}

/**
 * What each write command sends to replicas. Only commands of Redis 7.0 are sent, HPEXPIREAT and, at level 2,
 * HPERSIST. Null: it has no effect of its own. It runs other commands, or changes no key; expiry, eviction,
 * libraries and slots are followed where they change.
 */
export const EFFECTS: ReadonlyMap<string, Effect | null> = new Map([
  ...all(
    verbatim,
    `append decr decrby incr incrby mset msetnx setnx setrange bitfield setbit pfadd pfmerge
    hset hmset hdel linsert lmove lmpop lpop lpush lpushx lset ltrim rpop rpoplpush rpush rpushx
    sadd sdiffstore sinterstore smove srem sunionstore
    zdiffstore zmpop zpopmax zpopmin zrem zremrangebylex zremrangebyrank
    xack xdel xsetid xgroup|createconsumer xgroup|delconsumer xgroup|destroy
    copy del flushall flushdb move persist rename renamenx swapdb unlink`,
  ),
  ...all(
    results,
    `delex getdel getset incrbyfloat msetex psetex setex pfdebug georadius georadiusbymember
    geosearchstore restore restore-asking sort debug-populate raft.import-keys raft.unlock-keys
    raft.migrate-delete zrangestore`,
  ),
  ...all(deadline, 'expire expireat pexpire pexpireat getex'),
  ...all(fieldValues, 'hincrbyfloat hsetex'),
  ...all(fieldUpdate, 'hincrby hsetnx'),
  ...all(fieldDeadlines, 'hexpire hpexpire hexpireat hpexpireat hpersist hgetex hgetdel'),
  ...all(move, 'blmove brpoplpush raft.unmove'),
  ...all(blockingMultiPop, 'blmpop bzmpop'),
  ...all(addOrTrim, 'xadd xtrim'),
  ...all(groups, 'xreadgroup xclaim xautoclaim'),
  ...all(groupPosition, 'xgroup|create xgroup|setid'),
  ...all(deletion, 'xdelex xackdel'),
  ...all(scores, 'zadd zincrby'),
  ...all(weights, 'zinterstore zunionstore'),
  ['geoadd', coordinates],
  ['zremrangebyscore', scoreRange],
  ['lrem', lrem],
  ['set', set],
  ['bitop', bitop],
  ['spop', spop],
  ['blpop', blockingPop('LPOP')],
  ['brpop', blockingPop('RPOP')],
  ['bzpopmin', blockingPop('ZPOPMIN')],
  ['bzpopmax', blockingPop('ZPOPMAX')],
  ...all(
    null,
    `eval evalsha fcall raft.exec raft.sparing raft.answers raft.as raft.follow raft.load-step
    function|load function|delete function|flush function|restore raft.definitions raft.evict
    raft.slot-entry raft.shardgroup-entry raft.lock-keys script|load script|flush raft.subscribers
    raft.script-keep raft.scripts-used raft.rules-set
    raft.stream-node raft.data-limits raft.policy raft.user-set raft.user-password raft.user-delete
    raft.user-replace raft.user-first raft.user-source raft.user-of-directory raft.feed
    raft.settings raft.part raft.outcome`,
  ),
]);
