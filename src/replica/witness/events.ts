import type { ReplicaEvents } from '../replica-setup.ts';

/** All that a witness tells its server. */
export type WitnessEvents = Pick<
  ReplicaEvents,
  'removed' | 'unfit' | 'reopen' | 'warning' | 'notice' | 'verbose'
>;

const ignore = (): void => {};

/** A witness has no clients, so the events that concern clients go nowhere. */
export function withoutClients(events: WitnessEvents, server: ReplicaEvents): ReplicaEvents {
  return {
    turnBegins: ignore,
    collectReads: ignore,
    leadershipChanged: ignore,
    awaitedKeysChanged: ignore,
    turnEnded: ignore,
    loading: ignore,
    loaded: ignore,
    beforeTransfer: ignore,
    transferFailed: ignore,
    pubsub: {
      published: ignore,
      replayed: ignore,
      skipped: ignore,
      received: ignore,
      heardState: ignore,
      heard: ignore,
      report: () => ({ isWhole: true, counts: [] }),
    },
    // Only commands that are applied or proposed reach these two.
    proxy: { fates: server.proxy.fates, takeOver: ignore },
    statistics: server.statistics,
    timings: null,
    removed: () => events.removed(),
    unfit: (why) => events.unfit(why),
    reopen: (why) => events.reopen(why),
    warning: (text) => events.warning(text),
    notice: (text) => events.notice(text),
    verbose: (text) => events.verbose(text),
  };
}
