/**
 * Releases before feature level 5 reject a rule that names RAFT.GATEWAY. So no entry may hold one before all
 * nodes have that level, or the members would differ in their users.
 */
import { type FeatureLevel, FIFTH_LEVEL } from '../../base/feature-level.ts';
import type { ErrorReply } from '../../resp/reply.ts';
import { LevelError } from '../command-table.ts';
import { raftGateway } from '../raft/gateway.ts';
import { filterRules } from './user.ts';

export function withoutLevel5Rules(rules: readonly string[]): readonly string[] {
  return filterRules(rules, (rule) => !/^[+-]raft\.gateway$/i.test(rule));
}

/** Returns why a cluster at that level cannot store the rules, or null. */
export function level5Refusal(rules: readonly string[], level: FeatureLevel): ErrorReply | null {
  if (level >= FIFTH_LEVEL || withoutLevel5Rules(rules).join(' ') === rules.join(' ')) return null;
  return new LevelError(raftGateway, level);
}
