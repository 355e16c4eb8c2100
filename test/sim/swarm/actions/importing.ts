import type { Prng } from '../../../../src/base/prng.ts';
import { Dataset, everyType, put } from '../../../redis-files/fixture.ts';
import { admin } from '../admin.ts';
import { Connection } from '../connection.ts';
import { anyGroup, anyNode, duration } from '../faults/targets.ts';
import type { Feature } from '../feature.ts';
import { anyScale } from '../random.ts';
import type { Run } from '../run.ts';
import { isAboveFirstLevel, keepsAllKeys } from '../settings.ts';

const KEYS = 40;
let file: Buffer | undefined;

/** Every type, and keys in all groups. */
function redisFile(): Buffer {
  const keys = Array.from({ length: KEYS }, (_, i) => ['SET', `imported:${i}`, `${i}`]);
  file ??= new Dataset([...everyType(200), ...keys]).rdb();
  return file;
}

async function abort(run: Run, random: Prng): Promise<void> {
  const node = anyNode(run, random);
  if (node === undefined) return;
  const { status, text } = await admin(run, ['import', '--to', node.at, '--abort']);
  // The clients go on with their old keys, and so check that all of them are back.
  if (status === 0 && text.includes('are back')) await examine(run, 'undone');
  else if (status === 0 && text.includes('now complete')) await examine(run, 'completed');
}

/** As the LOADING error advises. */
async function repair(run: Run): Promise<void> {
  const stuck = run.fleet.groups.find(
    ({ isImporting, leader }) => isImporting && leader?.replica?.keyspace.isFollowing === false,
  );
  if (stuck?.leader) await admin(run, ['import', '--to', stuck.leader.at, '--abort']);
}

/** All groups have all of an import, or none of it. Other loads and losses may have changed that. */
async function examine(run: Run, outcome: 'completed' | 'undone'): Promise<void> {
  run.count(outcome === 'undone' ? 'undone imports' : 'imports');
  if (run.scenario.steps.filter(({ name }) => /import|follow|lost-group/.test(name)).length > 1)
    return;
  const connection = new Connection(run, run.simulation.random);
  for (let i = 0; i < KEYS; i += 7) {
    const { value, error } = await connection.call('GET', `imported:${i}`);
    if (error === '' && value !== (outcome === 'undone' ? null : `${i}`))
      run.fail('history', `imported:${i} is ${value} after an import that was ${outcome}`);
  }
  connection.close();
}

/** Resolves soon after the first group has begun to load, or just when the first has ended. */
async function midway(run: Run, random: Prng, isRunning: () => boolean): Promise<void> {
  const loading = () => run.fleet.groups.find(({ isImporting }) => isImporting);
  while (isRunning() && loading() === undefined) await run.sleep(1);
  const first = loading();
  if (random.chance(0.6)) await run.sleep(anyScale(random, 1, 10));
  else while (isRunning() && first?.isImporting) await run.sleep(0.5);
}

export const importFile: Feature = {
  name: 'import',
  chance: 0.25,
  fits: (draft) => isAboveFirstLevel(draft) && keepsAllKeys(draft),
  repair,
  async run(run, random) {
    const node = anyNode(run, random);
    if (node === undefined) return false;
    const machine = run.newMachine('admin');
    put(machine.world.files, 'dump.rdb', redisFile());
    const args = ['import', '--to', node.at, '--replace', 'dump.rdb'];
    if (random.chance(0.15)) args.push('--no-undo');
    const loads = run.conditions.count(['load']);
    let isRunning = true;
    const killed = random.chance(0.7) ? midway(run, random, () => isRunning) : undefined;
    const { status } = await admin(run, args, { machine, killed });
    isRunning = false;
    const hasBegun = run.conditions.count(['load']) > loads;
    if (status === 0) await examine(run, 'completed');
    else if (random.chance(0.7)) await run.hold(duration(random)).then(() => abort(run, random));
    return hasBegun;
  },
};

/** What an import leaves that was interrupted after it had reached one group. */
export const halfImport: Feature = {
  name: 'half-import',
  isBackground: true,
  chance: 0.2,
  fits: isAboveFirstLevel,
  repair,
  async run(run, random) {
    const leader = anyGroup(run, random)?.leader;
    if (leader === undefined) return false;
    const { error } = await run.ask(leader, 'RAFT.LOAD', 'BEGIN', `${random.uint32()}`, 'REPLACE');
    await run.hold(random.below(10_000));
    await abort(run, random);
    return error === '';
  },
};
