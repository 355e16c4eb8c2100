import type { Words } from '../../../client/connection.ts';
import { Args } from '../../../resp/args.ts';
import type { Reply } from '../../../resp/reply.ts';
import { decoded } from '../../session/decoded.ts';
import { OwnSession, type OwnSessionHost } from '../../session/own-session.ts';
import type { Done } from '../host.ts';

interface OwnCommandsHost extends OwnSessionHost {
  later(callback: () => void): void;
  touch(): void;
}

/** A string of a reply, which is a buffer if it is long. */
export function textIn(reply: Reply | undefined): string {
  if (reply instanceof Uint8Array)
    return Buffer.from(reply.buffer, reply.byteOffset, reply.length).latin1Slice();
  return typeof reply === 'string' ? reply : '';
}

export function listIn(reply: Reply | undefined): readonly Reply[] {
  return Array.isArray(reply) ? reply : [];
}

/** Runs internal commands where those of clients would run, any number at a time. */
export class OwnCommands {
  readonly #host: OwnCommandsHost;
  /** Reused, because a leader keeps a session for each that has proxied a command. */
  readonly #idle: Runner[] = [];

  constructor(host: OwnCommandsHost) {
    this.#host = host;
  }

  /** `done` never runs while an entry is being applied. */
  run(words: Words, db: number, done: Done): void {
    const runner = this.#idle.pop() ?? new Runner(this.#host);
    runner.done = (reply) =>
      this.#host.later(() => {
        this.#idle.push(runner);
        done(reply);
        this.#host.touch();
      });
    runner.session.run(Args.of(words), db);
    this.#host.touch();
  }
}

class Runner {
  readonly session: OwnSession;
  done: Done = () => {};

  constructor(host: OwnSessionHost) {
    this.session = new OwnSession(host, (reply) => this.done(decoded(reply)));
  }
}
