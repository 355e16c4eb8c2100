import { addressText, splitAddress } from '../../base/address.ts';
import { FIRST_LEVEL } from '../../base/feature-level.ts';
import type { HostPort, Newcomer } from '../../commands/local.ts';
import { encodeCommand } from '../../resp/command-encoder.ts';
import { isError, type Reply, SimpleString } from '../../resp/reply.ts';
import type { Socket, Timer } from '../../world/world.ts';
import type { Identity } from './member-files.ts';
import { type RequestSetup, request } from './request.ts';

/** What a cluster tells a new node. */
export interface Welcome {
  readonly identity: Identity;
  /** Clients need not log in. */
  readonly isOpen: boolean;
}

export interface JoinSetup extends RequestSetup {
  /** Tried in order, MOVED targets next. Nodes that may answer differently later are asked again. */
  readonly addresses: readonly HostPort[];
  /** The only cluster that it may join; absent: that of the addresses. */
  readonly clusterId?: string;
  readonly id: number;
  readonly self: HostPort;
  /** The member whose place it takes; 0: none, or the one at its address. */
  readonly replaces: number;
  readonly witness?: Newcomer['witness'];
  /** Milliseconds to wait for an address to answer. */
  readonly timeoutMs: number;
  /** Milliseconds to wait for a cluster that cannot take a node in yet. */
  readonly patienceMs: number;
  /** Milliseconds to wait for a node that runs, but has no cluster yet. */
  readonly initTimeoutMs: number;
  readonly log: (text: string) => void;
  /** The cluster has added this node; `leave` removes it again if the join fails here. */
  readonly joined: (welcome: Welcome, leave: () => void) => void;
  /** `isUsedUp`: this node's id will never be accepted. `isForeign`: another cluster has answered. */
  readonly failed: (isUsedUp: boolean, why: string, isForeign: boolean) => void;
}

/** Milliseconds between two rounds. */
const RETRY_DELAY = 200;

/** Temporary refusals: an election, a membership change under way, a node that has just started. */
const PASSING: readonly RegExp[] = [
  /^(CLUSTERDOWN|TIMEOUT|LOADING|MISCONF) /,
  /\(joining now\)$/,
  /^ERR (try again|one voting change only|leader transfer is in progress|not leader)$/,
  /, and it answers: /,
];
const isPassing = (text: string): boolean => PASSING.some((each) => each.test(text));
/** Every other node of the cluster would say the same. */
const FINAL = /^ERR node id has already been used/;

export const WHICH_CLUSTER: readonly string[] = ['INFO', 'raft'];

/** The cluster id in the reply to {@link WHICH_CLUSTER}; undefined: there is none. */
export function clusterIn(info: Reply): string | undefined {
  return typeof info === 'string' ? /^raft_dbid:(.+)$/m.exec(info)?.[1] : undefined;
}

/** Asks a cluster to take this node in: sends RAFT.NODE ADD to one address after another. */
export class Join {
  readonly #setup: JoinSetup;
  /** Addresses still to ask in this round. */
  #queue: HostPort[];
  /** Addresses asked in this round; those that may answer differently later are in `#again`. */
  #asked: Set<string> = new Set();
  #again: HostPort[] = [];
  /** The first cluster that has answered. Another may take over an address while this node waits. */
  #reached: string | undefined;
  #socket: Socket | null = null;
  #timer: Timer | null = null;
  /** The last failure of each address, which is not logged again. */
  readonly #logged: Map<string, string> = new Map();
  #over = false;
  #isUsedUp = false;
  #isForeign = false;
  #awaitsInit = false;
  readonly #startedAt: number;

  constructor(setup: JoinSetup) {
    this.#setup = setup;
    this.#queue = [...setup.addresses];
    this.#startedAt = setup.world.clock.monotonic();
    this.#next();
  }

