import { existsSync } from 'node:fs';
import { createInterface } from 'node:readline';
import type { Writable } from 'node:stream';
import type { Ownership } from '../base/ownership.ts';
import { MALLOC_SETTINGS } from '../world/service/malloc.ts';
import {
  type Access,
  type DaemonReport,
  NO_ROLE,
  type NodeRole,
  OWNED_ENV,
  type OwnerOrder,
} from '../world/service/owner.ts';
import type { Exit } from './api.ts';
import { Child } from './child.ts';
import { type Failure, unexplainedExit, withRemedy } from './failure.ts';
import { clearRealTimeout, setRealTimeout } from './timers.ts';

/** Characters of standard error that are kept to explain an exit. */
const MAX_OUTPUT = 16_384;
/** Milliseconds after which a node that was asked to stop is killed. */
const STOP_TIMEOUT = 10_000;
/** Parameters with which a node may verify another server's certificate. */
const MAY_USE_TLS = /^--(include|ldap\.|tls-(?!port "0")|raft\.tls-)/;

interface NodeSetup {
  readonly args: readonly string[];
  readonly owner: Ownership;
  /** Where relative paths among `args` begin. */
  readonly cwd: string;
  /** See `janitor.ts`. */
  readonly lifeline: Writable | null;
  readonly log: ((line: string) => void) | null;
  /** One of the public fields has changed. */
  readonly changed: () => void;
}

/** One run of a node, from its start to its exit. */
export class NodeProcess {
  /** Null until it listens. */
  access: Access | null = null;
  role: NodeRole = NO_ROLE;
  /** Null while it runs. */
  exit: Exit | null = null;
  /** The host has asked it to end. */
  isEnding = false;
  /** The last warning in its log. */
  warning = '';
  /** How many calls of {@link flush} it has yet to answer. */
  flushing = 0;
  readonly #child: Child;
  /** The sum of the advances that it has been told of. */
  #timeOffset: number;
  #output = '';
  /** The first reason that it has given for its end. */
  #reported: { readonly code: string; readonly text: string } | null = null;

  constructor({ args, owner, cwd, lifeline, log, changed }: NodeSetup) {
    const env: NodeJS.ProcessEnv = { ...OWNED_ENV };
    for (const [name, value] of Object.entries(MALLOC_SETTINGS))
      env[name] = process.env[name] ?? value;
    // With this variable, Node.js parses all its root certificates before it runs any code.
    if (!args.some((arg) => MAY_USE_TLS.test(arg))) env['NODE_EXTRA_CA_CERTS'] = undefined;
    this.#timeOffset = owner.timeOffset;
    const output = log === null ? 'ignore' : 'pipe';
    this.#child = new Child('main', {
      stdio: ['ignore', output, 'pipe', 'ipc', lifeline ?? 'ignore'],
      env,
      cwd: existsSync(cwd) ? cwd : undefined,
    });
    const { process: child } = this.#child;
    if (log !== null && child.stdout) createInterface(child.stdout).on('line', log);
    child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      this.#output = (this.#output + text).slice(-MAX_OUTPUT);
    });
    child.on('message', (report: DaemonReport) => {
      this.#receive(report);
      changed();
    });
    void this.#child.closed.then((exit) => {
      this.exit = exit;
      changed();
    });
    // Not as arguments of the process, where every user could read a password.
    this.#child.send({ args, owner, files: new Map() });
  }

  get pid(): number | undefined {
    return this.exit === null ? this.#child.process.pid : undefined;
  }

  get isRunning(): boolean {
    return this.exit === null && !this.isEnding;
  }

  /** Why it has ended; null while it runs. */
  get failure(): Failure | null {
    const { exit } = this;
    const { error } = this.#child;
    if (exit === null) return null;
    if (error !== null)
      return withRemedy(error.code ?? 'EXITED', `Cannot start: ${error.message}`, { cause: error });
    const texts = [this.#reported?.text ?? this.warning, this.#output.trim()];
    const said = texts.filter((text) => text !== '').join('\n');
    if (this.#reported !== null) return withRemedy(this.#reported.code, said);
    return unexplainedExit('The node', exit, said);
  }

  flush(): void {
    if (this.access === null) return;
    this.flushing++;
    this.#child.send({ kind: 'flush' } satisfies OwnerOrder);
  }

  link(): void {
    this.#child.send({ kind: 'link' } satisfies OwnerOrder);
  }

  /** Does nothing until the node listens. */
  advanceTo(timeOffset: number): void {
    if (this.access === null || timeOffset <= this.#timeOffset) return;
    this.#timeOffset = timeOffset;
    this.#child.send({ kind: 'advance', timeOffset } satisfies OwnerOrder);
  }

  exited(): Promise<Exit> {
    return this.#child.exited();
  }

  async kill(): Promise<void> {
    this.isEnding = true;
    await this.#child.kill();
  }

  /** Lets it send its finished replies and close its files. */
  async stop(): Promise<void> {
    this.isEnding = true;
    this.#child.send({ kind: 'stop' } satisfies OwnerOrder);
    const timer = setRealTimeout(() => void this.kill(), STOP_TIMEOUT);
    await this.exited();
    clearRealTimeout(timer);
  }

  #receive(report: DaemonReport): void {
    if (report.kind === 'warning') this.warning = report.text;
    else if (report.kind === 'access') this.access = report.access;
    else if (report.kind === 'flushed') this.flushing--;
    else if (report.kind === 'role') this.role = report.role;
    else if (report.kind === 'failed') this.#reported ??= report;
  }
}
