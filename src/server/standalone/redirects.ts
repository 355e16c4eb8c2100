import { ErrorReply } from '../../resp/reply.ts';
import type { Shared } from '../node/shared.ts';
import type { Tracking } from '../pubsub/tracking.ts';
import type { RemoteRedirects } from '../pubsub/tracking-across.ts';
import type { AllNodes, Gathered, NodeRef } from './all-nodes.ts';

const KIND = 'invalidations';
/** In ms: between messages without news, and the silence after which invalidations may have been lost. */
const KEEPALIVE = 500;
const LEASE = 2000;
/** Bytes of keys that wait for one node. Beyond that, its clients are told to drop everything. */
const MAX_WAITING_BYTES: number = 4 * 1024 * 1024;
const KEY_OVERHEAD = 32;

/** Invalidated keys; null: all. */
type Keys = readonly string[] | null;

/** Its answer is the ids among `clients` that the receiver has no connection for. */
interface Message {
  /** The run id of the sender. */
  readonly from: string;
  /** Those that the sender's clients redirect to. */
  readonly clients: readonly number[];
  /** It redirects to no others at this node. */
  readonly isWhole: boolean;
  readonly news: readonly (readonly [client: number, keys: Keys])[];
}

/** A node with clients that get the invalidations of clients here. */
class Destination {
  readonly node: NodeRef;
  news: [client: number, keys: Keys][] = [];
  bytes = 0;
  /** News was dropped, or may not have arrived. */
  hasLost = false;
  isBusy = false;
  wholeAt = 0;
  answeredAt: number;

  constructor(node: NodeRef, now: number) {
    this.node = node;
    this.answeredAt = now;
  }
}

/**
 * CLIENT TRACKING … REDIRECT to a client of another node. A cache must never miss an invalidation silently,
 * so after a lost message, or when the sender falls silent, the receiving client is told to drop all keys.
 */
export class Redirects implements RemoteRedirects {
  readonly #host: Shared;
  readonly #nodes: AllNodes;
  readonly #tracking: Tracking;
  readonly #destinations: Map<string, Destination> = new Map();
  /** By the id of the receiving client. */
  readonly #targets: Map<number, Destination> = new Map();
  /** By run id: the nodes that send invalidations here, and to whom. */
  readonly #senders: Map<string, { clients: Set<number>; heardAt: number }> = new Map();

  constructor(host: Shared, nodes: AllNodes, tracking: Tracking) {
    this.#host = host;
    this.#nodes = nodes;
    this.#tracking = tracking;
    nodes.serve<Message>(KIND, {
      body: 'invalidations',
      value: 'integers',
      serve: (body, done) => done(this.#receive(body)),
    });
    host.events.tick.add(() => {
      if (this.#destinations.size + this.#senders.size > 0) this.#tick();
    });
  }

  locate(client: number, done: (exists: boolean) => void): void {
    const body: Message = { from: this.#host.runId, clients: [client], isWhole: false, news: [] };
    // Group by group, so that one which is down delays nobody whose client is found before it.
    const search = ([group, ...rest]: readonly (string | null)[]): void => {
      if (group === undefined) done(false);
      else
        this.#nodes.askGroups([group], { kind: KIND, body, skipsSilent: true }, (answers) => {
          const found = listed(answers).find(({ value }) => (value as number[]).length === 0);
          if (found === undefined) return search(rest);
          this.#targets.set(client, this.#destinationAt(found.node));
          done(true);
        });
    };
    search([null, ...this.#nodes.otherGroups]);
  }

  #destinationAt(node: NodeRef): Destination {
    const name = `${node.group} ${node.id}`;
    const destination = this.#destinations.get(name) ?? new Destination(node, this.#host.now());
    destination.answeredAt = this.#host.now();
    this.#destinations.set(name, destination);
    return destination;
  }

  send(client: number, keys: Keys): boolean {
    const destination = this.#targets.get(client);
    if (destination === undefined) return false;
    for (const key of keys ?? ['']) destination.bytes += KEY_OVERHEAD + key.length;
    if (destination.bytes > MAX_WAITING_BYTES) destination.hasLost = true;
    if (!destination.hasLost && destination.news.push([client, keys]) === 1)
      this.#host.world.timers.turnEnd(() => this.#flush(destination));
    return this.#host.now() - destination.answeredAt < LEASE;
  }

  #flush(destination: Destination): void {
    if (!destination.isBusy && destination.news.length > 0) this.#transmit(destination, null);
  }

  /** `whole`: all of its clients that are redirected to; null: they are not listed this time. */
  #transmit(destination: Destination, whole: readonly number[] | null): void {
    const { hasLost, news } = destination;
    if (hasLost && whole === null) return;
    const body: Message = {
      from: this.#host.runId,
      clients: whole ?? [...new Set(news.map(([client]) => client))],
      isWhole: whole !== null,
      news: hasLost ? (whole ?? []).map((client) => [client, null]) : news,
    };
    Object.assign(destination, { news: [], bytes: 0, hasLost: false, isBusy: true });
    this.#nodes.askOne(destination.node, { kind: KIND, body }, (answers) => {
      const [answer] = listed(answers);
      destination.isBusy = false;
      if (answer === undefined) destination.hasLost = true;
      else destination.answeredAt = this.#host.now();
      for (const gone of (answer?.value ?? []) as number[]) this.#targets.delete(gone);
      this.#flush(destination);
    });
  }

  #receive({ from, clients, isWhole, news }: Message): number[] {
    const exists = (client: number): boolean => this.#host.clients.find(client) !== undefined;
    const known = (isWhole ? undefined : this.#senders.get(from)?.clients) ?? new Set<number>();
    for (const client of clients.filter(exists)) known.add(client);
    if (known.size === 0) this.#senders.delete(from);
    else this.#senders.set(from, { clients: known, heardAt: this.#host.now() });
    for (const [client, keys] of news) this.#tracking.deliver(client, keys);
    return clients.filter((client) => !exists(client));
  }

  #tick(): void {
    this.#host.node.replica?.idleness.stayAwake();
    const now = this.#host.now();
    for (const [from, { clients, heardAt }] of this.#senders) {
      if (now - heardAt < LEASE) continue;
      this.#senders.delete(from);
      for (const client of clients) this.#tracking.deliver(client, null);
    }
    for (const [name, destination] of this.#destinations) {
      if (destination.isBusy || now - destination.wholeAt < KEEPALIVE) continue;
      destination.wholeAt = now;
      const used = this.#tracking.redirectTargets();
      const clients: number[] = [];
      for (const [client, where] of this.#targets) {
        if (where !== destination) continue;
        if (used.has(client)) clients.push(client);
        else this.#targets.delete(client);
      }
      if (clients.length === 0) this.#destinations.delete(name);
      this.#transmit(destination, clients);
    }
  }
}

function listed(answers: Gathered): Exclude<Gathered, ErrorReply> {
  return answers instanceof ErrorReply ? [] : answers;
}
