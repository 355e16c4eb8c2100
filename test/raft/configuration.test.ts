import t from 'tap';
import { asNodeId } from '../../src/base/ids.ts';
import {
  changesVoters,
  dataMembers,
  dataVoterIds,
  electableMembers,
  findMember,
  hasJoined,
  isVoter,
  removedBy,
  voterChanges,
  voterIds,
  withAddress,
  withLearner,
  withoutMember,
  withPromotion,
  withReplacement,
  witnessesOf,
} from '../../src/raft/configuration.ts';
import { member } from './support/sim-node.ts';
import { configurationOf } from './support/solo.ts';

t.test('a node joins as a learner, even if it says otherwise', (t) => {
  const next = withLearner(configurationOf([1]), member(2, true));
  t.same(voterIds(next), [1]);
  t.same(next.change, { kind: 'add-learner', id: 2 });
  t.equal(findMember(next, asNodeId(2))?.host, 'node2');
  t.end();
});

t.test('promotion and removal change one voter, joining none', (t) => {
  const before = configurationOf([1, 2], [3]);
  const promoted = withPromotion(before, asNodeId(3));
  const removed = withoutMember(before, asNodeId(2));
  t.same([isVoter(before, asNodeId(3)), isVoter(promoted, asNodeId(3))], [false, true]);
  t.equal(voterChanges(before, promoted), 1);
  t.equal(voterChanges(before, removed), 1);
  t.equal(voterChanges(promoted, removed), 2);
  t.equal(changesVoters(before, withLearner(before, member(4, false))), false);
  t.equal(changesVoters(before, withoutMember(before, asNodeId(3))), false);
  t.end();
});

/** Two voters with data, a witness, a learner and a reader. */
const MIXED = configurationOf([1, 2, 3], [4, 5], { witnesses: [3], readers: [5] });

t.test('voters, witnesses, learners and readers are told apart', async (t) => {
  const ids = (members) => members.map(({ id }) => id);
  t.same(ids(dataMembers(MIXED)), [1, 2, 4, 5]);
  t.same(ids(electableMembers(MIXED)), [1, 2, 4]);
  t.same(ids(witnessesOf(MIXED)), [3]);
  t.same(dataVoterIds(MIXED), [1, 2]);
  t.same(
    [1, 2, 3, 4, 5, 6].filter((id) => hasJoined(MIXED, id)),
    [1, 2, 3, 5],
  );
});

t.test('a promotion or a new address changes one member only', async (t) => {
  t.same(
    withPromotion(MIXED, 4).members.map(({ voting }) => voting),
    [true, true, true, true, false],
  );
  t.same(
    withAddress(MIXED, 2, { host: 'new', port: 9 }).members.map(({ port }) => port),
    [1, 9, 3, 4, 5],
  );
});

t.test('a replacement removes the member that is gone', async (t) => {
  const { change } = withReplacement(MIXED, 2, { id: 6, host: 'new', port: 6, voting: false });
  t.equal(removedBy(change), 2);
});
