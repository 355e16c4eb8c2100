import t from 'tap';
import { OUTCOME } from '../../../src/commands/cross-group/format.ts';
import { keepChanges } from '../../../src/commands/cross-group/records.ts';
import { wholeTable } from '../../../src/commands/whole-table.ts';
import { Harness } from '../harness.ts';

/** A home that has committed transaction t, which has changed keys that groups a and c had lent. */
function home(): Harness {
  const node = new Harness(wholeTable());
  const decision = { id: 't', writers: ['a', 'c'], time: 5, times: { a: 7 } };
  node.keyspace.crossGroup.ledger.commit(decision);
  for (const group of decision.writers) keepChanges(node.keyspace, 't', group, `of-${group}`);
  return node;
}

t.test('a writer that asks learns all that the commit would have told it', async (t) => {
  const answer = ['ok', '{"times":{"a":7}}', [], 'a', 'of-a', 'c', 'of-c'];
  t.same(home().call(OUTCOME, 'inquire', 't'), answer);
});

t.test('a transaction without a decision is denied', async (t) => {
  const node = home();
  node.call(OUTCOME, 'forget', 't');
  for (const id of ['t', 'other']) t.same(node.call(OUTCOME, 'inquire', id), ['fenced', '', []]);
});
