import type { Keyspace } from '../../../src/keyspace/keyspace.ts';
import type { Replica } from '../../../src/replica/replica.ts';
import type { SlotView } from '../../../src/slots/slot-view.ts';
import type { MachineOptions } from '../machine/sim-machine.ts';
import type { Simulation } from '../machine/sim-world.ts';
import { SimNode } from '../sim-cluster.ts';

export type Settings = Record<string, string>;

/** A server of a run. */
export class Node extends SimNode {
  /** What its next process starts with. */
  settings: Settings;
  /** It is no part of the cluster under test: a source, a restored copy, a stranger. */
  isForeign = false;
  /** It has been seen as the leader. */
  hasLed = false;
  /** It stays down. */
  isRetired = false;
  /** The group that it was last seen in. */
  group: Group | null = null;
  /** Hears of each replica that its processes start. */
  onReplica: (replica: Replica) => void = () => {};
  #replica: Replica | null = null;

  constructor(simulation: Simulation, name: string, settings: Settings, clock: MachineOptions) {
    super(simulation.machine(name, clock), []);
    this.settings = { ...settings };
  }

  override boot(): void {
    const words = Object.entries(this.startSettings).flatMap(([name, value]) => [
      `--${name}`,
      value,
    ]);
    (this.options as string[]).splice(0, this.options.length, ...words);
    super.boot();
    this.machine.call(() => this.#watchServer());
  }

  protected get startSettings(): Settings {
    return this.settings;
  }

  #watchServer(): void {
    const { reads, node } = this.server ?? {};
    if (reads === undefined) return;
    const attach = reads.attach.bind(reads);
    reads.attach = (replica) => {
      attach(replica);
      this.#found(replica);
    };
    if (node?.replica) this.#found(node.replica);
  }

  #found(replica: Replica): void {
    if (replica !== this.#replica) this.onReplica(replica);
    this.#replica = replica;
  }

  get name(): string {
    return this.machine.name;
  }

  /** `host:port` */
  get at(): string {
    return `${this.address.host}:${this.address.port}`;
  }

  /** Null: it is down, empty or a witness. */
  get replica(): Replica | null {
    return this.machine.running ? (this.server?.node.replica ?? null) : null;
  }

  get isEmpty(): boolean {
    return this.machine.running && this.server?.node.state === 'uninitialized';
  }

  get isGateway(): boolean {
    return false;
  }

  /** Whether its clients may expect all that the manual promises: it is a voter, or a gateway that is up. */
  get isServing(): boolean {
    return this.isVoter;
  }

  get isWitness(): boolean {
    return this.settings['raft.witness'] === 'yes';
  }

  get isReader(): boolean {
    return this.settings['raft.reader'] === 'yes';
  }

  /** Whether it is a voter or a reader of its group, by its own log. */
  get hasJoined(): boolean {
    const { replica } = this;
    return this.isVoter || replica?.member(replica.self)?.isReader === true;
  }

  /** Its group has removed it. If it was cut off then, it may never hear of that. */
  get isStray(): boolean {
    const leader = this.group?.leader?.replica;
    return this.hasJoined && leader !== undefined && leader.member(this.replica.self) === undefined;
  }

  /** Its own membership, and the witnesses that it hosts. */
  get members(): Replica[] {
    if (!this.machine.running || this.server === null) return [];
    const hosted = this.server.services.witnesses.all().map(({ node }) => node?.member);
    return [this.server.node.member, ...hosted].flatMap((member) => member ?? []);
  }

  /** Whether it votes in its group, by its own log. */
  get isVoter(): boolean {
    const { replica } = this;
    return replica?.member(replica.self)?.voting === true;
  }
}

/** A Raft group, as of the latest entry that any of its nodes has applied. */
export class Group {
  readonly clusterId: string;
  /** Null: it is not sharded. */
  slots: SlotView | null = null;
  /** The same, or the map with which it stopped being sharded. */
  lastSlots: SlotView | null = null;
  isImporting = false;
  keepsOldData = false;
  /** All its disks are gone. */
  isLost = false;
  /** Its last member has left. */
  isGone = false;
  /** As of its last leader. */
  voters: readonly { readonly id: number; readonly host: string }[] = [];
  readonly #fleet: Fleet;
  #index = -1;

  constructor(fleet: Fleet, id: string) {
    this.#fleet = fleet;
    this.clusterId = id;
  }

  /** In slot maps. A restore keeps it. */
  get id(): string {
    return this.slots?.state.self ?? this.clusterId;
  }

