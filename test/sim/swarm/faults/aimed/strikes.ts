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
/** The default of `raft.election-hold`, and the four election timeouts that a node adds to it. */
const LONGEST_HOLD = 7000;

/** Returns the nodes that have a part in a moment, or none if it has not come. */
export type Moment = () => readonly (Node | undefined)[];

/** Some leave all leaders in place, some outlast an election or a lock, and a few outlast a proxied call. */
function lasting(random: Prng, longShare = 0.1): number {
  if (random.chance(longShare)) return between(random, 10_500, 14_000);
  return random.chance(0.5) ? between(random, 1, 300) : between(random, 1000, 4500);
}

/** The node starts again from a snapshot of this moment, or from its log. */
async function crash(run: Run, random: Prng, node: Node): Promise<unknown> {
  if (random.chance(0.3) && !node.isGateway) await compact(run, node);
  return keepDown(run, random, [node], lasting(random));
}

export function compact(run: Run, node: Node): Promise<unknown> {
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
  const others = run.fleet.servers.filter((other) => other !== node);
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

export function proxyTimeout({ scenario }: Run): number {
  return Number(scenario.settings['raft.proxy-response-timeout'] ?? 10_000);
}

/** Longer than a call waits for a leader, and mostly longer than it waits for an answer. */
function outlastingCalls(run: Run, random: Prng): number {
  const timeout = random.chance(0.6) ? proxyTimeout(run) : 0;
  return Math.max(LONGEST_HOLD, timeout) + between(random, 100, 700);
}

/** The node's group is cut off until the calls to it and from it have been given up. */
export function strandGroup(run: Run, random: Prng, { group }: Node): Promise<unknown> {
  // A group asks about a lock only after an election timeout, and that call must be given up too.
  const length = outlastingCalls(run, random) + 1200;
  return separate(run, group?.nodes ?? [], length);
}

/** The caller's calls still reach the group of `callee`, but it gets no answer until it has given up. */
export function loseAnswers(run: Run, random: Prng, callee: Node, caller: Node): Promise<unknown> {
  const side = (callee.group?.nodes ?? []).filter((node) => node !== caller);
  const lose = async (): Promise<void> => {
    await run.hold(between(random, 5, 50));
    // The caller's wait counts from the loss of its connection.
    disconnect(run, caller, side, 'both');
    await run.hold(outlastingCalls(run, random));
  };
  return separate(run, side, lose, { others: [caller], isOneWay: true });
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

/** Wakes the clients, and waits until `find` returns something. Undefined: that moment has not come. */
export async function awaitMoment<T>(run: Run, find: () => T | undefined): Promise<T | undefined> {
  run.stir();
  await run.tasks.until(() => run.isCalming || find() !== undefined, PATIENCE, LOOK);
  return run.isCalming ? undefined : find();
}

/** Strikes one or two of these nodes within the next millisecond. */
export async function strike(
  run: Run,
  random: Prng,
  parties: readonly Node[],
  strikes: readonly Strike[] = ALL,
): Promise<boolean> {
  const targets = new Set(shuffled(random, parties).slice(0, random.chance(0.2) ? 2 : 1));
  await run.sleep(random.float() * pick(random, [0, 1]));
  const running = [...targets].filter(({ machine }) => machine.running);
  await Promise.all(running.map((node) => pick(random, strikes)(run, random, node, parties)));
  return running.length > 0;
}

/** Waits for a moment, and strikes nodes that have a part in it. */
export async function strikeAt(
  run: Run,
  random: Prng,
  moment: Moment,
  strikes: readonly Strike[] = ALL,
): Promise<boolean> {
  const parties = await awaitMoment(run, () => {
    const nodes = moment().filter((node) => node?.machine.running);
    return nodes.length > 0 ? nodes : undefined;
  });
  return parties !== undefined && strike(run, random, parties, strikes);
}
