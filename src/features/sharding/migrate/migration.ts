import type { Connection, Words } from '../../../client/connection.ts';
import { ConnectionError } from '../../../client/errors.ts';
import type { MigrateRequest } from '../../../commands/migrate/local-migrations.ts';
import { DELETE_MIGRANTS, READ_MIGRANTS } from '../../../commands/migrate/steps.ts';
import { ErrorReply, isError, OK, type Reply, SimpleString } from '../../../resp/reply.ts';
import { listIn, textIn } from '../../../resp/reply-parts.ts';
import type { Done } from '../host.ts';

/** How often a key is sent that clients keep changing. */
const MAX_ROUNDS = 16;
const MAX_PORT = 65535;
const NO_KEY = new SimpleString('NOKEY');
const NOT_CONNECTED = new ErrorReply('IOERR error or timeout connecting to the client');
const NO_ANSWER = new ErrorReply('IOERR error or timeout reading to target instance');
const KEEPS_CHANGING = new ErrorReply(
  `TRYAGAIN a key has changed each of the ${MAX_ROUNDS} times it was sent. It stays here, and the target ` +
    'has an older copy. Stop its writers, and repeat MIGRATE with REPLACE',
);

/** A redirect or TRYAGAIN would tell the client that nothing has happened. */
function afterSending({ text }: ErrorReply): ErrorReply {
  return new ErrorReply(
    `IOERR the target has got keys that may still be here (${text}). Repeat MIGRATE with REPLACE`,
  );
}

/** A key as it was read. */
interface Migrant {
  readonly key: string;
  /** Its version and fingerprint. */
  readonly state: readonly string[];
  readonly ttl: string;
  readonly payload: string;
}

export interface MigrationSetup {
  readonly request: MigrateRequest;
  /** One that an earlier MIGRATE has left open. */
  readonly cached: Connection | undefined;
  connect(): Connection;
  /** The target may be a Redis Cluster that imports the slot. */
  readonly isAsking: boolean;
  /** Runs an internal command in the client's database. */
  run(words: Words, done: Done): void;
  readonly done: Done;
}

/** One MIGRATE: reads keys, sends them, and deletes those that have not changed. The others go again. */
export class Migration {
  /** To the target; none until there is a key to send. */
  connection: Connection | undefined;
  readonly #setup: MigrationSetup;
  #round = 0;
  /** See `markOf` in commands/migrate/steps.ts. */
  #mark = '';
  /** The first; other keys go on. */
  #failure: ErrorReply | null = null;

  constructor(setup: MigrationSetup) {
    this.#setup = setup;
    this.connection = setup.cached;
  }

  start(): void {
    const { request, done } = this.#setup;
    if (request.keys.length === 0) {
      done(NO_KEY);
      return;
    }
    this.#read([...new Set(request.keys)], (migrants) => {
      if (migrants.length === 0) done(NO_KEY);
      else this.#greet(() => this.#send(migrants, []));
    });
  }

  #read(keys: readonly string[], then: (migrants: Migrant[]) => void): void {
    this.#run([READ_MIGRANTS, ...keys], ([mark, ...found]) => {
      this.#mark ||= String(mark);
      then(
        found.map((one) => {
          const [key = '', version = '', fingerprint = '', ttl = '', payload = ''] =
            listIn(one).map(textIn);
          return { key, state: [version, fingerprint], ttl, payload };
        }),
      );
    });
  }

  /** Keys are sent only after this, so that none lands in the wrong database. */
  #greet(then: () => void): void {
    const { request, cached, connect, done } = this.#setup;
    const { login, db, target } = request;
    if (target.host === '' || !(target.port >= 1 && target.port <= MAX_PORT)) {
      done(NOT_CONNECTED);
      return;
    }
    // AUTH is sent on a cached connection too: the password may have been revoked.
    const commands = [...(login.length > 0 ? [['AUTH', ...login]] : []), ['SELECT', String(db)]];
    this.connection ??= connect();
    this.#ask(commands, ([first]) => {
      const isStale =
        this.connection === cached && first instanceof ConnectionError && !first.isTimeout;
      if (this.#failure === null) then();
      else if (!isStale) this.#end();
      else {
        // The server has closed the idle connection.
        this.#failure = null;
        this.connection = undefined;
        this.#greet(then);
      }
    });
  }

  /** `missing`: keys that the target has from an earlier round, and that are no longer here. */
  #send(migrants: readonly Migrant[], missing: readonly Migrant[]): void {
    const { request, isAsking } = this.#setup;
    const name = isAsking ? 'RESTORE-ASKING' : 'RESTORE';
    const options = this.#round++ > 0 || request.replaces ? ['REPLACE'] : [];
    const commands = migrants.map(({ key, ttl, payload }) => [name, key, ttl, payload, ...options]);
    this.#ask(commands, (replies) => {
      const stored = migrants.filter((_, i) => !isError(replies[i]));
      if (request.copies || stored.length + missing.length === 0) this.#end();
      else this.#delete([...stored, ...missing]);
    });
  }

  #delete(sent: readonly Migrant[]): void {
    const words = sent.flatMap(({ key, state }) => [key, ...state]);
    this.#run([DELETE_MIGRANTS, this.#mark, ...words], ([mark, ...fates]) => {
      this.#mark = String(mark);
      const asking = this.#setup.isAsking ? [['ASKING']] : [];
      const gone = sent.filter((_, i) => fates[i] === 'gone');
      // ASKING fails on a server that is no cluster, and then is not needed.
      const isNeeded = (i: number): boolean => i % (asking.length + 1) === asking.length;
      const commands = gone.flatMap(({ key }) => [...asking, ['DEL', key]]);
      this.#ask(
        commands,
        () => this.#repeat(sent.filter((_, i) => fates[i] === 'changed')),
        isNeeded,
      );
    });
  }

  #repeat(changed: readonly Migrant[]): void {
    if (changed.length > 0 && this.#round >= MAX_ROUNDS) this.#failure ??= KEEPS_CHANGING;
    if (changed.length === 0 || this.#round >= MAX_ROUNDS) {
      this.#end();
      return;
    }
    this.#read(
      changed.map(({ key }) => key),
      (migrants) => {
        const found = new Set(migrants.map(({ key }) => key));
        this.#send(
          migrants,
          changed.filter(({ key }) => !found.has(key)),
        );
      },
    );
  }

  #ask(
    commands: readonly Words[],
    then: (replies: readonly Reply[]) => void,
    isNeeded: (i: number) => boolean = () => true,
  ): void {
    const replies: Reply[] = [];
    const answered = (reply: Reply): void => {
      if (reply instanceof ConnectionError)
        this.#failure ??= reply.wasSent ? NO_ANSWER : NOT_CONNECTED;
      else if (isError(reply) && isNeeded(replies.length))
        this.#failure ??= new ErrorReply(`ERR Target instance replied with error: ${reply.text}`);
      if (replies.push(reply) === commands.length) then(replies);
    };
    for (const words of commands)
      this.connection?.queue(words, answered, this.#setup.request.timeout);
    this.connection?.flush();
    if (commands.length === 0) then(replies);
  }

  #run(words: Words, then: (replies: readonly Reply[]) => void): void {
    this.#setup.run(words, (reply) =>
      isError(reply)
        ? this.#setup.done(this.#round === 0 ? reply : afterSending(reply))
        : then(listIn(reply)),
    );
  }

  #end(): void {
    this.#setup.done(this.#failure ?? OK);
  }
}
