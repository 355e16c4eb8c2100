import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, openSync, readFileSync, rmSync } from 'node:fs';
import { eventually } from './eventually.ts';

const MAX_OUTPUT_CHARACTERS = 10_000_000;
const QUOTED_CHARACTERS = 3000;
const READY_TIMEOUT_MS = 60_000;

/** How a process ended: one of the two is null. */
export interface Exit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

export interface LaunchOptions {
  readonly cwd?: string;
  /** The whole environment. The default is that of this process. */
  readonly env?: NodeJS.ProcessEnv;
  /** Both output streams are appended to this file, and do not pass through this process. */
  readonly logFile?: string;
  /** Gets what the process prints, unless there is a log file. */
  readonly onOutput?: (text: string) => void;
  /** Its standard input is a pipe, `process.stdin`. */
  readonly hasInput?: boolean;
  /** It gets its own session and process group, so Ctrl-C in the terminal does not reach it. */
  readonly detached?: boolean;
  /** It leads a process group, whose other members are killed with it. */
  readonly killsGroup?: boolean;
  /** A folder that is deleted by `stop`, or else when this process exits. */
  readonly temporaryFolder?: string;
}

/** What is still to be killed or deleted when this process exits. */
const cleanUps: Set<() => void> = new Set();

function cleanUpAll(): void {
  for (const cleanUp of cleanUps) cleanUp();
}

/**
 * One run of a program in the background, which is killed when this process exits. Examples, tests and
 * benchmarks start all their servers with it.
 */
export class LaunchedProcess {
  readonly process: ChildProcess;
  /** Resolves once it has ended and its output is complete, also if it could not be started. */
  readonly ended: Promise<Exit>;
  readonly #options: LaunchOptions;
  #output = '';
  #exit: Exit | null = null;
  #isPaused = false;

  constructor([program = '', ...args]: readonly string[], options: LaunchOptions = {}) {
    const { cwd, env, logFile, detached, hasInput } = options;
    this.#options = options;
    const out = logFile === undefined ? 'pipe' : openSync(logFile, 'a');
    const input = hasInput === true ? 'pipe' : 'ignore';
    const child = spawn(program, args, { cwd, env, detached, stdio: [input, out, out] });
    if (out !== 'pipe') closeSync(out);
    this.process = child;
    for (const stream of [child.stdout, child.stderr])
      stream?.setEncoding('utf8').on('data', (text: string) => this.#record(text));
    child.on('error', (error) => this.#record(`Cannot run ${program}: ${error.message}\n`));
    // The rest of its group would keep the pipes open.
    child.once('exit', this.#kill);
    this.ended = new Promise((resolve) => {
      child.once('close', (code, signal) => {
        cleanUps.delete(this.#kill);
        this.#exit = { code, signal };
        resolve(this.#exit);
      });
    });
    cleanUps.add(this.#kill);
    if (options.temporaryFolder !== undefined) cleanUps.add(this.#deleteFolder);
    if (!process.listeners('exit').includes(cleanUpAll)) process.on('exit', cleanUpAll);
  }

  /** 0 if it could not be started. */
  get pid(): number {
    return this.process.pid ?? 0;
  }

  /** Null until it has ended. */
  get exit(): Exit | null {
    return this.#exit;
  }

  get isRunning(): boolean {
    return this.#exit === null;
  }

  get isPaused(): boolean {
    return this.isRunning && this.#isPaused;
  }

  /** The end of what it has printed on both streams. */
  get output(): string {
    const { logFile } = this.#options;
    const logged = logFile === undefined ? '' : readFileSync(logFile, 'utf8');
    return (logged + this.#output).slice(-MAX_OUTPUT_CHARACTERS);
  }

  /** As `eventually`, but it gives up as soon as the process ends, and its error quotes the output. */
  async until<T>(
    what: string,
    probe: () => Promise<T | undefined> | T | undefined,
    timeoutMs: number = READY_TIMEOUT_MS,
  ): Promise<T> {
    const attempt = async (): Promise<T | Error | undefined> => {
      if (this.#exit === null) return probe();
      const { code, signal } = this.#exit;
      return new Error(`Gave up waiting for ${what}: it exited with ${code ?? signal}`);
    };
    const outcome = await eventually(what, attempt, timeoutMs).catch((error: Error) => error);
    if (!(outcome instanceof Error)) return outcome;
    throw new Error(`${outcome.message}: ${this.output.slice(-QUOTED_CHARACTERS)}`);
  }

  signal(signal: NodeJS.Signals): void {
    if (this.pid !== 0) this.process.kill(signal);
  }

  /** Freezes it with its connections open. On Linux, it reads nothing that is sent after this returns. */
  pause(): void {
    if (this.pid === 0 || !this.process.kill('SIGSTOP')) return;
    this.#isPaused = true;
    if (process.platform !== 'linux') return;
    // Its threads run on until one of them takes the signal.
    while (!/^\d+ \(.*\) [TtZ]/.test(readFileSync(`/proc/${this.pid}/stat`, 'latin1')));
  }

  resume(): void {
    if (this.#isPaused) this.signal('SIGCONT');
    this.#isPaused = false;
  }

  /** Sends the signal, also to a paused process, and waits for the end. */
  async stop(signal: NodeJS.Signals = 'SIGKILL'): Promise<Exit> {
    this.signal(signal);
    this.resume();
    const exit = await this.ended;
    this.#deleteFolder();
    return exit;
  }

  #record(text: string): void {
    this.#output += text;
    // Cutting copies the text, so it is done rarely.
    if (this.#output.length > 2 * MAX_OUTPUT_CHARACTERS)
      this.#output = this.#output.slice(-MAX_OUTPUT_CHARACTERS);
    this.#options.onOutput?.(text);
  }

  readonly #kill = (): void => {
    this.signal('SIGKILL');
    if (this.#options.killsGroup !== true || this.pid === 0) return;
    try {
      process.kill(-this.pid, 'SIGKILL');
    } catch {
      // The group is empty already.
    }
  };

  readonly #deleteFolder = (): void => {
    const { temporaryFolder } = this.#options;
    if (cleanUps.delete(this.#deleteFolder) && temporaryFolder !== undefined)
      rmSync(temporaryFolder, { recursive: true, force: true, maxRetries: 5 });
  };
}
