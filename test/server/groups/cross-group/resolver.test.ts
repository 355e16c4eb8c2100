import t from 'tap';
import { keepChanges } from '../../../../src/commands/cross-group/records.ts';
import { wholeTable } from '../../../../src/commands/whole-table.ts';
import { Resolver } from '../../../../src/server/groups/cross-group/resolver.ts';
import { Harness } from '../../../commands/harness.ts';

/** The leader of group b, which has committed a transaction with these writers. Group c has left. */
function leaderWith(writers: string[], changes: Record<string, string> = {}) {
  const { keyspace } = new Harness(wholeTable());
  keyspace.crossGroup.ledger.commit({ id: 't', writers, time: 0 });
  for (const [group, text] of Object.entries(changes)) keepChanges(keyspace, 't', group, text);
  let [now, look] = [0, undefined];
  const host = {
    settings: { raftElectionTimeout: 100, raftProxyResponseTimeout: 1000 },
    events: { memberTick: { add: (listener) => (look = listener) } },
    now: () => now,
  };
  const group = (id) => ({ status: id === 'c' ? 'forgotten' : 'active' });
  const store = { leader: {}, lastView: { state: { self: 'b' }, group } };
  const calls: string[] = [];
  const shown = ({ kind, group, changes = '' }) => `${kind} ${group} ${changes}`.trim();
  const run = (flow) => calls.push(...flow.next().value.map(shown));
  new Resolver(host, store, { run });
  /** Returns the first calls of the recoveries that begin at this time. */
  return (time: number): string[] => {
    now = time;
    look({ keyspace });
    return calls.splice(0);
  };
}

t.test('a decision that is left over goes to the writers that are still there', async (t) => {
  const callsAt = leaderWith(['a', 'c', 'd']);
  t.same([callsAt(0), callsAt(999)], [[], []]);
  t.same(callsAt(1000), ['commit a', 'commit d']);
  t.same(callsAt(5000), [], 'one recovery at a time');
});

t.test('each writer gets the changes that the transaction has made to its lent keys', async (t) => {
  const callsAt = leaderWith(['a', 'd'], { a: 'of-a', d: 'of-d' });
  t.same([callsAt(0), callsAt(1000)], [[], ['commit a of-a', 'commit d of-d']]);
});

t.test('it is forgotten at once only if no other writer is left', async (t) => {
  const callsAt = leaderWith(['b', 'c']);
  t.same([callsAt(0), callsAt(1000)], [[], ['forget b']]);
});
