import { randomBytes } from 'node:crypto';
import { isError } from '../../../src/resp/reply.ts';
import { RespClient } from '../../../test/support/resp-client.ts';
import { ID, Mix } from './mix.ts';

export const WEB_RATE = 4000;
export const WEB_CONNECTIONS = 50;
export const MEAN_SESSION_BYTES = 1100;

const USERS = 5000;
const TTL_SECONDS = 3600;
const FILL_BATCH = 500;
/** From 0.2 to 2 KB. They are many and random, so that a snapshot cannot compress them away. */
const SESSIONS: readonly string[] = Array.from({ length: 200 }, (_, i) =>
  randomBytes(100 * (1 + (i % 10))).toString('hex'),
);

/** A kind of request whose share is given in thousandths. */
function kind(weight: number, line: string, ids = USERS) {
  return { weight, ids, words: line.split(' ') };
}

/** Half reads: sessions with TTLs, counters, hashes, a sorted set and a list. Its data is bounded. */
export function webMix(sessions: number, ttlSeconds = TTL_SECONDS): Mix {
  return new Mix([
    kind(300, `GET session:${ID}`, sessions),
    kind(100, `HGETALL user:${ID}`),
    kind(50, 'ZREVRANGE scores 0 9 WITHSCORES'),
    kind(50, 'LRANGE recent 0 9'),
    ...SESSIONS.map((value) => kind(1, `SET session:${ID} ${value} EX ${ttlSeconds}`, sessions)),
    kind(30, `EXPIRE session:${ID} ${ttlSeconds}`, sessions),
    kind(90, `INCR views:${ID}`),
    kind(50, `HSET user:${ID} name Ada city Oslo plan free`),
    kind(30, `HINCRBY user:${ID} visits 1`),
    kind(50, `ZINCRBY scores 1 user:${ID}`),
    kind(40, `LPUSH recent page:${ID}`),
    kind(10, 'LTRIM recent 0 999'),
  ]);
}

/** Shares no command with the web mix: sets, a stream, bitmaps, floats and a script. */
export function otherMix(): Mix {
  const limiter =
    "local n = redis.call('INCRBY', KEYS[1], 2) redis.call('PEXPIRE', KEYS[1], 2000) return n";
  return new Mix([
    kind(200, `SISMEMBER online user:${ID}`),
    kind(150, `HMGET user:${ID} name visits`),
    kind(100, `ZSCORE scores user:${ID}`),
    kind(50, 'XREVRANGE events + - COUNT 5'),
    kind(100, `SADD online user:${ID}`),
    kind(50, `SREM online user:${ID}`),
    kind(150, `XADD events MAXLEN ~ 1000 * user ${ID}`),
    kind(75, `SETBIT seen:${ID} 77 1`),
    kind(75, `INCRBYFLOAT balance:${ID} 0.25`),
    { weight: 50, ids: USERS, words: ['EVAL', limiter, '1', `limit:${ID}`] },
  ]);
}

/** Writes all sessions of the web mix. */
export async function fillSessions(port: number, sessions: number): Promise<void> {
  const client = await RespClient.connect(port);
  for (let first = 0; first < sessions; first += FILL_BATCH) {
    const batch = Array.from({ length: Math.min(FILL_BATCH, sessions - first) }, (_, i) => {
      const key = `session:${String(first + i).padStart(ID.length, '0')}`;
      return [
        'SET',
        key,
        SESSIONS[(first + i) % SESSIONS.length] as string,
        'EX',
        `${TTL_SECONDS}`,
      ];
    });
    const error = (await client.pipeline(batch)).find(isError);
    if (error !== undefined) throw new Error(`Loading the sessions failed: ${error.text}`);
  }
  client.close();
}