  #next(): void {
    this.#timer?.cancel();
    this.#socket = null;
    if (this.#over) return;
    const address = this.#queue.shift();
    if (address !== undefined) {
      this.#asked.add(addressText(address));
      this.#try(address);
      return;
    }
    const { world, patienceMs, initTimeoutMs, failed } = this.#setup;
    const timeout = this.#awaitsInit ? initTimeoutMs : patienceMs;
    const isLate = world.clock.monotonic() - this.#startedAt >= timeout;
    if (this.#again.length === 0 || isLate) {
      this.#over = true;
      const why = [...this.#logged].map((each) => each.join(': ')).join('; ');
      failed(this.#isUsedUp, why, this.#isForeign);
      return;
    }
    this.#queue = this.#again;
    this.#again = [];
    this.#asked = new Set();
    this.#timer = world.timers.after(RETRY_DELAY, () => this.#next());
  }

  #try(address: HostPort): void {
    const { world, timeoutMs } = this.#setup;
    let isOver = false;
    const done = (why: string): void => {
      if (isOver) return;
      isOver = true;
      if (this.#logged.get(addressText(address)) !== why)
        this.#setup.log(`join: ${addressText(address)}: ${why}`);
      this.#logged.set(addressText(address), why);
      this.#next();
      socket.destroy();
    };
    const ask = (command: readonly string[], then: (reply: Reply) => void): void => {
      awaited = then;
      socket.write(encodeCommand([...command]));
    };
    const added = (reply: Reply): void => {
      const welcome = readWelcome(reply);
      const refusal = isError(reply) ? reply.text : 'unexpected reply';
      const refused = (info: Reply): void => {
        this.#refused(address, refusal, clusterIn(info));
        done(refusal);
      };
      if (welcome !== null) {
        isOver = true;
        this.#joined(address, welcome);
      } else if (refusal.startsWith('MOVED ') || isPassing(refusal)) ask(WHICH_CLUSTER, refused);
      else refused(null);
    };
    const expected = this.#setup.clusterId ?? this.#reached;
    const identified = (info: Reply): void => {
      // A login that may not read INFO cannot tell, unless it could earlier in this join.
      const isUnknown = isError(info) && this.#reached === undefined;
      if (isUnknown || clusterIn(info) === expected) ask(this.#addCommand(), added);
      else if (isError(info)) {
        this.#refused(address, info.text, undefined);
        done(info.text);
      } else done(this.#mismatch(clusterIn(info), expected));
    };
    let awaited = expected === undefined ? added : identified;
    const first = expected === undefined ? this.#addCommand() : WHICH_CLUSTER;
    const socket = request(this.#setup, address, first, {
      answered: (reply) => {
        if (!isOver) awaited(reply);
      },
      closed: done,
    });
    this.#socket = socket;
    this.#timer = world.timers.after(timeoutMs, () => {
      // It may have been added all the same: the cluster recognizes it when it asks again.
      this.#again.push(address);
      done('no answer');
    });
  }

  #mismatch(found: string | undefined, expected: string | undefined): string {
    this.#isForeign ||= found !== undefined;
    return `these nodes belong to cluster ${found ?? 'none'}, not ${expected}`;
  }

  #addCommand(): string[] {
    const { id, self, replaces, witness } = this.#setup;
    const add = ['RAFT.NODE', 'ADD', String(id), `${self.host}:${self.port}`, 'SECRET'];
    if (replaces !== 0) add.push('REPLACE', String(replaces));
    if (witness !== undefined) add.push(witness === 'hosted' ? 'HOSTED' : 'WITNESS');
    return add;
  }

  /** `clusterId`: that of the node that has refused, if it is known. */
  #refused(address: HostPort, text: string, clusterId: string | undefined): void {
    const [code, , to = ''] = text.split(' ');
    const moved = code === 'MOVED' ? splitAddress(to) : undefined;
    this.#reached ??= clusterId;
    if (moved !== undefined) {
      if (!this.#asked.has(addressText(moved))) this.#queue.unshift(moved);
      // The new leader may have died, and this node may learn of the next one.
      this.#again.push(address);
    } else if (FINAL.test(text)) {
      this.#isUsedUp = true;
      this.#queue = [];
      this.#again = [];
    } else if (isPassing(text)) this.#again.push(address);
    else if (code === 'NOCLUSTER') {
      this.#awaitsInit = true;
      this.#again.push(address);
    }
  }

  #joined(address: HostPort, welcome: Welcome): void {
    this.#over = true;
    this.#timer?.cancel();
    this.#socket?.end();
    this.#socket = null;
    this.#setup.joined(welcome, () => {
      const end = (): void => socket.end();
      const remove = ['RAFT.NODE', 'REMOVE', String(welcome.identity.nodeId)];
      const socket = request(this.#setup, address, remove, { answered: end, closed: () => {} });
    });
  }
}

/** The reply to RAFT.NODE ADD: node id, cluster id, secret, whether the door is open, feature level. */
function readWelcome(reply: Reply): Welcome | null {
  const [nodeId, ...texts] = Array.isArray(reply) ? (reply as readonly Reply[]) : [];
  const [clusterId, secret, door, level] = texts.map((text) =>
    text instanceof SimpleString ? text.text : text,
  );
  if (typeof nodeId !== 'number' || typeof clusterId !== 'string') return null;
  if (typeof secret !== 'string') return null;
  const contentVersion = typeof level === 'number' ? level : FIRST_LEVEL;
  return { identity: { nodeId, clusterId, secret, contentVersion }, isOpen: door === 'open' };
}
