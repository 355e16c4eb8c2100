import { addressText } from '../../../base/address.ts';
import { type Connection, request, type Words } from '../../../client/connection.ts';
import { ConnectionError, outcomeOf } from '../../../client/errors.ts';
import { LOCK_KEYS, UNLOCK_KEYS } from '../../../commands/external/entries.ts';
import type { HostPort } from '../../../commands/local.ts';
import type { MigrateOptions } from '../../../commands/migrate/local-migrations.ts';
import type { Replica } from '../../../replica/replica.ts';
import { ErrorReply, isError, OK } from '../../../resp/reply.ts';
import { listIn, textIn } from '../../../resp/reply-parts.ts';
import { peerSetup } from '../../../server/node/peer-setup.ts';
import type { Done, GroupsHost } from '../host.ts';

/** Election timeouts for which the importing group may be silent. */
const PATIENCE = 10;
const BUSY = new ErrorReply('ERR RedisRaft only supports one concurrent migration currently');
const NOT_CONNECTED = new ErrorReply(
  'ERR failed to connect to cluster for migrate, please check logs',
);
const DROPPED = new ErrorReply(
  'ERR connection dropped importing keys into remote cluster, try again',
);

/** MIGRATE in a migrating slot: locks keys, imports them, deletes them. After a failure they stay locked. */
export class KeyExport {
  readonly #host: GroupsHost;
  #isBusy = false;
  #connection: Connection | null = null;

  constructor(host: GroupsHost) {
    this.#host = host;
    host.events.closing.add(() => this.#connection?.close());
  }

  run(leader: Replica, db: number, { keys, login }: MigrateOptions, answer: Done): void {
    if (this.#isBusy) {
      answer(BUSY);
      return;
    }
    this.#isBusy = true;
    const done: Done = (reply) => {
      this.#isBusy = false;
      answer(reply);
    };
    const { term } = leader.raft;
    const send: Done = (locked) => {
      const [index, group, session, ...rest] = listIn(locked);
      if (rest.length === 0) {
        done(isError(locked) ? locked : 'OK');
        return;
      }
      const pairs = rest.map(textIn);
      const nodes = leader.keyspace.slots?.group(textIn(group))?.nodes ?? [];
      const words = ['RAFT.IMPORT', String(term), textIn(session), ...pairs];
      this.#import(nodes, { login, words }, NOT_CONNECTED, (reply) => {
        if (isError(reply)) done(reply);
        else this.#unlock([String(index), ...pairs.filter((_, i) => i % 2 === 0)], db, done);
      });
    };
    this.#host.own.run([LOCK_KEYS, ...keys], send, { db });
  }

  /** Goes on to the next node while it is sure that none has imported anything. */
  #import(
    [node, ...others]: readonly HostPort[],
    call: { readonly login: readonly string[]; readonly words: Words },
    failure: ErrorReply,
    done: Done,
  ): void {
    if (node === undefined) {
      done(failure);
      return;
    }
    const { settings, logger } = this.#host;
    const setup = peerSetup(this.#host, PATIENCE * settings.raftElectionTimeout);
    this.#connection = request({ ...setup, login: call.login }, node, call.words, (reply) => {
      if (!isError(reply)) done(OK);
      else if (!(reply instanceof ConnectionError)) {
        const refusal = new ErrorReply(`ERR RAFT.IMPORT failed: ${reply.text}`);
        if (outcomeOf(reply) === 'not-run') this.#import(others, call, refusal, done);
        else done(refusal);
      } else if (reply.wasSent || this.#host.lifecycle.isStopping) done(DROPPED);
      else {
        logger.notice(`MIGRATE cannot connect to ${addressText(node)}: ${reply.text}`);
        this.#import(others, call, failure, done);
      }
    });
  }

  #unlock(words: readonly string[], db: number, done: Done): void {
    const answer: Done = (reply) =>
      done(
        isError(reply)
          ? new ErrorReply(`ERR Unable to unlock/delete migrated keys, try again (${reply.text})`)
          : OK,
      );
    this.#host.own.run([UNLOCK_KEYS, ...words], answer, { db });
  }
}
