import type { LocalCommand, LocalContext } from '../../commands/command.ts';
import { Deferred, Postponed } from '../../commands/local.ts';
import { Args } from '../../resp/args.ts';
import { ReplyWriter } from '../../resp/encoder.ts';
import {
  EncodedReply,
  ErrorReply,
  isError,
  OK,
  type Reply,
  VerbatimReply,
} from '../../resp/reply.ts';
import { textIn } from '../../resp/reply-parts.ts';
import type { Pause } from '../dispatch/pause.ts';
import { NO_LEADER } from '../errors.ts';
import { decoded } from '../session/decoded.ts';
import type { Session } from '../session/session.ts';
import type { StatusSource } from '../status/source.ts';
import type { AllNodes } from './all-nodes.ts';

const KIND = 'command';
const NO_SUCH_CLIENT = 'ERR No such client';
const NOT_SPREAD = new ErrorReply('ERR this node does not run that command for another node');

/** Makes one reply of those of all nodes, none of which is an error. */
type Merge = (replies: readonly Reply[]) => Reply;

const sum: Merge = (replies) => replies.reduce<number>((total, one) => total + Number(one), 0);
const ok: Merge = () => OK;
const lines: Merge = (replies) => {
  const texts = replies.map((one) => (one instanceof VerbatimReply ? one.text : textIn(one)));
  return new VerbatimReply('txt', texts.join(''));
};

/** The local commands that every node runs. */
const MERGES: ReadonlyMap<string, Merge> = new Map([
  ['client|list', lines],
  // The form with only an address answers OK.
  ['client|kill', (replies) => (typeof replies[0] === 'number' ? sum(replies) : OK)],
  ['client|unblock', sum],
  ['client|pause', ok],
  ['client|unpause', ok],
  ['config|resetstat', ok],
  ['config|rewrite', ok],
  ['slowlog|reset', ok],
  ['commandlog|reset', ok],
]);

/** Those of them that also run on all gateways. */
export const OF_GATEWAYS: ReadonlySet<string> = new Set([
  'client|list',
  'client|kill',
  'client|unblock',
  'client|pause',
  'client|unpause',
]);

interface CommandRequest {
  readonly words: readonly string[];
  /** The first round of CLIENT PAUSE: see {@link Pause.sparingProxied}. */
  readonly sparesProxied: boolean;
}

type Parts = Pick<StatusSource, 'clients' | 'facts' | 'dispatcher' | 'services' | 'touch'>;

/** Runs commands about clients on all nodes, so that a program's connections share one server. */
export class SpreadCommands {
  readonly #host: Parts;
  readonly #nodes: AllNodes;

  /** `runHere` runs a local command for no client of this node; undefined: it is not one of `names`. */
  constructor(
    host: Parts,
    nodes: AllNodes,
    runHere: (args: Args, names: Pick<ReadonlySet<string>, 'has'>) => Reply | Postponed | undefined,
  ) {
    this.#host = host;
    this.#nodes = nodes;
    const serve = (
      { words, sparesProxied }: CommandRequest,
      done: (text: string) => void,
    ): void => {
      const run = (): Reply | Postponed => runHere(Args.of(words), MERGES) ?? NOT_SPREAD;
      const answer = (reply: Reply): void => {
        const writer = new ReplyWriter();
        writer.write(reply, 2);
        done(Buffer.from(writer.view()).latin1Slice());
      };
      const own = sparesProxied ? host.dispatcher.pause.sparingProxied(run) : run();
      const reply = this.#withGateways(own, words, null);
      if (reply instanceof Postponed) reply.start(answer);
      else answer(reply as Reply);
      host.touch();
    };
    nodes.serve(KIND, { body: 'commandRequest', value: 'text', serve });
  }

