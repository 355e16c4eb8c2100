import t from 'tap';
import { type AclFile, parseAclFile } from '../../../src/commands/acl/acl-file.ts';
import { wholeTable } from '../../../src/commands/whole-table.ts';
import { hashOfPassword } from '../../../src/world/proof.ts';

const context = { table: wholeTable(), hash: hashOfPassword, openChannels: false };
const parse = (text: string): AclFile => parseAclFile(text, context);

t.test('rules may name what only Redis or Valkey has', async (t) => {
  for (const rules of [
    '-@all +psync +replconf +ping',
    // ACL SAVE of Redis 7.0, for +@all -@dangerous +info.
    '+@all -@admin -restore -swapdb -restore-asking -sort_ro -flushdb -flushall -migrate -keys -sort',
    '+@all -host: -post -stralgo -module|load -cluster|setslot -commandlog|get +replicaof|no',
    '-@all +@json +@array +ft.search +vadd +sentinel|simulate-failure',
  ]) {
    const { users, problems } = parse(`user u off sanitize-payload resetchannels alldbs ${rules}`);
    t.same([users.get('u'), problems], [`off resetchannels ${rules}`, []]);
  }
  t.same(parse('user u (alldbs +get)'), parse('user u (+get)'));
});

t.test('every bad line is reported with its word, but never a password', async (t) => {
  const cases = [
    ['user a on >secret +@reed', /'\+@reed': Unknown command/],
    ['user b on >secret allkyes', /'allkyes': Syntax/],
    ['user c db=0,1', /'db=0,1'.*databases/],
    ['user d (+get resetdbs)', /resetdbs.*databases/],
    ['user e on secret', /rule 2 /],
    ['user f >my secret', /rule 2 /],
    ['user g (+get >secret', /Unmatched/],
    ['user h -commandlog|gte', /gte/],
    ['user i role:nobody', /role:nobody/],
    ['user default off %RW~* ~a', /'~a'/],
    ['user a', /Duplicate user 'a'/],
    ['usr j', /'usr'/],
    ['user', /name/],
  ] as const;
  const { problems } = parse(cases.map(([line]) => line).join('\n'));
  for (const [i, [, reason]] of cases.entries()) t.match(problems[i], { line: i + 1, reason });
  t.notMatch(JSON.stringify(problems), /secret/);
});

t.test('line ends, tabs and a byte order mark make no difference', async (t) => {
  for (const end of ['\n', '\r\n', '\r']) {
    const text = ['\xef\xbb\xbf# users', 'user\tdefault  off ', ''].join(end);
    t.same([...parse(text).users], [['default', 'off resetchannels -@all']]);
  }
});
