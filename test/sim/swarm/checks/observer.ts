import type { Log } from '../../../../raftlog/index.ts';
import { LIMITS } from '../../../../src/base/limits.ts';
import type { LogSpace } from '../../../../src/replica/space/log-space.ts';
import { CLOCK_TOLERANCE } from '../../../../src/slots/commit/time.ts';
import { SLOTS } from '../../../../src/slots/key-slot.ts';
import { countSlots } from '../../../../src/slots/ranges.ts';
import { heldBy } from '../../../../src/slots/state.ts';
import { logBytes, logExcess } from '../../disks/bound/log-size.ts';
import type { Fleet, Group, Node } from '../fleet.ts';
import { POLL } from '../periods.ts';
import type { Run } from '../run.ts';
import { levelOf } from '../settings.ts';
import { takesOverSlowly } from './availability.ts';
import { checkUnsharded } from './holders.ts';
import { canCall, knows } from './links.ts';
import { hasFullLog, hasShortage, isNearlyFull } from './needs.ts';

/** Looks at the true state of the cluster: for conditions, for what is unhealthy, and for exits. */
export class Observer {
  readonly #run: Run;
  /** What is wrong with the cluster now, and since when. */
  readonly ailments: Map<string, number> = new Map();
  /** Texts that `cluster status` must have now, as a problem or a warning, and since when. */
  readonly symptoms: Map<string, number> = new Map();
  /** Nodes that have lifted their log's bound after a fault, and have not made up for that yet. */
  readonly #unbounded: Set<Node> = new Set();
  readonly #watched: WeakSet<LogSpace> = new WeakSet();

  constructor(run: Run) {
    this.#run = run;
    // Like a transfer or a restart by an operator.
    run.logReaders.push((line, server) => {
      if (line.includes('the dataset is loaded')) run.availability.hasLoaded(server);
      if (line.includes('subscribers that may have missed')) run.conditions.mark('message-gap');
      const makesWay = line.includes('Replacing log and snapshot');
      if (makesWay) run.count('files given up for space');
      if (makesWay || /Transferring leadership.*: (disk space is low|snapshots fail)/.test(line))
        run.conditions.mark('outage');
    });
    this.#poll();
  }

