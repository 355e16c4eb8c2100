import t from 'tap';
import { FAILED, found, operation, UNKNOWN } from './invented.ts';
import { checkQueues, type QueueAction } from './queues.ts';

const push = (value: string): QueueAction => ({ kind: 'push', value });
const pop = (value: string | null, gone: number | null = null): QueueAction => {
  return { kind: 'pop', value, gone };
};

t.test('every element comes out once', async (t) => {
  const a = operation(push('a'), 0);
  t.same(found(checkQueues, a, operation(pop('a'), 5)), []);
  t.same(found(checkQueues, a), ['lost']);
  t.same(found(checkQueues, a, operation(pop('a'), 5), operation(pop('a'), 7)), ['doubled']);
  t.same(found(checkQueues, operation(push('a'), 0, FAILED), operation(pop('a'), 5)), [
    'unexpected',
  ]);
  t.same(found(checkQueues, operation(push('a'), 0, UNKNOWN)), []);
});

t.test('a client that is lost takes one element with it, if it was there', async (t) => {
  const late = operation(push('a'), 60_000);
  t.same(found(checkQueues, operation(push('a'), 0), operation(pop(null, 5), 1, UNKNOWN)), []);
  t.same(found(checkQueues, late, operation(pop(null, 5), 1, UNKNOWN)), ['lost']);
  const both = [operation(push('a'), 0), operation(push('b'), 1)];
  t.same(found(checkQueues, ...both, operation(pop(null, 5), 1, UNKNOWN)), ['lost']);
});

t.test(
  'after a clean close only a round trip is excused, unless a fault delays the news',
  async (t) => {
    const lost = (pushedAt: number, ...faults: string[]) => {
      const history = [operation(pop(null, 5), 1, UNKNOWN), operation(push('a'), pushedAt)];
      return checkQueues(
        history,
        faults.map((name) => ({ name, start: 0, end: 100 })),
      ).length;
    };
    t.same([lost(200), lost(300), lost(300, 'clients')], [0, 1, 1]);
    t.same([lost(3000, 'pause-leader'), lost(5000, 'pause-leader')], [0, 1]);
  },
);

t.test('what nobody popped is not lost, as far as is known', async (t) => {
  const pushes = [operation(push('a'), 0), operation(push('b'), 2)];
  const rest = (...values: string[]) => operation<QueueAction>({ kind: 'rest', values }, 9);
  t.same(found(checkQueues, ...pushes, rest('a', 'b')), []);
  t.same(found(checkQueues, ...pushes, rest('a')), ['lost']);
  t.same(found(checkQueues, ...pushes, operation(pop('a'), 5), rest('a', 'b')), ['doubled']);
  const unread = operation<QueueAction>({ kind: 'rest', values: null }, 9, FAILED);
  t.same(found(checkQueues, ...pushes, unread), []);
});
