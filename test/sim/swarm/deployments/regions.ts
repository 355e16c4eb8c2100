/** Preferred zones, and readers with a bound on staleness. `placement-rule` homes rules in these zones. */
import type { Prng } from '../../../../src/base/prng.ts';
import { joinTo, repairMembers } from '../actions/members.ts';
import { repeat } from '../clients/pace.ts';
import { Connection } from '../connection.ts';
import { anyGroup } from '../faults/targets.ts';
import type { Feature } from '../feature.ts';
import type { Group, Node } from '../fleet.ts';
import { slotOf, TAGS } from '../keys.ts';
import { pick } from '../random.ts';
import type { Run } from '../run.ts';
import { keepsLastingKeys, levelOf } from '../settings.ts';

const ZONES = ['a', 'b', 'c'];
const PREFERENCE = 'raft.leader-zone';
/** Milliseconds. They cover the minute after a manual transfer, and the longest probation. */
const RETURN_LIMIT = 400_000;

/** Whether a voter could lead from the zone that it and its leader prefer, and none does. */
function isAway({ leader, nodes }: Group): boolean {
  if (leader === undefined) return true;
  const zone = leader.server.settings.raftLeaderZone;
  const isHome = ({ isVoter, server }: Node): boolean =>
    isVoter && server.settings.availabilityZone === zone && server.settings.raftLeaderZone === zone;
  return nodes.some(isHome) && !isHome(leader);
}

/** All groups prefer one zone at first, and each step changes that for one of them. */
export const leaderZone: Feature = {
  name: 'leader-zone',
  chance: 0.25,
  isBackground: true,
  fits: (draft) => levelOf(draft) > 3,
  prepare(run) {
    run.beforeStart.push(({ settings }) => {
      settings['availability-zone'] = ZONES[run.fleet.all.length % ZONES.length];
      settings[PREFERENCE] = ZONES[0];
    });
    run.logReaders.push((line) => {
      if (!line.includes('it is in the preferred zone')) return;
      run.conditions.mark('outage');
      run.count('returns to a preferred zone');
    });
  },
  async run(run, random) {
    const zone = pick(random, ZONES);
    for (const node of anyGroup(run, random)?.nodes ?? []) {
      node.settings[PREFERENCE] = zone;
      await run.ask(node, 'CONFIG', 'SET', PREFERENCE, zone);
    }
    await run.hold(8000);
  },
  async check(run) {
    const away = () => run.fleet.groups.find(isAway);
    if (!(await run.tasks.until(() => away() === undefined, RETURN_LIMIT, 500)))
      run.fail('recovery', `the leader of group ${away().name} stays outside its preferred zone`);
  },
};

/** A READONLY read must see its client's increments, and all that were acknowledged `bound` ms before. */
async function readWithin(run: Run, random: Prng, node: Node, tag: string, bound: number) {
  const acknowledged: { key: string; value: number; end: number }[] = [];
  const currentKey = () => `${run.keys.prefix(tag)}bounded-${node.name}`;
  const writer = new Connection(run, random);
  const reader = new Connection(run, random, {
    node,
    isStandalone: random.chance(0.5),
    needsNode: true,
    // The node of another cluster that has taken this address is no reader, and may refuse the command.
    greeting: () => (node.isForeign ? [] : [['READONLY']]),
    client: 'readonly',
  });
  const write = async () => {
    const key = currentKey();
    const { value, end, error } = await writer.call('INCR', key);
    if (error === '') acknowledged.push({ key, value: Number(value), end });
  };
  const read = async () => {
    const key = currentKey();
    // Another cluster that has taken the reader's address must stay empty.
    const own = random.chance(0.1) && !node.isForeign ? await reader.call('INCR', key) : undefined;
    const { value, start, error, place } = await reader.call('GET', key);
    if (error.startsWith('MASTERDOWN')) run.count('reads beyond the bound');
    if (error !== '' || node.isForeign || !run.keys.isCurrent(key)) return;
    run.count('bounded reads');
    if (own?.error === '' && own.place.connection === place.connection && Number(value) < own.value)
      run.fail('history', `${node.name} has ${value} in ${key} after its client's ${own.value}`);
    const due = acknowledged.findLast((one) => one.key === key && one.end < start - bound);
    if (due === undefined || Number(value) >= due.value) return;
    const age = Math.round(start - due.end);
    run.fail(
      'history',
      `${node.name} has ${value} in ${key}, ${age} ms after ${due.value} and beyond its bound of ${bound}`,
    );
  };
  await Promise.all([write, read].map((round) => repeat(run, random, 60, round)));
  writer.close();
  reader.close();
}

/** A reader joins a group. The other clients use it like any member. */
export const reader: Feature = {
  name: 'reader',
  chance: 0.3,
  maxSteps: 2,
  isBackground: true,
  fits: (draft) => levelOf(draft) > 3 && keepsLastingKeys(draft),
  repair: repairMembers,
  async run(run, random) {
    const tag = pick(random, TAGS);
    const group = run.fleet.holder(slotOf(tag));
    if (group === undefined) return false;
    const bound = pick(random, [300, 1000]);
    const node = run.addNode({ 'raft.reader': 'yes', 'raft.max-staleness': `${bound}` });
    node.boot();
    await run.tasks.until(() => node.isEmpty, 1000, 5);
    run.tasks.spawn(() => readWithin(run, random, node, tag, bound));
    return joinTo(run, node, group);
  },
};
