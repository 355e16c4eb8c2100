import { addressText } from '../../../base/address.ts';
import { NO_NODE } from '../../../base/ids.ts';
import { fanOut } from '../../../client/fan-out.ts';
import type { HostPort } from '../../../commands/local.ts';
import type { Replica } from '../../../replica/replica.ts';
import { ErrorReply, isError, OK, type Reply } from '../../../resp/reply.ts';
import { NO_CLUSTER } from '../../../server/errors.ts';
import { searchMembers } from '../../../server/node/bootstrap/peer-search.ts';
import { MAX_SERVERS } from '../../../server/schemas/bounds.ts';
import type { Gossip } from '../gossip.ts';
import type { Done, GroupsHost } from '../host.ts';
import { NODES_ONLY } from '../requests.ts';
import type { AddressBook } from './address-book.ts';
import { type Greeting, greet, readGreeting } from './greeting.ts';
import type { Originals } from './originals.ts';
import { MEMORY, type Sightings } from './sightings.ts';

/** In ms: before the first round of a search, and at most between two. */
const FIRST_DELAY = 500;
const MAX_DELAY = 8000;
/** Milliseconds for which a MEET waits for the other server to start, or for a leader. */
const MEET_TIMEOUT = 10_000;

const TOO_MANY = new ErrorReply(`ERR at most ${MAX_SERVERS} addresses can be searched`);

interface Parts {
  readonly book: AddressBook;
  readonly originals: Originals;
  readonly gossip: Gossip;
  readonly sightings: Sightings;
}

/**
 * Finds servers that have moved, without a leader. While a server misses a member or a group, it greets
 * every address that it knows. Both sides say who they are, and where they have seen others. That yields
 * only places to try: a member must still pass the peer handshake, and a call still names its group.
 */
export class Discovery {
  readonly #host: GroupsHost;
  readonly #parts: Parts;
  readonly #book: AddressBook;
  #missing = 0;
  #delay = FIRST_DELAY;
  #searchAt = 0;
  /** Addresses whose answer the search waits for. A dead one must not delay the others. */
  readonly #awaited: Set<string> = new Set();
  /** Names of servers that have greeted from a new address, while their old one is asked. */
  readonly #verifying: Set<string> = new Set();
  #hasNews = false;
  /** Until then the server of a failed MEET counts as missing: no other may know its address. */
  #expectsUntil = 0;

  constructor(host: GroupsHost, parts: Parts) {
    this.#host = host;
    this.#parts = parts;
    this.#book = parts.book;
    host.events.tick.add(() => this.#tick());
  }

  /** This server's own Raft node, and the witnesses that it hosts. */
  get #members(): Replica[] {
    const { node, services } = this.#host;
    const hosted = services.witnesses?.all().map((witness) => witness.node?.member) ?? [];
    return [node.member, ...hosted].flatMap((member) => member ?? []);
  }

