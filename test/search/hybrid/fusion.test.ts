/** The rankings and scores are those that redis-py's tests expect of Redis 8.4. */
import t from 'tap';
import { harnessWith } from '../aggregate/shop.ts';
import { blob } from '../model.ts';

const { h, run } = harnessWith([
  'FT.CREATE i SCHEMA body TEXT color TAG v VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2',
]);
// Every fifth from item:2 on is at a distance of 2, and the others are further away.
for (let n = 0; n < 25; n++) {
  const [color, at] = [n % 5 === 0 || n % 5 === 2 ? 'red' : 'black', n % 5 === 2 ? 1 : 2];
  h.call('HSET', `item:${n}`, 'body', 'dress', 'color', color, 'v', blob([at, 1]));
}

function ranking(query: string, rest: string): string[] {
  const reply = run(
    `FT.HYBRID i SEARCH \`${query}\` VSIM @v $v ${rest} LIMIT 0 3 PARAMS 2 v`,
    blob([0, 0]),
  );
  return reply[3].map(([, key, , score]) => `${key} ${score}`);
}

t.test('among equally near documents, the one written first ranks higher', async (t) => {
  const expected = ['item:2 0.016393442623', 'item:7 0.0161290322581', 'item:12 0.015873015873'];
  t.same(ranking('@color:{none}', 'KNN 2 K 3'), expected);
  t.same(ranking('@color:{none}', 'RANGE 2 RADIUS 9 COMBINE RRF 2 WINDOW 3'), expected);
  t.same(ranking('@color:{red}', 'COMBINE RRF 4 WINDOW 3 CONSTANT 0.5'), [
    'item:2 1.06666666667',
    'item:0 0.666666666667',
    'item:7 0.4',
  ]);
});

t.test('tags add nothing to the text score', async (t) => {
  const linear = 'COMBINE LINEAR 4 ALPHA 0.5 BETA 0.5';
  t.same(
    ranking('@color:{red}', linear),
    [2, 7, 12].map((n) => `item:${n} 0.166666666667`),
  );
  t.same(ranking('dress @color:{red|black}', linear), ranking('dress', linear));
});
