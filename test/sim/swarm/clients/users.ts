/** A restricted ACL user, whose password and keys an administrator keeps changing at any node. */
import type { Prng } from '../../../../src/base/prng.ts';
import { isUndisturbed } from '../actions/restarts.ts';
import { isInCluster } from '../checks/observer.ts';
import { Connection, shown, type Words } from '../connection.ts';
import type { Feature } from '../feature.ts';
import type { Node } from '../fleet.ts';
import { TAGS } from '../keys.ts';
import { pick } from '../random.ts';
import type { Run } from '../run.ts';
import { isAboveFirstLevel } from '../settings.ts';
import { DENIED, inTransaction } from './commands.ts';
import { hasSucceeded } from './cross-group/spread.ts';
import { sendTo } from './direct.ts';
import { WRITE_SECOND } from './family-scripts.ts';
import { finalRead, repeat } from './pace.ts';

/** Milliseconds in which all nodes of a healthy cluster must have the same users. */
const SPREAD = 20_000;

/**
 * Sets a user, and returns a test of whether a node must know it: so must the members that were there
 * when it was acknowledged in a healthy cluster.
 */
export async function defineUser(
  run: Run,
  random: Prng,
  ...words: Words
): Promise<(node: Node) => boolean> {
  // The founding of the cluster counts as a disturbance for a moment.
  await run.tasks.until(() => isUndisturbed(run, run.now), 500);
  const connection = new Connection(run, random);
  const start = run.now;
  while (!run.isEnding && (await connection.call('ACL', 'SETUSER', ...words)).error !== '');
  connection.close();
  const idOf = ({ replica }: Node): string => `${replica?.clusterId} ${replica?.self}`;
  const members = isUndisturbed(run, start) ? run.fleet.nodes.map(idOf) : [];
  const knows = (node: Node): boolean =>
    node.isVoter && !run.harmed.has(node) && members.includes(idOf(node));
  // A gateway may have its users from any of them.
  return (node) => (node.isGateway ? run.fleet.nodes.every(knows) : knows(node));
}

/** Version `n` of the user has the password `pw<n>`, and may write the keys that end in `granted<n>`. */
class Versions {
  latest = 0;
  /** The latest one has reached all nodes, and no earlier one can still replace it. */
  isCertain = false;
  /** A change has had no answer, so it may still run. */
  hasDoubt = false;
}

const newVersions = (): Versions => new Versions();

function anyWrite(random: Prng, name: string): Words[] {
  const tag = pick(random, TAGS);
  const [key, own] = [`{${tag}}${name}`, `{${tag}}ann`];
  return pick(random, [
    [['SET', key, 'x']],
    [['MSET', own, 'x', key, 'x']],
    [['EVAL', WRITE_SECOND, '1', own, key]],
    [['EVAL', WRITE_SECOND, '1', `{${pick(random, TAGS)}}ann`, key]],
    inTransaction([
      ['SET', own, 'x'],
      ['SET', key, 'x'],
    ]),
  ]);
}

/**
 * A leader commits without a member that has no room for entries, on its disk or under its log's limit.
 * That member keeps its old users meanwhile (docs/users.md, "Lagging and restarted nodes").
 */
function keepsUp({ isServing, group, replica }: Node): boolean {
  if ((replica?.snapshots.appends.count ?? 0) > 0) return false;
  return isServing && group?.leader?.replica?.space.isLeftBehind(replica?.self) !== true;
}

async function changeAndTry(
  run: Run,
  random: Prng,
  admin: Connection,
  ann: Connection,
): Promise<void> {
  const versions = run.state(newVersions);
  const n = ++versions.latest;
  const rules = ['reset', 'on', '>lasting', `>pw${n}`, '+@all', '~*}ann', `~*}granted${n}`];
  const change = await admin.call('ACL', 'SETUSER', 'ann', ...rules);
  versions.hasDoubt ||= change.kind === 'unknown' && !change.isAnswered;
  const isAcknowledged = change.error === '' && !versions.hasDoubt;
  versions.isCertain = isAcknowledged && isUndisturbed(run, change.start);
  for (const name of [`granted${n - 1}`, `granted${n}`, 'forbidden']) {
    const commands = anyWrite(random, name);
    const results = await ann.send(commands);
    const isAllowed = hasSucceeded(results.at(-1));
    const isDenied = results.some(({ error }) => DENIED.test(error));
    const { node } = results[0];
    const hasKeptUp =
      keepsUp(node) && !run.availability.hadStoppedLog({ node, start: change.start, end: run.now });
    const isCertain = versions.isCertain && hasKeptUp && isUndisturbed(run, change.start);
    // A follower may deny by old rules, but the leader of the only group never allows by them.
    const isRevoked = name !== `granted${n}` && isAcknowledged && !run.fleet.hasHadSeveralGroups;
    if (name !== 'forbidden' && !isCertain && !isRevoked) continue;
    run.count('permissions judged');
    if (name === `granted${n}` ? isDenied : isAllowed)
      run.fail(
        'history',
        `${node.name} ${isAllowed ? 'allows' : 'denies'} ${commands.map(shown)} to version ${n} of a user`,
      );
  }
}

/** What each node makes of the user, and of its last two passwords. */
async function viewsOfUser(run: Run, latest: number): Promise<string[]> {
  const views = new Set<string>();
  const { fleet } = run;
  const members = fleet.nodes.filter(({ isVoter, group }) => isVoter && isInCluster(fleet, group));
  for (const node of members) {
    const logins = [latest - 1, latest].map((n) => ['AUTH', 'ann', `pw${n}`]);
    const { value } = await run.ask(node, 'ACL', 'GETUSER', 'ann');
    views.add(`${await sendTo(run, node.address, logins)} ${value}`);
  }
  return [...views];
}

export const users: Feature = {
  name: 'users',
  chance: 0.25,
  fits: isAboveFirstLevel,
  run(run, random) {
    const admin = new Connection(run, random);
    const ann = new Connection(run, random, {
      greeting: () => [['AUTH', 'ann', 'lasting']],
      client: 'restricted user',
    });
    return repeat(run, random, 250, () => changeAndTry(run, random, admin, ann));
  },
  async check(run) {
    const { latest, isCertain } = run.state(newVersions);
    for (const key of TAGS.map((tag) => `{${tag}}forbidden`)) {
      if ((await finalRead(run, ['EXISTS', key])).value !== 0)
        run.fail('history', `a user has written ${key} without permission`);
    }
    for (const end = run.now + SPREAD; ; await run.sleep(500)) {
      const views = await viewsOfUser(run, latest);
      if (views.length === 1 && (!isCertain || views[0].startsWith('WRONGPASS,OK'))) return;
      if (run.now > end)
        return run.fail('divergence', `version ${latest} of a user is: ${views.join('; ')}`);
    }
  },
};