  /** The command as the standalone port runs it; undefined: as it is. */
  variantOf(command: LocalCommand): LocalCommand['run'] | undefined {
    if (!MERGES.has(command.name)) return undefined;
    return (context, args) => {
      const runHere = (): Reply | Deferred =>
        this.#withGateways(command.run(context, args), args.strings(), context.session as Session);
      if (namesOwnClient(this.#host, command, args)) return command.run(context, args);
      if (this.#nodes.isAlone) return runHere();
      const outage = this.outageFor(command, args);
      if (outage !== null) return outage;
      return command.name === 'client|pause'
        ? this.#pause(command, context, args.copy())
        : this.#spread(runHere(), args.strings(), command.name);
    };
  }

  /** A node that is starting or cut off would answer for itself alone. */
  outageFor(command: LocalCommand, args: Args): ErrorReply | null {
    if (!MERGES.has(command.name) || this.#staysHere(command, args)) return null;
    if (this.#nodes.isStarting) return NO_LEADER;
    return this.#host.facts.clusterIsHealthy || command.name === 'client|unpause'
      ? null
      : NO_LEADER;
  }

  #staysHere(command: LocalCommand, args: Args): boolean {
    return this.#nodes.isAlone || namesOwnClient(this.#host, command, args);
  }

  /** A leader answers for the gateways of its group too. */
  #withGateways(
    own: Reply | Deferred,
    words: readonly string[],
    asker: Session | null,
  ): Reply | Deferred {
    const { gateways } = this.#host.services;
    const name = words.slice(0, 2).join('|').toLowerCase();
    if (gateways === undefined || !OF_GATEWAYS.has(name) || gateways.list().length === 0)
      return own;
    return joined(own, name, (done) => gateways.ask(words, asker, done));
  }

  #spread(own: Reply | Deferred, words: readonly string[], name: string): Reply | Deferred {
    return joined(own, name, (done) => this.#ask({ words, sparesProxied: false }, done));
  }

  #pause(command: LocalCommand, context: LocalContext, args: Args): Reply | Deferred {
    const words = args.strings();
    const own = this.#host.dispatcher.pause.sparingProxied(() => command.run(context, args));
    if (own !== OK) return own;
    const runHere = (): Reply | Deferred =>
      this.#withGateways(command.run(context, args), words, context.session as Session);
    return new Postponed((done) =>
      this.#ask({ words, sparesProxied: true }, (first) => {
        const second = isError(first) ? first : this.#spread(runHere(), words, command.name);
        if (second instanceof Postponed) second.start(done);
        else done(second as Reply);
      }),
    );
  }

  #ask(body: CommandRequest, done: (replies: Reply[] | ErrorReply) => void): void {
    const replyIn = (text: unknown): Reply =>
      decoded(new EncodedReply(Buffer.from(`${text}`, 'latin1')));
    // Workers list the clients when they start, and must not fail because another machine has died.
    const skipsSilent = body.words[1]?.toLowerCase() === 'list';
    this.#nodes.ask({ kind: KIND, body, skipsSilent }, (answers) =>
      done(answers instanceof ErrorReply ? answers : answers.map(({ value }) => replyIn(value))),
    );
  }
}

export function namesOwnClient(
  { clients }: Pick<Parts, 'clients'>,
  { name }: LocalCommand,
  args: Args,
): boolean {
  const isById = args.count === 4 && args.is(2, 'ID');
  const at = name === 'client|unblock' ? 2 : isById ? 3 : 0;
  return at > 0 && clients.find(Number(args.string(at))) !== undefined;
}

/** Merges this server's reply to the command `name` with those that `ask` gets, unless it is a failure. */
export function joined(
  own: Reply | Deferred,
  name: string,
  ask: (done: (others: Reply[] | ErrorReply) => void) => void,
): Reply | Deferred {
  if (!(own instanceof Postponed) && (own instanceof Deferred || isFailure(own))) return own;
  return new Postponed((done) => {
    const askOthers = (first: Reply): void =>
      ask((others) => done(isError(others) ? others : merged(name, [first, ...others])));
    if (own instanceof Postponed) own.start(askOthers);
    else askOthers(own);
  });
}

/** A client that one node lacks may be at another. */
function isFailure(reply: Reply): boolean {
  return isError(reply) && reply.text !== NO_SUCH_CLIENT;
}

/** Makes one reply of those that several servers have given to the command `name`. */
function merged(name: string, replies: readonly Reply[]): Reply {
  const merge = MERGES.get(name) ?? ok;
  const found = replies.filter((reply) => !isError(reply));
  return replies.find(isFailure) ?? (found.length === 0 ? (replies[0] as Reply) : merge(found));
}
