import t from 'tap';
import {
  addMissedMoves,
  ancestryOf,
  endFeed,
  endOfId,
  forgetAncestry,
  idIn,
  idMark,
  inherit,
  isInFeed,
  limitOfId,
  missedMoves,
  relationOf,
  renewId,
  replicationId,
  settleMissedMoves,
} from '../../../src/commands/feed/ancestry.ts';
import { Keyspace } from '../../../src/keyspace/keyspace.ts';
import { Args } from '../../../src/resp/args.ts';

const [FIRST, SECOND, OTHER] = ['1', '2', '3'].map((digit) => replicationId(5, digit.repeat(40)));
const OLD = replicationId(4, '4'.repeat(40));

/** A feed that has had each of these ids for 10 bytes. */
function fed(ids: string[], level = 5): Keyspace {
  const keyspace = new Keyspace(1);
  keyspace.level = level;
  const feed = { id: ids[0], offset: 10 };
  keyspace.feed = feed;
  for (const id of ids.slice(1)) {
    renewId(keyspace, feed, id);
    feed.offset += 10;
  }
  return keyspace;
}

t.test('only a PING with the mark tells a new id', async (t) => {
  const [ping, mark] = idMark(FIRST);
  const commands = [
    [ping, mark],
    [ping, 'hello'],
    ['ECHO', mark],
    [ping, mark, 'more'],
  ];
  t.same(
    commands.map((words) => idIn(Args.of(words))),
    [FIRST, null, null, null],
  );
});

t.test(
  'an id reaches as far as the feed had it, but one from before level 5 to the end',
  async (t) => {
    const keyspace = fed([OLD, FIRST, SECOND]);
    const ids = [OLD, FIRST, SECOND, OTHER, 'of Redis'];
    t.same(
      ids.map((id) => endOfId(keyspace, id)),
      [10, 20, 30, null, null],
    );
    t.same(
      ids.map((id) => limitOfId(keyspace, id)),
      [30, 20, 30, null, null],
    );
    t.same(
      [20, 21].map((offset) => isInFeed(keyspace, { id: FIRST, offset })),
      [true, false],
    );
  },
);

t.test('a copy is behind only if the source has had all that it has', async (t) => {
  const keyspace = fed([FIRST, SECOND]);
  const relations = (id, ...offsets) =>
    offsets.map((offset) => relationOf(keyspace, { id, offset }));
  t.same(relations(SECOND, 20, 21), ['behind', 'ahead']);
  t.same(relations(FIRST, 10, 11, 99), ['behind', 'forked', 'forked']);
  t.same(relations(OTHER, 0), ['forked']);
  t.same(relations(OLD, 0), [undefined]);
});

t.test('an ended or inherited feed is known, but cannot be continued', async (t) => {
  const keyspace = fed([OLD, FIRST]);
  inherit(keyspace, [[OTHER, 5]]);
  t.same(ancestryOf(keyspace), [
    [FIRST, 20],
    [OTHER, 5],
  ]);
  endFeed(keyspace);
  endFeed(keyspace);
  t.same(
    [ancestryOf(keyspace), endOfId(keyspace, FIRST)],
    [
      [
        [FIRST, 20],
        [OTHER, 5],
      ],
      null,
    ],
  );
});

t.test('a missed move makes every earlier position forked when sharding ends', async (t) => {
  const keyspace = fed([FIRST]);
  const relation = () => relationOf(keyspace, { id: FIRST, offset: 1 });
  settleMissedMoves(keyspace);
  t.equal(relation(), 'behind');
  addMissedMoves(keyspace, [3, 7]);
  t.same(missedMoves(keyspace), [7, 3]);
  settleMissedMoves(keyspace);
  t.same([relation(), missedMoves(keyspace)], ['forked', []]);
});

t.test('below level 5 nothing is stored or forgotten', async (t) => {
  const keyspace = fed([FIRST, SECOND], 4);
  addMissedMoves(keyspace, [3]);
  forgetAncestry(keyspace);
  t.same([ancestryOf(keyspace), missedMoves(keyspace)], [[[SECOND, 20]], []]);
});
