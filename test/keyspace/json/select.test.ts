import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { JsonDocument } from '../../../src/keyspace/json/document.ts';
import { JsonError } from '../../../src/keyspace/json/error.ts';
import { UNMETERED } from '../../../src/keyspace/json/meter.ts';
import { PagedText } from '../../../src/keyspace/json/paged-text.ts';
import { parseJson } from '../../../src/keyspace/json/parse.ts';
import { parsePath } from '../../../src/keyspace/json/path.ts';
import { pathRulesAt } from '../../../src/keyspace/json/path-rules.ts';
import { JsonGenerator } from '../../conformance/json/generator.ts';
import { SEED } from '../../support/seed.ts';
import { FUZZ_ROUNDS, mutated } from './mutate.ts';

const SHOP = JsonDocument.of(
  '{"n":[0,1,2,3,4],"most":2,"a b":{"it\'s":true},"$x":7,"big":[9007199254740992,9007199254740993],' +
    '"by":{"x":{"id":1,"tag":"Tea"},"y":{"id":2.0,"tag":null},"z":{"id":3}}}',
);

for (const [path, expected] of [
  ['$.n[-1]', '4'],
  ['n[1]', '1'],
  ['$x', '7'],
  ['$.n[5]', ''],
  ['$.n[3,0,3]', '3,0,3'],
  ['$.n[1:-1]', '1,2,3'],
  ['$.n[::2]', '0,2,4'],
  ['$.n[9:0:-3]', '4,1'],
  ["$[\"a b\"]['it\\'s']", 'true'],
  ['$.by.*.id', '1,2.0,3'],
  ['$..tag', '"Tea",null'],
  ['$.n[?(@ > $.most)]', '3,4'],
  ['$.n[?(@ < 1 || @ > 1 && @ < 3)]', '0,2'],
  ['$.by[?(@.id == 2)].tag', 'null'],
  ['$.by[?(@.tag != null)].id', '1'],
  ['$.by[?!@.tag].id', '3'],
  ['$.by[?(@.tag =~ "(?i)^t\\w+$")].id', '1'],
  ['$.big[?(@ > 9007199254740992)]', '9007199254740993'],
]) {
  t.test(`${path} matches ${expected || 'nothing'}`, async (t) => {
    t.equal(SHOP.select(parsePath(path)).join(), expected);
  });
}

const TASKS = JsonDocument.of(
  '{"t":[{"id":1,"s":"done"},{"id":2,"s":"open"},{"id":3}],"pair":[{"id":4,"a":[1],"b":[1.0]}],' +
    '"n":[0,1,2],"o":{"o":{"id":5}},"one":1}',
);

for (const [path, byRfc, atLevel3] of [
  ['$.t[?(@.s != "done")].id', '2,3', '2'],
  ['$.t[?("done" != @.s)].id', '2,3', '2'],
  ['$.t[?(@.s != null)].id', '1,2,3', '1,2'],
  ['$.t[?(@.s != @.x)].id', '1,2', ''],
  ['$.t[?(@.s == @.x)].id', '3', ''],
  ['$.t[?(@.s <= $.x)].id', '3', ''],
  ['$.t[?(@.s >= $.x)].id', '3', ''],
  ['$.t[?(@.s < @.x || @.s > @.x || @.s =~ @.x || @.x == null)].id', '', ''],
  ['$.t[?(!(@.s != "done"))].id', '1', '1,3'],
  ['$.t[?(@.* == 2)].id', '2', '2'],
  ['$.pair[?(@.a <= @.b && @.a >= @.b)].id', '4', ''],
  ['$.pair[?(@.a < @.b || @.a <= $.n)].id', '', ''],
  ['$.n[?(@.s != 1)]', '0,1,2', ''],
  ['$.one[?(@.s != 1)]', '', ''],
  ['$.one[?(@ == 1)]', '1', '1'],
  ['$.n[2:-9:-1]', '2,1,0', '2,1'],
  ['$.n[-9:-8:-1]', '', ''],
  ['$..o..id', '5,5', '5'],
]) {
  t.test(`${path} follows RFC 9535 from feature level 4 on`, async (t) => {
    const found = [4, 3].map((level) =>
      TASKS.select(parsePath(path), UNMETERED, UNMETERED, pathRulesAt(level)).join(),
    );
    t.same(found, [byRfc, atLevel3]);
  });
}

t.test('a bad path is an error, also if its beginning matches nothing', async (t) => {
  for (const path of [
    '',
    '$.',
    '$.no[',
    '$[0,]',
    '$[::0]',
    '$["a]',
    '$[?(@ >)]',
    '$.a b',
    '$.\xff',
  ]) {
    t.throws(() => parsePath(path), /^SYNTAXERR .* position \d+/, path);
  }
  t.throws(() => parsePath(`$[?${'('.repeat(100_000)}`), /^LIMIT/);
  t.throws(() => parsePath('.a'.repeat(100_000)), /^LIMIT/);
});

t.test(`a damaged path gets an error or whole values (seed ${SEED})`, async (t) => {
  const random = new Prng(SEED, 2);
  const generator = new JsonGenerator(random, 0);
  let values = 0;
  for (let i = 0; i < FUZZ_ROUNDS; i++) {
    const document = JsonDocument.of(parseJson(generator.document(), 128, UNMETERED).text);
    try {
      values += document
        .select(parsePath(mutated(random, generator.path())), UNMETERED, UNMETERED, 'rfc-9535')
        .map((text) => JSON.parse(text)).length;
    } catch (error) {
      if (!(error instanceof JsonError)) throw error;
    }
  }
  t.ok(values > FUZZ_ROUNDS / 10);
});

t.test(`matches and charges do not depend on where pages end (seed ${SEED})`, async (t) => {
  const random = new Prng(SEED, 3);
  const generator = new JsonGenerator(random, 0.5);
  for (let round = 0; round < FUZZ_ROUNDS / 500; round++) {
    const { text } = parseJson(generator.document(), 128, UNMETERED);
    const pages = text.match(new RegExp(`[^]{1,${1 + random.below(200)}}`, 'g')) as string[];
    const paths = Array.from({ length: 60 }, (_, i) =>
      i < 20 ? `$.b.k${random.below(1000)}` : generator.path(),
    );
    const rules = pathRulesAt(3 + (round % 2));
    const [whole, paged] = [[text], pages].map((cut) => {
      const document = new JsonDocument(new PagedText(cut));
      let charged = 0;
      const spend = (count: number): void => {
        charged += count;
      };
      return paths.map(
        (path) =>
          `${document.select(parsePath(path), { spendSteps: spend, spendBytes: spend }, UNMETERED, rules)} ${charged}`,
      );
    });
    t.equal(
      paths.find((_, i) => whole[i] !== paged[i]),
      undefined,
    );
  }
});
