import t from 'tap';
import { fail } from '../../../src/base/assert.ts';
import { Prng } from '../../../src/base/prng.ts';
import { digest } from '../../../src/keyspace/digest.ts';
import type { Keyspace } from '../../../src/keyspace/keyspace.ts';
import { SetValue } from '../../../src/keyspace/set/value.ts';
import type { Stream } from '../../../src/keyspace/stream/stream.ts';
import { copyInParts, isLarge } from '../../../src/keyspace/transfer/large-value.ts';
import { MAX_CHANGES } from '../../../src/keyspace/transfer/patch.ts';
import { Journal } from '../../../src/keyspace/undo/journal.ts';
import { SEED } from '../../support/seed.ts';
import { Store } from '../store.ts';
import { commandsOf, KINDS } from './commands.ts';
import { apply, contentOf, Move, valueIn } from './move.ts';

const ROUNDS = Number(process.env['ROUNDS'] ?? 2);
const PATCH_SIZES: readonly number[] = [1, 300, 2000, 8000, 50_000];

function keysOf({ source, target }: Move): string[] {
  const keys = new Set<string>();
  for (const store of [source, target])
    store.keyspace.database(0).forEachName((key) => keys.add(key));
  return [...keys];
}

function differenceAtEnd(move: Move): string | undefined {
  for (const key of keysOf(move)) {
    move.finish(key);
    if (!move.isEqual(key)) return `${key} differs`;
    if (move.backlog(key) !== 0) return `${key} has a backlog of ${move.backlog(key)}`;
  }
  const [restarted, steady] = [move.target.keyspace, move.follower.keyspace];
  if (digest(restarted) !== digest(steady)) return 'the nodes of the target differ';
  if (restarted.checksum.value !== steady.checksum.value) return 'their checksums differ';
  return restarted.bytes === steady.bytes ? undefined : 'their weights differ';
}

/** Runs commands between patches, while the target writes snapshots and restarts from them. */
function firstProblem(kind: number, random: Prng): string | undefined {
  const move = new Move();
  const commands = commandsOf(kind, random, 300);
  const maxBytes = PATCH_SIZES[random.below(PATCH_SIZES.length)] ?? 0;
  let snapshot: { readonly load: () => Keyspace; readonly digest: string } | undefined;
  for (let i = 0; i < commands.length; ) {
    move.advance();
    const journal = random.chance(0.1) ? new Journal(move.source.keyspace) : undefined;
    const entry = commands.slice(i, i + 1 + random.below(4));
    for (const words of entry) move.source.run(words);
    i += entry.length;
    if (random.chance(0.4)) journal?.rollBack();
    else journal?.commit();
    for (const key of keysOf(move)) {
      for (let left = random.below(4); left > 0; left--) {
        if (move.step(key, maxBytes) === 0 && !move.isEqual(key)) return `${key} differs at ${i}`;
      }
    }
    const difference = random.chance(0.05) ? differenceAtEnd(move) : undefined;
    if (difference !== undefined) return `${difference} at ${i}`;
    if (!random.chance(0.15)) continue;
    if (snapshot !== undefined) {
      if (digest(snapshot.load()) !== snapshot.digest) return `a snapshot differs at ${i}`;
      snapshot = undefined;
    } else if (random.chance(0.5)) {
      move.target.restart();
    } else {
      snapshot = {
        digest: digest(move.target.keyspace),
        load: move.target.beginSnapshot(random.below(4)),
      };
    }
  }
  return differenceAtEnd(move);
}

t.test('after the last patch the target has the value, whatever happened in between', (t) => {
  for (let seed = SEED; seed < SEED + ROUNDS; seed++) {
    for (let kind = 0; kind < KINDS; kind++) {
      t.equal(firstProblem(kind, new Prng(seed, kind)), undefined, `seed ${seed}, kind ${kind}`);
    }
  }
  t.end();
});

const COUNT = 10_000;
const FILLER = 'x'.repeat(40);

function filled(fill: string, count = COUNT): Move {
  const move = new Move();
  for (let i = 1; i <= count; i++) move.source.run(fill.replaceAll('#', String(i)).split(' '));
  return move;
}

const FILLS: Readonly<Record<string, string>> = {
  list: `RPUSH k ${FILLER}#`,
  hash: `HSET k f# ${FILLER}`,
  set: `SADD k ${FILLER}#`,
  'sorted set': `ZADD k # ${FILLER}#`,
  stream: `XADD k 1-# f ${FILLER}`,
  string: `APPEND k ${FILLER}`,
};

