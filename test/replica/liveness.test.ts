import t from 'tap';
import { Liveness } from '../../src/replica/liveness.ts';

function answersToPart(hardStateIsDurable: boolean) {
  const sent = [];
  const follower = { role: 'follower', self: 1, leader: 2, term: 7, last: 5, floor: null };
  const raft = { ...follower, hardStateIsDurable, advanceTo() {}, peerIsAlive() {} };
  const peers = { send: ({ kind, term }) => sent.push([kind, term]), flush() {} };
  const clock = { monotonic: () => 10_000 };
  new Liveness({ raft, peers, clock, settings: { raftLogFsync: true } }).partFrom(2);
  return sent;
}

t.test('a follower answers part of a long frame only once its term is durable', async (t) => {
  t.same(answersToPart(true), [['heartbeat-response', 7]]);
  t.same(answersToPart(false), []);
});
