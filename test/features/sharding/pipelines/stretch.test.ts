import t from 'tap';
import { EXEC_WRITE } from '../../../../src/commands/transactions/exec.ts';
import {
  firstStretch,
  MAX_BYTES,
  MAX_OPERATIONS,
} from '../../../../src/features/sharding/pipelines/stretch.ts';
import {
  HIDES_OUTAGES,
  MEASURE,
  NO_LOOP,
  NO_TOUCH,
  STANDALONE,
  TRACK,
} from '../../../../src/server/session/observation.ts';
import { slotOfKey } from '../../../../src/slots/key-slot.ts';
import { SlotView } from '../../../../src/slots/slot-view.ts';
import { TABLE } from '../../../server/proxy/commands.ts';
import { held, stateWith } from '../../../slots/fixture.ts';
import { newSession, queued, RANGES, READS, stretchOf, WRITES } from './fixture.ts';

/** What makes a command run in another way than the usual one. */
const DIFFERENCES = [
  { user: 'other' },
  { protocol: 3 },
  ...[TRACK, NO_LOOP, NO_TOUCH, STANDALONE, HIDES_OUTAGES].map((observation) => ({ observation })),
];

const lengthOf = (lines, session?) => stretchOf(queued(lines, session))?.commands.length ?? 0;

/** Whether a command joins the writes before it. If not, none behind it may. */
function joins(command, session?): boolean {
  const length = lengthOf([...WRITES, command, 'INCR a'], session);
  if (length !== WRITES.length && length !== WRITES.length + 2)
    throw new Error(`${length} commands`);
  return length > WRITES.length;
}

/** An EXEC of these commands. */
function exec(lines: string[], watches: string[] = []): string {
  const steps = lines.map((line) => `0 ${line.split(' ').length} ${line}`);
  return [EXEC_WRITE, watches.length, ...watches.map((key) => `0 0 ${key}`), ...steps].join(' ');
}

t.test(
  'a stretch must save two round trips, and a transaction across groups takes two',
  async (t) => {
    t.same(
      [READS, READS.slice(1), WRITES, WRITES.slice(1)].map((lines) => lengthOf(lines)),
      [3, 0, 4, 0],
    );
    t.equal(lengthOf(['GET c', 'INCR c', 'GET g', 'INCR g']), 4, 'in one group it takes one');
  },
);

t.test('singly, a command waits at a change of group, and a write behind a read', async (t) => {
  const tripsOf = (...lines) => stretchOf(queued([...WRITES, ...lines])).roundTrips - WRITES.length;
  t.equal(tripsOf('INCR a', 'INCR a', 'GET a', 'GET a'), 0);
  t.equal(tripsOf('GET a', 'INCR a', 'INCR a'), 1);
  t.equal(tripsOf('GET a', 'INCR b', 'INCR b'), 1);
  t.equal(tripsOf('MGET c g', 'GET c'), 2, 'a read of several slots goes by the coordinator');
  t.equal(tripsOf('MGET c g', 'MGET c g'), 2, 'and waits for the read before it');
  t.same([tripsOf('MGET a b', 'MGET a b'), tripsOf('MSET a 1 b 1')], [2, 2]);
});

t.test('a stretch knows its slots and groups, and writes if any command does', async (t) => {
  const stretch = stretchOf(queued(['GET a', 'MSET c 1 g 1', 'PUBLISH a 1', 'GET a']));
  const [a, c, g] = [...'acg'].map(slotOfKey);
  t.same(
    [stretch.slots, [...stretch.groups], stretch.isWrite],
    [[a, c, g, -1, a], ['a', 'c', 'b'], true],
  );
  t.notOk(stretchOf(queued(READS)).isWrite);
});

t.test('slot 0 belongs to its holder, like any other', async (t) => {
  const ranges = [held('c', 0, 0), ...RANGES.with(0, held('b', 1, 5460))];
  const context = {
    table: TABLE,
    view: new SlotView(stateWith({ ranges })),
    isReachable: () => true,
  };
  const { waiting } = queued(['GET a', ['GET zero', { slot: 0 }], 'GET a']);
  t.same([...firstStretch(context, waiting).groups], ['a', 'c']);
});

t.test('a stretch ends where the user, the protocol or a mode changes', async (t) => {
  for (const fields of DIFFERENCES) t.notOk(joins(['INCR a', fields]), JSON.stringify(fields));
  t.ok(joins(['INCR a', { observation: MEASURE }]));
});

