import { LIMITS } from '../../../../src/base/limits.ts';
import { LockQueue } from '../../../../src/features/sharding/cross-group/lock-queue.ts';
import { Reruns } from '../../../../src/features/sharding/cross-group/reruns.ts';
import { ReadableDatabase } from '../../../../src/keyspace/readable-database.ts';
import { keyBytes } from '../../../../src/keyspace/weight.ts';
import { Outcomes } from '../../../../src/replica/outcomes/outcomes.ts';
import { replyBytes } from '../../../../src/resp/encoder.ts';
import { ProxyClient } from '../../../../src/server/proxy/client.ts';
import { ReplyRoom } from '../../../../src/server/session/reply-room.ts';
import { Periods } from '../periods.ts';
import type { Run } from '../run.ts';
import type { Trial } from './trial.ts';

/** Bytes that each copied key counts besides its value. */
const BYTES_OF_A_KEY = 512;
const BYTES_OF_AN_OUTCOME = 64;
/** Milliseconds. Until a node has confirmed its replies, a dropped outcome could be that of any write. */
const ACKNOWLEDGED_WITHIN = 1000;

type Span = Pick<Trial, 'start' | 'end'>;

interface Weighed {
  readonly db: number;
  readonly key: string;
  /** The later ones are smaller, so the first since some time is the largest since then. */
  readonly sizes: { readonly at: number; readonly bytes: number }[];
}

/** Replaces a method by one that gets the original's result too. Returns a function that undoes this. */
function after(prototype, name: string, see: (self, args, result) => void): () => void {
  const original = prototype[name];
  prototype[name] = function (...args) {
    const result = original.apply(this, args);
    see(this, args, result);
    return result;
  };
  return () => {
    prototype[name] = original;
  };
}

/**
 * Records when the small limits of a scenario were reached. That can begin and end within one turn, so it
 * measures whenever a server is about to decide. It does not rely on the server's own measure.
 */
export class Reached {
  readonly #run: Run;
  readonly #marks: Periods;
  readonly #reruns: WeakMap<Reruns, number> = new WeakMap();
  /** By database and key. */
  readonly #weighed: Map<string, Weighed> = new Map();

