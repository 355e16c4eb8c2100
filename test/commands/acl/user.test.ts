import t from 'tap';
import { parseAclFile } from '../../../src/commands/acl/acl-file.ts';
import { joinSelectors, splitRules, User } from '../../../src/commands/acl/user.ts';
import { wholeTable } from '../../../src/commands/whole-table.ts';
import { Args } from '../../../src/resp/args.ts';
import { isError } from '../../../src/resp/reply.ts';

const table = wholeTable();

/** `OK`, or what stands against the command. */
function asked(user: User, text: string): string {
  const args = Args.of(text.split(' '));
  const command = table.resolve(args);
  if (isError(command)) throw new Error(command.text);
  const denial = user.check(command, args);
  return denial === null ? 'OK' : `${denial.reason} ${denial.object}`;
}

function userOf(rules: string): User {
  return User.of(splitRules(rules), table);
}

t.test('rules allow commands, keys and channels', async (t) => {
  const user = userOf('on ~box:* %R~bag:* &news:* -@all +@read +set +mset +publish +select|1');
  t.equal(asked(user, 'GET box:1'), 'OK');
  t.equal(asked(user, 'GET bag:1'), 'OK');
  t.equal(asked(user, 'SET bag:1 x'), 'key bag:1');
  t.equal(asked(user, 'MSET box:1 x cup:1 y'), 'key cup:1');
  t.equal(asked(user, 'DEL box:1'), 'command del');
  t.equal(asked(user, 'PUBLISH news:1 x'), 'OK');
  t.equal(asked(user, 'PUBLISH olds x'), 'channel olds');
  t.equal(asked(user, 'SELECT 1'), 'OK');
  t.equal(asked(user, 'SELECT 2'), 'command select');
});

t.test('SET with GET reads the key, and without it does not', async (t) => {
  const user = userOf('%W~* +set');
  t.equal(asked(user, 'SET a x'), 'OK');
  t.equal(asked(user, 'SET a x GET'), 'key a');
});

t.test('SORT by other keys needs the right to read all keys', async (t) => {
  const limited = userOf('~list* +sort +sort_ro');
  t.equal(asked(limited, 'SORT list ALPHA'), 'OK');
  t.equal(asked(limited, 'SORT list BY nosort GET #'), 'OK');
  t.equal(asked(limited, 'SORT list BY secret:*'), 'key secret:*');
  t.equal(asked(limited, 'SORT_RO list GET secret:*'), 'key secret:*');
  t.equal(asked(userOf('%R~* +sort'), 'SORT list GET secret:*'), 'OK');
});

t.test('a selector allows what it allows on its own', async (t) => {
  const user = userOf('~a +get (~b +set)');
  t.equal(asked(user, 'GET a'), 'OK');
  t.equal(asked(user, 'SET b x'), 'OK');
  t.equal(asked(user, 'SET a x'), 'key a');
  t.equal(asked(user, 'GET b'), 'key b');
});

t.test('letters whose last byte looks like a blank stay whole', async (t) => {
  const [name, other] = ['voilà', 'Ååà'].map((text) => Buffer.from(text).toString('latin1'));
  const rules = `on resetchannels &${name} -@all role:${other}`;
  t.equal(userOf(rules).describe(), rules);
  const users = {
    openChannels: false,
    hash: (password: string) => Buffer.from(password).toString('hex'),
  };
  const hash = 'a'.repeat(64);
  const lines = [`user ${other}`, ` user ann ${rules}`, '  # a comment', ' ', `user x #${hash}  `];
  t.same([...parseAclFile(lines.join('\r\n'), { ...users, table }).users].flat(), [
    ...[other, 'off resetchannels -@all', 'ann', rules],
    ...['x', `off #${hash} resetchannels -@all`],
  ]);
});

t.test('a description makes the same user', async (t) => {
  const hash = 'a'.repeat(64);
  for (const rules of [
    'on nopass ~* &* +@all',
    `off skip-sanitize-payload #${hash} %R~a %W~b ~c resetchannels &x -@all +@read -get +client|id`,
    'on ~a resetchannels -@all +get (%R~b resetchannels -@all +set) (~* &* +@all -keys)',
  ]) {
    t.equal(userOf(rules).describe(), rules);
    t.equal(userOf(userOf(rules).describe()).describe(), rules);
  }
  t.ok(userOf('~* &* +@all').isUnlimited);
  t.notOk(userOf('~* &* +@all -keys').isUnlimited);
  t.notOk(userOf('~* +@all').isUnlimited);
});

t.test('rules that would read otherwise in a file are refused', async (t) => {
  t.equal(new User().apply('(~a)b +get)', table), 'Syntax error');
  t.equal(new User().apply('~\xd0\xa0*', table), null, 'a letter of two bytes is no space');
});

t.test('a selector may come as several arguments', async (t) => {
  t.same(joinSelectors(['on', '(+get', '~x)', '~y']), ['on', '(+get ~x)', '~y']);
  t.same(joinSelectors(['(+get', '~x']), { open: '(+get ~x' });
});

t.test('roles are kept by name, and lend their selectors', async (t) => {
  const user = userOf('on ~a -@all +get role:one Role:two norole:one');
  t.same([...user.roles], ['two']);
  t.match(user.describe(), / role:two$/);
  t.equal(user.apply('norole:one', table), 'The user does not have this role');
  t.equal(user.apply('role:', table), 'Syntax error');
  t.equal(asked(user, 'SET b x'), 'command set');
  user.lend([userOf('~b -@all +set (~c +del)')]);
  t.equal(asked(user, 'SET b x'), 'OK');
  t.equal(asked(user, 'DEL c'), 'OK');
  t.equal(asked(user, 'SET a x'), 'key a');
  t.notOk(user.isUnlimited);
  user.lend([userOf('~* &* +@all')]);
  t.ok(user.isUnlimited);
  t.same([...userOf('role:x reset').roles, ...userOf('role:x resetroles').roles], []);
});
