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
