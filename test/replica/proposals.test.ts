import t from 'tap';
import { asLogIndex, asTerm } from '../../src/base/ids.ts';
import { ping } from '../../src/commands/connection/ping.ts';
import { type Proposal, Proposals } from '../../src/replica/proposals.ts';

t.test('any number of proposals may come to nothing at once', async (t) => {
  const proposals = new Proposals();
  let lost = 0;
  const propose = (index: number): void => {
    const at = { index: asLogIndex(index), term: asTerm(1) };
    const proposal: Proposal = {
      ...at,
      bytes: 1,
      command: ping,
      request: null,
      db: 0,
      isGone: false,
      isPatient: false,
      hasWaited: false,
      afterApply: () => {},
      beforeApply: () => {},
      applied: () => {},
      outcomeUnknown: () => lost++,
    };
    proposals.add(proposal, at, 1);
  };
  for (let i = 1; i <= 100_000; i++) propose(i);
  t.equal(proposals.take(asLogIndex(1), asTerm(2)), undefined, 'another leader has cut them off');
  t.equal(lost, 100_000);
  t.equal(proposals.bytes, 0);
});

t.test('blocked clients that have gone are found without a look at those that wait', async (t) => {
  const proposals = new Proposals(() => {});
  const gone = new Set([1]);
  let looks = 0;
  for (const index of [1, 2, 3]) {
    proposals.park({
      index,
      record: null,
      applied: () => {},
      get isGone() {
        looks++;
        return gone.has(index);
      },
    });
  }
  gone.add(3);
  proposals.noteIfGone(asLogIndex(2));
  proposals.noteIfGone(asLogIndex(3));
  looks = 0;
  t.same(proposals.gone(), [1, 3]);
  proposals.finish(asLogIndex(1), null);
  t.same(proposals.gone(), [3]);
  t.equal(looks, 0);
});