const CHANGES: Readonly<Record<string, readonly string[]>> = {
  list: [
    ...['LPUSH k a', 'RPUSH k b', 'RPOP k 900', 'LTRIM k 900 -1', 'LSET k 4000 c'],
    ...[`LREM k 0 ${FILLER}5000`, `LINSERT k AFTER ${FILLER}6000 d`],
  ],
  hash: ['HSET k f5 a', 'HSET k new b', 'HDEL k f6', 'HEXPIRE k 100 FIELDS 1 f7'],
  set: ['SADD k a', 'SPOP k 3', `SREM k ${FILLER}5`],
  'sorted set': ['ZADD k 1 a', 'ZPOPMIN k 3', `ZINCRBY k 0.5 ${FILLER}50`],
  stream: [
    ...['XADD k MAXLEN 9000 * f a', 'XDEL k 1-5000', 'XACK k g 1-7000', 'XCLAIM k g d 0 1-8000'],
    ...['XREADGROUP GROUP g c STREAMS k >', 'XGROUP CREATE k h $', 'XGROUP DELCONSUMER k g d'],
    'XADD k 18446744073709551615-18446744073709551615 f a',
    'XREADGROUP GROUP g c STREAMS k >',
    'XACK k g 18446744073709551615-18446744073709551615',
  ],
  string: ['APPEND k a', 'SETBIT k 9 0', 'SETRANGE k 200000 abc'],
};

for (const [type, fill] of Object.entries(FILLS)) {
  t.test(`a large ${type} goes in short patches, and after that only what changes`, (t) => {
    const move = filled(fill);
    if (type === 'stream') {
      move.source.run(['XGROUP', 'CREATE', 'k', 'g', '0']);
      move.source.run(['XREADGROUP', 'GROUP', 'g', 'c', 'STREAMS', 'k', '>']);
    }
    t.ok(isLarge(valueIn(move.source, 'k') ?? ''));
    t.notOk(isLarge(valueIn(filled(fill, 500).source, 'k') ?? ''));
    let longest = move.step('k', 16_384);
    t.ok(move.backlog('k') > 300_000);
    while (move.backlog('k') > 0) longest = Math.max(longest, move.step('k', 16_384));
    t.ok(longest <= 16_384, `${longest} bytes`);
    t.equal(move.step('k', 16_384), 0);
    for (const command of CHANGES[type] ?? []) {
      move.source.run(command.split(' '));
      t.ok(move.backlog('k') > 0 && move.backlog('k') < 10_000, `${command}: ${move.backlog('k')}`);
      const bytes = move.finish('k');
      t.ok(bytes > 0 && bytes < 400, `${command}: ${bytes} bytes`);
    }
    t.ok(move.isEqual('k'));
    t.equal(move.passes, 1);
    t.end();
  });

  t.test(`a damaged patch of a ${type} leaves a dataset that can be saved and loaded`, (t) => {
    const random = new Prng(SEED, 7);
    const patches = patchesOf(type, fill);
    let refused = 0;
    for (let round = 0; round < 60; round++) {
      const target = new Store();
      const damaged = random.below(patches.length);
      for (const [i, patch] of patches.entries()) {
        if (!apply(target, 'k', i === damaged ? damage(patch, random) : patch)) refused++;
      }
      t.equal(digest(target.beginSnapshot(0)()), digest(target.keyspace));
    }
    t.ok(refused > 0);
    t.end();
  });
}

function patchesOf(type: string, fill: string): Buffer[] {
  const { source } = filled(fill, 200);
  const copy = copyInParts(valueIn(source, 'k') ?? '');
  const patches: Buffer[] = [];
  const more = [
    'XGROUP CREATE k g 0',
    'XDEL k 1-5 1-6',
    'XTRIM k MINID 1-120',
    'LSET k 9 a',
    'LPOP k',
  ];
  for (const command of ['PING', ...more, ...(CHANGES[type] ?? [])]) {
    source.run(command.split(' '));
    for (let patch = copy.next(8000); patch !== null; patch = copy.next(8000)) patches.push(patch);
  }
  return patches;
}

function damage(patch: Buffer, random: Prng): Buffer {
  const at = random.below(random.chance(0.5) ? Math.min(30, patch.length) : patch.length);
  if (random.chance(0.3)) return patch.subarray(0, at);
  const damaged = Buffer.from(patch);
  damaged[at] = random.below(random.chance(0.5) ? 12 : 256);
  return damaged;
}

t.test('a patch that does not fit is refused, and the key keeps its value', (t) => {
  const store = new Store();
  store.run(['RPUSH', 'k', 'a']);
  const before = contentOf(valueIn(store, 'k'));
  for (const hex of [
    '',
    '03',
    '0900',
    '0302',
    '0301020561',
    '0500020201',
    '0300060100',
    '0300030101',
  ]) {
    t.equal(apply(store, 'k', Buffer.from(hex, 'hex')), false, hex);
  }
  t.equal(apply(store, 'missing', Buffer.from('0700', 'hex')), false);
  t.equal(contentOf(valueIn(store, 'k')), before);
  t.end();
});

t.test('the patches of FORMAT.md keep their meaning', (t) => {
  const store = new Store();
  store.run(['SET', 'k', 'old']);
  for (const hex of ['0301020161020162', '0300030100010163'])
    t.ok(apply(store, 'k', Buffer.from(hex, 'hex')));
  t.same(store.run(['LRANGE', 'k', '0', '-1']), ['c', 'b']);
  t.end();
});

