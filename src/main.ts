import { spawn } from 'node:child_process';
import { rmSync } from 'node:fs';
import { setFlagsFromString } from 'node:v8';
import { Worker } from 'node:worker_threads';
import { Logger } from './base/logger.ts';
import { encryptsLinks } from './replica/links/peer-link.ts';
import { type LifeOrders, ProofOfLife } from './replica/proof-of-life.ts';
import type { FromServer, HoldProblem, ServerStart, ToServer } from './threads.ts';
import { holdFolder } from './world/folder-lock.ts';
import { LogOutput } from './world/log-output.ts';
import { availableMemory, heapMegabytes, uncollectedMegabytes } from './world/memory-limits.ts';
import { RealNetwork } from './world/network/real-network.ts';
import { RealRandom } from './world/real.ts';
import { RealClock, RealTimers } from './world/real-clock.ts';

/** Milliseconds a thread may take to end. */
const END_PATIENCE = 1000;

/**
 * The main thread. It gives the server a thread with a heap that fits the machine, forwards signals
 * to it and ends the process when it ends; it is never busy for long.
 */
class MainThread {
  readonly #server: Worker;
  #logger = loggerTo('');
  #pidFile = '';
  readonly #pulse = new Pulse();
  #proofOfLife: ProofOfLife | null = null;
  // What it has to say about certificates, the server's own says too.
  readonly #network = new RealNetwork(() => {});
  /** Signals that the server has not acknowledged yet. */
  #unheard = 0;

  constructor() {
    const memory = availableMemory();
    const start: ServerStart = { memory, pulse: this.#pulse.count };
    // For heaps made from now on; `resourceLimits` has no word for it.
    setFlagsFromString(`--initial-old-space-size=${uncollectedMegabytes(memory)}`);
    this.#server = new Worker(new URL('./server-thread.js', import.meta.url), {
      argv: process.argv.slice(2),
      workerData: start,
      // Node's own heap options take precedence.
      resourceLimits: { maxOldGenerationSizeMb: heapMegabytes(memory) },
    });
    this.#server.on('message', (message: FromServer) => this.#receive(message));
    this.#server.on('error', (error) => this.#logger.warning(lastWords(error)));
    this.#server.on('exit', (code) => {
      if (this.#pidFile !== '') rmSync(this.#pidFile, { force: true });
      process.exit(code);
    });
    process.on('SIGTERM', (signal) => this.#signalled(signal));
    process.on('SIGINT', (signal) => this.#signalled(signal));
    // Closing the terminal must not end the server, and a signal must not open a debugger.
    process.on('SIGHUP', () => {});
    process.on('SIGUSR1', () => {});
  }

  #receive(message: FromServer): void {
    switch (message.kind) {
      case 'begun':
        this.#logger = loggerTo(message.logFile);
        return;
      case 'hold':
        this.#hold(message.folder);
        return;
      case 'ends':
        setTimeout(() => endSurely(message.code), END_PATIENCE);
        return;
      case 'ready':
        this.#pidFile = message.pidFile;
        return;
      case 'heard':
        this.#unheard--;
        return;
      case 'life':
        this.#vouch(message.orders);
    }
  }

  #hold(folder: string): void {
    const tell = (problem: HoldProblem | null): void => {
      const message: ToServer = { kind: 'held', problem };
      this.#server.postMessage(message);
    };
    holdFolder(folder).then(
      () => tell(null),
      (error: Error & { readonly code?: string }) =>
        tell({ code: error.code ?? '', text: error.message }),
    );
  }

  #vouch(orders: LifeOrders): void {
    try {
      if (encryptsLinks(orders)) this.#network.useTls(orders.tls, () => {});
    } catch {
      // The server has found these certificates sound a moment ago, and will complain itself.
    }
    this.#proofOfLife ??= new ProofOfLife({
      world: {
        clock: new RealClock(),
        random: new RealRandom(),
        timers: new RealTimers(),
        network: this.#network,
      },
      standsStillFor: () => this.#pulse.standsStillFor(),
    });
    this.#proofOfLife.follow(orders);
  }

  #signalled(signal: NodeJS.Signals): void {
    if (this.#unheard > 0) {
      // The server is busy, and the sender is in a hurry.
      this.#logger.warning(`Received ${signal} again, exiting now`);
      endSurely(0);
    }
    this.#unheard++;
    const message: ToServer = { kind: 'signal', signal };
    this.#server.postMessage(message);
  }
}

/**
 * A disk that does not answer keeps a process from ending: Node.js waits for its threads. So
 * another process kills this one.
 */
function endSurely(code: number): void {
  const killer = `sleep ${END_PATIENCE / 1000}; kill -9 ${process.pid}`;
  spawn('/bin/sh', ['-c', killer], { detached: true, stdio: 'ignore' }).unref();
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

function loggerTo(file: string): Logger {
  const output = new LogOutput(file);
  return new Logger({
    pid: process.pid,
    wall: () => Date.now(),
    write: (line) => output.write(`${line}\n`),
    level: 'notice',
    role: () => 'X',
  });
}

/** Why the server's thread died, if it could not say so itself. */
function lastWords(error: Error & { readonly code?: string }): string {
  return error.code === 'ERR_WORKER_OUT_OF_MEMORY'
    ? 'Out of memory: the heap is full. Nothing that was acknowledged is lost. Start again with more ' +
        'memory, or with a larger --max-old-space-size in NODE_OPTIONS'
    : `A bug: ${error.stack ?? error.message}`;
}

// Files a node writes are for its owner alone: data, log and backups.
process.umask(0o077);
new MainThread();
