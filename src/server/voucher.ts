import { tlsSettingsOf } from '../base/tls-settings.ts';
import type { Configuration } from '../raft/configuration.ts';
import type { LifeOrders } from '../replica/proof-of-life.ts';
import type { Replica } from '../replica/replica.ts';
import type { Shared } from './node/shared.ts';

const VOUCH_INTERVAL = 1000;

/** Keeps the second thread informed, which tells the other nodes that this one is alive. */
export class Voucher {
  readonly #host: Pick<Shared, 'events' | 'settings'>;
  readonly #tell: (orders: LifeOrders) => void;
  #told = '';
  #members: Configuration | null = null;
  #vouchedAt: number = Number.NEGATIVE_INFINITY;

  constructor(host: Pick<Shared, 'events' | 'settings'>, tell: (orders: LifeOrders) => void) {
    this.#host = host;
    this.#tell = tell;
    host.events.memberTick.add((replica) => this.#vouch(replica));
    // A long command may come right after a node has joined, and then no tick does.
    host.events.turnEnded.add((replica) => {
      if (replica.raft.configuration !== this.#members) this.#vouch(replica);
    });
  }

  /** Called periodically: tells it when the nodes, or what it tells them, have changed. */
  #vouch(replica: Replica): void {
    const { configuration } = replica.raft;
    if (configuration === this.#members && replica.now < this.#vouchedAt + VOUCH_INTERVAL) return;
    this.#members = configuration;
    this.#vouchedAt = replica.now;
    const { settings } = this.#host;
    const others = configuration.members.filter(({ id }) => id !== replica.self);
    const orders: LifeOrders = {
      raftReconnectInterval: settings.raftReconnectInterval,
      raftConnectionTimeout: settings.raftConnectionTimeout,
      raftElectionTimeout: settings.raftElectionTimeout,
      raftBusyTimeout: settings.raftBusyTimeout,
      raftTlsEnabled: settings.raftTlsEnabled,
      tlsCluster: settings.tlsCluster,
      tlsReplication: settings.tlsReplication,
      keys: replica.keys(),
      tls: tlsSettingsOf(settings),
      others: others.map(({ id, host, port }) => {
        return { id, host, port, hello: replica.hello(id, 'life') };
      }),
    };
    const text = JSON.stringify(orders);
    if (text !== this.#told) this.#tell(orders);
    this.#told = text;
  }
}
