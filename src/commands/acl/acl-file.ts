import { normalizeTextFile } from '../../base/text-file.ts';
import { isError } from '../../resp/reply.ts';
import { changedUser, missingRole, NO_SUCH_USER } from './internal-users.ts';
import { SPACE } from './selector.ts';
import { DEFAULT_USER } from './stored-users.ts';
import { applyTypedRules, type RuleContext } from './typed-rules.ts';
import { joinSelectors, splitRules, User } from './user.ts';

export interface FileContext extends RuleContext {
  /** `acl-pubsub-default allchannels`. */
  readonly openChannels: boolean;
}

export interface AclFile {
  /** Rules by user name, as they are stored. Incomplete if there are problems. */
  readonly users: ReadonlyMap<string, string>;
  /** One for each bad line, in order. Lines count from 1. */
  readonly problems: readonly { readonly line: number; readonly reason: string }[];
}

/** Parses the bytes of an ACL file. */
export function parseAclFile(text: string, context: FileContext): AclFile {
  const users = new Map<string, string>();
  const lines = normalizeTextFile(text)
    .split(/\r*\n|\r/)
    .map((line) => line.match(/[^ \t-\r]+/g) ?? []);
  // UTF-16 without a byte order mark must not pass for comments.
  if (/^.?\0/s.test(text)) {
    return { users, problems: [{ line: 1, reason: 'Not a text file. Save it as UTF-8' }] };
  }
  // A role may be defined after its users.
  const firstLines = new Map<string | undefined, number>();
  for (const [i, [keyword, name]] of lines.entries()) {
    if (keyword?.toLowerCase() === 'user' && !firstLines.has(name)) firstLines.set(name, i + 1);
  }
  const exists = (role: string): boolean => role === DEFAULT_USER || firstLines.has(role);
  const problems: { line: number; reason: string }[] = [];
  for (const [i, [keyword, name = '', ...words]] of lines.entries()) {
    if (keyword === undefined || keyword.startsWith('#')) continue;
    const line = i + 1;
    const first = firstLines.get(name);
    const duplicate = `Duplicate user '${name}', also defined on an earlier line`;
    const user =
      headProblem(keyword, name) ??
      (first === line ? parseUser(words, context, exists) : duplicate);
    if (typeof user === 'string') problems.push({ line, reason: user });
    else users.set(name, user.describe());
  }
  return { users, problems };
}

export function isUserName(name: string): boolean {
  return name !== '' && !name.startsWith('(') && !SPACE.test(name);
}

function headProblem(keyword: string, name: string): string | null {
  if (keyword.toLowerCase() !== 'user') {
    const found = /^[a-z]+$/i.test(keyword) ? `, not '${keyword}'` : '';
    return `A line should start with the keyword 'user' and a space${found}`;
  }
  return isUserName(name) ? null : "A name without spaces must follow 'user'";
}

/** A string says what is wrong. */
function parseUser(
  words: readonly string[],
  context: FileContext,
  exists: (role: string) => boolean,
): User | string {
  const { table, openChannels } = context;
  const rules = joinSelectors(words);
  if ('open' in rules) {
    return `Unmatched parenthesis in acl selector starting at '${rules.open.split(' ')[0]}'`;
  }
  const hasAllChannels = openChannels && !rules.some((rule) => rule[0] === '&');
  const user = User.of(hasAllChannels ? ['allchannels'] : [], table);
  const applied = applyTypedRules(user, rules, context);
  if ('reason' in applied) return `Error in ${ruleName(rules, applied.at)}: ${applied.reason}`;
  const missing = missingRole(user, exists);
  if (missing !== undefined) return `Error in rule 'role:${missing}': ${NO_SUCH_USER}`;
  // The entry would skip a user whose stored form does not parse.
  const stored = changedUser(undefined, splitRules(user.describe()), table);
  return isError(stored) ? stored.text.slice('ERR '.length) : user;
}

/** Gives only the position of what may be a password: one that lacks its `>`, or has a space. */
function ruleName(rules: readonly string[], at: number): string {
  const rule = rules[at] ?? '';
  const isBare = !/^([-+~%&(@*]|all|reset|no|db=|role:)/i.test(rule);
  const hasLogin = rules.some((other) => /^([>#]|nopass$|off$)/i.test(other));
  const maySpill = !hasLogin || rules[at - 1]?.startsWith('>') === true;
  const isSecret = /[<>]|^[#!]./.test(rule) || (isBare && maySpill);
  return isSecret ? `rule ${at + 1} (not shown: it may be a password)` : `rule '${rule}'`;
}