t.test('fields may expire at the target first, even all that it has', (t) => {
  const move = filled('HSETEX k PX 50 FIELDS 1 f# v', 600);
  move.step('k', 4000);
  for (let i = 0; i < 10; i++) for (const store of [move.target, move.follower]) store.advance();
  t.equal(valueIn(move.target, 'k'), undefined);
  move.source.run(['HPERSIST', 'k', 'FIELDS', '2', 'f1', 'f599']);
  move.finish('k');
  t.same(move.target.run(['HLEN', 'k']), 2);
  for (let i = 0; i < 10; i++) move.source.advance();
  t.ok(move.isEqual('k'));
  t.end();
});

t.test('of a hash with a few long values, only the changed field is sent again', (t) => {
  const move = filled(`HSET k f# ${'x'.repeat(100_000)}`, 10);
  t.ok(move.step('k', 65_536) < 101_000);
  move.finish('k');
  move.source.run(['HINCRBY', 'k', 'counter', '1']);
  t.ok(move.finish('k') < 100);
  t.ok(move.isEqual('k'));
  t.end();
});

t.test('a stream node of any size goes in parts', (t) => {
  const move = new Move();
  move.source.keyspace.streamLimits = { entries: 0, bytes: 0 };
  for (let i = 1; i < 3000; i++) move.source.run(['XADD', 'k', `1-${i}`, 'f', FILLER]);
  t.ok(move.step('k', 4096) <= 4096);
  move.source.run(['XDEL', 'k', '1-2', '1-2000']);
  move.finish('k', 4096);
  move.source.run(['XADD', 'k', 'MAXLEN', '2000', '*', 'f', 'v']);
  t.ok(move.finish('k') < 4000);
  t.ok(move.isEqual('k'));
  t.end();
});

t.test('with too many unsent changes the copy of a list starts over', (t) => {
  const move = filled(FILLS['list'] ?? '', 500);
  move.finish('k');
  for (let i = 0; i <= MAX_CHANGES; i++) move.source.run(['LSET', 'k', '1', String(i)]);
  t.ok(move.finish('k') < 30_000);
  t.equal(move.passes, 2);
  t.ok(move.isEqual('k'));
  t.end();
});

t.test('with too many unsent changes the copy of a set starts over', (t) => {
  const move = new Move();
  const set = new SetValue(move.source.keyspace.database(0).hash, 'hashtable');
  for (let i = 0; i < MAX_CHANGES + 10; i++) set.add(String(i));
  move.source.keyspace.database(0).set('k', set);
  move.finish('k');
  while (set.size > 5) set.take(0);
  t.ok(move.finish('k') < 100);
  t.equal(move.passes, 2);
  t.ok(move.isEqual('k'));
  t.end();
});

t.test('with too many unsent acknowledgements the copy of a stream starts over', (t) => {
  const move = filled('XGROUP CREATE k g 0 MKSTREAM', 1);
  const [group = fail('a group')] = (valueIn(move.source, 'k') as Stream).groups;
  const pending = { consumer: group.addConsumer('c', 0), time: 1, count: 1 };
  for (let seq = 0; seq < MAX_CHANGES + 10; seq++) group.put({ ms: 1, seq }, pending);
  move.finish('k');
  move.source.run(['XGROUP', 'DELCONSUMER', 'k', 'g', 'c']);
  t.ok(move.finish('k') < 100);
  t.equal(move.passes, 2);
  t.ok(move.isEqual('k'));
  t.end();
});

t.test('members that go, come back and go again during the first pass are not left behind', (t) => {
  const move = new Move();
  const many = MAX_CHANGES / 8;
  const set = new SetValue(move.source.keyspace.database(0).hash, 'hashtable');
  for (let i = 0; i < 3 * many; i++) set.add(String(i));
  move.source.keyspace.database(0).set('k', set);
  move.step('k', 110 * many);
  for (let i = 0; i < many; i++) set.remove(String(i));
  for (let i = 0; i < many; i++) set.add(String(i));
  move.step('k', 10_000);
  for (let i = 0; i < many; i++) set.remove(String(i));
  move.finish('k');
  t.equal(move.passes, 1);
  t.ok(move.isEqual('k'));
  t.end();
});

t.test('a stream that loses its last node goes on from the one before', (t) => {
  const move = filled('XADD k 1-# f v', 201);
  move.finish('k');
  move.source.run(['XDEL', 'k', '1-201', '1-150']);
  move.source.run(['XADD', 'k', '*', 'f', 'v']);
  t.ok(move.finish('k') < 100);
  t.ok(move.isEqual('k'));
  t.end();
});

t.test('closing a copy does not detach a later one of the same value', (t) => {
  for (const fill of Object.values(FILLS)) {
    const value = valueIn(filled(fill, 600).source, 'k') ?? '';
    const [first, second] = [copyInParts(value), copyInParts(value)];
    first.next(Number.POSITIVE_INFINITY);
    second.next(Number.POSITIVE_INFINITY);
    first.close();
    t.equal(second.next(1000), null, fill);
  }
  t.end();
});
