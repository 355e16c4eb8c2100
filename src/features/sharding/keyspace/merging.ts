import type { DataCommand, LocalCommand } from '../../../commands/command.ts';
import { OK, type Reply } from '../../../resp/reply.ts';
import { listIn, textIn } from '../../../resp/reply-parts.ts';

/** One group's reply, and how many keys it had. */
export interface Part {
  readonly reply: Reply;
  readonly keys: number;
}

/** How the replies of all groups become one. */
export interface Policy {
  /** No slot may be covered twice. */
  readonly isExact: boolean;
  /** `random`: from 0 up to, but without, 1. */
  merge(parts: readonly Part[], random: number): Reply;
}

const ALL_SUCCEEDED: Policy = { isExact: false, merge: () => OK };
const SUM: Policy = {
  isExact: true,
  merge: (parts) => parts.reduce((sum, { reply }) => sum + Number(reply), 0),
};
const UNION: Policy = {
  isExact: false,
  merge: (parts) => [...new Set(parts.flatMap(({ reply }) => listIn(reply).map(textIn)))],
};
/** Each key of the cluster is equally likely. */
const ONE_AT_RANDOM: Policy = {
  isExact: false,
  merge(parts, random) {
    const found = parts.filter(({ reply }) => reply !== null);
    let left = random * found.reduce((sum, { keys }) => sum + keys, 0);
    for (const { reply, keys } of found) {
      left -= keys;
      if (left < 0) return reply;
    }
    return found[0]?.reply ?? null;
  },
};

/**
 * How a command about all keys goes to all groups, by the tips that it gives cluster clients. `scan`: to one
 * at a time. Null: it is no such command. Scripts and functions have such tips too, but groups share them.
 */
export function policyOf(command: DataCommand | LocalCommand): Policy | 'scan' | null {
  const { kind, tips, group } = command;
  if (kind === 'local' || tips === undefined || group === 'scripting') return null;
  if (command.isScan === true && tips.includes('request_policy:special')) return 'scan';
  if (!tips.includes('request_policy:all_shards')) return null;
  if (tips.includes('response_policy:all_succeeded')) return ALL_SUCCEEDED;
  if (tips.includes('response_policy:agg_sum')) return SUM;
  return tips.includes('nondeterministic_output') ? ONE_AT_RANDOM : UNION;
}
