import type { Prng } from '../../../src/base/prng.ts';
import { isError, type PushReply, type Reply } from '../../../src/resp/reply.ts';
import { THIS_BUILD } from '../builds.ts';
import type { SimMachine } from '../machine/sim-machine.ts';
import { plain } from '../scene.ts';
import { type Departure, type Outcome, type Place, SimClient } from '../sim-client.ts';
import { judge, REFUSAL, tally } from './checks/errors.ts';
import { REPLY_LOST } from './checks/exemptions/exemption.ts';
import type { ClientKind } from './checks/trial.ts';
import type { Node } from './fleet.ts';
import { pick } from './random.ts';
import type { Run } from './run.ts';

export type Words = readonly string[];

/**
 * Milliseconds. More than a node holds a command, so that its own errors are seen. The standalone port holds
 * it for longer, and so meets clients that hang up.
 */
const TIMEOUT = 8000;
/** A connection that has sent one of these is told of outages on any port. */
const OF_OPERATORS = /^(RAFT|CLUSTER|FAILOVER|MIGRATE|REPLICAOF|SLAVEOF)\b/i;

export interface Result {
  readonly words: Words;
  /** `done`: it ran, and its reply may be an error of the command. `refused`: it never will run. */
  readonly kind: 'done' | 'refused' | 'unknown';
  readonly reply: Reply;
  /** The reply as plain data. */
  readonly value: unknown;
  /** The text of an error reply, or why there is no reply; empty otherwise. */
  readonly error: string;
  readonly isAnswered: boolean;
  /** For a command without a reply: when its connection died unnoticed, if it did. */
  readonly silentSince?: number | null;
  readonly start: number;
  readonly end: number;
  readonly place: Place;
  readonly node: Node;
  /** Its connection saw the cluster as one standalone master. */
  readonly isStandalone: boolean;
  /** Its connection was to be closed in place of any error that only a cluster gives. */
  readonly hidesOutages?: boolean;
  /** Its node was in no cluster, and so had to hold it. */
  readonly awaitsJoin?: boolean;
}

export interface ConnectionOptions {
  /** It goes to this node only. */
  readonly node?: Node;
  /** It sends nothing once its `node` belongs to another cluster. */
  readonly shunsStrangers?: boolean;
  /** Whether it uses the standalone port, if there is one. Default: mostly, unless it has a `node`. */
  readonly isStandalone?: boolean;
  /** It sends commands that a gateway refuses. */
  readonly needsNode?: boolean;
  readonly push?: (message: PushReply) => void;
  /** Sent on each new connection, after the login. */
  readonly greeting?: () => readonly Words[];
  /** Some exemptions are only for one kind of client. */
  readonly client?: ClientKind;
}

/** A client that changes its node after a redirect or a failure, and has every error judged. */
export class Connection {
  readonly #run: Run;
  readonly #random: Prng;
  readonly #options: ConnectionOptions;
  readonly #machine: SimMachine;
  #client: SimClient | null = null;
  #halfClosed: SimClient | null = null;
  #node: Node | null = null;
  #redirect: Node | null = null;
  #hasFailed = false;
  #isStandalone = false;
  #hidesOutages = false;
  #usedAt = 0;
  /** Which process of its node it has connected to. */
  #life = 0;
  /** The WATCH commands since its last EXEC. */
  #watches: Words[] = [];
  /** Counts its connections. */
  number = 0;

  constructor(run: Run, random: Prng, options: ConnectionOptions = {}) {
    this.#run = run;
    this.#random = random;
    this.#options = options;
    this.#machine = run.clientMachine;
  }

  /** False: the next command goes over a new connection. */
  get isOpen(): boolean {
    return this.#client?.connection === 1 && this.#node?.isForeign === this.#isForeign;
  }

  async call(...words: Words): Promise<Result> {
    return (await this.send([words]))[0];
  }

