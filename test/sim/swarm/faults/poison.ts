/** A planted bug makes one log entry crash each node that applies it. The operator skips that entry. */
import type { Prng } from '../../../../src/base/prng.ts';
import { ADVICE, plantPoison } from '../../upgrades/poison.ts';
import type { Feature } from '../feature.ts';
import type { Node } from '../fleet.ts';
import { slotOf, TAGS } from '../keys.ts';
import { pick } from '../random.ts';
import type { Run } from '../run.ts';
import { anyNode, awaitTarget, moment } from './targets.ts';

const SETTING = 'raft.skip-entry';
const newBug = () => ({ isPlanted: false });

/** It lasts for the whole run: a node that lags or joins may meet the entry much later. */
function plant(run: Run, random: Prng): void {
  let crashing: Node | undefined;
  const remove = plantPoison((database) => {
    crashing = run.fleet.nodes.find(({ replica }) => replica?.keyspace.database(0) === database);
    return crashing !== undefined;
  });
  run.cleanups.push(remove);
  run.logReaders.push((line) => {
    const node = crashing;
    const names = node && ADVICE.exec(line)?.[1];
    if (names === undefined) return;
    crashing = undefined;
    node.settings[SETTING] = names;
    node.server = null;
    run.count('crashes by an entry');
    run.tasks.spawn(() => restartLater(run, node, random.below(3000)));
    node.machine.exit();
  });
}

async function restartLater(run: Run, node: Node, milliseconds: number): Promise<void> {
  const { lives } = node.machine;
  run.conditions.mark('outage');
  await run.sleep(0);
  run.observer.look();
  await run.hold(milliseconds);
  if (node.machine.lives === lives && !node.isRetired) node.restart();
  run.conditions.mark('outage');
}

export const poisonedEntry: Feature = {
  name: 'poisoned-entry',
  maxSteps: 3,
  chance: 0.15,
  async run(run, random) {
    const bug = run.state(newBug);
    if (!bug.isPlanted) plant(run, random);
    bug.isPlanted = true;
    await moment(run, random);
    const tag = pick(random, TAGS);
    const leader = await awaitTarget(run, () => run.fleet.holder(slotOf(tag))?.leader);
    const node = leader && random.chance(0.3) ? anyNode(run, random) : leader;
    const before = run.counts['crashes by an entry'];
    if (node === undefined) return false;
    const { value } = await run.ask(node, 'SET', `poison{${tag}}`, '1');
    if (value === 'OK' && !node.isForeign) run.fail('history', 'a skipped write was acknowledged');
    return run.counts['crashes by an entry'] !== before;
  },
};
