import { asNodeId, type LogIndex, NO_INDEX, type NodeId } from '../base/ids.ts';
import { Malformed, readPeerJson } from '../base/peer-json/read.ts';
import {
  type Configuration,
  EMPTY_CONFIGURATION,
  findMember,
  type Member,
} from '../raft/configuration.ts';
import type { Raft } from '../raft/raft.ts';
import type { ConfigurationAt } from '../raft/setup.ts';
import type { Address } from '../world/world.ts';
import { helloNode, type PeerHello } from './links/handshake.ts';
import type { Peers } from './links/peers.ts';

/** Limit for links to nodes that are not members: a new node does not know the cluster yet. */
const MAX_UNLISTED = 16;

/** Ports of a node besides the one that the configuration has. */
export interface OtherPorts {
  readonly tlsPort?: number;
  readonly sentinelPort?: number;
}

/** The members of the cluster, past and present, and the nodes and addresses to keep links to. */
export class Roster {
  readonly #raft: Raft;
  readonly #peers: Peers;
  /** Ids of all nodes that ever were members, in the order in which they joined; never reused. */
  readonly usedIds: Set<NodeId> = new Set();
  readonly #unlisted: Map<NodeId, Member> = new Map();
  /** Callers that are members by entries not yet applied, which may still be truncated. */
  readonly #provisional: Map<NodeId, Member> = new Map();
  /** Addresses that members report, if the configuration does not have them yet. */
  readonly #moved: Map<NodeId, Address> = new Map();
  /** Those of them that told this node itself. */
  readonly #greeted: Set<NodeId> = new Set();
  readonly #otherPorts: Map<NodeId, OtherPorts> = new Map();
  /** Nodes that have said so. A node that is far behind does not have them in its log yet. */
  readonly #witnesses: Set<NodeId> = new Set();
  /** Witnesses inside other servers, also former ones: they are dialled to hear of their removal. */
  readonly #hosted: Set<NodeId> = new Set();
  /** The configurations that the current links are based on. */
  #linked: Configuration | null = null;
  #linkedCommitted: Configuration | null = null;

  constructor(raft: Raft, peers: Peers) {
    this.#raft = raft;
    this.#peers = peers;
  }

