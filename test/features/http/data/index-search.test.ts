import t from 'tap';
import { matchesIn } from '../../../../src/features/http/data/index-search.ts';
import { type Plain, replyOf } from './replies.ts';

/** Returns each match as its key, its score and the values of its fields. */
const read = (options: string, ...items: Plain[]): string[] =>
  matchesIn(replyOf([99, ...items]), options.split(' ')).map(({ key, score, fields }) =>
    [key, score ?? '-', ...fields.map(({ value }) => value)].join(' '),
  );

t.test(
  'keys, scores and fields are told apart under each option that changes the reply',
  async (t) => {
    t.same(read(''), []);
    t.same(read('', 'a', ['f', '1', 'g', '2'], 'b', []), ['a - 1 2', 'b -']);
    t.same(read('', 'a', null, 'b', ['f', '1']), ['a -', 'b - 1']);
    t.same(read('NOCONTENT', 'a', 'b', 'c'), ['a -', 'b -', 'c -']);
    t.same(read('RETURN 0', 'a'), ['a -']);
    t.same(read('withscores', 'a', '0.5', ['f', '1']), ['a 0.5 1']);
    t.same(read('WITHSCORES EXPLAINSCORE', 'a', ['0.5', ['why']], ['f', '1']), ['a 0.5 1']);
    t.same(read('WITHSORTKEYS', 'a', null, ['f', '1'], 'b', '#2', ['f', '2']), ['a - 1', 'b - 2']);
    t.same(read('WITHSORTKEYS NOCONTENT WITHSCORES', 'a', '2', '#1', 'b', '1', null), [
      'a 2',
      'b 1',
    ]);
  },
);
