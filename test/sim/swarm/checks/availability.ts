import { isDeepStrictEqual } from 'node:util';
import type { Replica } from '../../../../src/replica/replica.ts';
import { raftOptions } from '../../../../src/replica/replica-setup.ts';
import type { Group, Node } from '../fleet.ts';
import { before } from '../invariants/hooks.ts';
import { Periods, POLL } from '../periods.ts';
import type { Run } from '../run.ts';

/** Milliseconds in which a node gives up a silent connection, and finds a leader that is back. */
const RECONNECT = 1700;
/** Milliseconds. Even there and back such a delay starts no election, so it excuses no error. */
export const MAX_LAG = 250;
/** The round trips of a new connection: its opening, the two of its handshake, and its first heartbeat. */
const RECONNECT_TRIPS = 4;
/** A process that has been in one turn for this many ms counts as hanging. */
const HANGS = 200;
/** Milliseconds in which an undisturbed majority must elect a leader, split votes included. */
const ELECTION_LIMIT = 10_000;
/** Bytes. With chunks of this size, even the swarm's small snapshots take many round trips. */
const TINY_CHUNK = 100;

/** The time during which a client's command was under way at its node. */
export interface Span {
  readonly node: Node;
  readonly start: number;
  readonly end: number;
}

interface Quorum {
  /** The working data members that reach a working majority. */
  readonly candidates: readonly Node[];
  /** The candidate that leads and takes writes. */
  readonly leader: Node | undefined;
}

const pathOf = (node: Node, group: Group): string => `${node.name} ${group.clusterId}`;
const pairOf = (node: Node, other: Node): string => `${node.name} ${other.name}`;

/**
 * Records which node could be served by which group, from the true state of machines, disks and links. A
 * group is *down* for a node from the moment that it has no majority within the node's reach, until it has
 * a leader there again. It is in a *failover* while it only lacks that leader.
 */
export class Availability {
  readonly #run: Run;
  /** By the name of a node, and by {@link pathOf}. They excuse no command that begins after their end. */
  readonly #outages: Periods;
  /** Lesser states, which each have an exemption of their own. */
  readonly #states: Periods;
  readonly #failovers: Periods;
  readonly #impaired: Node[] = [];
  /** Those of them that wait only for their disks. */
  readonly #diskBound: Node[] = [];
  readonly #slow: Node[] = [];
  readonly #distant: Node[] = [];
  /** By {@link pairOf}. */
  readonly #unnoticedBreaks: Set<string> = new Set();
  /** Each node's proxy connection at the last poll. One can be replaced between two polls. */
  readonly #links: Map<Node, unknown> = new Map();
  readonly #watched: WeakSet<object> = new WeakSet();
  readonly #lives: Map<Node, number> = new Map();
  readonly #terms: Map<Group, number | undefined> = new Map();
  readonly #elections: Map<Group, { readonly among: string; readonly since: number }> = new Map();

  constructor(run: Run) {
    const now = (): number => run.now;
    this.#run = run;
    this.#outages = new Periods(now, () => 0);
    this.#states = new Periods(now, () => POLL);
    this.#failovers = new Periods(now, () => RECONNECT);
  }

  /**
   * These nodes count as down until the returned function is called. Crashes, pauses, cut links, and full or
   * damaged disks are noticed without it.
   */
  impair(nodes: readonly Node[]): () => void {
    return this.#list(nodes, this.#impaired);
  }

  /** Like {@link impair}, for a node whose syncs take long. As a follower, it can still proxy. */
  impairDisk(node: Node): () => void {
    this.#diskBound.push(node);
    const end = this.impair([node]);
    return () => {
      this.#diskBound.splice(this.#diskBound.indexOf(node), 1);
      end();
    };
  }

  isImpaired(node: Node): boolean {
    return this.#impaired.includes(node);
  }

  /** These nodes work, but make commands wait. That time counts like a failover of their groups. */
  slowDown(nodes: readonly Node[]): () => void {
    return this.#list(nodes, this.#slow);
  }

