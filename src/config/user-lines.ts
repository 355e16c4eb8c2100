import { isUserName, parseAclFile } from '../commands/acl/acl-file.ts';
import { SPACE } from '../commands/acl/selector.ts';
import { wholeTable } from '../commands/whole-table.ts';
import { configError, type Directive } from './directives.ts';

/** Checking needs no real hashes. */
const ANY_HASH = '0'.repeat(64);

function refuse(directive: Directive, reason: string): never {
  throw configError(directive, reason);
}

/**
 * Checks the `user` directives, and returns them as lines of an ACL file. `report` gets each bad
 * line; without it the first one throws `LaunchError`.
 */
export function userLines(
  directives: readonly Directive[],
  aclfile: string,
  report: (directive: Directive, reason: string) => void = refuse,
): string[] {
  if (directives.length === 0) return [];
  const reasons = directives.map((directive) => directiveProblem(directive, aclfile));
  const lines = directives.map(({ words }, i) =>
    reasons[i] === null ? ['user', ...words.slice(1)].join(' ') : '',
  );
  const context = { table: wholeTable(), hash: () => ANY_HASH, openChannels: false };
  const { problems } = parseAclFile(lines.join('\n'), context);
  for (const { line, reason } of problems) reasons[line - 1] = reason;
  for (const [i, directive] of directives.entries()) {
    const reason = reasons[i] ?? null;
    if (reason !== null) report(directive, reason);
  }
  return lines;
}

/** Quotes allow words that would fall apart in a line of an ACL file. */
function directiveProblem({ words }: Directive, aclfile: string): string | null {
  const [, name = '', ...rules] = words;
  if (aclfile !== '')
    return 'user lines and aclfile cannot be combined. Move the users to the file';
  if (!isUserName(name)) return "A name without spaces must follow 'user'";
  if (rules.some((rule) => /^[<!]/.test(rule))) return 'A new user has no password to remove';
  const spaced = rules.find((rule) => (/^\([^()]*\)$/.test(rule) ? /[\r\n]/ : SPACE).test(rule));
  if (spaced === undefined) return null;
  if (spaced[0] === '>') return 'Give a password with spaces as # and its SHA-256 hash';
  const isRuleList = /^[a-z]+ [^\r\n]*$/i.test(spaced);
  return isRuleList
    ? null
    : `Rule ${rules.indexOf(spaced) + 1} contains white space. Remove its quotes`;
}
