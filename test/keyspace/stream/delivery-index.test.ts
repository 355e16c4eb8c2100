import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { Budget } from '../../../src/budget/budget.ts';
import { ConsumerGroup, UNKNOWN_READ } from '../../../src/keyspace/stream/group.ts';
import { MIN_ID } from '../../../src/keyspace/stream/id.ts';
import { IdTable } from '../../../src/keyspace/stream/id-table.ts';
import { Harness } from '../../commands/harness.ts';

t.test('the index agrees with a sorted list while a group grows and shrinks', async (t) => {
  const prng = new Prng(1, 6);
  const group = new ConsumerGroup('g', MIN_ID, UNKNOWN_READ);
  const consumer = group.addConsumer('c', 0);
  const model = new Map<number, number>();
  for (let round = 0; round < 90; round++) {
    for (let i = 0; i < 1000; i++) {
      const ms = prng.below(3000);
      const time = prng.chance(0.7) ? round : prng.below(round + 1);
      if (round % 45 < 15 && prng.chance(0.9)) {
        group.put({ ms, seq: 0 }, { consumer, time, count: 1 });
        model.set(ms, time);
      } else if (model.delete(ms)) group.acknowledge({ ms, seq: 0 });
    }
    const time = prng.below(round + 2);
    const idle = [...model]
      .filter(([, at]) => at <= time)
      .sort((a, b) => a[1] - b[1] || a[0] - b[0]);
    t.equal(group.deliveries().countUpTo(time), idle.length);
    t.equal(
      [...group.deliveries().idsUpTo(time)].map(({ ms }) => ms).join(),
      idle.map(([ms]) => ms).join(),
    );
  }
});

/** Entries 1 to 2000 are pending, the first half for consumer a. Every hundredth is idle. */
function crowded(): (line: string) => { reply: string[][]; steps: number } {
  const h = new Harness();
  const call = (line: string) => ({
    reply: h.call(...line.split(' ')) as string[][],
    steps: h.budget.spentSteps,
  });
  for (let i = 1; i <= 2000; i++) call(`XADD s ${i} f v`);
  call('XGROUP CREATE s g 0');
  for (const name of 'ab') call(`XREADGROUP GROUP g ${name} COUNT 1000 STREAMS s >`);
  for (let i = 100; i <= 2000; i += 100)
    call(`XCLAIM s g ${i > 1000 ? 'b' : 'a'} 0 ${i} IDLE ${5000 + i}`);
  return call;
}

t.test('CLAIM and XPENDING IDLE do not walk the pending entries', async (t) => {
  const call = crowded();
  call('XPENDING s g IDLE 1000 - + 1');
  const { walk } = IdTable.prototype;
  let visits = 0;
  t.capture(
    IdTable.prototype,
    'walk',
    function (this: IdTable, ...[visit, from]: Parameters<typeof walk>) {
      walk.call(this, (words, at) => ++visits > 0 && visit(words, at), from);
    },
  );
  t.match(
    call('XREADGROUP GROUP g w COUNT 2 CLAIM 1000 STREAMS s >').reply.join(),
    /2000-0.*1900-0/,
  );
  t.equal(call('XPENDING s g IDLE 1000 - + 100').reply.length, 18);
  t.equal(visits, 0);
});

t.test('XPENDING IDLE is charged for the entries that it skips', async (t) => {
  const call = crowded();
  const free = call('XPENDING s g - + 0').steps;
  for (const [range, found, passed] of [
    ['- + 99', 20, 2000],
    ['- + 2', 2, 200],
    ['100 300 9', 3, 202],
    ['150 160 9', 0, 12],
    ['950 + 99 b', 10, 1000],
    ['300 100 9', 0, 1],
  ] as const) {
    const { reply, steps } = call(`XPENDING s g IDLE 1000 ${range}`);
    const walked = new Budget();
    walked.find(passed);
    t.same([reply.length, steps - free], [found, walked.spentSteps], range);
  }
});
