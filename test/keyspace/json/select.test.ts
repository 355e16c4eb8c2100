import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { JsonDocument } from '../../../src/keyspace/json/document.ts';
import { JsonError } from '../../../src/keyspace/json/error.ts';
import { UNMETERED } from '../../../src/keyspace/json/meter.ts';
import { PagedText } from '../../../src/keyspace/json/paged-text.ts';
import { parseJson } from '../../../src/keyspace/json/parse.ts';
import { parsePath } from '../../../src/keyspace/json/path.ts';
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
        .select(parsePath(mutated(random, generator.path())))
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
    const [whole, paged] = [[text], pages].map((cut) => {
      const document = new JsonDocument(new PagedText(cut));
      let charged = 0;
      const spend = (count: number): void => {
        charged += count;
      };
      return paths.map(
        (path) =>
          `${document.select(parsePath(path), { spendSteps: spend, spendBytes: spend })} ${charged}`,
      );
    });
    t.equal(
      paths.find((_, i) => whole[i] !== paged[i]),
      undefined,
    );
  }
});