  /** Sends them together, or the first one `gap` ms ahead of the others. */
  async send(commands: readonly Words[], gap = 0): Promise<Result[]> {
    if (!this.isOpen) {
      this.#judgeClosing();
      this.close();
    }
    const failed = this.#client === null ? await this.#open() : undefined;
    const results =
      failed === undefined
        ? await this.#exchange(commands, { gap })
        : commands.map((words): Result => ({ ...failed, words, kind: 'refused' }));
    const last = results.findLast(({ kind }) => kind !== 'done');
    this.#hasFailed = (last ?? failed) !== undefined;
    if (last === undefined) return results;
    const [, host = ''] = /MOVED \d+ (.+):\d+$/.exec(results.find(isMoved)?.error ?? '') ?? [];
    this.#redirect =
      this.#run.fleet.nodes.find((node) => node === this.#run.fleet.at(host)) ?? null;
    if (this.#redirect !== null || !last.isAnswered || this.#random.chance(0.5)) this.close();
    if (this.#redirect === null) await this.#run.sleep(20 + this.#random.below(100));
    return results;
  }

  /** After a half-close it still reads replies, and must be closed again. */
  close(how: Departure = 'close'): void {
    if (how === 'half-close') {
      this.#halfClosed = this.#client;
      this.#client?.disconnect(how);
    } else {
      this.#client?.close(how);
      this.#client = null;
    }
  }

  get #isForeign(): boolean {
    const { node, shunsStrangers = false } = this.#options;
    return !shunsStrangers && node?.isForeign === true;
  }

  /** Returns the command of the greeting that has failed. */
  async #open(): Promise<Result | undefined> {
    const { greeting, push, isStandalone, node: given } = this.#options;
    const chosen = given ?? this.#redirect ?? this.#anyNode();
    const hasPort = standalonePortOf(chosen) > 0;
    const gateway = given === undefined || !hasPort ? this.#anyGateway() : undefined;
    this.#isStandalone =
      (hasPort || gateway !== undefined) &&
      (isStandalone ?? (given === undefined && this.#random.chance(0.8)));
    const node = (this.#isStandalone && gateway) || chosen;
    const port = standalonePortOf(node);
    this.#hidesOutages =
      this.#isStandalone &&
      node.settings['raft.election-hold'] === undefined &&
      node.build === THIS_BUILD;
    const addresses = [this.#isStandalone ? { ...node.address, port } : node.address];
    const asTool =
      !this.#isStandalone && port === node.address.port ? [['CLIENT', 'CAPA', 'balsa']] : [];
    const { world } = this.#machine;
    this.#client = new SimClient({ world, addresses, timeout: TIMEOUT, followMoved: false, push });
    this.#node = node;
    this.#redirect = null;
    this.#watches = [];
    this.number++;
    this.#usedAt = this.#run.now;
    this.#life = node.machine.lives;
    const { requirepass } = node.settings;
    const login = requirepass === undefined ? ['PING'] : ['AUTH', requirepass];
    const results = await this.#exchange([login, ...asTool, ...(greeting?.() ?? [])], {
      isGreeting: true,
    });
    // While it was connecting, another cluster may have taken the address.
    const failed = this.isOpen
      ? results.find(({ error }) => error !== '')
      : { ...results[0], error: 'gone' };
    if (failed !== undefined) this.close();
    return failed;
  }

  /** Mostly one that a load balancer would choose. */
  #anyNode(): Node {
    const all = this.#run.fleet.nodes.filter(({ isWitness }) => !isWitness);
    const { home } = this.#run;
    if (home !== null && all.includes(home) && home.isVoter && !this.#hasFailed) return home;
    const members = all.filter(({ hasJoined }) => hasJoined);
    const running = all.filter(({ machine }) => machine.running);
    const good = members.length > 0 && this.#random.chance(0.9) ? members : running;
    return pick(this.#random, good.length > 0 ? good : this.#run.fleet.all.slice(0, 1));
  }

  /** In a scenario with gateways, they take the place of the nodes' standalone ports. */
  #anyGateway(): Node | undefined {
    const { gateways } = this.#run.fleet;
    if (gateways.length === 0 || this.#options.needsNode) return undefined;
    const serving = gateways.filter(({ isServing }) => isServing);
    return pick(this.#random, serving.length > 0 ? serving : gateways);
  }

  /** A gateway needs an excuse even to close a connection that has no command under way. */
  #judgeClosing(): void {
    const [run, node] = [this.#run, this.#node];
    if (this.#client === null || this.#client === this.#halfClosed || !node.isGateway) return;
    const closed = read({ kind: 'unknown', reason: 'connection closed while idle' });
    const sent = { words: ['PING'], node, start: this.#usedAt, end: run.now, isStandalone: true };
    const context = { wasMember: true, wasRedirected: false, usedAt: this.#usedAt };
    judge(run, { ...sent, ...closed }, { ...context, client: this.#options.client });
  }

  async #exchange(commands: readonly Words[], { isGreeting = false, gap = 0 }): Promise<Result[]> {
    const run = this.#run;
    const [client, node, start] = [this.#client as SimClient, this.#node as Node, run.now];
    const wasMember = node.hasJoined;
    const isStandalone = this.#isStandalone;
    this.#hidesOutages &&= !commands.some(([name]) => OF_OPERATORS.test(name));
    const hidesOutages = this.#hidesOutages;
    const awaitsJoin = hidesOutages && !wasMember;
    const one = (words: Words): Promise<Result> =>
      run.tasks.wait((done) => {
        const place = { connection: this.number, order: 0 };
        const sent = client.send(words, (outcome) => {
          // Otherwise it would connect again, without its greeting.
          if (outcome.kind !== 'reply') client.close();
          done({
            words,
            start,
            end: run.now,
            place,
            node,
            isStandalone,
            hidesOutages,
            awaitsJoin,
            ...read(outcome),
          });
        });
        place.order = sent.order;
      });
    const later = async (words: Words): Promise<Result> => {
      await run.sleep(gap);
      if (client.connection !== 1) client.close();
      return one(words);
    };
    const results = await Promise.all(
      commands.map((words, i) => (gap > 0 && i > 0 ? later(words) : one(words))),
    );
    const context = {
      wasMember,
      client: this.#options.client,
      isHalfClosed: this.#halfClosed === client,
      wasRedirected: results.some(isMoved),
      usedAt: this.#usedAt,
      isOrphaned: node.machine.lives !== this.#life,
    };
    this.#usedAt = run.now;
    const sent = [...this.#watches];
    // The login's own error is judged. What was sent behind it is then rightly refused.
    const lacksLogin = isGreeting && results[0].error !== '';
    for (const result of results) {
      if (lacksLogin && result !== results[0] && result.error.startsWith('NOAUTH')) continue;
      const ofCommand = { ...context, earlier: [...sent] };
      judge(run, result, ofCommand);
      if (!isGreeting) tally(run, result, ofCommand);
      sent.push(result.words);
    }
    const ended = sent.findLastIndex(([name]) => /^(EXEC|DISCARD|UNWATCH)$/.test(name));
    this.#watches = sent.slice(ended + 1).filter(([name]) => name === 'WATCH');
    return results;
  }
}

function standalonePortOf({ settings }: Node): number {
  return Number(settings['raft.standalone-port'] ?? 0);
}

function isMoved({ error }: Result): boolean {
  return error.includes('MOVED ');
}

function read(
  outcome: Outcome,
): Pick<Result, 'kind' | 'reply' | 'value' | 'error' | 'isAnswered' | 'silentSince'> {
  if (outcome.kind !== 'reply') {
    const kind = outcome.kind === 'unsent' ? 'refused' : 'unknown';
    const { reason, silentSince } = outcome;
    return { kind, reply: null, value: null, error: reason, isAnswered: false, silentSince };
  }
  const { reply } = outcome;
  const error = isError(reply) ? reply.text : '';
  // Most clients can make nothing of a write without its reply.
  const kind =
    error.startsWith('TIMEOUT') || REPLY_LOST.test(error)
      ? 'unknown'
      : REFUSAL.test(error)
        ? 'refused'
        : 'done';
  return { kind, reply, value: plain(reply), error, isAnswered: true };
}

export function shown(words: Words): string {
  return JSON.stringify(words.join(' ').replace(/\s+/g, ' ').slice(0, 160));
}
