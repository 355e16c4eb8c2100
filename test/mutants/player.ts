import { type ChildProcess, fork } from 'node:child_process';
import { fileURLToPath } from 'node:url';

export interface Order {
  readonly path: string;
  /** The position of a top-level test in its file; -1 only loads the file. */
  readonly test: number | 'all';
  readonly mutant: number | null;
  readonly maxSteps: number;
}

export interface Result {
  readonly hasPassed: boolean;
  /** How many top-level tests the file has. */
  readonly tests: number;
  /** See `Probe`. */
  readonly steps: number;
  readonly reached: readonly number[];
  readonly heapBytes: number;
}

/** A top-level test, and what it does without a mutant. */
export interface Trial {
  readonly path: string;
  readonly test: number;
  readonly steps: number;
  readonly reached: ReadonlySet<number>;
  readonly seconds: number;
}

const ENDED: Result = { hasPassed: false, tests: 0, steps: 0, reached: [], heapBytes: 0 };
/** The limit for a test without a mutant, which may have to load the server first. */
const MAX_SECONDS = 300;
/** With a mutant, a test may take this many times its usual steps and time, and the spares. */
const PATIENCE = 20;
const SPARE_STEPS = 1_000_000;
const SPARE_SECONDS = 5;
/** Node.js never frees a module, so the process is replaced at this size. */
const LARGE_HEAP_BYTES = 600 * 1024 * 1024;
const V8_FLAGS = ['--single-threaded-gc', '--no-flush-bytecode', '--max-old-space-size=1500'];

/** Runs tests against instrumented sources, in a process that is kept for as long as it is sound. */
export class Player {
  readonly #sources: Record<string, string>;
  #child: ChildProcess | null = null;
  #heapBytes = 0;

  /** `sources` has the instrumented modules by their URLs. */
  constructor(sources: Record<string, string>) {
    this.#sources = sources;
  }

  /** Runs each test of a file by itself, without a mutant. */
  async survey(path: string): Promise<Trial[]> {
    // This only loads the file, so that the first test's time is its own.
    const { tests } = await this.#mustPass(path, -1);
    const trials: Trial[] = [];
    for (let test = 0; test < tests; test++) {
      const start = performance.now();
      const { steps, reached } = await this.#mustPass(path, test);
      const seconds = (performance.now() - start) / 1000;
      trials.push({ path, test, steps, reached: new Set(reached), seconds });
    }
    return trials;
  }

  /** A failure counts only if the test then passes without the mutant, well within the same limit. */
  async kills(trial: Trial, mutant: number): Promise<boolean> {
    const { path, test } = trial;
    const maxSteps = trial.steps * PATIENCE + SPARE_STEPS;
    const seconds = trial.seconds * PATIENCE + SPARE_SECONDS;
    for (let attempt = 0; attempt < 3; attempt++) {
      if (this.#heapBytes > LARGE_HEAP_BYTES) this.end();
      if (this.#child === null) await this.#mustPass(path, -1);
      if ((await this.#run({ path, test, mutant, maxSteps }, seconds)).hasPassed) return false;
      // This process was new, so it is the mutant that may have spoilt the state of a module.
      if (attempt > 0) this.end();
      if (this.#child === null) await this.#mustPass(path, -1);
      const control = await this.#run({ path, test, mutant: null, maxSteps }, seconds / 3);
      if (control.hasPassed) return true;
      this.end();
    }
    throw new Error(`Test ${test + 1} of ${path} fails or is slow after a run with a mutant`);
  }

  /** The mutants that change what happens while the instrumented modules are loaded. */
  async reachedAtLoad(): Promise<Set<number>> {
    const reached = new Set<number>();
    for (const url of Object.keys(this.#sources))
      for (const id of (await this.#mustPass(fileURLToPath(url), -1)).reached) reached.add(id);
    return reached;
  }

  /** Such a mutant needs a process of its own, in which the whole file runs. */
  async killsFromLoad(path: string, mutant: number): Promise<boolean> {
    this.end();
    const start = performance.now();
    const { steps } = await this.#mustPass(path, 'all');
    const seconds = ((performance.now() - start) / 1000) * PATIENCE + SPARE_SECONDS;
    const maxSteps = steps * PATIENCE + SPARE_STEPS;
    this.end();
    const { hasPassed } = await this.#run({ path, test: 'all', mutant, maxSteps }, seconds);
    this.end();
    return !hasPassed;
  }

  end(): void {
    this.#child?.removeAllListeners().kill('SIGKILL');
    this.#child = null;
    this.#heapBytes = 0;
  }

  async #mustPass(path: string, test: Order['test']): Promise<Result> {
    const order = { path, test, mutant: null, maxSteps: Number.MAX_SAFE_INTEGER };
    const result = await this.#run(order, MAX_SECONDS);
    if (result.hasPassed) return result;
    this.end();
    const what = test >= 0 ? `Test ${test + 1} of ${path}` : path;
    throw new Error(`${what} fails without a mutant. Each top-level test must pass by itself`);
  }

  #run(order: Order, seconds: number): Promise<Result> {
    const child = this.#child ?? this.#start();
    return new Promise((resolve) => {
      const finish = (result: Result): void => {
        clearTimeout(timer);
        child.removeAllListeners();
        this.#heapBytes = result.heapBytes;
        if (result === ENDED) this.end();
        resolve(result);
      };
      const timer = setTimeout(finish, seconds * 1000, ENDED);
      child.on('exit', () => finish(ENDED));
      // tap sends messages of its own.
      child.on('message', (message: Result) => 'hasPassed' in message && finish(message));
      child.send(order, () => {});
    });
  }

  #start(): ChildProcess {
    const env = { ...process.env, TAP_TIMEOUT: '0', NODE_EXTRA_CA_CERTS: undefined };
    const options = { execArgv: V8_FLAGS, env, stdio: ['ignore', 'ignore', 'ignore', 'ipc'] };
    this.#child = fork(new URL('./child.js', import.meta.url), options);
    this.#child.send(this.#sources);
    return this.#child;
  }
}
