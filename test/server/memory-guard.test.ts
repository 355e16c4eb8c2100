import t from 'tap';
import { heapForData, MemoryGuard } from '../../src/server/memory-guard.ts';
import type { MemoryUse } from '../../src/world/world.ts';

const MB = 2 ** 20;
const HEAP = 4096 * MB;

/** A process whose memory use the test sets, with a collector that leaves `live` bytes. */
class FakeProcess {
  readonly limits: { machine: number; usable: number; heap: number };
  used = 20 * MB;
  live = 20 * MB;
  /** Collections requested. */
  asked = 0;
  #found = 20 * MB;
  #collections = 0;

  constructor(usable: number) {
    this.limits = { machine: 8192 * MB, usable, heap: HEAP };
  }

  memory(): MemoryUse {
    const { used, live } = { used: this.used, live: this.#found };
    return { heap: used, total: used, liveHeap: live, live, collections: this.#collections };
  }

  collectGarbage(): void {
    this.asked++;
  }

  /** A collection ends. */
  collect(): void {
    this.used = this.live;
    this.#found = this.live;
    this.#collections++;
  }
}

interface Fixture {
  readonly process: FakeProcess;
  readonly guard: MemoryGuard;
  readonly settings: { maxmemoryClients: number };
  readonly evictor: { isFull: boolean; canEvict: boolean; used: number };
  readonly statistics: { commands: number; netInput: number };
  readonly state: {
    now: number;
    unapplied: number;
    cells: number;
    applied: number;
    saves: number;
    dead: number;
  };
  /** Some time later. */
  later(): void;
}

function fixture(usable = 7000 * MB): Fixture {
  const process = new FakeProcess(usable);
  const settings = { maxmemory: 0, maxmemoryClients: 0 };
  const evictor = { isFull: false, used: 0, canEvict: false, followsCeiling: true };
  const statistics = { commands: 0, netInput: 0 };
  const state = { now: 0, unapplied: 0, cells: 0, applied: 0, saves: 0, dead: 0 };
  const guard = new MemoryGuard({
    memory: process,
    settings,
    evictor,
    statistics,
    now: () => state.now,
    unappliedBytes: () => state.unapplied,
    cellBytes: () => state.cells,
    applied: () => state.applied,
    save: () => state.saves++,
    deadBytes: () => state.dead,
  });
  const later = (): void => {
    state.now += 10_000;
    guard.look();
  };
  return { process, guard, settings, evictor, statistics, state, later };
}

t.test('without maxmemory writes are refused before the heap is full', async (t) => {
  const { process, guard, later } = fixture();
  t.equal(guard.refusal, null);
  process.used = heapForData(HEAP) - MB;
  later();
  t.equal(guard.refusal, null);
  process.used = heapForData(HEAP) + 50 * MB;
  later();
  t.match(guard.refusal?.text, /^OOM /);
  t.ok(process.used < HEAP * 0.9);
});

t.test('garbage is collected, and then does not count', async (t) => {
  const { process, guard, later } = fixture();
  process.used = heapForData(HEAP) + MB;
  later();
  t.equal(process.asked, 1);
  later();
  t.equal(process.asked, 1, 'one at a time');
  process.collect();
  later();
  t.equal(guard.refusal, null);
});

t.test('what is taken in and not applied yet counts before it is there', async (t) => {
  const { process, guard, state, later } = fixture();
  process.used = heapForData(HEAP) - 100 * MB;
  later();
  t.equal(guard.refusal, null);
  state.unapplied = 60 * MB;
  later();
  t.match(guard.refusal?.text, /^OOM /);
});

t.test('between two regular looks it looks when many commands or bytes have come', async (t) => {
  for (const what of ['commands', 'netInput'] as const) {
    const { process, guard, statistics } = fixture();
    process.used = HEAP;
    t.equal(guard.refusal, null);
    statistics[what] += 1_000_000;
    t.match(guard.refusal?.text, /^OOM /, what);
  }
});

t.test('above maxmemory commands are refused if nothing can be evicted', async (t) => {
  const { guard, evictor } = fixture();
  t.equal(guard.refusal, null);
  evictor.isFull = true;
  t.equal(guard.refusal?.text, "OOM command not allowed when used memory > 'maxmemory'.");
  evictor.isFull = false;
  t.equal(guard.refusal, null);
});

t.test('writes go on while it is found out how much of the memory is garbage', async (t) => {
  const { process, guard, later } = fixture(1000 * MB);
  process.used = 1040 * MB;
  process.live = 500 * MB;
  later();
  t.equal(process.asked, 1);
  t.equal(guard.refusal, null);
  process.used = 1200 * MB;
  later();
  t.match(guard.refusal?.text, /^OOM /, 'but not for long');
  process.collect();
  later();
  t.equal(guard.refusal, null);
  process.used = 1050 * MB;
  process.live = 1040 * MB;
  later();
  process.collect();
  later();
  t.match(guard.refusal?.text, /^OOM /, 'it was none');
});

t.test('while writes are refused, what is deleted is noticed', async (t) => {
  const { process, guard, state, later } = fixture(1000 * MB);
  process.live = 1100 * MB;
  process.collect();
  later();
  t.match(guard.refusal?.text, /^OOM /);
  state.now += 1000;
  guard.look();
  t.equal(process.asked, 0, 'nothing has changed: there is no garbage to find');
  state.applied++;
  process.live = 10 * MB;
  later();
  t.equal(process.asked, 1);
  t.equal(state.saves, 1, 'what the next snapshot lacks is kept until then');
  process.collect();
  later();
  t.equal(guard.refusal, null);
});

t.test('collections take a bounded part of the time', async (t) => {
  const { process, state, guard } = fixture(1000 * MB);
  process.live = 1100 * MB;
  for (let second = 0; second < 100; second++) {
    state.applied++;
    state.now += 1000;
    guard.look();
    // Each takes two seconds.
    if (second % 2 === 1) process.collect();
  }
  t.ok(process.asked > 5 && process.asked < 30, `${process.asked}`);
});

t.test('memory that clients held comes back though nothing is written', async (t) => {
  const { process, guard, later } = fixture(1000 * MB);
  process.live = 1100 * MB;
  process.collect();
  later();
  t.match(guard.refusal?.text, /^OOM /);
  process.live = 10 * MB;
  later();
  t.equal(process.asked, 1, 'nobody says so: it is tried now and then');
  process.collect();
  later();
  t.equal(guard.refusal, null);
});

t.test(
  'clients may hold a part of the memory, less when it is full, or what is configured',
  async (t) => {
    const { process, guard, settings, later } = fixture();
    t.equal(guard.clientBytes, 1750 * MB);
    process.live = 7100 * MB;
    process.collect();
    later();
    t.equal(guard.clientBytes, 437.5 * MB);
    settings.maxmemoryClients = 5 * MB;
    t.equal(guard.clientBytes, 5 * MB);
  },
);

t.test('keys outside the heap count against its limit, until they are deleted', async (t) => {
  const { guard, state, later } = fixture();
  state.cells = heapForData(HEAP);
  later();
  t.match(guard.refusal?.text, /^OOM /);
  state.cells = 0;
  later();
  t.equal(guard.refusal, null);
});

t.test(
  'with an evicting policy a full node lowers its ceiling, and refuses only if that is futile',
  async (t) => {
    const { process, guard, evictor, later } = fixture(400 * MB);
    const collect = (live: number, dataset: number): void => {
      process.live = live * MB;
      evictor.used = dataset * MB;
      process.collect();
      later();
    };
    evictor.canEvict = true;
    collect(410, 300);
    t.same([guard.refusal, guard.awaitsEviction, guard.ceiling.bytes], [null, true, 275 * MB]);
    collect(410, 20);
    t.match(guard.refusal?.text, /^OOM/);
    collect(100, 20);
    later();
    t.ok(guard.ceiling.bytes > 25 * MB, 'it rises again');
  },
);

t.test('evicted values that wait for a snapshot cause one, and no more evictions', async (t) => {
  const { process, guard, evictor, state, later } = fixture(400 * MB);
  const collect = (live: number, dead: number): void => {
    process.live = live * MB;
    state.dead = dead * MB;
    process.collect();
    later();
    evictor.used = Math.min(evictor.used, guard.ceiling.bytes);
  };
  evictor.canEvict = true;
  evictor.used = 300 * MB;
  collect(370, 0);
  t.equal(guard.ceiling.bytes, 275 * MB);
  for (let i = 0; i < 8; i++) collect(410, 70);
  t.same([guard.ceiling.bytes, guard.refusal, guard.awaitsEviction], [275 * MB, null, true]);
  t.ok(state.saves > 0);
  const { asked } = process;
  collect(410, 0);
  t.equal(guard.ceiling.bytes, 275 * MB, 'the snapshot ended during this collection');
  state.now += 200;
  guard.look();
  t.equal(process.asked, asked + 1, 'so another follows, though nothing is written');
  collect(410, 0);
  t.equal(guard.ceiling.bytes, 250 * MB, 'something else takes the memory');
  collect(260, 0);
  t.equal(guard.ceiling.bytes, 280 * MB, 'and has given it back');
});
