import type { Prng } from '../../../src/base/prng.ts';
import type { Command } from '../../redis-files/fixture.ts';
import type { Peer } from './redis-process.ts';

export const DATABASES: readonly string[] = ['0', '3', '9'];
/** No brief TTL is longer. */
export const LONGEST_TTL_MS = 250;

const LASTING = '900000';

/**
 * Commands with blanks for what is drawn: K a key, F a field or member, T a TTL in ms, D a database and
 * N a number. There are so few keys that they expire, come back and change their types all the time.
 */
const FIELD_WRITES: readonly string[] = [
  'HSET K F N',
  'HSET K F N F N',
  'MULTI;HSET K a N;HPEXPIRE K T FIELDS 1 a;EXEC',
  'HPEXPIRE K T FIELDS 2 F F',
  'HPEXPIRE K T GT FIELDS 1 F',
  'HPEXPIRE K T NX FIELDS 3 a b c',
  'HPEXPIREAT K 1 FIELDS 1 F',
  'HPERSIST K FIELDS 1 F',
  'HSETEX K PX T FIELDS 1 F N',
  'HSETEX K PX T FIELDS 1 F LONG',
  'HSETEX K FNX PX T FIELDS 2 F N F N',
  'HSETEX K FXX KEEPTTL FIELDS 1 F N',
  'HSETEX K KEEPTTL FIELDS 1 F N',
  'HSETEX K PXAT 1 FIELDS 1 F N',
  'HGETEX K PX T FIELDS 1 F',
  'HGETEX K PERSIST FIELDS 1 F',
  'HGETDEL K FIELDS 1 F',
  'HINCRBY K F N',
  'HINCRBYFLOAT K F 0.5',
  'HSETNX K F N',
  'HDEL K F',
  'HGETALL K',
  'HRANDFIELD K',
];
const KEY_WRITES: readonly string[] = [
  'SET K N PX T',
  'SET K N NX PX T',
  'SET K N XX KEEPTTL',
  'SET K N GET PXAT 1',
  'GETEX K PX T',
  'GETDEL K',
  'INCRBYFLOAT K 0.5',
  'APPEND K N',
  'PEXPIRE K T',
  'PEXPIRE K T',
  'PEXPIRE K T LT',
  'PERSIST K',
  'DEL K',
  'UNLINK K K',
  'RENAME K K',
  'RENAMENX K K',
  'COPY K K DB D REPLACE',
  'MOVE K D',
  'MULTI;RPUSH K N N;PEXPIRE K T;EXEC',
  'LMOVE K K LEFT RIGHT',
  'MULTI;SADD K F F;PEXPIRE K T;EXEC',
  'SPOP K',
  'SUNIONSTORE K K K',
  'MULTI;ZINCRBY K N F;PEXPIRE K T;EXEC',
  'ZUNIONSTORE K 2 K K',
  'MULTI;XADD K MAXLEN 3 * F N;PEXPIRE K T;EXEC',
  "EVAL redis.call('INCR',KEYS[1])return(redis.call('PEXPIRE',KEYS[1],ARGV[1])) 1 K T",
  'SWAPDB D D',
];

/** Some writes in one of the {@link DATABASES}. Many fail at the source, as with a wrong type. */
export function liveWrites(random: Prng, count: number, peer: Peer): Command[] {
  const pick = (words: readonly string[]): string => words[random.below(words.length)] as string;
  const blanks: Record<string, () => string> = {
    K: () => pick(['k1', 'k2', 'k3', 'k4', 'k5']),
    F: () => pick(['a', 'b', 'c']),
    T: () =>
      random.chance(0.1)
        ? LASTING
        : `${1 + random.below(random.chance(0.5) ? 20 : LONGEST_TTL_MS)}`,
    D: () => pick(DATABASES),
    N: () => `${random.below(100)}`,
    LONG: () => 'x'.repeat(100),
  };
  // Valkey 9.1 leaves expired fields out of a COPY, and its replicas do not.
  const keyWrites = KEY_WRITES.filter(
    (line) => peer.fieldTtls !== 'valkey' || !line.startsWith('COPY'),
  );
  const lines = Array.from({ length: count }, () =>
    pick(random.chance(0.6) ? FIELD_WRITES : keyWrites),
  );
  return ['SELECT D', ...lines].flatMap((line) => {
    // A transaction is about one key.
    const key = line.startsWith('MULTI') ? blanks['K']?.() : undefined;
    const fill = (word: string): string => (word === 'K' && key) || (blanks[word]?.() ?? word);
    return line.split(';').map((command) => command.split(' ').map(fill));
  });
}
