import t, { type Test } from 'tap';
import { skipWithoutRedis } from '../../commands/redis-server.ts';
import { eventually, freePort } from '../../support/real-cluster.ts';
import { skipWithout } from '../../support/redis-tools.ts';
import { type Backend, daemon, http, sameAsOnRedis } from './backends.ts';

const PROGRAM = 'prometheus-redis-exporter';
const VALUE = 'v'.repeat(200);
const KEYS = 400;

function keys(round: number): string[][] {
  return Array.from({ length: KEYS }, (_, i) => [
    ['SET', `session:${round}:${i}`, VALUE],
    ['HSET', `user:${round}:${i}`, 'name', VALUE],
    ['RPUSH', `other-${round}-${i}`, VALUE],
  ]).flat();
}

/** The samples of a metric, by their labels. */
function samples(page: string, metric: string): Record<string, number> {
  const found = page.matchAll(new RegExp(`^${metric}(\\{.*\\}|) (.*)$`, 'gm'));
  return Object.fromEntries([...found].map(([, labels, value]) => [labels, Number(value)]));
}

async function scenario(t: Test, backend: Backend): Promise<unknown> {
  const port = await freePort();
  daemon(t, PROGRAM, () => [
    ...['-redis.addr', `redis://127.0.0.1:${backend.port}`],
    ...['-web.listen-address', `127.0.0.1:${port}`],
    ...['-check-key-groups', '^(%a+):', '-check-keys-batch-size', '100'],
  ]);
  const seen: unknown[] = [];
  for (const round of [1, 2]) {
    if (round === 2) await Promise.all([http(port, '/metrics'), backend.failOver()]);
    // Where INFO says `cluster_enabled:1`, the exporter groups the keys of database 0 only.
    await backend.batch(keys(round));
    const page = await eventually('the exporter to listen', () => http(port, '/metrics'));
    const counts = samples(page, 'redis_key_group_count');
    t.same(Object.values(counts), new Array(3).fill(round * KEYS), 'three groups');
    const bytes = samples(page, 'redis_key_group_memory_usage_bytes');
    for (const [group, count] of Object.entries(counts)) {
      const each = (bytes[group] ?? 0) / count;
      t.ok(each > VALUE.length && each < 4 * VALUE.length, `${group}: ${each} bytes a key`);
    }
    seen.push(counts, samples(page, 'redis_up'), samples(page, 'redis_exporter_last_scrape_error'));
  }
  return seen;
}

const skip = skipWithout(PROGRAM) || skipWithoutRedis();
t.test('redis_exporter counts key groups through a failover', { skip }, (t) =>
  sameAsOnRedis(t, scenario),
);
