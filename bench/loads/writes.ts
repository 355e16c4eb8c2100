import { createHash } from 'node:crypto';
import type { Benchmark } from '../compare/peers.ts';

/** A write other than a short SET. */
export interface WriteLoad extends Benchmark {
  readonly name: string;
  /** The most CPU time that the leader should take, as a multiple of Redis's. */
  readonly cpuBar: number;
}

const RATE_LIMITER = `
local count = redis.call('INCR', KEYS[1])
if count == 1 then redis.call('PEXPIRE', KEYS[1], ARGV[1]) end
return {count, redis.call('PTTL', KEYS[1])}`;

const TWENTY_FIELDS = `
for i = 1, 20 do
  redis.call('HSET', KEYS[1], 'field' .. i, cjson.encode({id = i, name = ARGV[1], tags = {'a', 'b'}}))
end
return 20`;

/** To be loaded before {@link WRITE_LOADS} run. */
export const WRITE_SCRIPTS: readonly string[] = [RATE_LIMITER, TWENTY_FIELDS];

function evalSha(script: string, key: string, argument: string): readonly string[] {
  return ['EVALSHA', createHash('sha1').update(script).digest('hex'), '1', key, argument];
}

function write(name: string, requests: number, test: Benchmark['test']): WriteLoad {
  return { name, test, requests, clients: 50, pipeline: 1, keys: 10_000, cpuBar: 1.5 };
}

/** A round of large values writes several times the dataset, so it includes the snapshots that it causes. */
export const WRITE_LOADS: readonly WriteLoad[] = [
  write('HSET', 60_000, ['HSET', 'hash:__rand_int__', 'field', 'value:__rand_int__']),
  write('ZADD', 60_000, ['ZADD', 'ranking', '__rand_int__', 'member:__rand_int__']),
  write('script, rate limiter', 40_000, evalSha(RATE_LIMITER, 'limit:__rand_int__', '60000')),
  write('script, 20 fields', 8000, evalSha(TWENTY_FIELDS, 'record:__rand_int__', 'a name')),
  { ...write('SET, 10 KB', 40_000, 'set'), valueBytes: 10_000, cpuBar: 3 },
  { ...write('SET, 1 MB', 1000, 'set'), valueBytes: 1_000_000, keys: 50, clients: 4, cpuBar: 3 },
];
