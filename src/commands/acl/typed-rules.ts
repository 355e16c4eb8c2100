import type { CommandLookup } from '../command.ts';
import { SYNTAX } from './selector.ts';
import { filterRules, type User } from './user.ts';

/** Users are stored as text, where white space would begin another rule. */
export const SPACED_RULE: RegExp = /^[+-].*[ \t-\r\0]|^\(.*[\t-\r\0]/s;
const DATABASE_RULE = /^(\((.* )?)?(db=|resetdbs\b)/i;
const NO_DATABASE_RULES =
  'balsa cannot restrict a user to databases. Use alldbs, and key patterns to separate users';

export interface RuleContext {
  readonly table: CommandLookup;
  /** SHA-256 in hexadecimal digits. */
  hash(password: string): string;
}

export interface RuleProblem {
  /** The position of the rule among those given. */
  readonly at: number;
  readonly reason: string;
}

/**
 * Applies rules as an operator writes them. Returns them in the form for the log, which holds no
 * password, or the first problem.
 */
export function applyTypedRules(
  user: User,
  typed: readonly string[],
  { table, hash }: RuleContext,
): readonly string[] | RuleProblem {
  const applied: string[] = [];
  for (const [at, given] of typed.entries()) {
    if (SPACED_RULE.test(given)) return { at, reason: SYNTAX };
    if (DATABASE_RULE.test(given)) return { at, reason: NO_DATABASE_RULES };
    const [kept] = filterRules([given], (part) => part !== '' && part.toLowerCase() !== 'alldbs');
    if (kept === undefined) continue;
    const rule = /^[<>]/.test(kept) ? (kept[0] === '>' ? '#' : '!') + hash(kept.slice(1)) : kept;
    const reason = user.apply(rule, table);
    if (reason !== null) return { at, reason };
    applied.push(rule);
  }
  return applied;
}
