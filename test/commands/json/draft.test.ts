import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import type { JsonDocument } from '../../../src/keyspace/json/document.ts';
import { UNMETERED } from '../../../src/keyspace/json/meter.ts';
import { parseJson } from '../../../src/keyspace/json/parse.ts';
import { JsonGenerator, KEYS } from '../../conformance/json/generator.ts';
import { FUZZ_ROUNDS, mutated } from '../../keyspace/json/mutate.ts';
import { SEED } from '../../support/seed.ts';
import { Harness } from '../harness.ts';

const isObject = (value): boolean =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** RFC 7396. */
function merged(target, patch) {
  if (!isObject(patch)) return patch;
  const result = isObject(target) ? target : {};
  for (const [name, value] of Object.entries(patch)) {
    if (value === null) delete result[name];
    else result[name] = merged(result[name], value);
  }
  return result;
}

t.test(
  `edits of a document of many pages agree with those of an object (seed ${SEED})`,
  async (t) => {
    const random = new Prng(SEED, 1);
    const text = (): string => '\\",{[\u0001x'.repeat(random.below(random.chance(0.05) ? 1500 : 9));
    const value = () =>
      [text, () => random.below(99), () => null, () => ({ a: value(), b: [value()], c: value() })][
        random.below(random.chance(0.6) ? 4 : 3)
      ]();
    const h = new Harness();
    const model = { list: [], text: '', map: {} };
    const call = (name, ...rest) => h.call(`JSON.${name}`, 'k', ...rest.map(String));
    const json = JSON.stringify;
    call('SET', '$', json(model));
    for (let i = 0; i < FUZZ_ROUNDS; i++) {
      const { list, map } = model;
      const [name, at, item, more] = [
        `n,${random.below(300)}`,
        random.below(list.length + 1),
        value(),
        text(),
      ];
      const member = `$.map[${json(name)}]`;
      const [got, expected] = [
        () => [call('SET', member, json(item)), Object.assign(map, { [name]: item }) && 'OK'],
        () => [
          call('MERGE', '$.map', json({ [name]: item })),
          merged(map, { [name]: item }) && 'OK',
        ],
        () => [call('DEL', member), Number(name in map && delete map[name])],
        () => [call('GET', member), json(name in map ? [map[name]] : [])],
        () => [call('OBJLEN', 'map'), Object.keys(map).length],
        () => [
          call('ARRINSERT', 'list', at, json(item), 1, 2),
          list.splice(at, 0, item, 1, 2) && list.length,
        ],
        () => [call('DEL', `$.list[${at}:${at + 2}]`), list.splice(at, 2).length],
        () => [call('GET', `$.list[${at}]`), json(list.slice(at, at + 1))],
        () => [
          call('STRAPPEND', 'text', json(more)),
          Object.assign(model, { text: model.text + more }).text.length,
        ],
      ][random.below(9)]();
      if (got !== expected) return void t.same(got, expected, `step ${i}`);
    }
    t.ok(json(model).length > 100_000);
    t.ok(call('GET') === json(model));
  },
);

t.test('a small edit replaces one page, and is charged far less than a scan', async (t) => {
  const h = new Harness();
  h.call(
    'JSON.SET',
    'k',
    '$',
    `{${Array.from({ length: 20_000 }, (_, i) => `"k${i}":["${'x'.repeat(40)}"]`)}}`,
  );
  const document = h.keyspace.database(0).peek('k') as JsonDocument;
  for (const [name, ...rest] of [
    ['SET', '$.k9000', '1'],
    ['ARRAPPEND', '$.k19000', '1'],
    ['MERGE', '$', '{"new":1}'],
  ]) {
    const before = new Set(document.body.pages);
    h.call(`JSON.${name}`, 'k', ...rest);
    t.equal(document.body.pages.filter((page) => !before.has(page)).length, 1);
    t.ok(h.budget.spentSteps < document.length / 5);
  }
});

t.test(
  `any command leaves valid documents, and an error changes none (seed ${SEED})`,
  async (t) => {
    const random = new Prng(SEED, 2);
    const generator = new JsonGenerator(random, 0.01);
    const h = new Harness();
    let before: unknown[] = KEYS.map(() => null);
    let errors = 0;
    for (let i = 0; i < FUZZ_ROUNDS; i++) {
      const words = generator
        .command()
        .map((word, at) => (at > 1 && random.chance(0.1) ? mutated(random, word) : word));
      const isRefused = (h.call(...words) as { error?: string })?.error !== undefined;
      errors += Number(isRefused);
      const after = h.call('JSON.MGET', ...KEYS, '.') as string[];
      for (const text of after.filter((one, k) => one !== before[k])) {
        if (isRefused || (text !== null && parseJson(text, 128, UNMETERED).text !== text))
          t.fail(words.join(' '));
      }
      before = after;
    }
    t.ok(errors > 0 && errors < FUZZ_ROUNDS / 2);
  },
);

t.test('a patch of many members reads its object once', async (t) => {
  const objectOf = (value: number): string =>
    `{${Array.from({ length: 5000 }, (_, i) => `"k${i}":${value}`)}}`;
  const h = new Harness();
  h.call('JSON.SET', 'k', '$', objectOf(1));
  h.call('JSON.MERGE', 'k', '$', objectOf(22));
  t.ok(h.budget.spentSteps < 5000 * 4000);
  t.ok(h.call('JSON.GET', 'k') === objectOf(22));
});
