import { addressText } from '../../base/address.ts';
import { FIRST_LEVEL } from '../../base/feature-level.ts';
import { Connection, type ConnectionSetup, request } from '../../client/connection.ts';
import { ConnectionError, isTransient, redirectTarget } from '../../client/errors.ts';
import type { HostPort, Newcomer } from '../../commands/local.ts';
import { ID_USED_TEXT } from '../../commands/raft/node.ts';
import { type ErrorReply, isError, type Reply, SimpleString } from '../../resp/reply.ts';
import { JOINING, READER_NEEDS_LEVEL } from '../errors.ts';
import type { Identity } from './member-files.ts';

/** What a cluster tells a new node. */
export interface Welcome {
  readonly identity: Identity;
  /** Clients need not log in. */
  readonly isOpen: boolean;
}

export interface JoinSetup {
  readonly connection: ConnectionSetup;
  /** Tried in order, MOVED targets next. Nodes that may answer differently later are asked again. */
  readonly addresses: readonly HostPort[];
  /** The only cluster that it may join; absent: that of the addresses. */
  readonly clusterId?: string;
  readonly id: number;
  readonly self: HostPort;
  /** The member whose place it takes; 0: none, or the one at its address. */
  readonly replaces: number;
  readonly witness?: Newcomer['witness'];
  readonly isReader?: boolean;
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
  /** The last failure of each address, which is not logged again. */
  readonly #logged: Map<string, string> = new Map();
  #isUsedUp = false;
  #isForeign = false;
  #awaitsInit = false;
  readonly #startedAt: number;

  constructor(setup: JoinSetup) {
    this.#setup = setup;
    this.#queue = [...setup.addresses];
    this.#startedAt = setup.connection.world.clock.monotonic();
    this.#next();
  }

  #next(): void {
    const address = this.#queue.shift();
    if (address !== undefined) {
      this.#asked.add(addressText(address));
      this.#try(address);
      return;
    }
    const { connection, patienceMs, initTimeoutMs, failed } = this.#setup;
    const { world } = connection;
    const timeout = this.#awaitsInit ? initTimeoutMs : patienceMs;
    const isLate = world.clock.monotonic() - this.#startedAt >= timeout;
    if (this.#again.length === 0 || isLate) {
      const why = [...this.#logged].map((each) => each.join(': ')).join('; ');
      failed(this.#isUsedUp, why, this.#isForeign);
      return;
    }
    this.#queue = this.#again;
    this.#again = [];
    this.#asked = new Set();
    world.timers.after(RETRY_DELAY, () => this.#next());
  }

  #try(address: HostPort): void {
    const connection = new Connection(this.#setup.connection, address);
    const name = addressText(address);
    const done = (why: string): void => {
      connection.close();
      if (this.#logged.get(name) !== why) this.#setup.log(`join: ${name}: ${why}`);
      this.#logged.set(name, why);
      this.#next();
    };
    const refused = (error: ErrorReply, info: Reply = null): void => {
      this.#refused(address, error, clusterIn(info));
      done(error.text);
    };
    const added = (reply: Reply): void => {
      const welcome = readWelcome(reply);
      if (welcome !== null) {
        connection.close();
        this.#joined(address, welcome);
      } else if (!isError(reply)) done('unexpected reply');
      else if (isTransient(reply)) connection.send(WHICH_CLUSTER, (info) => refused(reply, info));
      else refused(this.#explained(reply));
    };
    const expected = this.#setup.clusterId ?? this.#reached;
    const identified = (info: Reply): void => {
      // A login that may not read INFO cannot tell, unless it could earlier in this join.
      const isUnknown = isError(info) && connection.isOpen && this.#reached === undefined;
      if (isUnknown || clusterIn(info) === expected) connection.send(this.#addCommand(), added);
      else if (isError(info)) refused(info);
      else done(this.#mismatch(clusterIn(info), expected));
    };
    if (expected === undefined) connection.send(this.#addCommand(), added);
    else connection.send(WHICH_CLUSTER, identified);
  }

  /** An older release does not know the word READER. */
  #explained(error: ErrorReply): ErrorReply {
    const isTooOld =
      this.#setup.isReader === true && error.text.includes('wrong number of arguments');
    return isTooOld ? READER_NEEDS_LEVEL : error;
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
    if (this.#setup.isReader === true) add.push('READER');
    return add;
  }

  /** `clusterId`: that of the node that has refused, if it is known. */
  #refused(address: HostPort, error: ErrorReply, clusterId: string | undefined): void {
    const moved = redirectTarget(error);
    this.#reached ??= clusterId;
    this.#awaitsInit ||= error.text.startsWith('NOCLUSTER ') && error.text !== JOINING.text;
    if (moved !== undefined && !this.#asked.has(addressText(moved))) this.#queue.unshift(moved);
    if (error.text.startsWith(ID_USED_TEXT)) {
      this.#isUsedUp = true;
      this.#queue = [];
      this.#again = [];
    } else if (error instanceof ConnectionError ? error.isTimeout : isTransient(error)) {
      // The cluster recognizes a node that it has added already. An address that is down is given up.
      this.#again.push(address);
    }
  }

  #joined(address: HostPort, welcome: Welcome): void {
    const remove = ['RAFT.NODE', 'REMOVE', String(welcome.identity.nodeId)];
    this.#setup.joined(welcome, () => request(this.#setup.connection, address, remove, () => {}));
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
