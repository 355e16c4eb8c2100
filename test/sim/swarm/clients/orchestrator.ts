/** docs/sharding-reference.md, "External sharding": an orchestrator moves one slot, key by key. */
import { FOURTH_LEVEL } from '../../../../src/base/feature-level.ts';
import type { Prng } from '../../../../src/base/prng.ts';
import { SLOTS } from '../../../../src/slots/key-slot.ts';
import { without } from '../../../../src/slots/ranges.ts';
import { Connection, type Result, type Words } from '../connection.ts';
import type { Draft, Feature, Setting } from '../feature.ts';
import type { Group } from '../fleet.ts';
import { slotOf } from '../keys.ts';
import { pick } from '../random.ts';
import type { Run } from '../run.ts';
import { hasStandalonePort, keepsLastingKeys, levelOf } from '../settings.ts';
import { newHistory, pipelines } from './counters.ts';
import { repeat } from './pace.ts';

const TAG = 'm';
const SLOT = slotOf(TAG);
const KEYS: readonly string[] = [0, 1, 2, 3].map((i) => `{${TAG}}0:${i}counter`);
const [STABLE, IMPORTING, MIGRATING] = [1, 2, 3];

/** The other features need groups that talk to each other, or change what the orchestrator's map says. */
const COMPATIBLE: ReadonlySet<string> = new Set([
  ...['external-sharding', 'pipelines', 'readers', 'transactions', 'watchers', 'locks', 'queues'],
  ...['sorted-queues', 'stream-queues', 'stall'],
  ...['modelled', 'local', 'flood', 'replicas', 'sentinel', 'transfer', 'snapshot'],
  ...[
    'config-set',
    'upgrade',
    'raise-level',
    'graceful-restart',
    'crash',
    'absence',
    'power-cut',
    'relay',
  ],
  ...[
    'pause',
    'busy',
    'partition',
    'cut',
    'lag',
    'reset',
    'slow-links',
    'slow-disk',
    'clock-step',
    'quiet',
  ],
]);

export const isExternal = ({ settings }: Pick<Draft, 'settings'>): boolean =>
  'raft.external-sharding' in settings;

export function suitsSharding({ name }: Feature, draft: Pick<Draft, 'settings'>): boolean {
  return !isExternal(draft) || COMPATIBLE.has(name);
}

export const EXTERNAL_SETTING: Setting = {
  chance(draft) {
    const { groups, peers, gap } = draft.shape;
    // No group hosts a witness for another. Runs with commands across groups are left as they are.
    const fits =
      groups.length > 1 && !groups.includes(2) && !peers && !gap && !hasStandalonePort(draft);
    return Number(
      fits && draft.features.includes('external-sharding') && !('port' in draft.settings),
    );
  },
  draw: () => ({
    'raft.external-sharding': 'yes',
    'raft.sharding': 'yes',
    'raft.slot-config': '',
    'raft.follower-proxy': 'no',
  }),
};

/** Repeats a command at the group's leader until it succeeds. */
async function tell(run: Run, group: Group, ...words: Words): Promise<unknown> {
  for (; ; await run.sleep(100)) {
    const result = group.leader && (await run.ask(group.leader, ...words));
    if (result?.error === '') return result.value;
  }
}

/** The words that give each group an even share, and {@link SLOT} to those that have a type for it. */
function mapOf(
  { fleet: { groups } }: Run,
  types: ReadonlyMap<Group, number>,
  session: number,
): string[] {
  const bound = (n: number): number => Math.round((n * SLOTS) / groups.length);
  const described = groups.flatMap((group, i) => {
    const share = without(
      [{ first: bound(i), last: bound(i + 1) - 1 }],
      [{ first: SLOT, last: SLOT }],
    );
    const ranges = share.map(({ first, last }) => [first, last, STABLE, 0]);
    if (types.has(group)) ranges.push([SLOT, SLOT, types.get(group), session]);
    const nodes = group.voters.map(({ id, host }) => [
      group.id + id.toString(16).padStart(8, '0'),
      `${host}:6379`,
    ]);
    return [group.id, ranges.length, nodes.length, ...ranges.flat(), ...nodes.flat()];
  });
  return ['RAFT.SHARDGROUP', 'REPLACE', groups.length, ...described].map(String);
}

