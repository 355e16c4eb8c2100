/** A standby and an archive of the whole cluster. Each brings a bank, whose sum it must always show. */
import type { Prng } from '../../../../../src/base/prng.ts';
import type { Keyspace } from '../../../../../src/keyspace/keyspace.ts';
import { SimArchive } from '../../../disaster/sim-archive.ts';
import { contentOf } from '../../../feed/sim-replica.ts';
import { SimCluster, type SimNode } from '../../../sim-cluster.ts';
import { STANDALONE } from '../../../standalone/plain-client.ts';
import type { Feature } from '../../feature.ts';
import { between, pick } from '../../random.ts';
import type { Run } from '../../run.ts';
import { levelOf } from '../../settings.ts';
import { Bank } from './bank.ts';
import { newSpreads, SPREAD_DATABASE, type Spread, spreadFeature } from './spread.ts';

/** Milliseconds in which a copy of a healthy cluster must catch up. */
const LIMIT = 90_000;
const RESTORES = 12;
const SLOTS_OF_GROUPS = [[undefined], ['0:9999', '10000:16383']];

const bank = spreadFeature('', class CopiedBank extends Bank {}, { clients: 3, pause: 100 });
const fits: Feature['fits'] = (draft) =>
  levelOf(draft) > 3 && !('tls-port' in draft.settings) && bank.fits(draft);

const banksOf = (run: Run): Spread[] => run.state(newSpreads).filter((one) => one instanceof Bank);
const leadersOf = (run: Run) => run.fleet.groups.flatMap(({ leader }) => leader ?? []);
const contentOfAll = (all: readonly Keyspace[]) => Object.assign({}, ...all.map(contentOf));

/** Fails unless the copy comes to have the cluster's data. `help` is what an operator does meanwhile. */
async function compare(
  run: Run,
  name: string,
  read: () => Keyspace[],
  help: () => Promise<string>,
) {
  for (const end = run.now + LIMIT; ; await run.sleep(2000)) {
    const copy = contentOfAll(read());
    const original = contentOfAll(leadersOf(run).map(({ replica }) => replica.keyspace));
    const key = Object.keys({ ...copy, ...original }).find((one) => copy[one] !== original[one]);
    if (key === undefined) return run.count(`${name}s compared`);
    const state = await help();
    if (run.now >= end)
      return run.fail(
        'history',
        `the ${name} has ${copy[key]} in ${key}, and not ${original[key]}: ${state}`,
      );
  }
}

function mayHalt({ scenario }: Run, why: string): boolean {
  if (/too large to copy/.test(why)) return scenario.limits?.lentBytes !== undefined;
  return /^it has (come back|given up the keys|restored or recovered)/.test(why);
}

class Standby {
  readonly #run: Run;
  readonly #servers: SimCluster;

  constructor(run: Run, random: Prng, number: number) {
    const groups = pick(random, SLOTS_OF_GROUPS);
    const { requirepass } = run.scenario.settings;
    const options = (i: number): string[] => [
      ...STANDALONE,
      ...(requirepass ? ['--masterauth', requirepass] : []),
      ...(groups[i] ? ['--raft.slot-config', groups[i]] : []),
    ];
    this.#run = run;
    this.#servers = new SimCluster(run.simulation, groups.length, options, 900 + 10 * number);
  }

