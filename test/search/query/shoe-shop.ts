/** Four documents in the index `i`. The values that tests expect of them come from RediSearch 8.0. */
import { Harness } from '../../commands/harness.ts';
import { utf8 } from '../../conformance/search/dataset.ts';

export function shoeShop(): Harness {
  const h = new Harness();
  h.call(
    ...'FT.CREATE i SCHEMA title TEXT WEIGHT 3 body TEXT code TEXT NOSTEM g TAG n NUMERIC'.split(
      ' ',
    ),
  );
  for (const [key, title, body, more] of [
    ['c', 'Running shoes', 'light shoes for the road', 'g red n 1'],
    ['a', 'Hiking boots', 'boots that run large, in leather', 'g red,blue n 2'],
    ['b', 'Socks', 'for running and hiking', 'code running g blue n 3'],
    ['d', 'Café Größe', 'leather boots, light as a shoe', 'n 4'],
  ])
    h.call('HSET', key, 'title', utf8(title), 'body', body, ...more.split(' '));
  return h;
}

/** The keys of a reply with their scores, or its error. */
export function scored(h: Harness, query: string, options = ''): string {
  const reply = h.call(
    'FT.SEARCH',
    'i',
    utf8(query),
    ...`WITHSCORES NOCONTENT ${options}`.trim().split(' '),
  );
  return (
    reply.error ??
    reply
      .slice(1)
      .map((word, i) => (i % 2 ? Number(word).toFixed(6) : word))
      .join(' ')
  );
}
