import t from 'tap';
import { ClockOffset } from '../../../../src/features/sharding/moves/clock-offset.ts';
import { Transfer } from '../../../../src/features/sharding/moves/transfer.ts';
import { ErrorReply } from '../../../../src/resp/reply.ts';
import { Harness } from '../../../commands/harness.ts';
import { contentsOf, receive, SLOTS } from './fixture.ts';

/** A move between two real keyspaces. The test delivers the calls, and commits the source's entries. */
class Move {
  readonly source = new Harness();
  readonly target = new Harness();
  readonly transfer: Transfer;
  /** The changes of the slot map that the source has appended. */
  readonly entries = [];
  /** What the target had when it took the slots. */
  taken: string[] | null = null;
  end = null;
  /** The target's answer to a piece with keys, if it refuses, and to the request to decline. */
  refusal = null;
  declining = 'declined';
  /** Whether an overdue transaction needs the slots. */
  isHeldBack = false;
  readonly #due = [];

  constructor(releasedAt: number | null = null) {
    const { keyspace } = this.source;
    this.write('old');
    const observe = (observer, isOn) =>
      Object.assign(keyspace, { observer: isOn ? observer : null });
    const runSoon = (task) => this.#due.push(() => task.run({ hasTime: true }));
    this.transfer = new Transfer({
      host: {
        now: () => 0,
        settings: {},
        logger: { warning: () => {} },
        pubsub: { observers: { set: observe } },
        world: { background: { runSoon } },
        node: { replica: null },
      },
      store: { change: (change, done) => this.entries.push({ ...change, done }) },
      calls: { toGroup: (_, words, done) => this.#due.push(() => done(this.#answer(words))) },
      locks: { locksAnyOf: () => false, overtaken: { holdsBack: () => this.isHeldBack } },
      replica: { keyspace, clock: { read: () => this.source.now }, turns: { request: () => {} } },
      source: 'a',
      target: 'b',
      slots: SLOTS,
      attempt: [1, 1],
      offset: new ClockOffset(),
      bytes: 0,
      releasedAt,
      ended: (end) => Object.assign(this, { end }),
    });
  }

  /** Writes more than one piece holds, and a large value with a deadline. */
  write(prefix: string): void {
    for (let i = 0; i < 8; i++) this.source.call('SETRANGE', `{b}${prefix}${i}`, '100000', 'x');
    this.source.call('SETRANGE', `{b}${prefix}`, '300000', 'x');
    this.source.call('EXPIRE', `{b}${prefix}`, '100');
  }

  #answer([, name, , text, keys]) {
    if (name !== 'PIECE') return 'OK';
    const { piece, asks } = JSON.parse(text);
    if (asks !== undefined) return asks === 'time' ? this.target.now : this.declining;
    if (this.refusal !== null) return this.refusal;
    receive(this.target, keys);
    if (!piece.isLast) return 'stored';
    this.taken = contentsOf(this.target);
    return 'taken';
  }

  /** Goes on until the source waits for an entry. */
  run(): this {
    this.transfer.advance();
    while (this.#due.length > 0) this.#due.shift()();
    return this;
  }

  commit(): this {
    this.entries.at(-1).done('OK');
    return this.run();
  }

  /** The groups that the source has named as the holder of the slots. */
  get holders(): string[] {
    return this.entries.flatMap(({ news }) => news?.ranges.map(({ group }) => group) ?? []);
  }
}

t.test(
  'the target takes the slots only with all that was written before the release',
  async (t) => {
    const move = new Move().run();
    t.same([move.entries.map(({ kind }) => kind), move.taken], [['release'], null]);
    t.same([move.transfer.holds(3300), move.transfer.holds(3301)], [true, false]);
    move.write('new');
    t.same(move.commit().taken, contentsOf(move.source));
    t.same([move.holders, move.end, move.commit().end], [['b'], null, 'moved']);
  },
);

t.test('the release waits for an overdue transaction', async (t) => {
  const move = Object.assign(new Move(), { isHeldBack: true }).run();
  t.same(move.entries, []);
  move.isHeldBack = false;
  t.match(move.run().entries, [{ kind: 'release' }]);
});

t.test('a new leader copies released slots again, in full', async (t) => {
  const move = new Move(1).run();
  t.same([move.taken, move.holders], [contentsOf(move.source), ['b']]);
});

t.test('a flush before the release voids the copy', async (t) => {
  const move = new Move().run();
  move.source.call('FLUSHALL');
  t.same([move.commit().end, move.taken], ['again', null]);
});

t.test('released slots come back only if the target declines them', async (t) => {
  const refusal = new ErrorReply('OOM no room');
  const holdersAfter = (declining) =>
    Object.assign(new Move(1), { refusal, declining }).run().holders;
  t.same(holdersAfter('declined'), ['a']);
  t.same(holdersAfter('taken'), ['b']);
  t.same(holdersAfter(new ErrorReply('TIMEOUT no reply')), []);
});