  #poll(): void {
    this.look();
    checkUnsharded(this.#run);
    for (const node of this.#run.fleet.all) {
      this.#checkLog(node);
      this.#checkFiles(node);
      this.#supervise(node);
    }
    for (const { name, exitCode } of this.#run.fleet.gateways)
      if (exitCode !== null) this.#run.fail('exit', `${name} exited with status ${exitCode}`);
    this.#run.simulation.after(POLL, () => this.#poll());
  }

  look(): void {
    const { fleet, now } = this.#run;
    fleet.poll();
    this.#observeConditions();
    this.#observeShortage();
    this.#run.availability.poll();
    this.#run.needs.poll();
    const groups = fleet.groups.filter((group) => isInCluster(fleet, group));
    const found = [...groups.flatMap(ailmentsOf), ...(this.#hasGap ? ['slots lack a group'] : [])];
    track(this.ailments, found, now);
    track(this.symptoms, groups.flatMap(symptomsOf), now);
  }

  /** While no snapshot can be saved, writes go on and the log grows. */
  #checkLog(node: Node): void {
    const member = node.machine.running ? node.server?.node.member : null;
    if (!member) return;
    const { limit } = member.snapshots.bound;
    if (limit < Number.POSITIVE_INFINITY) {
      if (logBytes(node) <= limit) this.#unbounded.delete(node);
    } else if (
      this.#run.conditions.held(['full-disk', 'failing-snapshots'], 0) ||
      (member.isWitness && this.#cannotFetchSnapshot(node))
    )
      this.#unbounded.add(node);
    if (this.#unbounded.has(node) || logExcess(node) === null) return;
    const excess = logExcess(node, largestEntry(member.store.log));
    if (excess !== null) this.#run.fail('log', excess);
  }

  /** The node is too slow to receive one in time, or the snapshot is damaged at the sender. */
  #cannotFetchSnapshot(node: Node): boolean {
    const { availability, harmed } = this.#run;
    const senders = node.group?.nodes.filter((one) => one !== node) ?? [];
    return availability.isImpaired(node) || senders.some((one) => harmed.has(one));
  }

  /** A repair must not hide that a node has spoiled its own files, or mistaken a torn write. */
  #checkFiles(node: Node): void {
    const found = node.members.find(({ storage }) => storage.last !== null)?.storage.last;
    if (found && !this.#run.harmed.has(node))
      this.#run.fail('files', `${node.name}: ${found.what}`);
  }

  /** A removed node exits with 0, and is started again as a service manager would. */
  #supervise(node: Node): void {
    if (node.exitCode === null || node.machine.running || node.isRetired) return;
    // It does not wait for a disk that hangs, and says so by its status.
    const isClean = node.exitCode === 0 || this.#run.conditions.held(['slow-disk'], this.#run.now);
    if (isClean && this.#run.hasRemovals) node.restart();
    else this.#run.fail('exit', `${node.name} exited with status ${node.exitCode}`);
  }

  get #hasGap(): boolean {
    const { groups } = this.#run.fleet;
    const counts = groups.map(({ slots, holdsAll }) => {
      if (slots === null) return holdsAll ? SLOTS : 0;
      const { state } = slots;
      const isStuck = this.#run.fleet.missedGroups.some(({ id }) => id === state.departure?.target);
      return isStuck ? 0 : countSlots(heldBy(state, state.self));
    });
    return counts.reduce((sum, count) => sum + count, 0) < SLOTS;
  }

  #observeShortage(): void {
    const { fleet, conditions } = this.#run;
    const isFailing = ({ server }: Node): boolean => server?.settings.raftSnapshotFail === true;
    conditions.observe('failing-snapshots', fleet.nodes.some(isFailing));
    const members = fleet.nodes.flatMap(({ members }) => members);
    for (const { space } of members) this.#watch(space);
    if (!conditions.held(['full-disk', 'failing-snapshots'], 0)) return;
    conditions.observe(
      'shortage',
      members.some(({ space }) => hasShortage(space)),
    );
  }

  /** At the edge of the disk reserve, a shortage can begin and end between two polls. */
  #watch(space: LogSpace): void {
    if (this.#watched.has(space)) return;
    this.#watched.add(space);
    const poll = space.poll.bind(space);
    let before = hasShortage(space);
    space.poll = (now) => {
      poll(now);
      if (hasShortage(space) === before) return;
      before = !before;
      this.#observeShortage();
      this.#run.needs.pollRoom();
    };
  }

  #observeConditions(): void {
    const { fleet, conditions, availability } = this.#run;
    const { groups, nodes } = fleet;
    const replicas = nodes.flatMap(({ replica }) => replica ?? []);
    const lacksMajority = groups.some(({ hasMajority }) => !hasMajority);
    const isTakingOver = (group: Group): boolean =>
      takesOverSlowly(group) || availability.awaitsSlowSnapshot(group);
    conditions.observe('outage', lacksMajority || groups.some(isTakingOver));
    conditions.observe('cold-start', lacksMajority);
    conditions.observe('no-holder', this.#hasGap || hasStrangers(fleet));
    conditions.observe(
      'degraded',
      groups.some(({ isWhole }) => !isWhole),
    );
    const isOld = lacksMajority || replicas.some(({ keyspace }) => keyspace.level < 3);
    conditions.observe('old-level', isOld && levelOf(this.#run.scenario) < 3);
    const full = groups.filter(hasFullLedger);
    conditions.observe('full-ledger', full.length > 0);
    conditions.observe(
      'old-full-ledger',
      full.some(({ leader }) => leader.replica.keyspace.level < 5),
    );
    conditions.observe('clock-wait', conditions.held(['wrong-clock'], 0) && awaitsClock(groups));
    conditions.observe('memory', nodes.some(isNearlyFull));
    conditions.observe(
      'full-log',
      groups.some((group) => hasFullLog(this.#run, group)),
    );
    // A load outlasts its group's processes, and may be aborted between their start and the next look.
    conditions.observe(
      'load',
      groups.some(({ isImporting }) => isImporting) ||
        replicas.some(({ keyspace }) => keyspace.isImporting),
    );
    conditions.observe(
      'following',
      replicas.some(({ keyspace }) => keyspace.isFollowing),
    );
  }
}

/**
 * Wiped servers with `raft.peers` form a new group, which is outside until it meets the others. So is a
 * removed one, whose witness may still run.
 */
export function isInCluster({ groups }: Fleet, group: Group): boolean {
  const { id, slots } = group;
  const others = groups.filter((other) => other !== group);
  return (
    others.length === 0 ||
    group.holdsAll ||
    (slots !== null && heldBy(slots.state, id).length > 0) ||
    others.some((other) => (other.slots?.group(id)?.status ?? 'forgotten') !== 'forgotten')
  );
}

/** Whether a group waits for a lost one, or does not know a living one. */
function hasStrangers({ groups, missedGroups }: Fleet): boolean {
  return groups.some(
    (group) =>
      missedGroups.some((lost) => knows(group, lost)) ||
      groups.some((other) => other !== group && !canCall(group, other)),
  );
}

/** The manual allows for it. A move's pieces are large entries. */
function largestEntry(log: Log): number {
  let largest = 0;
  for (let index = log.firstIndex; index <= log.lastIndex; index++) {
    const from = index === log.firstIndex ? log.bytes : log.bytesAfter(index - 1);
    largest = Math.max(largest, from - log.bytesAfter(index));
  }
  return largest;
}

/**
 * A locked key has expired at its transaction's time, which its group has yet to reach. That time is the
 * latest of the clocks that count as equal to the home's. It is translated for the other groups.
 */
function awaitsClock(groups: readonly Group[]): boolean {
  const led = groups.filter(({ leader }) => leader?.replica);
  const times = new Map(led.map(({ id, leader }) => [id, leader.replica.clock.read()]));
  return led.some(({ id, leader }) =>
    [...leader.replica.keyspace.crossGroup.ledger.locks.values()].some(({ home, until }) => {
      const [own, atHome] = [times.get(id), times.get(home)];
      // A coordinator can prove a difference only beyond its round trip.
      const countsAsEqual = (time: number): boolean =>
        Math.abs(time - atHome) < CLOCK_TOLERANCE + POLL;
      const latest = Math.max(...[...times.values()].filter(countsAsEqual));
      const due = countsAsEqual(own) ? latest : latest + own - atHome;
      return due > own + POLL && until <= due;
    }),
  );
}

function hasFullLedger({ leader }: Group): boolean {
  const ledger = leader?.replica?.keyspace.crossGroup.ledger;
  return ledger?.locks.size >= LIMITS.locks || ledger?.decisions.size >= LIMITS.decisions;
}

function ailmentsOf(group: Group): string[] {
  const { name, members, voters, isImporting } = group;
  const missing = voters.filter(({ id }) => !members.some(({ self }) => self === id));
  return [
    ...missing.map(({ host }) => `the member of group ${name} at ${host} is down`),
    ...members
      .filter(({ space }) => space.isFull)
      .map(({ self }) => `node ${self} has a full disk`),
    ...(group.leader === undefined ? [`group ${name} has no leader`] : []),
    ...(isImporting ? [`group ${name} serves no data: it is loading`] : []),
  ];
}

/** What the gates refuse, and the settings that `config-set` makes differ. */
function symptomsOf({ nodes, leader }: Group): string[] {
  const servers = nodes.flatMap(({ server, replica, isVoter }) =>
    server && replica && isVoter ? [server] : [],
  );
  const differs = (name: string): boolean =>
    new Set(servers.map(({ config }) => config.get([name]).join())).size > 1;
  const space = leader?.replica?.space;
  return [
    ...['notify-keyspace-events', 'stream-node-max-entries', 'raft.quorum-reads']
      .filter(differs)
      .map((name) => `${name} differs`),
    servers.some(({ facts }) => facts.evictor.isFull) && 'out of memory',
    servers.some(({ facts }) => facts.lacksReplicas) && 'NOREPLICAS',
    servers.some(({ dispatcher, lifecycle }) => dispatcher.pause.isOn && !lifecycle.isStopping) &&
      'CLIENT PAUSE',
    Boolean(space?.refusal ?? space?.growthRefusal) && 'MISCONF',
    leader?.replica?.keyspace.isFollowing === true && 'while the cluster follows',
  ].filter((text) => text !== false);
}

function track(since: Map<string, number>, found: readonly string[], now: number): void {
  for (const text of since.keys()) if (!found.includes(text)) since.delete(text);
  for (const text of found) since.set(text, since.get(text) ?? now);
}
