import t from 'tap';
import type { IndexView, MatchPage } from '../../../src/status/api-data-types.ts';
import { basic, webScene } from './support.ts';

t.test('indexes are listed, described and searched as the user', async (t) => {
  const { atFollower: web } = webScene();
  web.run(`FT.CREATE "items\\xff" PREFIX 1 item: SCHEMA color TAG price AS cost NUMERIC SORTABLE
    FT.CREATE others PREFIX 1 other: SCHEMA n NUMERIC
    EVAL "for i=1,40 do redis.call('hset','item:'..i,'color','red','price',i) end" 0
    HSET item:odd color "grün-blau" price 0
    HSET item:bad price cheap`);
  const index = 'items\\xff';
  t.same(web.call('indexes/list', {}), { total: 2, items: [index, 'others'] });
  const info = web.call<IndexView>('indexes/read', { index });
  t.has(info, { name: index, keyType: 'HASH', prefixes: ['item:'], documents: 41, failures: 1 });
  t.has(info.fields, [
    { name: 'color', type: 'TAG' },
    { name: 'cost', identifier: 'price', type: 'NUMERIC' },
  ]);
  t.ok(Number(info.bytes) > 0);

  const keys = (query: string, options = ''): string[][] =>
    web
      .pages<MatchPage>('indexes/search', { index, query, options })
      .map(({ items }) => items.map(({ key }) => key));
  const descending = Array.from({ length: 40 }, (_, i) => `item:${40 - i}`);
  for (const more of ['', 'NOCONTENT', 'WITHSORTKEYS', 'WITHSORTKEYS RETURN 0'])
    t.same(keys('@color:{red}', `SORTBY cost DESC ${more}`), [
      descending.slice(0, 20),
      descending.slice(20),
    ]);
  t.same(keys('@color:{grün\\-blau}'), [['item:odd']]);
  t.same(keys('@cost:[$n $n]', 'PARAMS 2 n "\\x37" DIALECT 2'), [['item:7']]);

  const search = (more: object, asker = web): string =>
    asker.post('indexes/search', { index, query: '*', ...more });
  t.match(search({ query: '@cost:[1' }), /^409 .*syntax error/i);
  t.match(search({ index: 'none' }), /^409 .*none/);
  for (const bad of [{ options: '"' }, { options: 'limit 0 5' }, { cursor: '-1' }])
    t.match(search(bad), /^400 /);
  web.run('ACL SETUSER other on >p ~other:* +@search');
  const other = web.with(basic('other', 'p'));
  t.match(search({}, other), /^403 .*NOPERM/);
  t.match(other.post('indexes/read', { index }), /^403 /);
  t.match(search({ index: 'others' }, other), /^200 /);
});

t.test('metrics count the indexes, their documents and their memory', async (t) => {
  const { atLeader: web } = webScene();
  t.has(web.metrics, { balsa_search_indexes: 0, balsa_search_memory_bytes: 0 });
  web.run(`FT.CREATE i SCHEMA n NUMERIC
    HSET a n 1
    HSET b n 2
    HSET c n many`);
  t.has(web.metrics, {
    balsa_search_indexes: 1,
    balsa_search_documents: 2,
    balsa_search_failed_documents: 1,
    balsa_search_backlog_keys: 0,
  });
  t.ok((web.metrics['balsa_search_memory_bytes'] ?? 0) > 0);
});
