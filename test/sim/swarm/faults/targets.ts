import type { Prng } from '../../../../src/base/prng.ts';
import type { Draft } from '../feature.ts';
import type { Group, Node } from '../fleet.ts';
import { slotOf, TAGS } from '../keys.ts';
import { anyScale, pick } from '../random.ts';
import type { Run } from '../run.ts';

/** Whether some group of the scenario survives the loss of a member. */
export function hasSpareCopy({ shape }: Pick<Draft, 'shape'>): boolean {
  return shape.groups.some((size) => size > 1);
}

export function hasSeveralNodes(draft: Pick<Draft, 'shape'>): boolean {
  return hasSpareCopy(draft) || draft.shape.groups.length > 1;
}

/** Milliseconds that a fault waits for its target before dead servers are started for it. */
const GIVE_WAY_AFTER = 4000;
const newDemand = (): { at: number } => ({ at: 0 });

/** Like `run.hold`, but it also ends when another fault has long been waiting for a target. */
export async function holdOrGiveWay(run: Run, milliseconds: number): Promise<void> {
  const [start, end] = [run.now, run.now + milliseconds];
  while (run.now < end && !run.isCalming && run.state(newDemand).at < start + GIVE_WAY_AFTER)
    await run.hold(Math.min(250, end - run.now));
}

/** Waits until `find` has a target for a fault. Undefined: the faults have ended first. */
export async function awaitTarget<T>(run: Run, find: () => T | undefined): Promise<T | undefined> {
  for (const since = run.now; !run.isCalming; await run.sleep(100)) {
    const target = find();
    if (target !== undefined) return target;
    if (run.now > since + GIVE_WAY_AFTER) run.state(newDemand).at = run.now;
  }
  return undefined;
}

/** A group with a leader, and at least this many running data members. */
export function awaitGroupOf(run: Run, random: Prng, size: number): Promise<Group | undefined> {
  const fits = ({ leader, nodes }: Group): boolean =>
    leader !== undefined && nodes.filter(({ isVoter }) => isVoter).length >= size;
  return awaitTarget(run, () => pick(random, run.fleet.groups.filter(fits)));
}

export function anyGroup(run: Run, random: Prng): Group | undefined {
  return pick(random, run.fleet.groups);
}

/** The tags of the group's slots, or all if it has none. */
export function tagsOf(group: Group): readonly string[] {
  const tags = TAGS.filter((tag) => group.serves(slotOf(tag)));
  return tags.length > 0 ? tags : TAGS;
}

/** A running one: a leader half of the time. */
export function anyNode(run: Run, random: Prng): Node | undefined {
  const leader = anyGroup(run, random)?.leader;
  const running = run.fleet.nodes.filter(({ machine }) => machine.running);
  return leader !== undefined && random.chance(0.5) ? leader : pick(random, running);
}

/** Where an aimed fault's client connects: mostly to a gateway if there is one, and else to this node. */
export function orGateway(run: Run, random: Prng, node: Node | undefined): Node | undefined {
  const serving = run.fleet.gateways.filter(({ isServing }) => isServing);
  return serving.length > 0 && random.chance(0.7) ? pick(random, serving) : node;
}

/** Mostly around an election timeout; sometimes longer than any client waits. */
export function duration(random: Prng): number {
  return random.chance(0.2) ? 5000 + random.below(15_000) : anyScale(random, 100, 5000);
}

/** Whether a transaction has its locks, and its deciding group is storing an entry. */
function isCommitting({ fleet: { groups } }: Run): boolean {
  const locks = groups.flatMap(({ leader }) => [
    ...(leader?.replica?.keyspace.crossGroup.ledger.locks.values() ?? []),
  ]);
  return locks.some(({ home }) => {
    const decider = groups.find(({ id }) => id === home)?.leader?.replica;
    return decider !== undefined && decider.applied < decider.raft.last;
  });
}

/** At once, or in the middle of a commit across groups, or within a few ms of the next hand-over of slots. */
export async function moment(run: Run, random: Prng): Promise<void> {
  if (run.fleet.groups.length < 2) return;
  const draw = random.float();
  if (draw > 0.6 && run.scenario.clients.some(({ name }) => name.startsWith('cross-')))
    await run.tasks.until(() => isCommitting(run), 300, 0.2);
  if (draw >= 0.3) return;
  const isDue = (): boolean => run.fleet.groups.some(({ slots }) => slots?.isMoving);
  await run.tasks.until(isDue, 1500, 1);
  await run.sleep(random.float() * 4);
}
