/**
 * Tells the checks of this folder what the servers do, at the moment at which they do it. The probes only
 * listen: a run takes the same course without them.
 */
import { PART_READ } from '../../../../src/commands/cross-group/format.ts';
import { type Keyspace, PROGRAMS_INDEX } from '../../../../src/keyspace/keyspace.ts';
import type { KeyObserver } from '../../../../src/keyspace/observer.ts';
import type { Replica } from '../../../../src/replica/replica.ts';
import { isError } from '../../../../src/resp/reply.ts';
import {
  HANDED_BACK,
  NOT_LEADING,
  NOT_RUN,
  type ProxyCommandHead,
} from '../../../../src/server/proxy/protocol.ts';
import type { Server } from '../../../../src/server/server.ts';
import { THIS_BUILD } from '../../builds.ts';
import type { Group, Node } from '../fleet.ts';
import type { Run } from '../run.ts';
import { Consensus } from './consensus.ts';
import { entryAt } from './durable-log.ts';
import { after, before } from './hooks.ts';
import { Moves } from './moves.ts';
import { Paths } from './paths.ts';
import { Proxying } from './proxy.ts';
import { type Arrival, arrivalOf, checkRead } from './reads.ts';
import { type Change, isBackground, Transactions } from './transactions.ts';

const REFUSALS: readonly number[] = [NOT_LEADING, NOT_RUN, HANDED_BACK];
const READ_STARTS: readonly string[] = [
  'prepare',
  'prepareEarly',
  'prepareOnFollower',
  'prepareStale',
];

export class Probes {
  readonly #run: Run;
  readonly #transactions: Transactions;
  readonly #moves: Moves;
  readonly #proxying: Proxying;
  /** For each client of another node, the commands that have arrived, by their numbers. */
  readonly #received: WeakMap<object, Map<number, ProxyCommandHead>> = new WeakMap();
  readonly #groups: Map<Group, Consensus> = new Map();
  readonly #probed: WeakSet<Replica> = new WeakSet();
  readonly #paths: WeakMap<Server, Paths> = new WeakMap();
  /** A server of an earlier release has run. It has no probes, so what the others do cannot be judged. */
  #isBlind = false;

  constructor(run: Run) {
    this.#run = run;
    this.#transactions = new Transactions(run);
    this.#moves = new Moves(run);
    this.#proxying = new Proxying(run);
  }