  get name(): string {
    return this.id.slice(0, 8);
  }

  /** The servers that are, or last were, its data members or its own witness. */
  get nodes(): Node[] {
    return this.#fleet.nodes.filter(({ group }) => group === this);
  }

  get leader(): Node | undefined {
    const leaders = this.nodes.filter(({ replica }) => replica?.isLeader);
    return leaders.sort((a, b) => (b.replica?.raft.term ?? 0) - (a.replica?.raft.term ?? 0))[0];
  }

  /** The running members, hosted witnesses included. */
  get members(): Replica[] {
    const all = this.#fleet.nodes.flatMap(({ members }) => members);
    return all.filter(({ clusterId }) => clusterId === this.clusterId);
  }

  get hasMajority(): boolean {
    const running = this.members.filter(({ self }) => this.voters.some(({ id }) => id === self));
    // One that has never had a leader is still being founded.
    return this.voters.length === 0 || 2 * running.length > this.voters.length;
  }

  /** All its members run, have joined and are nearly up to date, and no change of members is under way. */
  get isWhole(): boolean {
    const leader = this.leader?.replica;
    if (leader?.servesReads !== true) return false;
    const { configuration, committedConfiguration } = leader.raft;
    const { members } = this;
    const agrees = ({ raft }: Replica): boolean =>
      raft.term === leader.raft.term &&
      JSON.stringify(raft.committedConfiguration.members) === JSON.stringify(configuration.members);
    return (
      committedConfiguration === configuration &&
      configuration.members.every(({ id, voting, isReader }) =>
        members.some((member) => member.self === id && (voting || isReader) && agrees(member)),
      )
    );
  }

