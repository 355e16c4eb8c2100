/** Clients notice a turn of the event loop that takes this many milliseconds. */
export const LONG_TURN_MS = 20;

/** Why a turn was long. These are labels of metrics, so they never change. */
export const DELAY_CAUSES = [
  'command',
  'clients',
  'connections',
  'replication',
  'apply',
  'snapshot',
  'expiry',
  'eviction',
  'indexing',
  'slot-move',
  'gc',
  'disk',
  'cpu',
  'blocked',
  'other',
] as const;

export type DelayCause = (typeof DELAY_CAUSES)[number];