  async work(random: Prng): Promise<void> {
    const run = this.#run;
    const { nodes } = this.#servers;
    await run.sleep(between(random, 200, 1500));
    for (const node of nodes) await this.#call(node, 'RAFT.CLUSTER', 'INIT');
    for (const { address } of nodes.slice(1))
      await this.#call(nodes[0], 'CLUSTER', 'MEET', address.host, address.port);
    await this.#point(
      pick(
        random,
        run.fleet.groups.flatMap((group) => group.nodes),
      ),
    );
    const address = { ...nodes.at(-1).address, port: Number(STANDALONE[1]) };
    const reader = this.#servers.client([address], 2000, false, [['SELECT', `${SPREAD_DATABASE}`]]);
    for (; !run.isEnding; await run.sleep(between(random, 20, 200))) {
      await run.awaitActivity();
      const spread = banksOf(run).at(-1);
      const { reply } = await run.tasks.wait((done) => reader.send(['MGET', ...spread.keys], done));
      if (Array.isArray(reply)) spread.judge('the standby', reply);
      if (!random.chance(0.01)) continue;
      const node = pick(random, nodes);
      node.crash('kill');
      node.restart();
    }
  }

  check(): Promise<void> {
    const { nodes } = this.#servers;
    const read = (): Keyspace[] =>
      nodes.flatMap(({ server }) => server.node.replica?.keyspace ?? []);
    const { now } = this.#run;
    return compare(this.#run, 'standby', read, async () => {
      const status = nodes[0].server.status.read().replication;
      if (status?.state === 'halted' && !mayHalt(this.#run, status.problem))
        this.#run.fail('recovery', `the standby has halted: ${status.problem}`);
      // All the addresses that it knows may be gone, or another cluster's.
      if (status?.state === 'halted' || this.#run.now - now > LIMIT / 3)
        await this.#point(leadersOf(this.#run)[0]);
      return JSON.stringify(status);
    });
  }

  #point({ address }): Promise<void> {
    return this.#call(this.#servers.node(0), 'REPLICAOF', address.host, address.port);
  }

  async #call(node: SimNode, ...words): Promise<void> {
    const client = this.#servers.client([node.address], 10_000);
    await this.#run.tasks.wait((done) => client.send(words.map(String), done));
    client.close();
  }
}

const newStandbys = (): Standby[] => [];

export const standby: Feature = {
  name: 'standby',
  chance: 0.1,
  fits,
  run(run, random) {
    const all = run.state(newStandbys);
    all.push(new Standby(run, random, all.length));
    return Promise.all([bank.run(run, random), all.at(-1).work(random)]);
  },
  async check(run) {
    for (const one of run.state(newStandbys)) await one.check();
  },
};

const newArchives = (): SimArchive[] => [];

function restart(run: Run, tool: SimArchive): void {
  const { failure } = tool;
  if (failure !== null && !/^cannot follow/.test(failure.message))
    run.fail('exit', `the archive has ended: ${failure.stack}`);
  const { address } = leadersOf(run)[0] ?? run.fleet.groups[0].nodes[0];
  const password = run.scenario.settings['requirepass'];
  tool.kill();
  tool.start(address, {
    password,
    isNewBase:
      failure !== null &&
      tool.lines.concat(failure.message).some((line) => line.includes('another folder')),
  });
}

function checkRestores(run: Run, tool: SimArchive): void {
  const [first, last] = [tool.bases[0]?.time, tool.machine.world.clock.wall() / 1000];
  for (let until = first; until < last; until += Math.ceil((last - first) / RESTORES)) {
    const accounts = tool.restored(until).database(SPREAD_DATABASE);
    for (const spread of banksOf(run))
      spread.judge(
        `the archive at ${until}`,
        spread.keys.map((key) => accounts.peek(key) ?? 0),
      );
  }
}

export const archive: Feature = {
  name: 'archive',
  chance: 0.1,
  fits,
  async run(run, random) {
    const tool = new SimArchive(run.newMachine('archive'));
    run.state(newArchives).push(tool);
    run.tasks.watch(tool.machine);
    const transfers = bank.run(run, random);
    await run.sleep(between(random, 0, 1500));
    for (restart(run, tool); !run.isEnding; await run.sleep(1000))
      if (tool.failure !== null || random.chance(0.05)) restart(run, tool);
    await transfers;
  },
  async check(run) {
    for (const tool of run.state(newArchives)) {
      checkRestores(run, tool);
      let restartsAt = run.now + LIMIT / 3;
      const read = (): Keyspace[] => (tool.bases.length === 0 ? [] : [tool.restored()]);
      await compare(run, 'archive', read, async () => {
        if (tool.failure !== null || run.now >= restartsAt) {
          restartsAt = Number.POSITIVE_INFINITY;
          restart(run, tool);
        }
        return tool.lines.at(-1);
      });
    }
  },
};
