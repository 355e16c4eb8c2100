import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { ByteReader } from '../../../src/keyspace/snapshot/byte-reader.ts';
import { ByteWriter } from '../../../src/keyspace/snapshot/byte-writer.ts';
import { RawString } from '../../../src/keyspace/string/raw-string.ts';
import { KeyEntries, MAX_CELL_CHARS } from '../../../src/keyspace/tables/key-entries.ts';
import { KeyHash } from '../../../src/keyspace/tables/key-hash.ts';
import type { Value } from '../../../src/keyspace/value.ts';

type Model = [string, Value][];

function anyBytes(random: Prng, length: number): string {
  return String.fromCharCode(...Array.from({ length }, () => random.below(256)));
}

function anyText(random: Prng): string {
  return anyBytes(
    random,
    random.chance(0.9) ? random.below(40) : MAX_CELL_CHARS - 1 + random.below(3),
  );
}

function anyValue(random: Prng): Value {
  return [0, 7, 2n ** 60n, RawString.ofBytes(Buffer.alloc(1))][random.below(10)] ?? anyText(random);
}

/** Makes the same change in both. */
function change(entries: KeyEntries, model: Model, random: Prng, growth: number): void {
  const id = random.below(Math.max(1, model.length));
  const entry = model[id];
  if (entry === undefined || random.chance(growth)) {
    const added: Model[number] = [anyText(random), anyValue(random)];
    model[entries.add(...added)] = added;
  } else if (random.chance(0.5)) {
    entry[1] = anyValue(random);
    entries.setValue(id, entry[1]);
  } else {
    entries.remove(id);
    model[id] = model.at(-1) ?? entry;
    model.pop();
  }
}

t.test('entries hold what an array holds, in cells or not', async (t) => {
  const entries = new KeyEntries();
  const model: Model = [];
  const random = new Prng(3, 4);
  for (const growth of [0.3, 0.9, 0.2, 0.1, 0.1, 0.5]) {
    for (let i = 0; i < 22_000; i++) change(entries, model, random, growth);
    t.equal(entries.count, model.length);
    t.ok(model.every(([key, value], id) => entries.key(id) === key && entries.value(id) === value));
    t.ok(model.every(([key], id) => entries.hasKey(id, key)));
  }
});

t.test('a name is not taken for one that is nearly the same', async (t) => {
  const entries = new KeyEntries();
  for (const key of ['abc', 'abc'.padStart(MAX_CELL_CHARS + 1, 'a')]) {
    const id = entries.add(key, 'd');
    const others = ['', `${key}d`, key.slice(0, -1), key.replace('c', 'x'), key.replace('a', 'x')];
    t.notOk(others.some((other) => entries.hasKey(id, other)));
  }
});

t.test('names and texts go through a snapshot as bytes, and keep their hash', async (t) => {
  const [saved, loaded] = [new KeyEntries(), new KeyEntries()];
  const random = new Prng(5, 6);
  const hash = new KeyHash({ high: 7, low: 8 });
  const writer = new ByteWriter();
  for (let length = 0; length <= MAX_CELL_CHARS; length++) {
    const id = saved.add(anyBytes(random, length), anyBytes(random, MAX_CELL_CHARS - length));
    saved.writeKey(id, writer);
    saved.writeText(id, writer);
  }
  const reader = new ByteReader(writer.view());
  const wrong: number[] = [];
  while (reader.remaining > 0) {
    const name = reader.span();
    const id = loaded.addText(name, reader.span());
    if (loaded.key(id) !== saved.key(id) || loaded.value(id) !== saved.value(id)) wrong.push(id);
    if (hash.ofBytes(name.block.bytes, name.start, name.length) !== hash.of(saved.key(id)))
      wrong.push(id);
  }
  t.equal(loaded.count, saved.count);
  t.same(wrong, []);
});

t.test('a key that was just hashed is told from one that differs in any one char', (t) => {
  const hash = new KeyHash({ high: 1, low: 2 });
  const entries = new KeyEntries(hash);
  for (const length of [0, 1, 3, 4, 7, 16, 255, 256, 257, 261, 512, 513]) {
    const key = '\xfe'.repeat(length);
    const id = entries.add(key, 'value');
    const others = [...key].map((_, i) => `${key.slice(0, i)}~${key.slice(i + 1)}`);
    const matches = [...others, key, `${key}v`].filter((other) => {
      hash.of(other);
      return entries.hasHashedKey(id, other);
    });
    t.same(matches, [key], `${length} chars`);
  }
  t.end();
});
