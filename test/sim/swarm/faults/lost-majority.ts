/** docs/backup.md, "Make a cluster of the last node". */
import { copyFolder } from '../actions/backups.ts';
import { isSafeToLose } from '../actions/members.ts';
import { admin } from '../admin.ts';
import type { Feature } from '../feature.ts';
import type { Group, Node } from '../fleet.ts';
import { pick } from '../random.ts';
import type { Run } from '../run.ts';
import { lostGroup } from './losses.ts';
import { moment } from './targets.ts';

/** Milliseconds for which the fault waits for a healthy group, and in which the new node must serve. */
const WAIT = 20_000;
const START = 20_000;

/** The data member whose log has all that was acknowledged, because no other log ends later. */
function newestOf({ nodes, members }: Group): Node | undefined {
  const last = Math.max(...members.map(({ store }) => store.log.lastIndex));
  const newest = nodes.filter(
    ({ isVoter, replica }) => isVoter && replica.store.log.lastIndex === last,
  );
  return newest.find(({ leads }) => !leads) ?? newest[0];
}

async function recoverFrom(run: Run, survivor: Node): Promise<Node | null> {
  const node = run.addNode();
  // While it replays the log, its slot maps are history, which the checks must not take for news.
  node.isForeign = true;
  node.settings['raft.skip-entry'] = survivor.settings['raft.skip-entry'] ?? '';
  const { machine } = survivor;
  machine.restart();
  const args = ['recover', '--from', '.', '--dir', 'new', '--addr', node.at];
  let { status, text } = await admin(run, args, { machine });
  if (text.includes('ENOSPC') && run.conditions.held(['full-disk'], 0)) {
    // The operator makes room for the new files, and repeats the command.
    machine.disk.limitSpace(null);
    ({ status, text } = await admin(run, args, { machine }));
  }
  if (status !== 0) {
    run.fail('recovery', `the files of ${survivor.name} cannot be recovered: ${text}`);
    return null;
  }
  copyFolder(machine, 'new', node.machine.world.files, '');
  survivor.crash('kill');
  node.boot();
  if (await run.tasks.until(() => node.replica?.servesReads, START, 1)) return node;
  run.fail('recovery', 'a recovered node does not start');
  return null;
}

/**
 * A group's servers fail for good under load, and the one with the newest log becomes a new group in its
 * place. So no acknowledged write may be lost, and the clients go on with their keys.
 */
export const lostMajority: Feature = {
  name: 'recover',
  chance: 0.2,
  maxSteps: 1,
  repair: lostGroup.repair,
  async run(run, random) {
    const { fleet } = run;
    await moment(run, random);
    const isReady = (one: Group): boolean =>
      one.isWhole &&
      fleet.lostGroups.length === 0 &&
      isSafeToLose(run, one.nodes, one) &&
      newestOf(one) !== undefined;
    await run.tasks.until(() => fleet.groups.some(isReady), WAIT, 100);
    const group = pick(random, fleet.groups.filter(isReady));
    if (group === undefined) return false;
    const survivor = newestOf(group);
    for (const node of group.nodes) {
      node.crash('kill');
      node.isRetired = true;
    }
    group.isLost = true;
    const ends = (['outage', 'cold-start'] as const).map((name) => run.conditions.begin(name));
    const node = await recoverFrom(run, survivor);
    if (node === null) return false;
    node.isForeign = false;
    node.onReplica(node.replica);
    const { slots, isImporting } = node.replica.keyspace;
    // After a restart it replays the same history again.
    node.group.isNews(node.replica.keyspace);
    Object.assign(node.group, { slots, lastSlots: slots ?? group.lastSlots, isImporting });
    const live = fleet.groups.find((other) => other !== node.group && other.slots)?.leader;
    if (live !== undefined) await admin(run, ['cluster', 'create', live.at, node.at]);
    for (const end of ends) end();
    run.count('groups recovered');
    return true;
  },
};
