import { assert, fail } from '../../base/assert.ts';
import { asNodeId } from '../../base/ids.ts';
import {
  checkPeerValue,
  Malformed,
  readPeerJson,
  type SchemaName,
} from '../../base/peer-json/read.ts';
import { outcomeOf } from '../../client/errors.ts';
import { fanOut } from '../../client/fan-out.ts';
import type { GroupClient } from '../../client/group-client.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import { textIn } from '../../resp/reply-parts.ts';
import { otherGroups } from '../../slots/state.ts';
import { callTimeout } from '../node/hold-time.ts';
import type { Shared } from '../node/shared.ts';
import { SILENT, UNREACHABLE, WITNESS } from '../status/peer-questions.ts';
import type { Answer } from '../status/questions.ts';
import type { Status } from '../status/status.ts';

/** Milliseconds for which a lookup waits for a member that its leader has left behind. */
const SLOW_NODE_MS = 100;
const KIND = 'standalone';
/**
 * By this a node that relays an HTTP call tells a missing feature from an outage.
 * Nodes of other releases match on it, so it is protocol and must not be reworded.
 */
export const OLDER_RELEASE_TEXT = 'older release';
const TOO_OLD = `it runs an ${OLDER_RELEASE_TEXT}. Upgrade all nodes`;

interface Parts extends Pick<Shared, 'settings' | 'events' | 'node' | 'services' | 'touch'> {
  readonly status: Status;
}

/** A node of the cluster. */
export interface NodeRef {
  /** Null: it is in this node's group. */
  readonly group: string | null;
  readonly id: number;
}

/** What a node is asked. It travels as JSON. */
export interface NodeRequest {
  readonly kind: string;
  readonly body: unknown;
  /** A node or group that does not answer in time counts as down. Only for lookups. */
  readonly skipsSilent?: boolean;
}

/** The answers of the nodes that could be reached; an error if one of them, or a whole group, has failed. */
export type Gathered = readonly { readonly node: NodeRef; readonly value: unknown }[] | ErrorReply;

/** How a node answers the requests of one kind. */
interface RequestServer<Body> {
  /** The schemas of a request's body, and of the value that answers it. */
  readonly body: SchemaName;
  readonly value: SchemaName;
  serve(body: Body, done: (value: unknown) => void): void;
}

/**
 * Sends a request to other nodes: to members of this group over their status links, and to those of other
 * groups through their leaders. A node whose link is down is left out: it cannot serve its clients either.
 */
export class AllNodes {
  readonly #host: Parts;
  readonly #servers: Map<string, RequestServer<unknown>> = new Map();
  /** Not those of `sharding.calls`: slot moves must not wait behind these requests. */
  readonly #clients: Map<string, GroupClient> = new Map();
  #hasStarted = false;

  constructor(host: Parts) {
    this.#host = host;
    host.status.answerers.set(KIND, ({ parameters }, done) =>
      this.#answer(parameters.request ?? '', done),
    );
    host.events.tick.add(() => {
      if (this.#clients.size > 0) this.#closeAllBut(this.otherGroups);
    });
    host.events.closing.add(() => this.#closeAllBut([]));
  }

  /** RAFT.SLOTS NODES: a node of another group asks one member of this group, or with id 0 all. */
  askForOtherGroup(args: Args, done: (reply: Reply) => void): void {
    const only = Number(args.string(1));
    const request = Buffer.from(args.string(2), 'latin1').toString('utf8');
    const ids = this.#host.status.peers.members.filter((id) => only === 0 || id === only);
    this.#askMembers(ids, request, (answers) =>
      done(answers instanceof ErrorReply ? answers : Buffer.from(JSON.stringify(answers))),
    );
  }

  serve<Body>(kind: string, server: RequestServer<Body>): void {
    this.#servers.set(kind, server);
  }

  #answer(text: string, done: (answer: Answer) => void): void {
    const refuse = (problem: Malformed): void =>
      done({ status: 400, error: problem.describe('the request is malformed: request') });
    const request = readPeerJson<NodeRequest>('nodeRequest', text);
    if (request instanceof Malformed) {
      refuse(request);
      return;
    }
    const server = this.#servers.get(request.kind);
    const body = server && checkPeerValue(server.body, request.body);
    if (server === undefined) done({ status: 409, error: TOO_OLD });
    else if (body instanceof Malformed) refuse(body);
    else server.serve(body, (value) => done({ status: 200, value }));
  }

  /** One malformed value fails the whole request. */
  #checked({ kind }: NodeRequest, answers: Gathered): Gathered {
    const server = this.#servers.get(kind);
    assert(server !== undefined, 'a node serves every kind of request that it sends');
    for (const { node, value } of answers instanceof ErrorReply ? [] : answers) {
      const checked = checkPeerValue(server.value, value);
      if (checked instanceof Malformed)
        return new ErrorReply(`ERR ${checked.describe(`node ${node.id}'s answer`)}`);
    }
    return answers;
  }

  /** Those that share users with this one. */
  get otherGroups(): string[] {
    const store = this.#host.services.sharding?.store;
    return !store?.view || store.isApart ? [] : otherGroups(store.view.state).map(({ id }) => id);
  }

