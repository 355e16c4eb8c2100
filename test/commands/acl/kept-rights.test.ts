import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { keepRights } from '../../../src/commands/acl/kept-rights.ts';
import { findUser, keepUser, rulesOf } from '../../../src/commands/acl/stored-users.ts';
import { User } from '../../../src/commands/acl/user.ts';
import { wholeTable } from '../../../src/commands/whole-table.ts';
import { Keyspace } from '../../../src/keyspace/keyspace.ts';
import { Args } from '../../../src/resp/args.ts';
import { pick } from '../../search/model.ts';
import { SEED } from '../../support/seed.ts';

const table = wholeTable();
const RELEASED = table
  .list()
  .filter(({ level = 1 }) => level <= 4)
  .flatMap((command) => (command.kind === 'container' ? command.subcommands : [command]));
const NAMES = `@read @write @slow @fast @search @json @bloom @blocking @admin @all ft.info ft.info|i
  ft.cursor ft.cursor|del json.debug wait`.split(/\s+/);

function atLevel4(rules: readonly string[]): Keyspace {
  const keyspace = new Keyspace(1);
  keyspace.level = 4;
  keepUser(keyspace, 'u', User.of(rules, table));
  return keyspace;
}

function upgrade(keyspace: Keyspace): void {
  keyspace.raiseLevel(5);
  keepRights(keyspace, 4, table);
}

function allowed(keyspace: Keyspace): string[] {
  const user = findUser(keyspace, 'u', table);
  return ['i', 'j'].flatMap((first) =>
    RELEASED.filter(
      (command) => user.check(command, Args.of([command.name, first]))?.reason !== 'command',
    ).map(({ name }) => `${name} ${first}`),
  );
}

t.test('random users may run the same commands after the rise to level 5', async (t) => {
  const random = new Prng(SEED, 1);
  const some = () =>
    Array.from({ length: random.below(6) }, () => pick(random, ['+', '-']) + pick(random, NAMES));
  for (let i = 0; i < 100; i++) {
    const rules = [...some(), ...(random.chance(0.3) ? [`(${some().join(' ')})`] : [])];
    const keyspace = atLevel4(rules);
    const before = allowed(keyspace);
    upgrade(keyspace);
    t.same(allowed(keyspace), before, rules.join(' '));
  }
});

t.test('only users whose rights would change get rules', async (t) => {
  for (const [rules, added] of [
    ['+@all -@dangerous', ''],
    ['+@read +@write +@search', ''],
    ['+@all -@blocking', ' +wait +waitaof'],
  ]) {
    const keyspace = atLevel4(rules.split(' '));
    const before = rulesOf(keyspace, 'u');
    upgrade(keyspace);
    t.equal(rulesOf(keyspace, 'u'), before + added);
  }
});
