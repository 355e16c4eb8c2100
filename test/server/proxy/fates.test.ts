import t from 'tap';
import { SequenceMap } from '../../../src/base/sequence-map.ts';
import { Fates } from '../../../src/server/proxy/fates.ts';
import { proxied } from './commands.ts';

/** One client has sent these commands, numbered from 0. The key `moved` is not here any more. */
function sent(...lines: string[]) {
  const [session, link] = [{}, {}];
  const unanswered = new SequenceMap();
  const commands = lines.map((line, i) => {
    const command = proxied(session, line, { isTraced: !line.startsWith('GET') });
    command.queue.noteSent(command, link);
    unanswered.set(i, command);
    return command;
  });
  const readHere = ({ line }) => (line === 'GET moved' ? undefined : 'before');
  const fates = new Fates(unanswered, readHere, {
    applying: (write) => Object.assign(write, { isObserved: true }),
  });
  return { fates, commands, known: () => commands.map(({ fate, reply }) => reply ?? fate) };
}

t.test('the open reads before a write are run just before it, and no others', async (t) => {
  const { fates, commands, known } = sent('GET a', 'GET answered', 'GET moved', 'SET a 1', 'GET a');
  commands[1].queue.settle(commands[1]);
  fates.applying(3, 0);
  t.ok(commands[3].isObserved);
  t.same(known(), ['before', 'unseen', 'unseen', 'unseen', 'unseen']);
  t.same(
    commands.map(({ fate }) => fate === 'ended'),
    [true, false, false, false, false],
  );
});

t.test('a read is not run behind a later write that has come with a snapshot', async (t) => {
  const snapshots = {
    ended: (fates) => fates.ended(1, 1),
    parked: (fates) => fates.parked(1),
  };
  for (const [name, load] of Object.entries(snapshots)) {
    const { fates, known } = sent('GET a', 'INCR a', 'GET a', 'INCR a');
    load(fates);
    fates.applying(3, 0);
    t.same([known()[0], known()[2]], ['unseen', 'before'], name);
  }
  const { fates, known } = sent('GET a', 'INCR a', 'GET a', 'INCR a');
  fates.skipped(false);
  fates.applying(3, 0);
  t.equal(known()[0], 'unseen', 'the snapshot lacks its outcome');
});

t.test('the log tells whether a command has ended, waits, or has lost its reply', async (t) => {
  const { fates, commands, known } = sent('INCR a', 'INCR a', 'BLPOP a 0');
  fates.ended(0, 1);
  fates.ended(1, undefined);
  fates.parked(2);
  t.same([known(), commands[0].fate], [[1, 'unknown', 'parked'], 'ended']);
});

t.test('entries of commands that are answered already change nothing', async (t) => {
  const { fates, known } = sent('GET a');
  fates.applying(9, 0);
  fates.parked(9);
  fates.ended(9, 1);
  t.same(known(), ['unseen']);
});

t.test(
  'a snapshot that lacks outcomes makes all writes unknown whose end is not final',
  async (t) => {
    const { fates, commands } = sent('GET a', 'INCR a', 'INCR a', 'BLPOP a 0');
    const after = (isComplete) => {
      fates.skipped(isComplete);
      return commands.map(({ fate }) => fate);
    };
    for (const sequence of [1, 3]) fates.ended(sequence, 1);
    t.same(after(true), ['unseen', 'ended', 'unseen', 'ended']);
    t.same(after(false), ['unseen', 'ended', 'unknown', 'unknown']);
  },
);
