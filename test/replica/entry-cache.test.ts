import t from 'tap';
import { Prng } from '../../src/base/prng.ts';
import { EntryCache } from '../../src/replica/entry-cache.ts';

t.test('knows the bytes from an entry on, through growth, truncation and eviction', async (t) => {
  const random = new Prng(3, 4);
  const cache = new EntryCache(0);
  const chunk = Buffer.alloc(100);
  for (let round = 0; round < 30; round++) {
    for (let i = 0; i < 500; i++) cache.push(chunk, 10, 11 + random.below(90));
    cache.truncate(cache.last - random.below(100));
    cache.evict(0, cache.first + random.below(200));
    const from = cache.first + random.below(cache.count);
    let bytes = 0;
    for (let index = from; index <= cache.last; index++) bytes += cache.end(index) - 10;
    t.equal(cache.bytesFrom(from), bytes);
  }
});
