import { type ChildProcess, fork } from 'node:child_process';
import { getPriority, setPriority } from 'node:os';
import { fileURLToPath } from 'node:url';

/** A compiled test file, and the time that it may take; 0: any. */
export interface Order {
  readonly path: string;
  readonly seconds: number;
}

/** The tests of a file, as `runner/test-count.ts` counts them. */
export interface Outcome {
  readonly passed: number;
  readonly failed: number;
  /** The name of each skipped test, and why. */
  readonly skips: readonly string[];
  /** A report of each failed assertion. A failed test may have several. */
  readonly failures: readonly string[];
  /** On Linux this includes the processes that the file started and that have ended. */
  readonly cpuSeconds: number;
  /** In use when the file has ended, garbage included. */
  readonly heapBytes?: number;
}

/** What the process says about a file, in this order: it may stay busy when it knows the outcome. */
export type Report = 'begun' | Outcome | 'over';

const CHILD = fileURLToPath(new URL('./suite-child.js', import.meta.url));

/** When its time is over tap ends a test, and names it. What goes on for as long again is stuck. */
const PATIENCE = 2;

/** The time in which a process can stop what it has started. */
const LAST_SECONDS = 3;

const BACKGROUND_PRIORITY = 5;

/**
 * A process keeps every file that it has imported, until it spends a quarter of its time on collecting
 * garbage. So it is replaced when its heap has been this large after so many files in a row.
 */
const LARGE_HEAP_BYTES = 256 * 1024 * 1024;
const MAX_LARGE_HEAPS = 5;

const V8_FLAGS = [
  // Other files keep the other cores busy, so the collector's helper threads would only add work.
  '--single-threaded-gc',
  '--initial-old-space-size=256',
  // A later file will need the same functions again.
  '--no-flush-bytecode',
];

interface Setup {
  /** A background process yields the CPU to real nodes, whose timeouts run on the real clock. */
  readonly isBackground: boolean;
  /** See `REWRITTEN` and `ONLINE` in `../plan.ts`. */
  readonly isRewritten: boolean;
  readonly isOnline: boolean;
}

/** A process that runs one test file after the other. */
export class SuiteProcess {
  readonly #child: ChildProcess;
  #largeHeaps = 0;

  constructor({ isBackground, isRewritten, isOnline }: Setup) {
    const certificates = isOnline ? process.env['NODE_EXTRA_CA_CERTS'] : undefined;
    this.#child = fork(CHILD, isRewritten ? ['rewritten'] : [], {
      execArgv: V8_FLAGS,
      env: { ...process.env, TAP_TIMEOUT: '0', NODE_EXTRA_CA_CERTS: certificates },
    });
    const { pid } = this.#child;
    if (isBackground && pid !== undefined)
      setPriority(pid, Math.max(getPriority(), BACKGROUND_PRIORITY));
  }

  get isReusable(): boolean {
    return this.alive && this.#largeHeaps < MAX_LARGE_HEAPS;
  }

  get alive(): boolean {
    const { connected, exitCode, signalCode } = this.#child;
    return connected && exitCode === null && signalCode === null;
  }

  /** A file that ends its process has failed, and so has one that keeps it from ending, unless it may. */
  run(order: Order, mayLinger: boolean): Promise<Outcome> {
    const child = this.#child;
    const limit = order.seconds * PATIENCE;
    let end = 'ended its process';
    let outcome: Outcome = { passed: 0, failed: 0, skips: [], failures: [], cpuSeconds: 0 };
    const stop = (): void => {
      end = `was still busy after ${limit} seconds`;
      child.kill('SIGTERM');
      setTimeout(() => child.kill('SIGKILL'), LAST_SECONDS * 1000).unref();
    };
    let timer: NodeJS.Timeout | undefined;
    return new Promise((resolve) => {
      const finish = (): void => {
        clearTimeout(timer);
        child.removeAllListeners();
        resolve(outcome);
      };
      child.on('message', (message: Report) => {
        if (message === 'begun') timer = limit === 0 ? undefined : setTimeout(stop, limit * 1000);
        else if (message === 'over') finish();
        // tap sends messages of its own.
        else if ('failures' in message) {
          outcome = message;
          this.#largeHeaps = (outcome.heapBytes ?? 0) > LARGE_HEAP_BYTES ? this.#largeHeaps + 1 : 0;
          if (mayLinger) finish();
        }
      });
      child.once('exit', (code, signal) => {
        const failures = [
          ...outcome.failures,
          `${order.path} ${end}: ${signal ?? `exit code ${code}`}`,
        ];
        outcome = { ...outcome, failed: outcome.failed + 1, failures };
        finish();
      });
      // If that fails the process has ended, which is heard of above.
      child.send(order, () => {});
    });
  }

  end(): void {
    if (this.alive) this.#child.disconnect();
  }
}
