import type { LogLevel } from '../../base/logger.ts';
import { reportToParent } from './daemon.ts';
import type { LaunchInput } from './launch-input.ts';
import type { OwnerReport } from './owner.ts';
import { Syslog, type SyslogOptions } from './syslog.ts';
import { notifySystemd } from './systemd.ts';

export interface ServiceStart {
  readonly input: LaunchInput;
  /** This is already the background process. */
  readonly isDaemon: boolean;
  /** A program has started this process with `start()`. */
  readonly isOwned: boolean;
}

interface ServiceOptions {
  readonly syslog: SyslogOptions | null;
  readonly isSupervised: boolean;
}

/** From the server's thread to the main thread. */
export type ServiceMessage =
  | { readonly kind: 'daemonize'; readonly input: LaunchInput }
  | { readonly kind: 'service'; readonly options: ServiceOptions }
  | { readonly kind: 'report'; readonly report: OwnerReport }
  | { readonly kind: 'log'; readonly level: LogLevel; readonly text: string };

/** Reports to whatever watches this process: syslog, systemd, or the parent of a daemon. */
export class Service {
  readonly #syslog: Syslog | null;
  readonly #warn: (text: string) => void;
  #notifies: boolean;

  constructor({ syslog, isSupervised }: ServiceOptions, warn: (text: string) => void) {
    this.#syslog = syslog === null ? null : new Syslog(syslog, warn);
    this.#warn = warn;
    this.#notifies = isSupervised;
  }

  log(level: LogLevel, text: string): void {
    this.#syslog?.write(level, text);
    if (level === 'warning') reportToParent({ kind: 'warning', text });
  }

  ready(): void {
    reportToParent({ kind: 'ready' });
    if (this.#notifies)
      notifySystemd(['READY=1', 'STATUS=Ready to accept connections'], this.#warn);
  }

  stopping(): void {
    if (this.#notifies) notifySystemd(['STOPPING=1'], this.#warn);
    this.#notifies = false;
  }
}
