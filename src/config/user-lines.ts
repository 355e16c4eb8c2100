import { changedUser, missingRole, NO_SUCH_USER } from '../commands/acl/internal-users.ts';
import { SPACE } from '../commands/acl/selector.ts';
import { DEFAULT_USER } from '../commands/acl/stored-users.ts';
import { splitRules } from '../commands/acl/user.ts';
import { wholeTable } from '../commands/whole-table.ts';
import { isError } from '../resp/reply.ts';
import { configError, type Directive } from './directives.ts';

/** A quoted rule that is about no command, key or channel. */
const PERHAPS_PASSWORD = / '[^-+~%&].*':/;

/** Checks the `user` directives, and returns them as lines of a file of users. Throws `LaunchError`. */
export function userLines(directives: readonly Directive[], aclfile: string): string[] {
  if (directives.length === 0) return [];
  const table = wholeTable();
  const names = directives.map(({ words }) => words[1]);
  return directives.map((directive, i) => {
    const refusal = (reason: string): Error => configError(directive, reason);
    const [, name = '', ...words] = directive.words;
    if (aclfile !== '') throw refusal('users stand either here or in the file that aclfile names');
    if (!/^[^(]/.test(name) || SPACE.test(name)) throw refusal('a name without spaces must follow');
    if (names.indexOf(name) < i) throw refusal(`the user ${name} has an earlier line`);
    if (words.some((word) => /[\r\n]/.test(word) || (word[0] === '>' && SPACE.test(word)))) {
      throw refusal('a password with spaces must be given as its hash, behind #');
    }
    const rules = splitRules(words.join(' '));
    if (rules.some((rule) => rule[0] === '<'))
      throw refusal('a new user has no password to take away');
    // Any password is valid, and none may show in a message.
    const user = changedUser(
      undefined,
      rules.filter((rule) => rule[0] !== '>'),
      table,
    );
    if (isError(user)) throw refusal(user.text.slice('ERR '.length).replace(PERHAPS_PASSWORD, ':'));
    const missing = missingRole(user, (role) => role === DEFAULT_USER || names.includes(role));
    if (missing !== undefined) throw refusal(`role:${missing}: ${NO_SUCH_USER}`);
    return ['user', name, ...rules].join(' ');
  });
}