  /** It has no slot map, because it is the only group or has ended sharding. */
  get holdsAll(): boolean {
    return this.slots === null && (this.lastSlots !== null || this.#fleet.groups.length === 1);
  }

  serves(slot: number): boolean {
    return this.slots?.serves(slot) ?? this.holdsAll;
  }

  /** False if a node has applied later entries: this one replays or lags. */
  isNews({ index }: Keyspace): boolean {
    if (index < this.#index) return false;
    this.#index = index;
    return true;
  }

  /** All its members have gone back to this entry. */
  rewind(index: number): void {
    this.#index = index;
    this.#fleet.rewound(this);
  }
}

interface FleetEvents {
  /** Called at least once for each process of a member. A witness is found only by the next poll. */
  memberFound(node: Node, member: Replica, group: Group): void;
  rewound(group: Group): void;
  slotsChanged(group: Group): void;
  loadBegan(group: Group): void;
  /** A load has deleted the old data for good. One that is undone loses nothing. */
  dataReplaced(group: Group): void;
  followingBegan(): void;
  diverged(report: string): void;
}

/** The servers of a run, and what is true of them. Only checks and faults look here; clients do not. */
export class Fleet {
  /** Foreign ones too. */
  readonly all: Node[] = [];
  /** Those that are gone too. They are no nodes, so a fault meets one only if it asks for it. */
  readonly allGateways: Node[] = [];
  readonly #simulation: Simulation;
  readonly #prefix: string;
  readonly #events: FleetEvents;
  readonly #groups: Map<string, Group> = new Map();
  #hasRewound = false;

  /** `prefix` begins the names of its servers. */
  constructor(simulation: Simulation, prefix: string, events: FleetEvents) {
    this.#prefix = prefix;
    this.#simulation = simulation;
    this.#events = events;
  }

  get nodes(): Node[] {
    return this.all.filter(({ isForeign, isRetired }) => !isForeign && !isRetired);
  }

  get gateways(): Node[] {
    return this.allGateways.filter(({ isRetired }) => !isRetired);
  }

  /** All that clients connect to. */
  get servers(): Node[] {
    return [...this.nodes, ...this.gateways];
  }

  /** The living ones. */
  get groups(): Group[] {
    return [...this.#groups.values()].filter(({ isLost, isGone }) => !isLost && !isGone);
  }

  get hasHadSeveralGroups(): boolean {
    return this.#groups.size > 1;
  }

  /** Whether a whole group has ever lost its files, or gone back to older ones. */
  get hasLostData(): boolean {
    return this.#hasRewound || [...this.#groups.values()].some(({ isLost }) => isLost);
  }

  /** Those that have not been restored. */
  get lostGroups(): Group[] {
    const { groups } = this;
    const lost = [...this.#groups.values()].filter(({ isLost }) => isLost);
    return lost.filter(({ id }) => !groups.some((group) => group.id === id));
  }

  /** The lost groups, and those that have left without telling the others, which still wait for them. */
  get missedGroups(): Group[] {
    const { groups } = this;
    const isMissed = ({ id, isGone, isLost }: Group): boolean =>
      isGone &&
      !isLost &&
      !groups.some((group) => group.id === id) &&
      groups.some(({ slots }) => slots?.group(id)?.status === 'active');
    return [...this.lostGroups, ...[...this.#groups.values()].filter(isMissed)];
  }

  /** Without a process yet. */
  add(settings: Settings, clock: MachineOptions = {}): Node {
    const name = `${this.#prefix}node${this.all.length + 1}`;
    const node = new Node(this.#simulation, name, settings, clock);
    node.onDivergence = this.#events.diverged;
    node.onReplica = (replica) => {
      if (node.isForeign) return;
      node.group = this.#group(replica.clusterId);
      this.#watch(node.group, replica.keyspace);
      this.#events.memberFound(node, replica, node.group);
    };
    this.all.push(node);
    return node;
  }

  rewound(group: Group): void {
    this.#hasRewound = true;
    this.#events.rewound(group);
  }

  at(host: string): Node | undefined {
    const isAt = ({ address, name }: Node): boolean => address.host === host || name === host;
    return this.all.find(isAt) ?? this.allGateways.find(isAt);
  }

  holder(slot: number): Group | undefined {
    return this.groups.find((group) => group.serves(slot));
  }

  /** Brings up to date what is not heard of at once. */
  poll(): void {
    for (const node of this.nodes) {
      const member = node.machine.running ? node.server?.node.member : null;
      node.hasLed ||= node.leads;
      if (member) node.group = this.#group(member.clusterId);
      for (const one of node.members) {
        const group = one.isWitness ? this.#groups.get(one.clusterId) : undefined;
        if (group !== undefined) this.#events.memberFound(node, one, group);
      }
    }
    for (const group of this.groups) {
      const members = group.leader?.replica?.raft.configuration.members;
      if (members !== undefined) group.voters = members.filter(({ voting }) => voting);
      // A group that is recovered during an import loads that state with its snapshot.
      const keyspace = group.leader?.replica?.keyspace;
      if (keyspace?.isImporting && keyspace.replaced?.areKept && group.isNews(keyspace))
        group.keepsOldData = true;
      group.isGone = group.nodes.every(({ isEmpty }) => isEmpty);
    }
  }

  #group(id: string): Group {
    const group = this.#groups.get(id) ?? new Group(this, id);
    this.#groups.set(id, group);
    return group;
  }

  #watch(group: Group, keyspace: Keyspace): void {
    const setSlots = keyspace.setSlots.bind(keyspace);
    keyspace.setSlots = (state) => {
      setSlots(state);
      if (!group.isNews(keyspace)) return;
      group.slots = keyspace.slots;
      group.lastSlots = keyspace.slots;
      this.#events.slotsChanged(group);
    };
    const retireSlots = keyspace.retireSlots.bind(keyspace);
    keyspace.retireSlots = () => {
      retireSlots();
      if (group.isNews(keyspace)) group.slots = null;
    };
    let { isImporting } = keyspace;
    let undoneAt = 0;
    const set = (value: boolean): void => {
      isImporting = value;
      const keeps = keyspace.replaced?.areKept === true;
      if ((value === group.isImporting && keeps === group.keepsOldData) || !group.isNews(keyspace))
        return;
      if (value ? !keeps : group.keepsOldData && undoneAt !== keyspace.index)
        this.#events.dataReplaced(group);
      if (value) this.#events.loadBegan(group);
      group.isImporting = value;
      group.keepsOldData = keeps;
    };
    Object.defineProperty(keyspace, 'isImporting', { get: () => isImporting, set });
    const { replaced } = keyspace;
    const putBack = replaced.putBack.bind(replaced);
    replaced.putBack = () => {
      undoneAt = keyspace.index;
      putBack();
    };
    // Following can begin and end between two polls.
    const plain = Object.getPrototypeOf(keyspace);
    Object.defineProperty(keyspace, 'isFollowing', {
      get: () => Reflect.get(plain, 'isFollowing', keyspace),
      set: (value: boolean) => {
        Reflect.set(plain, 'isFollowing', value, keyspace);
        if (value && group.isNews(keyspace)) this.#events.followingBegan();
      },
    });
  }
}
