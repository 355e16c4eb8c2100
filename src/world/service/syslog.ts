import { type ChildProcess, spawn } from 'node:child_process';
import type { LogLevel } from '../../base/logger.ts';

export interface SyslogOptions {
  readonly ident: string;
  readonly facility: string;
}

/** Lines are dropped while this many bytes wait for syslog. */
const MAX_WAITING_BYTES: number = 1024 * 1024;
/** Milliseconds before a `logger` that has failed is started again. */
const RETRY_DELAY = 60_000;

/**
 * Writes to syslog through the `logger` program, because Node.js has no Unix datagram sockets. There is
 * one process for each severity in use: only util-linux can read the severity from a line.
 */
export class Syslog {
  readonly #options: SyslogOptions;
  readonly #warn: (text: string) => void;
  readonly #loggers: Map<LogLevel, ChildProcess> = new Map();

  constructor(options: SyslogOptions, warn: (text: string) => void) {
    this.#options = options;
    this.#warn = warn;
  }

  write(level: LogLevel, text: string): void {
    const { stdin } = this.#loggers.get(level) ?? this.#start(level);
    if (stdin?.writable === true && stdin.writableLength < MAX_WAITING_BYTES)
      stdin.write(`${text}\n`);
  }

  #start(level: LogLevel): ChildProcess {
    const { ident, facility } = this.#options;
    const priority = `${facility}.${level === 'verbose' ? 'info' : level}`;
    // Detached, so that Ctrl-C does not lose the last lines. It exits when its input closes.
    const child = spawn('logger', ['-t', `${ident}[${process.pid}]`, '-p', priority], {
      detached: true,
      stdio: ['pipe', 'ignore', 'ignore'],
    });
    this.#loggers.set(level, child);
    const failed = (reason: string): void => {
      this.#warn(
        `Cannot write to syslog: ${reason}. syslog-enabled needs a working 'logger' program`,
      );
      setTimeout(() => this.#loggers.delete(level), RETRY_DELAY).unref();
    };
    child.on('error', (error) => failed(error.message));
    child.on('exit', (code, signal) => {
      // A service manager stops all processes of the service together.
      if (signal === 'SIGTERM') this.#loggers.delete(level);
      else failed(`logger exited with ${code ?? signal}`);
    });
    // A broken pipe is reported as the exit.
    child.stdin?.on('error', () => {});
    return child;
  }
}
