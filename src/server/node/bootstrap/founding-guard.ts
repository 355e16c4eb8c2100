import { addressText } from '../../../base/address.ts';
import { parsePeers } from '../../../config/formats.ts';
import type { Settings } from '../../../config/settings.ts';
import type { Configuration } from '../../../raft/configuration.ts';
import type { PeerHello } from '../../../replica/links/handshake.ts';
import { nodeName } from '../../../slots/state.ts';
import type { Alarm } from '../../../status/types.ts';
import type { Shared } from '../shared.ts';

/** Milliseconds for which such a call counts, and between two warnings about calls. */
const CALL_MEMORY = 5000;
const WARNING_INTERVAL = 60_000;
const GROUP_DIGITS = 32;
const WOULD_CLAIM_SLOTS: string =
  'would take slots anew if its group lost all files while the other groups are down. Set ' +
  'raft.slot-config "" or raft.auto-init no in its configuration, and restart it';

/** Whether a node with these settings creates a cluster once it is empty, if `raft.auto-init` lets it. */
export function foundsByItself({ raftPeers, raftInit }: Settings): boolean {
  return raftPeers !== '' || raftInit;
}

/** Whether such a cluster also takes slots without a command. */
export function foundsWithSlots(settings: Settings): boolean {
  const { raftAutoInit, raftReader, raftSlotConfig } = settings;
  return foundsByItself(settings) && raftAutoInit && !raftReader && raftSlotConfig !== '';
}

/** Evidence that an empty node is a member that has lost its files, and must not found a cluster. */
export class FoundingGuard {
  readonly #server: Pick<Shared, 'settings' | 'logger' | 'node' | 'now'>;
  #call: { readonly text: string; readonly at: number } | null = null;
  #listensSince: number = Number.POSITIVE_INFINITY;
  #warnAt = 0;
  #calledAsMemberAt: number = Number.NEGATIVE_INFINITY;
  /** It was called as a member of a sharded cluster since it is empty. */
  #isExpected = false;
  #judged: Configuration | undefined;
  #hasWarnedOfSlots = false;
  /** Until when the last call is a group's. Its remedy is logged in preference to a witness's call. */
  #groupCallUntil = 0;

  constructor(server: Pick<Shared, 'settings' | 'logger' | 'node' | 'now'>) {
    this.#server = server;
  }

  /** The node's port is open. */
  start(): void {
    this.#listensSince = this.#server.now();
    this.#isExpected = this.#server.node.markers.has('expected');
  }

