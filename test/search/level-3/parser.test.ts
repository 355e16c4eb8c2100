import t from 'tap';
import { Harness } from '../../commands/harness.ts';

t.test(
  'at feature level 3 an index answers as in release 0.3, and like Redis once the level rises',
  async (t) => {
    const h = new Harness();
    h.keyspace.level = 3;
    const run = (line, ...more) => h.call(...line.split(' '), ...more);
    run('FT.CREATE i SCHEMA t TEXT g TAG');
    run('HSET b g x t', 'running shoes');
    run('HSET a g x t', 'run');
    const keys = (query) => run('FT.SEARCH i', query, 'NOCONTENT').slice(1).join('');
    const queries = ['run', '-shoe', '@g:{x}', '-5'];
    t.same(queries.map(keys), ['a', 'ab', 'ab', 'ab']);
    t.match(run('FT.INFO i').join(' '), /NOSTEM.*stopwords_list/);
    for (const [line, error] of [
      ['FT.SEARCH i %word%', /fuzzy .* not supported/],
      ['FT.SEARCH i @x:{1}', /Unknown field `x`/],
      ['FT.SEARCH i * WITHSCORES', /WITHSCORES is not supported/],
      ['FT.SEARCH i * LANGUAGE elvish', /LANGUAGE is not supported/],
      ['FT.SEARCH i * SORTBY __key', /not loaded nor in schema/],
      ['FT.CREATE j SCHEMA t TEXT WEIGHT 2', /WEIGHT other than 1/],
      ['FT.CREATE j SCHEMA t TAG WITHSUFFIXTRIE', /WITHSUFFIXTRIE is not supported/],
    ])
      t.match(run(line).error, error);
    h.keyspace.raiseLevel(4);
    t.same(queries.map(keys), ['ab', 'a', 'ab', '']);
    t.notMatch(run('FT.INFO i').join(' '), /NOSTEM|stopwords_list/);
  },
);
