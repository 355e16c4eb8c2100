import type { Prng } from '../../../src/base/prng.ts';
import { SLOTS } from '../../../src/slots/key-slot.ts';
import { without } from '../../../src/slots/ranges.ts';
import { admin } from './admin.ts';
import { isExternal, publishFirstMap } from './clients/orchestrator.ts';
import type { Node } from './fleet.ts';
import { GAP } from './keys.ts';
import { pick } from './random.ts';
import type { Run } from './run.ts';

/**
 * Errors of wall clocks, in ms. Transactions wait for a group that is a little behind, and a move is refused
 * between groups that differ by much.
 */
const OFFSETS: readonly number[] = [0, 100, 300, -700, 5000, 45_000, -45_000];

export function clockOffset(random: Prng): number {
  return pick(random, OFFSETS);
}

/** Starts the servers of the scenario's shape, and waits until they are a healthy cluster. */
export async function form(run: Run): Promise<void> {
  const { shape, clocks } = run.scenario;
  const { random } = run.simulation;
  const teams = shape.groups.map((size) => {
    const offset = clocks === 'groups' ? clockOffset(random) : undefined;
    return Array.from({ length: size }, () => run.addNode({}, offset));
  });
  if (shape.peers) usePeers(teams, shape.peers === 'grown');
  const witnesses = shape.witness ? [run.addNode({ 'raft.witness': 'yes' })] : [];
  for (const node of run.fleet.nodes) node.boot();
  await unite(run, teams, witnesses);
}

/** Makes a cluster of the scenario's shape from running, empty servers. Each team becomes a group. */
export async function unite(
  run: Run,
  teams: readonly (readonly Node[])[],
  witnesses: readonly Node[] = [],
): Promise<void> {
  const { shape } = run.scenario;
  if (!shape.peers) {
    for (const [i, team] of teams.entries()) await found(run, [...team, ...witnesses], i);
  }
  if (shape.peers === 'grown') await insist(run, teams[0][0], 'RAFT.CLUSTER', 'INIT');
  await must(run, 'the groups form', () => run.fleet.nodes.every((node) => node.group?.isWhole));
  if (isExternal(run.scenario)) return publishFirstMap(run);
  const [[first], ...others] = teams;
  for (const [node] of others)
    await insist(run, node, 'CLUSTER', 'MEET', first.address.host, '6379');
  const isLinked = ({ replica }: Node): boolean =>
    teams.length === 1 || replica?.keyspace.slots?.state.groups.length === teams.length;
  await must(run, 'the groups meet', () => teams.flat().every(isLinked));
  if (shape.peers === 'chart')
    await admin(run, ['cluster', 'create', ...teams.map(([{ at }]) => at)]);
  if (shape.peers && teams.length > 1) await admin(run, ['cluster', 'balance', first.at]);
  await must(run, 'groups of two get a witness', () =>
    run.fleet.groups.every(({ isWhole, voters }) => isWhole && voters.length !== 2),
  );
}

function usePeers(teams: readonly (readonly Node[])[], firstHasSlots: boolean): void {
  for (const [i, team] of teams.entries()) {
    for (const { settings } of team) {
      settings['raft.peers'] = team.map(({ at }) => at).join(',');
      if (i > 0 || !firstHasSlots) settings['raft.slot-config'] = '';
      else settings['raft.auto-init'] = 'no';
    }
  }
}

async function found(run: Run, [first, ...others]: readonly Node[], i: number): Promise<void> {
  const { groups, gap } = run.scenario.shape;
  const bound = (n: number): number => Math.round((n * SLOTS) / groups.length);
  const slots = without([{ first: bound(i), last: bound(i + 1) - 1 }], gap ? [GAP] : []);
  const bounds = slots.flatMap((range) => [`${range.first}`, `${range.last}`]);
  if (groups.length === 1 || isExternal(run.scenario))
    await insist(run, first, 'RAFT.CLUSTER', 'INIT');
  else await insist(run, first, 'CLUSTER', 'ADDSLOTSRANGE', ...bounds);
  for (const node of others) await insist(run, node, 'RAFT.CLUSTER', 'JOIN', first.at);
}

/** Repeats a command that a starting node refuses. */
export async function insist(run: Run, node: Node, ...words: string[]): Promise<void> {
  for (let tries = 0; tries < 50; tries++) {
    const { error, kind } = await run.ask(node, ...words);
    if (error === '') return;
    if (kind === 'done') break;
  }
  run.fail('recovery', `${node.name} does not accept ${words.join(' ')}`);
}

async function must(run: Run, what: string, holds: () => boolean): Promise<void> {
  if (!(await run.tasks.until(holds, 30_000))) run.fail('recovery', `not so after 30 s: ${what}`);
}