  /** Periodic work of a member. */
  turn(): void {
    const { node, logger } = this.#server;
    if (this.#isExpected) node.markers.unmark('expected');
    this.#isExpected = false;
    if (!this.#hasWarnedOfSlots && this.#wouldClaimSlots) {
      this.#hasWarnedOfSlots = true;
      logger.warning(`This node ${WOULD_CLAIM_SLOTS}`);
    }
    const configuration = node.member?.raft.configuration;
    if (configuration === this.#judged) return;
    this.#judged = configuration;
    const risk = this.#riskOfFoundingAlone;
    if (risk !== null) logger.warning(`This node ${risk}`);
  }

  /** What a member's status shows. */
  get alarms(): Alarm[] {
    const isCalled = this.#server.now() < this.#calledAsMemberAt + CALL_MEMORY;
    const call = isCalled ? this.#recentCall : null;
    const risk = this.#riskOfFoundingAlone;
    const alarms: Alarm[] = risk === null ? [] : [{ code: 'unsafe-founding', text: risk }];
    if (this.#wouldClaimSlots) alarms.push({ code: 'unsafe-founding', text: WOULD_CLAIM_SLOTS });
    if (call === null || !foundsByItself(this.#server.settings)) return alarms;
    const text = `may have created a second cluster: ${call}. If so, stop it, empty its dir and join it again`;
    return [...alarms, { code: 'second-cluster', text }];
  }

  /** Once its files are lost, nothing could tell this node that the others exist while they are down. */
  get #riskOfFoundingAlone(): string | null {
    const { node, settings } = this.#server;
    const { member } = node;
    if (member === null || !foundsByItself(settings) || !settings.raftAutoInit) return null;
    const others = member.raft.configuration.members
      .filter(({ id, isHosted }) => id !== member.self && isHosted !== true)
      .map(addressText);
    if (others.length === 0) return null;
    const peers = parsePeers(settings.raftPeers) ?? [];
    if (peers.length > 1 || peers.some((peer) => others.includes(addressText(peer)))) return null;
    return (
      'would create a second cluster if it lost its files while the other members are down. List all ' +
      'members in raft.peers'
    );
  }

  get #wouldClaimSlots(): boolean {
    const { node, settings } = this.#server;
    if (!foundsWithSlots(settings)) return false;
    const state = node.replica?.keyspace.slots?.state;
    return state?.ranges.some(({ group }) => group !== state.self) === true;
  }

  get #recentCall(): string | null {
    const call = this.#call;
    return call !== null && this.#server.now() < call.at + CALL_MEMORY ? call.text : null;
  }

  get hasListened(): boolean {
    return this.#server.now() >= this.#listensSince + this.#server.settings.raftFoundingDelay;
  }

  /** Why this node must not found a cluster; null: nothing is known against it. */
  get objection(): string | null {
    const { node, settings } = this.#server;
    if (this.#recentCall !== null) return this.#recentCall;
    // The calls end when the lost group is given up, and its slots are another's then.
    if (this.#isExpected && settings.raftSlotConfig !== '') {
      return (
        `${node.markers.pathOf('expected')} shows that a sharded cluster has had a group here, so a new ` +
        'one must begin without slots. Restore that group, or set raft.slot-config to ""'
      );
    }
    const file = node.markers.formerMembership;
    return file === null ? null : `${file} shows that it was a member of a cluster`;
  }

  /** Another group has called this node, which has no log, as a member of `group`. */
  calledAsGroup(group: string): void {
    const { node, logger } = this.#server;
    if (node.member !== null) return;
    const name = group.slice(0, GROUP_DIGITS).replace(/[^ -~]/g, '?');
    const text = `a sharded cluster expects its group ${name} at this address. Restore that group, or give it up with RAFT.SLOTS SEIZE`;
    this.#call = { text, at: this.#server.now() };
    this.#groupCallUntil = this.#call.at + CALL_MEMORY;
    if (this.#isExpected) return;
    this.#isExpected = true;
    const failure = node.markers.mark('expected');
    if (failure !== null)
      logger.warning(`A restart would forget the call for group ${name}: ${failure}`);
  }

  /** A node of a cluster that this one is not in has dialled it. The hello is not authenticated. */
  called(hello: PeerHello): void {
    const { node, logger } = this.#server;
    const at = this.#server.now();
    if (node.member === null && at < this.#groupCallUntil) return;
    const caller = `${addressText(hello)} of cluster ${hello.clusterId}`.replace(/[^ -~]/g, '?');
    this.#call = { text: `${caller} expects its node ${hello.to} at this address`, at };
    if (node.member === null) return;
    const isLeftover = this.#isFromForgottenGroup(hello);
    if (!isLeftover) this.#calledAsMemberAt = at;
    if (at < this.#warnAt) return;
    this.#warnAt = at + WARNING_INTERVAL;
    const remedy = isLeftover
      ? 'Its group was given up: stop that server, or send it RAFT.NODE UNHOST if it hosts the witness'
      : 'If this node lost its files and created a second cluster, stop it, empty its dir and join it again';
    logger.warning(
      `Call from another cluster: ${this.#call.text}, but this is cluster ${node.member.clusterId}. ` +
        remedy,
    );
  }

  /** A restored group's id is not its cluster's, so it is also recognized by the member that it calls. */
  #isFromForgottenGroup({ clusterId, to }: PeerHello): boolean {
    const keyspace = this.#server.node.replica?.keyspace;
    const groups = (keyspace?.slots ?? keyspace?.formerSlots)?.state.groups ?? [];
    return groups.some(
      ({ id, status, nodes }) =>
        status === 'forgotten' &&
        (id === clusterId || nodes.some(({ name }) => name === nodeName(id, to))),
    );
  }
}
