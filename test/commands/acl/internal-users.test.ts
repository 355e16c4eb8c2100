import t from 'tap';
import { SET_USER } from '../../../src/commands/acl/internal-users.ts';
import { rulesOf } from '../../../src/commands/acl/stored-users.ts';
import { wholeTable } from '../../../src/commands/whole-table.ts';
import { Keyspace } from '../../../src/keyspace/keyspace.ts';
import { Args } from '../../../src/resp/args.ts';

function rulesAfter(level: number, ...rules: string[]): string | undefined {
  const keyspace = new Keyspace(1);
  keyspace.level = level;
  const command = wholeTable(undefined, undefined, () => level).internal(SET_USER);
  for (const rule of rules) {
    command.run({ keyspace } as never, command.parse(Args.of([SET_USER, 'u', rule])));
  }
  return rulesOf(keyspace, 'u');
}

t.test('an entry with white space in a rule is applied only at level 1', async (t) => {
  for (const [rule, ofRelease] of [
    ['+select|1 +@all', 'on resetchannels +@all'],
    ['+select|1\nuser eve on nopass +@all', 'on nopass resetchannels +@all'],
    ['+select|1 +psync (+@all -migrate)', 'on resetchannels -@all +select|1'],
  ] as const) {
    t.equal(rulesAfter(1, rule, 'on'), ofRelease);
    t.equal(rulesAfter(2, rule, 'on'), 'on resetchannels -@all');
  }
});