export async function publishFirstMap(run: Run): Promise<void> {
  const { groups } = run.fleet;
  await run.sleep(100);
  for (const group of groups)
    await tell(run, group, ...mapOf(run, new Map([[groups[0], STABLE]]), 0));
}

async function moveSlot(run: Run, random: Prng, source: Group, session: number): Promise<void> {
  const others = run.fleet.groups.filter((group) => group !== source);
  const target = pick(random, others);
  const open = mapOf(
    run,
    new Map([
      [source, MIGRATING],
      [target, IMPORTING],
    ]),
    session,
  );
  for (const group of [target, source]) await tell(run, group, ...open);
  const { requirepass } = run.scenario.settings;
  const migrate = [
    'MIGRATE',
    '',
    '',
    '',
    '',
    '',
    ...(requirepass ? ['AUTH2', 'default', requirepass] : []),
  ];
  let cursor = '0';
  do {
    const [next, found] = await tell(run, source, 'RAFT.SCAN', cursor, `${SLOT}`);
    for (const [key] of found) {
      await run.rest(random.below(400));
      await tell(run, source, ...migrate, 'KEYS', key);
    }
    cursor = next;
  } while (cursor !== '0');
  const closed = mapOf(run, new Map([[target, STABLE]]), 0);
  for (const group of new Set([source, target, ...others])) await tell(run, group, ...closed);
  run.count('slots moved key by key');
}

/**
 * Below level 4, a repeated import replaces its key again, and the rules of released levels cannot change.
 * There a client may write to the target only after the source has sent it there.
 */
async function mayWriteAtTarget(run: Run, random: Prng, key: string): Promise<boolean> {
  if (levelOf(run.scenario) >= FOURTH_LEVEL) return true;
  const source = run.fleet.holder(SLOT)?.leader;
  if (source === undefined) return false;
  const connection = new Connection(run, random, { node: source, client: 'migrating slot' });
  const { error } = await connection.call('EXISTS', key);
  connection.close();
  return error.startsWith('ASK ');
}

/** Asks any group, as a client does that has an outdated map or has been redirected by ASK. */
async function useCounter(run: Run, random: Prng): Promise<void> {
  const node = pick(random, run.fleet.groups).leader;
  if (node === undefined) return;
  const [history, key, name] = [
    run.state(newHistory),
    pick(random, KEYS),
    pick(random, ['INCR', 'GET']),
  ];
  const connection = new Connection(run, random, { node, client: 'migrating slot' });
  const isAsking =
    random.chance(0.7) && (name === 'GET' || (await mayWriteAtTarget(run, random, key)));
  const results = await connection.send([...(isAsking ? [['ASKING']] : []), [name, key]]);
  connection.close();
  const kind = name === 'INCR' ? 'incr' : 'get-counter';
  history.record(run, ++history.clients, { kind, key }, results.at(-1) as Result);
}

export const externalSharding: Feature = {
  name: 'external-sharding',
  // Few scenarios fit it.
  chance: 1,
  fits: (draft) =>
    isExternal(draft) && 'raft.sharding' in draft.settings && keepsLastingKeys(draft),
  async run(run, random) {
    const client = repeat(run, random, 20, () => useCounter(run, random));
    for (let session = 1; !run.isCalming; session++) {
      await run.sleep(100 + random.below(500));
      await run.awaitActivity();
      await moveSlot(run, random, run.fleet.holder(SLOT), session);
    }
    await client;
  },
  check: (run) => pipelines.check(run),
};
