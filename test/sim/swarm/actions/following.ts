/** A group follows a server under load, and takes over from it. The source is a balsa or a Redis. */
import { FIFTH_LEVEL } from '../../../../src/base/feature-level.ts';
import type { Prng } from '../../../../src/base/prng.ts';
import { followState } from '../../../../src/commands/follow/state.ts';
import { feedValue, Mixer } from '../../../../src/keyspace/digest.ts';
import type { Keyspace } from '../../../../src/keyspace/keyspace.ts';
import { typeName } from '../../../../src/keyspace/value.ts';
import { commandSource } from '../clients/families.ts';
import { Connection } from '../connection.ts';
import { Follower } from '../copies/follower.ts';
import type { Feature } from '../feature.ts';
import type { Group, Node } from '../fleet.ts';
import { slotOf, TAGS } from '../keys.ts';
import { pick } from '../random.ts';
import type { Run } from '../run.ts';
import { isAboveFirstLevel, keepsAllKeys } from '../settings.ts';
import { insist } from '../shapes.ts';
import { awaitMoment } from './retry.ts';

/** Milliseconds after which all short TTLs of the source have passed. */
const QUIET = 600;

const newFollowers = (): Set<Group> => new Set();

/** Streams are left out: they hold the times of deliveries, which each side takes from its clock. */
function contentOf(keyspace: Keyspace, prefix: string): string {
  const lines: string[] = [];
  for (const db of keyspace.databases()) {
    db.forEach((key, value) => {
      if (!key.startsWith(prefix) || typeName(value) === 'stream') return;
      const mixer = new Mixer();
      mixer.reset();
      feedValue(mixer, value);
      lines.push(`${db.index}:${JSON.stringify(key)}=${mixer.lane(0)}`);
    });
  }
  return lines.sort().join(' ');
}

async function startSource(run: Run): Promise<Node> {
  const source = run.addNode({ 'raft.max-feature-level': '0', maxmemory: '0' }, 0);
  source.isForeign = true;
  source.boot();
  await insist(run, source, 'RAFT.CLUSTER', 'INIT');
  return source;
}

/** Returns how many rounds it has written. */
async function write(run: Run, random: Prng, node: Node, prefix: string, isOver: () => boolean) {
  const connection = new Connection(run, random, { node, client: 'random' });
  const draw = commandSource(random);
  let rounds = 0;
  while (!isOver()) {
    await connection.send([...draw(prefix), ['SELECT', '0']]);
    rounds += Number((await connection.call('INCR', `${prefix}rounds`)).error === '');
    await run.sleep(random.below(40));
  }
  connection.close();
  return rounds;
}

/** When another group is told to follow a balsa, that becomes the source of all groups. */
function follows(leader: Node | undefined, host: string): boolean {
  return Boolean(leader?.replica) && followState(leader.replica.keyspace)?.host === host;
}

async function cutOver(run: Run, group: Group, source: Node, prefix: string): Promise<void> {
  const { leader } = group;
  const tag = prefix.charAt(1);
  const era = run.keys.prefix(tag);
  if (!follows(leader, source.address.host)) return;
  const { value, start } = await run.ask(leader, 'REPLICAOF', 'NO', 'ONE');
  if (value !== 'OK' || leader.replica === null || source.replica === null) return;
  // Its clock may expire more than the source's; an import or a move may have taken the keys.
  const isUnsure = run.conditions.held(['wrong-clock', 'moving'], start);
  if (isUnsure || run.keys.prefix(tag) !== era || !group.serves(slotOf(tag))) return;
  const [copy, original] = [leader.replica, source.replica].map((r) =>
    contentOf(r.keyspace, prefix),
  );
  run.count('cut-overs compared');
  if (copy !== original)
    run.fail('history', `after the cut-over ${copy}; the source has ${original}`);
}

async function followRedis(run: Run, random: Prng, group: Group, tag: string): Promise<void> {
  const skips = random.chance(0.5) && group.leader?.replica?.keyspace.level >= FIFTH_LEVEL;
  const follower = new Follower(run, random, group, tag, skips);
  const { source } = follower;
  const { host } = source.address();
  run.tasks.spawn(() => source.work(random));
  const order = ['REPLICAOF', host, '6379', ...(skips ? ['SKIP-UNSUPPORTED'] : [])];
  const asked = group.leader && (await run.ask(group.leader, ...order));
  await run.hold(1000 + random.below(6000));
  source.rest();
  const { leader } = group;
  if (asked?.error !== '' || !follows(leader, host)) return;
  const { value, start } = await run.ask(leader, 'REPLICAOF', 'NO', 'ONE');
  if (/^OK($| incomplete)/.test(String(value))) follower.judgePromotion(start);
}

export const follow: Feature = {
  name: 'follow',
  chance: 0.25,
  maxSteps: 3,
  fits: (draft) => isAboveFirstLevel(draft) && keepsAllKeys(draft),
  prepare: Follower.prepare,
  async run(run, random) {
    const followers = run.state(newFollowers);
    const free = (): Group[] =>
      run.fleet.groups.filter(
        (one) => !followers.has(one) && TAGS.some((tag) => one.serves(slotOf(tag))),
      );
    const isInTime = await awaitMoment(run, () => free().length > 0);
    const group = pick(random, free());
    if (!isInTime || group === undefined) return false;
    const tag = pick(
      random,
      TAGS.filter((one) => group.serves(slotOf(one))),
    );
    followers.add(group);
    const start = run.now;
    if (random.chance(0.4)) {
      await followRedis(run, random, group, tag);
      followers.delete(group);
      return run.conditions.held(['following'], start);
    }
    const source = await startSource(run);
    const prefix = `{${tag}}${source.name}:`;
    const end = run.now + 1000 + random.below(6000);
    const writing = write(run, random, source, prefix, () => run.now > end || run.isCalming);
    await run.sleep(random.below(500));
    const asked =
      group.leader && (await run.ask(group.leader, 'REPLICAOF', source.address.host, '6379'));
    await writing;
    await run.sleep(QUIET);
    if (asked?.error === '' && random.chance(0.8)) await cutOver(run, group, source, prefix);
    followers.delete(group);
    return asked?.error === '';
  },
  async repair(run) {
    for (const { leader } of run.fleet.groups) {
      if (leader?.replica?.keyspace.isFollowing)
        await run.ask(leader, 'REPLICAOF', 'NO', 'ONE', 'FORCE');
    }
  },
};
