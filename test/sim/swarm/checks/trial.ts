import { blockingTime } from '../clients/commands.ts';
import type { Condition } from '../conditions.ts';
import type { Result, Words } from '../connection.ts';
import type { Node } from '../fleet.ts';
import { POLL } from '../periods.ts';
import type { Run } from '../run.ts';
import type { Needed } from './needs.ts';

/** Milliseconds that a reply may take, besides failovers and the time that it was asked to block. */
export const LATE = 4000;

/** The kinds of client that some exemption is for. */
export type ClientKind =
  | 'operator'
  | 'cache'
  | 'configuration'
  | 'flood'
  | 'local'
  | 'migrating slot'
  | 'modelled'
  | 'producer'
  | 'random'
  | 'readonly'
  | 'renaming'
  | 'restricted user'
  | 'scripts'
  | 'search'
  | 'subscriber'
  | 'worker';

/** What a connection knows about one of its commands. */
export interface Context {
  /** Whether its node was a voter or a reader when it was sent. */
  readonly wasMember: boolean;
  /** An earlier command of its pipeline got MOVED. */
  readonly wasRedirected: boolean;
  /** When its connection last had a reply. */
  readonly usedAt: number;
  /** Its node has restarted since its connection was opened. */
  readonly isOrphaned?: boolean;
  /** Its client has closed the sending half of its connection. */
  readonly isHalfClosed?: boolean;
  readonly client?: ClientKind;
  /** The commands that it depends on: those before it in its pipeline, and an earlier WATCH. */
  readonly earlier?: readonly Words[];
}

/** One command, and the state of the cluster while it was under way. */
export class Trial {
  readonly run: Run;
  readonly context: Context;
  readonly words: Words;
  readonly node: Node;
  readonly start: number;
  readonly end: number;
  readonly isStandalone: boolean;
  readonly needed: Needed;

  constructor(run: Run, result: Result, context: Context) {
    this.run = run;
    this.context = context;
    this.words = result.words;
    this.node = result.node;
    this.start = result.start;
    this.end = result.end;
    this.isStandalone = result.isStandalone;
    this.needed = run.needs.of(this.commands, result, this.redirects);
  }

  get commands(): Words[] {
    return [...(this.context.earlier ?? []), this.words];
  }

  /** Whether it writes, or may wait for a write: one before it, or one that ends a lock, a move or a TTL. */
  get needsLog(): boolean {
    const isRead = ([name]: Words): boolean =>
      this.node.server?.table.get(name.toLowerCase())?.flags.includes('readonly') === true;
    const { groups } = this.run.fleet;
    const isSharded = groups.length > 1 || groups.some(({ slots }) => slots !== null);
    if (isSharded || !this.commands.every(isRead)) return true;
    return this.run.needs.awaitedExpiry(this.needed.groups, this.start, this.end);
  }

  get isMember(): boolean {
    return this.context.wasMember && this.node.hasJoined && !this.node.isStray;
  }

  get redirects(): boolean {
    const proxies = this.isMember && this.node.server?.settings.raftFollowerProxy === true;
    return !this.isStandalone && !proxies;
  }

  /** Milliseconds that it spent in failovers. Those that no fault or operator has caused do not count. */
  get failoverTime(): number {
    return this.held('outage') ? this.run.availability.failoverTime(this.needed.groups, this) : 0;
  }

  /** Whether it has met a failover of its node's own group. */
  get lacksOwnLeader(): boolean {
    const own = this.needed.groups.find((group) => group === this.node.group);
    return (
      this.held('outage') && own !== undefined && this.run.availability.lackedLeader(own, this)
    );
  }

  /** Milliseconds for which its node waits for a leader, less what polling may miss of them. */
  get holdTime(): number {
    return (this.node.server?.settings.raftElectionHold ?? 0) - POLL;
  }

  get electionTimeout(): number {
    return this.node.server?.settings.raftElectionTimeout ?? 0;
  }

  /** Milliseconds after which its reply is late. */
  get allowedTime(): number {
    return this.commands.reduce(
      (sum, words) => sum + blockingTime(words),
      LATE + this.failoverTime,
    );
  }

  /** Whether it is late, but by no more than a known wait of so many milliseconds. */
  isExplainedBy(wait: number): boolean {
    const excess = this.end - this.start - this.allowedTime;
    return excess > 0 && excess <= wait;
  }

  is(kind: ClientKind): boolean {
    return this.context.client === kind;
  }

  /** Whether it, or a command that it depends on, has such a name. */
  sends(names: RegExp): boolean {
    return this.commands.some(([name]) => names.test(name));
  }

  held(...conditions: Condition[]): boolean {
    return this.run.conditions.held(conditions, this.start, this.end);
  }
}
