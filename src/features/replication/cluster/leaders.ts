import { Malformed, readPeerJson } from '../../../base/peer-json/read.ts';
import { NO_TIMEOUT } from '../../../client/connection.ts';
import { fanOut } from '../../../client/fan-out.ts';
import type { GroupClient } from '../../../client/group-client.ts';
import { ErrorReply, isError, type Reply } from '../../../resp/reply.ts';
import { listIn, textIn } from '../../../resp/reply-parts.ts';
import type { Done } from '../../sharding/host.ts';
import { groupTime } from '../group-time.ts';
import type { ReplicationHost } from '../host.ts';
import { type FeedFacts, GAP } from './feed-requests.ts';

/** Election timeouts that a group gets to answer. */
const ELECTIONS = 3;
/** In ms: clocks that differ by less count as equal. */
const SAME_TIME = 1000;

export type Request = readonly [name: string, ...words: (string | number)[]];

/** A leader's answer to `OPEN` or `READ`. */
export interface Reading extends FeedFacts {
  readonly bytes: Buffer;
  /** What must be added to its times, so that they are by the clocks of this node's group. */
  readonly shift: number;
}

export function isGap({ text }: ErrorReply): boolean {
  return text.startsWith(GAP);
}

/** The error without its code. */
export function reasonOf({ text }: ErrorReply): string {
  return text.replace(/^[A-Z]+ /, '');
}

export function bytesIn(reply: Reply | undefined): Buffer {
  if (reply instanceof Uint8Array) return Buffer.from(reply.buffer, reply.byteOffset, reply.length);
  return Buffer.from(textIn(reply), 'latin1');
}

/** One consumer's connections to the leaders of the groups. Errors name their group. */
export class Leaders {
  readonly #host: ReplicationHost;
  readonly #consumer: string;
  readonly #clients: Map<string, GroupClient> = new Map();
  #isClosed = false;

  constructor(host: ReplicationHost, consumer: string) {
    this.#host = host;
    this.#consumer = consumer;
  }

  /** Sends a request of RAFT.SLOTS FEED. A slow one is never repeated, and may take as long as it likes. */
  ask(group: string, [name, ...words]: Request, done: Done, isSlow = false): void {
    this.call(group, ['FEED', name, this.#consumer, ...words], done, isSlow);
  }

  /** Sends a subcommand of RAFT.SLOTS. */
  call(group: string, words: Request, done: Done, isSlow = false): void {
    if (this.#isClosed) return;
    const timeout = ELECTIONS * this.#host.settings.raftElectionTimeout;
    const options = {
      timeout,
      isIdempotent: !isSlow,
      answerTimeout: isSlow ? NO_TIMEOUT : undefined,
    };
    this.#client(group).call(['RAFT.SLOTS', ...words.map(String)], options, (reply) => {
      if (!this.#isClosed) done(isError(reply) ? this.#named(group, reply) : reply);
    });
  }

  /**
   * Asks several groups at once. `done` gets their readings in that order, or one error: a gap if
   * there is any.
   */
  read(requests: ReadonlyMap<string, Request>, done: (all: Reading[] | ErrorReply) => void): void {
    const sentAt = groupTime(this.#host);
    fanOut<[string, Request], Reading | ErrorReply>(
      [...requests],
      ([group, request], answer) =>
        this.ask(group, request, (reply) =>
          answer(isError(reply) ? reply : readingOf(reply, sentAt, groupTime(this.#host))),
        ),
      (answers) => {
        const all = [...answers.values()];
        const errors = all.filter(isError);
        done(errors.find(isGap) ?? errors[0] ?? (all as Reading[]));
      },
    );
  }

  /** Tells a group that the consumer needs nothing more of it. */
  leave(group: string): void {
    this.ask(group, ['LEAVE'], () => {
      const client = this.#clients.get(group);
      if (client?.isIdle !== true) return;
      this.#clients.delete(group);
      client.close();
    });
  }

  /** No callback is called afterwards. Requests that were sent still arrive. */
  close(): void {
    this.#isClosed = true;
    for (const client of this.#clients.values()) client.close();
  }

  #client(group: string): GroupClient {
    const { calls } = this.#host.groups;
    const client =
      this.#clients.get(group) ??
      (group === calls.ownGroup ? calls.ownClient() : calls.client(group));
    this.#clients.set(group, client);
    return client;
  }

  #named(group: string, error: ErrorReply): ErrorReply {
    if (this.#host.groups.store.lastView?.group(group)?.status === 'forgotten')
      return new ErrorReply(`${GAP} group ${group} has been removed`);
    if (error.text.includes('unknown subcommand'))
      return new ErrorReply(`ERR group ${group} runs an earlier release. Upgrade its nodes`);
    return new ErrorReply(`${isGap(error) ? GAP : 'ERR'} group ${group}: ${reasonOf(error)}`);
  }
}

function readingOf(reply: Reply, sentAt: number, now: number): Reading | ErrorReply {
  const [text, bytes] = listIn(reply);
  const facts = readPeerJson<FeedFacts>('feedFacts', textIn(text));
  if (facts instanceof Malformed)
    return new ErrorReply(`ERR ${facts.describe("a leader's answer")}`);
  const isSame = facts.time > sentAt - SAME_TIME && facts.time < now + SAME_TIME;
  return { ...facts, bytes: bytesIn(bytes), shift: isSame ? 0 : Math.floor(sentAt - facts.time) };
}
