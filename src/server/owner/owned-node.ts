import { NO_NODE } from '../../base/ids.ts';
import type { Ownership } from '../../base/ownership.ts';
import { followState } from '../../commands/follow/state.ts';
import { setSettings, storedSettings } from '../../commands/policy/settings.ts';
import type { NameAndValue } from '../../config/config.ts';
import { PARAMETERS } from '../../config/parameters.ts';
import { hasJoined } from '../../raft/configuration.ts';
import type { Replica } from '../../replica/replica.ts';
import { otherGroups } from '../../slots/state.ts';
import {
  NO_ROLE,
  type NodeRole,
  type OwnerOrder,
  type OwnerReport,
} from '../../world/service/owner.ts';
import type { ShardingService } from '../node/services/sharding.ts';
import type { Shared } from '../node/shared.ts';
import { replicasOf } from '../status/role-status.ts';
import { accessOf } from './access.ts';

/** Starts the reports, and returns what takes the owner's orders. Null: this node has no owner. */
export function reportToOwner(
  host: Shared,
  report: (message: OwnerReport) => void,
): OwnedNode | null {
  const { owner } = host.config;
  return owner && new OwnedNode(host, owner, report);
}

/** Follows the orders of the program that has called `start()`, and tells it of each change of role. */
class OwnedNode {
  readonly #host: Shared;
  readonly #owner: Ownership;
  readonly #report: (message: OwnerReport) => void;
  readonly #groups: ReturnType<ShardingService['setUp']> | null;
  /** The parameters of this launch that are not defaults. */
  readonly #chosen: ReadonlyMap<string, string>;
  #phase: 'starting' | 'linking' | 'configuring' | 'prepared' = 'starting';
  #told: NodeRole = NO_ROLE;

  constructor(host: Shared, owner: Ownership, report: (message: OwnerReport) => void) {
    const { config, events } = host;
    this.#host = host;
    this.#owner = owner;
    this.#report = report;
    this.#groups = owner.groups.length > 1 ? (host.services.sharding?.setUp(owner) ?? null) : null;
    this.#chosen = new Map(
      config.get(PARAMETERS.map(({ name }) => name).filter((name) => config.isChosen(name))),
    );
    if (owner.isRestart) this.#phase = 'prepared';
    else if (this.#groups === null) this.#phase = 'linking';
    if (host.settings.enableAdvanceTime) host.time.advanceTo(owner.timeOffset);
    events.started.add(() =>
      report({ kind: 'access', access: accessOf(config, host.world.files) }),
    );
    events.turnEnded.add(() => this.#update());
    // A witness has no turns.
    events.tick.add(() => {
      if (this.#phase === 'linking') this.#groups?.step();
      if (this.#phase !== 'prepared') host.node.replica?.idleness.stayAwake();
      this.#update();
    });
  }

  follow(order: Extract<OwnerOrder, { kind: 'link' | 'advance' }>): void {
    if (order.kind === 'advance') this.#host.time.advanceTo(order.timeOffset);
    else if (this.#phase === 'starting') this.#phase = 'linking';
  }

  #update(): void {
    const { member, state } = this.#host.node;
    const serves =
      member !== null &&
      state === 'up' &&
      (member.isLeader ? member.servesReads : member.leader !== NO_NODE) &&
      !member.keyspace.isImporting &&
      hasJoined(member.raft.configuration, member.self);
    if (this.#phase === 'linking' && serves && this.#groups?.isDone !== false)
      this.#configure(member);
    const role: NodeRole = {
      serves,
      leadsTerm: serves && member.isLeader ? member.raft.term : 0,
      isMember: member !== null,
      isPrepared: this.#phase === 'prepared',
      timeOffset: this.#host.time.offset,
      isExpiring:
        this.#host.settings.enableAdvanceTime &&
        member?.isLeader === true &&
        member.appender.isExpiring,
      hasOutsiders:
        this.#host.settings.enableAdvanceTime && member !== null && this.#hasOutsiders(member),
    };
    if (ROLE_FIELDS.every((field) => role[field] === this.#told[field])) return;
    this.#told = role;
    this.#report({ kind: 'role', role });
  }

  #hasOutsiders({ keyspace, raft }: Replica): boolean {
    const { slots } = keyspace;
    const replicas = replicasOf(this.#host);
    // Redis's replication sends absolute deadlines, which are wrong by any other clock.
    if (followState(keyspace) !== null || replicas.list().length > 0) return true;
    const { groups, group } = this.#owner;
    const members = raft.configuration.members.filter(({ isHosted }) => isHosted !== true);
    if (members.length > (groups[group]?.length ?? 0)) return true;
    return slots !== null && otherGroups(slots.state).length >= groups.length;
  }

  /** Where an earlier CONFIG SET has stored another value, the launch's replaces it on all nodes. */
  #configure({ keyspace, raft, applied }: Replica): void {
    if (raft.termAt(applied) !== raft.term) return;
    const changes = storedSettings(keyspace).flatMap(({ name, value }): NameAndValue[] => {
      const chosen = this.#chosen.get(name) ?? value;
      return chosen === value ? [] : [[name, chosen]];
    });
    this.#phase = changes.length === 0 ? 'prepared' : 'configuring';
    if (changes.length === 0) return;
    this.#host.own.run([setSettings.name, ...changes.flat()], () => {
      // This node may not have applied the entry yet, or its log may be too full to take one.
      this.#host.config.set(changes, { initialized: true });
      this.#phase = 'prepared';
      this.#update();
    });
  }
}

const ROLE_FIELDS = Object.keys(NO_ROLE) as readonly (keyof NodeRole)[];
