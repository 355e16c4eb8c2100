/** A backup at any moment, restored beside the cluster. It must serve what was there, and keep it. */
import { DONE, PARTIAL } from '../../../../src/admin/tools.ts';
import type { SlotState } from '../../../../src/slots/state.ts';
import type { Files } from '../../../../src/world/world.ts';
import { put } from '../../../redis-files/fixture.ts';
import type { SimMachine } from '../../machine/sim-machine.ts';
import { SimFolder } from '../../machine/sim-names.ts';
import { admin, type Ran } from '../admin.ts';
import { counterKey, newHistory } from '../clients/counters.ts';
import { newSpreads, type Spread } from '../clients/cross-group/spread.ts';
import { finalRead } from '../clients/pace.ts';
import { Connection } from '../connection.ts';
import { anyNode } from '../faults/targets.ts';
import type { Feature } from '../feature.ts';
import type { Group, Node } from '../fleet.ts';
import { slotOf, TAGS } from '../keys.ts';
import { withUsualReplyRoom } from '../limits.ts';
import { anyScale } from '../random.ts';
import type { Run } from '../run.ts';
import { keepsLastingKeys } from '../settings.ts';
import { retried } from './retry.ts';

/** Milliseconds in which a restored node must serve. */
const START = 10_000;

export function copyFolder(from: SimMachine, path: string, to: Files, target: string): void {
  for (const name of from.world.files.list(path)) {
    const [source, copy] = [`${path}/${name}`, `${target}${name}`];
    if (from.disk.names.node(source) instanceof SimFolder) {
      to.makeDirectory(copy);
      copyFolder(from, source, to, `${copy}/`);
    } else put(to, copy, from.disk.contents(source) as Buffer);
  }
}

async function restore(run: Run, machine: SimMachine, isSharded: boolean): Promise<Node[]> {
  const count = isSharded ? machine.world.files.list('backup').length : 1;
  const nodes = Array.from({ length: count }, () => run.addNode({}, 0));
  for (const node of nodes) node.isForeign = true;
  const addresses = nodes.map(({ at }) => at).join(',');
  const ran = await admin(run, ['restore', '--dir', 'new', '--addr', addresses, 'backup'], {
    machine,
  });
  if (ran.status !== 0) run.fail('recovery', `a backup cannot be restored: ${ran.text}`);
  if (ran.status !== 0) return [];
  for (const [i, node] of nodes.entries()) {
    copyFolder(machine, isSharded ? `new/group-${i + 1}` : 'new', node.machine.world.files, '');
    node.boot();
  }
  return nodes;
}

/** The backup counts as a read of each counter, made while it ran. */
async function examine(
  run: Run,
  nodes: readonly Node[],
  backup: Ran & { end: number },
  keys: string[],
) {
  const isUp = ({ replica }: Node): boolean => replica?.servesReads === true;
  if (!(await run.tasks.until(() => nodes.every(isUp), START)))
    run.fail('recovery', 'a restored node does not start');
  for (const key of keys) {
    const slot = slotOf(key.charAt(1));
    const holders = nodes.filter(({ replica }) => replica?.keyspace.slots?.serves(slot) ?? true);
    if (holders.length > 1) run.fail('holder', `two files of a backup have slot ${slot}`);
    if (holders.length === 0) continue;
    const connection = new Connection(run, run.simulation.random, { node: holders[0] });
    const [read, write] = [await connection.call('GET', key), await connection.call('DEL', key)];
    connection.close();
    const error = read.error || write.error;
    if (error !== '') run.fail('recovery', `a restored node answers: ${error}`);
    const mayBeOld = backup.text.includes('could not confirm');
    const intent = {
      kind: 'get-counter',
      key,
      start: backup.start,
      end: backup.end,
      mayBeOld,
    } as const;
    const history = run.state(newHistory);
    if (run.keys.isCurrent(key)) history.record(run, ++history.clients, intent, read);
  }
}

/** A backup of all groups holds no half of a transaction. */
async function audit(run: Run, nodes: readonly Node[], spread: Spread): Promise<void> {
  const values: unknown[] = [];
  const greeting = () => [['SELECT', `${spread.db}`]];
  for (const words of spread.reads) {
    const node = nodes.find(({ replica }) => {
      const slots = replica?.keyspace.slots;
      return slots?.serves(slots.slotOf(spread.db, words[1])) ?? true;
    });
    if (node === undefined) return;
    values.push((await finalRead(run, words, { node, greeting })).value);
  }
  spread.judge('a restored backup', values);
}

interface Saved {
  readonly machine: SimMachine;
  /** The group's slot map during the backup. */
  readonly state: SlotState | undefined;
}

/** Null: it has failed, or the slot map has changed meanwhile. */
export async function saveGroup(run: Run, group: Group): Promise<Saved | null> {
  const { leader, slots } = group;
  if (leader === undefined || slots === null) return null;
  const machine = run.newMachine('admin');
  const { status } = await admin(run, ['backup', '--from', leader.at, 'backup'], { machine });
  const isWritten = status === DONE || status === PARTIAL;
  return isWritten && group.slots?.state === slots.state ? { machine, state: slots.state } : null;
}

/** docs/sharding-recovery.md, "When a group is lost": its backup takes its place. */
export async function restoreGroup(run: Run, { machine }: Saved): Promise<void> {
  const node = run.addNode();
  const args = ['restore', '--dir', 'new', '--addr', node.at, 'backup'];
  node.isRetired = true;
  const { status, text } = await admin(run, args, { machine });
  if (status !== DONE) return run.fail('recovery', `a backup cannot be restored: ${text}`);
  copyFolder(machine, 'new', node.machine.world.files, '');
  node.isRetired = false;
  node.boot();
  run.conditions.mark('outage');
  await run.tasks.until(() => node.leads && node.group?.slots, START);
  const live = run.fleet.groups.find((group) => group !== node.group && group.slots)?.leader;
  if (live !== undefined) await admin(run, ['cluster', 'create', live.at, node.at]);
  run.count('groups restored');
}

export const backup: Feature = {
  name: 'backup',
  chance: 0.3,
  maxSteps: 3,
  fits: keepsLastingKeys,
  run: retried(async (run, random) => {
    const node = anyNode(run, random);
    if (node?.replica == null) return false;
    const isSharded = node.replica.keyspace.slots !== null;
    const machine = run.newMachine('admin');
    const keys = TAGS.map((tag) => counterKey(run, tag));
    const spreads = run
      .state(newSpreads)
      .filter((one) => one.holds && one.isReady && one.isCurrent);
    const args = ['backup', ...(isSharded ? ['--all'] : []), '--from', node.at, 'backup'];
    const killAfter = random.chance(0.2) ? anyScale(random, 2, 200) : undefined;
    const ran = await withUsualReplyRoom(() =>
      admin(run, args, { machine, ...(killAfter && { killAfter }) }),
    );
    if (ran.status !== 0) return false;
    const end = run.now;
    const nodes = await restore(run, machine, isSharded);
    if (nodes.length > 0) await examine(run, nodes, { ...ran, end }, keys);
    for (const spread of spreads) await audit(run, nodes, spread);
    run.count('backups restored');
    for (const restored of nodes) restored.crash('kill');
  }),
};
