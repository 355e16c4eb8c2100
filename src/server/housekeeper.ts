import { type MonotonicMs, NO_NODE } from '../base/ids.ts';
import type { Command } from '../commands/command.ts';
import type { CommandTable } from '../commands/command-table.ts';
import type { ErrorReply } from '../resp/reply.ts';
import type { Timer } from '../world/world.ts';
import type { Access } from './access/access.ts';
import type { GateFacts } from './dispatch/gates.ts';
import type { OwnSessionHost } from './dispatch/own-session.ts';
import type { Reads } from './dispatch/reads.ts';
import { NO_LEADER } from './errors.ts';
import { Evictor } from './eviction/evictor.ts';
import type { Saving } from './local/saving.ts';
import { MemoryGuard } from './memory-guard.ts';
import { Announcer } from './policy/announcements.ts';
import { lacksReplicas } from './policy/min-replicas.ts';
import { SaveRules } from './policy/save-rules.ts';
import { ScriptPolicy } from './policy/script-policy.ts';
import type { ProxyClient } from './proxy/client.ts';
import type { ProxyLinks } from './proxy/links.ts';
import type { Shared } from './shared.ts';

const INTERVAL = 100;
const VOUCH_INTERVAL = 1000;
const TELL_INTERVAL = 10_000;

export interface HousekeeperHost extends Shared, OwnSessionHost {
  readonly table: CommandTable;
  readonly reads: Reads;
  readonly saving: Saving;
  readonly proxy: ProxyClient;
  readonly proxyLinks: ProxyLinks;
  readonly access: Access;
  readonly pubsub: { elsewhereFor(isSecure: boolean): ErrorReply | null; sendElsewhere(): void };
  readonly sentinel: { look(): void };
  readonly peerDoor: { acknowledge(): void };
  readonly admin: { readonly bootstrap: { turn(): void } };
  readonly voucher: { vouch(): void };
}

/** Periodic checks: idle clients, memory, reads that wait in vain. */
export class Housekeeper {
  readonly #server: HousekeeperHost;
  #timer: Timer | null = null;
  #leaderSeenAt: MonotonicMs;
  readonly memory: MemoryGuard;
  readonly evictor: Evictor;
  readonly scriptPolicy: ScriptPolicy;
  readonly #announcer: Announcer;
  readonly #saveRules: SaveRules;
  /** What was logged last, and when. */
  #isFull = false;
  #toldAt = Number.NEGATIVE_INFINITY;
  #vouchedAt = Number.NEGATIVE_INFINITY;

  constructor(server: HousekeeperHost) {
    this.#server = server;
    this.#leaderSeenAt = server.now();
    this.evictor = new Evictor(server);
    this.scriptPolicy = new ScriptPolicy(server);
    this.#announcer = new Announcer(server);
    this.#saveRules = new SaveRules(server);
    server.config.onChange((name) => {
      this.evictor.configure();
      const warning = server.config.warningAbout(name);
      if (warning !== null) server.logger.warning(warning);
    });
    this.memory = new MemoryGuard({
      evictor: this.evictor,
      memory: server.world.process,
      settings: server.settings,
      statistics: server.statistics,
      now: () => server.now(),
      unappliedBytes: () => server.node.replica?.unappliedBytes ?? 0,
      cellBytes: () => server.node.replica?.keyspace.cellBytes ?? 0,
      applied: () => server.node.replica?.applied ?? 0,
      save: () => {
        if (!server.settings.raftSnapshotDisable) server.saving.save(() => {});
      },
    });
  }

  start(): void {
    this.#timer = this.#server.world.timers.after(INTERVAL, () => this.start());
    const { clients, settings, statistics, reads, world, node, proxy, proxyLinks, peerDoor } =
      this.#server;
    world.process.beat();
    statistics.sample();
    reads.expireParked(NO_LEADER);
    clients.closeIdle(settings.timeout);
    clients.closeGuests(settings.maxclients);
    clients.closeOverLimit();
    this.memory.look();
    clients.closeLargest(this.memory.clientBytes);
    this.#tellOfMemory();
    this.evictor.configure();
    this.#server.access.settle();
    this.#server.admin.bootstrap.turn();
    if (node.replica === null) return;
    this.noteLeader();
    this.#saveRules.check();
    this.#announcer.check();
    this.scriptPolicy.publish(node.replica);
    node.replica.blocked.endGone();
    this.#server.pubsub.sendElsewhere();
    this.#server.sentinel.look();
    peerDoor.acknowledge();
    proxyLinks.acknowledge();
    proxyLinks.closeSilent(node.replica);
    proxyLinks.tellClocks(this.#server.now());
    proxy.renewSilent(node.replica);
    proxy.follow(node.replica);
    const now = this.#server.now();
    if (now < this.#vouchedAt + VOUCH_INTERVAL) return;
    this.#vouchedAt = now;
    this.#server.voucher.vouch();
  }

  /** Refusals may come and go while garbage is collected, so they are logged only now and then. */
  #tellOfMemory(): void {
    const { refusal } = this.memory;
    const now = this.#server.now();
    if ((refusal !== null) === this.#isFull || now < this.#toldAt + TELL_INTERVAL) return;
    this.#isFull = refusal !== null;
    this.#toldAt = now;
    const { logger } = this.#server;
    if (refusal === null) logger.notice('Memory is available again: accepting all commands');
    else logger.warning(`Commands that need memory are refused: ${refusal.text}`);
  }

  get outOfMemory(): ErrorReply | null {
    return this.memory.refusal;
  }

  /** New entries are refused: see {@link LogSpace}. */
  get logRefusal(): ErrorReply | null {
    return this.#server.node.replica?.space.refusal ?? null;
  }

  get lacksReplicas(): boolean {
    return lacksReplicas(this.#server.settings, this.#server.node.replica);
  }

  isInternal(command: Command): boolean {
    return this.#server.table.isInternal(command);
  }

  get access(): GateFacts['access'] {
    return this.#server.access;
  }

  /** See `raft.pubsub`. */
  subscribersElsewhere(isSecure: boolean): ErrorReply | null {
    return this.#server.pubsub.elsewhereFor(isSecure);
  }

  /** See `raft.sentinel-auth`. */
  get answersStrangers(): boolean {
    return !this.#server.settings.raftSentinelAuth;
  }

  noteLeader(): void {
    const { replica } = this.#server.node;
    if (replica !== null && replica.leader !== NO_NODE) this.#leaderSeenAt = this.#server.now();
  }

  /** A leader is known, or has been missing for no longer than commands are held. */
  get clusterIsHealthy(): boolean {
    const { node, settings } = this.#server;
    if (node.replica === null) return false;
    if (node.replica.leader !== NO_NODE) return true;
    return this.#server.now() - this.#leaderSeenAt <= settings.raftElectionHold;
  }

  stop(): void {
    this.#timer?.cancel();
  }
}
