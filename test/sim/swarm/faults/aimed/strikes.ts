/**
 * The faults of this folder wait for the moments that matter. Each of those lasts about a millisecond, so a
 * fault at a random time would hardly ever meet one. This is what they then do to the nodes that take part.
 */
import type { Prng } from '../../../../../src/base/prng.ts';
import type { Node } from '../../fleet.ts';
import { between, pick, shuffled } from '../../random.ts';
import type { Run } from '../../run.ts';
import { slowSyncs } from '../disks.ts';
import { disconnect, separate } from '../network.ts';
import { keepDown, keepPaused } from '../processes.ts';

/** Milliseconds between two looks for a moment, and for which a fault waits for it. */
export const LOOK = 0.2;
export const PATIENCE = 3000;

/** Returns the nodes that have a part in a moment, or none if it has not come. */
export type Moment = () => readonly (Node | undefined)[];

/** Some leave all leaders in place, some outlast an election or a lock, and a few outlast a proxied call. */
function lasting(random: Prng, longShare = 0.1): number {
  if (random.chance(longShare)) return between(random, 10_500, 14_000);
  return random.chance(0.5) ? between(random, 1, 300) : between(random, 1000, 4500);
}

/** The node starts again from a snapshot of this moment, or from its log. */
async function crash(run: Run, random: Prng, node: Node): Promise<unknown> {
  if (random.chance(0.3)) await compact(run, node);
  return keepDown(run, random, [node], lasting(random));
}

function compact(run: Run, node: Node): Promise<unknown> {
  return run.ask(node, 'RAFT.DEBUG', 'COMPACT');
}

/** The others may compact their logs meanwhile, so that the node catches up from a snapshot. */
async function cutOff(run: Run, random: Prng, node: Node): Promise<unknown> {
  const mates = node.group?.nodes.filter((other) => other !== node) ?? [];
  // In a group of five, a leader and one follower can still talk, but are no majority.
  const side = mates.length > 3 && random.chance(0.5) ? [node, pick(random, mates)] : [node];
  const length = lasting(random);
  const apart = separate(run, side, length, { isOneWay: random.chance(0.3) });
  if (random.chance(0.4)) {
    await run.hold(length / 2);
    await Promise.all(mates.filter(({ isVoter }) => isVoter).map((mate) => compact(run, mate)));
  }
  return apart;
}

/** The next commit of its group takes longer than an election timeout, and no leader changes. */
export function delayCommit(run: Run, random: Prng, node: Node): Promise<unknown> {
  const sync = between(random, 1100, 1600);
  return Promise.all((node.group?.nodes ?? []).map((one) => slowSyncs(run, one, sync, 20)));
}

async function reset(run: Run, random: Prng, node: Node): Promise<void> {
  const others = run.fleet.nodes.filter((other) => other !== node);
  disconnect(run, node, others, pick(random, ['both', 'both', 'half-open']));
}

function pause(run: Run, random: Prng, node: Node): Promise<unknown> {
  return keepPaused(run, [node], lasting(random));
}

/**
 * The node loses touch with another that takes part, and with that one's group if it is not its own. No
 * election ends such a fault, so a call between them waits until it is given up.
 */
function cutCall(run: Run, random: Prng, node: Node, parties: readonly Node[]): Promise<unknown> {
  const other = pick(
    random,
    parties.filter((one) => one !== node),
  );
  if (other === undefined) return cutOff(run, random, node);
  const others = other.group === node.group ? [other] : (other.group?.nodes ?? [other]);
  return separate(run, [node], lasting(random, 0.3), { others, isOneWay: random.chance(0.3) });
}

/** The node's group works on, but no other group can tell it an outcome, or ask it for one. */
function cutGroup(run: Run, random: Prng, node: Node, parties: readonly Node[]): Promise<unknown> {
  if (node.group === null || parties.every(({ group }) => group === node.group))
    return cutOff(run, random, node);
  return separate(run, node.group.nodes, lasting(random, 0.3));
}

/** The same for longer than any call waits for a leader, or even for an answer. */
function strandGroup(run: Run, random: Prng, { group }: Node): Promise<unknown> {
  const length = random.chance(0.7) ? between(random, 4200, 6000) : lasting(random, 1);
  return separate(run, group?.nodes ?? [], length);
}

type Strike = (run: Run, random: Prng, node: Node, parties: readonly Node[]) => Promise<unknown>;

const ALL: readonly Strike[] = [
  crash,
  crash,
  cutOff,
  cutCall,
  cutCall,
  cutGroup,
  reset,
  reset,
  pause,
  delayCommit,
];
/** The caller gets a new connection at once, and must find out what has become of its call. */
export const RESETS: readonly Strike[] = [reset];
/** The caller must go on without an answer. */
export const SILENCES: readonly Strike[] = [strandGroup];

/** Waits for a moment, and strikes one or two of its nodes within the next millisecond. */
export async function strikeAt(
  run: Run,
  random: Prng,
  moment: Moment,
  strikes: readonly Strike[] = ALL,
): Promise<boolean> {
  run.stir();
  const nodes = (): Node[] => moment().filter((node) => node?.machine.running);
  await run.tasks.until(() => run.isCalming || nodes().length > 0, PATIENCE, LOOK);
  const parties = nodes();
  if (run.isCalming || parties.length === 0) return false;
  const targets = new Set(shuffled(random, parties).slice(0, random.chance(0.2) ? 2 : 1));
  await run.sleep(random.float() * pick(random, [0, 1]));
  const running = [...targets].filter(({ machine }) => machine.running);
  await Promise.all(running.map((node) => pick(random, strikes)(run, random, node, parties)));
  return running.length > 0;
}
