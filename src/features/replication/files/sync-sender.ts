import type { SyncWishes } from '../../../commands/feed/local-replicas.ts';
import { RdbEnvelope, type RdbHead } from '../../../redis-files/rdb-writer.ts';
import { isError } from '../../../resp/reply.ts';
import type { Upgraded } from '../../../server/session/connection.ts';
import type { Socket } from '../../../world/world.ts';
import type { ExportRun } from './export-run.ts';

/** No more is translated while the socket holds this much. */
const MAX_UNSENT_BYTES: number = 1024 * 1024;

/** Only a reader that wants the length first needs `rewind`. */
export type ExportedKeys = Pick<ExportRun, 'next' | 'end' | 'ending'> &
  Partial<Pick<ExportRun, 'rewind'>>;

interface SyncSetup {
  readonly socket: Socket;
  readonly run: ExportedKeys;
  readonly facts: RdbHead;
  readonly wishes: SyncWishes;
  /** Forty random chars. */
  readonly mark: string;
  /** The socket has the whole file. */
  readonly sent: () => void;
}

/** Writes an export to a connection after SYNC or PSYNC. A failure shows as a file without its end. */
export class SyncSender implements Upgraded {
  readonly #setup: SyncSetup;
  readonly #envelope: RdbEnvelope = new RdbEnvelope();
  readonly #head: Buffer;
  #awaitsRoom = false;

  constructor(setup: SyncSetup) {
    this.#setup = setup;
    const { facts, wishes } = setup;
    const libraries = wishes.wantsFunctions ? facts.libraries : [];
    this.#head = this.#envelope.head({ ...facts, libraries });
  }

  start(): void {
    const { wishes, mark } = this.#setup;
    if (wishes.takesEndMark) this.#open(`EOF:${mark}`);
    else this.#measure(this.#head.length + new RdbEnvelope().end().length);
  }

  /** The export may have ended while the reader took nothing. */
  look(): void {
    if (this.#awaitsRoom && this.#setup.run.ending !== null) this.#setup.socket.destroy();
  }

  data(): void {}

  drained(): void {
    if (!this.#awaitsRoom) return;
    this.#awaitsRoom = false;
    this.#send();
  }

  closed(): void {
    this.#setup.run.end();
  }

  /** A client that wants the length first makes the snapshot be translated twice. */
  #measure(bytes: number): void {
    this.#next((records) => {
      if (records !== null) {
        this.#measure(bytes + records.length);
        return;
      }
      this.#setup.run.rewind?.();
      this.#open(String(bytes));
    });
  }

  #open(length: string): void {
    this.#setup.socket.writev([Buffer.from(`$${length}\r\n`, 'latin1'), this.#head]);
    this.#send();
  }

  #send(): void {
    const { socket, wishes, mark, run, sent } = this.#setup;
    this.#next((records) => {
      if (records === null) {
        socket.writev([
          this.#envelope.end(),
          Buffer.from(wishes.takesEndMark ? mark : '', 'latin1'),
        ]);
        run.end();
        sent();
        return;
      }
      socket.write(this.#envelope.body(records));
      if (socket.buffered < MAX_UNSENT_BYTES) this.#send();
      else this.#awaitsRoom = true;
    });
  }

  #next(then: (records: Buffer | null) => void): void {
    const { run, socket, wishes } = this.#setup;
    if (!wishes.wantsKeys) then(null);
    else {
      run.next((records) => {
        if (isError(records)) socket.destroy();
        else then(typeof records === 'number' ? null : records);
      });
    }
  }
}
