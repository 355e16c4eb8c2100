import t, { type Test } from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { WEIGHT_UNIT } from '../../../src/keyspace/candidates.ts';
import { digest } from '../../../src/keyspace/digest.ts';
import { Keyspace } from '../../../src/keyspace/keyspace.ts';
import { DEFAULT_LIMITS } from '../../../src/keyspace/limits.ts';
import { dumpLength } from '../../../src/keyspace/rdb/dump.ts';
import { sampleChecksum } from '../../../src/keyspace/sample-checksum.ts';
import { copyInParts, isLarge } from '../../../src/keyspace/transfer/large-value.ts';
import { applyMovedKeys, MovedKeys } from '../../../src/keyspace/transfer/moved-keys.ts';
import { TYPES, typeOf } from '../../../src/keyspace/types/registry.ts';
import { Journal } from '../../../src/keyspace/undo/journal.ts';
import type { Value } from '../../../src/keyspace/value.ts';
import { keyBytes } from '../../../src/keyspace/weight.ts';
import { Args } from '../../../src/resp/args.ts';
import { parseCommand } from '../../../src/resp/command-parser.ts';
import { isError, type Reply } from '../../../src/resp/reply.ts';
import { FedDataset } from '../../commands/feed/fed-dataset.ts';
import { plain } from '../../commands/harness.ts';
import { Dataset, imported } from '../../redis-files/fixture.ts';
import { SEED } from '../../support/seed.ts';
import { Store } from '../store.ts';
import { contentOf, Move, valueIn } from '../transfer/move.ts';
import { SAMPLES, type Sample } from './samples.ts';

const ROUNDS = Number(process.env['ROUNDS'] ?? 1);
/** Enough for a move in patches. */
const LARGE = 8000;
/** Values in a cell, in one record, and in parts. */
const SIZES = [5, 120, 1500];

/** A value that is edited at random. */
class Subject {
  readonly move = new Move();
  readonly store: Store = this.move.source;
  readonly random: Prng;
  readonly size: number;
  readonly sample: Sample;

  constructor(sample: Sample, size: number, random: Prng) {
    this.sample = sample;
    this.size = size;
    this.random = random;
    for (const words of sample.create(size)) run(this.store, words);
  }

  get value(): Value {
    return valueIn(this.store, 'k') as Value;
  }

  get digest(): string {
    return digest(this.store.keyspace);
  }

  draw(): string[] {
    const edits = this.sample.edits(this.random.below(this.size));
    return edits[this.random.below(edits.length)].split(' ');
  }

  edit(count: number): void {
    for (let i = 0; i < count; i++) {
      this.move.advance();
      // A later write packs a small value into its cell.
      if (this.random.chance(0.3))
        for (const name of ['SADD', 'SREM']) run(this.store, [name, 'other', 'x']);
      run(this.store, this.draw());
    }
  }

  /** Returns the memory that the journal has taken. */
  editAndRollBack(count: number, ...last: readonly string[][]): number {
    this.move.advance();
    const journal = new Journal(this.store.keyspace);
    for (let i = 0; i < count; i++) run(this.store, this.draw());
    for (const words of last) run(this.store, words);
    journal.rollBack();
    return journal.bytes;
  }
}

function run(store: Store, words: readonly (string | Uint8Array)[]): Reply {
  const reply = store.run(words);
  if (isError(reply)) throw new Error(`${words[0]}: ${reply.text}`);
  return reply;
}

/** What nodes compare, and the memory that they count. */
function stateOf(keyspace: Keyspace): unknown[] {
  return [digest(keyspace), sampleChecksum(keyspace, 0), keyspace.bytes];
}

type Check = (t: Test, subject: Subject) => void;

