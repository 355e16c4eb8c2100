import t from 'tap';
import { NEWEST_LEVEL } from '../../src/base/feature-level.ts';
import { ProgramMemo } from '../../src/commands/program-memo.ts';
import { Keyspace } from '../../src/keyspace/keyspace.ts';
import { Journal } from '../../src/keyspace/undo/journal.ts';
import { Runner } from './scripting/runner.ts';

function library(result: number): string {
  return `#!lua name=lib\nredis.register_function('f', function() return ${result} end)`;
}

t.test('it looks up once until the programs change, for each dataset', async (t) => {
  let lookUps = 0;
  const memo = new ProgramMemo(({ programs }, name) => {
    lookUps++;
    return programs.peek(name);
  });
  const [one, other] = [new Keyspace(), new Keyspace()];
  one.programs.set('k', 'one');
  other.programs.set('k', 'other');
  const both = (): unknown[] => [memo.get(one, 'k'), memo.get(other, 'k')];
  t.same([both(), both(), lookUps], [['one', 'other'], ['one', 'other'], 2]);
  one.programs.set('k', 'new');
  other.programs.delete('k');
  t.same(both(), ['new', undefined]);
  one.programs.clear();
  t.same(both(), [undefined, undefined]);
});

t.test('FCALL follows a library that is replaced, rolled back and deleted', async (t) => {
  const runner = new Runner(NEWEST_LEVEL);
  const call = (): unknown => runner.call('FCALL', 'f', '0');
  runner.call('FUNCTION', 'LOAD', library(1));
  const first = [call(), runner.steps];
  t.same([call(), runner.steps], first);
  const journal = new Journal(runner.keyspace);
  runner.call('FUNCTION', 'LOAD', 'REPLACE', library(2));
  t.equal(call(), 2);
  journal.rollBack();
  t.same([call(), runner.steps], first);
  runner.call('FUNCTION', 'DELETE', 'lib');
  t.match(JSON.stringify(call()), /Function not found/);
});
