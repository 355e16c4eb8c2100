/** The merger on made-up feeds, which arrive in any pieces and are resumed at any cut. */
import t from 'tap';
import { ChangeReader } from '../../../src/admin/migrate/feed/changes.ts';
import { Prng } from '../../../src/base/prng.ts';
import {
  cursorText,
  FeedGap,
  parseCursor,
} from '../../../src/features/replication/cluster/cursor.ts';
import { Merger } from '../../../src/features/replication/cluster/merger.ts';
import { encodeCommand } from '../../../src/resp/command-encoder.ts';
import { SEED } from '../../support/seed.ts';
import { between, pick, shuffled } from '../swarm/random.ts';

const ROUNDS = Number(process.env['ROUNDS'] ?? 150);
const GROUPS = ['a', 'b', 'c'];
const KEYS = 6;
const START = {
  consumer: 'r',
  time: 0,
  places: GROUPS.map((group) => ({ group, id: group, offset: 0, defines: false, moved: [] })),
};

/** Each write is `HSET key version size`, where the size is that of its transaction. */
function history(random) {
  const feeds = Object.fromEntries(GROUPS.map((group) => [group, []]));
  const keys = Array.from({ length: KEYS }, (_, i) => ({
    name: `${i}`,
    group: GROUPS[i % 3],
    version: 0,
  }));
  const free = new Set(keys);
  const write = (key, size) => ['HSET', key.name, `${++key.version}`, `${size}`];
  const send = (group, mark, ...commands) =>
    feeds[group].push(['MULTI'], ['PING', JSON.stringify(mark)], ...commands, ['EXEC']);
  function* transaction(id, [home, ...others]) {
    for (const { group } of others) yield send(group, { kind: 'lock', id });
    send(
      home.group,
      { kind: 'decide', id, writers: others.map(({ group }) => group) },
      write(home, others.length + 1),
    );
    yield free.add(home);
    for (const key of others) {
      send(key.group, { kind: 'commit', id, home: homes.get(id) }, write(key, others.length + 1));
      yield free.add(key);
    }
  }
  function* move(id, [key]) {
    const target = pick(
      random,
      GROUPS.filter((group) => group !== key.group),
    );
    const slots = [{ first: 1, last: 1 }];
    yield send(key.group, { kind: 'release', id, target, slots }, ['DEL', key.name]);
    const isTaken = random.chance(0.8);
    if (isTaken) key.group = target;
    send(key.group, { kind: isTaken ? 'take' : 'return', id, slots }, write(key, 1));
    free.add(key);
  }
  const homes = new Map();
  const running = new Set();
  for (let id = 0; id < 150 || running.size > 0; id++) {
    const oneOfEach = new Map(shuffled(random, [...free]).map((key) => [key.group, key]));
    const some = [...oneOfEach.values()].slice(0, id < 150 ? between(random, 0, 3) : 0);
    if (some.length === 1 && random.chance(0.8))
      feeds[some[0].group].push(['PING', `${id * 100}`], write(some[0], 1));
    else if (some.length > 0) {
      for (const key of some) free.delete(key);
      homes.set(`${id}`, some[0].group);
      running.add((some.length === 1 ? move : transaction)(`${id}`, some));
    }
    for (const steps of running) if (random.chance(0.5) && steps.next().done) running.delete(steps);
  }
  const bytes = GROUPS.map((group) => [
    group,
    Buffer.concat(feeds[group].map((words) => encodeCommand(words))),
  ]);
  return { feeds: Object.fromEntries(bytes), versions: keys.map(({ version }) => version) };
}

function merged(random, feeds) {
  const out = [];
  let merger = new Merger(START);
  for (let round = 0; round < 1000; round++) {
    const behind = new Set();
    for (const feed of merger.feeds.values()) {
      const [bytes, end] = [feeds[feed.group], feed.received + between(random, 0, 900)];
      feed.push(bytes.subarray(feed.received, end), end >= bytes.length, 0);
      if (end < bytes.length) behind.add(feed);
    }
    if (!merger.isPlanned) merger.plan(1e6, behind);
    const cut = merger.cut();
    if (cut === null) continue;
    out.push(cut.bytes);
    if (cut.isCurrent) break;
    if (random.chance(0.2)) merger = new Merger(parseCursor(cursorText(cut.cursor)));
  }
  return Buffer.concat(out);
}

t.test(
  'each write comes once, in the order of its key, and with its whole transaction',
  async (t) => {
    for (let seed = SEED; seed < SEED + ROUNDS && t.passing(); seed++) {
      const random = new Prng(seed, 1);
      const { feeds, versions } = history(random);
      const seen = versions.map(() => 0);
      const changes = new ChangeReader({ id: '', offset: 0, db: 0 }).push(merged(random, feeds));
      const wrong = changes.flatMap(({ effects }) =>
        effects
          .map(({ args }) => args.strings())
          .filter(
            ([, key, version, size]) =>
              Number(version) !== ++seen[key] || Number(size) !== effects.length,
          ),
      );
      t.same([wrong, seen], [[], versions], `seed ${seed}`);
    }
  },
);

t.test('a damaged feed or cursor causes nothing worse than a gap', async (t) => {
  const errors = [];
  for (let seed = SEED; seed < SEED + ROUNDS; seed++) {
    const random = new Prng(seed, 2);
    const { feeds } = history(random);
    const cursor = Buffer.from(cursorText(START));
    for (const bytes of [feeds.a, cursor])
      bytes[between(random, 0, bytes.length - 1)] = between(random, 32, 126);
    try {
      parseCursor(cursor.toString());
      merged(random, feeds);
    } catch (error) {
      errors.push(error);
    }
  }
  t.ok(errors.length > 0);
  t.same(
    errors.filter((error) => !(error instanceof FeedGap)),
    [],
  );
});

t.test('a place keeps the oldest id that fits its offset and its moved parts', async (t) => {
  const [first, second] = ['ba15a1', 'ba15a2'];
  const write = encodeCommand(['SET', 'k', 'v']);
  const placeAfterElection = (moved, merges) => {
    const places = [{ group: 'a', id: first, offset: 0, defines: false, moved }];
    const feed = new Merger({ ...START, places }).feeds.get('a');
    feed.heardId(second, write.length);
    for (let i = 0; i < 2; i++) feed.push(write, true, 0);
    for (let i = 0; i < merges; i++) feed.pass(feed.blocks.first);
    return feed.place.id;
  };
  t.equal(placeAfterElection([], 1), first);
  t.equal(placeAfterElection([], 2), second);
  t.equal(placeAfterElection([2 * write.length], 1), second);
});
