import t from 'tap';
import { dropRoles, dropUser, keepUser, rulesOf } from '../../../src/commands/acl/stored-users.ts';
import { User } from '../../../src/commands/acl/user.ts';
import { CommandTable } from '../../../src/commands/command-table.ts';
import { dataCommands } from '../../../src/commands/data-commands.ts';
import { Keyspace } from '../../../src/keyspace/keyspace.ts';
import { Journal } from '../../../src/keyspace/undo/journal.ts';

const table = new CommandTable(dataCommands);

function set(keyspace: Keyspace, name: string, ...rules: string[]): void {
  keepUser(keyspace, name, User.of(rules, table));
}

function remove(keyspace: Keyspace, name: string): void {
  dropUser(keyspace, name);
  dropRoles(keyspace, new Set([name]), table);
}

t.test(
  'deleting a user reads only the changed users and those who have it as a role',
  async (t) => {
    const keyspace = new Keyspace(1);
    for (let i = 0; i < 500; i++) set(keyspace, `u${i}`, 'on');
    remove(keyspace, 'u0');
    set(keyspace, 'ann', 'role:u1', 'role:u2');
    const reads = t.capture(keyspace.programs, 'peek', keyspace.programs.peek);
    remove(keyspace, 'u1');
    t.ok(reads.calls.length < 20, `${reads.calls.length} reads`);
    t.same(rulesOf(keyspace, 'ann')?.match(/role:\w+/g), ['role:u2']);
  },
);

t.test('a role that a rollback has given back is still taken with its user', async (t) => {
  const keyspace = new Keyspace(1);
  for (const name of ['a', 'b', 'role']) set(keyspace, name, 'on');
  set(keyspace, 'ann', 'role:role');
  remove(keyspace, 'a');
  const journal = new Journal(keyspace);
  set(keyspace, 'ann', 'on');
  remove(keyspace, 'b');
  journal.rollBack();
  t.match(rulesOf(keyspace, 'ann'), /role:/);
  remove(keyspace, 'role');
  t.notMatch(rulesOf(keyspace, 'ann'), /role:/);
});