  constructor(run: Run) {
    this.#run = run;
    this.#marks = new Periods(
      () => run.now,
      () => 0,
    );
  }

  /** Watches all servers of the simulation, until the returned function is called. */
  watch(): () => void {
    const limits = this.#run.scenario.limits ?? {};
    const ends = [
      'replyRoom' in limits && [this.#watchReplies(limits.replyRoom)],
      'lockWaiters' in limits && [this.#watchLockQueues(limits.lockWaiters)],
      ('proxiedCommands' in limits || 'proxiedBytes' in limits) && [this.#watchProxies()],
      'reruns' in limits && [this.#watchReruns(limits.reruns)],
      'outcomeBytes' in limits && this.#watchOutcomes(limits.outcomeBytes),
      'lentBytes' in limits && this.#watchKeys(),
    ].flatMap((some) => some || []);
    return () => {
      for (const end of ends) end();
    };
  }

  /** Whether a reply did not fit beside what the clients of its node held. */
  replyRoom({ start, end }: Span): boolean {
    return this.#marks.held(['reply room'], start, end);
  }

  /** Whether a command had to wait at a group that this one needs, and the queue there was full. */
  lockWaiters({ needed, start, end }: Trial): boolean {
    const queues = needed.groups.map(({ clusterId }) => `queue of ${clusterId}`);
    return this.#marks.held(queues, start, end);
  }

  /** Whether its node has lost the reply to a write, and the outcomes kept for it had outgrown their room. */
  outcomeBytes({ node, start, end }: Trial): boolean {
    return this.#marks.held([`outcomes for ${node.name}`], start, end);
  }

  /** Whether its node has held a command back, because it had proxied as much as it may. */
  proxyWindow({ node, start, end }: Trial): boolean {
    return this.#marks.held([`proxy of ${node.name}`], start, end);
  }

  /** Whether a script had used up its reruns, and missed a key again. */
  reruns({ start, end }: Span): boolean {
    return this.#marks.held(['reruns'], start, end);
  }

  /** Whether those of its keys that a server has looked at for a copy were together too large. */
  lentBytes({ commands, needed, start }: Trial): boolean {
    const named = new Set(commands.flat());
    return this.#exceedLoan(({ key }) => needed.isForAllSlots || named.has(key), start);
  }

  /** The same since the run began, for the keys of any one database, or of those that are used `together`. */
  lentBytesOfCopy(together: readonly number[]): boolean {
    const each = new Set([...this.#weighed.values()].map(({ db }) => db));
    return [together, ...[...each].map((db) => [db])].some((databases) =>
      this.#exceedLoan(({ db }) => databases.includes(db), 0),
    );
  }

  #exceedLoan(counts: (one: Weighed) => boolean, since: number): boolean {
    let sum = 0;
    for (const one of this.#weighed.values())
      if (counts(one)) sum += one.sizes.find(({ at }) => at >= since)?.bytes ?? 0;
    return sum > LIMITS.lentBytes;
  }

  #watchReplies(room: number): () => void {
    return after(ReplyRoom.prototype, 'grants', (self, [, bytes]) => {
      const { server } =
        this.#run.nodesOfAllSites.find((one) => one.server?.facts.replyRoom === self) ?? {};
      let held = server?.clients.heldBytes ?? 0;
      for (const { replies } of server?.clients.relayed ?? []) held += replies.out.length;
      if (held + bytes > room) this.#marks.mark('reply room');
    });
  }

  #watchLockQueues(most: number): () => void {
    return after(LockQueue.prototype, 'admit', (queue, [{ clusterId }], verdict) => {
      if (verdict?.kind === 'wait' && queue.count >= most)
        this.#marks.mark(`queue of ${clusterId}`);
    });
  }

  #watchProxies(): () => void {
    return after(ProxyClient.prototype, 'isFullFor', (proxy, _, isFull) => {
      const node = isFull && this.#run.nodesOfAllSites.find((one) => one.server?.proxy === proxy);
      if (node) this.#marks.mark(`proxy of ${node.name}`);
    });
  }

  #watchReruns(most: number): () => void {
    return after(Reruns.prototype, 'learn', (script) => {
      const count = (this.#reruns.get(script) ?? 0) + 1;
      this.#reruns.set(script, count);
      if (count > most) this.#marks.mark('reruns');
    });
  }

  #watchOutcomes(room: number): (() => void)[] {
    /** For each member and origin, the outcomes that are not acknowledged. */
    const kept = new WeakMap<Outcomes, Map<number, { index: number; bytes: number }[]>>();
    const outgrownAt = new Map<number, number>();
    const keptFor = (member: Outcomes, origin: number) => {
      if (!kept.has(member)) kept.set(member, new Map());
      if (!kept.get(member).has(origin)) kept.get(member).set(origin, []);
      return kept.get(member).get(origin);
    };
    return [
      after(Outcomes.prototype, 'begin', (member, [{ node, acknowledged }]) => {
        const outcomes = keptFor(member, node);
        while (outcomes[0]?.index <= acknowledged) outcomes.shift();
      }),
      after(Outcomes.prototype, 'ended', (member, [{ node }, index, reply]) => {
        const outcomes = keptFor(member, node);
        outcomes.push({ index, bytes: BYTES_OF_AN_OUTCOME + replyBytes(reply) });
        const sum = outcomes.reduce((all, { bytes }) => all + bytes, 0);
        if (sum > room || replyBytes(reply) > room / 2) outgrownAt.set(node, this.#run.now);
      }),
      after(ProxyClient.prototype, 'decided', (proxy, [link, command, verdict]) => {
        // Another group tells of dropped outcomes over a new connection, and the own one in a snapshot.
        const wasTold = link.origin === undefined ? command.fate === 'unknown' : link.isReady;
        const isLost = verdict === 'unknown' && command.isWrite && wasTold;
        const node = isLost && this.#run.nodesOfAllSites.find((one) => one.server?.proxy === proxy);
        if (!node) return;
        const sentAt = this.#run.now - (node.machine.localTime - command.sentAt);
        if (outgrownAt.get(link.origin ?? node.replica?.self) >= sentAt - ACKNOWLEDGED_WITHIN)
          this.#marks.mark(`outcomes for ${node.name}`);
      }),
    ];
  }

  /** A value that is too large may exist only in a run that is then rolled back. */
  #watchKeys(): (() => void)[] {
    const { prototype } = ReadableDatabase;
    const { forEachName } = prototype;
    const weigh = (database: ReadableDatabase, key: string, value?): void =>
      this.#weigh(database.index, key, value === undefined ? key.length : keyBytes(key, value));
    prototype.forEachName = function (visit) {
      forEachName.call(this, (key, ...more) => {
        weigh(this, key);
        return visit(key, ...more);
      });
    };
    return [
      after(prototype, 'peek', (database, [key], value) => weigh(database, key, value)),
      () => {
        prototype.forEachName = forEachName;
      },
    ];
  }

  #weigh(db: number, key: string, size: number): void {
    const [name, bytes] = [`${db} ${key}`, BYTES_OF_A_KEY + size];
    const larger = this.#weighed.get(name)?.sizes.filter((one) => one.bytes > bytes) ?? [];
    this.#weighed.set(name, { db, key, sizes: [...larger, { at: this.#run.now, bytes }] });
  }
}