  /** Begins to watch a member, unless it is watched already. */
  attach(node: Node, replica: Replica, group: Group): void {
    this.#isBlind ||= node.build !== THIS_BUILD;
    if (this.#isBlind || this.#probed.has(replica)) return;
    this.#probed.add(replica);
    if (!this.#groups.has(group)) this.#groups.set(group, new Consensus(this.#run));
    const consensus = this.#groups.get(group);
    consensus.started(node, replica);
    before(replica.raft, 'takeEffects', () => consensus.turned(replica));
    before(replica.peers, 'send', (message) => consensus.sends(replica, message));
    if (replica.isWitness) return;
    before(replica.readIndexes, 'requested', (from) => consensus.askedForIndex(replica, from));
    this.#watchEntries(replica, group, consensus);
    this.#watchProposals(node, replica, consensus);
    if (this.#paths.has(node.server)) return;
    this.#watchPaths(node);
    this.#watchReads(node);
    this.#watchProxy(node);
  }

  /** Begins to watch a gateway's process. It has no log, so only its proxy makes promises. */
  attachGateway(gateway: Node): void {
    if (gateway.server !== null) this.#watchLinks(gateway);
  }

  /** All members of the group have gone back to older files, which voids what they have promised. */
  forget(group: Group): void {
    this.#groups.delete(group);
    this.#transactions.forget(group);
  }

  #watchEntries(replica: Replica, group: Group, consensus: Consensus): void {
    const { store, keyspace } = replica;
    let changes: Change[] = [];
    onChange(keyspace, (db, key, how) => {
      if (db !== PROGRAMS_INDEX) changes.push({ db, key, how });
    });
    const visit = store.visit.bind(store);
    store.visit = (first, last, visitor, isOver) => {
      const watched = (index: number, bytes: Buffer, start: number, end: number): void => {
        const [{ applied }, { dirty }] = [replica, keyspace];
        changes = [];
        visitor(index, bytes, start, end);
        if (replica.applied === applied) return;
        const isFirst = consensus.applies(replica, entryAt(bytes, start));
        this.#transactions.compareLedgers(group, keyspace, index);
        if (!isFirst) return;
        // An entry may try commands and roll them back. That restores the count, which leaves out expiry.
        if (keyspace.dirty === dirty) changes = changes.filter(({ how }) => isBackground(how));
        const entry = { index, changes, text: () => bytes.latin1Slice(start, end) };
        this.#transactions.applied(group, keyspace, entry);
        this.#moves.applied(group, keyspace);
        for (const read of this.#run.entryReaders) read(this.#run, entry);
      };
      return visit(first, last, watched, isOver);
    };
  }

  #watchProposals(node: Node, replica: Replica, consensus: Consensus): void {
    const { appender, outcomes, raft } = replica;
    const proxying = this.#proxying;
    proxying.opened(node, node.server.proxy.member, {
      node: raft.self,
      incarnation: outcomes.incarnation,
    });
    after(appender, 'command', (_index, pending) => {
      const head = this.#received.get(pending.session?.transport)?.get(pending.header?.sequence);
      proxying.appended(node, consensus, pending, head);
      this.#paths.get(node.server)?.runsHere(pending);
    });
    after(outcomes, 'restore', () =>
      proxying.loadedSnapshot(node, node.server.proxy.member, replica),
    );
    let checked = 0;
    before(raft, 'takeEffects', () => {
      if (replica.applied === checked || replica.snapshots.isLoading) return;
      checked = replica.applied;
      proxying.checkOutcomes(node, consensus, replica);
    });
  }

  #watchPaths(node: Node): void {
    const { proxy, proxyLinks, reads } = node.server;
    const paths = new Paths(this.#run, node);
    this.#paths.set(node.server, paths);
    before(proxy, 'forward', (pending) => paths.proxies(pending));
    before(proxy, 'takeOver', (proposals) => {
      for (const pending of proposals) paths.proxies(pending);
    });
    for (const name of READ_STARTS) before(reads, name, (pending) => paths.runsHere(pending));
    after(proxyLinks, 'open', (_link, socket, from) => paths.accepted(socket, from));
  }

  #watchProxy(node: Node): void {
    const { server } = node;
    const { proxy, dispatcher } = server;
    this.#watchLinks(node);
    before(server.sessions, 'newSession', (client) => {
      if (client.kind !== 'proxy') return;
      const received = new Map<number, ProxyCommandHead>();
      this.#received.set(client, received);
      before(client, 'receive', ({ head }) => received.set(head.request, head));
    });
    before(dispatcher, 'readHere', (read) => this.#proxying.readsHere(node, proxy.member, read));
  }

  #watchLinks(node: Node): void {
    const { proxy } = node.server;
    const proxying = this.#proxying;
    const known = new WeakSet();
    after(proxy.routing.links, 'linkTo', (link) => {
      if (!known.has(link)) proxying.opened(node, link, { node: link.origin, incarnation: 0 });
      known.add(link);
    });
    before(proxy, 'decided', (link, command, verdict) =>
      proxying.decided(node, link, command, verdict),
    );
    before(proxy, 'replied', (link, command, { status }) => {
      if (REFUSALS.includes(status)) proxying.decided(node, link, command, 'resend');
    });
  }

  #watchReads(node: Node): void {
    const { reads } = node.server;
    const consensus = (): Consensus => this.#groups.get(node.group);
    const arrive = (session): Arrival => arrivalOf(this.#run, consensus(), node, session);
    /** For each read that has run ahead of its barrier, what was applied then. */
    const ranAt = new WeakMap<object, number>();
    const check = (arrival: Arrival, pending): void => {
      const { command, slot = -1, isFollowerRead: usesReadIndex = false, earlyReply } = pending;
      const applied = earlyReply === undefined ? node.replica.applied : ranAt.get(pending);
      const isWrite = command.kind === 'write';
      const read = {
        ...arrival,
        node,
        command: command.name,
        slot,
        usesReadIndex,
        applied,
        isWrite,
      };
      checkRead(this.#run, consensus(), this.#transactions, read);
    };
    const arrivals = new WeakMap<object, Arrival>();
    for (const name of READ_STARTS)
      before(reads, name, (pending) => arrivals.set(pending, arrive(pending.session)));
    before(reads, 'answerWhenConfirmed', (pending) => ranAt.set(pending, node.replica.applied));
    let isEarly = false;
    before(reads, 'runEarly', () => (isEarly = true));
    after(reads, 'runEarly', () => (isEarly = false));
    before(reads, 'runStale', (command, _request, session) => {
      if (session.readOnly) check(arrive(session), { command });
    });
    const run = reads.run.bind(reads);
    reads.run = (pending, asView) => {
      const reply = run(pending, asView);
      const arrival = arrivals.get(pending);
      if (isEarly) ranAt.set(pending, node.replica.applied);
      else if (arrival !== undefined && !isError(reply)) check(arrival, pending);
      const hasJustRun = pending.earlyReply === undefined;
      if (pending.command.name === PART_READ && hasJustRun && reply[0] === 'ok')
        this.#transactions.checkUnchanged(node.group, node.replica.keyspace, pending.request);
      return reply;
    };
  }
}

/** Listens beside the server's own observer, which it may set at any time. */
function onChange(keyspace: Keyspace, changed: KeyObserver['changed']): void {
  const plain = Object.getPrototypeOf(keyspace);
  let own = keyspace.observer;
  const both: KeyObserver = {
    changed(db, key, how) {
      changed(db, key, how);
      own?.changed(db, key, how);
    },
    replaced: (db) => own?.replaced(db),
  };
  Reflect.set(plain, 'observer', both, keyspace);
  Object.defineProperty(keyspace, 'observer', { get: () => own, set: (value) => (own = value) });
}