const CHECKS: Readonly<Record<string, Check>> = {
  'a snapshot shows the moment at which it began'(t, subject) {
    const { store, random } = subject;
    for (let round = 0; round < 4; round++) {
      const before = stateOf(store.keyspace);
      const finish = store.beginSnapshot(random.below(5));
      subject.editAndRollBack(12);
      subject.edit(6);
      t.same(stateOf(finish()), before);
      if (round === 1) store.restart();
    }
  },

  'a rollback restores it'(t, subject) {
    for (const last of [[], [['RENAME', 'k', 'other']], [['DEL', 'k']]]) {
      const before = subject.digest;
      subject.editAndRollBack(15, ...last);
      t.equal(subject.digest, before);
      subject.edit(3);
    }
  },

  'it moves in patches while it changes'(t, subject) {
    const { move } = subject;
    for (let round = 0; round < 12; round++) {
      move.step('k', 8 * subject.size);
      if (round === 2) move.follower.restart();
      subject.editAndRollBack(8);
      subject.edit(2);
    }
    move.finish('k');
    t.same(
      [digest(move.target.keyspace), digest(move.follower.keyspace)],
      [subject.digest, subject.digest],
    );
  },

  'another group takes it whole or in patches, from its feature level on'(t, subject) {
    subject.edit(10);
    const { level } = typeOf(subject.value);
    const [whole, patched] = [new MovedKeys(), new MovedKeys()];
    whole.value(0, 'k', subject.value);
    const copy = copyInParts(subject.value);
    for (let patch = copy.next(1e6); patch !== null; patch = copy.next(1e6))
      patched.patch(0, 'k', patch);
    copy.close();
    for (const piece of [whole, patched]) {
      const { keyspace } = new Store();
      const takes = (at: number): boolean =>
        applyMovedKeys(
          Object.assign(keyspace, { level: at }),
          piece.bytes,
          DEFAULT_LIMITS,
          () => true,
        );
      t.same([piece.level, takes(level - 1), keyspace.size, takes(level)], [level, false, 0, true]);
      t.equal(digest(keyspace), subject.digest);
    }
  },

  'DUMP, RESTORE and an RDB file keep it'(t, subject) {
    subject.edit(10);
    const data = new Dataset();
    t.equal(
      data.call('RESTORE', 'k', '0', plain(run(subject.store, ['DUMP', 'k'])) as string),
      'OK',
    );
    t.same([data.digest, imported(data.rdb()).data.digest], [subject.digest, subject.digest]);
  },

  'a copy does not change with it'(t, subject) {
    const before = subject.digest;
    run(subject.store, ['COPY', 'k', 'copy']);
    subject.edit(10);
    run(subject.store, ['RENAME', 'copy', 'k']);
    t.equal(subject.digest, before);
  },

  'its memory is counted, and returned'(t, subject) {
    const empty = new Keyspace().bytes;
    subject.edit(10);
    const counted = subject.store.keyspace.bytes - empty;
    t.ok(Math.abs(counted - keyBytes('k', subject.value)) <= WEIGHT_UNIT);
    t.ok(counted > dumpLength(subject.value) / 2);
    run(subject.store, ['DEL', 'k']);
    t.equal(subject.store.keyspace.bytes, empty);
  },
};

/** Returns the value at a source, and at its replica. */
function replicated(subject: Subject): string[] {
  const source = new FedDataset();
  const replica = new Store();
  const args = new Args();
  for (const words of [
    ...subject.sample.create(subject.size),
    ...Array.from({ length: 30 }, () => subject.draw()),
  ]) {
    const bytes = source.effects(words);
    for (let at = 0; at < bytes.length; run(replica, args.strings()))
      at = parseCommand(bytes, at, bytes.length, args);
  }
  return [source, replica].map(({ keyspace }) => contentOf(keyspace.database(0).peek('k')));
}

function checkCostOfAnEdit(t: Test, subject: Subject): void {
  const { store, move, value } = subject;
  const most = dumpLength(value) / 3;
  t.ok(isLarge(value));
  store.restart();
  move.finish('k');
  subject.edit(1);
  t.ok(store.keyspace.changes.dirtyBytes < most, 'in the next snapshot');
  t.ok(move.finish('k') < most, 'in a move');
  t.ok(subject.editAndRollBack(1) < most, 'in a journal');
}

/** Without the running checksum, which changes with every write. */
function checkChecksum(t: Test, [subject, twin]: readonly Subject[]): void {
  const checksumOf = ({ store: { keyspace } }: Subject): number => {
    keyspace.checksum.value = 0;
    return sampleChecksum(keyspace, 0);
  };
  t.equal(checksumOf(subject), checksumOf(twin));
  for (let i = 0; i < 20; i++) {
    const [content, checksum] = [contentOf(subject.value), checksumOf(subject)];
    subject.edit(1);
    t.equal(checksumOf(subject) === checksum, contentOf(subject.value) === content);
  }
}

t.test('every type has a sample', async (t) => {
  t.same(Object.keys(SAMPLES).sort(), Object.keys(TYPES).sort());
});

for (const [name, sample] of Object.entries(SAMPLES)) {
  const random = new Prng(SEED, name.length);
  const subjectOf = (size: number): Subject => new Subject(sample, size, random);
  const test = (title: string, check: (t: Test) => unknown): void => {
    t.test(`${name}: ${title}`, async (t) => {
      for (let round = 0; round < ROUNDS; round++) check(t);
    });
  };
  for (const [title, check] of Object.entries(CHECKS)) {
    test(title, (t) => {
      for (const size of SIZES) check(t, subjectOf(size));
    });
  }
  test('TYPE names it, and SCAN finds it in any case', (t) => {
    const { store } = subjectOf(1);
    t.equal(plain(run(store, ['TYPE', 'k'])), name);
    t.same(plain(run(store, ['SCAN', '0', 'TYPE', name.toUpperCase()])), ['0', ['k']]);
  });
  test('the feed brings a replica to the same value', (t) => {
    for (const [source, replica] of [5, 120].map(subjectOf).map(replicated))
      t.ok(source === replica && source.startsWith(name));
  });
  test('the checksum follows its content', (t) => checkChecksum(t, [120, 120].map(subjectOf)));
  test('a small edit of a large value costs little', (t) => checkCostOfAnEdit(t, subjectOf(LARGE)));
}
