import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { createInterface } from 'node:readline';
import type { Test } from 'tap';
import type { LaunchedProcess } from '../../../support/launch.ts';
import { RealNode } from '../../../support/real-node.ts';
import { startDaemon, workFolder } from '../../daemon.ts';
import { environment, type Programs } from './programs.ts';

const IS_FULL = process.env['FULL'] === 'yes';
const BATCH = 3;
/** With so few jobs outstanding, workers are now busy and now blocked. */
const MAX_BACKLOG = 12;
/** At the full rate of `make apps`, the workers alone keep two cores busy. */
const TICK_MS = IS_FULL ? 150 : 450;

/**
 * A worker process and a producer process. Jobs are numbers, which the worker appends to the file
 * `completed`. The producer reads a line of them, prints `enqueued N` or `error TEXT` for each, then `ready`.
 */
export class JobQueue {
  readonly name: string;
  readonly enqueued: number[] = [];
  readonly producerErrors: string[] = [];
  /** Workers catch most errors, and only log them. */
  readonly workerErrors: string[] = [];
  /** A worker that exits is started again, as a service manager would do. */
  workerExits = 0;
  isProducing = true;
  #sent = 0;
  #isReady = true;
  #lastHeard = 0;
  /** Of one enqueue, except the first. A client that times out may send a job again. */
  #slowestMs = 0;
  readonly #file: string;
  readonly #producer: LaunchedProcess;
  #worker: LaunchedProcess;

  constructor(t: Test, { name, worker, producer }: Programs, port: number) {
    this.name = name;
    const dir = workFolder(t);
    this.#file = path.join(dir, 'completed');
    writeFileSync(this.#file, '');
    const start = (command: readonly string[]): LaunchedProcess =>
      startDaemon(t, command, dir, environment(`redis://127.0.0.1:${port}`));
    this.#worker = this.#watch(start(worker));
    this.#producer = start(producer);
    const { stdin, stdout } = this.#producer.process;
    stdin.on('error', (error) => this.producerErrors.push(String(error)));
    createInterface({ input: stdout }).on('line', (line) => this.#hear(line));
    const timer = setInterval(() => {
      if (!this.#worker.isRunning) {
        this.workerExits++;
        this.#worker = this.#watch(start(worker));
      }
      this.#produce();
    }, TICK_MS);
    t.teardown(() => clearInterval(timer));
  }

  #watch(worker: LaunchedProcess): LaunchedProcess {
    for (const input of [worker.process.stdout, worker.process.stderr]) {
      createInterface({ input }).on('line', (line) => {
        if (/error|CROSSSLOT|TRYAGAIN|reconnect|connection.*lost/i.test(line))
          this.workerErrors.push(line);
      });
    }
    return worker;
  }

  #hear(line: string): void {
    if (line !== 'ready' && this.enqueued.length > 0) {
      this.#slowestMs = Math.max(this.#slowestMs, performance.now() - this.#lastHeard);
    }
    this.#lastHeard = performance.now();
    if (line === 'ready') this.#isReady = true;
    else if (line.startsWith('enqueued ')) this.enqueued.push(Number(line.split(' ')[1]));
    else if (line.startsWith('error ')) this.producerErrors.push(line);
  }

  /** Sends jobs at once, and from then on at every tick. */
  resume(): void {
    this.isProducing = true;
    this.#produce();
  }

  #produce(): void {
    if (!this.isProducing || !this.#isReady) return;
    // A booting node sees none of the jobs, which would only take the CPU from it.
    if (!IS_FULL && RealNode.starting > 0) return;
    const newest = this.completed().reduce((a, b) => Math.max(a, b), 0);
    if (this.enqueued.filter((job) => job > newest).length >= MAX_BACKLOG) return;
    this.#isReady = false;
    this.#lastHeard = performance.now();
    const jobs = Array.from({ length: BATCH }, () => ++this.#sent);
    this.#producer.process.stdin.write(`${jobs.join(' ')}\n`);
  }

  /** A job that ran twice is listed twice. */
  completed(): number[] {
    return readFileSync(this.#file, 'utf8').split('\n').slice(0, -1).map(Number);
  }

  /** Jobs that the producer was given, and that have not completed. */
  outstanding(): number[] {
    const completed = new Set(this.completed());
    return Array.from({ length: this.#sent }, (_, i) => i + 1).filter((job) => !completed.has(job));
  }

  /** Jobs that were enqueued without an error, and have not completed. */
  missing(): number[] {
    const completed = new Set(this.completed());
    return this.enqueued.filter((job) => !completed.has(job));
  }

  get isProducerIdle(): boolean {
    return this.#isReady;
  }

  toString(): string {
    const completed = this.completed();
    return [
      `${this.name}: ${this.enqueued.length} jobs`,
      `${this.missing().length} lost`,
      `${completed.length - new Set(completed).size} duplicates`,
      `${this.workerExits} worker exits`,
      `${this.producerErrors.length} producer errors`,
      `slowest enqueue ${Math.round(this.#slowestMs)} ms`,
    ].join(', ');
  }
}