  member(id: NodeId): Member | undefined {
    const member = findMember(this.#raft.configuration, id);
    return member === undefined ? this.#unlisted.get(id) : this.#located(member);
  }

  isWitness(id: NodeId): boolean {
    return this.#witnesses.has(id) || this.#raft.isWitness(id);
  }

  isHosted(id: NodeId): boolean {
    return this.#hosted.has(id) || findMember(this.#raft.configuration, id)?.isHosted === true;
  }

  setOtherPorts(id: NodeId, ports: OtherPorts): void {
    this.#otherPorts.set(id, ports);
  }

  /** The port at which clients reach a member. */
  portOf({ id, port }: Member, isSecure: boolean): number {
    return (isSecure && this.#otherPorts.get(id)?.tlsPort) || port;
  }

  /** 0: it has none, or is not known yet. */
  sentinelPortOf(id: NodeId): number {
    return this.#otherPorts.get(id)?.sentinelPort ?? 0;
  }

  #located(member: Member): Member {
    const moved = this.#moved.get(member.id);
    return moved === undefined ? member : { ...member, ...moved };
  }

  /** Members whose address differs from that in the configuration. */
  get moved(): ReadonlyMap<NodeId, Address> {
    return this.#moved;
  }

  /** Whether `id` was removed for good: ids are never reused, so a former member cannot come back. */
  isGone(id: NodeId): boolean {
    const { configuration, committedConfiguration } = this.#raft;
    return (
      findMember(configuration, id) === undefined &&
      this.usedIds.has(id) &&
      findMember(committedConfiguration, id) === undefined
    );
  }

  /** The newest applied configuration. */
  appliedAt: ConfigurationAt = { index: NO_INDEX, configuration: EMPTY_CONFIGURATION };

  /** A snapshot has replaced all entries up to it. */
  restore(at: ConfigurationAt, usedIds: readonly NodeId[]): void {
    this.appliedAt = at;
    this.usedIds.clear();
    for (const id of usedIds) this.usedIds.add(id);
    for (const id of usedIds)
      if (findMember(at.configuration, id) === undefined) this.#unlisted.delete(id);
    this.#linked = null;
  }

  /** A configuration entry was applied. */
  applied(configuration: Configuration, index: LogIndex): void {
    this.appliedAt = { index, configuration };
    for (const member of configuration.members) this.usedIds.add(member.id);
    if (configuration.change !== null) this.usedIds.add(configuration.change.id);
    for (const id of this.#unlisted.keys()) {
      if (!this.usedIds.has(id)) continue;
      this.#unlisted.delete(id);
      this.#linked = null;
    }
  }

  /** A damaged log names these members. They may have what it has lost, its configurations included. */
  suggest(members: readonly Member[]): void {
    for (const member of members.slice(0, MAX_UNLISTED)) {
      const { id } = member;
      if (this.usedIds.has(id) || id === this.#raft.self) continue;
      this.#unlisted.set(id, { ...member, voting: false });
      if (member.isHosted === true) this.#hosted.add(id);
    }
  }

  /** Another node opened a link to this one. Returns why that is refused, or null. */
  met(hello: PeerHello): string | null {
    const id = helloNode(hello);
    const { host, port } = hello;
    this.setOtherPorts(id, hello);
    if (hello.isWitness === true) this.#witnesses.add(id);
    else this.#witnesses.delete(id);
    const member = findMember(this.#raft.configuration, id);
    if (member !== undefined) {
      const refusal = this.#locate(member, { host, port });
      if (refusal !== null) return refusal;
      this.#provisional.set(id, { id, host, port, voting: false });
    } else {
      // Its removal may yet be truncated, and it would then be a member at this address.
      const isLeaving = findMember(this.#raft.committedConfiguration, id) !== undefined;
      const link = this.#peers.link(id);
      if (isLeaving && link?.connected === true && !isSame(link.address, hello))
        return answersAt(id, link.address);
      if (this.#unlisted.size < MAX_UNLISTED)
        this.#unlisted.set(id, { id, host, port, voting: false });
    }
    this.#linked = null;
    this.follow();
    return null;
  }

  /** A member reports its address. Two processes with the files of one node would both do so. */
  #locate(member: Member, at: Address): string | null {
    const known = this.#located(member);
    if (isSame(known, at)) return null;
    if (this.#peers.link(member.id)?.connected === true) return answersAt(member.id, known);
    this.moves(member.id, at);
    this.#greeted.add(member.id);
    this.tellPlaces();
    return null;
  }

  /** Other nodes, even the leader, may not find a node that has moved, nor be found by it. */
  tellPlaces(): void {
    const places: Place[] = [];
    for (const [id, { host, port }] of this.#moved)
      if (this.#greeted.has(id)) places.push([id, host, port]);
    if (places.length > 0) this.#peers.sendPlaces(Buffer.from(JSON.stringify(places), 'utf8'));
  }

  /** Another node has met members that have moved. False: the frame is malformed. */
  heardPlaces(text: string): boolean {
    const places = readPeerJson<Place[]>('places', text);
    if (places instanceof Malformed) return false;
    for (const [number, host, port] of places) {
      const id = asNodeId(number);
      const member = findMember(this.#raft.configuration, id);
      const isKnown = id === this.#raft.self || this.#peers.link(id)?.connected === true;
      if (member === undefined || isKnown || isSame(this.#located(member), { host, port }))
        continue;
      this.#greeted.delete(id);
      this.moves(id, { host, port });
      this.#linked = null;
    }
    this.follow();
    return true;
  }

  /** A member, or this node itself, has a different address from that in the configuration. */
  moves(id: NodeId, at: Address): void {
    const member = findMember(this.#raft.configuration, id);
    if (member === undefined || isSame(member, at)) this.#moved.delete(id);
    else this.#moved.set(id, { host: at.host, port: at.port });
  }

  /** A node that catches up passes through old configurations, whose addresses may be dead. */
  #keepKnownAddress(id: NodeId): void {
    const link = this.#peers.link(id);
    const known = link?.connected === true ? link.address : this.#unlisted.get(id);
    if (known !== undefined) this.moves(id, known);
  }

  /** A caller greets only once. If its entry is truncated it still needs answers: it may lead. */
  #sortCallers(configuration: Configuration): void {
    for (const [id, caller] of this.#unlisted) {
      if (findMember(configuration, id) === undefined) continue;
      this.#unlisted.delete(id);
      this.#provisional.set(id, caller);
    }
    for (const [id, caller] of this.#provisional) {
      const isApplied = this.usedIds.has(id);
      if (!isApplied && findMember(configuration, id) !== undefined) continue;
      this.#provisional.delete(id);
      if (!isApplied) this.#unlisted.set(id, caller);
    }
  }

  /** Opens and closes links to match the configuration. */
  follow(): void {
    const { configuration, committedConfiguration, self } = this.#raft;
    if (configuration === this.#linked && committedConfiguration === this.#linkedCommitted) return;
    this.#linked = configuration;
    this.#linkedCommitted = committedConfiguration;
    for (const [id, at] of this.#moved) this.moves(id, at);
    for (const { id } of configuration.members) this.#keepKnownAddress(id);
    const members = configuration.members.map((member) => this.#located(member));
    this.#sortCallers(configuration);
    // Links to a node being removed stay until its removal is committed: a leader that removes
    // itself needs the answers of the others to commit that.
    // After balsa-admin recover, the snapshot names only the members of the original cluster.
    const isOwn = committedConfiguration.members.some(
      ({ id }) => id === self || members.some((member) => member.id === id),
    );
    for (const member of isOwn ? committedConfiguration.members : []) {
      if (!members.some((m) => m.id === member.id)) members.push(this.#located(member));
    }
    for (const { id, isHosted } of members) if (isHosted === true) this.#hosted.add(id);
    this.#peers.retain([...members, ...this.#unlisted.values()], self);
  }
}

/** Id, host and port. */
type Place = [number, string, number];

function isSame(one: Address, other: Address): boolean {
  return one.host === other.host && one.port === other.port;
}

function answersAt(id: NodeId, { host, port }: Address): string {
  return `node ${id} answers at ${host}:${port}: are these files a copy of its own?`;
}
