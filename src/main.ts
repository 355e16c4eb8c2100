import { rmSync } from 'node:fs';
import { extname } from 'node:path';
import { Worker } from 'node:worker_threads';
import { Logger } from './base/logger.ts';
import type { LifeOrders } from './replica/proof-of-life.ts';
import type { ConfigChanges, FromServer, HoldProblem, ServerStart, ToServer } from './threads.ts';
import type { HttpOrder } from './world/http/bridge.ts';
import { LogOutput, STANDARD_ERROR, writeText } from './world/log-output.ts';
import { availableMemory, heapMegabytes, SEMI_SPACE_MEGABYTES } from './world/memory-limits.ts';
import { addressSpaceProblem } from './world/service/address-space.ts';
import { isDaemon, isOwned, reportToParent, startDaemon } from './world/service/daemon.ts';
import { setHeapFlags } from './world/service/heap-flags.ts';
import { lowerHelperPriority } from './world/service/helper-threads.ts';
import {
  isMissingFile,
  levelProblem,
  missingFileProblem,
} from './world/service/install-problems.ts';
import { type LaunchInput, ownLaunchInput } from './world/service/launch-input.ts';
import type { OwnerOrder } from './world/service/owner.ts';
import { relaunchIfNeeded } from './world/service/relaunch.ts';
import { Service, type ServiceMessage, type ServiceStart } from './world/service/service.ts';
import { stackOf } from './world/service/source-lines.ts';
import { startWatchdog } from './world/service/watchdog.ts';

/** Milliseconds a thread may take to end. */
const END_PATIENCE = 1000;
/** Milliseconds that a busy server may outlive the program that has started it. */
const ORPHAN_TIMEOUT = 1000;

/** Beside this file, and of its kind: a module in dist/src, or the loader's bundle in dist/bundle. */
const SERVER_THREAD: URL = new URL(`./server-thread${extname(import.meta.url)}`, import.meta.url);

type Message = FromServer | ServiceMessage | HttpOrder;

/**
 * The main thread. It gives the server a thread with a heap that fits the machine, forwards signals
 * to it and ends the process when it ends; it is never busy for long.
 */
class MainThread {
  #server: Worker;
  /** Not null: when the server's thread ends, another starts with these changes. */
  #restart: ConfigChanges | null = null;
  /** The folder that this process has locked. */
  #held = '';
  #orders: LifeOrders | null = null;
  #service: Service | null = null;
  #logger = loggerTo('', null);
  #pidFile = '';
  readonly #pulse = new Pulse();
  #keepalive: Promise<(orders: LifeOrders) => void> | null = null;
  /** It loads LevelDB, and does so while the server's thread starts. */
  readonly #folderLock: Promise<typeof import('./world/folder-lock.ts')>;
  /** Signals that the server has not acknowledged yet. */
  #unheard = 0;
  #isSignalled = false;

