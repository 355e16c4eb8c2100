import type { LocalCommand } from '../../commands/command.ts';
import { runForAllGroups } from '../../commands/follow/replicaof.ts';
import { Postponed } from '../../commands/local.ts';
import { ErrorReply, isError, OK, type Reply, SimpleString } from '../../resp/reply.ts';
import { NO_LEADER } from '../errors.ts';
import type { Shared } from '../node/shared.ts';
import type { AllNodes } from './all-nodes.ts';

const KIND = 'promote';
const UNKNOWN = new ErrorReply('TIMEOUT no reply from the leader');

/** REPLICAOF NO ONE on the standalone port: a follower passes it to the leader, which has the link. */
export class Promotion {
  readonly #host: Pick<Shared, 'node' | 'services'>;
  readonly #nodes: AllNodes;

  constructor(host: Pick<Shared, 'node' | 'services'>, nodes: AllNodes) {
    this.#host = host;
    this.#nodes = nodes;
    const serve = (isForced: boolean, done: (text: string | null) => void): void => {
      const following = host.services.replication?.following;
      if (following === undefined || host.node.replica?.isLeader !== true) done(NO_LEADER.text);
      else following.promote(isForced, (reply) => done(textOf(reply)));
    };
    nodes.serve(KIND, { body: 'flag', value: 'textOrNull', serve });
  }

  /** The command as the standalone port runs it; undefined: as it is. */
  variantOf(command: LocalCommand): LocalCommand['run'] | undefined {
    if (command.name !== 'replicaof' && command.name !== 'slaveof') return undefined;
    if (this.#host.node.replica?.keyspace.slots?.servesAll === false) return runForAllGroups;
    return (context, args) => {
      const reply = command.run(context, args);
      const id = this.#host.node.replica?.leader;
      const isForLeader = reply instanceof ErrorReply && reply.text.startsWith('MOVED ');
      if (!isForLeader || id === undefined) return reply;
      const request = { kind: KIND, body: args.count === 4 };
      return new Postponed((done) =>
        this.#nodes.askOne({ group: null, id }, request, (answers) => {
          const [answer] = answers instanceof ErrorReply ? [] : answers;
          if (answer === undefined) done(UNKNOWN);
          else done(replyOf(answer.value as string | null));
        }),
      );
    };
  }
}

/** The leader's reply travels as null for a plain OK, and otherwise as its text. */
function textOf(reply: Reply): string | null {
  return isError(reply) || (reply instanceof SimpleString && reply.text !== OK.text)
    ? reply.text
    : null;
}

function replyOf(text: string | null): Reply {
  if (text === null) return OK;
  return text.startsWith('OK ') ? new SimpleString(text) : new ErrorReply(text);
}
