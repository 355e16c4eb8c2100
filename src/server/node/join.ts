import { FIRST_LEVEL } from '../../base/feature-level.ts';
import type { HostPort } from '../../commands/local.ts';
import { parseAddress } from '../../commands/raft/address.ts';
import { encodeCommand } from '../../resp/command-encoder.ts';
import { isError, type Reply, SimpleString } from '../../resp/reply.ts';
import { ReplyParser } from '../../resp/reply-parser.ts';
import type { Socket, Timer, World } from '../../world/world.ts';
import type { Identity } from './member-files.ts';

/** What a cluster tells a new node. */
interface Welcome {
  readonly identity: Identity;
  /** Clients need not log in. */
  readonly isOpen: boolean;
}

export interface JoinSetup {
  readonly world: World;
  /** Tried in order, MOVED targets next. Nodes that may answer differently later are asked again. */
  readonly addresses: readonly HostPort[];
  readonly id: number;
  readonly self: HostPort;
  /** The connection is encrypted, as those to other nodes will be. */
  readonly isEncrypted: boolean;
  readonly credentials: { readonly user: string; readonly password: string };
  /** Milliseconds to wait for an address to answer. */
  readonly timeoutMs: number;
  /** Milliseconds to wait for a cluster that cannot take a node in yet. */
  readonly patienceMs: number;
  readonly log: (text: string) => void;
  /** The cluster has added this node; `leave` removes it again if the join fails here. */
  readonly joined: (welcome: Welcome, leave: () => void) => void;
  /** `isUsedUp`: this node's id will never be accepted. */
  readonly failed: (isUsedUp: boolean) => void;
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
/** Every other node of the cluster would say the same. */
const FINAL = /^ERR node id has already been used/;

/** Asks a cluster to take this node in: sends RAFT.NODE ADD to one address after another. */
export class Join {
  readonly #setup: JoinSetup;
  /** Addresses still to ask in this round. */
  #queue: HostPort[];
  /** Addresses asked in this round; those that may answer differently later are in `#again`. */
  #asked: Set<string> = new Set();
  #again: HostPort[] = [];
  #socket: Socket | null = null;
  #timer: Timer | null = null;
  #over = false;
  #isUsedUp = false;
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
      this.#asked.add(nameOf(address));
      this.#try(address);
      return;
    }
    const { world, patienceMs, failed } = this.#setup;
    const isLate = world.clock.monotonic() - this.#startedAt > patienceMs;
    if (this.#again.length === 0 || isLate) {
      this.#over = true;
      failed(this.#isUsedUp);
      return;
    }
    this.#queue = this.#again;
    this.#again = [];
    this.#asked = new Set();
    this.#timer = world.timers.after(RETRY_DELAY, () => this.#next());
  }

  #try(address: HostPort): void {
    const { world, id, self, timeoutMs } = this.#setup;
    let isOver = false;
    const done = (why: string): void => {
      if (isOver) return;
      isOver = true;
      this.#setup.log(`join: ${nameOf(address)}: ${why}`);
      this.#next();
      socket.destroy();
    };
    const add = ['RAFT.NODE', 'ADD', String(id), `${self.host}:${self.port}`, 'SECRET'];
    const socket = this.#ask(address, add, {
      answered: (reply) => {
        if (isError(reply)) {
          this.#refused(address, reply.text);
          done(reply.text);
          return;
        }
        const welcome = readWelcome(reply);
        if (welcome === null) done('unexpected reply');
        else if (!isOver) {
          isOver = true;
          this.#joined(address, welcome);
        }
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

  /** Sends a command to a node and passes its reply on; `closed` gets the reason if there is none. */
  #ask(
    address: HostPort,
    command: readonly string[],
    events: { answered(reply: Reply): void; closed(why: string): void },
  ): Socket {
    const { world, credentials, isEncrypted } = this.#setup;
    const { user, password } = credentials;
    const parser = new ReplyParser();
    let awaiting = password === '' ? 1 : 2;
    const socket: Socket = world.network.connect(
      { ...address, tls: isEncrypted },
      {
        connected: () => {
          if (password !== '') socket.write(encodeCommand(['AUTH', user, password]));
          socket.write(encodeCommand([...command]));
        },
        data: (chunk) => {
          parser.push(chunk);
          for (let next = parser.next(); next.kind !== 'more'; next = parser.next()) {
            if (next.kind === 'error') {
              events.closed(next.text);
              return;
            }
            awaiting--;
            if (awaiting > 0 && !isError(next.reply)) continue;
            events.answered(next.reply);
            return;
          }
        },
        closed: (error) => events.closed(error?.message ?? 'connection closed'),
      },
    );
    return socket;
  }

  #refused(address: HostPort, text: string): void {
    const [code, , to = ''] = text.split(' ');
    const moved = code === 'MOVED' ? parseAddress(to) : undefined;
    if (moved !== undefined) {
      if (!this.#asked.has(nameOf(moved))) this.#queue.unshift(moved);
      // The new leader may have died, and this node may learn of the next one.
      this.#again.push(address);
    } else if (FINAL.test(text)) {
      this.#isUsedUp = true;
      this.#queue = [];
      this.#again = [];
    } else if (PASSING.some((each) => each.test(text))) this.#again.push(address);
  }

  #joined(address: HostPort, welcome: Welcome): void {
    this.#over = true;
    this.#timer?.cancel();
    this.#socket?.end();
    this.#socket = null;
    this.#setup.joined(welcome, () => {
      const end = (): void => socket.end();
      const remove = ['RAFT.NODE', 'REMOVE', String(welcome.identity.nodeId)];
      const socket = this.#ask(address, remove, { answered: end, closed: () => {} });
    });
  }
}

const nameOf = ({ host, port }: HostPort): string => `${host}:${port}`;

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