  /** Whether this is a lone server. A node that is starting or joining does not know its peers yet. */
  get isAlone(): boolean {
    const { node, status, services } = this.#host;
    if (node.member === null) return node.state === 'uninitialized';
    const { sharding } = services;
    if (sharding?.isAwaited || (sharding?.store.view && !sharding.store.hasCaughtUp)) return false;
    return status.peers.members.length === 1 && this.otherGroups.length === 0;
  }

  /**
   * Whether a request would miss nodes that work. After its start, a node has an old slot map or none, and
   * takes a member for down until it has tried to connect.
   */
  get isStarting(): boolean {
    const { node, services } = this.#host;
    this.#hasStarted ||=
      services.sharding?.store.hasCaughtUp !== false &&
      [...(node.member?.peers.all() ?? [])].every((link) => link.connects + link.connectErrors > 0);
    return !this.#hasStarted;
  }

  /** Asks every node but this one. */
  ask(request: NodeRequest, done: (answers: Gathered) => void): void {
    this.askGroups([null, ...this.otherGroups], request, done);
  }

  /** The same in some groups; null stands for this one. */
  askGroups(
    groups: readonly (string | null)[],
    request: NodeRequest,
    done: (answers: Gathered) => void,
  ): void {
    const text = JSON.stringify(request);
    const ask = (group: string | null, answer: (answers: Gathered) => void): void => {
      if (group !== null) this.#askGroup(group, 0, text, answer);
      else this.#askMembers(this.#host.status.peers.members.slice(1), text, answer);
    };
    fanOut(groups, ask, (results) => {
      const all = [...results.values()];
      const failure = all.find((result) => result instanceof ErrorReply);
      const answers = all.flatMap((result) => (result instanceof ErrorReply ? [] : result));
      done(failure ?? this.#checked(request, answers));
    });
  }

  askOne({ group, id }: NodeRef, request: NodeRequest, done: (answers: Gathered) => void): void {
    const check = (answers: Gathered): void => done(this.#checked(request, answers));
    if (group === null) this.#askMembers([id], JSON.stringify(request), check);
    else if (this.otherGroups.includes(group))
      this.#askGroup(group, id, JSON.stringify(request), check);
    else done([]);
  }

  #askMembers(ids: readonly number[], request: string, done: (answers: Gathered) => void): void {
    const { status, settings, node } = this.#host;
    const question = { kind: KIND, parameters: { request }, user: '', from: '' };
    const ask = (id: number, answer: (answer: Answer) => void): void => {
      const isOptional = node.member?.space.isLeftBehind(asNodeId(id)) && skipsSilent(request);
      // Less than another group waits for this node's answer.
      status.peers.ask(id, question, isOptional ? SLOW_NODE_MS : callTimeout(settings) / 4, answer);
    };
    fanOut(ids, ask, (answers) => {
      done(gathered(answers, request));
      this.#host.touch();
    });
  }

  /** `only`: the id of one member, or 0 for all. */
  #askGroup(group: string, only: number, request: string, done: (answers: Gathered) => void): void {
    const { services, settings } = this.#host;
    const { calls } = services.sharding ?? fail('only a sharded cluster has other groups');
    const client = this.#clients.get(group) ?? calls.client(group);
    this.#clients.set(group, client);
    const words = ['RAFT.SLOTS', 'NODES', group, `${only}`, Buffer.from(request, 'utf8')];
    client.call(words, { timeout: callTimeout(settings), isIdempotent: true }, (reply) => {
      const isSilent = isError(reply) && outcomeOf(reply) === 'unknown';
      done(isSilent && skipsSilent(request) ? [] : answersIn(group, only, reply));
    });
  }

  #closeAllBut(groups: readonly string[]): void {
    for (const [group, client] of this.#clients) {
      if (groups.includes(group)) continue;
      this.#clients.delete(group);
      client.close();
    }
  }
}

function gathered(answers: ReadonlyMap<number, Answer>, request: string): Gathered {
  const values: { node: NodeRef; value: unknown }[] = [];
  for (const [id, answer] of answers) {
    if (answer === SILENT && skipsSilent(request)) continue;
    if (answer.status === 200) values.push({ node: { group: null, id }, value: answer.value });
    else if (answer !== UNREACHABLE && answer !== WITNESS) {
      const why = answer.status === 409 ? TOO_OLD : answer.error;
      return new ErrorReply(`ERR the command has not reached node ${id}: ${why}`);
    }
  }
  return values;
}

function answersIn(group: string, only: number, reply: Reply): Gathered {
  if (isError(reply)) {
    const why = reply.text.startsWith('ERR unknown subcommand') ? TOO_OLD : reply.text;
    return new ErrorReply(`ERR the command has not reached group ${group}: ${why}`);
  }
  const text = Buffer.from(textIn(reply), 'latin1').toString('utf8');
  const answers = readPeerJson<Exclude<Gathered, ErrorReply>>('nodeAnswers', text);
  if (answers instanceof Malformed)
    return new ErrorReply(`ERR ${answers.describe(`group ${group}'s answer`)}`);
  if (only === 0 && answers.length === 0)
    return new ErrorReply(`ERR the command has reached no node of group ${group}`);
  return answers.map(({ node: { id }, value }) => ({ node: { group, id }, value }));
}

function skipsSilent(text: string): boolean {
  const request = readPeerJson<NodeRequest>('nodeRequest', text);
  return !(request instanceof Malformed) && request.skipsSilent === true;
}