t.test('stretches share a key only if one client could stand for both', async (t) => {
  const keyOf = (fields, lines = WRITES, session?) =>
    stretchOf(
      queued(
        lines.map((line) => [line, fields]),
        session,
      ),
    ).key;
  t.equal(keyOf({}), keyOf({ observation: MEASURE }, WRITES.toReversed()));
  const keys = [
    ...[{}, ...DIFFERENCES].map((fields) => keyOf(fields)),
    keyOf({}, READS),
    keyOf({}, ['INCR a', 'INCR b', 'INCR a', 'INCR b']),
    ...[1, 2].map(() => keyOf({}, WRITES, newSession({ tracking: {} }))),
  ];
  t.equal(new Set(keys).size, keys.length);
});

t.test('a command of a failed batch ends the stretch', async (t) => {
  const queue = queued([...WRITES, 'INCR a', 'INCR a']);
  queue.waiting[4].goesSingly = true;
  t.equal(stretchOf(queue).commands.length, 4);
});

t.test('a stretch ends at a slot without a group, or a group without a link', async (t) => {
  t.notOk(joins('INCR x'));
  t.notOk(joins('MGET a x'));
  const asked: string[] = [];
  const isReachable = (group) => {
    asked.push(group);
    return group !== 'c';
  };
  const { commands } = stretchOf(
    queued(['GET a', 'GET b', 'GET a', 'GET c', 'GET a']),
    isReachable,
  );
  t.same([commands.length, asked], [3, ['a', 'b', 'c']]);
});

t.test('a stretch has at most so many operations and bytes', async (t) => {
  const reading = (count) => `MGET${' a'.repeat(count)}`;
  const room = MAX_OPERATIONS - WRITES.length;
  t.same(
    [room, room + 1].map((count) => lengthOf([...WRITES, reading(count)])),
    [5, 4],
  );
  const { bytes } = stretchOf(queued(WRITES));
  const lengths = [0, 1].map((excess) => {
    const queue = queued([...WRITES, 'GET a']);
    const last = queue.waiting.at(-1);
    last.body = Buffer.concat([last.body], MAX_BYTES - bytes + excess);
    return stretchOf(queue).commands.length;
  });
  t.same(lengths, [5, 4]);
});

t.test('a command joins if it is repeatable, and needs no values of other slots', async (t) => {
  const joining = [
    'XADD a * f v',
    'TTL a',
    'PUBLISH a 1',
    'MSET a 1 b 1',
    'RENAME {a}1 {a}2',
    'SORT a',
  ];
  t.same(
    joining.filter((line) => !joins(line)),
    [],
  );
  const others = [
    'SPOP a',
    'BLPOP a 0',
    'EVAL script 1 a',
    'FT.SEARCH a *',
    'OBJECT FREQ a',
    'SPUBLISH a 1',
    'RENAME a b',
    'SORT a BY w*',
    'DBSIZE',
    'PING',
    'LMPOP 9 a LEFT',
  ];
  t.same(
    others.filter((line) => joins(line)),
    [],
  );
  t.notOk(joins(['INCR a', { receiver: {} }]), "nor does one of this node's own");
});

t.test('an EXEC joins if all its commands could, and it watches nothing', async (t) => {
  t.ok(joins(exec(['INCR a', 'INCR b'])));
  const others = [
    exec(['INCR a'], ['a']),
    exec(['INCR a', 'SPOP a']),
    exec(['INCR a', 'DBSIZE']),
    exec([]),
  ];
  t.same(
    others.filter((line) => joins(line)),
    [],
  );
});

t.test('the main port joins only commands of one slot', async (t) => {
  const onMainPort = (line) => joins(line, newSession({ mode: { crossesGroups: true } }));
  t.same(['MGET {a}1 {a}2', 'MGET c g'].map(onMainPort), [true, false]);
});

t.test(
  'the slot of a key is computed again if it is unknown, or the rules have changed',
  async (t) => {
    const slotWith = (fields) => stretchOf(queued([...WRITES, ['INCR a', fields]])).slots[4];
    t.same([{ slot: -1 }, { slot: 5, rulesVersion: 1 }].map(slotWith), [
      slotOfKey('a'),
      slotOfKey('a'),
    ]);
  },
);

t.test('a command with one key and wrong arguments joins as its error', async (t) => {
  t.match(stretchOf(queued([...WRITES, 'INCRBY a x'])).operations[4], { text: /not an integer/ });
});
