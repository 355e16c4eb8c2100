import t from 'tap';
import { awaitsOutcome, queueOf, reportOverdue } from '../../../src/server/proxy/client-queue.ts';
import { proxied } from './commands.ts';

function client(...lines: string[]) {
  const session = {};
  return { queue: queueOf(session), commands: lines.map((line) => proxied(session, line)) };
}

t.test(
  'writes, messages and blocking reads have an effect, and only the last block a queue',
  async (t) => {
    const { queue, commands } = client(
      'XREAD BLOCK 0 STREAMS a $',
      'SET a 1',
      'PUBLISH a 1',
      'GET a',
    );
    t.same(
      commands.map(({ isWrite }) => isWrite),
      [true, true, true, false],
    );
    t.equal(queue.blocked, commands[0]);
  },
);

t.test("commands wait in their client's order, in whichever order they return", async (t) => {
  const { queue, commands } = client('GET a', 'GET b', 'GET c', 'GET d');
  t.ok(queue.isIdle);
  for (const i of [2, 0, 3, 1]) queue.wait(commands[i]);
  t.same(
    [queue.waiting.map((command) => commands.indexOf(command)), queue.isIdle],
    [[0, 1, 2, 3], false],
  );
});

t.test('commands go to one destination at a time, and none follows a refused one', async (t) => {
  const { queue, commands } = client('SET a 1', 'SET a 2');
  const [one, other] = [{}, {}];
  const open = () => [one, other].map((destination) => queue.maySendTo(destination));
  for (const command of commands) queue.noteSent(command, one);
  t.same([open(), queue.attempt, queue.isIdle], [[true, false], 1, false]);
  queue.isRefused = true;
  queue.settle(commands[0]);
  t.same(open(), [false, false]);
  queue.settle(commands[1]);
  t.same(open(), [true, true]);
  queue.noteSent(commands[0], other);
  t.same([open(), queue.attempt, queue.destinations.size], [[false, true], 2, 2]);
});

t.test('the sent reads are known until they and those before them are settled', async (t) => {
  const { queue, commands } = client('GET a', 'GET b', 'SET a 1', 'PUBLISH a 1');
  const destination = {};
  // As after a lost leadership, when the message has had no effect yet.
  commands[3].isWrite = false;
  for (const command of commands) queue.noteSent(command, destination);
  queue.settle(commands[1]);
  t.equal(queue.reads.length, 2);
  queue.settle(commands[0]);
  t.equal(queue.reads.length, 0);
});

t.test('an overdue pop closes its client, or is reported to whoever runs it for one', async (t) => {
  const effects = (isPatient, hasReceiver, gone = false) => {
    const done: string[] = [];
    const receiver = hasReceiver ? { onOverdue: () => done.push('reported') } : null;
    const pending = {
      isPatient,
      receiver,
      session: { gone, transport: { close: () => done.push('closed') } },
    };
    reportOverdue(pending);
    return [awaitsOutcome(pending), ...done];
  };
  t.same(effects(true, false), [true, 'closed']);
  t.same(effects(true, false, true), [true]);
  t.same(effects(false, true), [true, 'reported']);
  t.same(effects(false, false), [false]);
});

t.test('a new command is for its own session, and its times begin now', async (t) => {
  const session = {};
  const { client, sentAt, waitsSince } = proxied(session, 'GET a');
  t.same([client === session, sentAt, waitsSince], [true, 0, 0]);
});
