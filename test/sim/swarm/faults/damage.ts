/** Flipped bytes, cut and zeroed tails and lost files. No operator helps. */

import { checkRecordHeader } from '../../../../raftlog/index.ts';
import { filesOf, harmAny, logFilesOf } from '../../disks/repair/harm.ts';
import { awaitSafeToLose, isSafeToLose } from '../actions/members.ts';
import type { Feature } from '../feature.ts';
import type { Group, Node } from '../fleet.ts';
import { pick } from '../random.ts';
import type { Run } from '../run.ts';
import { awaitTarget, hasSpareCopy } from './targets.ts';

/** Milliseconds for a pass of the scrubber and a repair, while other faults go on. */
const REPAIR_LIMIT = 60_000;

/** Waits until these nodes have read all their files, by a start or by scrubbing, and are sound. */
async function repaired(run: Run, nodes: readonly Node[]): Promise<void> {
  const all = () => nodes.flatMap(({ members }) => members);
  const passes = new Map(all().map((member) => [member, member.storage.scrubber.passes]));
  const isOver = (): boolean => {
    const isDown = nodes.some((node) => !node.isRetired && !node.isEmpty && !node.members.length);
    const isBusy = isDown || all().some((m) => m.storage.state !== 'ok' || m.snapshots.isLoading);
    if (isBusy) run.conditions.mark('outage');
    const isRead = ({ storage }, before = -2) =>
      storage.repairs > 0 || storage.scrubber.passes >= before + 2;
    return !isBusy && all().every((member) => isRead(member, passes.get(member)));
  };
  run.isDamaged = true;
  for (const node of nodes) run.harmed.add(node);
  await run.tasks.until(isOver, REPAIR_LIMIT, 10);
  run.isDamaged = false;
}

async function restart(run: Run, nodes: readonly Node[], milliseconds: number): Promise<void> {
  await run.sleep(milliseconds);
  for (const node of nodes) if (!node.machine.running && !node.isRetired) node.restart();
}

/** Any file of one node, running or stopped. */
export const damage: Feature = {
  name: 'damage',
  notAfter: ['dead-minority'],
  maxSteps: 2,
  fits: hasSpareCopy,
  chance: 0.35,
  weight: 2,
  async run(run, random) {
    const node = await awaitSafeToLose(run, random);
    if (node === undefined) return false;
    const { disk } = node.machine;
    const isStopped = random.chance(0.6);
    // What is lost within a second of a power failure looks like a torn write.
    disk.settle();
    if (isStopped) node.crash(random.chance(0.5) ? 'kill' : 'power');
    const paths = random.chance(0.4) ? logFilesOf(disk) : [];
    const any = filesOf(disk).filter((path) => path.includes('redisraft.db'));
    run.say(`${node.name}: ${harmAny(disk, random, paths.length > 0 ? paths : any)}`);
    run.count('files damaged');
    await Promise.all([
      repaired(run, [node]),
      isStopped && restart(run, [node], random.below(1500)),
    ]);
  },
};

/** Each member of a group loses another of the entries that all of them have. */
export const damageAll: Feature = {
  name: 'damage-all',
  notAfter: ['dead-minority'],
  maxSteps: 1,
  fits: hasSpareCopy,
  chance: 0.2,
  async run(run, random) {
    const fits = ({ voters }: Group): boolean => voters.length > 1 && isSafeToLose(run, []);
    const group = await awaitTarget(run, () => pick(random, run.fleet.groups.filter(fits)));
    if (group === undefined) return false;
    const nodes = group.nodes.filter(({ server }) => group.members.includes(server?.node.member));
    const first = Math.max(...group.members.map(({ raft }) => raft.firstIndex));
    const last = Math.min(...group.members.flatMap(({ raft }) => [raft.commit, raft.durable]));
    const share = Math.floor((last - first + 1) / nodes.length);
    if (share < 1) return false;
    for (const [i, node] of nodes.entries()) {
      const index = first + i * share + random.below(share);
      const { log } = node.server.node.member.store;
      node.crash('kill');
      flipEntry(node, log.chainAt(index), random.below(log.entryBytes(index)));
      run.say(`${node.name}: entry ${index} is damaged`);
    }
    run.conditions.mark('cold-start');
    run.count('groups damaged');
    await Promise.all([repaired(run, nodes), restart(run, nodes, random.below(1500))]);
  },
};

/** Finds the record by its chain, which is 8 bytes into it. */
function flipEntry({ machine: { disk } }: Node, chain: number, byte: number): void {
  const needle = Buffer.alloc(4);
  needle.writeUInt32LE(chain);
  for (const path of logFilesOf(disk)) {
    const contents = disk.contents(path);
    const at = contents.indexOf(needle, 128) - 8;
    if (at > 0 && checkRecordHeader(contents, at)) disk.damage(path, at + byte, 1);
  }
}
