import { addressText } from '../../base/address.ts';
import { NO_NODE, type NodeId } from '../../base/ids.ts';
import { findMember, type Member } from '../../raft/configuration.ts';
import type { Replica } from '../../replica/replica.ts';
import type { ClusterEvent } from '../../status/types.ts';
import type { StatusSource } from './source.ts';

/** Of each kind, so that frequent events do not push out rare ones. */
const MAX_EVENTS = 100;

type Details = Partial<Pick<ClusterEvent, 'isWarning' | 'cause' | 'author'>>;

/** What has happened to the cluster since this process started, as this node saw it. */
export class Timeline {
  readonly #server: StatusSource;
  readonly #events: Map<ClusterEvent['kind'], ClusterEvent[]> = new Map();
  elections = 0;
  leaderChanges = 0;
  #role = 'follower';
  #campaignTerm = 0;
  #ledTerm = 0;
  /** Why this node last stopped being a follower. */
  #campaignCause: string | null = null;
  /** Null before the first look. */
  #members: readonly Member[] | null = null;
  /** Entries up to here were in the log at the start, and are no news when they are applied. */
  #replayEnd = 0;
  readonly #isLinked: Map<NodeId, boolean> = new Map();
  readonly #seen = {
    disk: 'ok',
    divergences: 0,
    damages: 0,
    repairs: 0,
    created: 0,
    received: 0,
    failure: '',
  };

  constructor(server: StatusSource) {
    this.#server = server;
    const { events, statistics } = server;
    events.started.add(() => {
      this.#replayEnd = server.node.member?.raft.last ?? 0;
      this.add('node', `Node ${this.#self} started`);
    });
    events.leadershipChanged.add((replica) => this.#leadershipChanged(replica));
    events.tick.add(() => {
      const { member: replica } = server.node;
      if (replica === null) return;
      this.#watchMembers(replica);
      this.#watchLinks(replica);
      this.#watchStorage(replica);
    });
    statistics.observer.onAudit = (text, author) => this.add('command', text, { author });
  }

  get #self(): string {
    return addressText(this.#server.address());
  }

  add(kind: ClusterEvent['kind'], text: string, details: Details = {}): void {
    const { isWarning = false, cause = null, author = null } = details;
    const time = this.#server.world.clock.wall();
    const events = this.#events.get(kind) ?? [];
    this.#events.set(kind, events);
    events.push({ time, kind, isWarning, text, cause, author, node: this.#self });
    if (events.length > MAX_EVENTS) events.shift();
  }

  list(since = 0): ClusterEvent[] {
    return [...this.#events.values()].flat().filter(({ time }) => time >= since);
  }

  #leadershipChanged(replica: Replica): void {
    const { role, term, leader, roleCause } = replica.raft;
    const was = this.#role;
    this.#role = role;
    if (was === 'follower' && role !== 'follower') this.#campaignCause = roleCause;
    if (was === 'leader' && role !== 'leader') {
      this.add('election', `Node ${this.#self} stepped down`, { cause: roleCause });
    }
    if ((role === 'candidate' || role === 'leader') && term !== this.#campaignTerm) {
      this.#campaignTerm = term;
      this.elections++;
    }
    if (leader === NO_NODE || term === this.#ledTerm) return;
    this.#ledTerm = term;
    this.leaderChanges++;
    const member = replica.member(leader);
    const name = member === undefined ? leader : addressText(member);
    const cause = role === 'leader' ? this.#campaignCause : null;
    this.add('election', `Node ${name} leads term ${term}`, { cause });
  }

  #watchMembers({ roster }: Replica): void {
    const { index, configuration } = roster.appliedAt;
    const before = this.#members;
    const { members } = configuration;
    this.#members = members;
    if (before === members || before === null || index <= this.#replayEnd) return;
    // A node that joins applies the changes of the past, up to its own.
    if (!before.some(({ id }) => id === this.#server.node.member?.self)) return;
    for (const member of members) {
      const old = before.find(({ id }) => id === member.id);
      const name = `${member.isWitness ? 'Witness' : 'Node'} ${addressText(member)}`;
      if (old === undefined) this.add('membership', `${name} joined`);
      else if (addressText(old) !== addressText(member)) {
        this.add('membership', `${name} moved from ${addressText(old)}`);
      }
      if (member.voting && old?.voting !== true) {
        this.add('membership', `${name} became a voter`, { cause: 'it has caught up' });
      }
    }
    for (const old of before) {
      if (members.some(({ id }) => id === old.id)) continue;
      this.#isLinked.delete(old.id);
      this.add('membership', `Node ${addressText(old)} was removed`);
    }
  }

  #watchLinks({ peers, raft }: Replica): void {
    for (const { id, address, connected } of peers.all()) {
      const was = this.#isLinked.get(id);
      if (was === connected || (was === undefined && !connected)) continue;
      this.#isLinked.set(id, connected);
      // A node that is being removed stops before this one has applied that.
      if (was === undefined || findMember(raft.configuration, id) === undefined) continue;
      const text = `Node ${addressText(address)} is ${connected ? 'reachable again' : 'unreachable'}`;
      this.add('node', text, { isWarning: !connected });
    }
  }

  #watchStorage({ space, repair, snapshots, storage }: Replica): void {
    const seen = this.#seen;
    const { created, lastFailure } = snapshots.checkpoints.history;
    if (space.status !== seen.disk) {
      const state = { ok: 'works again', full: 'is full', hangs: 'hangs' }[space.status];
      this.add('node', `The disk of ${this.#self} ${state}`, { isWarning: space.status !== 'ok' });
    }
    if (repair.count > seen.divergences) {
      const cause = "its checksum differs from the majority's";
      this.add('node', `The dataset of ${this.#self} diverged`, { isWarning: true, cause });
    }
    if (storage.damages > seen.damages) {
      const cause = storage.last?.what ?? '';
      this.add('node', `Node ${this.#self} found damaged files`, { isWarning: true, cause });
    }
    if (storage.repairs > seen.repairs) this.add('node', `Node ${this.#self} repaired its files`);
    if (created > seen.created) this.add('snapshot', `Node ${this.#self} took a snapshot`);
    if (snapshots.received > seen.received) {
      this.add('snapshot', `Node ${this.#self} received a snapshot`);
    }
    if (lastFailure !== null && lastFailure !== seen.failure) {
      this.add('snapshot', `A snapshot failed on ${this.#self}`, {
        isWarning: true,
        cause: lastFailure,
      });
    }
    seen.disk = space.status;
    seen.divergences = repair.count;
    seen.damages = storage.damages;
    seen.repairs = storage.repairs;
    seen.created = created;
    seen.received = snapshots.received;
    seen.failure = lastFailure ?? '';
  }
}
