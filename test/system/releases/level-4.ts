/** What releases store from feature level 4 on. */
import { Prng } from '../../../src/base/prng.ts';
import type { Words } from '../../conformance/generator.ts';
import { randomAggregation } from '../../conformance/search/aggregations.ts';
import { dataset, INDEX, randomDocument, utf8 } from '../../conformance/search/dataset.ts';
import { randomOptions, randomQuery } from '../../conformance/search/queries.ts';
import { hex, payload } from '../../keyspace/json/encodings/stored.ts';
import { lines, times } from './dataset.ts';
import type { Additions } from './level-3.ts';

const random = new Prng(4, 1);
const HYBRID = `FT.HYBRID ${INDEX} SEARCH boots VSIM @vec $v PARAMS 2 v ${'\0'.repeat(8)}`;

function search(): Words {
  const { text, options } = randomQuery(random);
  return ['FT.SEARCH', INDEX, text, ...options, ...randomOptions(random)];
}

export const LEVEL_4: Additions = {
  data: [
    ...dataset(random, 40),
    ...lines(
      utf8(`
      FT.CREATE books PREFIX 1 book: LANGUAGE german LANGUAGE_FIELD in SCORE_FIELD rank STOPWORDS 1 die SCHEMA title TEXT WEIGHT 3 WITHSUFFIXTRIE
      FT.ALTER books SCHEMA ADD shelf TAG
      FT.ALIASADD library books
      HSET book:1 title die,Häuser shelf a rank 0.5 year 1901
      HSET book:2 title chevaux,continuellement shelf b in french year 1902`),
    ),
  ],
  changes: [
    // No value gets shorter, since a move would then pack its hash, as RESTORE does in Redis.
    ...times(10, (i) => [['DEL', `d:${5 * i}`], randomDocument(random, `d:${5 * i}`)]).flat(),
    ['RESTORE', 'cbor', '0', payload(4, [hex('a1 6161 01')]).toString('latin1')],
    ...lines(`
      DEL d:1
      HSET d:2 title leather stock 3
      FT.ALTER books SCHEMA ADD year NUMERIC SORTABLE
      JSON.SET tasks $ [{"s":"done"},{"s":"open"},{"id":3}]
      JSON.DEL tasks $[?(@.s!="done")]
      JSON.MSET tasks $.absent.a 1 tasks $[0].a 2
      ZUNIONSTORE counted 2 zset:small zset:large AGGREGATE COUNT`),
  ],
  recorded: [
    ...times(200, search),
    ...times(60, () => ['FT.AGGREGATE', INDEX, '*', ...randomAggregation(random, '*')]),
    ...lines(`
      ${HYBRID}
      FT.TAGVALS ${INDEX} tags
      FT.INFO books
      JSON.SET j $ {"n":9223372036854775807,"a":[1,2,3]}
      JSON.NUMMULTBY j $.n 4
      JSON.MERGE j $.absent.a 1
      JSON.GET j $.a[::-1]
      JSON.GET j FORMAT STRING $.a
      FLUSHDB`),
  ],
  probes: lines(`
    FT.SEARCH ${INDEX} running|%lether% WITHSCORES RETURN 1 body HIGHLIGHT
    FT.SEARCH ${INDEX} @stock:[0,9] WITHSCORES NOCONTENT LIMIT 0 50
    FT.SEARCH library haus WITHSCORES
    FT.SEARCH books cheval LANGUAGE french WITHSCORES
    FT.AGGREGATE ${INDEX} * GROUPBY 1 @color REDUCE SUM 1 @price
    FT.TAGVALS books shelf
    ${HYBRID}`),
};
