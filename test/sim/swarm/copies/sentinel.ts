/** Redis Sentinels fail a lone primary over to its replicas, and try the same on the cluster under test. */
import type { Prng } from '../../../../src/base/prng.ts';
import { sentinelTransaction } from '../../follow/sentinel-commands.ts';
import { Connection } from '../connection.ts';
import { slowDisk } from '../faults/disks.ts';
import { crash, pause } from '../faults/processes.ts';
import { anyGroup } from '../faults/targets.ts';
import type { Feature } from '../feature.ts';
import { between, pick, shuffled } from '../random.ts';
import type { Run } from '../run.ts';
import { type Lone, LoneServers } from './lone-servers.ts';
import { restartEmpty } from './losses.ts';

/** Milliseconds in which servers that run must have taken their roles. */
const LIMIT = 40_000;

class Sentinels {
  readonly #run: Run;
  readonly #random: Prng;
  readonly #servers: LoneServers;

  constructor(run: Run, random: Prng, servers: LoneServers) {
    this.#run = run;
    this.#random = random;
    this.#servers = servers;
  }

  /** An operator points the replicas at the primary, and accepts the loss of what they have. */
  async setUp(): Promise<void> {
    const { host, port } = this.#servers.primary.node.address;
    await this.#settle(async (replica) => {
      if (!replica.follows(this.#servers.primary) || replica.view.phase === 'halted')
        await replica.site.run.ask(replica.node, 'REPLICAOF', host, `${port}`);
    });
  }

  /** The primary is dead, or only deposed. From then on nobody but the Sentinels gives orders. */
  async failOver(): Promise<void> {
    const [random, servers] = [this.#random, this.#servers];
    const old = servers.primary;
    const fault =
      random.chance(0.4) &&
      pick(random, servers.replicas).site.strike(random, [crash, pause, slowDisk]);
    await this.#writeSome();
    if (random.chance(0.7)) old.node.crash('kill');
    await this.#expect('no replica can be promoted', async () => {
      const candidate = pick(
        random,
        servers.replicas.filter(({ isCandidate }) => isCandidate),
      );
      // A Sentinel that gets no reply asks for the role.
      const promoted = servers.replicas.find(({ view }) => view.phase === null);
      servers.primary = promoted ?? ((await candidate?.order(random, null)) ? candidate : old);
      return servers.primary !== old;
    });
    await this.#writeSome();
    // Workers empty the only queue, and with it the dataset.
    if (random.chance(0.4)) await this.#drain();
    if (!old.node.machine.running) old.node.restart();
    for (const replica of shuffled(random, servers.replicas)) {
      await replica.order(random, servers.primary);
      await this.#run.sleep(random.below(1000));
    }
    await fault;
    await this.#settle(
      (replica) => replica.follows(servers.primary) || replica.order(random, servers.primary),
    );
    this.#run.count('Sentinel failovers');
  }

  /** The primary is back before the Sentinels miss it, so they undo a promotion that an operator forces. */
  async loseFiles(): Promise<void> {
    const [random, servers] = [this.#random, this.#servers];
    const { site, watch } = servers.primary;
    if (!(await site.during(() => restartEmpty({ site, watch, lost: () => {} }, random)))) return;
    await this.#writeSome();
    await this.#run.sleep(random.below(3000));
    const rescued = shuffled(random, servers.replicas).slice(0, between(random, 1, 2));
    for (const { site, node } of rescued)
      await site.run.ask(node, 'REPLICAOF', 'NO', 'ONE', 'FORCE');
    for (const replica of rescued) await replica.order(random, servers.primary);
    await this.#run.sleep(2000);
    const [heir] = servers.holders(servers.precious);
    if (heir === undefined) return;
    await heir.site.run.ask(heir.node, 'REPLICAOF', 'NO', 'ONE', 'FORCE');
    servers.primary = heir;
    await this.setUp();
  }

  async #writeSome(): Promise<void> {
    for (let left = this.#random.below(4); left > 0; left--) await this.#servers.write(1);
  }

  async #drain(): Promise<void> {
    this.#servers.precious = null;
    await this.#servers.primary.send(this.#random, [['FLUSHDB']]);
  }

  /** Waits until all replicas confirm a write. `tend` is what each of them gets meanwhile. */
  async #settle(tend: (replica: Lone) => unknown): Promise<void> {
    const servers = this.#servers;
    await this.#expect('the replicas do not follow', async () => {
      for (const replica of servers.replicas) await tend(replica);
      if (servers.replicas.some(({ view }) => view?.phase !== 'following')) return false;
      const { write, count } = await servers.write(1000);
      if (count >= servers.holders(write).length && count > 0)
        this.#run.fail('history', `WAIT counts a copy that lacks the write, for ${write.id}`);
      if (count === servers.replicas.length) servers.precious = write;
      return count === servers.replicas.length;
    });
  }

  async #expect(otherwise: string, holds: () => Promise<boolean>): Promise<void> {
    for (const end = this.#run.now + LIMIT; !(await holds()); await this.#run.sleep(500)) {
      if (this.#run.now < end) continue;
      const halts = this.#servers.all.map(({ view }) => view?.follows?.halt ?? view?.phase);
      return this.#run.fail('recovery', `under Sentinels ${otherwise}, for ${halts.join('; ')}`);
    }
  }
}

async function demoteCluster(run: Run, random: Prng, { node: target }: Lone): Promise<void> {
  const node = anyGroup(run, random)?.leader;
  if (!(node?.replica?.raft.configuration.members.length > 2)) return;
  const connection = new Connection(run, random, { node, client: 'operator' });
  const results = await connection.send(sentinelTransaction(target.address));
  connection.close();
  if (results.at(-1).value?.[0] === 'OK')
    run.fail('history', `a Sentinel has demoted ${node.name}, which leads a cluster`);
}

export const sentinelFailover: Feature = {
  name: 'sentinel-failover',
  chance: 0.12,
  maxSteps: 1,
  async run(run, random) {
    const servers = new LoneServers(run, random);
    const sentinels = new Sentinels(run, random, servers);
    await Promise.all(servers.all.map(({ site }) => site.open()));
    await demoteCluster(run, random, servers.primary);
    await sentinels.setUp();
    for (let left = between(random, 1, 4); left > 0; left--) {
      await (random.chance(0.3) ? sentinels.loseFiles() : sentinels.failOver());
      if (run.isCalming) break;
    }
    for (const { node } of servers.all) {
      node.isRetired = true;
      node.crash('kill');
    }
  },
};
