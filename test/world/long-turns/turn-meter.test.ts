import t from 'tap';
import type { DelayCause } from '../../../src/base/delay-causes.ts';
import { TurnMeter } from '../../../src/world/long-turns/turn-meter.ts';

type State = 'idle' | 'running' | 'waitingForCpu' | 'blocked' | 'collecting';

/** A thread on a virtual clock. */
class Thread {
  readonly meter: TurnMeter = new TurnMeter(this, (callback) => this.#callbacks.push(callback));
  readonly found: string[] = [];
  samples = 0;
  readonly #callbacks: (() => void)[] = [];
  readonly #times = { idle: 0, running: 0, waitingForCpu: 0, blocked: 0, collecting: 0 };
  #now = 0;

  constructor() {
    this.meter.watch((...delay) => this.found.push(delay.join(' ').trim()), 100);
  }

  start(): void {}

  now(): number {
    return this.#now;
  }

  times() {
    this.samples++;
    return { ...this.#times, running: 1 + this.#times.running + this.#times.collecting };
  }

  collecting(): number {
    return this.#times.collecting;
  }

  pass(milliseconds: number, ...states: State[]): void {
    this.#now += milliseconds;
    for (const state of states) this.#times[state] += milliseconds;
  }

  work(cause: DelayCause, times: Partial<Record<State, number>>): void {
    const mark = this.meter.begin();
    for (const [state, time] of Object.entries(times)) this.pass(time, state as State);
    this.meter.end(cause, mark);
  }

  /** Like the event loop, it ends a turn only if something is scheduled for that. */
  poll(): string[] {
    while (this.#callbacks.length > 0) {
      for (const callback of this.#callbacks.splice(0)) callback();
      this.meter.turnEnded();
    }
    return this.found.splice(0);
  }
}

t.test('a long turn is blamed on its work, or on what interrupted that', async (t) => {
  for (const [work, times, expected] of [
    ['snapshot', { running: 19 }, []],
    ['snapshot', { running: 30, waitingForCpu: 10 }, ['snapshot 40']],
    ['snapshot', { running: 2, waitingForCpu: 38 }, ['cpu 40']],
    ['command', { running: 300, waitingForCpu: 600 }, ['command 900']],
    ['clients', { running: 2, collecting: 38 }, ['gc 40']],
    ['clients', { running: 2, blocked: 38 }, ['blocked 40']],
    ['disk', { running: 2, blocked: 38 }, ['disk 40']],
    ['disk', { blocked: 2, waitingForCpu: 38 }, ['cpu 40']],
  ] as const) {
    const thread = new Thread();
    thread.pass(80, 'idle');
    thread.work(work, times);
    t.same(thread.poll(), expected);
  }
});

t.test('nested work counts once, and the slowest command is named', async (t) => {
  const thread = new Thread();
  const mark = thread.meter.begin();
  thread.pass(50, 'running');
  thread.meter.addCommand('sort', 30);
  thread.meter.addCommand('get', 2);
  thread.meter.end('apply', mark);
  t.same(thread.poll(), ['command 50 sort']);
  thread.pass(25, 'running');
  thread.work('expiry', { running: 1 });
  t.same(thread.poll(), ['other 26']);
});

t.test('many new connections explain unreported time, but one does not', async (t) => {
  const thread = new Thread();
  for (const [count, expected] of [
    [100, 'connections 40'],
    [1, 'other 40'],
  ] as const) {
    thread.pass(40, 'running');
    for (let i = 0; i < count; i++) thread.meter.addConnection('accepted');
    t.same(thread.poll(), [expected]);
  }
});

t.test('a long input is timed, and short ones are blamed only if they are many', async (t) => {
  const thread = new Thread();
  for (const [count, bytes, expected] of [
    [1, 10_000, 'clients 40'],
    [1280, 30, 'clients 40'],
    [1, 30, 'other 40'],
  ]) {
    for (let i = 0; i < count; i++) {
      const mark = thread.meter.beginInput(bytes);
      thread.pass(40 / count, 'running');
      thread.meter.end('clients', mark);
    }
    thread.meter.requestEnd();
    t.same(thread.poll(), [expected]);
  }
});

t.test('short turns do not add up, and few of them are sampled', async (t) => {
  const thread = new Thread();
  const found = Array.from({ length: 1000 }, () => {
    thread.work('replication', { running: 0.125 });
    return thread.poll();
  });
  t.same(found.flat(), []);
  t.equal(thread.samples, 13);
});

t.test('a sleeping thread that is woken late has stood still', async (t) => {
  const thread = new Thread();
  thread.pass(600, 'idle');
  thread.meter.requestEnd();
  t.same(thread.poll(), ['blocked 500']);
  thread.pass(60, 'idle', 'waitingForCpu');
  thread.meter.requestEnd();
  t.same(thread.poll(), ['cpu 60']);
});

t.test('a slow sync counts, unless a long turn made it seem slow', async (t) => {
  const thread = new Thread();
  thread.pass(70, 'idle');
  thread.meter.synced(70);
  t.same(thread.poll(), ['disk 70']);
  thread.work('apply', { running: 90 });
  thread.meter.synced(91);
  t.same(thread.poll(), ['apply 90']);
  thread.meter.synced(91);
  t.same(thread.poll(), []);
});