  /** Messages to this node take long, until the returned function is called. */
  delay(node: Node): () => void {
    this.#distant.push(node);
    return () => this.#distant.splice(this.#distant.indexOf(node), 1);
  }

  /** For how many ms of the span its own node was delayed, or a node that one of the groups needed. */
  delayedTime(groups: readonly Group[], { node, start, end }: Span): number {
    return this.#states.time(
      groups.map((group) => `distant ${pathOf(node, group)}`),
      start,
      end,
    );
  }

  /** For how many ms of the span one of the groups committed as fast as a lowered window lets it. */
  throttledTime(groups: readonly Group[], { start, end }: Span): number {
    return this.#states.time(
      groups.map(({ clusterId }) => `window of ${clusterId}`),
      start,
      end,
    );
  }

  /** For how many ms of the span its own node got entries as fast as a lowered window lets it. */
  ownThrottledTime({ node, start, end }: Span): number {
    return this.#states.time([`window to ${node.name}`], start, end);
  }

  /** For how many ms of the span writes were paused for a full copy that a slow node served. */
  slowCopyTime({ start, end }: Span): number {
    return this.#states.time(['pause for a slow copy'], start, end);
  }

  #list(nodes: readonly Node[], list: Node[]): () => void {
    const endOutage = this.#run.conditions.begin('outage');
    list.push(...nodes);
    this.poll();
    return () => {
      for (const node of nodes) list.splice(list.indexOf(node), 1);
      endOutage();
    };
  }

  /**
   * The connections between two nodes are broken, which is like a failover to the commands on them. A node
   * notices that only when it uses them, which may be when the other one is next elected.
   */
  disconnect(a: Node, b: Node): void {
    for (const [node, other] of [
      [a, b],
      [b, a],
    ]) {
      const isInUse = other.group?.leader === other && this.serves(other.group, node);
      if (isInUse) this.#reconnect(node, other, RECONNECT_TRIPS);
      else this.#unnoticedBreaks.add(pairOf(node, other));
    }
  }

  #reconnect(node: Node, leader: Node, trips: number): void {
    const end = this.#failovers.begin(pathOf(node, leader.group));
    const isDelayed = this.#distant.includes(node) || this.#distant.includes(leader);
    if (isDelayed) this.#run.simulation.after(trips * MAX_LAG, end);
    else end();
  }

  /** A node can install a small snapshot between two polls. */
  hasLoaded(name: string): void {
    this.#outages.begin(name, this.#run.now - POLL)();
  }

  wasNodeDown({ node, start, end }: Span): boolean {
    return this.#outages.held([node.name], start, end);
  }

  /** Whether its node was a follower with the present slot map, and lacked nothing but a quick disk. */
  couldProxy({ node, start, end }: Span): boolean {
    return !this.#states.held([`proxy of ${node.name}`], start, end);
  }

  /** Unlike {@link wasNodeDown}, this leaves out a node that only lacked its group or its data. */
  wasProcessDown({ node, start, end }: Span): boolean {
    return (
      node.isForeign || node.isRetired || this.#states.held([`process of ${node.name}`], start, end)
    );
  }

  hadStoppedLog({ node, start, end }: Span): boolean {
    return this.#states.held([`log of ${node.name}`], start, end);
  }

  /** Whether its node kept entries waiting while it made room in its log. */
  delayedAppends({ node, start, end }: Span): boolean {
    return this.#states.held([`appends to ${node.name}`], start, end);
  }

  lackedSlotMap({ node, start, end }: Span): boolean {
    return this.#states.held([`map of ${node.name}`], start, end);
  }

  /** Whether its node had yet to apply the entry that gave its group the present feature level. */
  lackedLevel({ node, start, end }: Span): boolean {
    return this.#states.held([`level of ${node.name}`], start, end);
  }

  /** Whether the link between the leaders of two groups was cut. */
  wereLeadersApart({ start, end }: Span): boolean {
    return this.#states.held(['leaders'], start, end);
  }

  wasDown(groups: readonly Group[], { node, start, end }: Span): boolean {
    return groups.some((group) => this.#outages.held([pathOf(node, group)], start, end));
  }

  /**
   * For how many ms of the span one of the groups was slow, had no leader for its node, or had only just
   * got one.
   */
  failoverTime(groups: readonly Group[], { node, start, end }: Span): number {
    const paths = groups.flatMap((group) => [pathOf(node, group), `slow ${pathOf(node, group)}`]);
    return this.#failovers.time(paths, start, end);
  }

  /**
   * For the node's own group. Unlike {@link failoverTime}, this leaves out a group that was only slow, and
   * the time after the node has found its new leader.
   */
  lackedLeader(group: Group, { node, start, end }: Span): boolean {
    return (
      this.#failovers.held([pathOf(node, group)], start, end) &&
      this.#states.held([`leader of ${node.name}`], start, end)
    );
  }

  isSlow(group: Group, node: Node): boolean {
    return this.#failovers.isObserved(`slow ${pathOf(node, group)}`);
  }

  /** Whether the group has a working leader that the node reaches. */
  serves(group: Group, node: Node): boolean {
    return !this.#failovers.isObserved(pathOf(node, group));
  }

  /** Whether its node was told to get ready for its removal. */
  wasDrained({ node, start, end }: Span): boolean {
    return this.#states.held([`drain of ${node.name}`], start, end);
  }

  /** A drain can begin and end between two polls. */
  #watchDrains(name: string, pause: object): void {
    if (this.#watched.has(pause)) return;
    this.#watched.add(pause);
    before(pause, 'drain', (milliseconds: number) => {
      if (milliseconds > 0) this.#states.mark(`drain of ${name}`);
    });
  }

  poll(): void {
    const { nodes, gateways, groups, missedGroups } = this.#run.fleet;
    const working = nodes.filter((node) => this.#works(node));
    for (const node of nodes) {
      const { name, machine, server } = node;
      const member = server?.node.member;
      const isUp =
        working.includes(node) && member && isSound(member) && !server.lifecycle.isStopping;
      this.#states.observe(`log of ${name}`, isLeftBehind(node));
      this.#states.observe(`appends to ${name}`, node.replica?.snapshots.appends.count > 0);
      this.#states.observe(`map of ${name}`, cannotStoreSlotMap(node));
      this.#states.observe(`level of ${name}`, isBelowItsLeader(node));
      const isThrottled = this.#distant.includes(node) && outrunsWindow(node.group?.leader, node);
      this.#states.observe(`window to ${name}`, isThrottled);
      const isNew = this.#lives.get(node) !== machine.lives;
      if (server) this.#watchDrains(name, server.dispatcher.pause);
      const runs = working.includes(node) && server?.lifecycle.isStopping === false;
      this.#states.observe(`process of ${name}`, !runs || isNew);
      this.#outages.observe(name, !isUp || isNew);
      this.#states.observe(`proxy of ${name}`, isNew || !this.#canProxy(node));
      this.#lives.set(node, machine.lives);
    }
    for (const gateway of this.#run.fleet.allGateways) this.#observeGateway(gateway);
    const leaders = groups.flatMap(({ leader }) => leader ?? []);
    const isCutOff = (a: Node): boolean => leaders.some((b) => !this.areLinked(a, b));
    this.#states.observe('leaders', leaders.some(isCutOff));
    const isCopySlow = [...this.#impaired, ...this.#slow, ...this.#distant].some(({ server }) =>
      server?.services.replication.replicas.list().some(({ state }) => state === 'wait_bgsave'),
    );
    const isPaused =
      isCopySlow && leaders.some(({ server }) => server?.services.sharding.locks.isPaused);
    this.#states.observe('pause for a slow copy', isPaused);
    for (const group of [...groups, ...missedGroups]) {
      const quorum = this.#quorumOf(group, working);
      this.#observe(group, quorum, [...nodes, ...gateways]);
      this.#checkElection(group, quorum);
    }
  }

  /** A gateway is down only while its own process is dead, frozen or starting. */
  #observeGateway(gateway: Node): void {
    const { name, machine, isServing } = gateway;
    const isDown =
      !isServing || !this.#works(gateway) || this.#lives.get(gateway) !== machine.lives;
    this.#outages.observe(name, isDown);
    this.#states.observe(`proxy of ${name}`, isDown);
    this.#lives.set(gateway, machine.lives);
  }

  #works(node: Node): boolean {
    return isRunning(node) && !this.#impaired.includes(node);
  }

  #canProxy(node: Node): boolean {
    const { replica, server, group } = node;
    const count = (nodes: readonly Node[]): number => nodes.filter((one) => one === node).length;
    if (!isRunning(node) || replica === null || count(this.#impaired) > count(this.#diskBound))
      return false;
    const hasMap = isDeepStrictEqual(replica.keyspace.slots?.state, group?.slots?.state);
    return hasMap && isSound(replica) && !server.lifecycle.isStopping && isLinkedToLeader(node);
  }

  areLinked(a: Node, b: Node): boolean {
    const { network } = this.#run.simulation;
    return a === b || !(network.isCut(a.name, b.name) || network.isCut(b.name, a.name));
  }

  #quorumOf(group: Group, working: readonly Node[]): Quorum {
    const { leader, clusterId } = group;
    // A leader that is busy or slow still sends heartbeats, so the others need not replace it.
    if (
      leader &&
      !leader.machine.isPaused &&
      !(working.includes(leader) && isSound(leader.replica))
    )
      return { candidates: [], leader: undefined };
    const hosts = new Map<number, Node>();
    for (const node of working) {
      for (const member of node.members)
        if (member.clusterId === clusterId && isSound(member)) hosts.set(member.self, node);
    }
    const candidates = [...hosts.values()].filter((node) => {
      if (node.replica?.clusterId !== clusterId || !node.isVoter) return false;
      return [
        group.voters,
        node.replica.raft.configuration.members.filter(({ voting }) => voting),
      ].every((voters) => {
        const reached = voters.filter(
          ({ id }) => hosts.has(id) && this.areLinked(node, hosts.get(id)),
        );
        return 2 * reached.length > voters.length;
      });
    });
    const leads =
      candidates.includes(leader) &&
      leader.replica.servesReads &&
      leader.replica.raft.acceptsProposals;
    return { candidates, leader: leads ? leader : undefined };
  }

  #observe(group: Group, { candidates, leader }: Quorum, nodes: readonly Node[]): void {
    // A transfer of leadership can begin and end between two polls.
    const term = leader?.replica?.raft.term;
    const isSteady = leader !== undefined && term === this.#terms.get(group);
    this.#terms.set(group, term);
    const needs = (some: readonly Node[]): boolean =>
      some
        .flatMap(({ members }) => members)
        .some(({ clusterId }) => clusterId === group.clusterId) &&
      this.#quorumOf(
        group,
        nodes.filter((node) => this.#works(node) && !some.includes(node)),
      ).leader === undefined;
    const [isSlow, isDistant] = [needs(this.#slow), needs(this.#distant)];
    const isThrottled = isDistant && this.#distant.some((node) => outrunsWindow(leader, node));
    this.#states.observe(`window of ${group.clusterId}`, isThrottled);
    const targets = leader === undefined ? candidates : [leader];
    for (const node of nodes) {
      const path = pathOf(node, group);
      const isInReach = targets.length > 0 && targets.every((one) => this.areLinked(node, one));
      this.#failovers.observe(path, !isInReach || !isSteady || this.#outages.isObserved(node.name));
      this.#failovers.observe(`slow ${path}`, isSlow || this.#slow.includes(node));
      this.#states.observe(`distant ${path}`, isDistant || this.#distant.includes(node));
      if (node.group === group) {
        const link = node.server?.proxy.member.connections.current;
        const isSettled =
          isInReach &&
          isSteady &&
          link === this.#links.get(node) &&
          !this.#outages.isObserved(node.name);
        this.#states.observe(
          `leader of ${node.name}`,
          !isSettled || (node !== leader && !isLinkedToLeader(node)),
        );
        this.#links.set(node, link);
      }
      const isBack = isInReach && this.#outages.isObserved(path);
      if (!isInReach || isSteady) this.#outages.observe(path, !isInReach);
      // The node opens its proxy link only after the new leader's own link has told it who leads.
      if (isSteady && (this.#unnoticedBreaks.delete(pairOf(node, leader)) || isBack))
        this.#reconnect(node, leader, 2 * RECONNECT_TRIPS);
    }
  }

  /** Whether a new leader cannot serve yet, and sends a snapshot in tiny chunks over a slow link. */
  awaitsSlowSnapshot({ leader, nodes }: Group): boolean {
    if (leader?.replica.servesReads !== false) return false;
    if (leader.server.settings.raftSnapshotReqMaxSize > TINY_CHUNK) return false;
    return nodes.some(
      (node) =>
        (this.#distant.includes(node) || this.#distant.includes(leader)) &&
        this.areLinked(node, leader) &&
        leader.replica.raft.progressOf(node.server?.node.member?.self)?.state === 'snapshot',
    );
  }

  /** Without this, a group that never elects a leader would excuse its own errors. */
  #checkElection(group: Group, { candidates, leader }: Quorum): void {
    const { now, conditions } = this.#run;
    const isElected = leader !== undefined || this.awaitsSlowSnapshot(group);
    const among = isElected ? '' : candidates.map(({ name }) => name).join(' ');
    const election = this.#elections.get(group);
    if (among === '' || election?.among !== among)
      this.#elections.set(group, { among, since: now });
    else if (
      now >
      conditions.elapsed(['full-log', 'shortage', 'slow-disk'], election.since, ELECTION_LIMIT)
    )
      this.#run.fail(
        'recovery',
        `a majority elects no leader, for group ${group.name} on ${among}`,
      );
  }
}

function isRunning({ machine: { running, isPaused, standsStillFor } }: Node): boolean {
  return running && !isPaused && standsStillFor < HANGS;
}

/** It has applied an entry of its group's present leader, and its proxy link to it is open. */
function isLinkedToLeader({ replica, server, group }: Node): boolean {
  const leader = group?.leader?.replica;
  if (leader === undefined || leader === replica || !replica?.raft.trustsLeader) return false;
  const { current, isOpen, term } = server.proxy.member.connections;
  const isConnected = current !== null && isOpen && term === leader.raft.term;
  return isConnected && replica.raft.termAt(replica.applied) === leader.raft.term;
}

/** Its leader goes on without it, because it has no room for entries. */
function isLeftBehind({ replica }: Node): boolean {
  return replica?.snapshots.bound.excused.includes(replica.self) === true;
}

function isBelowItsLeader({ replica, group }: Node): boolean {
  return replica?.keyspace.level < group?.leader?.replica?.keyspace.level;
}

function cannotStoreSlotMap(node: Node): boolean {
  const { replica, group } = node;
  return (
    isLeftBehind(node) && !isDeepStrictEqual(replica.keyspace.slots?.state, group?.slots?.state)
  );
}

/** A new leader serves once a majority has all its log, and a lowered window can make that take long. */
export function takesOverSlowly({ leader, nodes }: Group): boolean {
  return leader?.replica.servesReads === false && nodes.some((node) => outrunsWindow(leader, node));
}

/** The leader has as many appends in flight as the scenario allows, and the next one cannot take the rest. */
function outrunsWindow(leader: Node | undefined, follower: Node): boolean {
  const count = leader?.settings['raft.append-req-max-count'];
  if (count === undefined) return false;
  const { raft, store, clusterId } = leader.replica;
  const member = follower.members.find((one) => one.clusterId === clusterId);
  const progress = [...raft.progress()].find(({ id }) => id === member?.self);
  if (progress === undefined || progress.inflightCount < Number(count)) return false;
  const { maxAppendBytes } = raftOptions(leader.server.settings);
  const isStored = progress.next >= raft.firstIndex && progress.next <= raft.last;
  return isStored && store.reach(progress.next, maxAppendBytes).last < raft.last;
}

function isSound({ space, storage, snapshots }: Replica): boolean {
  return !space.isFull && storage.state === 'ok' && !snapshots.isLoading;
}
