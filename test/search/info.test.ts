import t from 'tap';
import { Harness } from '../commands/harness.ts';

function infoOf(definition: string, ...writes: string[]) {
  const h = new Harness();
  const run = (line) => h.call(...line.split(' '));
  for (const line of [`FT.CREATE i ${definition}`, ...writes]) run(line);
  const info = () => {
    const flat = run('FT.INFO i');
    return Object.fromEntries(flat.flatMap((name, i) => (i % 2 ? [] : [[name, flat[i + 1]]])));
  };
  return { run, info };
}

t.test('it repeats the definition as Redis does, and adds no option', async (t) => {
  const { info } = infoOf(
    'PREFIX 1 d LANGUAGE german LANGUAGE_FIELD l SCORE 0.5 SCORE_FIELD s SCHEMA t TEXT WEIGHT 2.5 ' +
      'WITHSUFFIXTRIE SORTABLE g TAG CASESENSITIVE INDEXMISSING SORTABLE ' +
      'v VECTOR HNSW 8 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2 M 8',
  );
  t.equal(
    info().index_definition.join(' '),
    'key_type HASH prefixes d default_language german language_field l default_score 0.5 score_field s ' +
      'indexes_all false',
  );
  t.same(
    info().attributes.map((words) => words.slice(5).join(' ')),
    [
      'TEXT WEIGHT 2.5 SORTABLE WITHSUFFIXTRIE',
      'TAG SEPARATOR , CASESENSITIVE SORTABLE UNF INDEXMISSING',
      'VECTOR algorithm HNSW data_type FLOAT32 dim 2 distance_metric L2 M 8 ef_construction 200 search exact',
    ],
  );
  t.equal(info().stopwords_list, undefined);
  t.same(infoOf('STOPWORDS 1 Foo SCHEMA t TEXT').info().stopwords_list, ['foo']);
});

t.test(
  'it names the last key that failed, for the index and for each field, until that is mended',
  async (t) => {
    const { run, info } = infoOf(
      'SCHEMA n NUMERIC p GEO',
      'HSET z n one',
      'HSET a n two',
      'HSET m p x',
    );
    const errors = (words) => words.filter((_, i) => i % 2).slice(0, 3);
    t.same(errors(info()['Index Errors']), [3, 'Invalid geo string', 'm']);
    t.same(errors(info()['field statistics'][0][5]), [2, "Invalid numeric value: 'two'", 'a']);
    for (const line of ['DEL m', 'HSET a n 2']) run(line);
    t.same(errors(info()['Index Errors']), [1, "Invalid numeric value: 'one'", 'z']);
    run('HDEL z n');
    t.same(errors(info()['Index Errors']), [0, 'N/A', 'N/A']);
  },
);
