import { LEAST_LIMIT } from '../disks/bound/log-size.ts';
import type { Draft, Setting } from './feature.ts';
import { between, pick } from './random.ts';

const PASSWORD = 'secret';

export function levelOf({ settings }: Pick<Draft, 'settings'>): number {
  return Number(settings['raft.max-feature-level'] ?? Number.POSITIVE_INFINITY);
}

/** Sharding, witnesses, imports and following need level 2. */
export function isAboveFirstLevel(draft: Pick<Draft, 'settings'>): boolean {
  return levelOf(draft) > 1;
}

function policyOf({ settings }: Pick<Draft, 'settings'>): string {
  return settings['maxmemory-policy'] ?? 'noeviction';
}

/** For clients whose keys have no TTL. */
export function keepsLastingKeys(draft: Pick<Draft, 'settings'>): boolean {
  return !policyOf(draft).startsWith('allkeys');
}

export function keepsAllKeys(draft: Pick<Draft, 'settings'>): boolean {
  return policyOf(draft) === 'noeviction';
}

/** It is 0 where only gateways have one. */
export function hasStandalonePort({ settings }: Pick<Draft, 'settings'>): boolean {
  return settings['raft.standalone-port'] !== undefined;
}

const floods = ({ features }: Draft): boolean =>
  features.some((name) => name === 'flood' || name.startsWith('minority-'));

export const SETTINGS: readonly Setting[] = [
  {
    chance: 1,
    draw(random, { features }) {
      const proxies = random.chance(features.includes('aim-at-write') ? 0.85 : 0.6);
      return { 'raft.follower-proxy': proxies ? 'yes' : 'no' };
    },
  },
  { chance: 0.5, draw: () => ({ 'raft.follower-reads': 'yes' }) },
  {
    chance: ({ features }) => (features.includes('subscribers') ? 0.7 : 0),
    draw: () => ({ 'notify-keyspace-events': 'K$' }),
  },
  {
    chance: ({ features }) => (features.includes('aim-at-transfer') ? 0.4 : 0.15),
    draw: () => ({ 'raft.quorum-reads': 'lease' }),
  },
  { chance: 0.15, draw: () => ({ 'raft.election-hold': '0' }) },
  {
    // With these, a node gives a call up while its client is still waiting.
    chance: ({ features }) => (features.includes('aim-at-batch') ? 0.7 : 0),
    draw: () => ({ 'raft.election-hold': '3000', 'raft.proxy-response-timeout': '4000' }),
  },
  {
    chance: 0.2,
    draw: (random) => ({
      requirepass: PASSWORD,
      [pick(random, ['raft.cluster-password', 'masterauth'])]: PASSWORD,
    }),
  },
  {
    chance: (draft) => (floods(draft) ? 0.3 : 0.05),
    draw: (random) => ({
      maxmemory: pick(random, ['600kb', '2mb', '8mb']),
      'maxmemory-policy': pick(random, [
        ...Array(4).fill('noeviction'),
        'volatile-lru',
        'volatile-lrm',
        'allkeys-lru',
        'allkeys-lrm',
      ]),
    }),
  },
  {
    // A smaller limit than this only starts snapshots; this one also holds writers.
    chance: (draft) => (floods(draft) ? 0.9 : 0),
    draw: () => ({ 'raft.log-max-file-size': String(LEAST_LIMIT) }),
  },
  {
    chance: (draft) => (floods(draft) ? 0 : 0.4),
    draw: (random) => ({
      'raft.log-max-file-size': pick(random, ['1500', '6000', '20000', '100000']),
      'raft.snapshot-req-max-size': pick(random, ['100', '65536', '65536']),
      'raft.snapshot-req-max-count': String(between(random, 1, 4)),
    }),
  },
  { chance: 0.2, draw: () => ({ 'stop-writes-on-bgsave-error': 'no' }) },
  { chance: 0.1, draw: () => ({ 'raft.snapshot-delay': '1' }) },
  {
    chance: (draft) => (floods(draft) ? 0 : 0.3),
    draw: (random) => ({
      'raft.append-req-max-count': String(between(random, 1, 4)),
      'raft.append-req-max-size': pick(random, ['300', '2mb']),
      'raft.log-max-cache-size': pick(random, ['2000', '64mb']),
    }),
  },
  {
    chance: ({ features }) =>
      features.includes('gateways') ? 0 : features.includes('aim-at-batch') ? 0.05 : 0.2,
    draw: (random, { shape }) => {
      const isPlain = shape.groups.length === 1 && shape.witness !== true;
      return { 'raft.max-feature-level': isPlain && random.chance(0.6) ? '1' : '2' };
    },
  },
  {
    // These volumes are a twentieth of the least size in the manual, and an append must fit their reserve.
    chance: ({ features }) => (features.includes('small-volumes') ? 1 : 0),
    draw: () => ({ 'raft.append-req-max-size': '100000' }),
  },
  {
    chance: ({ features }) =>
      features.some((name) =>
        /^(standalone-|cross-|aim-at-(transaction|batch)$|commit-storm$|standby$|archive$|gateways$)/.test(
          name,
        ),
      )
        ? 1
        : 0.2,
    draw(random, { features }) {
      // Gateways can stand in for the port, except for copies and the console.
      const needsPort = features.some((name) => /^(standby|archive|key-browser)$/.test(name));
      const isLeftOut = features.includes('gateways') && !needsPort && random.chance(0.5);
      return { 'raft.standalone-port': isLeftOut ? '0' : pick(random, ['6379', '6400', '6400']) };
    },
  },
  {
    chance: ({ features }) => (features.includes('key-browser') ? 1 : 0),
    draw: () => ({ 'http-port': '8080' }),
  },
  {
    // With it, the machines of workers may die silently.
    chance: ({ features }) => (features.some((name) => name.endsWith('queues')) ? 0.5 : 0),
    draw: () => ({ 'tcp-keepalive': '1' }),
  },
];
