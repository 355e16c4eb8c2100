import { FIFTH_LEVEL } from '../../base/feature-level.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import {
  areSameLimits,
  type DataLimits,
  DEFAULT_LEVEL_5_LIMITS,
  DEFAULT_LIMITS,
  DEFAULT_MODULE_LIMITS,
  HIGHEST_LIMITS,
} from '../../keyspace/limits.ts';
import { ErrorReply, OK } from '../../resp/reply.ts';
import { type DataCommand, dataCommand } from '../command.ts';
import { keepLimits } from '../cross-group/records.ts';

/** In `keyspace.programs`; absent while all limits have their defaults, as always at level 1. */
const KEY = 'limits:data';
const NAMES = Object.keys(DEFAULT_LIMITS) as readonly (keyof DataLimits)[];
const MALFORMED: ErrorReply = new ErrorReply('ERR malformed data limits');

/** The stored text that was parsed last, and its limits. */
let cachedText = '';
let cachedLimits: DataLimits = DEFAULT_LIMITS;

/** The limits in force. */
export function limitsOf({ programs }: Keyspace): DataLimits {
  const text = programs.size === 0 ? undefined : programs.peek(KEY);
  if (typeof text !== 'string') return DEFAULT_LIMITS;
  if (text !== cachedText) {
    cachedLimits = parseLimits(text) ?? DEFAULT_LIMITS;
    cachedText = text;
  }
  return cachedLimits;
}

/** `name=value,...`, as the log and snapshots hold limits. Values are capped. */
export function formatLimits(limits: DataLimits): string {
  // Earlier levels do not know these limits, and have their defaults.
  const later = { ...DEFAULT_MODULE_LIMITS, ...DEFAULT_LEVEL_5_LIMITS };
  const names = NAMES.filter((name) => !(name in later) || limits[name] !== DEFAULT_LIMITS[name]);
  return names.map((name) => `${name}=${Math.min(limits[name], HIGHEST_LIMITS[name])}`).join(',');
}

/** The limits among other settings. */
export function copyLimits(settings: DataLimits): DataLimits {
  const limits = { ...DEFAULT_LIMITS };
  for (const name of NAMES) limits[name] = settings[name];
  return limits;
}

function parseLimits(text: string): DataLimits | undefined {
  const limits = { ...DEFAULT_LIMITS };
  for (const pair of text.split(',')) {
    const [, given, value] = /^(\w+)=(-?\d{1,15}(?:\.\d+)?(?:e-\d+)?)$/.exec(pair) ?? [];
    const name = NAMES.find((known) => known === given);
    if (name === undefined) return undefined;
    limits[name] = Number(value);
  }
  return limits;
}

function setLimits({ programs }: Keyspace, limits: DataLimits): void {
  if (areSameLimits(limits, DEFAULT_LIMITS)) programs.delete(KEY, 0);
  else programs.set(KEY, formatLimits(limits), 0);
}

/** Runs `work` under earlier limits, as {@link formatLimits} wrote them. Empty means those in force. */
export function underLimits<T>(keyspace: Keyspace, text: string, work: () => T): T {
  const earlier = text === '' ? undefined : parseLimits(text);
  if (earlier === undefined) return work();
  const inForce = limitsOf(keyspace);
  setLimits(keyspace, earlier);
  const result = work();
  setLimits(keyspace, inForce);
  return result;
}

/** How a leader tells all nodes its configured limits. Exists from level 2 on. */
export const setDataLimits: DataCommand = dataCommand<DataLimits>({
  name: 'raft.data-limits',
  kind: 'write',
  arity: 2,
  flags: ['write'],
  group: 'raft',
  since: '0.2.0',
  summary: 'Sets the encoding thresholds and the maximum length of strings from now on.',
  complexity: 'O(1)',
  syntax: 'limits',
  effect: null,
  parse: (args) => parseLimits(args.string(1)) ?? MALFORMED,
  run({ keyspace }, limits) {
    if (keyspace.level >= FIFTH_LEVEL) keepLimits(keyspace, formatLimits(limitsOf(keyspace)));
    setLimits(keyspace, limits);
    return OK;
  },
});
