import { isUtf8 } from 'node:buffer';
import { isDeepStrictEqual } from 'node:util';
import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { JsonError } from '../../../src/keyspace/json/error.ts';
import { UNMETERED } from '../../../src/keyspace/json/meter.ts';
import { parseJson } from '../../../src/keyspace/json/parse.ts';
import { JsonGenerator } from '../../conformance/json/generator.ts';
import { SEED } from '../../support/seed.ts';
import { FUZZ_ROUNDS, mutated } from './mutate.ts';

const compact = (text: string): string => parseJson(text, 128, UNMETERED).text;

t.test('the order of names and the digits of numbers are kept', async (t) => {
  t.equal(
    compact(' {"b" : 18446744073709551615,\r\n\t"2":1.50, "1":[ -1E3 ] } '),
    '{"b":18446744073709551615,"2":1.50,"1":[-1E3]}',
  );
});

t.test('equal strings get the same text', async (t) => {
  t.equal(
    compact('"\\u0041\\/\\u000A\\u0022\\u001F\\u00e9\\ud83d\\ude00"'),
    '"A/\\n\\"\\u001f\xc3\xa9\xf0\x9f\x98\x80"',
  );
});

t.test('a repeated name keeps its first position and its last value', async (t) => {
  t.equal(compact('{"a":1,"b":{"a":2,"a":3},"\\u0061":[4]}'), '{"a":[4],"b":{"a":3}}');
  const many = Array.from({ length: 5000 }, (_, i) => `"k${i}":0`);
  t.ok(compact(`{${many},"k7":1}`) === `{${many.with(7, '"k7":1')}}`);
});

t.test('nesting is limited, also in a text that would overflow the stack', async (t) => {
  t.equal(parseJson('[[],[[0]]]', 3, UNMETERED).depth, 3);
  t.throws(() => parseJson('[[[0]]]', 2, UNMETERED), /^LIMIT .* more than 2 deep/);
  t.throws(() => compact('['.repeat(1_000_000)), /^LIMIT/);
});

t.test('an error says what was expected, and where', async (t) => {
  t.throws(() => compact('[1 2]'), /expected ',' or '\]' at offset 3/);
  t.throws(() => compact('1e999'), /range of doubles/);
  t.throws(() => compact('"\\ud83d"'), /surrogate pair/);
  t.throws(() => compact('"\xed\xa0\x80"'), /UTF-8/);
  t.throws(() => compact('1\0'), /the end/);
});

/** Undefined: JavaScript refuses it. */
function parsedByV8(text: string): unknown {
  const bytes = Buffer.from(text, 'latin1');
  try {
    return isUtf8(bytes) ? JSON.parse(bytes.toString()) : undefined;
  } catch {
    return undefined;
  }
}

t.test(`damaged texts are judged and read as by JSON.parse (seed ${SEED})`, async (t) => {
  const random = new Prng(SEED, 1);
  const generator = new JsonGenerator(random);
  let accepted = 0;
  for (let i = 0; i < FUZZ_ROUNDS; i++) {
    const text = mutated(random, generator.value(3));
    const expected = parsedByV8(text);
    try {
      const result = compact(text);
      accepted++;
      if (
        expected === undefined ||
        !isDeepStrictEqual(parsedByV8(result), expected) ||
        compact(result) !== result
      )
        t.fail(`${text} became ${result}`);
    } catch (error) {
      if (!(error instanceof JsonError)) throw error;
      if (expected !== undefined && !/surrogate|range/.test(error.message))
        t.fail(`${text}: ${error.message}`);
    }
  }
  t.ok(accepted > FUZZ_ROUNDS / 10 && accepted < FUZZ_ROUNDS * 0.9, `${accepted} were valid`);
});
