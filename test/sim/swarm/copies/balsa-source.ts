import type { Prng } from '../../../../src/base/prng.ts';
import type { Keyspace } from '../../../../src/keyspace/keyspace.ts';
import type { Address } from '../../../../src/world/world.ts';
import { errorsIn } from '../checks/errors.ts';
import { inTransaction } from '../clients/commands.ts';
import { repeat } from '../clients/pace.ts';
import { Connection } from '../connection.ts';
import type { Group } from '../fleet.ts';
import { slotOf, TAGS } from '../keys.ts';
import { anyScale, pick } from '../random.ts';
import type { Run } from '../run.ts';
import { DATABASE, idsIn } from './contents.ts';
import { judgeCount } from './oracle.ts';
import { Source, type Write } from './source.ts';
import { Watch } from './watch.ts';
import { Workload } from './workload.ts';

/** Milliseconds between a writer's transactions. */
const PAUSE = 60;
/** Milliseconds after which the writer with local transactions goes on without its reply. */
const IMPATIENT = 500;
const OPTIONS = { greeting: () => [['SELECT', `${DATABASE}`]] } as const;

/** The cluster under test, or a site that exists only to be copied. */
export class BalsaSource extends Source {
  readonly isRedis = false;
  readonly site: Run;
  readonly watch: Watch;
  /** Changes with every event that loses data. */
  #losses = '0 0';
  #updatedAt = 0;
  /** The most followers that a group has had since the latest WAIT began. */
  #mostFollowers = 0;

  /** It must exist before the site's servers. */
  constructor(run: Run, site: Run) {
    super(run);
    this.site = site;
    this.watch = new Watch(site, (groups) => {
      for (const group of groups) this.#record(group);
    });
  }

  get password(): string | undefined {
    return this.site.scenario.settings['requirepass'];
  }

  get machines(): string[] {
    return this.site.fleet.nodes.map(({ name }) => name);
  }

  get tellsTime(): boolean {
    const { conditions, scenario } = this.site;
    return !conditions.held(['wrong-clock'], 0) && !('enable-advance-time' in scenario.settings);
  }

  address(random: Prng): Address | undefined {
    const { fleet, scenario } = this.site;
    const group = fleet.holder(slotOf(pick(random, TAGS)));
    // Until the groups have met, each is a cluster of its own, and nobody would start its copy.
    const isApart = ({ slots }: Group): boolean => (slots?.state.groups.length ?? 0) < 2;
    const isForming = this.site !== this.run && fleet.lostGroups.length === 0;
    if (isForming && scenario.shape.groups.length > 1 && fleet.groups.some(isApart))
      return undefined;
    return pick(random, group?.nodes.filter(({ isVoter }) => isVoter) ?? [])?.address;
  }

  override get hasStranger(): boolean {
    return this.site.fleet.all.some(({ isForeign }) => isForeign);
  }

  override isStrangerAt(address: Address | undefined): boolean {
    return this.site.fleet.all.some(
      (node) => node.isForeign && node.address.host === address?.host,
    );
  }

  update(): void {
    const { fleet, keys, conditions, now } = this.site;
    this.watch.update();
    this.#mostFollowers = Math.max(this.#mostFollowers, followersIn(this.site));
    const restored = fleet.groups.filter(({ id, clusterId }) => id !== clusterId);
    const losses = `${keys.losses} ${fleet.lostGroups.length}${restored.map((one) => one.clusterId)}`;
    const since = this.#updatedAt;
    this.#updatedAt = now;
    if (losses === this.#losses) return;
    this.#losses = losses;
    this.noteLoss();
    if (conditions.held(['load'], since)) this.replacedAt = now;
  }

  present(): Set<string> {
    const { fleet } = this.site;
    const idsOf = (tag: string) =>
      idsIn(this.watch.of(fleet.holder(slotOf(tag)))?.contents.get(tag));
    return new Set(TAGS.flatMap((tag) => idsOf(tag).map((id) => tag + id)));
  }

  keyspaces(): Keyspace[] {
    return this.site.fleet.groups.flatMap(({ leader }) => leader?.replica.keyspace ?? []);
  }

  work(random: Prng): Promise<unknown> {
    const workload = new Workload(random);
    // WAIT counts the replicas of that client too.
    const mayWait = !this.site.scenario.clients.some(({ name }) => name === 'replicas');
    return Promise.all([
      this.#writeAnywhere(random, workload, false),
      this.#writeAnywhere(random, workload, mayWait),
      this.#writeLocally(random, workload),
    ]);
  }

  #record(group: Group): void {
    const { contents, isLocked, isLoading } = this.watch.of(group);
    // A new group has no map until it meets the others, but serves nothing.
    if (!isLoading && (group.slots !== null || group.holdsAll))
      this.history.add(group.clusterId, contents, isLocked);
  }

  async #writeAnywhere(random: Prng, workload: Workload, waits: boolean): Promise<void> {
    const connection = new Connection(this.site, random, { ...OPTIONS, isStandalone: true });
    await repeat(this.run, random, PAUSE, async () => {
      const write = this.begin(workload);
      const isDone = await this.#send(connection, write);
      if (isDone && waits && connection.isOpen) await this.#wait(random, connection, write);
    });
    connection.close();
  }

  /** A client that knows the slots goes on with the groups that work. */
  async #writeLocally(random: Prng, workload: Workload): Promise<void> {
    const { site } = this;
    await repeat(this.run, random, PAUSE, async () => {
      const write = this.begin(workload, true);
      const node = site.fleet.holder(slotOf(write.tags[0]))?.leader;
      if (node === undefined) return;
      const connection = new Connection(site, random, { ...OPTIONS, node });
      const sent = site.tasks.spawn(() =>
        this.#send(connection, write).then(() => connection.close()),
      );
      await Promise.race([sent, site.sleep(IMPATIENT)]);
    });
  }

  /** Returns whether the write has been acknowledged. */
  async #send(connection: Connection, write: Write): Promise<boolean> {
    const { run } = this;
    this.update();
    const { reply, kind } = (await connection.send(inTransaction(write.commands))).at(-1);
    if (kind !== 'done' || !Array.isArray(reply) || errorsIn(reply.at(-1)).length > 0) return false;
    write.acknowledgedAt = run.now;
    run.count('writes for copies');
    return true;
  }

  async #wait(random: Prng, connection: Connection, write: Write): Promise<void> {
    this.#mostFollowers = followersIn(this.site);
    const wanted = this.#mostFollowers + 1 + random.below(this.copies.length);
    const { value } = await connection.call('WAIT', `${wanted}`, `${anyScale(random, 100, 2000)}`);
    this.update();
    if (typeof value === 'number') judgeCount(this, write, value - this.#mostFollowers);
  }
}

/** In the largest group. A witness counts too, also one whose host has just stopped. */
function followersIn({ fleet }: Run): number {
  const sizesOf = ({ nodes, members }: Group): number[] => [
    nodes.length,
    members.length,
    ...members.map(({ raft }) => raft.configuration.members.length),
    // A member counts until its removal is committed.
    ...members.map(({ raft }) => 1 + [...raft.progress()].length),
  ];
  return Math.max(...fleet.groups.flatMap(sizesOf)) - 1;
}
