import type { Prng } from '../../../../src/base/prng.ts';
import { sentinelTransaction } from '../../follow/sentinel-commands.ts';
import { inTransaction } from '../clients/commands.ts';
import { Connection, type Result, type Words } from '../connection.ts';
import type { Node } from '../fleet.ts';
import type { Run } from '../run.ts';
import { type Contents, DATABASE } from './contents.ts';
import { History } from './history.ts';
import { holds } from './oracle.ts';
import { Site } from './site.ts';
import type { Write } from './source.ts';
import { type View, Watch } from './watch.ts';
import { Workload } from './workload.ts';

const SERVERS = 3;
const SETTINGS = { 'cluster-enabled': 'no', 'raft.standalone-port': '0' };

/** A cluster of one node and one group. */
export class Lone {
  readonly site: Site;
  readonly watch: Watch;

  constructor(run: Run, random: Prng, changed: (server: Lone) => void) {
    this.site = new Site(run, random, 'lone', [1], SETTINGS);
    this.watch = new Watch(this.site.run, () => changed(this));
  }

  get node(): Node {
    return this.site.run.fleet.all[0];
  }

  /** Undefined: it has no files. */
  get view(): View | undefined {
    return this.watch.of(this.node.group);
  }

  get isCandidate(): boolean {
    return (
      this.node.machine.running && this.node.server?.services.replication.failover.priority > 0
    );
  }

  follows({ node }: Lone): boolean {
    this.watch.update();
    return this.view?.follows?.host === node.address.host;
  }

  /** Over a new connection, in the database of the workload. */
  async send(random: Prng, commands: readonly Words[], client?: 'operator'): Promise<Result[]> {
    const greeting = () => [['SELECT', `${DATABASE}`]];
    const options = { node: this.node, client, greeting };
    const connection = new Connection(this.site.run, random, options);
    const results = await connection.send(commands);
    connection.close();
    return results;
  }

  /** Sends what a Sentinel does to demote or repoint it, or with null to promote it. True: it has obeyed. */
  async order(random: Prng, primary: Lone | null): Promise<boolean> {
    // A server knows its Sentinels by this subscription.
    const hellos = new Connection(this.site.run, random, { node: this.node });
    await hellos.call('SUBSCRIBE', '__sentinel__:hello');
    const commands = sentinelTransaction(primary?.node.address ?? null);
    const results = await this.send(random, commands, 'operator');
    hellos.close();
    const said = results.find(({ error }) => error !== '')?.error ?? results.at(-1).value[0];
    this.site.run.say(`a Sentinel points ${this.node.name} at ${primary?.node.name}: ${said}`);
    return results.at(-1).value?.[0] === 'OK';
  }
}

/** A primary and its replicas, whose roles change. A replica must have a state that some primary had. */
export class LoneServers {
  readonly all: readonly Lone[];
  /** The one that the Sentinels name, and the clients write to. */
  primary: Lone;
  /** A write that all replicas have confirmed. No order may erase its last copy. */
  precious: Pick<Write, 'id' | 'tags'> | null = null;
  readonly #run: Run;
  readonly #random: Prng;
  readonly #history: History = new History();
  readonly #workload: Workload;
  #writes = 0;

  constructor(run: Run, random: Prng) {
    this.#run = run;
    this.#random = random;
    this.#workload = new Workload(random);
    this.all = Array.from(
      { length: SERVERS },
      () => new Lone(run, random, (one) => this.#look(one)),
    );
    this.primary = this.all[0];
  }

  get replicas(): Lone[] {
    return this.all.filter((one) => one !== this.primary);
  }

  /** Returns the write, and how many replicas WAIT has counted for it within `timeout` ms. */
  async write(timeout: number) {
    const id = `w${++this.#writes}`;
    const write = { id, ...this.#workload.draw(id) };
    const wait = ['WAIT', `${SERVERS - 1}`, `${timeout}`];
    const results = await this.primary.send(this.#random, [...inTransaction(write.commands), wait]);
    const isDone = Array.isArray(results.at(-2).value) && results.at(-1).error === '';
    return { write, count: isDone ? Number(results.at(-1).value) : 0 };
  }

  holders(write: Pick<Write, 'id' | 'tags'>): Lone[] {
    for (const { watch } of this.all) watch.update();
    return this.all.filter(({ view }) => view !== undefined && holds(view.contents, write));
  }

  #look({ view, node }: Lone): void {
    if (view === undefined) return;
    if (view.phase === null) this.#history.add(node.group.clusterId, view.contents);
    else if (view.phase === 'following' && !view.isLoading) this.#judge(node, view.contents);
    if (this.precious !== null && this.holders(this.precious).length === 0)
      this.#run.fail('history', `a Sentinel has had the only copy erased, for ${node.name}`);
  }

  #judge({ name }: Node, contents: Contents): void {
    for (const { watch } of this.all) watch.update();
    const why = this.#history.whyNever(contents);
    this.#run.count('states of copies judged');
    if (why !== null)
      this.#run.fail('history', `a replica has a state that no primary had, for ${name}: ${why}`);
  }
}
