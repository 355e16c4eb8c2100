import type { Address } from '../../../src/world/world.ts';

/** What a Redis Sentinel sends to make a server the replica of `primary`, or with null to promote it. */
export function sentinelTransaction(primary: Address | null): string[][] {
  return [
    ['MULTI'],
    primary === null ? ['SLAVEOF', 'NO', 'ONE'] : ['SLAVEOF', primary.host, `${primary.port}`],
    ['CONFIG', 'REWRITE'],
    ['CLIENT', 'KILL', 'TYPE', 'normal'],
    ['CLIENT', 'KILL', 'TYPE', 'pubsub'],
    ['EXEC'],
  ];
}