  #tick(): void {
    const { gossip, sightings } = this.#parts;
    const now = this.#host.now();
    sightings.expire(now);
    let missing = gossip.silentGroups + Number(now < this.#expectsUntil);
    for (const { peers } of this.#members)
      for (const { connected } of peers.all()) if (!connected) missing++;
    if (missing > this.#missing) {
      this.#delay = FIRST_DELAY;
      this.#searchAt = now + FIRST_DELAY;
    }
    this.#missing = missing;
    const hasNews = this.#hasNews;
    this.#hasNews = false;
    if (missing === 0 || this.#host.lifecycle.isStopping) return;
    const isDue = now >= this.#searchAt;
    if (!isDue && !hasNews) return;
    this.#delay = hasNews ? 2 * FIRST_DELAY : Math.min(2 * this.#delay, MAX_DELAY);
    this.#searchAt = isDue ? now + this.#delay : Math.min(this.#searchAt, now + this.#delay);
    this.#dialMembers();
    // News spreads by first greetings. Greeting everyone again for each would take cubic work.
    const targets = isDue
      ? [...this.#book.addresses, ...sightings.all]
      : sightings.all.filter(({ server }) => server === null);
    this.#greetAll(
      targets.filter((target) => !this.#awaited.has(addressText(target))),
      () => {},
    );
  }

  /** Where they have been seen; or else at each other's addresses, which they may have exchanged. */
  #dialMembers(): void {
    const own = addressText(this.#host.address());
    for (const member of this.#members) {
      const listed = member.raft.configuration.members.filter(
        (one) => one.isHosted !== true && addressText(one) !== own,
      );
      searchMembers(member, (id) => {
        const seen = this.#parts.sightings.ofMember(member.clusterId, id);
        return seen.length > 0 ? seen : listed;
      });
    }
  }

  #greetAll(
    targets: readonly (HostPort & { readonly isRequested?: boolean })[],
    done: (replies: Greeting[]) => void,
  ): void {
    const others = new Map(targets.map((target) => [addressText(target), target]));
    others.delete(addressText(this.#host.address()));
    if (others.size === 0) {
      done([]);
      return;
    }
    const ask = (to: (typeof targets)[number], answer: (replies: Greeting[]) => void): void => {
      const isRequested = to.isRequested === true;
      const own = this.#greeting(this.#parts.sightings.contacts);
      if (own === null) {
        answer([]);
        return;
      }
      const timeout = this.#host.settings.raftConnectionTimeout;
      this.#awaited.add(addressText(to));
      greet(this.#host, to, { ...own, isRequested }, timeout, (reply) => {
        this.#awaited.delete(addressText(to));
        if (reply !== null && (isRequested || this.#knows(reply))) this.#record(reply);
        answer(reply === null ? [] : [reply]);
      });
    };
    fanOut([...others.values()], ask, (replies) => done([...replies.values()].flat()));
  }

  #greeting(contacts: readonly HostPort[]): Greeting | null {
    const { node } = this.#host;
    const own = this.#parts.originals.self();
    if (own === null) return null;
    const members = this.#members.map(({ clusterId, self }) => ({ clusterId, id: self }));
    return { ...own, members, contacts, canLink: node.member?.leader !== NO_NODE };
  }

  #knows({ name, members }: Greeting): boolean {
    return (
      this.#book.servers.some((server) => server.name === name) ||
      this.#members.some((own) => members.some(({ clusterId }) => clusterId === own.clusterId))
    );
  }

  #record(greeting: Greeting): void {
    const { name } = greeting;
    if (name === this.#book.ownName || this.#verifying.has(name)) return;
    // Calls prefer the address of a sighting, so a copy must not get one.
    this.#verifying.add(name);
    this.#parts.originals.checkServer(greeting, (objection) => {
      this.#verifying.delete(name);
      if (objection === null && this.#parts.sightings.record(greeting, this.#host.now()))
        this.#hasNews = true;
    });
  }

  /** RAFT.NODE GREET. A server of another cluster learns only who this one is. */
  greeted(text: string, isNode: boolean, done: Done): void {
    this.#host.copies.afterCheck(done, () => done(this.#answer(text, isNode)));
  }

  #answer(text: string, isNode: boolean): Reply {
    if (!isNode && this.#host.settings.raftClusterPassword !== '') return NODES_ONLY;
    const theirs = readGreeting(text);
    if (isError(theirs)) return theirs;
    const knowsCaller = this.#knows(theirs);
    // A new member of another group may not be in the slot map yet.
    const isOfGroup = theirs.members.some(({ clusterId }) => this.#book.hasGroupRunBy(clusterId));
    const isWelcome = knowsCaller || isOfGroup || theirs.isRequested === true;
    const own = this.#greeting(isWelcome ? this.#parts.sightings.contacts : []);
    if (own === null) return NO_CLUSTER;
    if (isWelcome) this.#record(theirs);
    return JSON.stringify({ ...own, knowsCaller });
  }

  /** RAFT.NODE FIND: looks for this cluster's servers at these addresses. It links nothing. */
  find(addresses: readonly HostPort[], done: Done): void {
    this.#host.copies.afterCheck(done, () => {
      if (this.#book.ownName === null) done(NO_CLUSTER);
      else if (addresses.length > MAX_SERVERS) done(TOO_MANY);
      else this.#visit(addresses, () => done(OK));
    });
  }

  /** The first step of CLUSTER MEET. `link` needs leaders, which servers that have moved may lack. */
  meet(
    address: HostPort,
    done: Done,
    link: (done: Done) => void,
    until: number = this.#host.now() + MEET_TIMEOUT + this.#host.settings.raftAddressChangeDelay,
  ): void {
    const { member } = this.#host.node;
    const hasLeader = member?.leader !== NO_NODE;
    if (addressText(address) === addressText(this.#host.address()) && !hasLeader) {
      done(OK);
      return;
    }
    this.#visit([address], (replies) => {
      const isLinked = (reply: Greeting): boolean =>
        this.#isMutual(reply) && !(hasLeader && reply.canLink);
      if (replies.some(isLinked)) done(OK);
      else if (replies.length > 0) link(done);
      else if (hasLeader)
        link((reply) => (isError(reply) ? this.#greetAgain(address, reply, done) : done(reply)));
      else if (this.#host.now() >= until) done(noAnswer(address));
      else this.#host.world.timers.after(FIRST_DELAY, () => this.meet(address, done, link, until));
    });
  }

  #isMutual(reply: Greeting): boolean {
    return reply.knowsCaller === true && this.#knows(reply);
  }

  /** A server that has started since the first greeting has no leader to link with until it is greeted. */
  #greetAgain(address: HostPort, failure: ErrorReply, done: Done): void {
    this.#visit([address], (replies) => {
      const isFound = replies.some((reply) => this.#isMutual(reply));
      if (!isFound) this.#expectsUntil = this.#host.now() + MEMORY;
      done(isFound ? OK : failure);
    });
  }

  #visit(addresses: readonly HostPort[], done: (replies: Greeting[]) => void): void {
    for (const address of addresses) this.#parts.sightings.suggest(address, true, this.#host.now());
    this.#hasNews = true;
    this.#greetAll(
      addresses.map((address) => ({ ...address, isRequested: true })),
      done,
    );
  }
}

function noAnswer(address: HostPort): ErrorReply {
  return new ErrorReply(
    `CLUSTERDOWN this node has no leader, and no server of a cluster answers it at ${addressText(address)}. ` +
      'Check the address and the passwords',
  );
}
