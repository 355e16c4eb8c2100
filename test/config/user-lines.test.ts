import t from 'tap';
import { launch } from '../../src/config/launch.ts';

t.test('user lines are kept as a file of users would have them', async (t) => {
  const text = 'user ann on >secret role:readers (+set ~a*)\nuser readers +@read ~*';
  const asked = launch(['redis.conf'], () => text);
  t.same(asked.kind === 'run' && asked.config.userLines, text.split('\n'));
});

t.test('a wrong user line ends the start, and its password is not shown', async (t) => {
  for (const [text, reason] of [
    ['user ann >secret +nonsense', /line 1.*nonsense/s],
    ['user ann\nuser ann >secret', /line 2.*earlier line/s],
    ['user ann >secret role:nobody', /role:nobody/],
    ['user ann ">secret +@all"', /hash/],
    ['user ann <secret', /no password/],
    ['user ann secret', /Syntax/],
    ['user ann ">secret', /quotes/],
    ['user', /name/],
    ['user ann >secret\naclfile users.acl', /aclfile/],
  ] as const) {
    const asked = launch(['redis.conf'], () => text);
    const said = asked.kind === 'fatal' ? asked.lines.join('\n') : '';
    t.match(said, reason);
    t.notMatch(said, /secret/);
  }
});