  constructor(input: LaunchInput) {
    const memory = availableMemory();
    const start: ServerStart & ServiceStart = {
      input,
      changes: new Map(),
      isDaemon: isDaemon(),
      isOwned: isOwned(),
      memory,
      pulse: this.#pulse.count,
    };
    this.#server = this.#spawn(start);
    this.#folderLock = import('./world/folder-lock.ts').catch((error: Error) => {
      this.#failed('BAD_INSTALL', levelProblem(error));
      process.exit(1);
    });
    process.on('SIGTERM', (signal) => this.#signalled(signal));
    process.on('SIGINT', (signal) => this.#signalled(signal));
    // Closing the terminal must not end the server, and a signal must not open a debugger.
    process.on('SIGHUP', () => {});
    process.on('SIGUSR1', () => {});
    process.on('uncaughtException', (error) => {
      this.#failed('EXITED', lastWords(error));
      process.exit(1);
    });
    if (start.isOwned) this.#followOwner();
  }

  /** The channel closes when the owner ends. */
  #followOwner(): void {
    const pass = (order: OwnerOrder): void => {
      this.#isSignalled ||= order.kind === 'stop';
      this.#server.postMessage(order);
    };
    const orphaned = (): void => {
      pass({ kind: 'stop' });
      setTimeout(() => endSurely(0), ORPHAN_TIMEOUT);
    };
    process.on('message', pass).on('disconnect', orphaned);
    if (!process.connected) orphaned();
  }

  #spawn(start: ServerStart & ServiceStart): Worker {
    // They make the thread's start slower, and `start()` cannot spare that time.
    if (!start.isOwned) setHeapFlags(start.memory);
    const server = new Worker(SERVER_THREAD, {
      workerData: start,
      // Node's own heap options take precedence.
      resourceLimits: {
        maxOldGenerationSizeMb: heapMegabytes(start.memory),
        maxYoungGenerationSizeMb: 3 * SEMI_SPACE_MEGABYTES,
      },
    });
    server.on('message', (message: Message) => this.#receive(message));
    server.on('error', (error) => {
      if (isMissingFile(error)) this.#failed('BAD_INSTALL', missingFileProblem(error));
      else this.#failed('EXITED', lastWords(error));
    });
    server.on('exit', (code) => {
      const changes = this.#restart;
      this.#restart = null;
      if (changes !== null && code === 0 && !this.#isSignalled) {
        if (this.#orders !== null) this.#vouch({ ...this.#orders, others: [] });
        this.#server = this.#spawn({ ...start, changes });
        return;
      }
      if (this.#pidFile !== '') rmSync(this.#pidFile, { force: true });
      process.exit(code);
    });
    return server;
  }

  /** The parent hears the reason too, because it may not read the log. */
  #failed(code: string, text: string): void {
    this.#logger.warning(text);
    reportToParent({ kind: 'failed', code, text });
  }

  #receive(message: Message): void {
    switch (message.kind) {
      case 'restart':
        this.#restart = message.changes;
        return;
      case 'daemonize':
        this.#server.removeAllListeners('exit');
        startDaemon(message.input, (code) => process.exit(code));
        return;
      case 'service':
        this.#service ??= new Service(message.options, (text) => this.#logger.warning(text));
        return;
      case 'log':
        this.#service?.log(message.level, message.text);
        return;
      case 'report':
        reportToParent(message.report);
        return;
      case 'begun':
        this.#logger = loggerTo(message.logFile, this.#service);
        return;
      case 'hold':
        this.#hold(message.folder);
        return;
      case 'ends':
        this.#service?.stopping();
        setTimeout(() => endSurely(message.code), END_PATIENCE);
        return;
      case 'started':
        this.#pidFile = message.pidFile;
        return;
      case 'ready':
        lowerHelperPriority();
        this.#service?.ready();
        return;
      case 'heard':
        this.#unheard--;
        return;
      case 'http':
        void this.#serveHttp(message);
        return;
      case 'life':
        this.#vouch(message.orders);
    }
  }

  #hold(folder: string): void {
    const tell = (problem: HoldProblem | null): void => {
      const message: ToServer = { kind: 'held', problem };
      this.#server.postMessage(message);
      if (problem === null) this.#held = folder;
    };
    const hold = async (): Promise<void> => (await this.#folderLock).holdFolder(folder);
    (folder === this.#held ? Promise.resolve() : hold()).then(
      () => tell(null),
      (error: Error & { readonly code?: string }) =>
        tell({ code: error.code ?? '', text: error.message }),
    );
  }

  async #serveHttp(order: HttpOrder): Promise<void> {
    const { RealHttp } = await import('./world/http/real-http.ts');
    new RealHttp(order, {
      standsStillFor: () => this.#pulse.standsStillFor(),
      warn: (text) => this.#logger.warning(text),
    });
  }

  #vouch(orders: LifeOrders): void {
    if (this.#keepalive === null && orders.others.length === 0) return;
    this.#keepalive ??= import('./keepalive.ts').then(({ keepalive }) =>
      keepalive(() => this.#pulse.standsStillFor()),
    );
    this.#orders = orders;
    void this.#keepalive.then((follow) => follow(orders));
  }

  #signalled(signal: NodeJS.Signals): void {
    if (this.#unheard > 0) {
      // The server is busy, and the sender is in a hurry.
      this.#logger.warning(`Received ${signal} again, exiting now`);
      endSurely(0);
    }
    this.#service?.stopping();
    this.#unheard++;
    this.#isSignalled = true;
    const message: ToServer = { kind: 'signal', signal };
    this.#server.postMessage(message);
  }
}

function endSurely(code: number): void {
  startWatchdog(END_PATIENCE);
  process.exit(code);
}

/** A counter that the server's thread increments from a timer. */
class Pulse {
  readonly count = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  #seen = 0;
  #since: number = performance.now();

  /** Milliseconds without a change, as seen by calls of this method. */
  standsStillFor(): number {
    const count = Atomics.load(this.count, 0);
    const now = performance.now();
    if (count !== this.#seen) this.#since = now;
    this.#seen = count;
    return now - this.#since;
  }
}

function loggerTo(file: string, service: Service | null): Logger {
  const output = new LogOutput(file);
  return new Logger({
    pid: process.pid,
    wall: () => Date.now(),
    write: (line) => output.write(`${line}\n`),
    forward: (level, text) => service?.log(level, text),
    level: 'notice',
    role: () => 'X',
  });
}

/** Why a thread died, if it could not say so itself. */
function lastWords(error: Error & { readonly code?: string }): string {
  return error.code === 'ERR_WORKER_OUT_OF_MEMORY'
    ? 'Out of memory: the heap is full. No acknowledged write is lost. Restart with more ' +
        'memory, or with a larger --max-old-space-size in NODE_OPTIONS'
    : `Internal error: ${stackOf(error)}`;
}

function run(input: LaunchInput): void {
  const problem = addressSpaceProblem();
  if (problem !== null) {
    writeText(STANDARD_ERROR, `Cannot start: ${problem}\n`);
    reportToParent({ kind: 'failed', code: 'EXITED', text: '' });
    process.exit(1);
  }
  new MainThread(input);
}

// Files a node writes are for its owner alone: data, log and backups.
process.umask(0o077);
if (isDaemon()) process.once('message', run);
else if (!relaunchIfNeeded(endSurely)) run(ownLaunchInput());
