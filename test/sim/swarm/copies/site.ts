import type { Prng } from '../../../../src/base/prng.ts';
import { Connection, type Result, shown } from '../connection.ts';
import { awaitTarget } from '../faults/targets.ts';
import type { Feature } from '../feature.ts';
import type { Node, Settings } from '../fleet.ts';
import { pick } from '../random.ts';
import type { Run } from '../run.ts';
import { form } from '../shapes.ts';

/** The servers of a standby, or of a source other than the cluster under test. */
export class Site {
  readonly run: Run;
  /** Its servers are a cluster, and may be hit by faults. */
  isReady = false;
  /** How many faults are under way. */
  faults = 0;
  /** As in the cluster under test, only one group is ever lost for good. */
  mayLoseGroup = true;
  /** When a group last went on from older files. */
  rewoundAt: number = Number.NEGATIVE_INFINITY;
  /** What its faults have left to an operator. */
  readonly #repairs: Set<Feature['repair']> = new Set();

  constructor(
    first: Run,
    random: Prng,
    kind: string,
    groups: readonly number[],
    more: Settings = {},
  ) {
    const settings = {
      'raft.standalone-port': '6400',
      'raft.follower-proxy': 'yes',
      ...(random.chance(0.3) && { 'raft.log-max-file-size': pick(random, ['6000', '100000']) }),
      ...more,
    };
    const clocks = pick(random, ['right', 'right', 'right', 'groups', 'machines'] as const);
    this.run = first.addSite(kind, { seed: random.uint32(), shape: { groups }, clocks, settings });
  }

  async open(): Promise<void> {
    await form(this.run);
    this.isReady = true;
  }

  /** Waits until it is ready, and runs a fault. */
  async during(fault: () => Promise<unknown>): Promise<unknown> {
    if (!(await awaitTarget(this.run, () => this.isReady || undefined))) return false;
    this.faults++;
    const result = await fault();
    this.faults--;
    return result;
  }

  /** Aims one of these at it, as if it were the cluster under test. */
  strike(random: Prng, faults: readonly Feature[]): Promise<unknown> {
    const { run } = this;
    const fitting = faults.filter(({ fits }) => fits?.(run.scenario) ?? true);
    const fault = pick(
      random,
      fitting.flatMap((one) => new Array(one.weight ?? 1).fill(one)),
    );
    return this.during(async () => {
      run.say(`${fault.name} at the site of ${run.fleet.all[0].name}`);
      const result = await fault.run(run, random);
      if (fault.repair !== undefined) this.#repairs.add(fault.repair);
      return result;
    });
  }

  async repair(): Promise<void> {
    for (const repair of [...this.#repairs]) await repair(this.run);
  }

  /** An operator's command. */
  async ask(random: Prng, node: Node, isStandalone: boolean, words: string[]): Promise<Result> {
    const connection = new Connection(this.run, random, { node, isStandalone, client: 'operator' });
    const result = await connection.call(...words);
    connection.close();
    const port = isStandalone ? ' (standalone)' : '';
    const since = result.start.toFixed(0);
    this.run.say(
      `${node.name}${port}> ${shown(words)}, since ${since}: ${result.error || result.value}`,
    );
    return result;
  }
}
